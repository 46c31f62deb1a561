// SPDX-License-Identifier: Apache-2.0
// server synchronous|callback [SETTING=VALUE]...: the service that grpc_test.py calls.
// server wrap METHOD KEY-EXPRESSION [SETTING=VALUE]...: wraps one method, and prints its operation or the error.
#include "../../support/effect_file.hpp"
#include "bank.grpc.pb.h"
#include "nebis/grpc.hpp"
#include "nebis/sqlite.hpp"

#include <grpcpp/security/server_credentials.h>
#include <grpcpp/server_builder.h>

#include <iostream>
#include <thread>

namespace {

using bank::Payment;
using bank::Receipt;
using Pay = nebis::rpc::Unary<Payment, Receipt>;

grpc::Status pay(const Payment& payment, Receipt& receipt, const nebis::rpc::Call& call) {
    const std::string run = nebis::test::take_effect(call.execution());
    if (payment.hold()) nebis::test::wait_for_release(call.execution());
    if (payment.exception() == "trailer") call.add_trailer("no spaces", "");
    if (payment.exception() == "credential")
        call.add_trailer("Authorization", "Bearer secret");
    else
        nebis::test::throw_named(payment.exception());
    receipt.set_text(run + std::string(static_cast<std::size_t>(payment.padding()), ' '));
    call.add_trailer("X-Receipt", run);
    call.add_trailer("proof-bin", std::string("\0\xFF", 2));
    call.context().AddTrailingMetadata("x-session", "private");
    if (payment.code() == 0) return grpc::Status::OK;
    return {static_cast<grpc::StatusCode>(payment.code()), "für " + run, std::string("\x08\0\x12\x01!", 5)};
}

void pay_later(const Payment& payment, Receipt& receipt, const nebis::rpc::Responder& responder) {
    std::thread([&payment, &receipt, responder] {
        if (payment.exception() == "drop") return;
        responder.finish(pay(payment, receipt, responder));
        responder.finish(grpc::Status::CANCELLED);
    }).detach();
}

/// The reply counts the rows, so it shows whether an earlier insert was rolled back.
grpc::Status pay_atomically(const Payment& payment, Receipt& receipt, sqlite3* transaction) {
    sqlite3_exec(transaction, "CREATE TABLE IF NOT EXISTS payments (n); INSERT INTO payments VALUES (1)", nullptr,
                 nullptr, nullptr);
    nebis::test::throw_named(payment.exception());
    receipt.set_text(std::to_string(sqlite3_last_insert_rowid(transaction)));
    return {static_cast<grpc::StatusCode>(payment.code()), ""};
}

grpc::Status authenticate(const grpc::ServerContextBase& context, nebis::rpc::Caller& caller) {
    const auto user = context.client_metadata().find("user");
    if (user == context.client_metadata().end()) return grpc::Status::OK;
    caller.name.assign(user->second.data(), user->second.size());
    if (caller.name == "broken") throw std::runtime_error("a private text");
    return caller.name == "mallory" ? grpc::Status(grpc::StatusCode::UNAUTHENTICATED, "who?") : grpc::Status::OK;
}

/// `Ending` is what a method of this API returns.
template <class Base, class Context, class Ending>
class Service final : public Base {
public:
    explicit Service(nebis::Engine engine) : engine_(std::move(engine)) {}

    Ending Pay(Context* context, const Payment* in, Receipt* out) override { return pay_(context, in, out); }
    Ending PayOrder(Context* context, const Payment* in, Receipt* out) override { return order_(context, in, out); }
    Ending PayLater(Context* context, const Payment* in, Receipt* out) override { return later_(context, in, out); }
    Ending PayAtomically(Context* context, const Payment* in, Receipt* out) override {
        return atomic_(context, in, out);
    }
    Ending PayByContent(Context* context, const Payment* in, Receipt* out) override {
        return content_(context, in, out);
    }
    Ending Metrics(Context* context, const Payment* /*in*/, Receipt* out) override {
        out->set_text(engine_.metrics());
        return ok(context);
    }
    Ending Settle(Context* context, const bank::Settlement* in, Receipt* out) override {
        nebis::Request request = pay_.request_for(in->payment());
        request.headers = {{"idempotency-key", in->key()}};
        nebis::Response response{in->status(), {}, in->body(), in->tombstone()};
        if (in->body() == "response_of") {
            out->set_text("resolved");
            response = nebis::rpc::response_of(*out);
        }
        const auto settled =
            engine_.settle(pay_.operation(), request, {nebis::Resolution::Kind::happened, response}, "test");
        out->set_text(!settled ? settled.error().text() : *settled ? "settled" : "not unknown");
        return ok(context);
    }

private:
    static grpc::Status ok(grpc::ServerContext* /*context*/) { return grpc::Status::OK; }
    static grpc::ServerUnaryReactor* ok(grpc::CallbackServerContext* context) {
        auto* reactor = context->DefaultReactor();
        reactor->Finish(grpc::Status::OK);
        return reactor;
    }

    nebis::Engine engine_;
    nebis::KeyRule key_ = nebis::header("idempotency-key");
    ::Pay pay_{engine_,
               "bank.Bank/Pay",
               {.operation = "pay",
                .key = key_,
                .noise = {"/sent_at"},
                .max_request_bytes = 10'000,
                .max_response_bytes = 10'000},
               pay,
               {.authenticate = authenticate}};
    ::Pay order_{engine_, "/bank.Bank/PayOrder", {.key = "#request.order_id"}, pay};
    ::Pay content_{engine_,
                   "bank.Bank/PayByContent",
                   {.noise = {"/labels/trace", "/parts/7/sent_at", "/earlier/*/sent_at", "/rates/0"}},
                   pay};
    ::Pay later_{engine_, "bank.Bank.PayLater", {.key = key_}, pay_later};
    ::Pay atomic_{engine_,
                  "bank.Bank/PayAtomically",
                  {.key = key_},
                  nebis::sqlite::atomic(nebis::sqlite::Database::open(engine_).value(), &pay_atomically)};
};

void serve(grpc::Service&& service) {
    int port = 0;
    grpc::ServerBuilder builder;
    builder.AddListeningPort("127.0.0.1:0", grpc::InsecureServerCredentials(), &port);
    const auto server = builder.RegisterService(&service).BuildAndStart();
    std::cout << port << std::endl;
    server->Wait();
}

}  // namespace

int main(int argc, char** argv) try {
    const std::vector<std::string> words(argv + 1, argv + argc);
    const bool wrap = words.at(0) == "wrap";
    const auto engine =
        nebis::Engine::open("nebis.yaml", {.sets = {words.begin() + (wrap ? 3 : 1), words.end()}}).value();
    if (wrap)
        std::cout << Pay(engine, words.at(1), {.key = words.at(2).empty() ? nebis::KeyRule() : words.at(2)}, pay)
                         .operation()
                         .name()
                  << '\n';
    else if (words[0] == "callback")
        serve(Service<bank::Bank::CallbackService, grpc::CallbackServerContext, grpc::ServerUnaryReactor*>(engine));
    else
        serve(Service<bank::Bank::Service, grpc::ServerContext, grpc::Status>(engine));
} catch (const std::exception& failure) {
    std::cout << failure.what() << '\n';
    return 1;
}
