// SPDX-License-Identifier: Apache-2.0
// Describes the exit of a request's handler to protocol/step_ending.cpp, and turns its answer into a result.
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

bool StepRun::may_have_effects() const {
    const std::lock_guard lock(mutex_);
    return protocol::may_have_effects(request_facts(), step_facts());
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

Classification StepRun::classify_exit(const std::exception_ptr& thrown, protocol::Rows rows) const {
    if (!thrown) return {RecordStatus::success, {}};
    Classification listed = classify(settings_, thrown);
    // The rows are gone, even if a classifier reports success.
    if (listed.status == RecordStatus::success && rows != protocol::Rows::kept) return {RecordStatus::fail, {}};
    return listed;
}

StepRun::Conclusion StepRun::conclude_by_rules(const std::exception_ptr& thrown, bool returned_failure,
                                               protocol::Rows rows, const Request* request) {
    using enum protocol::RequestEnding::Kind;
    FailureDescription failure = thrown ? describe_failure(settings_, thrown) : FailureDescription();
    Classification listed = classify_exit(thrown, rows);
    const protocol::ExitFacts exit{.threw = thrown != nullptr,
                                   .is_final = thrown && is_terminal(listed.status),
                                   .is_rejection = failure.is_rejection,
                                   .is_temporary = failure.is_temporary,
                                   .source = thrown ? source_of(thrown, failure) : std::nullopt,
                                   .rows = rows};
    std::vector<protocol::StepFacts> steps = step_facts();
    for (std::size_t i = 0; i < steps.size(); ++i) steps[i].lost_its_type = has_lost_its_type(i, failure);

    protocol::RequestFacts facts = request_facts();
    facts.fails = returned_failure || listed.status != RecordStatus::success || rows == protocol::Rows::rolled_back;
    const protocol::RequestEnding ending = protocol::judge_exit(facts, steps, exit);
    if (ending.ends() || ending.obstacle) note_action();
    switch (ending.kind) {
        case unfinished: return {{RecordStatus::unknown, {}}, enforce(ending.obstacle)};
        case free_key: return {{RecordStatus::fail, {}}, enforce(ending.obstacle)};
        case as_handler_says: return {std::move(listed)};
        case refusal_of_step:
            if (exit.source && !failure.own_types.empty()) failure = called_[*exit.source].ending.failure;
            return {{RecordStatus::rejected, std::move(failure.refusal)}};
        case undone:
            // The exception may be Nebis's own, which would send the caller to an operator.
            if (!journal_.stop_reason.empty())
                return {.result = {RecordStatus::rejected,
                                   {422, {}, "The request has ended, because its steps were undone."}},
                        .cancelled = true};
            if (listed.status == RecordStatus::rejected) return {std::move(listed)};
            break;
        case failure_of_step: break;
    }
    return {refusal_after_failure(std::move(failure), request)};
}

Classification StepRun::classify_without_record(const std::exception_ptr& thrown, protocol::Rows rows) const {
    if (rows == protocol::Rows::in_doubt) return {RecordStatus::unknown, {}};
    if (!thrown) return {rows == protocol::Rows::commit_failed ? RecordStatus::fail : RecordStatus::success, {}};
    Classification listed = classify_exit(thrown, rows);
    // A broad list of final exceptions also covers the error of a step that waits for its store or for an operator.
    const bool waits = !journal_.stop_reason.empty() || std::ranges::any_of(called_, [](const Called& called) {
        return called.ending.seen == Seen::unknown || called.ending.seen == Seen::not_started;
    });
    if (is_terminal(listed.status) && (!waits || describe_failure(settings_, thrown).is_rejection)) return listed;
    for (const Called& called : called_)
        if (called.ending.seen == Seen::refusal && called.ending.thrown == thrown)
            return {RecordStatus::rejected, called.ending.failure.refusal};
    return {protocol::may_have_effects(request_facts(), step_facts()) ? RecordStatus::unknown : RecordStatus::fail, {}};
}

StepRun::Conclusion StepRun::conclude(const std::exception_ptr& thrown, bool returned_failure, protocol::Rows rows,
                                      const Request* request) {
    if (thrown || returned_failure || rows != protocol::Rows::kept) declare_all();
    const std::lock_guard lock(mutex_);
    closed_ = true;
    Conclusion conclusion = has_record() ? conclude_by_rules(thrown, returned_failure, rows, request)
                                         : Conclusion{classify_without_record(thrown, rows)};
    const RecordStatus status = conclusion.result.status;
    if (!is_terminal(status)) {
        if (journal_.own_effect) journal_.stop_reason = payload::own_effect_reason;
        const auto last = std::ranges::max_element(called_, {}, &Called::changed_at);
        if (last != called_.end() && last->ending.value_missing && journal_.stop_reason.empty())
            journal_.stop_reason = missing_value_of(static_cast<std::size_t>(last - called_.begin()));
    } else if ((status == RecordStatus::rejected || returned_failure) && has_record()) {
        conclusion.is_declined = protocol::was_only_declined(request_facts(), step_facts());
        standing_.clear();
        for (const std::size_t index : protocol::standing_effects(step_facts()))
            standing_.push_back(journal_.entries[index]);
    }
    return conclusion;
}

void StepRun::forget_calls() {
    const std::lock_guard lock(mutex_);
    for (std::size_t i = 0; i < called_.size(); ++i) {
        if (called_[i].ending.seen == Seen::running) continue;
        called_[i] = new_call(journal_.entries[i].name, std::move(called_[i].found));
        if (!has_record()) journal_.entries[i].state = State::not_started;  // there is nothing to replay
    }
    standing_.clear();
    acted_ = interrupted_ = closed_ = commits_no_rows_ = false;
}

std::vector<StepRun::Entry> StepRun::standing_effects() const {
    const std::lock_guard lock(mutex_);
    return standing_;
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
    if (!has_record()) return std::nullopt;
    return payload::journal_response(journal_);
}

}  // namespace nebis::runtime
