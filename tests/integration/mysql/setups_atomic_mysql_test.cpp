// SPDX-License-Identifier: Apache-2.0
#include "atomic_bench.hpp"
#include "service.hpp"

#include <gmock/gmock.h>

#include <sys/wait.h>
#include <unistd.h>

#include <future>
#include <thread>

// `atomic` with the users, tables and handlers that applications have.
namespace {

using namespace nebis;
using namespace nebis::test;
using testing::HasSubstr;

class MysqlAtomicSetup : public testing::TestWithParam<const char*> {
protected:
    static bool inside() { return std::string_view(GetParam()) == "inside"; }
    static AtomicClaim claim(const AtomicBench& bench, std::string_view key) {
        return inside() ? bench.inside(key) : bench.before(key, bench.acquire(key));
    }
    static MysqlService service() {
        return {server().address(), RecordTable::fresh_name(), "mode: atomic, claim: " + std::string(GetParam()) + ","};
    }
    /// A new user with these rights on the database.
    mysql::Options user_with(const std::string& rights) {
        auto options = server().options();
        options.username = "user_" + RecordTable::fresh_name();
        admin_.run("CREATE USER " + options.username + " IDENTIFIED BY 'app-secret'");
        admin_.run("GRANT " + rights + " ON app.* TO " + options.username);
        return options;
    }
    void TearDown() override { admin_.run("DROP TABLE IF EXISTS journal"); }

    ForeignMysql admin_{server().address()};
};

TEST_P(MysqlAtomicSetup, works_with_all_rights_on_the_database_and_with_the_documented_ones) {
    for (const char* rights : {"ALL", "SELECT, INSERT, UPDATE, DELETE, CREATE"}) {
        const AtomicBench bench(user_with(rights), server().address());
        const auto report = bench.run(claim(bench, "k"), bench.placing());
        EXPECT_EQ(report.kind, AtomicReport::Kind::committed) << rights << ": " << code_of(report);
        EXPECT_EQ(bench.count(), 1);
    }
}

TEST_P(MysqlAtomicSetup, an_incomplete_rollback_is_unknown_until_it_is_settled) {
    admin_.run("CREATE TABLE journal (entry VARCHAR(20)) ENGINE=MyISAM");
    const MysqlService orders = service();
    const auto runner = mysql::runner(mysql::Database::open(orders.engine()).value());
    for (const std::string ending : {"throws", "refuses", "commits"}) {
        SCOPED_TRACE(ending);
        bool repaired = false;
        const auto handler = Handler::atomic(runner, [&](const Request&, void* transaction, Execution&) {
            if (repaired) return Response{201, {}, "done", false};
            EXPECT_EQ(sql_error(transaction, "INSERT INTO journal VALUES ('" + ending + "')"), 0U);
            if (ending == "throws") throw NotExecuted("no stock");
            if (ending == "refuses") throw Rejected("no funds");
            sql_error(transaction, "COMMIT");
            return Response{201, {}, "done", false};
        });
        const Answer first = orders.run(ending, handler);
        ASSERT_TRUE(first.failure);
        EXPECT_THAT([&] { std::rethrow_exception(first.failure); },
                    testing::ThrowsMessage<OutcomeUnknown>(HasSubstr("MyISAM table app.journal")));
        EXPECT_TRUE(orders.logs("MyISAM table app.journal"));
        EXPECT_EQ(orders.record(ending).status, RecordStatus::unknown);
        const Answer retry = orders.run(ending, handler);
        EXPECT_FALSE(retry.handler_ran);
        EXPECT_EQ(retry.outcome, Outcome::outcome_unknown);
        EXPECT_EQ(admin_.run("SELECT COUNT(*) FROM journal WHERE entry='" + ending + "'"), "1");

        repaired = true;
        ASSERT_TRUE(orders.settle(ending, {Resolution::Kind::did_not_happen, {}}));
        EXPECT_EQ(orders.run(ending, handler).response.body, "done");
    }
}

TEST_P(MysqlAtomicSetup, a_deadlock_after_a_write_without_transactions_is_unknown) {
    admin_.run("CREATE TABLE journal (entry VARCHAR(20)) ENGINE=MyISAM");
    const AtomicBench bench(server());
    admin_.run("INSERT INTO " + bench.orders() + " (id) VALUES ('left'),('right')");
    // InnoDB spares a transaction that wrote such a table, unless the other one did too.
    ForeignMysql other(server().address());
    const auto update = [&](const std::string& id) {
        return "UPDATE " + bench.orders() + " SET amount=amount+1 WHERE id='" + id + "'";
    };
    other.run("START TRANSACTION");
    other.run("INSERT INTO journal VALUES ('other')");
    for (int i = 0; i < 50; ++i) other.run(bench.insert("heavy-" + std::to_string(i)));
    other.run(update("right"));
    std::future<void> crossing;
    const auto report = bench.run(claim(bench, "k"), [&](void* transaction) -> Response {
        EXPECT_EQ(sql_error(transaction, "INSERT INTO journal VALUES ('ours')"), 0U);
        EXPECT_EQ(sql_error(transaction, update("left")), 0U);
        crossing = std::async(std::launch::async, [&] { other.run(update("left")); });
        EXPECT_EQ(sql_error(transaction, update("right")), 1213U);
        throw NotExecuted("deadlock");
    });
    crossing.get();
    other.run("ROLLBACK");
    EXPECT_EQ(code_of(report), "mysql-incomplete-rollback");
    EXPECT_EQ(bench.row("k").status, RecordStatus::unknown);
}

TEST_P(MysqlAtomicSetup, a_temporary_table_does_not_make_a_rollback_incomplete) {
    // The other tests of this program leave tables without transactions in the shared database.
    const MariadbServer own;
    ForeignMysql admin(own.address());
    admin.run("GRANT CREATE TEMPORARY TABLES ON app.* TO nebis");
    if (admin.is_mysql()) admin.run("GRANT SESSION_VARIABLES_ADMIN ON *.* TO nebis");
    const AtomicBench bench(own);
    const auto report = bench.run(claim(bench, "k"), [&](void* transaction) -> Response {
        EXPECT_EQ(sql_error(transaction, "CREATE TEMPORARY TABLE scratch (a INT); INSERT INTO scratch VALUES (1)"), 0U);
        throw Rejected("no funds");
    });
    EXPECT_EQ(report.kind, AtomicReport::Kind::committed) << code_of(report);
    EXPECT_EQ(bench.row("k").status, RecordStatus::rejected);
}

TEST_P(MysqlAtomicSetup, a_body_may_change_its_database_and_role) {
    auto options = user_with("CREATE");
    const std::string role = options.username + "_role", other = options.username + "_db";
    admin_.run("CREATE DATABASE " + other);
    admin_.run("GRANT SELECT ON " + other + ".* TO " + options.username);
    admin_.run("CREATE ROLE " + role);
    admin_.run("GRANT SELECT, INSERT, UPDATE, DELETE ON app.* TO " + role);
    admin_.run("GRANT " + role + " TO " + options.username);
    admin_.run("SET DEFAULT ROLE " + role + (admin_.is_mysql() ? " TO " : " FOR ") + options.username);
    const AtomicBench bench(options, server().address());
    for (const std::string key : {"statement", "call", "fails", "role", "last"}) {
        const auto report = bench.run(claim(bench, key), [&](void* transaction) {
            Response response = bench.place(transaction, key);
            if (key == "call")
                EXPECT_EQ(mysql_select_db(static_cast<MYSQL*>(transaction), other.c_str()), 0);
            else
                EXPECT_EQ(sql_error(transaction, key == "role" ? "SET ROLE NONE" : "USE " + other), 0U);
            if (key == "fails") throw NotExecuted("no stock");
            return response;
        });
        EXPECT_EQ(report.kind == AtomicReport::Kind::committed, key != "fails") << key << ": " << code_of(report);
    }
    EXPECT_EQ(bench.count(), 4);
}

TEST_P(MysqlAtomicSetup, a_handler_past_the_maximum_lease_gets_an_error_that_names_the_setting) {
    const AtomicBench bench(server());
    const AtomicClaim mine = claim(bench, "k");
    const Deadline deadline = in(std::chrono::seconds(2));
    const auto slow = [&](void* transaction) {
        Response response = bench.place(transaction);
        std::this_thread::sleep_until(deadline);
        return response;
    };
    const auto report = bench.run(mine, slow, deadline);
    EXPECT_EQ(report.kind, AtomicReport::Kind::rolled_back);
    EXPECT_THAT(report.error ? report.error->text() : "", HasSubstr("`lock-renew.max-expire-millis`"));
    EXPECT_EQ(bench.count(), 0);
}

INSTANTIATE_TEST_SUITE_P(Claim, MysqlAtomicSetup, testing::Values("before", "inside"),
                         [](const auto& claim) { return std::string(claim.param); });

TEST(MysqlDatabase, a_forked_child_does_not_use_or_close_the_parents_connection) {
    const auto runner = mysql::runner(mysql::Database(server().options()));
    const auto connection_id = [&] {
        unsigned long id = 0;
        AtomicClaim claim;
        claim.unprotected = true;
        Execution execution = attempt_at("k", 1);
        const auto body = [&](void* transaction) {
            id = mysql_thread_id(static_cast<MYSQL*>(transaction));
            return Response{};
        };
        runner->run(claim, execution, body, soon());
        return id;
    };
    const unsigned long parents = connection_id();
    ASSERT_NE(parents, 0U);
    const pid_t child = ::fork();
    if (child == 0) {
        const unsigned long own = connection_id();  // the pool drops the inherited connection here
        ::_exit(own == 0 || own == parents ? 1 : 0);
    }
    int status = -1;
    ASSERT_EQ(::waitpid(child, &status, 0), child);
    EXPECT_EQ(status, 0);
    EXPECT_EQ(connection_id(), parents);
}

TEST(MysqlDatabase, is_opened_from_a_data_source_of_the_engine) {
    const MysqlService service(server().address(), RecordTable::fresh_name());
    for (const char* name : {"", "primary"}) {
        const auto database = mysql::Database::open(service.engine(), name).value();
        EXPECT_THAT(database.options().addresses, testing::ElementsAre(server().address()));
        EXPECT_EQ(database.options().connections, 16U);
    }
    const auto missing = mysql::Database::open(service.engine(), "other");
    ASSERT_FALSE(missing);
    EXPECT_THAT(missing.error().text(), HasSubstr("no data source 'other'"));
}

}  // namespace
