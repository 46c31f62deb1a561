// SPDX-License-Identifier: Apache-2.0
#include "program.hpp"

#include <gmock/gmock.h>

namespace nebis::test::c {
namespace {

Call begin_in(nebis_operation* operation, std::string_view workspace, std::uint64_t flags = 0) {
    const nebis_header header{bytes("X-Workspace-Id"), bytes(workspace)};
    nebis_sender sender{};
    sender.size = sizeof sender;
    sender.headers = &header;
    sender.header_count = 1;
    sender.flags = flags;
    nebis_request request = request_for("order-7");
    request.principal = bytes("ann");
    request.sender = &sender;
    return begin(operation, request);
}

TEST(CSenders, another_account_gets_neither_a_response_nor_a_refusal_nor_a_success) {
    nebis_result too_large = result("");
    too_large.not_stored = 1;
    for (const nebis_result& ending : {result("paid"), result("no stock", NEBIS_REJECTED), too_large}) {
        const Program program("local-cache-millis: 0");
        nebis_operation* const pay = program.add();
        const Call first = begin_in(pay, "north");
        finish(first, ending);
        EXPECT_THAT(header_names(answer(first).response), testing::IsEmpty());

        const Call other = begin_in(pay, "south");
        EXPECT_EQ(answer(other).outcome, NEBIS_OUTCOME_REFUSED);
        EXPECT_EQ(text(answer(other).problem), "other-credential");
        EXPECT_EQ(text(answer(other).response.body), "");
        const nebis_response* document = nullptr;
        must(nebis_http_response(other.get(), &document));
        EXPECT_EQ(document->status, 409);

        const Call again = begin_in(pay, "north");
        EXPECT_EQ(answer(again).outcome, NEBIS_OUTCOME_REPLAYED);
        EXPECT_THAT(header_names(answer(again).response), testing::IsEmpty());
    }
}

TEST(CSenders, an_unknown_flag_is_refused) {
    const Program program;
    EXPECT_THAT(error_of([&] { begin_in(program.add(), "north", 64); }), testing::HasSubstr("request.sender"));
}

TEST(CRules, make_problem_documents) {
    const nebis_response* document = nullptr;
    must(nebis_http_problem("unavailable", bytes("Back \"soon\"."), 1500, &document));
    EXPECT_EQ(document->status, 503);
    EXPECT_EQ(text(document->body), R"({"type":"urn:nebis:problem:unavailable","title":"Store unavailable",)"
                                    R"("status":503,"detail":"Back \"soon\"."})");
    EXPECT_THAT(header_names(*document), testing::ElementsAre("Content-Type", "Cache-Control", "Retry-After"));
    EXPECT_EQ(text(document->headers[2].value), "2");
    nebis_free_problem(document);
    EXPECT_EQ(nebis_http_problem("no-such-type", {}, 0, &document), NEBIS_MISUSE);
    EXPECT_EQ(document, nullptr);
}

TEST(CRules, read_every_spelling_of_the_defaults) {
    for (const char* spelling : {"0.3", "0.3.0", "v0.3", "\"0.3\"", " 0.30"})
        EXPECT_EQ(nebis_parse_defaults(bytes(spelling)), NEBIS_DEFAULTS_0_3) << spelling;
    EXPECT_EQ(nebis_parse_defaults(bytes("0.2")), NEBIS_DEFAULTS_0_2);
    EXPECT_EQ(nebis_parse_defaults(bytes("0.4")), NEBIS_DEFAULTS_0_4);
    EXPECT_EQ(nebis_parse_defaults(bytes("0.5")), NEBIS_DEFAULTS_0_5);
    EXPECT_EQ(nebis_parse_defaults(bytes("0.6")), NEBIS_DEFAULTS_0_6);
    EXPECT_EQ(nebis_parse_defaults(bytes("latest")), NEBIS_DEFAULTS_INVALID);
}

TEST(CRules, an_unenforced_rule_counts_every_case_and_limits_its_log_lines) {
    using testing::HasSubstr;
    const Program program("defaults: '0.2'");
    auto* const pay = program.add();
    must(nebis_report_unenforced_rule(pay, "scopes_business_keys", {}));
    for (int i = 0; i < 1000; ++i) must(nebis_report_unenforced_rule(pay, "requires_effects", bytes("pay()")));
    must(nebis_report_unenforced_rule(pay, "refuses_shared_operation", bytes("the last case")));

    char* given = nullptr;
    std::vector<std::string> lines;
    for (std::string line; line.find("the last case") == std::string::npos; line = taken(given)) {
        if (line.find(R"("rule":)") != std::string::npos) lines.push_back(line);
        must(nebis_next_log(program.get(), 60'000, &given));
    }
    EXPECT_GE(lines.size(), 100U);
    EXPECT_LT(lines.size(), 1000U);
    for (const char* part :
         {R"("level":"warn")", R"("operation":"pay")", R"("rule":"requires_effects")", "pay()", "defaults: 0.4"})
        EXPECT_THAT(lines, testing::Each(HasSubstr(part)));
    must(nebis_metrics(program.get(), &given));
    const std::string metrics = taken(given);
    EXPECT_THAT(metrics, HasSubstr(R"(nebis_unenforced_total{operation="pay",rule="requires_effects"} 1000)"));
    EXPECT_THAT(metrics, HasSubstr(R"(nebis_unenforced_total{operation="pay",rule="scopes_business_keys"} 1)"));
}

TEST(CRules, a_report_needs_an_operation_and_a_known_rule) {
    const Program program;
    auto* const pay = program.add({"defaults=0.5"});
    EXPECT_EQ(nebis_report_unenforced_rule(pay, "no_such_rule", {}), NEBIS_MISUSE);
    EXPECT_EQ(nebis_report_unenforced_rule(pay, nullptr, {}), NEBIS_MISUSE);
    EXPECT_EQ(nebis_report_unenforced_rule(nullptr, "requires_effects", {}), NEBIS_MISUSE);
}

}  // namespace
}  // namespace nebis::test::c
