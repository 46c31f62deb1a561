// SPDX-License-Identifier: Apache-2.0
// One client in the server's process keeps 64 calls in flight.
#include "nebis/grpc.hpp"

#include "frame.hpp"
#include "shop.grpc.pb.h"

#include <grpcpp/create_channel.h>
#include <grpcpp/security/server_credentials.h>
#include <grpcpp/server_builder.h>

namespace nebis::bench {
namespace {

using shop::ChargeReply;
using shop::ChargeRequest;
using Charge = rpc::Unary<ChargeRequest, ChargeReply>;

grpc::Status charge(const ChargeRequest& request, ChargeReply& reply) {
    reply.set_charge_id(request.cents());
    return grpc::Status::OK;
}

/// Without `wrapped`, the services call the handler themselves.
struct SynchronousService final : shop::Payments::Service {
    grpc::Status Charge(grpc::ServerContext* context, const ChargeRequest* request, ChargeReply* reply) override {
        return wrapped ? (*wrapped)(context, request, reply) : charge(*request, *reply);
    }
    std::optional<bench::Charge> wrapped;
};

struct CallbackService final : shop::Payments::CallbackService {
    grpc::ServerUnaryReactor* Charge(grpc::CallbackServerContext* context, const ChargeRequest* request,
                                     ChargeReply* reply) override {
        if (wrapped) return (*wrapped)(context, request, reply);
        auto* reactor = context->DefaultReactor();
        reactor->Finish(charge(*request, *reply));
        return reactor;
    }
    std::optional<bench::Charge> wrapped;
};

struct ClientCall {
    grpc::ClientContext context;
    ChargeReply reply;
    grpc::Status status;
};

double call_rate(int port, std::size_t count) {
    constexpr std::size_t in_flight = 64;
    const auto stub = shop::Payments::NewStub(
        grpc::CreateChannel("127.0.0.1:" + std::to_string(port), grpc::InsecureChannelCredentials()));
    grpc::CompletionQueue queue;
    std::string failure;
    const auto start = std::chrono::steady_clock::now();
    for (std::size_t sent = 0, done = 0; done < count; ++done) {
        for (; sent < std::min(count, done + in_flight); ++sent) {
            ChargeRequest request;
            request.set_order_id(new_key());
            request.set_cents(120);
            auto* call = new ClientCall;
            call->context.AddMetadata("idempotency-key", request.order_id());
            stub->AsyncCharge(&call->context, request, &queue)->Finish(&call->reply, &call->status, call);
        }
        void* tag = nullptr;
        bool ok = false;
        queue.Next(&tag, &ok);
        const std::unique_ptr<ClientCall> call(static_cast<ClientCall*>(tag));
        if (!call->status.ok()) failure = "a call failed: " + call->status.error_message();
    }
    if (!failure.empty()) throw std::runtime_error(failure);
    return per_second(count, start);
}

template <class Service>
double served_rate(const Engine* engine, std::size_t count) {
    Service service;
    if (engine != nullptr)
        service.wrapped.emplace(*engine, "shop.Payments/Charge", Policy{.key = header("idempotency-key")}, charge);
    int port = 0;
    grpc::ServerBuilder builder;
    builder.AddListeningPort("127.0.0.1:0", grpc::InsecureServerCredentials(), &port);
    // By default gRPC ends each thread beyond two that becomes idle, and a blocking handler makes it start a new one.
    builder.SetSyncServerOption(grpc::ServerBuilder::MAX_POLLERS, 64);
    const auto server = builder.RegisterService(&service).BuildAndStart();
    return call_rate(port, count);
}

template <class Service>
Adapter grpc_adapter(std::string name) {
    return {std::move(name),
            {},
            [](std::size_t count) { return served_rate<Service>(nullptr, count); },
            [](const Engine& engine, std::size_t count) { return served_rate<Service>(&engine, count); }};
}

}  // namespace
}  // namespace nebis::bench

int main(int argc, char** argv) {
    using namespace nebis::bench;
    const int failed = measure(argc, argv, grpc_adapter<CallbackService>("gRPC, callback"));
    return failed != 0 ? failed : measure(argc, argv, grpc_adapter<SynchronousService>("gRPC, synchronous"));
}
