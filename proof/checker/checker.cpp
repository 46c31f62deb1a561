// SPDX-License-Identifier: Apache-2.0
#include "checker.hpp"

#include "purges.hpp"

#include <algorithm>
#include <limits>
#include <map>
#include <set>
#include <string_view>
#include <utility>

namespace nebis::proof {
namespace {

constexpr Micros never = std::numeric_limits<Micros>::max();

bool final_answer(Said said) { return said == Said::success || said == Said::rejected; }

/// `atomic`, claim inside: begin, effect and end are one commit, and a new row may be written once, ended.
bool appears_ended(const RowChange& change) {
    return !change.before && change.after && is_terminal(change.after->status);
}

/// A begin starts a new window when nothing that counts stood there.
bool counts_as_new(const RowChange& change) {
    if (appears_ended(change)) return true;
    if (!change.after) return false;
    if (change.after->status != RecordStatus::processing && change.after->status != RecordStatus::marked) return false;
    return !change.before || (is_final(change.before->status) && change.before->expire_time <= change.at &&
                              change.before->version != change.after->version);
}

class Auditor {
public:
    Auditor(const KeyHistory& history, const Circumstances& circumstances)
        : key_(history), run_(circumstances), purged_(purged(history)) {}

    std::vector<Violation> audit() {
        find_windows();
        effects();
        answers();
        rows();
        rest();
        return std::move(violations_);
    }

private:
    void violation(int invariant, std::string what) { violations_.push_back({invariant, key_.key, std::move(what)}); }

    /// First versions of the retention windows. Clean-up may end a window and a late client begin a new one; versions
    /// grow over deletes, so they tell to which window an attempt belongs.
    void find_windows() {
        bool corrected = false;  // the row that replaces a corrected one continues its window
        for (const RowChange& change : key_.rows) {
            if (!corrected && (counts_as_new(change) || runs_a_forgotten_unknown(change)))
                windows_.push_back(change.after->version);
            corrected = is_correction(change);
        }
        std::sort(windows_.begin(), windows_.end());
    }
    /// A FAIL row is deleted within its retention, after clients have sent two different payloads.
    bool is_correction(const RowChange& change) const {
        if (!run_.corrected_requests || !removes_what_counts(change) || change.before->status != RecordStatus::fail)
            return false;
        return std::ranges::any_of(key_.calls, [&](const Call& call) {
            return call.sent <= change.latest() && call.logical != key_.calls.front().logical;
        });
    }
    /// `unknown-retention` is over: nobody has settled it, and the key begins anew.
    bool runs_a_forgotten_unknown(const RowChange& change) const {
        return run_.unknown_lives >= 0 && change.before && change.after &&
               change.before->status == RecordStatus::unknown && change.after->version != change.before->version &&
               change.before->expire_time + run_.unknown_lives <= change.at;
    }
    std::size_t window_of(std::uint64_t token) const {
        if (windows_.size() < 2) return 0;
        const auto after = std::upper_bound(windows_.begin(), windows_.end(), token);
        return static_cast<std::size_t>(after - windows_.begin());
    }

    void effects() {
        if (!key_.steps.empty()) return effects_of_steps();
        std::map<std::size_t, std::size_t> per_window;
        std::uint64_t newest = 0;
        for (const Effect& effect : key_.effects) {
            done_.insert(effect.logical);
            if (effect.unprotected) {
                if (!run_.runs_unprotected || !store_away_for(effect))
                    violation(1, effect.logical + " ran without a record, and no fault was at work that allows it");
                done_without_record_.insert(effect.logical);
                continue;
            }
            protected_effect_ = true;
            if (effect.token != 0 && !tokens_.insert(effect.token).second)
                violation(5, "two effects carry the fencing token " + std::to_string(effect.token));
            if (key_.fenced && effect.token < newest)
                violation(17,
                          "token " + std::to_string(effect.token) + " had its effect after " + std::to_string(newest));
            newest = std::max(newest, effect.token);
            if (key_.forgotten.claims.contains(effect.token)) continue;
            if (++per_window[window_of(effect.token)] == 2 && !key_.at_least_once)
                violation(1, "a second effect in one window: " + effect.logical + ", token " +
                                 std::to_string(effect.token) + ", after " + key_.effects.front().logical + ", token " +
                                 std::to_string(key_.effects.front().token));
        }
    }

    void effects_of_steps() {
        std::map<std::size_t, std::map<std::string, std::size_t>> per_window;
        for (const Effect& effect : key_.effects) {
            tokens_.insert(effect.token);
            auto& counts = per_window[window_of(effect.token)];
            if (++counts[effect.step] == 2 && !key_.at_least_once)
                violation(1, "a second effect of the step " + effect.step + " in one window: " + effect.logical +
                                 ", token " + std::to_string(effect.token));
            if (counts.size() < key_.steps.size()) continue;
            done_.insert(effect.logical);
            protected_effect_ = true;
        }
    }

    bool is_done(const std::string& logical) const { return key_.has_branches || done_.contains(logical); }

    void answers() {
        const Call* first = nullptr;  // the first recorded final answer
        const Call* whole = nullptr;  // the first of them that wasn't only told to be done
        Micros settled = never;       // when the earliest recorded final answer had arrived
        for (const Call& call : key_.calls) {
            for (const auto id : logical_ids_in(call.answer))
                if (id != call.logical) violation(4, "an answer to " + call.logical + " holds " + std::string(id));
            if (call.said == Said::surprise) violation(0, "a surprising answer: '" + call.answer + "'");
            if (call.unprotected && !run_.runs_unprotected)
                violation(0, "an answer to " + call.logical + " says that it ran unprotected");
            // A resource that honours tokens may have done it before.
            if (call.unprotected && call.said == Said::success && !key_.fenced &&
                !done_without_record_.contains(call.logical))
                violation(2, "an answer to " + call.logical + " says that it ran unprotected, but nothing did");
            const bool forgotten = is_forgotten(call);
            if (call.said == Said::success && !is_done(call.logical) && !forgotten)
                violation(2, "success was answered for " + call.logical + ", but its effect is nowhere");
            if (call.unprotected) continue;  // it knew nothing of the others, nor they of it
            // Who was told before it was forgotten, or by an attempt that has lost its notes, may be told otherwise.
            if (forgotten || call.sent <= key_.forgotten.at || key_.forgotten.claims.contains(call.version)) continue;
            if (final_answer(call.said) && call.recorded) {
                if (first == nullptr) first = &call;
                if (whole == nullptr && !call.told_only) whole = &call;
                if (single_window() && call.logical != first->logical)
                    violation(12, "one key answers both " + first->logical + " and " + call.logical);
                else if (single_window() && !call.told_only && call.said == whole->said && call.answer != whole->answer)
                    violation(3, "two answers differ: '" + whole->answer + "' and '" + call.answer + "'");
            }
            if (single_window() && settled < call.sent && !over_at(call.answered) && changes_its_mind(*first, call) &&
                !runs_a_forgotten_claim(call) && !runs_in_an_ended_transaction(call))
                violation(6, "after " + std::string(to_string(first->said)) + " was answered, " + call.logical +
                                 " is told " + std::string(to_string(call.said)));
            if (final_answer(call.said) && call.recorded) settled = std::min(settled, call.answered);
        }
        nothing_was_executed();
        for (const RowChange& change : key_.rows)
            if (change.before && !change.after && by_operator(change)) removed(change);
        if (run_.has_trail && !purged_.unkept.empty())
            violation(13, "an operator was told that the record is gone, but nothing went");
    }

    bool by_operator(const RowChange& change) const { return change.by_operator || purged_.removals.contains(&change); }

    /// Its key may run again, but not before; and its answer is no more. Versions tell which record answered.
    void removed(const RowChange& change) {
        const std::uint64_t last = change.before->version;
        for (const Effect& effect : key_.effects)
            if (effect.token > last && effect.at + 1000 < change.earliest() &&
                !key_.forgotten.claims.contains(effect.token))
                violation(1, "token " + std::to_string(effect.token) + " had its effect before version " +
                                 std::to_string(last) + " was removed");
        if (run_.purged_lives < 0) return;
        const Micros gone = last_of(change.at + run_.purged_lives + run_.clock_strays);
        for (const Call& call : key_.calls)
            if (call.replayed && call.version != 0 && call.version <= last && call.sent > gone)
                violation(13, "version " + std::to_string(call.version) + " was removed and is still replayed");
    }

    /// The retention has ended, but nobody began anew: a begin may have met the row in the hands of clean-up. Or an
    /// operator has removed it, and nobody has come to an end since.
    bool over_at(Micros answered) const {
        const auto removed = [&](const RowChange& change) {
            const Micros earliest = change.since != 0 ? change.since : change.at * 1000;
            return by_operator(change) && !change.after && earliest - run_.clock_strays * 1000 <= answered;
        };
        const auto ended = std::find_if(key_.rows.rbegin(), key_.rows.rend(), [](const RowChange& change) {
            return change.after && is_final(change.after->status);
        });
        return std::ranges::any_of(key_.rows, removed) ||
               (ended != key_.rows.rend() && (ended->after->expire_time - run_.clock_strays) * 1000 <= answered);
    }

    /// The store forgot a claim, and another attempt came to an end: whoever holds that claim thinks that he is at work
    /// until its lease is over.
    bool runs_a_forgotten_claim(const Call& call) const {
        return call.said == Said::in_progress && !key_.forgotten.claims.empty() &&
               call.sent <= last_of(key_.forgotten.held_until + run_.clock_strays);
    }

    /// The same for `claim: inside`, whose claim is the transaction.
    bool runs_in_an_ended_transaction(const Call& call) const {
        return call.said == Said::in_progress && std::ranges::any_of(key_.ended_unheard, [&](const Fault& fault) {
                   return fault.instance == call.instance && fault.from <= call.answered && fault.until >= call.sent;
               });
    }

    /// What may still be said once a final answer has arrived.
    static bool changes_its_mind(const Call& settled, const Call& later) {
        switch (later.said) {
            case Said::lost:
            case Said::surprise:
            case Said::duplicate:
            case Said::unavailable: return false;
            case Said::mismatch: return later.logical == settled.logical;
            case Said::success:
            case Said::rejected: return later.logical == settled.logical && later.said != settled.said;
            default: return true;
        }
    }

    /// I9, seen by the client: the last word is "not executed", nobody is at it any more, and yet there is an effect.
    /// (A call that was lost may have had it.)
    void nothing_was_executed() {
        if (!key_.forgotten.claims.empty()) return;
        bool somebody_says_so = false;
        for (const Call& call : key_.calls) {
            if (call.said == Said::not_executed)
                somebody_says_so = true;
            else if (call.said != Said::mismatch)
                return;
        }
        if (somebody_says_so && !key_.effects.empty())
            violation(9, "every answer was 'not executed', but there is the effect " + key_.effects.front().logical);
    }

    // ---- the trail of the row ----------------------------------------------------------------------------------

    void rows() {
        std::uint64_t greatest = 0;
        Micros begun = 0;
        std::map<std::uint64_t, std::string> owners;
        for (const RowChange& change : key_.rows) {
            if (change.after) {
                const RowState& now = *change.after;
                const bool begins = !change.before || change.before->version != now.version;
                if (begins) {
                    begun = change.moment();
                    note_claim(change);
                    if (now.version <= greatest)
                        violation(5, "version " + std::to_string(now.version) + " after " + std::to_string(greatest));
                    greatest = std::max(greatest, now.version);
                    if (now.status != RecordStatus::processing && now.status != RecordStatus::marked &&
                        !(key_.atomic && appears_ended(change)))
                        violation(7, "a row appears or is taken over as " + std::string(to_string(now.status)));
                }
                // Whoever settles an UNKNOWN row puts a name of its own there, so that the late owner can't undo it.
                const bool settles =
                    change.before && change.before->status == RecordStatus::unknown && is_final(now.status);
                const auto [owner, fresh] = owners.emplace(now.version, now.owner);
                if (!fresh && owner->second != now.owner && !settles && !change.by_operator)
                    violation(7, "version " + std::to_string(now.version) + " is written by another owner");
                // What comes once the lease is over explains nothing: the owner had failed before.
                if (now.status == RecordStatus::unknown && needs_fault_to_be_unknown() &&
                    !follows_a_long_rollback(change) &&
                    !struck(now.instance, begun, std::min(held_until(), change.latest())))
                    violation(11, "version " + std::to_string(now.version) + " became UNKNOWN without a fault");
                conclusion(now);
            }
            if (change.before && !by_operator(change)) transition(change);
            if (const Micros until = change.lease_until(); until != 0) held_until_ = until;
        }
    }

    void note_claim(const RowChange& change) {
        // A repeat without an effect does not show that the attempt before it had none.
        repeats_unknown_ = key_.at_least_once && change.before && !is_final(change.before->status);
        if (!key_.is_step) return;
        const bool had_record = &change != &key_.rows.front() || !key_.forgotten.claims.empty();
        restores_step_ = !change.before && had_record && !tokens_.contains(change.after->version);
    }
    bool needs_fault_to_be_unknown() const { return key_.steps.empty() && !restores_step_ && !repeats_unknown_; }

    /// A failover has brought an earlier attempt back, and its resolver finds the effect of the forgotten one. All
    /// attempts of a step have one key at the provider, so the resolver of a later attempt finds that effect too.
    bool has_only_forgotten_effects(const RowState& now) const {
        return std::ranges::all_of(tokens_, [&](std::uint64_t token) {
            return (token > now.version || key_.is_step) && key_.forgotten.claims.contains(token);
        });
    }

    /// What a final status says about the effect of its attempt.
    void conclusion(const RowState& now) {
        if (now.status == RecordStatus::success && !key_.has_branches) {
            // A resource that honours tokens may have done it before, for a run without one.
            if (key_.fenced ? key_.effects.empty() : !protected_effect_) {
                violation(2, "the row says SUCCESS, but there is no effect");
            } else if ((key_.atomic || !key_.fenced) && key_.steps.empty() && !tokens_.empty() &&
                       !tokens_.contains(now.version) && !restores_step_ && !has_only_forgotten_effects(now)) {
                violation(7, "version " + std::to_string(now.version) +
                                 " is recorded as success, but the effect is that of version " +
                                 std::to_string(*tokens_.begin()));
            }
        }
        if ((now.status == RecordStatus::fail || (now.status == RecordStatus::rejected && key_.steps.empty())) &&
            tokens_.contains(now.version) && !key_.forgotten.claims.contains(now.version))
            violation(9, "version " + std::to_string(now.version) + " is recorded as " +
                             std::string(to_string(now.status)) + ", but it had an effect");
    }

    void transition(const RowChange& change) {
        const RowState& was = *change.before;
        const bool over = was.expire_time <= change.at;
        if (!change.after) {
            if (removes_what_counts(change) && !is_correction(change))
                violation(6, "a row is deleted while it counts: " + std::string(to_string(was.status)));
            return;
        }
        const RowState& now = *change.after;
        if (was.status == RecordStatus::processing) recovered_in_time(change);
        const bool taken_over = now.version != was.version;
        if (is_terminal(was.status) && !over &&
            (taken_over || now.status != was.status || now.response != was.response))
            violation(6,
                      std::string(to_string(was.status)) + " is overwritten by " + std::string(to_string(now.status)));
        if (!taken_over) return;
        if (was.status == RecordStatus::processing && was.lease_expire_time > change.at)
            violation(8, "version " + std::to_string(now.version) + " takes over " +
                             std::to_string(was.lease_expire_time - change.at) + " ms before the lease of " +
                             std::to_string(was.version) + " ends");
        if (!key_.atomic && !key_.at_least_once && !runs_a_forgotten_unknown(change) &&
            (was.status == RecordStatus::processing || (was.status == RecordStatus::unknown && key_.steps.empty())))
            violation(8, "version " + std::to_string(now.version) + " runs again what may have happened in " +
                             std::to_string(was.version));
    }

    void recovered_in_time(const RowChange& change) {
        const Micros most = run_.recovered_within * 1000;
        const Micros ended = change.moment();
        // The store's clock may have been set back since the lease was given, or the store forgot that it had ended.
        const Micros over =
            std::max({held_until(), key_.forgotten.at, ended - (change.at - change.before->lease_expire_time) * 1000});
        if (most == 0 || ended - over <= most) return;
        const Micros calm = longest_calm(over, ended);
        if (calm > most)
            violation(10, "version " + std::to_string(change.before->version) + " stayed in progress for " +
                              std::to_string((ended - over) / 1000) + " ms after its lease, " +
                              std::to_string(calm / 1000) + " ms of them without a fault");
    }

    /// A transaction's lock keeps renewals out. If it rolls back after the lease, recovery can precede the owner's
    /// FAIL.
    bool follows_a_long_rollback(const RowChange& change) const {
        if (!key_.atomic || held_until() <= held_until_ || &change == &key_.rows.back()) return false;
        const auto& next = std::next(&change)->after;
        return next && next->status == RecordStatus::fail && next->version == change.after->version &&
               next->owner == change.after->owner;
    }

    /// The last lease that was given, or the transaction that outlasted it.
    Micros held_until() const {
        Micros until = held_until_;
        for (const Fault& lock : key_.locked)
            if (lock.from <= until) until = std::max(until, lock.until);
        return until;
    }

    /// The longest time between the two in which no fault was at work.
    Micros longest_calm(Micros from, Micros until) const {
        auto faults = run_.faults;
        // Recovery skips a locked row. A BEGIN that was delayed in the network can lock it after its lease.
        faults.insert(faults.end(), key_.locked.begin(), key_.locked.end());
        for (const Fault& silence : run_.store_silent)
            faults.push_back({silence.from, silence.until + run_.believed_away});
        std::sort(faults.begin(), faults.end(), [](const Fault& a, const Fault& b) { return a.from < b.from; });
        Micros longest = 0;
        for (const Fault& fault : faults) {
            longest = std::max(longest, std::min(fault.from, until) - from);
            from = std::max(from, fault.until);
        }
        return std::max(longest, until - from);
    }

    /// An attempt of this key on that instance, between the two.
    bool struck(int instance, Micros from, Micros until) const {
        const auto hits = [&](const Fault& fault) {
            return fault.from <= until && fault.until >= from &&
                   (fault.instance == 0 || instance == 0 || fault.instance == instance);
        };
        const auto away = [&](const Fault& silence) {
            return hits({silence.from, silence.until + run_.believed_away, silence.instance});
        };
        return std::ranges::any_of(key_.faults, hits) || std::ranges::any_of(run_.faults, hits) ||
               std::ranges::any_of(run_.store_silent, away);
    }

    /// Since this effect was first asked for, or so shortly before that an instance had to think so. That it was
    /// stopped itself, or had too much to do, is no reason.
    bool store_away_for(const Effect& effect) const {
        return std::ranges::any_of(run_.store_silent, [&](const Fault& silence) {
            return silence.from <= effect.at && std::ranges::any_of(key_.calls, [&](const Call& call) {
                       return call.logical == effect.logical && call.sent <= silence.until + run_.believed_away &&
                              (silence.instance == 0 || silence.instance == call.instance);
                   });
        });
    }

    void rest() {
        if (!run_.at_rest) return;
        if (!key_.rows.empty() && key_.rows.back().after) {
            const RecordStatus status = key_.rows.back().after->status;
            if (!is_final(status) && status != RecordStatus::unknown)
                violation(10, "the row still says " + std::string(to_string(status)));
        }
        const bool answered = std::any_of(key_.calls.begin(), key_.calls.end(), [&](const Call& call) {
            return (final_answer(call.said) || call.said == Said::duplicate) && !is_forgotten(call);
        });
        if (!key_.calls.empty() && !answered) violation(10, "no client ever got a final answer");
        if (key_.atomic && answered && key_.effects.empty() && key_.calls.end() != success())
            violation(1, "finally answered, but no effect");
    }
    std::vector<Call>::const_iterator success() const {
        return std::find_if(key_.calls.begin(), key_.calls.end(),
                            [&](const Call& call) { return call.said == Said::success && !is_forgotten(call); });
    }

    bool single_window() const { return windows_.size() < 2; }

    /// The answer comes from an end that the database had forgotten, and nobody had written again: a cache's last word.
    bool is_forgotten(const Call& call) const {
        const std::uint64_t version = call.version;
        if (!key_.forgotten.claims.contains(version) && !key_.forgotten.ends.contains(version)) return false;
        return std::ranges::none_of(key_.rows, [&](const RowChange& change) {
            return change.after && change.after->version == version && is_final(change.after->status) &&
                   change.after->status != RecordStatus::fail &&
                   (change.at - run_.clock_strays) * 1000 <= call.answered;
        });
    }

    const KeyHistory& key_;
    const Circumstances& run_;
    const Purged purged_;
    std::vector<std::uint64_t> windows_;
    std::set<std::string, std::less<>> done_, done_without_record_;
    std::set<std::uint64_t> tokens_;
    Micros held_until_ = 0;  ///< the last lease that was given
    bool protected_effect_ = false;
    /// The current attempt runs nothing. It brings back the deleted record of a step as UNKNOWN, to be settled.
    bool restores_step_ = false;
    /// The current attempt leaves its step UNKNOWN even if it fails, because the one before may have had the effect.
    bool repeats_unknown_ = false;
    std::vector<Violation> violations_;
};

}  // namespace

std::vector<Violation> check(const KeyHistory& history, const Circumstances& circumstances) {
    return Auditor(history, circumstances).audit();
}

void UnknownKeys::add(const KeyHistory& history) {
    const bool retries_run = history.atomic || history.at_least_once || !history.steps.empty();
    for (const RowChange& change : history.rows) {
        if (!change.after || change.after->status != RecordStatus::unknown) continue;
        if (retries_run && &change != &history.rows.back()) continue;
        unknown_.insert(history.key);
        if (!history.started.contains(change.after->version)) never_started_.insert(history.key);
    }
}

std::string UnknownKeys::figures() const {
    return "unknown=" + std::to_string(unknown_.size()) + " never_started=" + std::to_string(never_started_.size());
}

void Verdict::add(const KeyHistory& history, const Circumstances& circumstances) {
    ++keys;
    answered += std::any_of(history.calls.begin(), history.calls.end(),
                            [](const Call& call) { return final_answer(call.said); });
    auto found = check(history, circumstances);
    const auto breaks = [&](int invariant) {
        return std::any_of(found.begin(), found.end(), [&](const Violation& v) { return v.invariant == invariant; });
    };
    doubled += breaks(1);
    lost += breaks(2);
    stuck += breaks(10);
    violations.insert(violations.end(), std::make_move_iterator(found.begin()), std::make_move_iterator(found.end()));
}

}  // namespace nebis::proof
