// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/engine.hpp"

#include <google/protobuf/message.h>
#include <grpcpp/server_context.h>
#include <grpcpp/support/server_callback.h>
#include <grpcpp/support/status.h>

#include <cstddef>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>

/// Idempotent unary gRPC methods; see docs/cpp/servers.md. The namespace is not named `grpc`, so that
/// `using namespace nebis` leaves `grpc::Status` unambiguous.
namespace nebis::rpc {

namespace detail {
struct Exchange;
struct MethodState;
}  // namespace detail

/// The authenticated caller. It is part of the key's scope, so that one caller never gets another's reply.
struct Caller {
    std::string name = {};
    std::string tenant = {};
};

/// Classifies a status that a handler returns. UNAVAILABLE, DEADLINE_EXCEEDED, CANCELLED and UNKNOWN are `unknown`.
/// UNAUTHENTICATED, RESOURCE_EXHAUSTED and ABORTED are `not_executed`. All others are `done` and are stored.
Certainty certainty_of(const grpc::Status& status) noexcept;

/// Returns the stored form of a reply, for an `OutcomeResolver`, a `ResponseProducer` or `Engine::settle`.
Response response_of(const google::protobuf::Message& reply);

struct Options {
    /// Names the caller, or refuses the call by returning an error. It runs on gRPC's thread before any record is read.
    std::function<grpc::Status(const grpc::ServerContextBase&, Caller&)> authenticate = {};
    std::function<Certainty(const grpc::Status&)> certainty = certainty_of;
    /// Where the handlers of the callback API run. Null: on up to `handler_threads` threads that start on demand.
    Executor* executor = nullptr;
    std::size_t handler_threads = 64;
};

/// A handler's view of its call. **Lifetime**: valid until the handler has returned its status.
class Call {
public:
    Call(std::shared_ptr<detail::Exchange> exchange, Execution execution)
        : exchange_(std::move(exchange)), execution_(std::move(execution)) {}

    /// Metadata that is added to the context reaches only this caller.
    grpc::ServerContextBase& context() const noexcept;
    const Execution& execution() const noexcept { return execution_; }
    /// Adds a trailer that is stored and replayed. The name is put in lower case. A credential, such as
    /// "authorization" or "set-cookie", reaches only this caller.
    /// **Errors**: throws `std::invalid_argument` if gRPC forbids the name or value, or if the name starts with "grpc-"
    /// or "idempotency-".
    void add_trailer(std::string name, std::string value) const;

protected:
    detail::Exchange& exchange() const noexcept { return *exchange_; }

private:
    std::shared_ptr<detail::Exchange> exchange_;
    Execution execution_;
};

/// The call of a handler that answers later. If the last copy is destroyed without `finish`, the outcome is unknown.
class Responder : public Call {
public:
    Responder(Call call, Completion completion) : Call(std::move(call)), completion_(std::move(completion)) {}
    /// Ends the call from any thread; only the first `finish` counts. Do not use the request or reply afterwards.
    void finish(const grpc::Status& status) const;

private:
    Completion completion_;
};

namespace detail {

using google::protobuf::Message;

/// A handler without its message types. Either `run` or `later` is set.
struct Body {
    std::function<grpc::Status(const Message&, Message&, void* transaction, Call&)> run = {};
    std::function<void(const Message&, Message&, Responder)> later = {};
    std::shared_ptr<TransactionRunner> runner = {};
};

class Method {
public:
    Method(Engine engine, std::string_view name, const Message& request, const Message& reply, Policy policy, Body body,
           Options options);
    grpc::Status call(grpc::ServerContext& context, const Message& request, Message& reply) const;
    grpc::ServerUnaryReactor* call(grpc::CallbackServerContext& context, const Message& request, Message& reply) const;
    const Operation& operation() const noexcept;
    Request request_for(const Message& request) const;

private:
    std::shared_ptr<MethodState> state_;
};

/// Calls `fn` with the `Call` as its last argument, if it takes one.
template <class Fn, class... Args>
grpc::Status invoke_handler(Fn& fn, Call& call, Args&&... args) {
    if constexpr (std::is_invocable_r_v<grpc::Status, Fn&, Args..., Call&>) {
        return fn(std::forward<Args>(args)..., call);
    } else {
        static_assert(std::is_invocable_r_v<grpc::Status, Fn&, Args...>,
                      "nebis: a gRPC handler is grpc::Status(const Request&, Reply&[, transaction][, rpc::Call&]) or "
                      "void(const Request&, Reply&, rpc::Responder)");
        return fn(std::forward<Args>(args)...);
    }
}

template <class Fn, class In, class Out>
concept AnswersLater = std::is_void_v<std::invoke_result_t<Fn&, const In&, Out&, Responder&>>;

template <class In, class Out, class Fn>
Body body_of(Fn fn) {
    auto own = std::make_shared<Fn>(std::move(fn));
    if constexpr (is_atomic<Fn>) {
        const auto run = [own](const Message& in, Message& out, void* transaction, Call& call) {
            return invoke_handler(own->body, call, static_cast<const In&>(in), static_cast<Out&>(out),
                                  transaction_cast<typename Fn::transaction_type>(transaction));
        };
        return {.run = run, .runner = own->runner};
    } else if constexpr (AnswersLater<Fn, In, Out>) {
        return {.later = [own](const Message& in, Message& out, Responder responder) {
            (*own)(static_cast<const In&>(in), static_cast<Out&>(out), responder);
        }};
    } else {
        return {.run = [own](const Message& in, Message& out, void*, Call& call) {
            return invoke_handler(*own, call, static_cast<const In&>(in), static_cast<Out&>(out));
        }};
    }
}

}  // namespace detail

/// A unary method whose handler runs once for each key. Make it a member of the service, and call it from the method
/// that the service overrides, in the synchronous or the callback API.
///
/// **Threads**: safe. Handlers may block. A cancelled call does not cancel its handler.
/// **Lifetime**: shut the gRPC server down before what the handler uses is destroyed.
template <class In, class Out>
class Unary {
    static_assert(std::is_base_of_v<google::protobuf::Message, In> && std::is_base_of_v<google::protobuf::Message, Out>,
                  "nebis: rpc::Unary takes two protobuf messages with reflection: no streams and no LITE_RUNTIME");

public:
    /// `method` is the full name, such as "shop.Payments/Charge", and the default name of the operation. `handler` is
    /// - `grpc::Status(const In&, Out&)`, optionally with a last parameter `Call&`;
    /// - `atomic(db, body)`, whose body has the transaction as its third parameter; or
    /// - `void(const In&, Out&, Responder)`, which answers later.
    ///
    /// **Errors**: throws `IdempotentException` (`misconfigured`) if the method is unknown, streams or has other
    /// message types, if the key names a field that the request lacks, or if the engine refuses the policy.
    template <class Fn>
    Unary(Engine engine, std::string_view method, Policy policy, Fn handler, Options options = {})
        : method_(std::move(engine), method, In::default_instance(), Out::default_instance(), std::move(policy),
                  detail::body_of<In, Out>(std::move(handler)), std::move(options)) {}

    grpc::Status operator()(grpc::ServerContext* context, const In* request, Out* reply) const {
        return method_.call(*context, *request, *reply);
    }
    grpc::ServerUnaryReactor* operator()(grpc::CallbackServerContext* context, const In* request, Out* reply) const {
        return method_.call(*context, *request, *reply);
    }

    const Operation& operation() const noexcept { return method_.operation(); }
    /// The request as the engine sees it, for `Engine::inspect`, `settle` and `purge`. Add its metadata and caller.
    Request request_for(const In& request) const { return method_.request_for(request); }

private:
    detail::Method method_;
};

}  // namespace nebis::rpc
