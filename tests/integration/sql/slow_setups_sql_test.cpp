// SPDX-License-Identifier: Apache-2.0
// Requests wait for a living server with TLS, behind a pooler, and among several addresses.
#include "../../unit/runtime/log_lines.hpp"
#include "base/server_wait.hpp"
#include "faultproxy/fault_proxy.hpp"
#include "nebis/nebis.hpp"
#include "on_sql.hpp"
#include "support/eventually.hpp"
#include "support/mariadb_server.hpp"
#include "support/order_request.hpp"
#include "support/postgres_server.hpp"

#include <gmock/gmock.h>

#include <csignal>
#include <functional>
#include <future>
#include <vector>

namespace nebis::test {
namespace {

/// Sends new keys between `hold` and `release`, for longer than their time budget. Returns the log.
std::string expect_requests_to_wait(std::shared_ptr<Store> store, const std::function<void()>& hold,
                                    const std::function<void()>& release) {
    const testkit::LogLines log;
    Engine::Parts parts;
    parts.store = std::move(store);
    parts.options.use_environment = false;
    parts.log = log.sink();
    const Engine engine = Engine::make(std::move(parts)).value();
    const Operation order = engine.operation({.operation = "order", .key = header("Idempotency-Key")}).value();
    const auto run = [&](const std::string& key) {
        return engine.run(order, order_request(key), Handler([](const Request&, Execution&) { return made; }));
    };
    EXPECT_TRUE(eventually([&] { return run("first").outcome == Outcome::replayed; }));

    hold();
    std::vector<std::future<Answer>> answers(6);
    for (std::size_t i = 0; i < answers.size(); ++i)
        answers[i] = std::async(std::launch::async, run, "key-" + std::to_string(i));
    EXPECT_TRUE(eventually([&] { return log.hold("the store is slow"); }));
    EXPECT_EQ(answers.back().wait_for(std::chrono::seconds(4)), std::future_status::timeout);
    release();
    for (auto& answer : answers) EXPECT_EQ(answer.get().outcome, Outcome::fresh) << log.text();
    return log.text();
}

std::string expect_requests_to_wait_for_replica(Server& servers, const std::string& group,
                                                std::shared_ptr<Store> store) {
    const std::string replica = group + "-replica";
    return expect_requests_to_wait(
        std::move(store), [&] { servers.pause(replica); }, [&] { servers.resume(replica); });
}

TEST(SlowStoreWithTls, requests_wait_for_postgres) {
    PostgresServer servers("postgres-tls-replicated");
    auto options = servers.options();
    options.tls = {.enabled = true, .ca_file = servers.ca()};
    EXPECT_THAT(expect_requests_to_wait_for_replica(servers, "postgres-tls-replicated", postgres::store(options)),
                testing::HasSubstr("synchronous standby"));
}

TEST(SlowStoreWithTls, requests_wait_for_mysql) {
    MariadbServer servers("mysql-tls-replicated");
    auto options = servers.options();
    options.tls = {.enabled = true, .ca_file = servers.ca()};
    EXPECT_THAT(expect_requests_to_wait_for_replica(servers, "mysql-tls-replicated", mysql::store(options)),
                testing::HasSubstr("semi-synchronous replica"));
}

TEST(SilentMysqlWithTls, statements_and_handshakes_end_at_their_deadlines) {
    const MariadbServer server("mariadb-tls");
    faultproxy::FaultProxy proxy(server.port());
    auto options = server.options();
    options.addresses = {proxy.address()};
    options.tls = {.enabled = true, .ca_file = server.ca()};
    const auto in = [](int seconds) { return std::chrono::steady_clock::now() + std::chrono::seconds(seconds); };
    const auto store = mysql::store(options);
    const auto session = store->open(in(30)).value();

    proxy.set(faultproxy::Way::to_server, {.drop = true});
    EXPECT_FALSE(session->now(in(1)));
    const auto opened = store->open(in(1));  // it gets the server's greeting, and nothing more
    ASSERT_FALSE(opened);
    EXPECT_EQ(opened.error().kind(), ErrorKind::unavailable);
    EXPECT_THAT(opened.error().text(), testing::HasSubstr("timed out"));
}

TEST(SlowPooler, requests_wait_while_it_is_paused) {
    const PostgresServer servers("postgres-pgbouncer");
    const auto signal = [&](int number) { return [&, number] { ASSERT_EQ(::kill(servers.pid(), number), 0); }; };
    const auto pause = [&] {
        signal(SIGUSR1)();
        ForeignSession server(servers.address("postgres-pgbouncer-server"));
        EXPECT_TRUE(eventually(
            [&] { return server.run("SELECT count(*) FROM pg_stat_activity WHERE usename = 'app'") == "0"; }));
    };
    EXPECT_THAT(expect_requests_to_wait(postgres::store(servers.options()), pause, signal(SIGUSR2)),
                testing::HasSubstr("a pooler is paused or full"));
}

TEST(SlowPooler, requests_wait_while_it_is_one_of_several_addresses) {
    const PostgresServer servers("postgres-pgbouncer");
    faultproxy::FaultProxy silent(servers.port());
    silent.black_hole(true);
    auto options = servers.options();
    options.addresses.push_back(silent.address());
    options.database = "single";
    ForeignSession other(servers.address(), "app", "single");
    expect_requests_to_wait(
        postgres::store(options), [&] { other.run("BEGIN"); }, [&] { other.run("COMMIT"); });
}

TEST(SlowPooler, requests_wait_while_it_is_full) {
    const PostgresServer servers("postgres-pgbouncer");
    auto options = servers.options();
    options.database = "single";
    ForeignSession other(servers.address(), "app", "single");
    expect_requests_to_wait(
        postgres::store(options), [&] { other.run("BEGIN"); }, [&] { other.run("COMMIT"); });
}

/// Lets a login go on while the server replies, as the engine does.
class LoginWait final : public base::ServerWait {
public:
    Deadline limit() const noexcept override { return Deadline::max(); }
    void server_is_busy(Deadline, Deadline, const base::SlowCause&) override {}
    std::shared_ptr<const void> leave_unanswered() override { return nullptr; }

private:
    void on_login_reply(Deadline now) noexcept override { trust_server(now); }
};

/// The first address is silent, and a login at the second takes longer than that address's share of the time.
void expect_a_slow_login_to_succeed(const auto& server, const auto& make_store) {
    faultproxy::FaultProxy silent(server.port()), slow(server.port());
    auto options = server.options();
    options.addresses = {silent.address(), slow.address()};
    const auto store = make_store(options);
    const auto in = [](int seconds) { return std::chrono::steady_clock::now() + std::chrono::seconds(seconds); };
    store->verify(in(30)).value();
    silent.black_hole(true);
    slow.set(faultproxy::Way::to_client, {.delay = std::chrono::milliseconds(300)});
    EXPECT_FALSE(store->open(in(2)));

    LoginWait wait;
    EXPECT_TRUE(eventually([&] { return store->open(in(2)).has_value(); }));
}

TEST(SlowLoginAmongAddresses, succeeds_on_postgres) {
    expect_a_slow_login_to_succeed(PostgresServer(), [](const auto& options) { return postgres::store(options); });
}

TEST(SlowLoginAmongAddresses, succeeds_on_mariadb) {
    expect_a_slow_login_to_succeed(MariadbServer(), [](const auto& options) { return mysql::store(options); });
}

}  // namespace
}  // namespace nebis::test
