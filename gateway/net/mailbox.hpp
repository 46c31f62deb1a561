// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "net/loop.hpp"

#include <memory>
#include <optional>
#include <utility>

namespace nebis::gateway {

/// Receives values from any thread for a coroutine on a loop. Values that arrive after its destruction are dropped.
template <class T>
class Mailbox {
    struct State {
        std::shared_ptr<Inbox> inbox;
        Waiter* waiter;  ///< null when the mailbox is gone
        T content = {};
    };

public:
    class Sender {
    public:
        /// Calls `change(content)` on the loop's thread, and wakes the coroutine.
        template <class Change>
        void send(Change change) const {
            if (state_->inbox->on_loop_thread()) return apply(*state_, change);
            state_->inbox->post([state = state_, change = std::move(change)]() mutable { apply(*state, change); });
        }

    private:
        friend class Mailbox;
        explicit Sender(std::shared_ptr<State> state) : state_(std::move(state)) {}
        static void apply(State& state, auto& change) {
            if (!state.waiter) return;
            change(state.content);
            state.waiter->wake_later();
        }

        std::shared_ptr<State> state_;
    };

    Mailbox(Loop& loop, Waiter& waiter) : state_(std::make_shared<State>(State{loop.inbox(), &waiter})) {}
    Mailbox(const Mailbox&) = delete;
    Mailbox& operator=(const Mailbox&) = delete;
    ~Mailbox() {
        state_->waiter = nullptr;
        state_->content = {};  // it may own the sender
    }

    Sender sender() const { return Sender(state_); }
    T& operator*() const noexcept { return state_->content; }
    T* operator->() const noexcept { return &state_->content; }

private:
    std::shared_ptr<State> state_;
};

}  // namespace nebis::gateway
