// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/engine.hpp"
#include "nebis/later.hpp"

#include <boost/asio/any_io_executor.hpp>
#include <boost/asio/associated_executor.hpp>
#include <boost/asio/async_result.hpp>
#include <boost/asio/awaitable.hpp>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/detached.hpp>
#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/use_awaitable.hpp>

#include <functional>
#include <memory>
#include <utility>

/// Calls wrapped functions from Asio programs, with any completion token or from coroutines.
namespace nebis {

/// Runs handlers on an Asio executor. Use a `thread_pool` for handlers that block. It must outlive the calls that use
/// it.
class AsioExecutor : public Executor {
public:
    explicit AsioExecutor(boost::asio::any_io_executor executor) : executor_(std::move(executor)) {}
    void post(std::function<void()> task) override { boost::asio::post(executor_, std::move(task)); }

private:
    boost::asio::any_io_executor executor_;
};

namespace detail {

template <class Wrapped>
struct CalledOf;
template <class R, class... A, bool IsStep>
struct CalledOf<Idempotent<R(A...), IsStep>> {
    using Value = R;
    using type = Called<R>;
};

/// Passes a value to a completion handler on that handler's executor, never inside the initiating function.
template <class Completion, class Value>
auto resumer(Completion completion) {
    auto executor = boost::asio::get_associated_executor(completion);
    auto work = boost::asio::make_work_guard(executor);
    auto kept = std::make_shared<Completion>(std::move(completion));
    return [executor, work, kept](Value value) mutable {
        boost::asio::post(executor,
                          [kept, work, value = std::move(value)]() mutable { std::move (*kept)(std::move(value)); });
    };
}

struct SpawnOnAsio {
    template <class R>
    void spawn(boost::asio::awaitable<R> task, Done<R> done) const {
        boost::asio::co_spawn(executor, run(std::move(task), std::move(done)), boost::asio::detached);
    }

    template <class R>
    static boost::asio::awaitable<void> run(boost::asio::awaitable<R> task, Done<R> done) {
        try {
            if constexpr (std::is_void_v<R>) {
                co_await std::move(task);
                done();
            } else {
                done(co_await std::move(task));
            }
        } catch (...) {
            done.fail(std::current_exception());
        }
    }

    boost::asio::any_io_executor executor;
};

}  // namespace detail

/// Wraps a function that returns `asio::awaitable<R>`, and runs it on `executor`. See nebis/later.hpp.
template <class Fn>
Later<Fn, detail::SpawnOnAsio> later(boost::asio::any_io_executor executor, Fn function) {
    return {later(std::move(function)).function, {std::move(executor)}};
}

/// Calls `wrapped(args…)` without blocking: the callable runs on `handlers`, the completion handler gets `Called<R>` on
/// its own executor.
template <class Wrapped, class Token, class... A>
auto async_call(Wrapped wrapped, Executor& handlers, Token&& token, A... args) {
    using Value = typename detail::CalledOf<Wrapped>::type;
    return boost::asio::async_initiate<Token, void(Value)>(
        [](auto completion, Wrapped call, Executor* on, A... given) {
            auto resume = detail::resumer<decltype(completion), Value>(std::move(completion));
            call.async(*on, std::function<void(Value)>(std::move(resume)), std::move(given)...);
        },
        token, std::move(wrapped), &handlers, std::move(args)...);
}

/// The same for coroutines: `Paid paid = co_await awaitable_call(pay, handlers, order)`. **Errors**: throws what
/// `wrapped` throws.
template <class Wrapped, class... A>
boost::asio::awaitable<typename detail::CalledOf<Wrapped>::Value> awaitable_call(Wrapped wrapped, Executor& handlers,
                                                                                 A... args) {
    auto called = co_await async_call(wrapped, handlers, boost::asio::use_awaitable, std::move(args)...);
    co_return Wrapped::unwrap(std::move(called));
}

}  // namespace nebis
