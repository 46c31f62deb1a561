// SPDX-License-Identifier: Apache-2.0
// Inspecting and settling records, and resolvers.
#include "program.hpp"

#include <array>

namespace nebis::test::c {
namespace {

using testing::HasSubstr;

void leave_unknown(nebis_operation* operation, std::string_view key) {
    finish(begin(operation, key), result("timed out", NEBIS_UNKNOWN));
}

nebis_status settle(const Record& record, const nebis_result& with, const char* reason = "checked with the bank") {
    return nebis_settle(record.get(), &with, reason);
}

TEST(CRecord, shows_the_status_version_and_response) {
    const Program program;
    auto* const pay = program.add();
    EXPECT_EQ(inspect(pay, "1"), nullptr);
    const Call call = begin(pay, "1");
    EXPECT_EQ(inspect(pay, "1")->status, NEBIS_RECORD_PROCESSING);
    finish(call, result("paid"));
    const Record record = inspect(pay, "1");
    EXPECT_EQ(record->status, NEBIS_RECORD_SUCCESS);
    EXPECT_EQ(record->version, nebis_get_attempt(call.get())->fencing_token);
    EXPECT_EQ(record->attempts, 1U);
    EXPECT_EQ(record->id.size, 16U);
    EXPECT_GT(record->expire_time, record->create_time);
    EXPECT_EQ(text(record->response.body), "paid");
    EXPECT_THAT(error_of([&] { inspect(pay, ""); }), HasSubstr("no idempotency key"));
}

TEST(CRecord, each_settled_outcome_answers_the_retry) {
    const Program program;
    auto* const pay = program.add();
    for (const char* key : {"done", "refused", "lost"}) leave_unknown(pay, key);
    must(settle(inspect(pay, "done"), result("paid")));
    EXPECT_EQ(text(answer(begin(pay, "done")).response.body), "paid");

    const std::array<const char*, 2> types{"shop.NoFunds", nullptr};
    nebis_result refusal = result("no funds", NEBIS_REJECTED);
    refusal.exception_types = types.data();
    must(settle(inspect(pay, "refused"), refusal));
    const Call refused = begin(pay, "refused");
    EXPECT_EQ(answer(refused).response.status, 422);
    EXPECT_EQ(text(answer(refused).refusal_type), "shop.NoFunds");

    must(settle(inspect(pay, "lost"), result("", NEBIS_NOT_EXECUTED)));
    EXPECT_TRUE(runs(begin(pay, "lost")));
}

TEST(CRecord, is_not_settled_after_its_status_or_version_has_changed) {
    const Program program;
    auto* const pay = program.add();
    const Call call = begin(pay, "1");
    const Record running = inspect(pay, "1");
    finish(call, result("timed out", NEBIS_UNKNOWN));
    const Record unknown = inspect(pay, "1");
    ASSERT_EQ(running->version, unknown->version);
    EXPECT_EQ(settle(running, result("paid")), NEBIS_INVALID);
    EXPECT_STREQ(nebis_last_error_code(), "not-unknown");

    must(settle(unknown, result("", NEBIS_NOT_EXECUTED)));
    EXPECT_EQ(settle(unknown, result("paid")), NEBIS_STALE);  // the same version, but FAIL
    leave_unknown(pay, "1");
    EXPECT_EQ(settle(unknown, result("paid")), NEBIS_STALE);  // UNKNOWN again, but a later attempt
    EXPECT_EQ(inspect(pay, "1")->status, NEBIS_RECORD_UNKNOWN);
}

TEST(CRecord, bad_input_settles_nothing) {
    const Program program;
    auto* const pay = program.add({"max-response-bytes=8"});
    leave_unknown(pay, "1");
    const Record record = inspect(pay, "1");
    EXPECT_EQ(settle(record, result("paid"), " "), NEBIS_INVALID);
    EXPECT_EQ(settle(record, result("paid"), nullptr), NEBIS_MISUSE);
    EXPECT_EQ(settle(record, result("", NEBIS_UNKNOWN)), NEBIS_MISUSE);
    EXPECT_EQ(settle(record, result("more than eight bytes")), NEBIS_INVALID);
    EXPECT_THAT(nebis_last_error(), HasSubstr("max-response-bytes"));
    EXPECT_EQ(inspect(pay, "1")->status, NEBIS_RECORD_UNKNOWN);
}

/// Knows the key "paid", and that "lost" never arrived.
struct Ledger {
    static void resolve(void* context, const nebis_question* question, nebis_resolution* resolution) {
        const std::string key = text(question->key);
        ++static_cast<Ledger*>(context)->questions;
        EXPECT_EQ(text(question->operation), "pay");
        EXPECT_EQ(text(question->request->key), key);
        EXPECT_EQ(question->request->header_count, 0U);
        EXPECT_GT(question->timeout_millis, 0);
        if (key != "paid" && key != "lost") return;
        const nebis_header cookie{bytes("Set-Cookie"), bytes("session=1")};
        nebis_result found = result("", key == "paid" ? NEBIS_DONE : NEBIS_NOT_EXECUTED);
        found.response = {200, &cookie, 1, bytes("receipt")};
        EXPECT_EQ(nebis_resolve(resolution, &found), NEBIS_OK);
    }

    nebis_operation* add_to(const Program& program) {
        const std::array<const char*, 3> settings{"own-key=the order's number", "on-unknown=ask", nullptr};
        nebis_operation* operation = nullptr;
        must(nebis_register_with_resolver(program.get(), "pay", settings.data(), resolve, this, &operation));
        return operation;
    }

    int questions = 0;
};

TEST(CResolver, decides_unknown_records_when_a_duplicate_arrives) {
    Ledger ledger;
    const Program program("budget-millis: 9000");
    auto* const pay = ledger.add_to(program);
    for (const char* key : {"paid", "lost", "unclear"}) leave_unknown(pay, key);
    const Call paid = begin(pay, "paid");
    EXPECT_EQ(text(answer(paid).response.body), "receipt");
    EXPECT_EQ(answer(paid).response.header_count, 0U);
    EXPECT_EQ(inspect(pay, "paid")->status, NEBIS_RECORD_SUCCESS);
    EXPECT_TRUE(runs(begin(pay, "lost")));
    EXPECT_EQ(answer(begin(pay, "unclear")).outcome, NEBIS_OUTCOME_UNKNOWN);
    EXPECT_EQ(ledger.questions, 3);
}

TEST(CResolver, decides_whether_a_500_had_an_effect) {
    Ledger ledger;
    const Program program("budget-millis: 9000");
    auto* const pay = ledger.add_to(program);
    nebis_result failed = result("error");
    failed.response.status = 500;
    failed.flags = NEBIS_HTTP_RULES;
    for (const char* key : {"paid", "lost"}) {
        const Call call = begin(pay, key);
        finish(call, failed);
        EXPECT_EQ(http_response(call).status, 503);
    }
    EXPECT_EQ(text(answer(begin(pay, "paid")).response.body), "receipt");
    EXPECT_TRUE(runs(begin(pay, "lost")));
}

TEST(CResolver, an_operation_keeps_its_resolver) {
    Ledger ledger, other;
    const Program program;
    EXPECT_EQ(ledger.add_to(program), ledger.add_to(program));
    EXPECT_THAT(error_of([&] { other.add_to(program); }), HasSubstr("another resolver"));
}

}  // namespace
}  // namespace nebis::test::c
