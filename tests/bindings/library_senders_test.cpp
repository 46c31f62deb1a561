// SPDX-License-Identifier: Apache-2.0
// Runs sender_cases.py against the C++ HTTP server.
#include "nebis/http.hpp"
#include "nebis/memory.hpp"

#include <gtest/gtest.h>

#include <atomic>
#include <cstdlib>
#include <thread>

namespace nebis::http {
namespace {

Result<std::optional<Principal>> login_of(const Request& request) {
    const auto login = request.header("X-Login");
    if (!login) return login.error();
    return *login ? std::optional(Principal{**login}) : std::nullopt;
}

TEST(LibrarySenders, pass_the_common_cases) {
    const Engine engine =
        Engine::make({.store = memory::store(),
                      .configuration = "nebis: {idempotent: {duplicate-handler: wait, wait-millis: 30s, "
                                       "operations: {order: {local-cache-millis: 0}, known: {local-cache-millis: 0}}}}",
                      .options = {.sets = {}, .use_environment = false}})
            .value();
    std::atomic<int> runs{0};
    Server server(engine, {.listen = "127.0.0.1:0", .principal = login_of});
    const auto run_order = [&](const Request& request) {
        if (request.body.find("slow") != std::string::npos) std::this_thread::sleep_for(std::chrono::milliseconds(300));
        return Reply{201, "run " + std::to_string(++runs)};
    };
    for (const Policy& policy : {Policy{.operation = "content"}, Policy{.operation = "public", .scope = Scope::shared},
                                 Policy{.operation = "order", .key = "#body.order"},
                                 Policy{.operation = "keyed", .key = header("Idempotency-Key")},
                                 Policy{.operation = "known", .key = header("Idempotency-Key")}})
        server.post("/" + policy.operation, policy, run_order);
    ASSERT_TRUE(server.start());
    const std::string command =
        "'" NEBIS_SOURCE_DIR "/tests/bindings/sender_cases.py' " + std::to_string(server.port());
    EXPECT_EQ(std::system(command.c_str()), 0);
}

TEST(LibrarySenders, a_settled_response_goes_only_to_the_sender_that_claimed_the_key) {
    const Engine engine =
        Engine::make({.store = memory::store(), .options = {.sets = {}, .use_environment = false}}).value();
    const Operation order = engine.operation({.operation = "order", .key = "#body.item"}).value();
    const auto from = [](const char* address) {
        Request request =
            request_from("POST", "/", 11, {{"Host", "a"}, {"Content-Type", "application/json"}}, R"({"item":"tea"})")
                .value();
        set_client_address(request, address);
        return request;
    };
    const Request ann = from("192.0.2.1"), bob = from("192.0.2.2");
    const Handler lost([](const Request&, Execution&) -> Response { throw OutcomeUnknown("no reply"); });
    ASSERT_TRUE(engine.run(order, ann, lost).handler_ran);
    const Response receipt{201, {}, "receipt"};
    ASSERT_TRUE(engine.settle(order, bob, {Resolution::Kind::happened, receipt}, "paid").value());

    const Answer refused = engine.run(order, bob, lost);
    ASSERT_TRUE(refused.error);
    EXPECT_EQ(refused.error->code(), "other-credential");
    EXPECT_EQ(refused.response.body, "");
    EXPECT_EQ(engine.run(order, ann, lost).response, receipt);
}

}  // namespace
}  // namespace nebis::http
