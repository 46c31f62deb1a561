// SPDX-License-Identifier: Apache-2.0
// The verdicts of the crash test are compared with what a SIGKILL at the same points leaves behind.
#include "nebis/crash_test.hpp"
#include "nebis/nebis.hpp"
#include "nebis/sqlite.hpp"
#include "on_sql.hpp"
#include "support/eventually.hpp"
#include "support/temporary_folder.hpp"

#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <csignal>
#include <fstream>
#include <map>
#include <set>

namespace nebis::test {
namespace {

/// Returns the last value that the statement has selected.
std::string run_on_sqlite(sqlite3* connection, const std::string& sql) {
    std::string value;
    const auto keep = [](void* kept, int, char** values, char**) {
        *static_cast<std::string*>(kept) = values[0];
        return 0;
    };
    EXPECT_EQ(sqlite3_exec(connection, sql.c_str(), keep, &value, nullptr), SQLITE_OK) << sqlite3_errmsg(connection);
    return value;
}

class RealKills : public testing::TestWithParam<std::string> {
protected:
    RealKills() { query("CREATE TABLE " + rows_ + " (id VARCHAR(50))"); }

    /// A checkout with three mistakes: a mail in a transaction, a fee between steps, and a charge that is retried.
    /// The process is killed at the point `fatal`, which is named like a scenario.
    struct Shop {
        Engine engine;
        std::function<Answer(const std::string&)> checkout;
    };
    Shop open(const std::string& fatal, const std::string& lease) const {
        const sqlite::Database file = open_file();
        const SqlDatabase database = server_ ? server_->database() : SqlDatabase{{}, sqlite::runner(file)};
        const Engine engine = Engine::make({.store = server_ ? database.store(records_) : sqlite::store(file),
                                            .options = {.sets = {"service=shop", "lock-expire-millis=" + lease},
                                                        .use_environment = false},
                                            .log = [](const std::string&) {}})
                                  .value();
        const auto reach = [fatal](const std::string& point) {
            if ("die " + point == fatal) (void)std::raise(SIGKILL);
        };
        const auto outside = [=, this](const std::string& step) {
            return [=, this](const std::string& order) {
                reach("at the start of checkout." + step);
                note(step, order);
                reach("at the return of checkout." + step);
            };
        };
        const auto write = [=, this](const std::string& order, void* transaction) {
            reach("at the start of checkout.save");
            const std::string sql = "INSERT INTO " + rows_ + " VALUES ('" + order + "')";
            EXPECT_EQ(
                server_ ? server_->error_of(transaction, sql) : run_on_sqlite(static_cast<sqlite3*>(transaction), sql),
                "");
            note("mail", order);
            reach("before the commit of checkout.save");
        };
        const Policy policy{.operation = "checkout", .key = "#order", .steps = {"save", "charge", "ship"}};
        const auto save = engine.step(policy, {.operation = "save", .stays = true},
                                      Atomic<void*, decltype(write)>{database.runner, write});
        const auto charge =
            engine.step(policy, {.operation = "charge", .on_unknown = OnUnknown::retry}, outside("charge"));
        const auto ship = engine.step(policy, {.operation = "ship"}, outside("ship"));
        const auto checkout =
            engine.idempotent(policy, args("order"), [=, this](const std::string& order, Execution& request) {
                reach("at the start of checkout");
                reach("before checkout.save");
                save(request, order);
                reach("after the commit of checkout.save");
                reach("before checkout.charge");
                charge(request, order);
                reach("after recording checkout.charge");
                note("fee", order);
                reach("before checkout.ship");
                ship(request, order);
                reach("after recording checkout.ship");
                reach("at the return of checkout");
            });
        return {engine, [=](const std::string& order) {
                    Answer answer = checkout.call(order).answer;
                    reach("after recording checkout");
                    return answer;
                }};
    }

    sqlite::Database open_file() const {
        return sqlite::Database(sqlite::Options{.path = folder_.file("shop.db"), .create_schema = true});
    }
    std::string query(const std::string& sql) const {
        if (server_) return server_->session()->run(sql);
        return run_on_sqlite(open_file().borrow(soon()).value().get(), sql);
    }
    void note(const std::string& effect, const std::string& order) const {
        std::ofstream(folder_.file(effect), std::ios::app) << order << '\n';
    }
    /// Counts the effects of one order, or of all if it is empty.
    int count(const std::string& effect, const std::string& order) const {
        if (effect == "row")
            return std::stoi(query("SELECT count(*) FROM " + rows_ + " WHERE id LIKE '" + order + "%'"));
        std::ifstream lines(folder_.file(effect));
        int found = 0;
        for (std::string line; std::getline(lines, line);) found += line.starts_with(order) ? 1 : 0;
        return found;
    }

    const std::vector<std::string> effects_{"row", "mail", "charge", "fee", "ship"};
    const SqlServer* const server_ = GetParam() == "sqlite" ? nullptr : &SqlServer::shared(GetParam());
    const std::string records_ = RecordTable::fresh_name(), rows_ = records_ + "_rows";
    TemporaryFolder folder_;
};

/// An order that saves its row, charges a card at a bank that accepts keys, and commits.
class PaymentInTransaction : public OnSql {
protected:
    PaymentInTransaction() { database().session()->run("CREATE TABLE " + rows_ + " (id VARCHAR(50) PRIMARY KEY)"); }

    /// `argument` makes what the order passes to its charge.
    CrashTest order_with(std::function<long()> argument) {
        const Policy policy{.operation = "order", .key = "#order", .steps = {"charge"}};
        const auto charge = engine_.step(policy, {.operation = "charge", .on_unknown = OnUnknown::retry},
                                         [this](long, Execution& step) { keys_.emplace(step.key()); });
        const auto body = [=, this](const std::string& order, void* transaction, Execution& request) {
            EXPECT_EQ(database().error_of(transaction, "INSERT INTO " + rows_ + " VALUES ('" + order + "')"), "");
            charge(request, argument());
        };
        CrashTest test(engine_,
                       engine_.idempotent(policy, args("order"), Atomic<void*, decltype(body)>{sql_.runner, body}));
        test.effect("charges", [this] { return keys_.size(); }).effect("rows", [this] {
            return std::stoi(database().session()->run("SELECT count(*) FROM " + rows_));
        });
        return test;
    }

    const std::string records_ = RecordTable::fresh_name(), rows_ = records_ + "_rows";
    const SqlDatabase sql_ = database().database();
    const Engine engine_ =
        Engine::make({.store = sql_.store(records_),
                      .options = {.sets = {"service=shop", "budget-millis=20s", "lock-expire-millis=60s"},
                                  .use_environment = false},
                      .log = [](const std::string&) {}})
            .value();
    std::set<std::string> keys_;
};

TEST_P(PaymentInTransaction, is_finished_after_each_fault_without_an_operator) {
    const CrashReport report = order_with([] { return 990; }).forbid_operator().run();
    EXPECT_TRUE(report.passed) << report.text();
    for (const char* scenario : {"die at the return of order.charge", "die after recording order.charge",
                                 "die before the commit of order", "fail before the commit of order"})
        EXPECT_EQ(std::ranges::count(report.rows, scenario, &CrashReport::Row::scenario), 1) << scenario;
}

TEST_P(PaymentInTransaction, is_stuck_with_a_new_id_in_each_attempt) {
    long ids = 0;
    const CrashReport report = order_with([&] { return ++ids; }).run();
    EXPECT_FALSE(report.passed);
    EXPECT_NE(report.text().find("STUCK: An argument of a step changes"), std::string::npos) << report.text();
}

TEST_P(PaymentInTransaction, is_stuck_with_a_price_that_changes_before_the_retry) {
    long price = 990;
    const CrashReport report = order_with([&] { return price; }).on_death([&] { ++price; }).run();
    EXPECT_FALSE(report.passed);
    EXPECT_NE(report.text().find("Make that value in a lookup step"), std::string::npos) << report.text();
}

NEBIS_ON_SQL(PaymentInTransaction);

TEST(DeadAttempt, holds_no_key_for_a_write_that_its_rollback_has_left) {
    const SqlServer& server = SqlServer::shared("mariadb");
    const std::string records = RecordTable::fresh_name(), rows = records + "_rows";
    server.session()->run("CREATE TABLE " + rows + " (id VARCHAR(50)) ENGINE=MyISAM");
    const SqlDatabase sql = server.database();
    const Engine engine =
        Engine::make({.store = sql.store(records),
                      .options = {.sets = {"budget-millis=20s", "lock-expire-millis=60s"}, .use_environment = false},
                      .log = [](const std::string&) {}})
            .value();
    const auto body = [&](const std::string& order, void* transaction) {
        EXPECT_EQ(server.error_of(transaction, "INSERT INTO " + rows + " VALUES ('" + order + "')"), "");
    };
    CrashTest test(engine, engine.idempotent({.operation = "order", .key = "#order"}, args("order"),
                                             Atomic<void*, decltype(body)>{sql.runner, body}));
    test.effect("rows", [&] { return std::stoi(server.session()->run("SELECT count(*) FROM " + rows)); });
    const CrashReport report = test.run();
    const auto row = std::ranges::find(report.rows, "die before the commit of order", &CrashReport::Row::scenario);
    ASSERT_NE(row, report.rows.end()) << report.text();
    EXPECT_EQ(row->verdict, CrashReport::Verdict::doubled) << report.text();
}

TEST_P(RealKills, leave_what_the_crash_test_reports) {
    CrashReport report;
    {
        const Shop shop = open("", "60s");
        CrashTest test(shop.engine, shop.checkout);
        for (const std::string& effect : effects_) test.effect(effect, [&] { return count(effect, ""); });
        report = test.run();
    }
    std::map<std::string, CrashReport::Row> killed;
    for (const CrashReport::Row& row : report.rows) {
        if (!row.scenario.starts_with("die ")) continue;
        const std::string order = "real-" + std::to_string(killed.size()) + "-";
        const pid_t child = fork();
        if (child == 0) {
            (void)open(row.scenario, "5s").checkout(order);
            _exit(0);
        }
        int status = 0;
        ASSERT_EQ(waitpid(child, &status, 0), child);
        ASSERT_TRUE(WIFSIGNALED(status) && WTERMSIG(status) == SIGKILL) << row.scenario;
        killed.emplace(order, row);
    }
    EXPECT_EQ(killed.size(), 15U) << report.text();

    const Shop shop = open("", "5s");
    for (const auto& entry : killed) {
        const std::string& order = entry.first;
        Answer answer;
        ASSERT_TRUE(eventually(
            [&] {
                answer = shop.checkout(order);
                return answer.outcome != Outcome::in_progress && answer.outcome != Outcome::unavailable &&
                       (!answer.error || answer.error->code() != "unfinished");
            },
            std::chrono::seconds(60)));
        std::string counted;
        for (const std::string& effect : effects_)
            counted += (counted.empty() ? "" : " ") + effect + "=" + std::to_string(count(effect, order));
        const CrashReport::Row& row = entry.second;
        EXPECT_EQ(counted, row.effects) << row.scenario;
        const bool is_held = answer.outcome == Outcome::outcome_unknown || answer.error;
        EXPECT_EQ(is_held                            ? "outcome-unknown"
                  : answer.outcome == Outcome::fresh ? "ran"
                                                     : "replayed",
                  row.retry)
            << row.scenario;
    }
}

INSTANTIATE_TEST_SUITE_P(On, RealKills, testing::Values("sqlite", "postgres", "mariadb"),
                         [](const auto& chosen) { return chosen.param; });

}  // namespace
}  // namespace nebis::test
