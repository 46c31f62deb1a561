// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/answer.hpp"

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <utility>

/// How a crash test sees and interrupts the calls of an engine.
namespace nebis::runtime {

class Call;
class CallProbe;
class OperationState;

enum class CallStage : std::uint8_t {
    before_claim,
    start,       ///< the handler is about to run; if it is `atomic`, its transaction is open
    own_commit,  ///< the handler has called `finish_in`; it can fail there, but not die
    end,         ///< the handler has ended, and nothing of its result is committed
    recorded,    ///< the result is stored, and the caller has not got it
};

enum class Interruption : std::uint8_t { none, failure, death };

/// Follows one call. **Threads**: safe.
class CallWatch {
public:
    virtual ~CallWatch() = default;
    /// The probe that watches the steps of this call.
    virtual CallProbe& probe() = 0;
    /// After `death`, the call rolls its transaction back, writes nothing more, and calls `stop`.
    virtual Interruption reach(CallStage stage) = 0;
    virtual bool has_died() const = 0;
    /// The call does nothing until the test calls `end`.
    virtual void stop(std::function<void()> end) = 0;
    virtual void answered(const Answer& answer) = 0;
};

class CallProbe {
public:
    virtual ~CallProbe() = default;
    /// `call` is empty if the request is answered without one.
    virtual std::shared_ptr<CallWatch> watch(const OperationState& operation, const Request& request,
                                             std::weak_ptr<Call> call) = 0;
};

/// An engine's current probe. An engine that never had one needs only `was_used`. **Threads**: safe.
class ProbeSlot {
public:
    void set(std::shared_ptr<CallProbe> probe) {
        const std::lock_guard lock(mutex_);
        probe_ = std::move(probe);
        if (probe_) was_used_.store(true, std::memory_order_release);
    }
    bool was_used() const noexcept { return was_used_.load(std::memory_order_acquire); }
    std::shared_ptr<CallProbe> get() const {
        const std::lock_guard lock(mutex_);
        return probe_;
    }

private:
    std::atomic<bool> was_used_{false};
    mutable std::mutex mutex_;
    std::shared_ptr<CallProbe> probe_;
};

}  // namespace nebis::runtime
