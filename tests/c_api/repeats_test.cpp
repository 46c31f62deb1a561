// SPDX-License-Identifier: Apache-2.0
#include "program.hpp"

namespace nebis::test::c {
namespace {

bool is_repeat(nebis_operation* operation, std::string_view key, std::string_view body = "{}") {
    const nebis_request request = request_for(key, body);
    int repeat = 0;
    must(nebis_is_repeat(operation, &request, &repeat));
    return repeat != 0;
}

std::uint64_t series_of(nebis_operation* operation, std::string_view key, std::string_view user) {
    nebis_request request = request_for(key);
    request.principal = bytes(user);
    std::uint64_t series = 0;
    must(nebis_note_request(operation, &request, &series));
    return series;
}

TEST(CRepeats, only_the_same_request_with_an_answering_record_is_a_repeat) {
    const Program program;
    nebis_operation* const pay = program.add();
    EXPECT_FALSE(is_repeat(pay, "1"));
    const Call call = begin(pay, "1");
    EXPECT_TRUE(is_repeat(pay, "1"));
    finish(call, result("paid"));
    EXPECT_TRUE(is_repeat(pay, "1"));
    EXPECT_FALSE(is_repeat(pay, "1", R"({"cents":1})"));
    finish(begin(pay, "2"), result("closed", NEBIS_NOT_EXECUTED));
    EXPECT_FALSE(is_repeat(pay, "2"));
}

TEST(CRepeats, a_series_ends_when_its_caller_sends_something_else) {
    const Program program;
    nebis_operation* const disable = program.add({}, "disable");
    nebis_operation* const enable = program.add({}, "enable");
    const std::uint64_t first = series_of(disable, "7", "ann");
    series_of(enable, "7", "bob");
    EXPECT_EQ(series_of(disable, "7", "ann"), first);
    series_of(enable, "7", "ann");
    const std::uint64_t later = series_of(disable, "7", "ann");
    EXPECT_NE(later, first);
    EXPECT_EQ(series_of(disable, "7", "ann"), later);
}

TEST(CLogins, a_section_without_a_login_is_refused) {
    const Program program;
    for (const char* section : {"datasources.primary", "datasources.other", "lock", ""})
        EXPECT_EQ(nebis_set_login(program.get(), section, "app", "secret"), NEBIS_MISUSE) << section;
}

TEST(CRepeats, clearing_frees_every_key_of_one_operation) {
    const Program program;
    nebis_operation* const pay = program.add();
    nebis_operation* const refund = program.add({}, "refund");
    constexpr int more_than_one_page = 150;
    for (int i = 0; i < more_than_one_page; ++i) finish(begin(pay, std::to_string(i)), result("paid"));
    finish(begin(pay, "lost"), result("no reply", NEBIS_UNKNOWN));
    finish(begin(refund, "1"), result("refunded"));
    must(nebis_clear_records(pay));
    for (int i = 0; i < more_than_one_page; ++i) EXPECT_TRUE(runs(begin(pay, std::to_string(i)))) << i;
    EXPECT_TRUE(runs(begin(pay, "lost")));
    EXPECT_FALSE(runs(begin(refund, "1")));
}

}  // namespace
}  // namespace nebis::test::c
