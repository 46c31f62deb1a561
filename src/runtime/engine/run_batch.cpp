// SPDX-License-Identifier: Apache-2.0
#include "nebis/engine.hpp"
#include "runtime/call/call.hpp"
#include "runtime/engine/core.hpp"

#include <condition_variable>
#include <map>
#include <mutex>
#include <utility>
#include <vector>

namespace nebis {
namespace {

/// Runs handlers and collects answers on the thread that called run_batch, while the stores' workers go on with the
/// next batch. Stores answer in any order, so an item's tasks wait until every earlier item has had its turn: its
/// handler started, it was answered, or it waits for another attempt (which may itself be waiting for a later item).
class CallersThread {
public:
    explicit CallersThread(std::size_t items) : had_turn_(items, false), open_(items) {
        lanes_.reserve(items);
        for (std::size_t i = 0; i < items; ++i) lanes_.emplace_back(*this, i);
    }

    Executor& handlers(std::size_t item) { return lanes_[item]; }
    /// Answers never wait, like the tasks of the first item.
    Executor& answers() { return lanes_.front(); }

    void end_turn(std::size_t item, bool answered) {
        const std::lock_guard lock(mutex_);
        had_turn_[item] = true;
        while (turn_ < had_turn_.size() && had_turn_[turn_]) ++turn_;
        if (answered) --open_;
        ready_.notify_one();
    }
    void run_until_answered() {
        for (;;) {
            std::unique_lock lock(mutex_);
            ready_.wait(lock, [this] { return open_ == 0 || (!tasks_.empty() && tasks_.begin()->first <= turn_); });
            if (tasks_.empty()) return;
            const auto task = tasks_.extract(tasks_.begin());
            lock.unlock();
            task.mapped()();
        }
    }

private:
    class Lane final : public Executor {
    public:
        Lane(CallersThread& thread, std::size_t item) : thread_(&thread), item_(item) {}
        void post(std::function<void()> task) override {
            const std::lock_guard lock(thread_->mutex_);
            thread_->tasks_.emplace(item_, std::move(task));
            thread_->ready_.notify_one();
        }

    private:
        CallersThread* thread_;
        std::size_t item_;
    };

    std::vector<Lane> lanes_;
    std::mutex mutex_;
    std::condition_variable ready_;
    std::multimap<std::size_t, std::function<void()>> tasks_;  ///< by item
    std::vector<bool> had_turn_;
    std::size_t turn_ = 0;  ///< the first item that has not had its turn
    std::size_t open_;      ///< items without an answer
};

}  // namespace

std::vector<Answer> Engine::run_batch(const Operation& operation, std::span<const BatchItem> items,
                                      const std::function<Handler(std::size_t)>& handler_of) const {
    std::vector<Handler> handlers;  // all before the first one runs: `handler_of` may throw
    handlers.reserve(items.size());
    for (std::size_t i = 0; i < items.size(); ++i) handlers.push_back(handler_of(i));
    std::vector<Answer> answers(items.size());
    // Shared: a worker may still be inside `post` when the last answer has been taken.
    const auto thread = std::make_shared<CallersThread>(items.size());
    // Allocate everything before the first call starts. After that this function must not return until all have ended.
    struct Item {
        Request request;
        runtime::CallOptions call;
    };
    std::vector<Item> calls(items.size());
    for (std::size_t i = 0; i < items.size(); ++i) {
        calls[i].request = items[i].request;
        calls[i].call.executor = &thread->handlers(i);
        calls[i].call.answers = &thread->answers();
        calls[i].call.end_turn = [i, thread] { thread->end_turn(i, false); };
        calls[i].call.patient = true;  // equal keys inside a batch run once, the others get the same answer
        calls[i].call.done = [&answers, i, thread](Answer answer) {
            answers[i] = std::move(answer);
            thread->end_turn(i, true);
        };
    }
    for (std::size_t i = 0; i < items.size(); ++i)
        runtime::Call::start(core_->context(), operation.state(), std::move(calls[i].request), std::move(handlers[i]),
                             std::move(calls[i].call));
    thread->run_until_answered();
    return answers;
}

std::vector<Answer> Engine::run_batch(
    const Operation& operation, std::span<const BatchItem> items,
    const std::function<Response(std::size_t, const Request&, Execution&)>& handler) const {
    return run_batch(operation, items, [&handler](std::size_t i) {
        return Handler(
            [&handler, i](const Request& request, Execution& execution) { return handler(i, request, execution); });
    });
}

}  // namespace nebis
