// SPDX-License-Identifier: Apache-2.0
#include "queued_call.hpp"

#include "runtime/call/call.hpp"
#include "runtime/call/completion_state.hpp"
#include "runtime/engine/core.hpp"

#include <utility>

namespace nebis::c {
namespace {

std::exception_ptr never_started() noexcept { return std::make_exception_ptr(runtime::NeverStarted()); }

}  // namespace

// ---- the program's side

void QueuedCall::start(const Engine& engine, const Operation& operation, Request request, Executor& extensions,
                       const std::stop_token& engine_closed) {
    const auto self = shared_from_this();
    place_ = queue_->add(self);
    const auto cancel_if_alive = [weak = weak_from_this()] {
        if (const auto alive = weak.lock()) alive->cancel();
    };
    on_queue_closed_.emplace(queue_->closed(), cancel_if_alive);
    on_engine_closed_.emplace(engine_closed, cancel_if_alive);
    Handler handler = Handler::later([self](const Request&, Execution execution, Completion completion) {
        self->claimed(std::move(execution), std::move(completion));
    });
    runtime::CallOptions options;
    options.executor = &inline_executor();
    options.extensions = &extensions;
    options.done = [self](Answer answer) { self->answered(std::move(answer)); };
    options.caller_gone = caller_gone_.get_token();
    runtime::Call::start(engine.core()->context(), operation.state(), std::move(request), std::move(handler),
                         std::move(options));
}

QueuedCall::Step QueuedCall::take() {
    std::unique_lock lock(mutex_);
    if (!place_) return {};
    if (stage_ == Stage::answered) {
        stage_ = Stage::done;
        return {call_, std::nullopt};
    }
    if (stage_ != Stage::claimed || !execution_ || cancelled_) return {};
    if (!execution_->holds_lease()) {  // the event loop was away for so long that the key may have another owner
        complete(lock, {}, never_started());
        return {};
    }
    stage_ = Stage::running;
    return {call_, execution_};
}

void QueuedCall::give_back() {
    std::unique_lock lock(mutex_);
    if (stage_ == Stage::running) return complete(lock, {}, never_started());
    if (stage_ != Stage::done || !place_) return;
    stage_ = Stage::answered;
    queue_->set_ready(*place_);
}

bool QueuedCall::running() const {
    const std::lock_guard lock(mutex_);
    return stage_ == Stage::running;
}

void QueuedCall::finish(Response response, const std::exception_ptr& failure) {
    std::unique_lock lock(mutex_);
    complete(lock, std::move(response), failure);
}

bool QueuedCall::cancel() {
    std::unique_lock lock(mutex_);
    cancelled_ = true;
    if (stage_ != Stage::claiming && stage_ != Stage::claimed) return stage_ != Stage::running;
    lock.unlock();
    caller_gone_.request_stop();  // first, so that the engine takes the next failure for an abandoned call
    lock.lock();
    if (stage_ == Stage::claimed) complete(lock, {}, never_started());
    return true;
}

bool QueuedCall::give_back_if_cancelled() {
    std::unique_lock lock(mutex_);
    if (!cancelled_) return false;
    lock.unlock();
    caller_gone_.request_stop();
    finish({}, never_started());
    return true;
}

void QueuedCall::detach() {
    std::unique_lock lock(mutex_);
    if (const auto place = std::exchange(place_, std::nullopt)) queue_->remove(*place);
    if (stage_ == Stage::running) {
        // A Completion that is dropped makes the outcome unknown, and needs no memory for that.
        const auto dropped = std::exchange(completion_, std::nullopt);
        stage_ = Stage::ending;
        lock.unlock();
        return;
    }
    lock.unlock();
    cancel();
}

std::optional<Execution> QueuedCall::execution() const {
    const std::lock_guard lock(mutex_);
    return execution_;
}

void QueuedCall::complete(std::unique_lock<std::mutex>& lock, Response response, const std::exception_ptr& failure) {
    const auto completion = std::exchange(completion_, std::nullopt);
    if (completion) stage_ = Stage::ending;
    lock.unlock();
    if (completion) failure ? completion->fail(failure) : completion->answer(std::move(response));
}

// ---- the engine's side

void QueuedCall::claimed(Execution execution, Completion completion) {
    std::unique_lock lock(mutex_);
    completion_ = std::move(completion);
    if (cancelled_ || !place_) return complete(lock, {}, never_started());
    execution_ = std::move(execution);
    stage_ = Stage::claimed;
    queue_->set_ready(*place_);
}

void QueuedCall::answered(Answer answer) {
    std::optional<Execution> execution;  // destroyed after the lock is released
    const std::lock_guard lock(mutex_);
    execution.swap(execution_);
    answer_ = std::move(answer);
    stage_ = Stage::answered;
    if (place_) queue_->set_ready(*place_);
}

}  // namespace nebis::c
