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

}  // namespace
}  // namespace nebis::test::c
