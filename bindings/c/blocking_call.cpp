// SPDX-License-Identifier: Apache-2.0
#include "blocking_call.hpp"

#include "base/platform/futex.hpp"
#include "own_transaction.hpp"

#include <utility>

namespace nebis::c {
namespace {

constexpr std::chrono::seconds release_timeout(2);

thread_local BlockingCall* current_call = nullptr;

}  // namespace

// ---- the program's side

BlockingCall::Stage BlockingCall::start(const Engine& engine, const Operation& operation, Request request,
                                        bool atomic) {
    // Only the handler holds this pointer, so its deleter runs when the engine is through with the call.
    std::shared_ptr<BlockingCall> held(this,
                                       [self = shared_from_this()](BlockingCall* blocking) { blocking->released(); });
    engine.run_async(operation, std::move(request), handler_for(std::move(held), atomic), *this,
                     {.answers = &inline_executor()},
                     [self = shared_from_this()](Answer answer) { self->answered(std::move(answer)); });
    std::unique_lock lock(mutex_);
    return leave(Stage::claiming, lock);
}

BlockingCall::Stage BlockingCall::finish(Response response, const std::exception_ptr& failure) {
    std::unique_lock lock(mutex_);
    if (const auto completion = std::exchange(completion_, std::nullopt)) {
        lock.unlock();
        failure ? completion->fail(failure) : completion->answer(std::move(response));
    }
    if (!lock) lock.lock();
    leave(Stage::running, lock);
    return await_release(lock);
}

BlockingCall::Stage BlockingCall::join(std::string transaction) {
    std::unique_lock lock(mutex_);
    transaction_ = std::move(transaction);
    wake_engine(lock);
    return leave(Stage::wants_transaction, lock);
}

BlockingCall::Stage BlockingCall::prepare(Response response) {
    std::unique_lock lock(mutex_);
    response_ = std::move(response);
    wake_engine(lock);
    return leave(Stage::running, lock);
}

BlockingCall::Stage BlockingCall::end(End end) {
    std::unique_lock lock(mutex_);
    end_ = std::move(end);
    wake_engine(lock);
    changed_.wait(lock, [this] { return stage_ == Stage::done; });
    return await_release(lock);
}

BlockingCall::Stage BlockingCall::hand_back(const std::function<void(runtime::HostTransaction&)>& last_step) {
    std::unique_lock lock(mutex_);
    stage_ = Stage::claiming;
    lock.unlock();
    last_step(*std::exchange(attempt_, nullptr));
    lock.lock();
    return leave(Stage::claiming, lock) == Stage::done ? await_release(lock) : stage_;
}

/// A thread that is woken while the mutex is held would only go back to sleep on it.
void BlockingCall::wake_engine(std::unique_lock<std::mutex>& lock) {
    enter(stage_, lock);
    lock.lock();
}

/// The engine frees the lock after it has answered. A program that retries a failure at once must not find it held.
BlockingCall::Stage BlockingCall::await_release(std::unique_lock<std::mutex>& lock) {
    if (answer_.failure || answer_.outcome != Outcome::fresh)
        changed_.wait_for(lock, release_timeout, [this] { return released_; });
    return stage_;
}

std::optional<Execution> BlockingCall::execution() const {
    const std::lock_guard lock(mutex_);
    return execution_;
}

BlockingCall::Stage BlockingCall::leave(Stage from, std::unique_lock<std::mutex>& lock) {
    for (;;) {
        while (stage_ == from && tasks_.empty()) await_change(lock);
        if (tasks_.empty()) return stage_;
        auto tasks = std::exchange(tasks_, {});
        lock.unlock();
        for (const auto& task : tasks) task();
        tasks.clear();
        lock.lock();
    }
}

/// Every request waits here. A condition variable would cost one more system call, because glibc then treats the mutex
/// as contended.
void BlockingCall::await_change(std::unique_lock<std::mutex>& lock) {
    program_sleeps_ = 1;
    lock.unlock();
    base::futex_wait(program_sleeps_, 1, std::chrono::steady_clock::now() + std::chrono::hours(1));
    lock.lock();
}

// ---- the engine's side

BlockingCall& BlockingCall::current() noexcept { return *current_call; }

Handler BlockingCall::handler_for(std::shared_ptr<BlockingCall> blocking, bool atomic) {
    if (atomic)
        return Handler::atomic(std::make_shared<OwnRunner>(std::move(blocking)),
                               [](const Request&, void*, Execution&) { return Response(); });
    if (blocking->pool_ != nullptr)
        return Handler([blocking = std::move(blocking)](const Request&, Execution& execution) {
            return blocking->await_response(execution);
        });
    return Handler::later([blocking = std::move(blocking)](const Request&, Execution execution, Completion completion) {
        blocking->begin_plain(std::move(execution), std::move(completion));
    });
}

void BlockingCall::released() {
    std::unique_lock lock(mutex_);
    released_ = true;
    enter(stage_, lock);
}

void BlockingCall::post(std::function<void()> task) {
    const auto self = shared_from_this();  // the call may end before this function returns
    if (pool_ != nullptr) {
        pool_->post([self, task = std::move(task)] {
            current_call = self.get();
            task();
            current_call = nullptr;
        });
        return;
    }
    std::unique_lock lock(mutex_);
    if (stage_ == Stage::done) return;  // nobody would run it; the engine notices a dropped task
    tasks_.push_back(std::move(task));
    enter(stage_, lock);
}

void BlockingCall::enter(Stage stage, std::unique_lock<std::mutex>& lock) {
    stage_ = stage;
    const bool slept = program_sleeps_.exchange(0) != 0;
    lock.unlock();
    if (slept) base::futex_wake(program_sleeps_);
    changed_.notify_all();
}

void BlockingCall::begin_plain(Execution execution, Completion completion) {
    const std::lock_guard lock(mutex_);  // this is the program's thread, so nobody needs waking
    execution_ = std::move(execution);
    completion_ = std::move(completion);
    stage_ = Stage::running;
}

void BlockingCall::begin_atomic(std::shared_ptr<runtime::HostTransaction> attempt) {
    const std::lock_guard lock(mutex_);  // this is the program's thread too
    execution_ = attempt->execution();
    stage_ = attempt->claim().inside ? Stage::wants_claim : Stage::running;
    attempt_ = std::move(attempt);
}

std::string BlockingCall::await_transaction(const Execution& execution) {
    std::unique_lock lock(mutex_);
    execution_ = execution;
    enter(Stage::wants_transaction, lock);
    lock.lock();
    changed_.wait(lock, [this] { return !transaction_.empty() || end_; });
    return transaction_;
}

Response BlockingCall::await_response(const Execution& execution) {
    std::unique_lock lock(mutex_);
    execution_ = execution;
    enter(Stage::running, lock);
    lock.lock();
    for (;; changed_.wait(lock)) {
        if (response_) return *std::move(response_);
        if (end_) std::rethrow_exception(end_->failure);
    }
}

BlockingCall::End BlockingCall::await_end(Stage stage) {
    std::unique_lock lock(mutex_);
    enter(stage, lock);
    lock.lock();
    for (;; changed_.wait(lock))
        if (end_) return *end_;
}

void BlockingCall::answered(Answer answer) {
    std::optional<Execution> execution;  // destroyed after the lock is released
    std::unique_lock lock(mutex_);
    execution.swap(execution_);
    answer_ = std::move(answer);
    enter(Stage::done, lock);
}

}  // namespace nebis::c
