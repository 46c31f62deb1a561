// SPDX-License-Identifier: Apache-2.0
#include "client/errors.hpp"
#include "integration/sql/on_sql.hpp"
#include "integration/sql/trigger.hpp"

// Refused statements that are specific to PostgreSQL. The common cases are in ../sql.
namespace {

using namespace nebis;
using nebis::test::begin_of;
using nebis::test::open_table;
using nebis::test::Trigger;

test::SqlServer& sql_server() { return test::SqlServer::shared("postgres"); }

/// The key of the row, or the bytes that stand for it among a statement's parameters.
bool tells_key(const Error& error) {
    return error.text().find("<bad>") != std::string::npos || error.text().find("626164") != std::string::npos;
}

TEST(PostgresRefusal, C56_the_words_of_a_trigger_are_in_no_error) {
    const auto table = open_table(sql_server());
    for (const std::string state : {"P0001", "22023", "23514", "38000", "42501", "XX000"}) {
        const std::string what =
            "RAISE EXCEPTION '<%>', encode(NEW.trace_id, 'escape') USING ERRCODE = '" + state + "';";
        Trigger trigger(sql_server(), table.name(), what);
        const auto out = table.begin({begin_of("bad"), begin_of("good")});
        ASSERT_FALSE(out[0]);
        EXPECT_FALSE(tells_key(out[0].error())) << state << ": " << out[0].error().text();
        EXPECT_NE(out[0].error().text().find(state), std::string::npos) << "what to look for in the server's log";
        EXPECT_TRUE(out[1] || state != "P0001") << "as a constraint does, it refuses its own row only";
        trigger.drop();
    }
}

/// What libpq 15 says when it reads the server's last words and the end of the connection at once.
TEST(PostgresRefusal, C56_the_parameters_of_a_statement_that_was_cut_off_are_in_no_error) {
    const Error error = postgres::lost(
        "FATAL:  terminating connection due to administrator command\n"
        "CONTEXT:  unnamed portal with parameters: $1 = '<bad>'\n"
        "server closed the connection unexpectedly\n");
    EXPECT_FALSE(tells_key(error)) << error.text();
    EXPECT_NE(error.text().find("due to administrator command"), std::string::npos);
}

TEST(PostgresRefusal, fault_28_a_backend_that_is_ended_in_the_middle_is_maybe_applied_and_the_session_goes_on) {
    const auto table = open_table(sql_server());
    Trigger trigger(sql_server(), table.name(),
                    "PERFORM pg_terminate_backend(pg_backend_pid()); PERFORM pg_sleep(60);");
    const auto out = table.begin(std::vector{begin_of("bad"), begin_of("good")});
    for (const auto& one : out) {
        ASSERT_FALSE(one);
        EXPECT_EQ(one.error().kind(), ErrorKind::maybe_applied) << one.error().text();
    }
    trigger.drop();
    for (const auto* key : {"bad", "good"}) {
        EXPECT_FALSE(table.find(key)->record);
        EXPECT_TRUE(table.begin(key).has_value());
    }
}

}  // namespace
