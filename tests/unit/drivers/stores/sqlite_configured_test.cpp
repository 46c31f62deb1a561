// SPDX-License-Identifier: Apache-2.0
#include "nebis/local.hpp"
#include "nebis/nebis.hpp"
#include "support/sqlite_bench.hpp"

#include <gmock/gmock.h>

#include <fstream>

// Several SQLite files and tables as a configuration file names them, through the engine.
namespace {

using namespace nebis;
using namespace nebis::test;
using testing::HasSubstr;

class SqliteConfigured : public testing::Test {
protected:
    SqliteConfigured() : shop_(folder_.file("shop.db")), bank_(folder_.file("bank.db")) {
        std::ofstream(folder_.file("nebis.yaml"))
            << "nebis:\n  idempotent:\n    datasources:\n"
            << "      primary: {driver: sqlite, create-schema: true, path: " << shop_.path() << "}\n"
            << "      bank: {driver: sqlite, create-schema: true, path: " << bank_.path() << "}\n"
            << "    lock: {driver: local}\n"
               "    operations:\n"
               "      refund: {table-name: refund_record}\n"
               "      transfer: {datasource-name: bank, mode: atomic}\n"
               "      misplaced: {mode: atomic}\n";
        Drivers drivers;
        sqlite::add_to(drivers);
        local::add_to(drivers);
        OpenOptions options;
        options.use_environment = options.background = false;
        engine_ = Engine::open(folder_.file("nebis.yaml"), drivers, options).value();
        Sql(bank_.path()).run("CREATE TABLE transfers (id TEXT)");
    }

    /// Always under the same key.
    Answer call(const std::string& operation, const Handler& handler) {
        Policy policy;
        policy.operation = operation;
        policy.key = header("Idempotency-Key");
        Request request;
        request.method = "POST";
        request.headers = {{"Idempotency-Key", "the-one-key"}};
        return engine_->run(engine_->operation(policy).value(), request, handler);
    }
    /// A transfer in the bank's file.
    Handler transfer() {
        const auto body = sqlite::atomic(bank_, [this](const Request&, void* transaction, Execution&) {
            ++transfers_;
            sqlite3_exec(static_cast<sqlite3*>(transaction), "INSERT INTO transfers VALUES ('t')", nullptr, nullptr,
                         nullptr);
            return Response{201, {}, "transferred", false};
        });
        return Handler::atomic(body.runner, body.body);
    }
    /// Whose records a table holds.
    static std::string kept_in(const sqlite::Database& database, const std::string& table) {
        return Sql(database.path()).text("SELECT group_concat(biz_type || ' ' || status) FROM " + table);
    }

    TemporaryFolder folder_;
    sqlite::Database shop_, bank_;
    std::optional<Engine> engine_;
    int transfers_ = 0;
};

TEST_F(SqliteConfigured, S15_each_operation_keeps_its_records_in_its_own_table_and_file) {
    const Handler plain([](const Request&, Execution&) { return Response{200, {}, "done", false}; });
    for (const Outcome expected : {Outcome::fresh, Outcome::replayed}) {
        EXPECT_EQ(call("order", plain).outcome, expected);
        EXPECT_EQ(call("refund", plain).outcome, expected);
        EXPECT_EQ(call("transfer", transfer()).outcome, expected);
    }
    EXPECT_EQ(kept_in(shop_, "idempotent_record"), "order 1");
    EXPECT_EQ(kept_in(shop_, "refund_record"), "refund 1");
    EXPECT_EQ(kept_in(bank_, "idempotent_record"), "transfer 1");
    EXPECT_EQ(Sql(bank_.path()).number("SELECT count(*) FROM transfers"), 1);
}

TEST_F(SqliteConfigured, S15_a_handler_that_works_in_another_file_than_its_records_is_refused_and_never_runs) {
    const Answer refused = call("misplaced", transfer());
    ASSERT_TRUE(refused.error);
    EXPECT_EQ(refused.error->kind(), ErrorKind::misconfigured);
    EXPECT_THAT(refused.error->text(), HasSubstr("set datasource-name to the handler's database"));
    EXPECT_EQ(transfers_, 0);
    EXPECT_EQ(kept_in(shop_, "idempotent_record"), "");
}

}  // namespace
