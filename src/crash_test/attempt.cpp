// SPDX-License-Identifier: Apache-2.0
#include "crash_test/attempt.hpp"

#include "payload/step_journal.hpp"
#include "runtime/attempt/step_run.hpp"
#include "runtime/call/call.hpp"
#include "runtime/reporting/canary.hpp"

#include <algorithm>
#include <array>

namespace nebis::crash_test {
namespace {

using runtime::CallStage;
using runtime::Interruption;

Reply::Kind kind_of(const Answer& answer) {
    using Kind = Reply::Kind;
    const std::string_view code = answer.error ? std::string_view(answer.error->code()) : std::string_view();
    if (code == "outcome-unknown") return Kind::held;
    if (code == "stopped") return Kind::stopped;
    switch (answer.outcome) {
        case Outcome::fresh: return answer.failure && !answer.rejected ? Kind::failed : Kind::ran;
        case Outcome::replayed:
        case Outcome::duplicate: return Kind::replayed;
        case Outcome::in_progress: return Kind::in_progress;
        case Outcome::mismatch: return Kind::mismatch;
        case Outcome::outcome_unknown: return Kind::held;
        default: return Kind::failed;
    }
}

Reply reply_from(const Answer& answer) {
    return {.kind = kind_of(answer),
            .is_refusal = answer.rejected || answer.response.status >= 400 ||
                          payload::returned_by(answer.response) != protocol::Returned::success,
            .has_no_result = answer.outcome == Outcome::duplicate || answer.response.tombstone,
            .is_unprotected = answer.unprotected,
            .detail = answer.error ? answer.error->text() : std::string()};
}

}  // namespace

std::string Fault::text() const {
    const std::string call = point.operation + (point.round == 0 ? "" : " #" + std::to_string(point.round + 1));
    const std::string verb = dies ? "die" : "fail";
    switch (point.stage) {
        case CallStage::before_claim: return verb + " before " + call;
        case CallStage::start: return verb + " at the start of " + call;
        case CallStage::own_commit: return verb + " before the commit of " + call;
        case CallStage::end:
            if (point.kind.is_atomic) return verb + " before the commit of " + call;
            return (dies ? "die at the return of " : "lose the result of ") + call;
        case CallStage::recorded: break;
    }
    return verb + (point.kind.is_atomic ? " after the commit of " : " after recording ") + call;
}

std::string_view Reply::name() const {
    constexpr std::array names{"outcome-unknown", "stopped", "mismatch", "failed",
                               "in-progress",     "ran",     "replayed", "no call"};
    return names.at(static_cast<std::size_t>(kind));
}

class Attempt::Watch final : public runtime::CallWatch {
public:
    Watch(std::shared_ptr<Attempt> attempt, Entry& entry) : attempt_(std::move(attempt)), entry_(entry) {}

    CallProbe& probe() override { return *attempt_; }
    Interruption reach(CallStage stage) override {
        const Interruption interruption = attempt_->reach(entry_, stage);
        const CallKind& kind = entry_.point.kind;
        const CallStage result = kind.is_atomic || kind.is_hooked ? CallStage::recorded : CallStage::end;
        if (attempt_->at_result_ && kind.is_outermost && stage == result) attempt_->at_result_();
        return interruption;
    }
    bool has_died() const override {
        const std::lock_guard lock(attempt_->mutex_);
        return entry_.has_died;
    }
    void stop(std::function<void()> end) override {
        std::unique_lock lock(attempt_->mutex_);
        if (attempt_->is_released_) {
            lock.unlock();
            return end();
        }
        entry_.has_stopped = true;
        entry_.end = std::move(end);
        attempt_->changed_.notify_all();
    }
    void answered(const Answer& answer) override {
        const std::lock_guard lock(attempt_->mutex_);
        entry_.reply = reply_from(answer);
        entry_.is_in_handler = false;
        attempt_->changed_.notify_all();
    }

private:
    const std::shared_ptr<Attempt> attempt_;
    Entry& entry_;
};

std::shared_ptr<runtime::CallWatch> Attempt::watch(const runtime::OperationState& operation, const Request& request,
                                                   std::weak_ptr<runtime::Call> call) {
    const config::OperationSettings& settings = operation.settings;
    if (settings.operation == runtime::canary_operation) return nullptr;
    Entry entry{.point = {.operation = *operation.name,
                          .kind = {.is_step = request.step != nullptr,
                                   .is_lookup = request.step && settings.step_kind == StepKind::lookup,
                                   .is_atomic = settings.mode == Mode::atomic || operation.is_bound,
                                   .is_hooked = settings.mode == Mode::hooked,
                                   .has_steps = !settings.steps.empty(),
                                   .repeats_unknown = settings.on_unknown == OnUnknown::retry,
                                   .has_resolver = settings.on_unknown == OnUnknown::ask}},
                .operation = &operation,
                .call = std::move(call),
                .request_of_step = request.step ? request.step->parent.get() : nullptr};
    const std::lock_guard lock(mutex_);
    for (const Entry& other : entries_) {
        if (other.point.operation == entry.point.operation) ++entry.point.round;
        const bool is_parallel_step = entry.request_of_step && other.request_of_step == entry.request_of_step;
        if (!other.is_in_handler || is_parallel_step) continue;
        entry.callers.push_back(&other);
        entry.point.kind.is_in_transaction |= other.point.kind.is_atomic;
    }
    entry.began_after_death = has_died_;
    entry.point.kind.is_outermost = entry.callers.empty() && !request.step;
    return std::make_shared<Watch>(shared_from_this(), entries_.emplace_back(std::move(entry)));
}

Interruption Attempt::reach(Entry& entry, CallStage stage) {
    const auto started = stage == CallStage::start ? entry.call.lock() : nullptr;
    const std::lock_guard lock(mutex_);
    if (started) records_.push_back({entry.operation, started->trace_id()});
    entry.point.stage = stage;
    entry.is_in_handler = stage == CallStage::start || stage == CallStage::own_commit;
    if (!has_died_) {
        if (std::ranges::count(points_, entry.point) == 0) points_.push_back(entry.point);
        if (faults_.empty() || faults_.front().point != entry.point) return Interruption::none;
        has_died_ = faults_.front().dies;
        faults_.erase(faults_.begin());
        if (!has_died_) return Interruption::failure;
    }
    if (stage == CallStage::own_commit) return Interruption::failure;  // a parallel step, after another has died
    entry.has_died = true;
    return Interruption::death;
}

void Attempt::request_ended(std::string error) {
    const std::lock_guard lock(mutex_);
    request_error_ = std::move(error);
    changed_.notify_all();
}

bool Attempt::is_at_rest(const Entry& entry) const {
    if (entry.reply || entry.call.expired()) return true;
    if (!has_died_ || is_released_) return false;
    if (entry.has_died) return entry.has_stopped;
    return std::ranges::any_of(
        entries_, [&](const Entry& inner) { return !inner.reply && std::ranges::count(inner.callers, &entry) > 0; });
}

bool Attempt::wait(std::chrono::milliseconds limit) {
    std::unique_lock lock(mutex_);
    return changed_.wait_for(lock, limit, [this] {
        const bool is_over = request_error_ || (has_died_ && !is_released_);
        return is_over && std::ranges::all_of(entries_, [this](const Entry& entry) { return is_at_rest(entry); });
    });
}

Result<void> Attempt::expire_leases() {
    std::vector<std::shared_ptr<runtime::Call>> open;
    {
        const std::lock_guard lock(mutex_);
        for (const Entry& entry : entries_)
            if (!entry.reply && !entry.began_after_death) open.push_back(entry.call.lock());
    }
    for (const auto& call : open)
        if (auto crashed = call ? call->simulate_crash() : Result<void>(); !crashed) return crashed;
    return {};
}

bool Attempt::release_steps_in_transactions() {
    std::vector<std::function<void()>> ends;
    {
        const std::lock_guard lock(mutex_);
        for (Entry& entry : entries_) {
            if (!entry.end || !entry.point.kind.is_step || !entry.point.kind.is_in_transaction) continue;
            entry.has_stopped = false;
            ends.push_back(std::exchange(entry.end, nullptr));
        }
    }
    for (const auto& end : ends) end();
    return !ends.empty();
}

void Attempt::release() {
    std::vector<std::function<void()>> ends;
    {
        const std::lock_guard lock(mutex_);
        is_released_ = true;
        for (Entry& entry : entries_)
            if (entry.end) ends.push_back(std::exchange(entry.end, nullptr));
    }
    for (const auto& end : ends) end();
}

bool Attempt::has_died() const {
    const std::lock_guard lock(mutex_);
    return has_died_;
}

bool Attempt::met_all_faults() const {
    const std::lock_guard lock(mutex_);
    return faults_.empty();
}

std::vector<Point> Attempt::points() const {
    const std::lock_guard lock(mutex_);
    return points_;
}

std::vector<ClaimedRecord> Attempt::records() const {
    const std::lock_guard lock(mutex_);
    return records_;
}

/// The request's function may make several protected calls, and the worst answer counts. A call fails if one inside it
/// is held, but no retry helps then.
Reply Attempt::reply() const {
    const std::lock_guard lock(mutex_);
    Reply worst;
    bool is_inner_call_held = false;
    for (const Entry& entry : entries_) {
        if (!entry.reply) continue;
        if (!entry.point.kind.is_outermost)
            is_inner_call_held |= entry.reply->kind == Reply::Kind::held;
        else if (entry.reply->kind <= worst.kind)
            worst = *entry.reply;
    }
    if (worst.kind == Reply::Kind::failed && is_inner_call_held) worst.kind = Reply::Kind::held;
    worst.is_refusal |= !request_error_.value_or("").empty();
    if (worst.detail.empty()) worst.detail = request_error_.value_or("");
    return worst;
}

}  // namespace nebis::crash_test
