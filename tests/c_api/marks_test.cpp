// SPDX-License-Identifier: Apache-2.0
// What a crash means for a call that marks its writes. The Spring starter's tests cover the statement.
#include "program.hpp"
#include "support/eventually.hpp"
#include "support/sql_server.hpp"

#include <array>
#include <future>

namespace nebis::test::c {
namespace {

Call begin_marking(nebis_operation* operation, std::string_view key) {
    nebis_request request = request_for(key);
    request.flags = NEBIS_MARKS_WRITES;
    return begin(operation, request);
}

nebis_mark mark_of(const Call& call) {
    nebis_mark mark = NEBIS_WRITE_MARK;
    must(nebis_read_mark(call.get(), &mark));
    return mark;
}

constexpr const char* complete_all = "UPDATE marks SET outcome_ref = 'nebis:committed'";

class CWriteMarks : public testing::TestWithParam<std::string> {
protected:
    nebis_operation* open(const std::string& scheduler = "scheduler-enabled: false") {
        program_.emplace("lock-expire-millis: 60000\n  budget-millis: 20000\n  table-name: marks\n  " + scheduler,
                         store());
        nebis_operation* const pay = program_->add({}, "markedPay");  // other suites keep "pay" in another table
        server_.session()->run("DELETE FROM marks");
        return pay;
    }

    std::string store() const {
        const std::string& address = server_.server().address();
        return server_.either("{url: 'postgres://app:app-secret@" + address + "/postgres'",
                              "{url: 'mysql://nebis:app-secret@" + address + "/app', require-durable-commits: false") +
               ", create-schema: true, connect-timeout-millis: 10000}";
    }

    SqlServer& server_ = SqlServer::shared(GetParam());
    std::optional<Program> program_;
};

TEST_P(CWriteMarks, a_record_runs_again_only_without_a_mark) {
    nebis_operation* const pay = open();
    const Call dead = begin_marking(pay, "1");
    must(nebis_simulate_crash(dead.get()));
    const Call retry = begin_marking(pay, "1");
    ASSERT_TRUE(runs(retry));
    EXPECT_EQ(nebis_mark_write(dead.get()), NEBIS_UNAVAILABLE);
    must(nebis_mark_write(retry.get()));
    must(nebis_simulate_crash(retry.get()));
    EXPECT_EQ(answer(begin_marking(pay, "1")).outcome, NEBIS_OUTCOME_UNKNOWN);
}

TEST_P(CWriteMarks, a_claim_without_the_promise_removes_that_of_an_earlier_one) {
    nebis_operation* const pay = open();
    finish(begin_marking(pay, "1"), result("closed", NEBIS_NOT_EXECUTED));
    const Call older = begin(pay, "1");
    must(nebis_simulate_crash(older.get()));
    EXPECT_EQ(answer(begin_marking(pay, "1")).outcome, NEBIS_OUTCOME_UNKNOWN);
}

TEST_P(CWriteMarks, a_reported_unknown_outcome_stays_held) {
    nebis_operation* const pay = open();
    finish(begin_marking(pay, "1"), result("no reply", NEBIS_UNKNOWN));
    EXPECT_EQ(answer(begin_marking(pay, "1")).outcome, NEBIS_OUTCOME_UNKNOWN);
}

TEST_P(CWriteMarks, on_unknown_retry_keeps_its_meaning) {
    open();
    nebis_operation* const send = program_->add({"on-unknown=retry"}, "markedSend");
    const Call dead = begin_marking(send, "1");
    must(nebis_mark_write(dead.get()));
    must(nebis_simulate_crash(dead.get()));
    EXPECT_TRUE(runs(begin_marking(send, "1")));
}

TEST_P(CWriteMarks, recovery_frees_a_record_whose_client_never_returns) {
    nebis_operation* const pay = open("scheduler-interval-millis: 200");
    const Call unwritten = begin_marking(pay, "1"), written = begin_marking(pay, "2");
    must(nebis_mark_write(written.get()));
    must(nebis_simulate_crash(unwritten.get()));
    must(nebis_simulate_crash(written.get()));
    server_.session()->run("UPDATE marks SET update_time = update_time - 3600000");
    EXPECT_TRUE(eventually([&] {
        return inspect(pay, "1")->status == NEBIS_RECORD_FAIL && inspect(pay, "2")->status == NEBIS_RECORD_UNKNOWN;
    }));
}

TEST_P(CWriteMarks, a_completed_record_answers_without_a_response) {
    nebis_operation* const pay = open();
    const Call dead = begin_marking(pay, "1");
    server_.session()->run(complete_all);
    must(nebis_simulate_crash(dead.get()));
    for (int retries = 0; retries < 2; ++retries) {
        const Call retry = begin_marking(pay, "1");
        EXPECT_EQ(text(answer(retry).problem), "done-not-stored");
        EXPECT_EQ(answer(retry).response.status, 0);
    }
    EXPECT_EQ(inspect(pay, "1")->status, NEBIS_RECORD_SUCCESS);
}

TEST_P(CWriteMarks, a_further_write_takes_the_completion_back) {
    nebis_operation* const pay = open();
    const Call dead = begin_marking(pay, "1");
    server_.session()->run(complete_all);
    must(nebis_mark_write(dead.get()));
    must(nebis_simulate_crash(dead.get()));
    EXPECT_EQ(answer(begin_marking(pay, "1")).outcome, NEBIS_OUTCOME_UNKNOWN);
}

TEST_P(CWriteMarks, a_completed_record_is_not_taken_over_with_other_settings) {
    const Call dead = begin_marking(open(), "1");
    server_.session()->run(complete_all);
    must(nebis_simulate_crash(dead.get()));
    const Program other("table-name: marks\n  lock-expire-millis: 60000\n  budget-millis: 20000", store());
    const Call retry = begin(other.add({"on-unknown=retry"}, "markedPay"), "1");
    EXPECT_FALSE(runs(retry));
}

TEST_P(CWriteMarks, recovery_completes_a_record_whose_client_never_returns) {
    nebis_operation* const pay = open("scheduler-interval-millis: 200");
    const Call dead = begin_marking(pay, "1");
    server_.session()->run(complete_all);
    must(nebis_simulate_crash(dead.get()));
    server_.session()->run("UPDATE marks SET update_time = update_time - 3600000");
    EXPECT_TRUE(eventually([&] { return inspect(pay, "1")->status == NEBIS_RECORD_SUCCESS; }));
}

TEST_P(CWriteMarks, reading_a_mark_waits_for_the_transaction_that_has_it) {
    const Call call = begin_marking(open(), "1");
    const std::string waiting = server_.either(
        "SELECT count(*) FROM pg_locks WHERE NOT granted",
        "SELECT count(*) FROM information_schema.processlist WHERE info LIKE '%marks%' AND id <> CONNECTION_ID()");
    for (const bool commits : {false, true}) {
        const auto transaction = server_.session();
        transaction->run("BEGIN");
        transaction->run(complete_all);
        auto mark = std::async(std::launch::async, [&] { return mark_of(call); });
        EXPECT_TRUE(eventually([&] { return server_.session()->run(waiting) != "0"; }));
        transaction->run(commits ? "COMMIT" : "ROLLBACK");
        EXPECT_EQ(mark.get(), commits ? NEBIS_COMPLETION_MARK : NEBIS_NO_MARK);
    }
}

TEST_P(CWriteMarks, a_mark_that_could_not_be_read_decides_for_the_retry) {
    nebis_operation* const pay = open();
    const Call call = begin_marking(pay, "1");
    server_.session()->run("UPDATE marks SET version = version + 1");
    nebis_mark mark = NEBIS_NO_MARK;
    EXPECT_EQ(nebis_read_mark(call.get(), &mark), NEBIS_UNAVAILABLE);
    server_.session()->run("UPDATE marks SET version = version - 1");
    finish(call, result("no reply to COMMIT", NEBIS_UNKNOWN));
    EXPECT_TRUE(runs(begin_marking(pay, "1")));
}

INSTANTIATE_TEST_SUITE_P(Stores, CWriteMarks, testing::Values("postgres", "mariadb"),
                         [](const auto& store) { return store.param; });

TEST(CWriteMarksInMemory, a_store_without_a_mark_holds_every_crash) {
    const Program program;
    nebis_operation* const pay = program.add();
    const Call dead = begin_marking(pay, "1");
    must(nebis_mark_write(dead.get()));
    must(nebis_simulate_crash(dead.get()));
    EXPECT_EQ(answer(begin_marking(pay, "1")).outcome, NEBIS_OUTCOME_UNKNOWN);
}

TEST(CResultFlags, a_failure_can_ignore_the_retryable_list) {
    const Program program;
    nebis_operation* const pay = program.add({"retryable-exceptions=Locked"});
    const std::array<const char*, 2> types{"Locked", nullptr};
    nebis_result locked = result("locked", NEBIS_UNLISTED);
    locked.exception_types = types.data();
    finish(begin(pay, "1"), locked);
    EXPECT_EQ(inspect(pay, "1")->status, NEBIS_RECORD_FAIL);
    locked.flags = NEBIS_IGNORE_RETRYABLE_LIST;
    finish(begin(pay, "1"), locked);
    EXPECT_EQ(inspect(pay, "1")->status, NEBIS_RECORD_UNKNOWN);
}

}  // namespace
}  // namespace nebis::test::c
