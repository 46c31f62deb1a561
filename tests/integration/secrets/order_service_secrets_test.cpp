// SPDX-License-Identifier: Apache-2.0
#include "behind.hpp"
#include "launch.hpp"
#include "support/eventually.hpp"
#include "support/http_client.hpp"
#include "support/planted.hpp"
#include "support/redis_server.hpp"
#include "support/small_disk.hpp"

#include <gmock/gmock.h>

#include <filesystem>
#include <fstream>
#include <iterator>
#include <optional>
#include <thread>

// The order service on each database behind a Redis, with secrets in every part of a request and of its settings. All
// that it and its servers say, whatever goes wrong, is searched for them.
namespace nebis::test {
namespace {

using namespace std::chrono_literals;
using testing::ElementsAre;
using testing::HasSubstr;
using Headers = HttpClient::Headers;

std::string text_of(const std::string& file) {
    std::ifstream in(file, std::ios::binary);
    return {std::istreambuf_iterator<char>(in), {}};
}

class OrderServiceSecrets : public testing::TestWithParam<std::string> {
protected:
    OrderServiceSecrets() {
        std::ofstream(folder / "nebis.yaml")
            << "nebis:\n  idempotent:\n    store-request: true\n"
               "    local-cache-millis: 0\n    budget-millis: 8000\n    breaker: {failures: 1}\n"
               "    limits: {drain-timeout-millis: 1000}\n"
               "    token: {keys: {k1: {secret: "
            << planted.plant("token secret") << "}}}\n    seal: {keys: {s1: {secret: " << planted.plant("seal secret")
            << "}}}\n";
        if (GetParam() == "mysql") planted.add("database password", "app-secret");
        bank = shop::launch({shop::beside_me("nebis-flaky-bank"), "--port", "0", "--ledger", folder / "ledger"},
                            folder / "bank.log");
        service = shop::launch({shop::beside_me("nebis-order-service"), "--listen", "127.0.0.1:0", "--store",
                                GetParam(), "--db", database.address(), "--redis", redis.address(), "--redis-user",
                                "nebis-lock", "--redis-password", "lock-secret", "--config", folder / "nebis.yaml",
                                "--bank", "127.0.0.1:" + std::to_string(bank.endpoint.port)},
                               folder / "service.log");
    }

    /// Somebody's request, full of secrets. What the handler itself gives back may stand in its answer: the note.
    int post(const std::string& path, const std::string& body, const std::string& key_suffix, Headers more = {}) {
        if (!key_suffix.empty()) more.push_back({"Idempotency-Key", "\"" + key + key_suffix + "\""});
        more.insert(more.end(), headers.begin(), headers.end());
        return hear(path, client().post(path, body, more));
    }
    int get(const std::string& path) { return hear(path, client().get(path, headers)); }
    /// Bytes that are no request.
    int send(const std::string& bytes) {
        HttpClient one = client();
        one.send(bytes);
        return hear("bytes", one.read());
    }

    std::string order(const std::string& quantity = "1", const std::string& item = "tea") const {
        return R"({"item":")" + item + R"(","quantity":)" + quantity + R"(,"note":")" + note + R"(","card":")" + card +
               "\"}";
    }
    std::string payment() const {
        return R"({"amount":"1.00","to":"tea house","note":")" + note + R"(","card":")" + card + "\"}";
    }

    Planted planted;
    const std::string key = planted.plant("key", 24), note = planted.plant("note"), card = planted.plant("card"),
                      query = planted.plant("query");
    const Headers headers{{"Content-Type", "application/json"},
                          {"Authorization", "Bearer " + planted.plant("authorization")},
                          {"Cookie", "session=" + planted.plant("cookie")},
                          {"X-Request-Id", "request-1"}};
    Heard heard{planted};
    shop::TemporaryFolder folder{"nebis-secrets"};
    SmallDisk disk{"8m"};
    Behind database{GetParam(), disk.folder()};
    RedisServer redis{{"--rdbcompression", "no"}};
    shop::Running bank, service;

private:
    HttpClient client() const { return {"127.0.0.1", service.endpoint.port, 20s}; }
    int hear(const std::string& path, const std::optional<HttpReply>& reply) {
        if (!reply) return 0;
        std::string text = std::to_string(reply->status) + "\n";
        for (const auto& [name, value] : reply->headers) text += name + ": " + value + "\n";
        const bool handlers = reply->status < 300 && reply->header("Content-Type") == "application/json";
        heard.hear("the answer of " + path.substr(0, path.find('?')), text + reply->body,
                   handlers ? std::set<std::string>{"note"} : std::set<std::string>{});
        return reply->status;
    }
};

TEST_P(OrderServiceSecrets, C56_stand_in_no_log_metric_answer_or_cache_whatever_goes_wrong) {
    // What goes well, and what is refused.
    EXPECT_EQ(post("/orders", order(), "-a"), 201);
    EXPECT_EQ(post("/orders", order(), "-a"), 201);
    EXPECT_EQ(post("/orders", order("2"), "-a"), 422);
    EXPECT_EQ(post("/orders?token=" + query, order("0"), "-b"), 422);
    EXPECT_EQ(post("/orders", card + " is no JSON", "-c"), 400);
    EXPECT_EQ(post("/payments", payment(), ""), 400);
    EXPECT_EQ(post("/orders", order(), std::string(300, 'x')), 400);
    EXPECT_EQ(post("/orders", order(), "", {{"Idempotency-Key", "\"" + key}}), 400);
    EXPECT_EQ(post("/orders", order(), "", {{"X-Idempotent-Token", key}}), 400);
    EXPECT_EQ(post("/orders", order(), "-d", {{"X-HTTP-Method-Override", key}}), 400);
    EXPECT_EQ(post("/" + key + "?" + query, order(), "-e"), 404);
    EXPECT_EQ(send("POST /orders HTTP/1.1\r\nHost: x\r\nIdempotency-Key : " + key + "\r\n\r\n"), 400);
    EXPECT_EQ(send("GET /" + key + " " + query + " HTTP/1.1\r\n\r\n"), 505);
    EXPECT_EQ(send("GET / HTTP/1.1\r\nHost: x\r\nCookie: " + std::string(20'000, 'x') + key + "\r\n\r\n"), 431);
    // A handler that fails, and one that doesn't know.
    EXPECT_EQ(post("/payments", payment(), "-paid"), 201);
    EXPECT_EQ(post("/payments", payment(), "-refused", {{"X-Bank-Mode", "refuse"}}), 402);
    EXPECT_GE(post("/payments", payment(), "-lost", {{"X-Bank-Mode", "hang-up"}}), 400);
    EXPECT_TRUE(eventually([&] {
        return post("/payments", payment(), "-lost", {{"X-Bank-Mode", "hang-up"}}) == 201;
    })) << "the bank was asked";
    bank.child.kill();
    EXPECT_EQ(post("/payments", payment(), "-no-bank"), 503);

    // The database refuses, in words that hold what it was given.
    database.refuse();
    EXPECT_EQ(post("/orders", order("1", "poison"), "-f"), 500);
    EXPECT_GE(post("/orders", order(), "-refuse-this"), 500);
    EXPECT_GE(post("/payments", payment(), "-refuse-this"), 500);

    if (!database.server() && disk.mounted()) {
        std::ofstream(disk.folder() + "/all-the-rest") << std::string(16 << 20, 'x');
        int status = 201;  // for as long as SQLite has room in its files
        for (int i = 0; i < 500 && status == 201; ++i) status = post("/orders", order(), "-full-" + std::to_string(i));
        EXPECT_EQ(status, 503);
        std::filesystem::remove(disk.folder() + "/all-the-rest");
    }

    // What rests in the table: the key, as docs/operate/data.md says. All else is sealed.
    const std::string rows = database.rows();
    EXPECT_THAT(planted.in(rows), ElementsAre("key"));
    redis.ask({"SAVE"});
    heard.hear("Redis' memory", text_of(redis.folder() + "/dump.rdb"));

    // Somebody altered the record.
    database.damage();
    redis.kill();
    EXPECT_EQ(post("/orders", order(), "-a"), 500);
    EXPECT_EQ(post("/orders", order(), "-g"), 201) << "without Redis";
    if (Server* const sql = database.server()) {
        // It dies with requests on their way.
        sql->pause();
        std::jthread caller([&] {
            HttpClient one("127.0.0.1", service.endpoint.port, 20s);
            one.post("/orders", order(), {{"Idempotency-Key", key + "-h"}, {"Content-Type", "application/json"}});
        });
        std::this_thread::sleep_for(100ms);
        sql->kill();
        caller.join();
        EXPECT_EQ(post("/orders", order(), "-i"), 503);
    }

    for (const char* path : {"/metrics", "/healthz", "/idempotency"}) get(path);
    service.child.stop(20s);
    heard.hear("the service's log", text_of(folder / "service.log"));
    heard.hear("Redis' log", text_of(redis.folder() + "/log"));
    for (const char* told : {"is damaged", "service is unavailable", "nebis_requests_total"})
        EXPECT_THAT(heard.all(), HasSubstr(told));
    EXPECT_EQ(heard.leaks(), "");
}

INSTANTIATE_TEST_SUITE_P(On, OrderServiceSecrets, testing::Values("sqlite", "postgres", "mysql"),
                         [](const auto& chosen) { return chosen.param; });

}  // namespace
}  // namespace nebis::test
