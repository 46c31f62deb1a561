// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/detail/drogon_messages.hpp"
#include "nebis/detail/drogon_paths.hpp"
#include "nebis/detail/drogon_shutdown.hpp"
#include "nebis/detail/drogon_transaction.hpp"

#include <cstdio>

namespace nebis::drogon::detail {

using SetCaller = std::function<void(Request&, const ::drogon::HttpRequestPtr&)>;

template <class Caller>
SetCaller caller_setter([[maybe_unused]] Caller caller) {
    if constexpr (std::is_null_pointer_v<Caller>)
        return nullptr;
    else
        return [caller = std::move(caller)](Request& request, const ::drogon::HttpRequestPtr& in) {
            http::set_caller(request, caller(in));
        };
}

/// Drogon flushes only errors, so a warning could stay in the buffer of a redirected output.
inline void warn(const std::string& text) {
    LOG_WARN << "nebis: " << text;
    (void)std::fflush(stdout);
}

/// Set by `identify_failures`.
inline std::function<bool(const ::drogon::HttpResponsePtr&)> is_failure;

/// `failure` is a `std::exception`. If the exception handler throws too, the response is a plain 500.
inline void ask_exception_handler(const std::exception_ptr& failure, const ::drogon::HttpRequestPtr& request,
                                  const Callback& take) try {
    try {
        std::rethrow_exception(failure);
    } catch (const std::exception& exception) {
        ::drogon::app().getExceptionHandler()(exception, request, Callback(take));
    }
} catch (...) {
    take(to_drogon({500, {}, {}, false}, nullptr));
}

/// One protected route.
class Endpoint : public std::enable_shared_from_this<Endpoint> {
public:
    struct Options {
        HandlerKind kind;
        std::shared_ptr<TransactionRunner> runner;
        bool runner_blocks = false;
        SetCaller set_caller = {};
        /// For the plug-in. The other routes have records under the path as it was sent.
        bool uses_canonical_path = false;
    };

    Endpoint(const Engine& engine, const Policy& policy, Options options)
        : options_(std::move(options)),
          route_(engine, policy, options_.runner),
          has_parameters_(options_.uses_canonical_path || !may_key_by_content(policy)) {
        if (options_.uses_canonical_path) return;  // the plug-in knows more about its routes
        if (const auto problem = http::check_key(route_, {.has_several_spellings = true})) warn(problem->text);
    }

    const http::Route& route() const noexcept { return route_; }

    void serve(std::shared_ptr<BoundCall> call, Callback send) const {
        auto counted = count_as_running();
        Result<Request> request = request_of(*call);
        const auto exchange = std::make_shared<Exchange>(Exchange{std::move(call), weak_from_this()});
        Executor& loop = Loop::current();
        route_.answer_async(
            std::move(request), std::make_shared<const Handler>(handler_for(exchange)),
            options_.kind.blocks && !options_.runner ? loop.for_blocking_work() : loop,
            [&loop, exchange, counted = std::move(counted), send = std::move(send)](http::Served served) mutable {
                loop.post([exchange, counted = std::move(counted), send = std::move(send),
                           served = std::move(served)]() mutable {
                    if (!closed) exchange->deliver(std::move(served), send);
                });
            });
    }

private:
    struct Exchange {
        /// Takes the handler's response.
        Response take(const ::drogon::HttpResponsePtr& given) {
            Response taken = to_response(response = given);
            if (taken.status >= 400 || !is_failure || !is_failure(given)) return taken;
            if (const auto known = endpoint.lock()) known->route_.mark_as_failure(taken);
            return taken;
        }

        void deliver(http::Served served, const Callback& send) const {
            if (!served.failure) return send(to_drogon(std::move(served.response), served.is_own ? response : nullptr));
            std::vector<Header> cors = std::move(served.response.headers);
            std::erase_if(
                cors, [](const Header& one) { return !one.name.starts_with("Access-Control-") && one.name != "Vary"; });
            const auto send_error = [send, cors](const ::drogon::HttpResponsePtr& error) {
                if (cors.empty()) return send(error);
                Response copy = to_response(error);
                copy.headers.insert(copy.headers.end(), cors.begin(), cors.end());
                send(to_drogon(std::move(copy), error));
            };
            ask_exception_handler(served.failure, call->request, send_error);
        }

        std::shared_ptr<BoundCall> call;
        std::weak_ptr<const Endpoint> endpoint;  ///< weak, because the engine's destructor waits for its calls
        ::drogon::HttpResponsePtr response = {};
    };

    /// A run that ends through a `Completion`. The handler's callbacks own it, so dropping them abandons the attempt.
    struct Attempt {
        static void start(const std::shared_ptr<Attempt>& self) try {
            self->exchange->call->start({self->transaction ? &self->transaction : self->completion.transaction(),
                                         &self->execution,
                                         [self](const ::drogon::HttpResponsePtr& response) { self->respond(response); },
                                         [self](const std::exception_ptr& failure) { self->fail(failure); }});
        } catch (...) {
            self->fail(std::current_exception());
        }

        void respond(const ::drogon::HttpResponsePtr& response) try {
            if (has_ended.exchange(true)) return;
            Response answer = exchange->take(response);
            const auto states_outcome = [](const Header& one) {
                return http::same_name(one.name, "Idempotency-Outcome");
            };
            if (answer.status < 400 && has_rolled_back() && std::ranges::none_of(answer.headers, states_outcome))
                answer.headers.push_back({"Idempotency-Outcome", "not-executed"});
            completion.answer(std::move(answer));
        } catch (...) {
            completion.fail(std::current_exception());
        }

        /// That rolls the transaction back, and so frees its connection.
        static void fail_on_stall(const std::shared_ptr<Attempt>& self) {
            auto* const lazy = dynamic_cast<LazyTransaction*>(self->transaction.get());
            if (lazy == nullptr) return;
            lazy->on_stall([weak = std::weak_ptr(self)](const char* reason) {
                if (const auto attempt = weak.lock(); attempt && !attempt->has_ended.exchange(true))
                    attempt->completion.fail(
                        std::make_exception_ptr(IdempotentException(Error(ErrorKind::misconfigured, reason))));
            });
        }

        /// A failed statement does not count, because the handler may not have noticed it.
        bool has_rolled_back() const {
            const auto* const lazy = dynamic_cast<const LazyTransaction*>(transaction.get());
            return lazy != nullptr && lazy->was_rolled_back_by_body();
        }

        void fail(const std::exception_ptr& failure) {
            if (!has_ended.exchange(true)) completion.fail(failure);
        }

        std::shared_ptr<Exchange> exchange;
        Execution execution;
        Completion completion;
        Transaction transaction = {};
        std::atomic<bool> has_ended = false;
    };

    /// Path parameters count as content, so they would give a key to a request that had none in release 0.5.0.
    bool may_key_by_content(const Policy& policy) const {
        return policy.key == all_parameters() || (policy.key == KeyRule() && !route_.operation().key_header().empty());
    }

    Result<Request> request_of(const BoundCall& call) const {
        if (stopping) return Error(ErrorKind::unavailable, "The server is shutting down.");
        auto request = to_request(*call.request);
        if (!request) return request;
        if (has_parameters_) request->parameters = parameters_of(call);
        if (options_.uses_canonical_path) request->path = canonical_path(call, request->path);
        if (options_.set_caller) options_.set_caller(*request, call.request);
        return request;
    }

    Handler handler_for(const std::shared_ptr<Exchange>& exchange) const {
        if (options_.runner_blocks)
            return Handler::atomic(
                options_.runner, [exchange](const Request&, void* transaction, Execution& execution) {
                    const auto keep = [&](const ::drogon::HttpResponsePtr& response) { exchange->response = response; };
                    exchange->call->start({transaction, &execution, keep, nullptr});
                    return exchange->take(exchange->response);
                });
        return Handler::atomic_later(
            options_.runner,
            [exchange, kind = options_.kind](const Request&, Execution execution, const Completion& completion) {
                const std::shared_ptr<Attempt> attempt(new Attempt{exchange, std::move(execution), completion});
                if (kind.uses_orm) {
                    attempt->transaction = transaction_cast<const Transaction&>(completion.transaction());
                    Attempt::fail_on_stall(attempt);
                }
                if (kind.blocks && kind.uses_orm)
                    Loop::current().for_blocking_work().post([attempt] { Attempt::start(attempt); });
                else
                    Attempt::start(attempt);
            });
    }

    Options options_;
    http::Route route_;
    bool has_parameters_;
};

}  // namespace nebis::drogon::detail
