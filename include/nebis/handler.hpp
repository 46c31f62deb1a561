// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/answer.hpp"
#include "nebis/execution.hpp"
#include "nebis/request.hpp"
#include "nebis/standard.hpp"

#include <cstddef>
#include <exception>
#include <utility>

namespace nebis {

namespace runtime {
struct CompletionState;
}

class TransactionRunner;

/// Runs the handlers and callbacks of non-blocking calls.
/// **Threads**: `post` may be called from any thread. Except for `inline_executor()`, it must not run the task before
/// it returns.
/// **Lifetime**: keep it until the engine has been drained. An engine thread may still be inside `post` after the last
/// answer has arrived.
class Executor {
public:
    virtual ~Executor() = default;
    virtual void post(std::function<void()> task) = 0;
    /// Where blocking handlers, resolvers and transaction hooks run. An event loop returns a `thread_pool`.
    virtual Executor& for_blocking_work() noexcept { return *this; }
};

/// Runs each task immediately on the posting thread, which is a Nebis worker. Only for handlers that never block.
Executor& inline_executor() noexcept;

/// Returns an executor that starts up to `max_threads` threads on demand. Its destructor waits for all of its tasks.
std::unique_ptr<Executor> thread_pool(std::size_t max_threads = 64);

/// Takes the result of an asynchronous handler. Only the first call of `answer` or `fail` counts. If the last copy is
/// destroyed without either, the attempt is abandoned and the record becomes UNKNOWN. **Threads**: safe.
class Completion {
public:
    explicit Completion(std::shared_ptr<runtime::CompletionState> state) : state_(std::move(state)) {}
    void answer(Response response) const;
    void fail(std::exception_ptr failure) const;

    /// Returns a Completion that ends this one with the result of `convert(response)`, or with its exception.
    Completion through(std::function<Response(Response)> convert) const;
    /// For `Handler::atomic_later`: the open transaction, until `answer` or `fail` is called. Otherwise null.
    void* transaction() const noexcept;

private:
    std::shared_ptr<runtime::CompletionState> state_;
};

/// The code that runs once for each key: blocking, asynchronous (`later`) or inside a transaction (`atomic`). The type
/// of a thrown exception says whether the effect happened; see error.hpp.
class Handler {
public:
    using Blocking = std::function<Response(const Request&, Execution&)>;
    using Later = std::function<void(const Request&, Execution, Completion)>;
    using InTransaction = std::function<Response(const Request&, void* transaction, Execution&)>;

    Handler(Blocking run) : blocking_(std::move(run)) {}  // NOLINT: implicit on purpose
    static Handler later(Later run) {
        Handler handler{Blocking{}};
        handler.later_ = std::move(run);
        return handler;
    }
    static Handler atomic(std::shared_ptr<TransactionRunner> runner, InTransaction run) {
        Handler handler{Blocking{}};
        handler.runner_ = std::move(runner);
        handler.in_transaction_ = std::move(run);
        return handler;
    }
    /// For non-blocking calls, with a runner from `async_sql_runner`. With a null runner it is `later`.
    static Handler atomic_later(std::shared_ptr<TransactionRunner> runner, Later run) {
        Handler handler = later(std::move(run));
        handler.runner_ = std::move(runner);
        return handler;
    }

    const Blocking& blocking() const noexcept { return blocking_; }
    const Later& later() const noexcept { return later_; }
    const InTransaction& in_transaction() const noexcept { return in_transaction_; }
    const std::shared_ptr<TransactionRunner>& runner() const noexcept { return runner_; }

private:
    Blocking blocking_;
    Later later_;
    InTransaction in_transaction_;
    std::shared_ptr<TransactionRunner> runner_;
};

}  // namespace nebis
