// SPDX-License-Identifier: Apache-2.0
// What the end of a handler means for a request with steps. Its effects are those of its steps, so they decide.
#include "public/refusals.hpp"
#include "runtime/attempt/step_run.hpp"

#include <algorithm>
#include <utility>

namespace nebis::runtime {
namespace {

constexpr std::size_t max_nested_exceptions = 16;

std::exception_ptr nested_exception_of(const std::exception_ptr& thrown) {
    try {
        std::rethrow_exception(thrown);
    } catch (const std::nested_exception& outer) {
        return outer.nested_ptr();
    } catch (...) {
        return nullptr;
    }
}

/// Nobody has declared this exception final, so its text was not written for a remote client.
Classification refusal_after_failure(FailureDescription failure, const Request* request) {
    const bool is_remote = !failure.own_types.empty() && !(request && request->arguments);
    if (is_remote) failure.refusal.body = "The request has ended, because one of its steps failed.";
    return {RecordStatus::rejected, std::move(failure.refusal)};
}

}  // namespace

bool StepRun::has_effects() const {
    if (resumed() && (!journal_.complete || journal_.undoing)) return true;
    for (std::size_t i = 0; i < called_.size(); ++i) {
        const Entry& entry = journal_.entries[i];
        if (entry.kind == StepKind::lookup || entry.wrote_nothing) continue;
        if (entry.state == State::started || entry.state == State::finished || entry.state == State::refused)
            return true;
    }
    return false;
}

bool StepRun::may_have_effects() const {
    const std::lock_guard lock(mutex_);
    return has_effects();
}

/// True if a C++ handler has got this step's exception as a base type, and so may have missed its `catch`.
bool StepRun::has_lost_its_type(std::size_t index, const FailureDescription& thrown) const {
    const Called& called = called_[index];
    const std::string& type = called.ending.failure.type;
    const bool replayed =
        called.ending.seen == Seen::refusal ? !called.ending.thrown : called.state_before == State::failed_for_good;
    return replayed && !thrown.own_types.empty() && !type.empty() &&
           !is_replayed_with_type(type, called.ending.seen == Seen::refusal);
}

/// True if a step that matters is unknown, or can be tried again.
bool StepRun::has_open_step(const FailureDescription& failure) const {
    bool may_miss_catch = false;
    for (std::size_t i = 0; i < called_.size(); ++i) may_miss_catch = may_miss_catch || has_lost_its_type(i, failure);
    for (std::size_t i = 0; i < called_.size(); ++i) {
        const Entry& entry = journal_.entries[i];
        const bool has_result =
            entry.state == State::finished || entry.state == State::refused || entry.state == State::failed_for_good;
        if (has_result || entry.kind == StepKind::optional) continue;
        if (called_[i].ending.seen != Seen::nothing || may_miss_catch) return true;
    }
    return false;
}

/// Returns the step whose failure or refusal the handler has passed on: itself, a copy, or nested in another exception.
std::optional<std::size_t> StepRun::source_of(const std::exception_ptr& thrown,
                                              const FailureDescription& failure) const {
    if (failure.step_id > called_.size()) return std::nullopt;
    if (failure.step_id > 0) return failure.step_id - 1;
    std::exception_ptr inner = thrown;
    for (std::size_t depth = 0; inner && depth < max_nested_exceptions; ++depth) {
        const FailureDescription described = describe_failure(settings_, inner);
        for (std::size_t i = 0; i < called_.size(); ++i)
            if (called_[i].ending.thrown == inner) return i;
        for (std::size_t i = called_.size(); i-- > 0;) {
            const Ending& ending = called_[i].ending;
            const bool same_type = ending.seen == Seen::refusal
                                       ? described.is_rejection || described.type == ending.failure.type
                                       : ending.seen == Seen::failure && described.type == ending.failure.type;
            if (same_type && described.refusal.body == ending.failure.refusal.body) return i;
        }
        inner = nested_exception_of(inner);
    }
    return std::nullopt;
}

/// After "refund, and throw another exception", every retry throws that exception. After "pay at the second bank, and
/// meet a passing error", a retry finishes the order. Only the repetition tells the two apart.
bool StepRun::repeats_after_final_failure(const FailureDescription& failure) {
    bool follows = false;
    for (std::size_t i = 0; i < called_.size(); ++i) {
        const Ending& ending = called_[i].ending;
        const Entry& entry = journal_.entries[i];
        const bool is_final = ending.seen == Seen::refusal || ending.seen == Seen::failure;
        if (is_final && entry.kind != StepKind::optional) follows = true;
    }
    if (!follows || failure.is_temporary) return false;
    const std::string type = failure.type.empty() ? "-" : failure.type;
    return std::exchange(journal_.last_exception, type) == type;
}

StepRun::Conclusion StepRun::classify_by_rules(const std::exception_ptr& thrown, const Request* request) {
    FailureDescription failure = describe_failure(settings_, thrown);
    const auto source = source_of(thrown, failure);
    Classification listed = classify(settings_, thrown);
    // A refused refund must not end the request that it was to undo.
    if (undoes_) return {failure.is_rejection && !source ? std::move(listed) : Classification()};
    if (source && called_[*source].ending.seen == Seen::refusal) {
        if (has_open_step(failure)) return {{}, postpone("a step was refused, but another one has no result yet")};
        if (called_[*source].changed_at == events_ && has_lost_its_type(*source, failure))
            return {{},
                    stop("the refusal of " + name_of(*source) +
                         " may have missed its `catch`; call nebis::register_refusal for its type")};
        if (is_terminal(listed.status)) return {std::move(listed)};
        const bool is_foreign = failure.own_types.empty();
        return {{RecordStatus::rejected, is_foreign ? failure.refusal : called_[*source].ending.failure.refusal}};
    }
    if (is_terminal(listed.status)) return {std::move(listed)};
    if (has_open_step(failure) || interrupted_ || !has_effects()) return {};
    if (!source && abandoned_record(request)) return {};  // nobody would hear of a wrong refusal
    const bool ends =
        source ? journal_.entries[*source].state == State::failed_for_good : repeats_after_final_failure(failure);
    return {ends ? refusal_after_failure(std::move(failure), request) : Classification()};
}

Classification StepRun::classify_by_earlier_rules(const std::exception_ptr& thrown) const {
    Classification listed = classify(settings_, thrown);
    // A broad list of final exceptions also covers the error of a step that waits for its store or for an operator.
    const bool waits = !journal_.stop_reason.empty() || std::ranges::any_of(called_, [](const Called& called) {
        return called.ending.seen == Seen::unknown || called.ending.seen == Seen::not_started;
    });
    if (is_terminal(listed.status) && (!waits || describe_failure(settings_, thrown).is_rejection)) return listed;
    for (const Called& called : called_)
        if (called.ending.seen == Seen::refusal && called.ending.thrown == thrown)
            return {RecordStatus::rejected, called.ending.failure.refusal};
    return {};
}

StepRun::Conclusion StepRun::conclude(const std::exception_ptr& thrown, const Request* request) {
    const std::lock_guard lock(mutex_);
    closed_ = true;
    Conclusion wanted = !thrown      ? Conclusion{{RecordStatus::success, {}}}
                        : enforces() ? classify_by_rules(thrown, request)
                                     : Conclusion{classify_by_earlier_rules(thrown)};
    std::optional<Error> obstacle = std::move(wanted.obstacle);
    if (is_terminal(wanted.result.status)) {
        note_action();
        obstacle = check_attempt();
        if (!obstacle) obstacle = check_uncertain_steps(nullptr);
        if (!obstacle) obstacle = check_skipped_steps(nullptr);
        if (!obstacle) return {std::move(wanted.result)};
    }
    const auto last = std::ranges::max_element(called_, {}, &Called::changed_at);
    if (last != called_.end() && last->ending.value_missing && journal_.stop_reason.empty())
        journal_.stop_reason = missing_value_of(static_cast<std::size_t>(last - called_.begin()));
    const bool callback_waits = abandoned_record(request) && (!acted_ || undoes_ || !tracking_.may_resume);
    return {{has_effects() || callback_waits ? RecordStatus::unknown : RecordStatus::fail, {}}, std::move(obstacle)};
}

payload::StepMark StepRun::worst_mark() const {
    if (!journal_.stop_reason.empty()) return {payload::StepMark::Kind::stopped};
    payload::StepMark worst;
    for (std::size_t i = 0; i < called_.size(); ++i) {
        // An optional step is in the way only if the handler has not got past it.
        const bool matters = journal_.entries[i].kind != StepKind::optional || called_[i].changed_at == events_;
        if (matters && called_[i].ending.unknown.kind > worst.kind) worst = called_[i].ending.unknown;
    }
    return worst;
}

payload::StepMark StepRun::mark() const {
    const std::lock_guard lock(mutex_);
    return worst_mark();
}

Error StepRun::unfinished_error() const {
    const std::lock_guard lock(mutex_);
    const payload::StepMark worst = worst_mark();
    if (worst.kind == payload::StepMark::Kind::stopped)
        return Error(ErrorKind::maybe_applied, "The request is stopped, because " + journal_.stop_reason + ".")
            .with_code("stopped");
    if (worst.kind == payload::StepMark::Kind::held)
        return Error(ErrorKind::maybe_applied, "The outcome of the step '" + worst.step +
                                                   "' is unknown. Once it is settled, a retry continues the request.")
            .with_code("outcome-unknown");
    return Error(ErrorKind::maybe_applied, "The request has stopped part-way. Retry with the same key to continue it.")
        .with_code("unfinished");
}

std::optional<Response> StepRun::journal_response() const {
    const std::lock_guard lock(mutex_);
    if (!tracking_.write) return std::nullopt;
    return payload::journal_response(journal_);
}

}  // namespace nebis::runtime
