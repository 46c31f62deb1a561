// SPDX-License-Identifier: Apache-2.0
// What the adapter adds to the engine: CORS, reserved headers, the drain time and its own log lines.
#include "nebis/http.hpp"
#include "nebis/memory.hpp"
#include "support/eventually.hpp"
#include "support/http_client.hpp"

#include <gmock/gmock.h>

#include <atomic>
#include <future>
#include <mutex>
#include <thread>

namespace nebis::http {
namespace {

using ::testing::AllOf;
using ::testing::HasSubstr;
using ::testing::Not;

class HttpAdapter : public testing::Test {
protected:
    using Headers = test::HttpClient::Headers;

    /// POST /orders is protected, POST /plain is not. Both run `handler`.
    void serve(const std::string& settings, ServerOptions options = {}) {
        options.listen = "127.0.0.1:0";
        web.reset();
        engine = Engine::make({.store = memory::store(),
                               .configuration = "nebis.idempotent: {" + settings + "}",
                               .options = {.sets = {}, .use_environment = false},
                               .log =
                                   [this](const std::string& line) {
                                       const std::lock_guard lock(mutex);
                                       lines.push_back(line);
                                   }})
                     .value();
        web = std::make_unique<Server>(*engine, std::move(options));
        const auto run = [this](const Request& request) { return handler(request); };
        web->post("/orders", {.operation = "order", .key = header("X-Key")}, run);
        web->post("/plain", run);
        web->health();
        web->start().value();
    }

    test::HttpReply send(const std::string& method, const std::string& target, const Headers& headers,
                         const std::string& body = {}) {
        return test::HttpClient("127.0.0.1", web->port())
            .request(method, target, headers, body)
            .value_or(test::HttpReply{});
    }
    test::HttpReply order_from(const std::string& origin, const std::string& body = "tea") {
        return send("POST", "/orders", {{"X-Key", "key-0123456789abcdef"}, {"Origin", origin}}, body);
    }
    test::HttpReply preflight_from(const std::string& origin) {
        return send("OPTIONS", "/orders",
                    {{"Origin", origin},
                     {"Access-Control-Request-Method", "POST"},
                     {"Access-Control-Request-Headers", "x-key,x-other"}});
    }

    /// Waits for the log line of this reply.
    std::string line_of(const test::HttpReply& reply) {
        std::string found;
        EXPECT_TRUE(test::eventually([&] {
            const std::lock_guard lock(mutex);
            for (const auto& line : lines)
                if (line.find('"' + reply.header("X-Request-Id") + '"') != std::string::npos) found = line;
            return !found.empty();
        }));
        return found;
    }

    std::mutex mutex;
    std::vector<std::string> lines;
    std::function<Reply(const Request&)> handler = [](const Request&) { return Reply{201, "done"}; };
    std::optional<Engine> engine;
    std::unique_ptr<Server> web;
};

constexpr const char* allow_origin = "Access-Control-Allow-Origin";
const std::string two_origins = "http.cors.allowed-origins: ['https://a.example', 'https://b.example:443']";

TEST_F(HttpAdapter, cors_headers_are_made_for_each_request) {
    handler = [](const Request&) { return Reply{201, "done", {{allow_origin, "https://handler.example"}}}; };
    serve(two_origins + ", http.replay-headers: [Access-Control-Allow-Origin], http.cors.exposed-headers: [ETag]");
    const auto first = order_from("https://a.example");
    EXPECT_EQ(first.header(allow_origin), "https://a.example");
    EXPECT_EQ(first.count(allow_origin), 1U);

    const auto replay = order_from("https://b.example");
    EXPECT_EQ(replay.header("Idempotency-Replayed"), "true");
    EXPECT_EQ(replay.header(allow_origin), "https://b.example");
    EXPECT_EQ(replay.count(allow_origin), 1U);
    EXPECT_EQ(replay.count("Access-Control-Allow-Credentials"), 0U);
    EXPECT_THAT(replay.header("Access-Control-Expose-Headers"),
                AllOf(HasSubstr("Idempotency-Replayed"), HasSubstr("Retry-After"), HasSubstr("ETag")));

    for (const char* other : {"https://a.example.org", "http://a.example", "null"}) {
        const auto stranger = order_from(other);
        EXPECT_EQ(stranger.count(allow_origin), 0U) << other;
        EXPECT_EQ(stranger.header("Vary"), "Origin");
    }
}

TEST_F(HttpAdapter, problem_responses_carry_cors_headers) {
    std::promise<void> entered;
    std::promise<void> leave;
    handler = [&](const Request&) {
        entered.set_value();
        leave.get_future().wait();
        return Reply{201};
    };
    serve(two_origins + ", max-request-bytes: 1KiB");
    const std::string origin = "https://a.example";
    const auto check = [&](const test::HttpReply& reply, int status) {
        EXPECT_EQ(reply.status, status);
        EXPECT_EQ(reply.header(allow_origin), origin) << status;
    };
    auto first = std::async(std::launch::async, [&] { return order_from(origin); });
    entered.get_future().wait();
    check(order_from(origin), 409);
    leave.set_value();
    check(first.get(), 201);
    check(order_from(origin, "coffee"), 422);
    check(order_from(origin, std::string(2'000, 'x')), 413);
    check(send("POST", "/orders", {{"Origin", origin}}), 400);
    check(send("POST", "/nowhere", {{"Origin", origin}}), 404);
}

TEST_F(HttpAdapter, a_preflight_needs_no_credentials_and_allows_the_key_header) {
    ServerOptions options;
    options.principal = [](const Request&) -> Result<std::optional<Principal>> {
        return Error(ErrorKind::rejected_input, "log in");
    };
    serve(two_origins + ", http.cors: {allow-credentials: true, allowed-headers: [X-Shop], max-age-millis: 1m}",
          options);
    const auto allowed = preflight_from("https://a.example");
    EXPECT_EQ(allowed.status, 204);
    EXPECT_EQ(allowed.header(allow_origin), "https://a.example");
    EXPECT_EQ(allowed.header("Access-Control-Allow-Methods"), "POST");
    EXPECT_EQ(allowed.header("Access-Control-Allow-Credentials"), "true");
    EXPECT_EQ(allowed.header("Access-Control-Max-Age"), "60");
    EXPECT_THAT(allowed.header("Access-Control-Allow-Headers"),
                AllOf(HasSubstr("X-Key"), HasSubstr("X-Shop"), HasSubstr("Content-Type"), Not(HasSubstr("x-other"))));
    EXPECT_EQ(preflight_from("https://c.example").count(allow_origin), 0U);
    EXPECT_EQ(order_from("https://a.example").status, 401);
    EXPECT_EQ(order_from("https://a.example").header(allow_origin), "https://a.example");
}

TEST_F(HttpAdapter, cors_is_off_by_default_and_takes_wildcards) {
    serve("");
    EXPECT_EQ(preflight_from("https://a.example").count(allow_origin), 0U);
    EXPECT_EQ(order_from("https://a.example").count("Vary"), 0U);
    serve("http.cors: {allowed-origins: ['*'], allowed-headers: ['*']}");
    EXPECT_THAT(preflight_from("https://c.example").header("Access-Control-Allow-Headers"), HasSubstr("x-other"));
    EXPECT_EQ(order_from("https://c.example").header(allow_origin), "*");
}

TEST_F(HttpAdapter, only_nebis_marks_a_replay) {
    handler = [](const Request&) {
        return Reply{201, "", {{"idempotency-replayed", "true"}, {"X-Again", "true"}, {"Idempotency-Status", "x"}}};
    };
    serve("http: {replayed-header: X-Again, replay-headers: [X-Again, Idempotency-Replayed]}");
    for (const auto& [target, marks] : {std::pair("/plain", 0U), std::pair("/orders", 0U), std::pair("/orders", 1U)}) {
        const auto reply = send("POST", target, {{"X-Key", "k"}});
        EXPECT_EQ(reply.status, 201);
        EXPECT_EQ(reply.count("X-Again"), marks) << target;
        EXPECT_EQ(reply.count("Idempotency-Replayed") + reply.count("Idempotency-Status"), 0U) << target;
    }
}

TEST_F(HttpAdapter, bodies_and_their_headers_reach_the_engine_unchanged) {
    handler = [](const Request& request) {
        return Reply{200,
                     request.content_type + ' ' + *request.header("Content-Encoding").value() + ' ' + request.body};
    };
    serve("");
    int key = 0;
    for (const std::string type : {"application/xml", "text/plain; charset=GBK", "multipart/form-data; boundary=b"}) {
        const std::string body = "\xef\xbb\xbf\xc4\xe3";
        const Headers headers{{"X-Key", std::to_string(++key)}, {"Content-Type", type}, {"Content-Encoding", "br"}};
        EXPECT_EQ(send("POST", "/orders", headers, body).body, type + " br " + body);
    }
}

// The handler outlasts the 10 s that a server without the setting would wait.
TEST_F(HttpAdapter, the_configured_drain_timeout_lets_a_slow_handler_answer) {
    std::promise<void> entered;
    handler = [&](const Request&) {
        entered.set_value();
        std::this_thread::sleep_for(std::chrono::milliseconds(10'500));
        return Reply{201};
    };
    serve("limits.drain-timeout-millis: 50s");
    auto reply = std::async(std::launch::async, [port = web->port()] {
        return test::HttpClient("127.0.0.1", port, std::chrono::seconds(50)).post("/orders", "", {{"X-Key", "k"}});
    });
    entered.get_future().wait();
    web->stop();
    EXPECT_EQ(reply.get().value_or(test::HttpReply{}).status, 201);
}

TEST_F(HttpAdapter, an_exception_on_an_unprotected_route_is_logged_with_the_request_id) {
    handler = [](const Request& request) -> Reply { throw std::runtime_error("stoi: " + request.body); };
    serve("log.exception-text: true");
    const auto reply = send("POST", "/plain", {}, "private words");
    EXPECT_EQ(reply.status, 500);
    EXPECT_THAT(line_of(reply), AllOf(HasSubstr("POST /plain"), HasSubstr("std::runtime_error"), HasSubstr("stoi"),
                                      Not(HasSubstr("private words"))));
    serve("");
    EXPECT_THAT(line_of(send("POST", "/plain", {})), AllOf(HasSubstr("std::runtime_error"), Not(HasSubstr("stoi"))));
}

TEST_F(HttpAdapter, a_failing_principal_callback_is_logged_without_the_credentials) {
    ServerOptions options;
    options.principal = [](const Request& request) -> Result<std::optional<Principal>> {
        const std::string* token = request.header("Authorization").value();
        if (token) throw std::invalid_argument("bad token " + token->substr(7));
        return Error(ErrorKind::unavailable, "no directory");
    };
    serve("log.exception-text: true", options);
    EXPECT_THAT(line_of(send("POST", "/orders", {{"Authorization", "Bearer hunter2hunter2"}})),
                AllOf(HasSubstr("principal"), HasSubstr("std::invalid_argument"), Not(HasSubstr("hunter2"))));
    EXPECT_THAT(line_of(send("POST", "/orders", {})), HasSubstr("no directory"));
}

TEST_F(HttpAdapter, a_failure_of_an_inner_call_does_not_invite_a_retry) {
    handler = [this](const Request&) {
        const auto mail = engine.value().idempotent({.operation = "mail", .key = "#user"}, args("user"),
                                                    [](int) -> int { throw NotExecuted("no mail server"); });
        return Reply{201, std::to_string(mail(7))};
    };
    serve("");
    const auto reply = send("POST", "/orders", {{"X-Key", "k"}});
    EXPECT_EQ(reply.status, 409);
    EXPECT_THAT(reply.body, HasSubstr("outcome-unknown"));
}

TEST_F(HttpAdapter, healthz_follows_the_engine) {
    serve("");
    EXPECT_EQ(send("GET", "/healthz", {}).status, 200);
    ASSERT_TRUE(engine.value().drain(std::chrono::seconds(10)));
    EXPECT_EQ(send("GET", "/healthz", {}).status, 503);
}

}  // namespace
}  // namespace nebis::http
