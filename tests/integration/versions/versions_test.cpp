// SPDX-License-Identifier: Apache-2.0
// Fault 56, C67, S57: two releases at work on one table, there and back again.
#include "nebis/local.hpp"
#include "nebis/migrate.hpp"
#include "nebis/nebis.hpp"
#include "previous_release.hpp"
#include "support/eventually.hpp"
#include "support/mariadb_server.hpp"
#include "support/planted.hpp"
#include "support/postgres_server.hpp"

#include <gtest/gtest.h>

#include <atomic>
#include <map>
#include <mutex>
#include <optional>
#include <thread>
#include <vector>

namespace nebis::test {
namespace {

using Told = PreviousRelease::Told;

/// A database with one record table, and what both releases need to reach it.
struct Fleet {
    std::shared_ptr<Server> server;
    std::shared_ptr<Store> store;
    std::shared_ptr<TransactionRunner> runner;
    std::function<Dialect()> connect;  ///< each has a connection of its own
    std::shared_ptr<Migrations> migrations;
    std::string drop_list_index;
    std::string checksum;  ///< of the schema of release 0.1.0
};

std::shared_ptr<Migrations> migrations_of(const std::string& driver, std::map<std::string, std::string> values) {
    Drivers drivers;
    postgres::add_to(drivers);
    mysql::add_to(drivers);
    return drivers.migrations.at(driver)({"primary", "idempotent_record", {values.begin(), values.end()}}).value();
}

Fleet on_postgres() {
    static const auto server = std::make_shared<PostgresServer>();
    return {
        server,
        postgres::store(server->options()),
        postgres::runner(postgres::Database(server->options())),
        [] {
            const auto session = std::make_shared<ForeignSession>(server->address());
            return Dialect{.run = [session](const std::string& sql) { return session->run(sql); },
                           .before_bytes = "'\\x",
                           .after_bytes = "'::bytea",
                           .before_hex = "encode(",
                           .after_hex = ", 'hex')",
                           .micros = "(extract(epoch FROM clock_timestamp()) * 1000000)::int8",
                           .insert = "INSERT",
                           .or_nothing = " ON CONFLICT DO NOTHING"};
        },
        migrations_of("postgres", {{"address", server->address()}, {"username", "app"}, {"password", "app-secret"}}),
        "DROP INDEX idempotent_record_listing",
        "6112182486700846634"};
}

Fleet on_mariadb() {
    static const auto server = std::make_shared<MariadbServer>();
    return {server,
            mysql::store(server->options()),
            mysql::runner(mysql::Database(server->options())),
            [] {
                const auto session = std::make_shared<ForeignMysql>(server->address());
                return Dialect{.run = [session](const std::string& sql) { return session->run(sql); },
                               .before_bytes = "X'",
                               .after_bytes = "'",
                               .before_hex = "LOWER(HEX(",
                               .after_hex = "))",
                               .micros = "TIMESTAMPDIFF(MICROSECOND, '1970-01-01', UTC_TIMESTAMP(6))",
                               .insert = "INSERT IGNORE",
                               .or_nothing = ""};
            },
            migrations_of(
                "mysql",
                {{"address", server->address()}, {"database", "app"}, {"username", "app"}, {"password", "app-secret"}}),
            "DROP INDEX idx_listing ON idempotent_record",
            "5358348290118133048"};
}

/// The release of today.
class Today {
public:
    explicit Today(std::shared_ptr<Store> store, Policy policy = {}) {
        Engine::Parts parts;
        parts.store = std::move(store);
        parts.gate = local::gate();
        parts.configuration = "nebis: {idempotent: {local-cache-millis: 0}}";
        parts.options.use_environment = false;
        parts.log = test::quiet_log;
        engine_.emplace(Engine::make(std::move(parts)).value());
        policy.operation = "order";
        policy.key = header("Idempotency-Key");
        operation_.emplace(engine_->operation(policy).value());
    }
    Answer order(const std::string& key, const std::string& amount, const Handler& handler) const {
        Request request;
        request.method = "POST";
        request.path = "/orders";
        request.query = "to=home&from=shop";
        request.content_type = "application/json";
        request.headers = {{"Idempotency-Key", key}};
        request.body = R"({"amount":")" + amount + "\"}";
        return engine_->run(*operation_, request, handler);
    }

private:
    std::optional<Engine> engine_;
    std::optional<Operation> operation_;
};

class TwoReleases : public testing::TestWithParam<Fleet (*)()> {
protected:
    void SetUp() override {
        fleet_.store->create_schema(std::chrono::steady_clock::now() + std::chrono::seconds(20)).value();
    }
    PreviousRelease before() const { return {fleet_.connect(), "idempotent_record"}; }
    Today today() const { return Today(fleet_.store); }
    static std::string fresh(const std::string& name) {
        static int number = 0;
        return name + "-" + std::to_string(++number);
    }

    /// Counts, and makes an answer that no other run makes.
    Handler handler() {
        return Handler([this](const Request&, Execution&) { return Response{201, {}, next(), false}; });
    }
    PreviousRelease::Work work() {
        return [this](std::string& body) { return body = next(), true; };
    }
    std::string next() { return "order " + std::to_string(++runs_); }

    Fleet fleet_ = GetParam()();
    std::atomic<int> runs_{0};
};

TEST_P(TwoReleases, C67_what_the_one_before_wrote_is_replayed_and_told_from_another_request) {
    const PreviousRelease old = before();
    const std::string key = fresh("written-before"), given_back = fresh("given-back"), held = fresh("held");
    ASSERT_EQ(old.order(key, "1", work()).told, Told::ran);
    ASSERT_EQ(old.order(given_back, "1", [](std::string&) { return false; }).told, Told::unavailable);
    const Today now = today();
    const Answer again = now.order(key, "1", handler());
    EXPECT_EQ(again.outcome, Outcome::replayed);
    EXPECT_EQ(again.response, (Response{201, {}, "order 1", false}));
    EXPECT_EQ(now.order(key, "2", handler()).outcome, Outcome::mismatch);
    EXPECT_EQ(runs_, 1);
    ASSERT_EQ(old.order(held, "1",
                        [&](std::string& body) {
                            EXPECT_EQ(now.order(held, "1", handler()).outcome, Outcome::in_progress);
                            return body = next(), true;
                        })
                  .told,
              Told::ran);
    EXPECT_EQ(now.order(held, "1", handler()).response.body, "order 2");
    EXPECT_EQ(today().order(given_back, "1", handler()).outcome, Outcome::fresh);
    EXPECT_EQ(old.order(given_back, "1", work()).body, "order 3");
    EXPECT_EQ(runs_, 3);
}

TEST_P(TwoReleases, C67_a_record_of_the_new_scheme_is_refused_by_the_one_before_and_never_run_again) {
    const std::string key = fresh("too-new");
    (void)before();  // it registers the operation
    ASSERT_EQ(today().order(key, "1", handler()).outcome, Outcome::fresh);
    EXPECT_EQ(before().order(key, "1", work()).told, Told::unavailable);
    EXPECT_EQ(before().order(key, "2", work()).told, Told::unavailable);
    EXPECT_EQ(today().order(key, "1", handler()).response.body, "order 1");
    EXPECT_EQ(today().order(key, "2", handler()).outcome, Outcome::mismatch);
    EXPECT_EQ(runs_, 1);
}

TEST_P(TwoReleases, the_one_before_does_not_start_an_operation_that_this_one_registered_first) {
    fleet_.connect().run("DELETE FROM idempotent_key_rule");
    (void)today();
    EXPECT_THROW((void)before(), std::runtime_error);
    fleet_.connect().run("DELETE FROM idempotent_key_rule");
}

// Found by the simulator: such a duplicate was told "in progress" for ever.
TEST_P(TwoReleases, S57_a_claim_inside_a_transaction_is_compared_under_the_row_s_own_scheme) {
    Policy inside;
    inside.mode = Mode::atomic;
    inside.claim = Claim::inside;
    const Handler places = Handler::atomic(fleet_.runner, [this](const Request&, void*, Execution&) {
        return Response{201, {}, next(), false};
    });
    const PreviousRelease old = before();
    const Today now(fleet_.store, inside);
    const std::string one = fresh("inside"), other = fresh("inside");
    ASSERT_EQ(old.order(one, "1", work()).body, "order 1");
    ASSERT_EQ(now.order(other, "1", places).response.body, "order 2");
    EXPECT_EQ(now.order(one, "1", places).response.body, "order 1");
    EXPECT_EQ(now.order(other, "1", places).response.body, "order 2");
    EXPECT_EQ(now.order(one, "2", places).outcome, Outcome::mismatch);
    EXPECT_EQ(now.order(other, "2", places).outcome, Outcome::mismatch);
    EXPECT_EQ(runs_, 2);
}

TEST_P(TwoReleases, fault_56_side_by_side_and_back_again_nothing_runs_twice) {
    constexpr int keys = 40, callers = 6;
    const std::string name = fresh("rolling");
    std::mutex mutex;
    std::map<int, std::vector<std::string>> made;  // by key: the answers of its runs
    const auto make = [&](int key) {
        const std::lock_guard lock(mutex);
        return made[key].emplace_back(next());
    };
    const auto the_answer = [&](int key) {
        const std::lock_guard lock(mutex);
        return made[key].front();
    };
    (void)before();  // it registers the operation
    const Today now = today();
    {
        std::vector<std::jthread> clients;
        for (int caller = 0; caller < callers; ++caller)
            clients.emplace_back([&, caller] {
                const PreviousRelease old = before();
                for (int key = 0; key < keys; ++key) {
                    const std::string text = name + "-" + std::to_string(key);
                    const auto until = std::chrono::steady_clock::now() + std::chrono::seconds(30);
                    std::string body;
                    for (int turn = caller + key; body.empty() && std::chrono::steady_clock::now() < until; ++turn) {
                        if (turn % 2 == 0)
                            body = old.order(text, "1", [&](std::string& b) { return b = make(key), true; }).body;
                        else
                            body = now.order(text, "1", Handler([&](const Request&, Execution&) {
                                                 return Response{201, {}, make(key), false};
                                             }))
                                       .response.body;
                    }
                    EXPECT_EQ(body, the_answer(key));
                }
            });
    }
    // The new release is taken back: the one before serves alone, and refuses the records that it cannot read.
    const PreviousRelease old = before();
    for (int key = 0; key < keys; ++key) {
        const std::string text = name + "-" + std::to_string(key);
        EXPECT_EQ(made[key].size(), 1U) << "runs of " << text;
        EXPECT_EQ(now.order(text, "1", handler()).response.body, the_answer(key));
        const auto again = old.order(text, "1", work());
        const bool can_read = again.told != Told::unavailable;
        EXPECT_EQ(again.body, can_read ? the_answer(key) : "");
        EXPECT_EQ(old.order(text, "2", work()).told, can_read ? Told::mismatch : Told::unavailable);
    }
    EXPECT_EQ(runs_, keys);
}

TEST_P(TwoReleases, the_one_before_serves_during_and_after_the_migration_of_the_admin_tables) {
    const Dialect database = fleet_.connect();
    database.run("DROP TABLE idempotent_search, idempotent_note, idempotent_audit");
    database.run("DELETE FROM idempotent_meta WHERE name = 'admin'");
    database.run(fleet_.drop_list_index);
    const std::string name = fresh("migrating") + "-";
    {
        const std::jthread serving([&, old = before()](const std::stop_token& stop) {
            for (int key = 1; !stop.stop_requested(); ++key)
                ASSERT_EQ(old.order(name + std::to_string(key), "1", work()).told, Told::ran);
        });
        ASSERT_TRUE(eventually([&] { return runs_ > 0; }));
        EXPECT_EQ(fleet_.migrations->up({}, std::chrono::steady_clock::now() + std::chrono::seconds(60)).value().size(),
                  5U);
        ASSERT_TRUE(eventually([&, migrated_at = runs_.load()] { return runs_ > migrated_at; }));
    }
    // Release 0.1.0 checks these rows when it starts and when it migrates.
    const auto meta = [&](const std::string& row) {
        return database.run("SELECT value FROM idempotent_meta WHERE name = '" + row + "'");
    };
    EXPECT_EQ(meta("schema"), "1");
    EXPECT_EQ(meta("idempotent_record/schema"), "1");
    EXPECT_EQ(meta("idempotent_record/schema/1"), fleet_.checksum);
    const std::string last = std::to_string(runs_);
    EXPECT_EQ(before().order(name + "1", "1", work()).body, "order 1");
    EXPECT_EQ(today().order(name + last, "1", handler()).response.body, "order " + last);
}

INSTANTIATE_TEST_SUITE_P(Postgres, TwoReleases, testing::Values(&on_postgres), [](const auto&) { return "postgres"; });
INSTANTIATE_TEST_SUITE_P(Mariadb, TwoReleases, testing::Values(&on_mariadb), [](const auto&) { return "mariadb"; });

}  // namespace
}  // namespace nebis::test
