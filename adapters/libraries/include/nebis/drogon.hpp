// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/detail/drogon_loop.hpp"
#include "nebis/detail/drogon_messages.hpp"
#include "nebis/later.hpp"

#include <drogon/utils/coroutine.h>

#include <atomic>
#include <thread>

/// Protects a route of Drogon: `app().registerHandler("/orders", nebis::drogon::protect(engine, policy, handler))`.
/// Nebis never blocks the event loop. Link `Nebis::http`.
namespace nebis::drogon {

using Callback = std::function<void(const ::drogon::HttpResponsePtr&)>;

/// This thread's event loop, for `async` and `awaitable`. A function that blocks runs in a thread pool instead.
inline Executor& executor() { return detail::Loop::current(); }

/// A protected handler with these path parameters. Register it, or keep it as a member of a controller and call it.
template <class... Parameters>
class Protected {
public:
    using Function = std::function<void(const ::drogon::HttpRequestPtr&, Callback, Parameters...)>;
    explicit Protected(Function serve) : serve_(std::move(serve)) {}  ///< internal

    void operator()(const ::drogon::HttpRequestPtr& request, Callback&& send, Parameters... parameters) const {
        serve_(request, std::move(send), std::move(parameters)...);
    }

    /// The same for a controller's method that is a coroutine.
    ::drogon::Task<::drogon::HttpResponsePtr> task(::drogon::HttpRequestPtr request, Parameters... parameters) const {
        return wait_for([=, serve = serve_](Callback send) { serve(request, std::move(send), parameters...); });
    }

private:
    struct Awaiter : ::drogon::CallbackAwaiter<::drogon::HttpResponsePtr> {
        void await_suspend(std::coroutine_handle<> waiting) {
            std::exchange(start, nullptr)([this, waiting](const ::drogon::HttpResponsePtr& response) {
                this->setValue(response);
                waiting.resume();
            });
        }
        std::function<void(Callback)> start;
    };

    static ::drogon::Task<::drogon::HttpResponsePtr> wait_for(std::function<void(Callback)> start) {
        Awaiter awaiter;
        awaiter.start = std::move(start);
        co_return co_await awaiter;
    }

    Function serve_;
};

namespace detail {

using nebis::detail::Pack;
using nebis::detail::Wrapped;
using Reply = Done<::drogon::HttpResponsePtr>;

/// The protected requests of this process that have no response yet, for `drain`.
inline std::atomic<std::size_t> running = 0;
inline std::atomic<bool> stopping = false;

inline std::shared_ptr<void> count_as_running() {
    ++running;
    return {nullptr, [](void*) { --running; }};
}

template <class Args>
struct Shape;
template <class In, class... P>
struct Shape<Pack<In, P...>> {
    using Parameters = Pack<std::decay_t<P>...>;
    static constexpr bool takes_callback = false;
};
template <class In, class Send, class... P>
requires std::is_same_v<std::decay_t<Send>, Callback>
struct Shape<Pack<In, Send, P...>> : Shape<Pack<In, P...>> {
    static constexpr bool takes_callback = true;
};

/// One request. It lives until the handler has responded, so a coroutine may take its arguments by reference.
template <class Fn, class... P>
struct Call {
    using Returned = typename Wrapped<Fn>::Value;
    static constexpr bool takes_callback = Shape<typename Wrapped<Fn>::Args>::takes_callback;
    static constexpr bool blocks = std::is_same_v<Returned, ::drogon::HttpResponsePtr>;

    Returned invoke(void* transaction, Execution& execution, auto... callback) {
        return std::apply(
            [&](P&... given) {
                return Wrapped<Fn>::call(*fn, transaction, execution, request, std::move(callback)...,
                                         std::move(given)...);
            },
            parameters);
    }

    std::shared_ptr<Fn> fn;
    const ::drogon::HttpRequestPtr request;
    std::tuple<P...> parameters;
    ::drogon::HttpResponsePtr response = {};
};

/// Receives the end of a coroutine that responds through its callback.
struct ReportFailure {
    void operator()() const {}
    void fail(const std::exception_ptr& failure) const { reply.fail(failure); }
    Reply reply;
};

template <class C>
void start_handler(const std::shared_ptr<C>& call, Execution execution, const Completion& completion) {
    const auto convert = [call](const auto& returned) { return to_response(call->response = *returned.value); };
    const std::shared_ptr<Reply::State> state(new Reply::State{completion, std::move(execution), convert, nullptr});
    const Reply reply(state);
    using nebis::detail::AwaitHere;
    try {
        if constexpr (!C::takes_callback)
            AwaitHere::spawn(call->invoke(completion.transaction(), state->execution), reply);
        else if constexpr (std::is_same_v<typename C::Returned, ::drogon::Task<>>)
            AwaitHere::spawn(call->invoke(completion.transaction(), state->execution, Callback(reply)),
                             ReportFailure{reply});
        else
            call->invoke(completion.transaction(), state->execution, Callback(reply));
    } catch (...) {
        reply.fail(std::current_exception());
    }
}

template <class C>
Handler handler_of(const std::shared_ptr<C>& call, const std::shared_ptr<TransactionRunner>& runner) {
    if constexpr (C::blocks) {
        const auto run = [call](const Request&, void* transaction, Execution& execution) {
            // A copy keeps the parameters, because an atomic body runs again after a deadlock.
            return to_response(call->response = C(*call).invoke(transaction, execution));
        };
        if (runner) return Handler::atomic(runner, run);
        return Handler(
            [run](const Request& request, Execution& execution) { return run(request, nullptr, execution); });
    } else {
        return Handler::atomic_later(runner, [call](const Request&, Execution execution, const Completion& completion) {
            start_handler(call, std::move(execution), completion);
        });
    }
}

template <bool MayEndLater, class Fn, class Caller, class... P>
Protected<P...> make_protected(const Engine& engine, const Policy& policy, Fn handler, Caller caller, Pack<P...>) {
    using C = Call<Fn, P...>;
    static_assert(!is_atomic<Fn> || C::blocks != MayEndLater,
                  "nebis: the body of nebis::drogon::atomic is a coroutine or takes a callback; the body of any other "
                  "`atomic` blocks, and returns its HttpResponsePtr");
    static_assert(!(std::is_constructible_v<P, std::shared_ptr<::drogon::orm::Transaction>> || ...),
                  "nebis: this handler takes a transaction; pass nebis::drogon::atomic(handler)");
    static_assert(!std::is_same_v<typename C::Returned, ::drogon::AsyncTask>,
                  "nebis: an exception in an AsyncTask ends the process; return drogon::Task<> instead");
    const auto runner = Wrapped<Fn>::runner(handler);
    return Protected<P...>(
        [route = http::Route(engine, policy, runner), runner, caller, fn = std::make_shared<Fn>(std::move(handler))](
            const ::drogon::HttpRequestPtr& in, Callback send, P... parameters) {
            auto counted = count_as_running();
            auto request = stopping ? Error(ErrorKind::unavailable, "The server is shutting down.") : to_request(*in);
            if constexpr (!std::is_null_pointer_v<Caller>)
                if (request) http::set_caller(*request, caller(in));
            const auto call = std::make_shared<C>(C{fn, in, {std::move(parameters)...}});
            Executor& loop = executor();
            route.answer_async(
                std::move(request), std::make_shared<const Handler>(handler_of(call, runner)), loop,
                [&loop, call, counted = std::move(counted), send = std::move(send)](http::Served served) mutable {
                    loop.post([call, counted = std::move(counted), send = std::move(send),
                               served = std::move(served)]() mutable {
                        send(to_drogon(std::move(served.response), served.is_own ? call->response : nullptr));
                    });
                });
        });
}

}  // namespace detail

/// `handler` takes a callback or is a coroutine, as for Drogon, and runs on the event loop. Or it returns its
/// `HttpResponsePtr`, and runs in a thread pool. After the path parameters, it takes the transaction if it is
/// `atomic(…)`, and it may take `Execution&`. `caller(request)` returns the authenticated user's name, or an
/// `http::Principal`; it must not block. **Errors**: throws those of `http::Route`.
template <class Fn, class Caller = std::nullptr_t>
auto protect(const Engine& engine, const Policy& policy, Fn handler, Caller caller = {}) {
    using Parameters = typename detail::Shape<typename detail::Wrapped<Fn>::Args>::Parameters;
    return detail::make_protected<false>(engine, policy, std::move(handler), std::move(caller), Parameters());
}
template <class Fn, class Caller = std::nullptr_t>
auto protect(const Engine& engine, const Policy& policy, Later<Fn> handler, Caller caller = {}) {
    using Parameters = typename detail::Shape<typename detail::Wrapped<Fn>::Args>::Parameters;
    return detail::make_protected<true>(engine, policy, std::move(handler.function), std::move(caller), Parameters());
}

/// Answers new protected requests with 503, and waits up to `limits.drain-timeout-millis` for the running ones. Call it
/// before `app().quit()`, and not on an event loop. Returns true if all have ended.
inline bool drain(const Engine& engine) {
    using namespace std::chrono;
    const auto deadline = steady_clock::now() + milliseconds(std::stoll(engine.setting("limits.drain-timeout-millis")));
    detail::stopping = true;
    // The engine comes last, because a running handler may still call a wrapped function.
    while (detail::running > 0 && steady_clock::now() < deadline) std::this_thread::sleep_for(milliseconds(10));
    return engine.drain(std::max(ceil<milliseconds>(deadline - steady_clock::now()), milliseconds(0)));
}

/// Replaces `app().run()`, and calls `drain` on SIGTERM or SIGINT. By itself, Drogon would cut the running requests
/// off, and their outcome would be unknown.
inline void run(const Engine& engine) {
    static std::atomic<bool> signalled = false;
    auto& app = ::drogon::app();
    app.setTermSignalHandler([] { signalled = true; }).setIntSignalHandler([] { signalled = true; });
    std::jthread draining;
    app.getLoop()->runEvery(0.1, [&] {
        if (!signalled || draining.joinable()) return;
        draining = std::jthread([&] {
            drain(engine);
            app.quit();
        });
    });
    app.run();
}

}  // namespace nebis::drogon
