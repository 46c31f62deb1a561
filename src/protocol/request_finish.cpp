// SPDX-License-Identifier: Apache-2.0
// The machine from the handler on: what its result means in each mode, and how that is recorded or rolled back.
#include "protocol/request_machine.hpp"

#include <algorithm>
#include <utility>

namespace nebis::protocol {

Action RequestMachine::handled(const Event& event) {
    if (unprotected_ || rules_->mode == Mode::mark) finish_status_ = event.result;  // answered, not written
    if (unprotected_) return answer(event.not_started ? Verdict::unavailable : Verdict::fresh);
    if (event.not_started) {
        ran_ = false;
        if (rules_->mode != Mode::hooked) return give_back(event.now);
        finish_status_ = RecordStatus::fail;
        then_ = Verdict::unavailable;
    } else if (rules_->mode == Mode::mark) {
        return answer(Verdict::fresh);
    } else if (rules_->mode == Mode::execute) {
        return finish(event, event.result, Verdict::fresh);
    } else if (event.result == RecordStatus::success) {
        finish_status_ = RecordStatus::success;
        state_ = State::noting_response;
        return {.kind = Action::Kind::note, .version = version_, .until = event.now + rules_->finish_budget};
    } else {
        finish_status_ = event.result;  // UNKNOWN stands for an effect that the rollback does not undo
        then_ = Verdict::fresh;
    }
    state_ = State::hook_rollback;
    return {.kind = Action::Kind::hook_rollback, .version = version_};
}

Action RequestMachine::hook_ended(const Event& event) {
    if (state_ == State::hook_before) {
        if (!event.ok) return give_back(event.now);
        state_ = State::noting_ref;
        return {.kind = Action::Kind::note, .version = version_, .until = event.now + rules_->finish_budget};
    }
    if (state_ == State::hook_commit) {
        if (event.ok) return finish(event, RecordStatus::success, Verdict::fresh);
        if (event.ambiguous) return finish(event, RecordStatus::unknown, Verdict::unknown);
        finish_status_ = RecordStatus::fail;
        then_ = Verdict::unavailable;
        state_ = State::hook_rollback;
        return {.kind = Action::Kind::hook_rollback, .version = version_};
    }
    if (then_ == Verdict::fenced_off) return answer(Verdict::fenced_off);
    // A rollback that failed leaves the outcome unknown.
    return event.ok ? finish(event, finish_status_, then_) : finish(event, RecordStatus::unknown, Verdict::unknown);
}

Action RequestMachine::noted(const Event& event) {
    const bool ref = state_ == State::noting_ref;
    if (event.kind == Event::Kind::finished && event.applied) {
        if (ref && (abandoned_ || event.now >= lease_end())) {  // the handler has not started
            then_ = abandoned_ ? Verdict::abandoned : Verdict::unavailable;
            finish_status_ = RecordStatus::fail;
        } else {
            state_ = ref ? State::running : State::hook_commit;
            ran_ = true;
            return {.kind = ref ? Action::Kind::run : Action::Kind::hook_commit, .version = version_};
        }
    } else {
        // The row was taken over, or may lack what recovery needs. Roll the transaction back.
        then_ = event.kind == Event::Kind::finished ? Verdict::fenced_off : Verdict::unavailable;
        finish_status_ = RecordStatus::fail;
    }
    state_ = State::hook_rollback;
    return {.kind = Action::Kind::hook_rollback, .version = version_};
}

Action RequestMachine::atomic_ended(const Event& event) {
    using Kind = AtomicReport::Kind;
    switch (event.report) {
        case Kind::committed:
            if (rules_->claim_inside) version_ = event.version;
            acquired_ = true;
            finish_status_ = event.result;
            keep_ = is_terminal(event.result);
            return answer(Verdict::fresh);
        case Kind::rolled_back:
            finish_status_ = event.result;
            if (rules_->claim_inside) return answer(event.not_started ? Verdict::unavailable : Verdict::fresh);
            if (event.not_started) return give_back(event.now);
            return finish(event, event.result, Verdict::fresh);
        case Kind::fenced_off: return answer(Verdict::fenced_off);
        case Kind::ambiguous:
            phase_started_ = event.now - event.spent;
            back_off_ = rules_->retry_first;
            return disprove(event.now);
        case Kind::found:
            ran_ = false;
            if (event.begin == BeginOutcome::Kind::finished) return finished_row(event.row.status);
            if (event.begin == BeginOutcome::Kind::mismatch) return answer(Verdict::mismatch);
            if (event.begin == BeginOutcome::Kind::late) return answer(Verdict::unavailable);
            // The store holds a record whose effect may have outlasted the rollback.
            if (event.begin == BeginOutcome::Kind::unknown) return unknown_row(event.now, event.version);
            return in_progress(event.now, event.remaining);
    }
    unexpected(event);
}

/// An ambiguous commit is checked with a write, because a read may miss a commit that is still in progress.
Action RequestMachine::disprove(Millis now) {
    if (rules_->claim_inside) {
        state_ = State::inside_disproving;
        return send_begin(now);
    }
    state_ = State::disproving;
    return {.kind = Action::Kind::finish,
            .what = Action::Finish::own,
            .status = RecordStatus::fail,
            .version = version_,
            .until = now + rules_->finish_budget};
}

/// True if a committed record could have expired by now, so that its absence proves nothing.
bool RequestMachine::record_may_be_gone(Millis now) const noexcept { return now - first_sent_ >= rules_->retention; }

Action RequestMachine::disproved(const Event& event) {
    const RowView& row = event.row;
    if (event.kind == Event::Kind::finish_failed) return disprove_again(event.now);
    if (event.applied) return answer(Verdict::unavailable);  // not committed, and now it cannot be
    if (row.exists && row.version == version_ && is_final(row.status)) {
        keep_ = is_terminal(row.status);
        return answer(row.status == RecordStatus::fail ? Verdict::unavailable : Verdict::row);
    }
    maybe_ = !row.exists || record_may_be_gone(event.now);  // purged or expired: the outcome is unknown
    return answer(maybe_ ? Verdict::unavailable : Verdict::fenced_off);
}

Action RequestMachine::inside_disproved(const Event& event) {
    if (event.kind == Event::Kind::begin_failed) {
        stray_ = stray_ || event.ambiguous;
        return disprove_again(event.now);
    }
    if (event.begin == BeginOutcome::Kind::finished) {
        if (!event.ours) return finished_row(event.row.status);
        keep_ = is_terminal(event.row.status);  // our own commit, so this is not a duplicate
        return answer(Verdict::row);
    }
    if (event.begin == BeginOutcome::Kind::mismatch) {
        maybe_ = record_may_be_gone(event.now);  // otherwise ours did not commit: another request has the key
        return answer(maybe_ ? Verdict::unavailable : Verdict::fenced_off);
    }
    if (event.begin != BeginOutcome::Kind::acquired && !event.ours) return disprove_again(event.now);
    version_ = event.version;  // our insert succeeded, so there was no commit
    maybe_ = record_may_be_gone(event.now);
    return give_back(event.now);
}

Action RequestMachine::disprove_again(Millis now) {
    if (now - phase_started_ < rules_->finish_budget) return back_off(State::disprove_waiting, now);
    maybe_ = true;
    return answer(Verdict::unavailable);
}

// ---- finish

Action RequestMachine::finish(const Event& event, RecordStatus status, Verdict then) {
    finish_status_ = status;
    then_ = then;
    phase_started_ = event.now - event.spent;
    back_off_ = rules_->retry_first;
    return send_finish(event.now);
}

Action RequestMachine::send_finish(Millis now) {
    state_ = State::finishing;
    const Millis until =
        recording_ ? now + rules_->finish_budget : std::max(phase_started_ + rules_->finish_budget, now + 1);
    return {.kind = Action::Kind::finish,
            .what = Action::Finish::own,
            .status = finish_status_,
            .version = version_,
            .until = until};
}

Action RequestMachine::finish_ended(const Event& event) {
    const RowView& row = event.row;
    if (event.kind == Event::Kind::finish_failed) {
        const Millis spent = event.now - phase_started_;
        if (!recording_ && spent >= rules_->finish_budget) {
            recording_ = true;  // answer now, and keep trying to write the record
            return answer(then_);
        }
        if (recording_ && spent >= rules_->record_for && !event.write_pending) return leave(event.now);
        // Repeating the compare-and-set is safe: if the first was applied, the second finds our own final row.
        return back_off(State::finish_waiting, event.now);
    }
    const bool own =
        event.applied || (row.exists && row.version == version_ && row.ours && row.status == finish_status_);
    if (own) {
        keep_ = is_terminal(finish_status_) && then_ == Verdict::fresh;
        return recording_ ? leave(event.now) : answer(then_);
    }
    if (recording_) return leave(event.now);
    if (row.exists && row.version == version_ && is_final(row.status)) {
        keep_ = is_terminal(row.status);
        return answer(Verdict::row);  // an operator's decision stands
    }
    return answer(Verdict::fenced_off);
}

Action RequestMachine::give_back(Millis now) {
    const bool is_claiming = state_ == State::beginning || state_ == State::reading_back;
    late_claim_ = rules_->waits_for_slow_store && is_claiming && now >= lease_end();
    tries_ = 0;
    phase_started_ = now;
    back_off_ = rules_->retry_first;
    return send_give_back(now);
}

Action RequestMachine::send_give_back(Millis now) {
    state_ = State::giving_back;
    return {.kind = Action::Kind::finish,
            .what = Action::Finish::give_back,
            .status = RecordStatus::fail,
            .version = version_,
            .until = now + rules_->finish_budget};
}

Action RequestMachine::gave_back(const Event& event) {
    acquired_ = false;
    late_claim_ = late_claim_ && event.may_wait && !abandoned_;
    if (late_claim_ && event.kind == Event::Kind::finish_failed)
        return wait(State::give_back_waiting, event.now + std::min(slow_commit_pause, rules_->retry_max));
    if (std::exchange(late_claim_, false)) {
        version_ = 0;
        return begin(event.now);
    }
    if (event.write_pending) phase_started_ = event.now;
    giving_back_ = event.kind == Event::Kind::finish_failed && worth_another_try(event.now);
    if (giving_back_ && answered_) return back_off(State::give_back_waiting, event.now);
    if (answered_) return leave(event.now);
    return answer(abandoned_ ? Verdict::abandoned : Verdict::unavailable);
}

bool RequestMachine::worth_another_try(Millis now) const noexcept {
    return tries_ < least_tries || now - phase_started_ < rules_->record_for;
}

/// A begin whose reply was lost may be applied after this request has ended. Once its deadline has passed, the record
/// is read, and a claim that it created is given back. A version under which our handler ran is not changed.
/// The deadline does not limit the begin's commit, which may wait for a disk or a replica. So if no claim of ours has
/// appeared, a free key is read again for `record_for`. That time starts only when the store has ended the write, and
/// until then a shutdown waits.
Action RequestMachine::orphan(const Event& event) {
    const RowView& row = event.row;
    if (event.write_pending) phase_started_ = event.now;
    if (event.kind == Event::Kind::find_failed) {
        if (worth_another_try(event.now)) return back_off(State::orphan_waiting, event.now);
    } else if (row.exists && row.ours && !(ran_ && row.version == version_) &&
               (row.status == RecordStatus::processing || row.status == RecordStatus::unknown ||
                row.status == RecordStatus::marked)) {
        version_ = row.version;
        stray_ = false;
        return give_back(event.now);
    } else if (event.write_pending && version_ == 0 && !ran_) {
        return wait(State::orphan_waiting, event.now + std::min(slow_commit_pause, rules_->retry_max));
    } else if (row.is_free() && version_ == 0 && !ran_ && event.now - phase_started_ < rules_->record_for) {
        Action pause = wait(State::orphan_waiting, event.now + rules_->retry_max);
        pause.background = true;
        return pause;
    }
    stray_ = false;
    return leave(event.now);
}

}  // namespace nebis::protocol
