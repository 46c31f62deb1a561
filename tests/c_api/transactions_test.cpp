// SPDX-License-Identifier: Apache-2.0
#include "program.hpp"
#include "support/eventually.hpp"
#include "support/sql_server.hpp"
#include "support/temporary_folder.hpp"

#include <sqlite3.h>

#include <span>
#include <thread>

namespace nebis::test::c {
namespace {

/// The program's own connection to the database of the records.
class CAtomic : public testing::TestWithParam<std::string> {
protected:
    void SetUp() override {
        std::string store = "{driver: sqlite, create-schema: true, path: " + folder_.file("shop.db") + "}";
        if (GetParam() == "sqlite") {
            sqlite3* opened = nullptr;
            sqlite3_open(folder_.file("shop.db").c_str(), &opened);
            sqlite_.reset(opened);
            sqlite3_busy_timeout(opened, 30'000);
        } else {
            SqlServer& server = SqlServer::shared(GetParam());
            session_ = server.session();
            const std::string& address = server.server().address();
            store =
                server.either("{url: 'postgres://app:app-secret@" + address + "/postgres'",
                              "{url: 'mysql://nebis:app-secret@" + address + "/app', require-durable-commits: false") +
                ", create-schema: true, connect-timeout-millis: 10000}";
        }
        program_ = std::make_unique<Program>("budget-millis: 9000", store);
        pay_ = program_->add({"mode=atomic"});
        run("DELETE FROM idempotent_record");
        run("DROP TABLE IF EXISTS payments");
        run("CREATE TABLE payments (amount INT)");
    }

    const Program& program() const { return *program_; }

    std::string run(const std::string& sql) {
        if (session_) return session_->run(sql);
        std::string value;
        const auto keep = [](void* into, int, char** row, char**) {
            *static_cast<std::string*>(into) = row[0];
            return 0;
        };
        if (sqlite3_exec(sqlite_.get(), sql.c_str(), keep, &value, nullptr) != SQLITE_OK)
            throw std::runtime_error(sqlite3_errmsg(sqlite_.get()));
        return value;
    }

    std::string literal(const nebis_parameter& parameter) {
        if (parameter.type == NEBIS_INTEGER) return std::to_string(parameter.integer);
        std::string hex;
        for (const unsigned char byte : text(parameter.bytes)) hex += {digit(byte >> 4U), digit(byte & 15U)};
        return GetParam() == "postgres" ? "decode('" + hex + "', 'hex')" : "X'" + hex + "'";
    }

    /// Pays and runs the finish statement in an open transaction. Returns whether it changed the record.
    bool pay_and_prepare(const Call& call, const nebis_result& paid = result("paid")) {
        run(sqlite_ ? "BEGIN IMMEDIATE" : "BEGIN");
        run("INSERT INTO payments VALUES (1)");
        const nebis_statement* statement = nullptr;
        must(nebis_prepare(call.get(), &paid, &statement));
        std::string sql = text(statement->text);
        for (const nebis_parameter& parameter : std::span(statement->parameters, statement->parameter_count))
            sql.replace(sql.find('?'), 1, literal(parameter));
        run(sql);
        return run("SELECT status FROM idempotent_record") == "1";
    }

    void end(const Call& call, const char* sql, nebis_ending ending) {
        run(sql);
        must(nebis_end_transaction(call.get(), ending, nullptr));
    }

    nebis_operation* pay() const { return pay_; }

private:
    static char digit(unsigned value) { return "0123456789abcdef"[value]; }

    TemporaryFolder folder_;
    std::unique_ptr<sqlite3, int (*)(sqlite3*)> sqlite_{nullptr, sqlite3_close};
    std::unique_ptr<SqlSession> session_;
    std::unique_ptr<Program> program_;
    nebis_operation* pay_ = nullptr;
};

INSTANTIATE_TEST_SUITE_P(Stores, CAtomic, testing::Values("sqlite", "postgres", "mariadb"),
                         [](const auto& store) { return store.param; });

TEST_P(CAtomic, business_fields_are_stored_with_the_claim) {
    nebis_operation* const refund = program().add({"mode=atomic", "business-fields.order=#payment.order"}, "refund");
    nebis_request request = request_for("1", R"({"payment":{"order":"SO-1"}})");
    nebis_header fields[] = {{bytes("order"), bytes("replaced")}, {bytes("shop"), bytes("north")}};
    request.fields = fields;
    request.field_count = 2;
    const Call call = begin(refund, request);
    EXPECT_EQ(run("SELECT count(*) FROM idempotent_record WHERE substr(" +
                  std::string(GetParam() == "sqlite" ? "CAST(request_body AS TEXT)" : "request_body") +
                  ", 24) = '\t.order=SO-1\t.shop=north\n'"),
              "1");
    fields[1].name = bytes("a=b");
    EXPECT_THAT(error_of([&] { begin(refund, request); }), testing::HasSubstr("a name in request.fields"));
}

TEST_P(CAtomic, effect_and_record_commit_together) {
    const Call undone = begin(pay(), "1");
    ASSERT_TRUE(pay_and_prepare(undone));
    end(undone, "ROLLBACK", NEBIS_ROLLED_BACK);

    const Call call = begin(pay(), "1");
    ASSERT_TRUE(runs(call));
    ASSERT_TRUE(pay_and_prepare(call));
    end(call, "COMMIT", NEBIS_COMMITTED);
    EXPECT_EQ(answer(call).outcome, NEBIS_OUTCOME_FRESH);
    EXPECT_EQ(text(answer(begin(pay(), "1")).response.body), "paid");
    EXPECT_EQ(run("SELECT count(*) FROM payments"), "1");
    EXPECT_EQ(run("SELECT expire_time - update_time FROM idempotent_record"), "86400000");
    EXPECT_EQ(run("SELECT count(*) FROM idempotent_record WHERE update_time - create_time BETWEEN -2 AND 180000"), "1");
}

TEST_P(CAtomic, the_statement_changes_nothing_after_a_take_over) {
    const Call call = begin(pay(), "1");
    run("UPDATE idempotent_record SET version = version + 1");
    EXPECT_FALSE(pay_and_prepare(call));
    end(call, "ROLLBACK", NEBIS_NO_ROW_CHANGED);
    EXPECT_EQ(answer(call).outcome, NEBIS_OUTCOME_FENCED_OFF);
}

TEST_P(CAtomic, the_record_settles_a_commit_in_doubt) {
    const Call lost = begin(pay(), "1");
    ASSERT_TRUE(pay_and_prepare(lost));
    end(lost, "ROLLBACK", NEBIS_UNDECIDED);
    EXPECT_EQ(answer(lost).outcome, NEBIS_OUTCOME_UNAVAILABLE);

    const Call kept = begin(pay(), "1");
    ASSERT_TRUE(pay_and_prepare(kept));
    end(kept, "COMMIT", NEBIS_UNDECIDED);
    EXPECT_EQ(text(answer(kept).response.body), "paid");
    EXPECT_EQ(answer(begin(pay(), "1")).outcome, NEBIS_OUTCOME_REPLAYED);
}

TEST_P(CAtomic, a_failure_runs_again_and_a_refusal_is_replayed) {
    const nebis_result failure = result("broken", NEBIS_UNLISTED), refusal = result("no funds", NEBIS_REJECTED);
    must(nebis_end_transaction(begin(pay(), "1").get(), NEBIS_ROLLED_BACK, &failure));
    const Call call = begin(pay(), "1");
    ASSERT_TRUE(runs(call));
    EXPECT_EQ(nebis_finish(call.get(), &refusal), NEBIS_MISUSE);
    must(nebis_end_transaction(call.get(), NEBIS_ROLLED_BACK, &refusal));
    EXPECT_TRUE(answer(begin(pay(), "1")).rejected);
}

TEST_P(CAtomic, a_call_that_is_freed_without_an_ending_holds_the_key) {
    EXPECT_TRUE(runs(begin(pay(), "1")));
    EXPECT_EQ(answer(begin(pay(), "1")).outcome, NEBIS_OUTCOME_UNKNOWN);
}

TEST_P(CAtomic, an_unknown_outcome_holds_the_key_despite_the_rollback) {
    const nebis_result unknown = result("the bank did not answer", NEBIS_UNKNOWN);
    must(nebis_end_transaction(begin(pay(), "1").get(), NEBIS_ROLLED_BACK, &unknown));
    const Call retry = begin(pay(), "1");
    ASSERT_FALSE(runs(retry));
    EXPECT_EQ(answer(retry).outcome, NEBIS_OUTCOME_UNKNOWN);
}

TEST_P(CAtomic, the_statement_stores_no_credential) {
    const nebis_header cookie{bytes("Set-Cookie"), bytes("session=1")};
    nebis_result paid = result("paid");
    paid.response = {200, &cookie, 1, bytes("paid")};
    const Call call = begin(pay(), "1");
    ASSERT_TRUE(pay_and_prepare(call, paid));
    end(call, "COMMIT", NEBIS_COMMITTED);
    EXPECT_THAT(header_names(answer(call).response), testing::ElementsAre("Set-Cookie"));
    const std::string stored = GetParam() == "postgres" ? "upper(encode(response_body, 'hex'))" : "hex(response_body)";
    EXPECT_THAT(run("SELECT " + stored + " FROM idempotent_record"),
                testing::AllOf(testing::HasSubstr("70616964"), testing::Not(testing::HasSubstr("73657373696F6E"))));
}

TEST_P(CAtomic, an_http_status_that_is_not_final_rolls_back) {
    nebis_result busy = result("slow down");
    busy.response.status = 429;
    busy.flags = NEBIS_HTTP_RULES;
    const Call call = begin(pay(), "1");
    const nebis_statement* statement = nullptr;
    EXPECT_EQ(nebis_prepare(call.get(), &busy, &statement), NEBIS_ROLL_BACK);
    must(nebis_end_transaction(call.get(), NEBIS_ROLLED_BACK, nullptr));
    const nebis_response* sent = nullptr;
    must(nebis_http_response(call.get(), &sent));
    EXPECT_EQ(sent->status, 429);
    EXPECT_TRUE(runs(begin(pay(), "1")));
}

using CLeftTransaction = CAtomic;

INSTANTIATE_TEST_SUITE_P(Stores, CLeftTransaction, testing::Values("postgres", "mariadb"),
                         [](const auto& store) { return store.param; });

TEST_P(CLeftTransaction, the_engine_stores_the_result) {
    const Call call = begin(pay(), "1");
    const nebis_result paid = result("paid");
    EXPECT_EQ(nebis_finish(call.get(), &paid), NEBIS_MISUSE);
    must(nebis_leave_transaction(call.get()));
    EXPECT_EQ(nebis_end_transaction(call.get(), NEBIS_COMMITTED, nullptr), NEBIS_MISUSE);
    finish(call, paid);
    EXPECT_EQ(run("SELECT status FROM idempotent_record"), "1");
    const Call retry = begin(pay(), "1");
    EXPECT_EQ(text(answer(retry).response.body), "paid");
}

TEST_P(CLeftTransaction, a_failure_runs_again) {
    const Call call = begin(pay(), "1");
    must(nebis_leave_transaction(call.get()));
    finish(call, result("rolled back", NEBIS_NOT_EXECUTED));
    const Call retry = begin(pay(), "1");
    EXPECT_TRUE(runs(retry));
    EXPECT_EQ(run("SELECT count(*) FROM idempotent_record WHERE outcome_ref = ''"), "1");
}

TEST_P(CLeftTransaction, an_expired_lease_is_not_taken_over) {
    Call call = begin(pay(), "1");
    must(nebis_leave_transaction(call.get()));
    // The row as a dead process leaves it. This process then no longer owns it.
    run("UPDATE idempotent_record SET lease_expire_time = 1, version = version + 1");
    call.reset();
    const Call retry = begin(pay(), "1");
    EXPECT_EQ(answer(retry).outcome, NEBIS_OUTCOME_UNKNOWN);
}

TEST_P(CLeftTransaction, an_attempt_that_was_taken_over_cannot_leave) {
    const Call call = begin(pay(), "1");
    run("UPDATE idempotent_record SET version = version + 1");
    EXPECT_EQ(nebis_leave_transaction(call.get()), NEBIS_UNAVAILABLE);
    must(nebis_end_transaction(call.get(), NEBIS_ROLLED_BACK, nullptr));
}

class CGlobalTransaction : public testing::Test {
protected:
    Call prepared(const char* transaction) const {
        Call call = begin(pay_, "1");
        must(nebis_join_transaction(call.get(), bytes(transaction)));
        const nebis_result paid = result(transaction);
        must(nebis_prepare(call.get(), &paid, nullptr));
        return call;
    }

    /// Retries until recovery has asked about `transaction` and been told `ending`.
    Call retry_with_reply(const char* transaction, nebis_ending ending) const {
        std::atomic<bool> asked = false;
        const std::jthread replier([&] {
            char* question = nullptr;
            EXPECT_EQ(nebis_next_question(program_.get(), 60'000, &question), NEBIS_OK);
            EXPECT_EQ(taken(question), transaction);
            asked = true;
            nebis_reply(program_.get(), transaction, ending);
        });
        Call retry(nullptr, nebis_free_call);
        EXPECT_TRUE(eventually([&] { return (retry = begin(pay_, "1")) && asked; }));
        return retry;
    }

    nebis_operation* pay() const { return pay_; }

private:
    Program program_;
    nebis_operation* pay_ = program_.add({"own-transaction=true"});
};

TEST_F(CGlobalTransaction, nothing_is_replayed_before_the_commit_and_a_rollback_runs_again) {
    const Call undone = prepared("first");
    EXPECT_EQ(answer(begin(pay(), "1")).outcome, NEBIS_OUTCOME_IN_PROGRESS);
    must(nebis_end_transaction(undone.get(), NEBIS_ROLLED_BACK, nullptr));
    must(nebis_end_transaction(begin(pay(), "1").get(), NEBIS_ROLLED_BACK, nullptr));  // it could not begin

    const Call call = prepared("second");
    must(nebis_end_transaction(call.get(), NEBIS_COMMITTED, nullptr));
    EXPECT_EQ(answer(call).outcome, NEBIS_OUTCOME_FRESH);
    EXPECT_EQ(text(answer(begin(pay(), "1")).response.body), "second");
}

TEST_F(CGlobalTransaction, recovery_asks_the_program_about_a_commit) {
    must(nebis_end_transaction(prepared("xid").get(), NEBIS_UNDECIDED, nullptr));
    EXPECT_EQ(text(answer(retry_with_reply("xid", NEBIS_COMMITTED)).response.body), "xid");
}

TEST_F(CGlobalTransaction, recovery_asks_the_program_about_a_rollback) {
    prepared("xid");
    EXPECT_TRUE(runs(retry_with_reply("xid", NEBIS_ROLLED_BACK)));
}

TEST_F(CGlobalTransaction, an_unknown_outcome_holds_the_key_if_the_transaction_is_known_to_be_rolled_back) {
    const nebis_result unknown = result("no answer", NEBIS_UNKNOWN);
    const Call first = begin(pay(), "1");
    must(nebis_join_transaction(first.get(), bytes("first")));
    must(nebis_end_transaction(first.get(), NEBIS_UNDECIDED, &unknown));
    const Call second = retry_with_reply("first", NEBIS_ROLLED_BACK);
    ASSERT_TRUE(runs(second));
    must(nebis_join_transaction(second.get(), bytes("second")));
    must(nebis_end_transaction(second.get(), NEBIS_ROLLED_BACK, &unknown));
    EXPECT_EQ(answer(retry_with_reply("second", NEBIS_ROLLED_BACK)).outcome, NEBIS_OUTCOME_UNKNOWN);
}

TEST_F(CGlobalTransaction, an_uncertain_reply_leaves_the_record_unknown) {
    prepared("xid");
    EXPECT_EQ(answer(retry_with_reply("xid", NEBIS_UNDECIDED)).outcome, NEBIS_OUTCOME_UNKNOWN);
}

TEST_F(CGlobalTransaction, a_commit_that_was_never_prepared_does_not_run_again) {
    EXPECT_EQ(nebis_end_transaction(begin(pay(), "1").get(), NEBIS_COMMITTED, nullptr), NEBIS_MISUSE);
    EXPECT_EQ(answer(begin(pay(), "1")).outcome, NEBIS_OUTCOME_UNKNOWN);
}

TEST(CTransaction, the_same_steps_work_without_a_record) {
    const TemporaryFolder folder;
    const Program program("enforcement: observe",
                          "{driver: sqlite, create-schema: true, path: " + folder.file("shop.db") + "}");
    const nebis_result paid = result("paid");
    for (const bool global : {false, true}) {
        const Call call =
            begin(program.add({global ? "own-transaction=true" : "mode=atomic"}, global ? "a" : "b"), "1");
        if (global) must(nebis_join_transaction(call.get(), bytes("xid")));
        const nebis_statement* statement = nullptr;
        must(nebis_prepare(call.get(), &paid, &statement));
        EXPECT_EQ(statement, nullptr);
        must(nebis_end_transaction(call.get(), NEBIS_COMMITTED, nullptr));
        EXPECT_EQ(answer(call).outcome, NEBIS_OUTCOME_FRESH);
    }
}

}  // namespace
}  // namespace nebis::test::c
