// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/engine.hpp"
#include "nebis/nebis.h"
#include "ready_queue.hpp"

#include <functional>
#include <mutex>
#include <optional>
#include <stop_token>

namespace nebis::c {

/// Turns one call of the engine into entries of a ReadyQueue. No thread waits for it.
///
/// A claim belongs to the program only once `take` has handed it over. Until then the handler has certainly not
/// started, so cancelling gives the claim back. **Threads**: safe. The engine is never called with the mutex held.
class QueuedCall final : public std::enable_shared_from_this<QueuedCall> {
public:
    /// What `take` hands to the program.
    struct Step {
        nebis_call* call = nullptr;          ///< null if there is nothing to hand over
        std::optional<Execution> execution;  ///< set if the handler must run; otherwise the call has its answer
    };

    QueuedCall(nebis_call* call, std::shared_ptr<ReadyQueue> queue) : call_(call), queue_(std::move(queue)) {}

    /// The engine's own threads drive the call. Only the operation's resolver and coordinator, which block, run on
    /// `extensions`. `engine_closed` cancels the call.
    void start(const Engine& engine, const Operation& operation, Request request, Executor& extensions,
               const std::stop_token& engine_closed);
    Step take();
    /// Takes back a step that could not be shown to the program.
    void give_back();
    /// True from when `take` has asked the handler to run until `finish`.
    bool running() const;
    void finish(Response response, const std::exception_ptr& failure);
    /// Returns false, and only notes the request, while the call is `running`.
    bool cancel();
    /// Ends a `running` call that had no effect, if it was cancelled. Waiting duplicates would share a failure, but
    /// they take over a claim that is given back.
    bool give_back_if_cancelled();
    /// The program has freed its call. The engine's call ends in the background.
    void detach();

    std::optional<Execution> execution() const;
    /// May be read after `take` has handed over the answer.
    Answer& answer() noexcept { return answer_; }

private:
    enum class Stage : std::uint8_t { claiming, claimed, running, ending, answered, done };
    using OnStop = std::stop_callback<std::function<void()>>;

    void claimed(Execution execution, Completion completion);
    void answered(Answer answer);
    /// Ends the engine's handler, and releases the lock.
    void complete(std::unique_lock<std::mutex>& lock, Response response, const std::exception_ptr& failure);

    nebis_call* const call_;
    const std::shared_ptr<ReadyQueue> queue_;
    std::stop_source caller_gone_;
    std::optional<OnStop> on_queue_closed_;
    std::optional<OnStop> on_engine_closed_;

    mutable std::mutex mutex_;  ///< guards the members below
    Stage stage_ = Stage::claiming;
    bool cancelled_ = false;
    std::optional<ReadyQueue::Place> place_;  ///< empty once the program has freed the call
    // These two keep the engine's call alive, which keeps this object alive. They are dropped with the answer.
    std::optional<Execution> execution_;
    std::optional<Completion> completion_;
    Answer answer_;
};

}  // namespace nebis::c
