// SPDX-License-Identifier: Apache-2.0
// The machine up to the handler: quota, lock and begin, and the handling of an existing record (running, finished or
// unknown).
#include "protocol/request_machine.hpp"

#include <algorithm>

namespace nebis::protocol {

/// A key that the filter has not seen skips the gate; the begin still decides. The quota limits only new keys, so a
/// request over the quota is refused only after a find shows that its key is new.
Action RequestMachine::started(const Event& event) {
    wait_end_ = event.now + std::max<Millis>(0, rules_->wait - event.waited);
    if (event.over_quota) return find(State::quota_finding, event.now);
    return event.unseen && rules_->gate_is_optional() ? begin(event.now) : enter(event.now);
}

Action RequestMachine::quota_found(const Event& event) {
    if (event.kind == Event::Kind::find_failed) return answer(Verdict::unavailable);
    const bool known = event.row.exists && !event.row.expired;
    return known ? enter(event.now) : answer(Verdict::over_quota);
}

Action RequestMachine::enter(Millis now) {
    if (!rules_->gate) return begin(now);
    state_ = State::entering;
    return {.kind = Action::Kind::enter, .until = now + rules_->enter_budget};
}

Action RequestMachine::entered(const Event& event) {
    if (event.kind == Event::Kind::enter_failed) {
        lock_ = event.ambiguous;  // the lock may be ours; releasing checks the owner
        lock_sure_ = false;
        return rules_->fail_open ? begin(event.now) : answer(Verdict::unavailable);
    }
    switch (event.enter) {
        case EnterOutcome::Kind::finished:
            return answer(rules_->refuse_finished ? Verdict::duplicate : Verdict::cached);
        case EnterOutcome::Kind::held:
            if (rules_->cache_only) break;
            remaining_ = event.remaining;
            return find(State::held_finding, event.now);
        case EnterOutcome::Kind::granted: break;
    }
    lock_ = true;
    lock_sure_ = event.enter == EnterOutcome::Kind::granted;
    return begin(event.now);
}

Action RequestMachine::held(const Event& event) {
    if (event.kind == Event::Kind::find_failed) return answer(Verdict::unavailable);
    const RowView& row = event.row;
    // A stale lock must never hide a result, so a conclusive row is answered here. Any other row is left to the holder
    // of the lock.
    if (row.exists && !row.expired && !row.fits) return answer(Verdict::mismatch);
    if (row.exists && is_final(row.status) && !row.expired && row.status != RecordStatus::fail)
        return finished_row(row.status);
    if (row.is_decided_by_mark()) return in_progress(event.now, remaining_);
    if (row.exists && row.status == RecordStatus::unknown && rules_->on_unknown != OnUnknown::retry &&
        rules_->mode != Mode::atomic)
        return answer(Verdict::unknown);
    return in_progress(event.now, row.exists && row.remaining > 0 ? row.remaining : remaining_);
}

Action RequestMachine::begin(Millis now) {
    if (abandoned_) return answer(Verdict::abandoned);
    if (rules_->mode == Mode::atomic && rules_->claim_inside) {
        first_sent_ = now;
        ran_ = true;
        state_ = State::atomic_running;
        return {.kind = Action::Kind::run_atomic,
                .take_over_lease = true,
                .take_over_unknown = true,
                .until = now + rules_->begin_budget};
    }
    first_sent_ = now;
    begin_resent_ = false;
    return send_begin(now);
}

Action RequestMachine::send_begin(Millis now) {
    if (state_ != State::inside_disproving) state_ = State::beginning;
    const bool again =
        rules_->mode == Mode::atomic || (rules_->mode == Mode::execute && rules_->on_unknown == OnUnknown::retry);
    return {.kind = Action::Kind::begin,
            .take_over_lease = again,
            .take_over_unknown = again,
            .lapse = !again && rules_->mode != Mode::mark,
            .until = now + rules_->begin_budget};
}

Action RequestMachine::begun(const Event& event) {
    using Kind = BeginOutcome::Kind;
    switch (event.begin) {
        case Kind::acquired: first_sent_ = std::max(first_sent_, event.sent); return acquired(event.now, event.version);
        case Kind::in_progress:
            if (event.ours) {  // our own insert, whose reply was lost
                if (event.remaining > 0) return acquired(event.now, event.version);
                version_ = event.version;
                return give_back(event.now);  // too late to start; the handler never ran
            }
            if (event.recoverable_at != 0 && !abandoned_) return await_recovery(event);
            return in_progress(event.now, event.remaining);
        case Kind::finished:
            if (event.ours && event.row.status == RecordStatus::marked) return acquired(event.now, event.version);
            return finished_row(event.row.status);
        case Kind::mismatch: return answer(Verdict::mismatch);
        case Kind::unknown:
            if (event.ours) {
                version_ = event.version;
                return give_back(event.now);
            }
            if (event.row.is_decided_by_mark()) return seek_mark(event.now);
            return unknown_row(event.now, event.version);
        case Kind::late:
            // This begin changed nothing, but the one whose reply was lost may have.
            if (begin_resent_) return find(State::reading_back, event.now);
            return answer(Verdict::unavailable);
        case Kind::other_scheme: break;  // the runtime hashes again and repeats the begin
    }
    unexpected(event);
}

Action RequestMachine::begin_failed(const Event& event) {
    stray_ = stray_ || event.ambiguous;
    if (event.ambiguous && !begin_resent_) return find(State::reading_back, event.now);
    if (stray_ || event.answered || !rules_->allow_unprotected) return answer(Verdict::unavailable);
    if (abandoned_) return answer(Verdict::abandoned);
    unprotected_ = ran_ = true;
    state_ = State::running;
    return {.kind = Action::Kind::run, .unprotected = true};
}

Action RequestMachine::read_back(const Event& event) {
    const RowView& row = event.row;
    if (event.kind == Event::Kind::found && row.exists && row.ours) {
        if (row.status == RecordStatus::marked || (row.status == RecordStatus::processing && !row.lease_over))
            return acquired(event.now, row.version);
        if (row.status == RecordStatus::processing || row.status == RecordStatus::unknown) {
            version_ = row.version;
            return give_back(event.now);
        }
    }
    if (!begin_resent_) {
        begin_resent_ = true;
        return send_begin(event.now);
    }
    stray_ = event.kind == Event::Kind::find_failed;  // a successful find after `late` shows that nothing was written
    return answer(Verdict::unavailable);
}

Action RequestMachine::acquired(Millis now, std::uint64_t version) {
    acquired_ = true;
    version_ = version;
    if (abandoned_) return give_back(now);
    if (rules_->mode != Mode::mark && now >= lease_end()) return give_back(now);
    if (rules_->mode == Mode::hooked) {
        state_ = State::hook_before;
        return {.kind = Action::Kind::hook_before, .version = version_, .until = lease_end()};
    }
    ran_ = true;
    if (rules_->mode == Mode::atomic) {
        state_ = State::atomic_running;
        return {.kind = Action::Kind::run_atomic, .version = version_, .until = now + rules_->begin_budget};
    }
    state_ = State::running;
    return {.kind = Action::Kind::run, .version = version_};
}

// ---- existing records

Action RequestMachine::finished_row(RecordStatus status) {
    keep_ = is_terminal(status);
    if (status == RecordStatus::marked || rules_->refuse_finished) return answer(Verdict::duplicate);
    return answer(Verdict::row);
}

Action RequestMachine::unknown_row(Millis now, std::uint64_t version) {
    if (rules_->on_unknown == OnUnknown::ask && rules_->resolver && !asked_) {
        asked_ = true;
        row_version_ = version;
        state_ = State::reserving;
        return {.kind = Action::Kind::reserve, .version = row_version_, .until = now + rules_->begin_budget};
    }
    return answer(Verdict::unknown);
}

/// The begin may have read the row before a mark committed, so the row is read again now that it is UNKNOWN.
Action RequestMachine::seek_mark(Millis now) {
    if (sought_mark_) return in_progress(now, 0);
    sought_mark_ = true;
    return find(State::mark_finding, now);
}

Action RequestMachine::mark_found(const Event& event) {
    if (event.kind == Event::Kind::find_failed) return answer(Verdict::unavailable);
    if (!event.row.is_decided_by_mark()) return begin(event.now);
    state_ = State::releasing;
    return {.kind = Action::Kind::finish,
            .what = event.row.completed ? Action::Finish::complete : Action::Finish::release,
            .status = event.row.completed ? RecordStatus::success : RecordStatus::fail,
            .version = event.row.version,
            .until = event.now + rules_->begin_budget};
}

Action RequestMachine::reserved(const Event& event) {
    if (!event.ok) return answer(Verdict::unknown);  // another call is asking
    state_ = State::asking;
    return {.kind = Action::Kind::ask, .version = row_version_, .until = event.now + rules_->lease - rules_->margin};
}

Action RequestMachine::resolved(const Event& event) {
    switch (event.resolution) {
        case Resolution::Kind::happened: finish_status_ = RecordStatus::success; break;
        case Resolution::Kind::refused: finish_status_ = RecordStatus::rejected; break;
        case Resolution::Kind::did_not_happen: finish_status_ = RecordStatus::fail; break;
        case Resolution::Kind::dont_know: return answer(Verdict::unknown);
    }
    state_ = State::settling;
    return {.kind = Action::Kind::finish,
            .what = Action::Finish::settle,
            .status = finish_status_,
            .version = row_version_,
            .until = event.now + rules_->finish_budget};
}

Action RequestMachine::settled(const Event& event) {
    const RowView& row = event.row;
    if (event.kind == Event::Kind::finish_failed) return answer(Verdict::unknown);
    if (!event.applied) {
        const bool settled_already = row.exists && row.version == row_version_ && is_terminal(row.status);
        return settled_already ? finished_row(row.status) : answer(Verdict::unknown);
    }
    if (finish_status_ == RecordStatus::fail) return begin(event.now);
    keep_ = true;
    return answer(Verdict::resolved);
}

Action RequestMachine::in_progress(Millis now, Millis remaining) {
    remaining_ = remaining;
    if (!rules_->wait_for_answer || now >= wait_end_ || abandoned_)
        return answer(abandoned_ ? Verdict::abandoned : Verdict::in_progress);
    wait_after_leave_ = true;  // holding the lock would block the next attempt
    return leave(now);
}

/// A new process gives the owner of an expired lease time to come back. The request waits for that, because a script or
/// a job would not live to see its own retry.
Action RequestMachine::await_recovery(const Event& event) {
    recoverable_at_ = event.recoverable_at;
    remaining_ = recoverable_at_ - event.now;
    wait_end_ = std::max(wait_end_, std::max(recoverable_at_, event.now) + rules_->begin_budget);
    wait_after_leave_ = true;
    return leave(event.now);
}

Action RequestMachine::look_again(const Event& event) {
    const RowView& row = event.row;
    if (abandoned_) return answer(Verdict::abandoned);
    if (event.kind == Event::Kind::found) {
        if (row.exists && !row.expired && !row.fits) return answer(Verdict::mismatch);
        if (row.exists && !row.expired && is_final(row.status) && row.status != RecordStatus::fail)
            return finished_row(row.status);
    }
    if (event.now >= wait_end_) return answer(Verdict::in_progress);
    const bool busy = row.exists && row.status == RecordStatus::processing && !row.lease_over && !row.ours;
    if (event.kind == Event::Kind::found && !busy) {
        const bool spared = row.exists && row.status == RecordStatus::processing && event.now < recoverable_at_;
        return spared ? wait(State::waiting, recoverable_at_) : enter(event.now);
    }
    if (!rules_->wait_for_answer) return answer(Verdict::in_progress);  // it waited only for a recovery
    const Millis remaining = event.kind == Event::Kind::found ? row.remaining : 0;
    return wait(State::waiting, std::min(wait_end_, event.now + std::max(remaining, shortest_wait)));
}

}  // namespace nebis::protocol
