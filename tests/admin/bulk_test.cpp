// SPDX-License-Identifier: Apache-2.0
#include "bulk_fixture.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace nebis::bulk {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;

TEST_F(BulkTest, ReadsFilesAsSpreadsheetsAndBanksSaveThem) {
    lose({"SO-1"});
    const auto utf16 = [](std::u16string_view text) {
        return std::string(reinterpret_cast<const char*>(text.data()), 2 * text.size());
    };
    const std::pair<std::string, std::string> files[] = {
        {"\xEF\xBB\xBFref;note\r\nSO-1;12,50\r\n", "12,50"},
        {"Statement, May;;\n;;\nAccount;7;\nref;Note;x\n\nSO-1;a;b\n", "a"},
        {"Kontoauszug;DE02120300000000202051;05.01.2027\nref;note;Betrag\nSO-1;a;12,50\n", "a"},
        {"Statement,2027-01-05\nAccount,GB29NWBK6016\nref,note\nSO-1,a\n", "a"},
        {"sep=|\nref|note\nSO-1|a,b;c", "a,b;c"},
        {"ref,note\rSO-1,\"a \"\"b\"\",\nc\"\r", "a \"b\",\nc"},
        {"ref, note\n=\"SO-1\", \"Acme\" Ltd\n", "\"Acme\" Ltd"},
        {"ref\t,note\t\n`SO-1\t,`007\t\n", "007"},
        {"\xB6\xA9\xB5\xA5,note\nSO-1,\xB3\xC9\xB9\xA6\n", "成功"},
        {"ref;note\nSO-1;M\xFCller\n", "Müller"},
        {"ref,note\nSO-1,\xB3\xC9\xB9\xA6\n", "成功"},
        {"ref,note\nSO-1,\xCD\xF5\x86\xB4\n", "王喆"},
        {"ref,note\nSO-1,T\xD0\xF4\n", "T恤"},
        {"ref;note\nSO-1;Gr\366\337e\n", "Größe"},
        {"ref;note\nSO-1;O\222Brien\n", "O’Brien"},
        {"ref;note\nSO-1;\x8Akoda \x80 5\n", "Škoda € 5"},
        {utf16(u"\uFEFFref\tnote\r\nSO-1\t成功\r\n"), "成功"},
        {utf16(u"ref\tnote\nSO-1\u00A0\tü\n"), "ü"},
    };
    for (const auto& [csv, note] : files) {
        const auto planned = plan(admin_, paid(csv, "{{note}}"));
        ASSERT_TRUE(planned) << csv << planned.error().text();
        ASSERT_EQ(planned->examples.size(), 1U) << to_json(*planned);
        EXPECT_EQ(planned->examples.front().response.body, note);
        EXPECT_EQ(planned->rows.size(), 1U) << csv;
    }
    EXPECT_EQ(codes(paid("SO-1\nSO-2\n")), "1:happened 2:no-record");
    EXPECT_EQ(codes(paid("SO-1,7,paid\nother,none,paid\nSO-3,8,paid\n")), "1:happened 2:no-record 3:no-record");
}

TEST_F(BulkTest, ReadsShiftJisOnlyIfItIsNamed) {
    lose({"SO-1"});
    const std::pair<std::string, std::string> notes[] = {
        {"\x90\xAC\x8C\xF7", "成功"}, {"\x8B\xE0\x8A\x7A", "金額"}, {"\x83\x65\x83\x58\x83\x67", "テスト"}};
    for (const auto& [bytes, note] : notes) {
        auto request = paid("ref,note\nSO-1," + bytes + "\n", "{{note}}");
        EXPECT_THAT(codes(request), HasSubstr("encoding is unclear"));
        request.file->encoding = "SHIFT_JIS";
        EXPECT_EQ(plan(admin_, request).value().examples.at(0).response.body, note);
    }
}

TEST_F(BulkTest, ExplainsFilesThatItCannotUse) {
    lose({"SO-1", "SO-2", "7"});
    EXPECT_THAT(codes(paid("\n;;\n")), HasSubstr("empty"));
    EXPECT_THAT(codes(paid("PK\x03\x04")), HasSubstr("damaged or incomplete"));
    EXPECT_THAT(codes(paid(" <html><body><table>")), HasSubstr("this is a web page"));
    EXPECT_THAT(codes(paid("order,n\nSO-1,\"a\nSO-2,\"b\"\n")), HasSubstr("line 2 is not closed"));
    EXPECT_THAT(codes(paid("\xEF\xBB\xBForder\nSO-1\n\xFF")), HasSubstr("line 3 is not UTF-8"));
    EXPECT_THAT(codes(paid("new,old\nSO-1,SO-2\n")), HasSubstr("'order=new' or 'order=old'"));
    EXPECT_THAT(codes(paid("row,name\n7,tea\n")), HasSubstr("say what to match"));
    EXPECT_THAT(codes(paid("order\nSO-1\n", "{{charg}}")), HasSubstr("'charg', which is no column"));
    EXPECT_THAT(codes(paid("order\nSO-1\n", "{order: {{order}}}")), HasSubstr("not valid JSON"));
    EXPECT_EQ(codes(paid("order,sum\nx,1\ny,1\nz,1\nSO-1,1,50\nSO-2")),
              "2:no-record 3:no-record 4:no-record 5:bad-row 6:bad-row");
}

TEST_F(BulkTest, RefusesOneOutcomeForRowsWhoseStatusesDiffer) {
    lose({"SO-1", "SO-2"});
    EXPECT_THAT(codes(paid("order,Status\nSO-1,OK\nSO-2,FAILED\n")), HasSubstr("'FAILED' and 'OK'"));
    EXPECT_THAT(codes(paid("order,State\nSO-1,FAILED\nSO-8,OK\n")), HasSubstr("'FAILED' and 'OK'"));
    EXPECT_THAT(codes(paid("order,State\nSO-1,OK\nSO-2,\n")), HasSubstr("cannot fit all rows"));
    EXPECT_EQ(codes(paid("order,State\nSO-1,OK\nSO-2,ok\nTotal,\n")), "2:happened 3:happened 4:no-record");
}

TEST_F(BulkTest, NeverGuessesAnAlteredNumber) {
    lose({"202601310000123456", "202601310000123000", "00042", "1234567"});
    EXPECT_EQ(codes(paid("order;n\n2,02601E+17;1\n202601310000123000;1\n42;1\n1.234.567;1\n")),
              "2:altered-value 3:altered-value 4:altered-value 5:altered-value");
    EXPECT_EQ(codes(paid("order\n202601310000123456\n202601310000123000\n202601310000123457\n00042\n")),
              "2:happened 3:happened 4:no-record 5:happened");
}

TEST_F(BulkTest, NeverChoosesBetweenRecords) {
    lose({"SO-1", "SO-2"});
    pay("SO-1", 0, "bob");
    pay("SO-2", 201, "bob");
    Request request = paid("order,user\nSO-1,bob\nSO-2,bob\n", "for {{caller}}");
    EXPECT_EQ(codes(request), "2:ambiguous 3:ambiguous");
    request.file->match = {"order", "caller=user"};
    EXPECT_EQ(plan(admin_, request).value().not_in_file, 2U);
    EXPECT_EQ(perform(request).done, 1U);
    EXPECT_EQ(pay("SO-1", 201, "bob").response.body, "for bob");
    EXPECT_EQ(pay("SO-1").outcome, nebis::Outcome::outcome_unknown);
}

TEST_F(BulkTest, LeavesARecordAloneIfItsRowsDisagree) {
    lose({"A1", "B1", "C1"});
    pay("D1");
    const File file{
        .bytes =
            "order,outcome\nA1,paid\nA1,Did not happen\nB1,paid\nB1,refunded\nC1,skip\nC1,paid\nC1,paid\nD1,refused",
        .outcomes = {{"PAID", Outcome::happened}}};
    EXPECT_EQ(codes({.file = file}),
              "2:conflict 3:conflict 4:conflict 5:bad-outcome 6:skipped 7:happened 8:repeated-row 9:conflict");
    EXPECT_EQ(codes(paid("order,outcome\nA1,refused")), "2:bad-outcome");
}

TEST_F(BulkTest, CellsStayValuesInAResponse) {
    lose({"SO-1"});
    const auto body = [&](const std::string& cell, const std::string& pattern) {
        const Plan planned = plan(admin_, paid("order;v\nSO-1;" + cell, pattern)).value();
        return planned.examples.empty() ? planned.rows.at(0).code : planned.examples.front().response.body;
    };
    EXPECT_EQ(body(R"(a","b":"{{key}}\)", R"({"v":"{{v}}"})"), R"({"v":"a\",\"b\":\"{{key}}\\"})");
    EXPECT_EQ(body("<&", "<v>{{ v }}</v>"), "<v>&#60;&#38;</v>");
    for (const char* number : {"1234.50", "1234,50", "1.234,50", "1,234.50", "1 234,50"})
        EXPECT_EQ(body(number, R"({"v":{{v}}})"), R"({"v":1234.50})");
    for (const char* unclear : {"1,234", "1.234", "1,2,3", "007", "1.2E+17", "202601310000123000", "1,\"b\":2", ""})
        EXPECT_EQ(body(unclear, "[{{v}}]"), "bad-response") << unclear;
    Request request = paid("order,v\nSO-1,\"a\nSet-Cookie: b\"\n");
    request.response.headers = {{"Location", "{{v}}"}};
    EXPECT_EQ(codes(request), "2:bad-response");
}

TEST_F(BulkTest, AStoppedPurgeContinuesWithoutTheRetries) {
    for (int i = 0; i < 1'250; ++i) pay("SO-" + std::to_string(i), 500);
    Request request{.verb = Verb::purge, .filter = RecordFilter{.operation = "pay"}};
    const Plan first = plan(admin_, request).value();
    std::stop_source stop;
    const Summary stopped = perform(first, {[&](std::size_t done, std::size_t) {
                                                if (done == 1'200) stop.request_stop();
                                            },
                                            stop.get_token()});
    EXPECT_TRUE(stopped.stopped);
    EXPECT_EQ(stopped.remaining, 50U);
    const auto retry_all = [&] {
        int runs = 0;
        for (int i = 0; i < 1'250; ++i) runs += pay("SO-" + std::to_string(i)).handler_ran ? 1 : 0;
        return runs;
    };
    EXPECT_EQ(retry_all(), 1'200);
    EXPECT_EQ(perform(request).done, 50U);
    EXPECT_EQ(retry_all(), 50);
    request.filter->contains = "SO-111";  // few records and a long audit log
    EXPECT_EQ(plan(admin_, request).value().problems, 11U);
    EXPECT_EQ(perform(first).stale, 1'250U);
    EXPECT_EQ(retry_all(), 0);
}

TEST_F(BulkTest, ARepeatedFileDoesNotFreeTheNextAttempt) {
    lose({"SO-1"});
    Request request{.file = File{"SO-1"}, .outcome = Outcome::did_not_happen};
    EXPECT_EQ(perform(request).done, 1U);
    lose({"SO-1"});
    EXPECT_EQ(codes(request), "1:handled-before");
    request.again = true;
    EXPECT_EQ(codes(request), "1:did-not-happen");
}

TEST_F(BulkTest, APurgeDoesNotUndoASettlement) {
    lose({"SO-1"});
    const RecordView seen = admin_.list({}).value().records.at(0);
    const Request by_id{.verb = Verb::purge, .selection = {{seen.id, seen.record.version, seen.record.status}}};
    const Request by_file{.verb = Verb::purge, .file = File{seen.id}};
    EXPECT_EQ(codes(by_file), "1:open");
    EXPECT_EQ(codes(by_id), "0:open");
    const Plan earlier =
        plan(admin_, {.verb = Verb::purge, .filter = RecordFilter{.statuses = {RecordStatus::unknown}}}).value();
    perform(paid("SO-1", "paid"));
    EXPECT_EQ(perform(earlier).stale, 1U);
    EXPECT_EQ(codes(by_id), "0:stale");
    EXPECT_EQ(codes(by_file), "1:handled-before");
    EXPECT_THAT(codes({.verb = Verb::purge, .filter = RecordFilter{}}), HasSubstr("every record"));
    EXPECT_EQ(pay("SO-1").response.body, "paid");
}

TEST_F(BulkTest, TheDigestCoversRecordsAndResponses) {
    lose({"SO-1", "SO-2"});
    const auto digest = [&](const char* csv, const char* body) { return plan(admin_, paid(csv, body)).value().digest; };
    EXPECT_EQ(digest("SO-1\nSO-2", "a"), digest("SO-2\nSO-1", "a"));
    EXPECT_NE(digest("SO-1", "a"), digest("SO-2", "a"));
    EXPECT_NE(digest("SO-1", "a"), digest("SO-1", "b"));
}

TEST_F(BulkTest, AsksAboutMoreRecordsThanOneRoundTakes) {
    struct Ledger final : OutcomeResolver {
        Resolution resolve(const Record& record, Deadline) override {
            return record.trace_id.find("bob") != std::string::npos
                       ? Resolution{}
                       : Resolution{Resolution::Kind::happened, {200, {}, "paid", false}};
        }
    };
    lose({"SO-1"});
    operation_ = engine_
                     .operation({.operation = "refund",
                                 .key = header("Idempotency-Key"),
                                 .on_unknown = OnUnknown::ask,
                                 .outcome_resolver = std::make_shared<Ledger>()})
                     .value();
    for (int i = 0; i < 1'100; ++i) pay("SO-" + std::to_string(i), 0, i == 0 ? "bob" : "alice");
    const Plan planned = plan(admin_, {.verb = Verb::ask, .filter = RecordFilter{}}).value();
    EXPECT_EQ(planned.problems, 1U);
    const Summary summary = perform(planned);
    EXPECT_EQ(summary.done, 1'099U);
    EXPECT_EQ(summary.undecided, 1U);
    EXPECT_EQ(admin_.list({.statuses = {RecordStatus::unknown}}).value().records.size(), 2U);
}

}  // namespace
}  // namespace nebis::bulk
