// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/engine.hpp"

#include <atomic>
#include <coroutine>
#include <exception>
#include <tuple>
#include <type_traits>
#include <utility>

/// Wraps coroutines and functions with a callback, so that the record ends when the work ends:
/// `engine.idempotent(policy, names, nebis::later(function))`. No thread waits for the work.
namespace nebis {

/// The callback of a function that ends later. Only its first call counts. If the last copy is destroyed without one,
/// the outcome is unknown. **Threads**: safe.
template <class R>
class Done {
public:
    struct State {
        Completion completion;
        Execution execution;
        std::function<Response(detail::Returned<R>)> encode;
        std::shared_ptr<const void> arguments;
        std::atomic<bool> ended = false;
    };
    explicit Done(std::shared_ptr<State> state) : state_(std::move(state)) {}  ///< internal

    void operator()() const requires std::is_void_v<R> { end({}); }
    template <std::convertible_to<R> Value = R>
    void operator()(Value&& value) const {
        end({std::optional<R>(std::in_place, std::forward<Value>(value))});
    }
    /// The exception means what it would mean if a blocking function threw it.
    void fail(std::exception_ptr failure) const {
        if (!state_->ended.exchange(true)) state_->completion.fail(std::move(failure));
    }

private:
    void end(detail::Returned<R> returned) const {
        if (state_->ended.exchange(true)) return;
        Response response;
        try {
            response = state_->encode(std::move(returned));
        } catch (...) {
            return state_->completion.fail(std::current_exception());
        }
        state_->completion.answer(std::move(response));
    }

    std::shared_ptr<State> state_;
};

namespace detail {

/// A coroutine that starts at once and frees itself.
struct Detached {
    struct promise_type {
        Detached get_return_object() noexcept { return {}; }
        std::suspend_never initial_suspend() noexcept { return {}; }
        std::suspend_never final_suspend() noexcept { return {}; }
        void return_void() noexcept {}
        void unhandled_exception() noexcept { std::terminate(); }
    };
};

template <class Task>
auto awaited_by(Task& task) {
    if constexpr (requires { std::move(task).operator co_await(); })
        return std::type_identity<decltype(std::move(task).operator co_await().await_resume())>();
    else
        return std::type_identity<decltype(task.await_resume())>();
}
template <class Task>
using Awaited = std::decay_t<typename decltype(awaited_by(std::declval<Task&>()))::type>;

/// Starts a task that any coroutine can await, such as `drogon::Task`.
struct AwaitHere {
    template <class Task, class Receiver>
    static Detached spawn(Task task, Receiver done) {
        static_assert(
            !requires { typename Task::executor_type; },
            "nebis: an Asio coroutine needs its executor; include nebis/asio.hpp and pass "
            "nebis::later(executor, function)");
        try {
            if constexpr (requires { typename Task::executor_type; }) {
                co_return;
            } else if constexpr (std::is_void_v<Awaited<Task>>) {
                co_await std::move(task);
                done();
            } else {
                done(co_await std::move(task));
            }
        } catch (...) {
            done.fail(std::current_exception());
        }
    }
};

template <class Callback>
struct CallbackValue {
    static_assert(std::is_same_v<Callback, Pack<>>,
                  "nebis: `later` takes a coroutine, or a function whose last own parameter is nebis::Done<R> or "
                  "std::function<void(R)>. Put `fallible` around `later`, and not inside it");
    using type = void;
};
template <class R>
struct CallbackValue<Done<R>> : std::type_identity<R> {};
template <class R>
struct CallbackValue<std::function<void(R)>> : std::decay<R> {};
template <>
struct CallbackValue<std::function<void()>> : std::type_identity<void> {};

template <class Inner>
struct LaterShape {
    using Callback = std::decay_t<typename SplitLast<typename Inner::Args>::Last>;
    using Args = typename SplitLast<typename Inner::Args>::Args;
    using Value = typename CallbackValue<Callback>::type;
};
template <class Inner>
requires CoroutineResult<typename Inner::Value>
struct LaterShape<Inner> {
    using Args = typename Inner::Args;
    using Value = Awaited<typename Inner::Value>;
};

}  // namespace detail

template <class Fn, class Spawner = detail::AwaitHere>
struct Later {
    Fn function;
    Spawner spawner = {};
};

/// `function` is a coroutine, or takes `Done<R>` or `std::function<void(R)>` after its arguments. Leave the callback
/// out of `nebis::args`. The arguments are copied, and live until the work has ended.
template <class Fn>
Later<Fn> later(Fn function) {
    static_assert(!is_atomic<Fn>, "nebis: this `atomic` commits when its body returns, so the body cannot end later");
    return {std::move(function)};
}

template <class Fn, class Spawner>
struct detail::Wrapped<Later<Fn, Spawner>> {
    using Inner = Wrapped<Fn>;
    using Args = typename LaterShape<Inner>::Args;
    using Value = typename LaterShape<Inner>::Value;
    using Results = PlainResults<Value>;
    using State = typename Done<Value>::State;
    static constexpr bool atomic = Inner::atomic, later = true, fallible = false;

    static std::shared_ptr<TransactionRunner> runner(const Later<Fn, Spawner>& fn) {
        return Inner::runner(fn.function);
    }

    /// `encode` keeps `fn` alive.
    template <class Kept, class Encode>
    static Handler handler(std::shared_ptr<Later<Fn, Spawner>> fn, std::shared_ptr<Kept> kept, Encode encode) {
        return Handler::atomic_later(runner(*fn), [fn, kept, encode](const Request&, Execution execution,
                                                                     Completion completion) {
            const std::shared_ptr<State> state(new State{std::move(completion), std::move(execution), encode, kept});
            try {
                std::apply([&](auto&... args) { start(*fn, state, Args(), args.get()...); }, *kept);
            } catch (...) {
                Done<Value>(state).fail(std::current_exception());
            }
        });
    }

private:
    template <class... A>
    static void start(Later<Fn, Spawner>& fn, const std::shared_ptr<State>& state, Pack<A...>,
                      std::decay_t<A>&... args) {
        static_assert(!(OutputParameter<A> || ...), "nebis: a function that ends later cannot have output parameters");
        void* const transaction = state->completion.transaction();
        if constexpr (CoroutineResult<typename Inner::Value>)
            fn.spawner.spawn(Inner::call(fn.function, transaction, state->execution, static_cast<A>(args)...),
                             Done<Value>(state));
        else
            Inner::call(fn.function, transaction, state->execution, static_cast<A>(args)...,
                        typename LaterShape<Inner>::Callback(Done<Value>(state)));
    }
};

}  // namespace nebis
