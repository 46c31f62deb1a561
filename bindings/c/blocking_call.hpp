// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/engine.hpp"
#include "nebis/nebis.h"
#include "runtime/attempt/host_transaction.hpp"

#include <atomic>
#include <condition_variable>
#include <mutex>
#include <optional>
#include <vector>

namespace nebis::c {

/// Turns one call of the engine, which calls back, into steps that the program takes.
///
/// A plain or `atomic` handler needs no thread: the engine's tasks run on the program's thread while it waits here.
/// Transaction hooks block, so those calls run on a pool thread that waits here for the program.
class BlockingCall final : public Executor, public std::enable_shared_from_this<BlockingCall> {
public:
    enum class Stage : std::uint8_t {
        claiming,
        wants_transaction,
        wants_claim,
        runs_claim,
        running,
        may_commit,
        must_roll_back,
        done
    };

    /// How the program's transaction ended.
    struct End {
        nebis_ending ending = NEBIS_UNDECIDED;
        std::exception_ptr failure;  ///< null only after a commit
    };

    /// `pool` is null unless the program is the coordinator.
    explicit BlockingCall(Executor* pool) : pool_(pool) {}

    // ---- the program's side. Each function waits for the next stage and returns it.

    Stage start(const Engine& engine, const Operation& operation, Request request, bool atomic);
    Stage finish(Response response, const std::exception_ptr& failure);
    Stage join(std::string transaction);
    Stage prepare(Response response);
    Stage end(End end);
    /// `atomic`: the attempt, from the stage `wants_claim` or `running` until it is handed back.
    runtime::HostTransaction& transaction() const noexcept { return *attempt_; }
    Stage hand_back(const std::function<void(runtime::HostTransaction&)>& last_step);

    std::optional<Execution> execution() const;
    /// May be read after the stage `done` was returned.
    Answer& answer() noexcept { return answer_; }

    // ---- the engine's side

    /// The call whose task runs on this pool thread.
    static BlockingCall& current() noexcept;
    void post(std::function<void()> task) override;
    /// Waits for the id of the program's transaction; empty if that ended first.
    std::string await_transaction(const Execution& execution);
    /// Enters `stage` and waits until the transaction has ended.
    End await_end(Stage stage);
    void begin_atomic(std::shared_ptr<runtime::HostTransaction> attempt);

private:
    static Handler handler_for(std::shared_ptr<BlockingCall> blocking, bool atomic);
    Response await_response(const Execution& execution);
    void begin_plain(Execution execution, Completion completion);
    void answered(Answer answer);
    void released();
    void wake_engine(std::unique_lock<std::mutex>& lock);
    Stage await_release(std::unique_lock<std::mutex>& lock);
    void enter(Stage stage, std::unique_lock<std::mutex>& lock);
    /// Runs the engine's tasks until the stage is no longer `from`.
    Stage leave(Stage from, std::unique_lock<std::mutex>& lock);
    void await_change(std::unique_lock<std::mutex>& lock);

    Executor* const pool_;
    mutable std::mutex mutex_;
    std::condition_variable changed_;
    std::atomic<std::uint32_t> program_sleeps_{0};  ///< only one thread at a time takes the program's steps
    Stage stage_ = Stage::claiming;
    bool released_ = false;
    std::vector<std::function<void()>> tasks_;
    // These three keep the engine's call alive, which keeps this object alive. They are dropped with the answer.
    std::optional<Execution> execution_;
    std::optional<Completion> completion_;
    std::shared_ptr<runtime::HostTransaction> attempt_;
    std::string transaction_;
    std::optional<Response> response_;
    std::optional<End> end_;
    Answer answer_;
};

}  // namespace nebis::c
