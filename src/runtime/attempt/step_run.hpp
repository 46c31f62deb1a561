// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "config/settings.hpp"
#include "payload/record_details.hpp"
#include "payload/step_marks.hpp"

#include <chrono>
#include <exception>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

namespace nebis::runtime {

struct ExecutionState;

/// What `Request::step` points to.
struct StepCall {
    std::shared_ptr<ExecutionState> parent;
    std::string item;
};

/// True if code that declares `declared` can continue the request of this record at the store's time `now`.
bool can_resume(const Record& record, const payload::StoredSteps& stored, const std::vector<std::string>& declared,
                StoreMillis now);

/// The steps of one attempt of a request. **Threads**: resuming precedes the handler; the rest is safe.
class StepRun {
public:
    using Clock = std::chrono::steady_clock;

    /// What the records of the steps repeat, as parts of a line of details.
    struct Inherited {
        std::string fields, details;
    };

    /// How the call of a step ended.
    struct Ending {
        bool has_result = false;  ///< a value or a refusal
        bool may_have_effect = true;
        bool blocked = false;  ///< its outcome is unknown, or the engine did not run it
        payload::StepMark unknown = {};
        std::exception_ptr refusal = {};  ///< the exception that the step's own rules made final
        Response refusal_response = {};
    };

    /// `settings` must outlive it.
    StepRun(const config::OperationSettings& settings, payload::StoredSteps stored, Inherited inherited)
        : settings_(settings), stored_(std::move(stored)), inherited_(std::move(inherited)) {}

    const config::OperationSettings& settings() const noexcept { return settings_; }
    const payload::StoredSteps& stored() const noexcept { return stored_; }
    const Inherited& inherited() const noexcept { return inherited_; }

    /// Takes the place of the attempt that left `record`, which was read at the store's time `now`. Returns false if a
    /// finished step could then run again.
    bool resume(const Record& record, const payload::StoredSteps& stored, StoreMillis now);
    /// True if steps of an earlier attempt may belong to this one.
    void cancel_resume() noexcept { resume_end_.reset(); }
    bool resumed() const noexcept { return resume_end_.has_value(); }

    /// Notes that a step is called. `key` stands for its name and item.
    Result<void> enter(const std::string& key, const std::string& step, bool has_item);
    void leave(const std::string& key, Ending ending);
    /// False once the handler has ended, or a finished step of an earlier attempt may have expired.
    bool may_start_step() const;

    /// Ends the attempt. No step starts afterwards.
    void close();
    /// True if the request must not start from its beginning again.
    bool has_effects() const;
    bool has_blocked_step() const;
    /// The response of the step whose refusal is `failure`.
    std::optional<Response> refusal_for(const std::exception_ptr& failure) const;
    payload::StepMark mark() const;

private:
    struct Called {
        bool running = false;
        Ending ending = {.may_have_effect = false};
    };

    const config::OperationSettings& settings_;
    payload::StoredSteps stored_;
    const Inherited inherited_;
    std::optional<Clock::time_point> resume_end_;

    mutable std::mutex mutex_;  ///< guards the members below
    std::map<std::string, Called> called_;
    bool closed_ = false;
};

}  // namespace nebis::runtime
