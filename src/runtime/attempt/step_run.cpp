// SPDX-License-Identifier: Apache-2.0
#include "runtime/attempt/step_run.hpp"

#include "config/step_settings.hpp"

#include <algorithm>

namespace nebis::runtime {
namespace {

constexpr std::size_t max_step_calls = 10'000;

}  // namespace

bool can_resume(const Record& record, const payload::StoredSteps& stored, const std::vector<std::string>& declared,
                StoreMillis now) {
    // A step that is gone may have been renamed, and would run again under its new name.
    const auto is_declared = [&](const std::string& name) { return std::ranges::count(declared, name) > 0; };
    return !stored.run.empty() && now - record.create_time < stored.resume_millis &&
           std::ranges::all_of(stored.names, is_declared);
}

bool StepRun::resume(const Record& record, const payload::StoredSteps& stored, StoreMillis now) {
    const auto millis = std::min<std::int64_t>(stored.resume_millis, config::resume_time(settings_).count());
    const std::chrono::milliseconds left(millis - (now - record.create_time));
    // A claim for the run that this call has resumed before may still be applied.
    if (!can_resume(record, stored, settings_.steps, now) || left.count() <= 0 ||
        (resumed() && stored.run != stored_.run))
        return false;
    stored_.run = stored.run;
    stored_.resume_millis = millis;
    resume_end_ = Clock::now() + left;
    return true;
}

Result<void> StepRun::enter(const std::string& key, const std::string& step, bool has_item) {
    const auto refuse = [&](const char* what, const char* hint, const char* code) {
        return Error(ErrorKind::misconfigured, "the step '" + settings_.operation + "." + step + "' " + what, {}, hint)
            .with_code(code);
    };
    const std::lock_guard lock(mutex_);
    if (closed_)
        return refuse("was called after its request had ended", "wait for the step in the handler", "step-outside");
    if (called_.size() >= max_step_calls && !called_.contains(key))
        return refuse("exceeds the limit of 10000 steps in one request", "split the request", "too-many-steps");
    // After a failure, only an item shows that the next call is the same one, and not the next turn of a loop.
    const bool may_be_another_call = !has_item && called_.contains(key);
    Called& called = called_[key];
    if (may_be_another_call || called.running || called.ending.has_result)
        return refuse(has_item ? "was called twice for one item" : "was called twice in one request",
                      "give each call of a loop its own item, and the tries of one call the same item",
                      "step-repeated");
    called.running = true;
    return {};
}

void StepRun::leave(const std::string& key, Ending ending) {
    const std::lock_guard lock(mutex_);
    Called& called = called_.at(key);
    ending.may_have_effect = ending.may_have_effect || called.ending.may_have_effect;
    called = {false, std::move(ending)};
}

bool StepRun::may_start_step() const {
    const std::lock_guard lock(mutex_);
    return !closed_ && (!resume_end_ || Clock::now() < *resume_end_);
}

void StepRun::close() {
    const std::lock_guard lock(mutex_);
    closed_ = true;
}

bool StepRun::has_effects() const {
    const std::lock_guard lock(mutex_);
    return resumed() || std::ranges::any_of(called_, [](const auto& one) {
               return one.second.running || one.second.ending.may_have_effect;
           });
}

bool StepRun::has_blocked_step() const {
    const std::lock_guard lock(mutex_);
    return std::ranges::any_of(called_, [](const auto& one) { return one.second.ending.blocked; });
}

std::optional<Response> StepRun::refusal_for(const std::exception_ptr& failure) const {
    const std::lock_guard lock(mutex_);
    for (const auto& [key, called] : called_)
        if (called.ending.refusal == failure) return called.ending.refusal_response;
    return std::nullopt;
}

payload::StepMark StepRun::mark() const {
    const std::lock_guard lock(mutex_);
    payload::StepMark worst;
    for (const auto& [key, called] : called_)
        if (called.ending.unknown.kind > worst.kind) worst = called.ending.unknown;
    return worst;
}

}  // namespace nebis::runtime
