// SPDX-License-Identifier: Apache-2.0
#include "on_sql.hpp"
#include "trigger.hpp"

// A trigger makes the server refuse a statement. Each test checks the resulting error, and that the other rows, the
// connection and the next attempt are unaffected.
namespace {

using namespace nebis;
using namespace nebis::test;
using std::chrono::seconds;

struct Refusal {
    const char* server;
    const char* raised;  ///< the SQLSTATE, or MariaDB's error number
    ErrorKind kind;
    const char* code;  ///< without the driver's prefix
    bool one_row;      ///< the others of its batch go on
};

std::ostream& operator<<(std::ostream& out, const Refusal& refusal) {
    return out << refusal.raised << '_' << refusal.server;
}

constexpr Refusal refusals[] = {
    {"postgres", "40001", ErrorKind::overloaded, "serialization", true},
    {"postgres", "40P01", ErrorKind::overloaded, "deadlock", true},
    {"postgres", "55P03", ErrorKind::overloaded, "lock-timeout", true},
    {"postgres", "22001", ErrorKind::rejected_input, "data", true},
    {"postgres", "54000", ErrorKind::rejected_input, "toobig", true},
    {"postgres", "23514", ErrorKind::misconfigured, "constraint", true},
    {"postgres", "57014", ErrorKind::unavailable, "statement-timeout", false},
    {"postgres", "53100", ErrorKind::unavailable, "full", false},
    {"postgres", "53200", ErrorKind::overloaded, "resources", false},
    {"postgres", "58030", ErrorKind::unavailable, "io", false},
    {"postgres", "42501", ErrorKind::misconfigured, "permission", false},
    {"postgres", "XX001", ErrorKind::corrupt, "corrupt", false},
    {"mariadb", "1020", ErrorKind::overloaded, "serialization", true},
    {"mariadb", "1213", ErrorKind::overloaded, "deadlock", true},
    {"mariadb", "1205", ErrorKind::overloaded, "lock-timeout", true},
    {"mariadb", "1406", ErrorKind::rejected_input, "data", true},
    {"mariadb", "1118", ErrorKind::rejected_input, "toobig", true},
    {"mariadb", "1644", ErrorKind::misconfigured, "constraint", true},
    {"mariadb", "1969", ErrorKind::unavailable, "statement-timeout", false},
    {"mariadb", "1317", ErrorKind::unavailable, "killed", false},
    {"mariadb", "1114", ErrorKind::unavailable, "full", false},
    {"mariadb", "1206", ErrorKind::overloaded, "resources", false},
    {"mariadb", "1030", ErrorKind::unavailable, "io", false},
    {"mariadb", "1142", ErrorKind::misconfigured, "permission", false},
    {"mariadb", "1194", ErrorKind::corrupt, "corrupt", false},
};

class SqlRefusals : public testing::TestWithParam<Refusal> {};

TEST_P(SqlRefusals, fault_28_of_a_begin_or_finish_is_sorted_applies_nothing_and_passes) {
    const Refusal& refusal = GetParam();
    const SqlServer& server = SqlServer::shared(refusal.server);
    const std::string raised = refusal.raised, code = refusal.code;
    const std::string raise = server.either("RAISE EXCEPTION 'no' USING ERRCODE = '" + raised + "';",
                                            "SIGNAL SQLSTATE '45000' SET MYSQL_ERRNO = " + raised + ";");
    const auto table = open_table(server);
    Trigger trigger(server, table.name(), raise);
    const auto lock_fault = code == "lock-timeout" || code == "deadlock" || code == "serialization";
    const auto out = table.begin({begin_of("bad"), begin_of("good")});
    if (lock_fault) {
        ASSERT_TRUE(out[0]) << "somebody has it: alive";
        EXPECT_EQ(out[0]->kind, BeginOutcome::Kind::in_progress);
    } else {
        ASSERT_FALSE(out[0]);
        EXPECT_EQ(out[0].error().kind(), refusal.kind);
        EXPECT_EQ(out[0].error().code(), server.code(code));
    }
    if (refusal.one_row)
        EXPECT_TRUE(out[1] && out[1]->kind == BeginOutcome::Kind::acquired);
    else
        EXPECT_FALSE(out[1]) << "one transaction: none of it";
    EXPECT_FALSE(table.find("bad")->record) << "nothing was applied";

    trigger.drop();
    const auto again = table.begin("bad");
    ASSERT_TRUE(again && again->kind == BeginOutcome::Kind::acquired) << "the next try, on the same session";
    Trigger back(server, table.name(), raise);
    const auto finished = table.finish(finish_of("bad", again->version, made));
    ASSERT_FALSE(finished);
    EXPECT_EQ(finished.error().kind(), refusal.kind);
    EXPECT_EQ(finished.error().code(), server.code(code));
    EXPECT_EQ(table.find("bad")->record->status, RecordStatus::processing);
    back.drop();
    EXPECT_TRUE(table.finish(finish_of("bad", again->version, made)).value().applied);
}

INSTANTIATE_TEST_SUITE_P(On, SqlRefusals, testing::ValuesIn(refusals), testing::PrintToStringParamName());

class SqlRefusal : public OnSql {};

TEST_P(SqlRefusal, fault_28_a_statement_that_takes_too_long_is_ended_by_the_server_and_applies_nothing) {
    // The limit of one second is the call's deadline on PostgreSQL, and `statement_timeout` on MariaDB.
    SqlOptions options;
    if (!postgres()) options.statement_timeout = seconds(1);
    const auto table = open_table(database(), options);
    Trigger trigger(database(), table.name(), database().either("PERFORM pg_sleep(60);", "DO SLEEP(60);"));
    const auto started = std::chrono::steady_clock::now();
    const auto out = table.begin(std::vector{begin_of("bad")}, in(seconds(postgres() ? 1 : 19)))[0];
    EXPECT_LT(std::chrono::steady_clock::now() - started, seconds(20));
    ASSERT_FALSE(out);
    EXPECT_EQ(out.error().code(), database().code("statement-timeout"));
    EXPECT_EQ(out.error().kind(), ErrorKind::unavailable) << "its end is known";
    trigger.drop();
    EXPECT_TRUE(table.begin("bad").has_value());
}

NEBIS_ON_SQL(SqlRefusal);

}  // namespace
