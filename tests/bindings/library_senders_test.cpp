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
    for (const Policy& policy :
         {Policy{.operation = "content"},
          Policy{.operation = "public", .scope = Scope::shared, .on_finished = OnFinished::replay},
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

TEST(LibrarySenders, a_request_without_a_sender_is_bound_to_its_credential) {
    for (const char* cache : {"local-cache-millis=0", "local-cache-millis=5000"}) {
        const Engine engine =
            Engine::make({.store = memory::store(), .options = {.sets = {cache}, .use_environment = false}}).value();
        int runs = 0;
        const Handler order([&](const Request&, Execution&) { return Response{201, {}, std::to_string(++runs)}; });
        const auto send = [&](const Operation& operation, std::vector<Header> headers, std::string principal = {}) {
            const Request request{.content_type = "application/json",
                                  .body = R"({"order":7})",
                                  .headers = std::move(headers),
                                  .principal = std::move(principal)};
            const Answer answer = engine.run(operation, request, order);
            EXPECT_TRUE(answer.response.headers.empty());
            return answer.error ? answer.error->code() : answer.response.body;
        };
        const Header ann{"authorization", "Bearer ann"}, bob{"authorization", "Bearer bob"};
        const Operation own = engine.operation({.operation = "own", .key = "#body.order"}).value();
        EXPECT_EQ(send(own, {ann}), "1");
        EXPECT_EQ(send(own, {bob}), "other-credential");
        EXPECT_EQ(send(own, {}), "other-credential");
        EXPECT_EQ(send(own, {ann, {"x-hop", "2"}}), "1");
        EXPECT_EQ(send(own, {ann}, "carol"), "2");
        EXPECT_EQ(send(own, {bob}, "carol"), "2") << "a known caller may refresh its token";
        const Operation shared =
            engine.operation({.operation = "shared", .key = "#body.order", .scope = Scope::shared}).value();
        EXPECT_EQ(send(shared, {ann}), "3");
        EXPECT_EQ(send(shared, {bob}), "3");
    }
}

}  // namespace
}  // namespace nebis::http
