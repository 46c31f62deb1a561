// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/detail/drogon_endpoint.hpp"
#include "nebis/later.hpp"

#include <drogon/utils/coroutine.h>
#include <pthread.h>

/// Protects a route of Drogon: `app().registerHandler("/orders", nebis::drogon::protect(engine, policy, handler))`.
/// Nebis never blocks the event loop. Link `Nebis::http`.
///
/// - A handler that returns its response runs on one of 64 threads. A body for libpqxx or SOCI must be of that kind.
/// - Nebis cannot catch an exception in a callback of your own, and it can end the process. Catch it there, and respond
///   with an error status.
/// - A key names a path parameter as `#parameters['id']`, or by position as `#parameters['1']`.
/// - To call a wrapped function on the loop, write `co_await pay.awaitable(executor(), order)`. For a step, write
///   `co_await step.of(execution).awaitable(executor(), order)`.
/// - If Drogon's exception handler responds with a 4xx that would be stored, that is replayed. The key is held instead
///   after a time-out, a lost connection or one of the `unknown-exceptions`. That replay is also off if the route has
///   an exception classifier, or an `on-unknown` other than `hold`.
///
/// Without the plug-in, open the engine yourself, and start Drogon with `run(engine)`. It refuses the two settings that
/// fork. If you handle signals yourself, call `drain(engine)` on a thread of your own before `app().quit()`.
///
/// Those routes use the path as it was sent, so key them by `#parameters` and not by `#path`. Moving one to the plug-in
/// affects clients that spell its path differently from the route. Their retries are then mismatches, or run again if
/// the key is the path or the whole content.
namespace nebis::drogon {

/// This thread's event loop, for `async` and `awaitable`. A function that blocks runs in a thread pool instead.
inline Executor& executor() { return detail::Loop::current(); }

/// Says which responses with a status below 400 report a failure, such as `{"code": 410}`. They roll an `atomic`
/// handler back, so that its retry runs. Call this before `app().run()`. The callback runs on the responding thread.
/// They also fail a request with steps. Any other handler may have had its effect, so its response is stored.
inline void identify_failures(std::function<bool(const ::drogon::HttpResponsePtr&)> is_failure) {
    detail::is_failure = std::move(is_failure);
}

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

template <bool MayEndLater, class Fn>
Endpoint::Options options_for(const Fn& handler) {
    static_assert(!is_atomic<Fn> || uses_orm<Fn> || kind_of<Fn>.blocks != MayEndLater,
                  "nebis: the body of a blocking `atomic` returns its HttpResponsePtr; that of a non-blocking one is a "
                  "coroutine or takes a callback");
    return {
        .kind = kind_of<Fn>, .runner = Wrapped<Fn>::runner(handler), .runner_blocks = is_atomic<Fn> && !MayEndLater};
}

template <bool MayEndLater, class Fn, class Caller, class... P>
Protected<P...> make_protected(const Engine& engine, const Policy& policy, Fn handler, Caller caller, Pack<P...>) {
    Endpoint::Options options = options_for<MayEndLater>(handler);
    options.set_caller = caller_setter(std::move(caller));
    return Protected<P...>([endpoint = std::make_shared<Endpoint>(engine, policy, std::move(options)),
                            fn = std::make_shared<Fn>(std::move(handler))](const ::drogon::HttpRequestPtr& in,
                                                                           Callback send, P... parameters) {
        endpoint->serve(std::make_shared<Call<Fn, P...>>(fn, in, std::move(parameters)...), std::move(send));
    });
}

inline thread_local bool is_starting = false;

/// Runs before a fork, because a daemon has no stderr, and a child that fails would be relaunched forever.
inline void refuse_fork() {
    if (!is_starting || ::drogon::app().isRunning()) return;
    (void)std::fputs(
        "nebis: `run_as_daemon` and `relaunch_on_error` fork, which an open engine does not survive; use "
        "nebis::drogon::Plugin in place of nebis::drogon::run\n",
        stderr);
    std::_Exit(EXIT_FAILURE);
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

/// Replaces `app().run()`, and calls `drain` on SIGTERM or SIGINT. By itself, Drogon would cut the running requests
/// off, and their outcome would be unknown.
inline void run(const Engine& engine) {
    auto& app = ::drogon::app();
    app.setTermSignalHandler([&app] { app.quit(); }).setIntSignalHandler([&app] { app.quit(); });
    detail::is_starting = true;
    pthread_atfork(detail::refuse_fork, nullptr, nullptr);
    app.registerBeginningAdvice([&engine] {
        detail::is_starting = false;
        detail::drain_on_signals(engine);
    });
    app.run();
}

}  // namespace nebis::drogon
