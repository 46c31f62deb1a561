// SPDX-License-Identifier: Apache-2.0
// A gRPC service that charges once for each idempotency key. client.py calls it.
#include "shop.grpc.pb.h"

#include <grpcpp/security/server_credentials.h>
#include <grpcpp/server_builder.h>
#include <nebis/grpc.hpp>
#include <nebis/nebis.hpp>
#include <pthread.h>

#include <atomic>
#include <csignal>
#include <iostream>

namespace {

// [service]
grpc::Status charge(const shop::ChargeRequest& request, shop::ChargeReply& reply) {
    static std::atomic<int> charges{0};
    if (request.cents() <= 0) return {grpc::StatusCode::INVALID_ARGUMENT, "the amount must be positive"};
    reply.set_charge_id(++charges);
    return grpc::Status::OK;
}

class Payments final : public shop::Payments::Service {
public:
    explicit Payments(const nebis::Engine& engine)
        : charge_(engine, "shop.Payments/Charge", {.key = nebis::header("idempotency-key")}, charge) {}

    grpc::Status Charge(grpc::ServerContext* context, const shop::ChargeRequest* request,
                        shop::ChargeReply* reply) override {
        return charge_(context, request, reply);
    }

private:
    nebis::rpc::Unary<shop::ChargeRequest, shop::ChargeReply> charge_;
};
// [/service]

// For a server with mutual TLS.
grpc::Status authenticate(const grpc::ServerContextBase& context, nebis::rpc::Caller& caller) {
    const auto names = context.auth_context()->GetPeerIdentity();
    if (names.empty()) return {grpc::StatusCode::UNAUTHENTICATED, "no client certificate"};
    caller.name.assign(names[0].data(), names[0].size());
    return grpc::Status::OK;
}

nebis::Certainty certainty(const grpc::Status& status) {
    if (status.error_code() == grpc::StatusCode::NOT_FOUND) return nebis::Certainty::not_executed;
    return nebis::rpc::certainty_of(status);
}

const nebis::rpc::Options with_certificates{.authenticate = authenticate, .certainty = certainty};

}  // namespace

int main(int argc, char** argv) try {
    sigset_t signals;
    sigemptyset(&signals);
    sigaddset(&signals, SIGINT);
    sigaddset(&signals, SIGTERM);
    pthread_sigmask(SIG_BLOCK, &signals, nullptr);  // before any thread starts

    Payments payments(nebis::Engine::open("nebis.yaml").value());
    int port = 0;
    grpc::ServerBuilder builder;
    builder.AddListeningPort(argc > 1 ? argv[1] : "127.0.0.1:50051", grpc::InsecureServerCredentials(), &port);
    const auto server = builder.RegisterService(&payments).BuildAndStart();
    if (!server) return 1;
    std::cout << "listening on port " << port << std::endl;

    int signal = 0;
    sigwait(&signals, &signal);
    server->Shutdown();  // waits for running calls
} catch (const std::exception& failure) {
    std::cerr << failure.what() << '\n';
    return 1;
}
