// SPDX-License-Identifier: Apache-2.0
// Upgrades, corrected requests, batches, fork() and log lines on real stores, with Redis in front.
#include "nebis/nebis.hpp"
#include "nebis/redis.hpp"
#include "nebis/redis_store.hpp"
#include "support/eventually.hpp"
#include "support/redis_server.hpp"
#include "support/redis_users.hpp"
#include "support/sql_server.hpp"

#include <gmock/gmock.h>

#include <sys/wait.h>
#include <unistd.h>

#include <mutex>
#include <optional>
#include <string>
#include <vector>

namespace nebis::test {
namespace {

class EdgesOnServers : public testing::TestWithParam<std::string> {
protected:
    std::shared_ptr<Store> store() {
        if (database_) return database_->store(database_->server().address(), "idempotent_record");
        redis::StoreOptions records{.require_durable_commits = false};
        records.servers.addresses = {redis_.address()};
        records.servers.credentials = redis_store_user();
        return redis::store(records).value();
    }
    Engine engine(const std::string& settings = {}) {
        Engine::Parts parts;
        redis::Options front;
        front.addresses = {redis_.address()};
        front.credentials = redis_lock_user();
        parts.gate = redis::gate(front).value();
        parts.store = store();
        parts.configuration =
            "nebis: {idempotent: {local-cache-millis: 0, budget-millis: 9000, duplicate-handler: wait, " + settings +
            "}}";
        parts.options.use_environment = false;
        parts.log = [log = log_](const std::string& line) {
            const std::lock_guard lock(log->mutex);
            log->text += line;
        };
        return Engine::make(std::move(parts)).value();
    }
    /// The value of a field in the first log line that has it.
    std::string logged(const std::string& field) const {
        const std::lock_guard lock(log_->mutex);
        const std::string opening = '"' + field + "\":\"";
        const std::size_t at = log_->text.find(opening);
        return at == std::string::npos ? "" : log_->text.substr(at + opening.size(), 16);
    }

    static Answer send(const Engine& on, const Policy& policy, const std::string& json, bool fails = false) {
        const Request request{.method = "POST", .path = "/pay", .content_type = "application/json", .body = json};
        return on.run(on.operation(policy).value(), request, Handler([&](const Request&, Execution&) {
                          if (fails) throw NotExecuted("not now");
                          return Response{200, {}, json, false};
                      }));
    }

    struct Log {
        std::mutex mutex;
        std::string text;
    };
    std::shared_ptr<Log> log_ = std::make_shared<Log>();
    RedisServer redis_;
    std::unique_ptr<SqlServer> database_ = GetParam() == "redis" ? nullptr : SqlServer::start(GetParam());
};

TEST_P(EdgesOnServers, a_retry_crosses_a_change_of_the_default_noise_in_both_directions) {
    const Policy pay{.operation = "pay"};
    const Engine before = engine(), after = engine("default-noise: false");
    // An operation that release 0.1.0 has registered keeps the long noise list of that release.
    const char* const old_key_rule = "4b4cdc8a6751b63c0d15d2f25f02c20824b156ec8522b2112d695834ad060cf7";
    const Deadline deadline = std::chrono::steady_clock::now() + std::chrono::seconds(20);
    store()->open(deadline).value()->key_rule("pay", old_key_rule, false, deadline).value();
    ASSERT_EQ(send(before, pay, R"({"n":1,"requestId":"A"})").outcome, Outcome::fresh);
    EXPECT_EQ(send(after, pay, R"({"n":1,"requestId":"A"})").outcome, Outcome::replayed);
    EXPECT_EQ(send(after, pay, R"({"n":2,"requestId":"A"})").outcome, Outcome::fresh);
    EXPECT_EQ(send(after, pay, R"({"n":2,"requestId":"B"})").outcome, Outcome::fresh);
    EXPECT_EQ(send(after, pay, R"({"n":2,"requestId":"A"})").outcome, Outcome::replayed);
    EXPECT_EQ(send(before, pay, R"({"n":2,"requestId":"A"})").outcome, Outcome::unavailable);
}

TEST_P(EdgesOnServers, requests_are_compared_by_key_alone_or_corrected_after_a_failure) {
    const Engine on = engine();
    const Policy callback{.operation = "callback", .key = "#request.id", .compare = Compare::key};
    ASSERT_EQ(send(on, callback, R"({"id":1,"cipher":"a"})").outcome, Outcome::fresh);
    EXPECT_EQ(send(on, callback, R"({"id":1,"cipher":"b"})").response.body, R"({"id":1,"cipher":"a"})");

    const Policy pay{.operation = "pay", .key = "#request.id"};
    const Answer failed = send(on, pay, R"({"id":1,"amount":"-1"})", true);
    const Answer corrected = send(on, pay, R"({"id":1,"amount":"9.90"})");
    EXPECT_EQ(corrected.outcome, Outcome::fresh);
    EXPECT_GT(corrected.fencing_token, failed.fencing_token);
    EXPECT_EQ(send(on, pay, R"({"id":1,"amount":"-1"})").outcome, Outcome::mismatch);
}

TEST_P(EdgesOnServers, a_batch_runs_its_handlers_in_item_order) {
    std::vector<int> ran, expected;
    const auto note =
        engine().idempotent({.operation = "note", .key = "#n"}, args("n"), [&](int n) { ran.push_back(n); });
    for (int n = 0; n < 40; n += 2) {
        (void)note.batch({{n}, {n + 1}});
        expected.insert(expected.end(), {n, n + 1});
    }
    EXPECT_EQ(ran, expected);
}

TEST_P(EdgesOnServers, a_forked_child_is_refused_and_the_parent_goes_on) {
    const Policy pay{.operation = "pay"};
    std::optional<Engine> on = engine();
    ASSERT_EQ(send(*on, pay, "[1]").outcome, Outcome::fresh);
    const pid_t child = fork();
    if (child == 0) {
        alarm(60);
        const auto refused = on->operation(pay);
        const bool explained = !refused && refused.error().text().find("fork") != std::string::npos;
        on.reset();
        _exit(explained ? 0 : 1);
    }
    int status = -1;
    ASSERT_EQ(waitpid(child, &status, 0), child);
    EXPECT_EQ(status, 0);
    EXPECT_EQ(send(*on, pay, "[1]").outcome, Outcome::replayed);
    EXPECT_EQ(send(*on, pay, "[2]").outcome, Outcome::fresh);
}

TEST_P(EdgesOnServers, the_documented_query_finds_the_record_of_a_log_line) {
    const Engine on = engine();
    (void)send(on, {.operation = "pay"}, "[1]", true);
    ASSERT_TRUE(eventually([&] { return !logged("key_hash").empty(); }));
    const std::string id = logged("key_hash");
    if (!database_) {
        EXPECT_EQ(
            redis_.ask({"EVAL", "return #redis.call('KEYS', ARGV[1])", "0", "*idempotent:row:*" + id + "*"}).integer,
            1);
        return;
    }
    const std::string column =
        GetParam() == "postgres" ? "left(encode(sha256(trace_id), 'hex'), 16)" : "LEFT(SHA2(trace_id, 256), 16)";
    EXPECT_EQ(database_->session()->run("SELECT biz_type FROM idempotent_record WHERE " + column + " = '" + id + "'"),
              "pay");
}

INSTANTIATE_TEST_SUITE_P(On, EdgesOnServers, testing::Values("postgres", "mariadb", "redis"),
                         [](const auto& store) { return store.param; });

}  // namespace
}  // namespace nebis::test
