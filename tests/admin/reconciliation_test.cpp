// SPDX-License-Identifier: Apache-2.0
#include "bulk_fixture.hpp"

#include <gmock/gmock.h>

#include <rapidcheck.h>

#include <algorithm>

namespace nebis::bulk {
namespace {

using ::testing::Contains;
using ::testing::HasSubstr;

class Reconciling : public BulkTest {
protected:
    void lose_three() {
        pay("SO-1001", 0, "alice", R"(,"amount":49.99)");
        pay("SO-1002", 0, "alice", R"(,"amount":12.50)");
        pay("SO-1003", 0, "alice", R"(,"amount":3000)");
    }
    // These tests are about finding an order in a file, so the operator vouches for the file's time.
    static Request statement(std::string csv, std::vector<std::string> match = {"order=Reference"}) {
        Request request = freeing({std::move(csv), std::move(match)});
        request.outcome = Outcome::happened;
        request.response = {"201", "paid"};
        request.complete = true;
        return request;
    }
    static Request with_states(std::string csv, std::vector<std::string> match = {"order=Reference"}) {
        Request request =
            freeing({std::move(csv),
                     std::move(match),
                     "State",
                     {{"PAID", Outcome::happened}, {"PENDING", Outcome::skip}, {"VOID", Outcome::did_not_happen}}});
        request.complete = true;
        return request;
    }
    const std::vector<std::string> with_sum_{"order=Reference", "amount=Sum"};
};

TEST_F(Reconciling, FreesOnlyWhatTheFileDoesNotMention) {
    lose_three();
    const Request request = with_states("Reference;State\nSO-1001;PAID\nSO-1002;PENDING\n");
    EXPECT_EQ(groups(request), "SO-1001 | SO-1002:skipped | SO-1003");
    const Plan planned = plan(admin_, request).value();
    EXPECT_EQ(std::tuple(planned.count, planned.to_free, planned.problems), std::tuple(1U, 1U, 0U));
    EXPECT_EQ(perform(planned).done, 2U);
    EXPECT_EQ(pay("SO-1002", 201, "alice", R"(,"amount":12.50)").outcome, nebis::Outcome::outcome_unknown);
    EXPECT_TRUE(pay("SO-1003", 0, "alice", R"(,"amount":3000)").handler_ran);
    EXPECT_EQ(groups(request), "| SO-1002:skipped SO-1003:handled-before |") << "the file is older than that attempt";
}

TEST_F(Reconciling, FreesNothingUnlessAsked) {
    lose_three();
    Request request = statement("Reference\nSO-1001\n");
    request.free_unmentioned = false;
    EXPECT_EQ(groups(request), "SO-1001 | | SO-1002 SO-1003");
    EXPECT_EQ(perform(request).done, 1U);
}

TEST_F(Reconciling, FindsOrdersAsPayersWriteThem) {
    lose_three();
    for (const char* text : {"Order SO-1002 thank you", "order so 1002", "SO1002", "订单ＳＯ－１００２", "SO\u20131002",
                             "Order 1002", "SO-10 02", "\"SO-10\n02\"", "xSO-10021", "SO-1002/SO-7"})
        EXPECT_EQ(groups(statement("Reference;Sum\nSO-1001;49,99\n" + std::string(text) + ";12,50\n", with_sum_)),
                  "SO-1001 | SO-1002:mentioned | SO-1003")
            << text;
    EXPECT_EQ(groups(statement("Reference\nSO-1001\nso 1002\n")), "SO-1001 | so 1002:altered-value | SO-1003");
    EXPECT_EQ(codes(statement("Reference;Sum\nSO-1001;49,99\nOrder SO-1002 thank you;12,50\n")),
              "2:happened 3:mentioned");
    EXPECT_EQ(groups(statement("Reference;Note\nSO-1001;and SO-1002\n")), "SO-1001 | SO-1002:mentioned | SO-1003");
    EXPECT_EQ(groups(with_states("Reference;State\nSO-1002;VOID\nagain SO-1002;PAID\n")),
              "| SO-1002:conflict | SO-1001 SO-1003");
}

TEST_F(Reconciling, AVoidRowFreesNothingThatAnotherLineMayRepeat) {
    lose_three();
    for (const char* rows : {"SO-1002;12,50;VOID\nSO-1002;12,50;PENDING", "SO-1002;12,50;PENDING\nSO-1002;12,50;VOID",
                             "SO-1002;12,50;VOID\nOrder 1002;12,50;PAID", "SO-1002;12,50;VOID\nxSO-10021;12,50;PAID"})
        EXPECT_EQ(groups(with_states("Reference;Sum;State\nSO-1001;49,99;PAID\n" + std::string(rows), with_sum_)),
                  "SO-1001 | SO-1002:conflict | SO-1003")
            << rows;
    EXPECT_EQ(groups(with_states("Reference;State\nSO-1002;PENDING\nSO-1002;PAID\n")), "SO-1002 | | SO-1001 SO-1003");
}

TEST_F(Reconciling, LooksForAShortOrderNumberWhicheverColumnComesFirst) {
    for (const auto& [order, cents] : {std::pair("10022", "990"), {"10023", "1250"}, {"10024", "730"}})
        pay(order, 0, "alice", R"(,"amount":)" + std::string(cents));
    for (const auto& match :
         {std::vector<std::string>{"order=Reference", "amount=Sum"}, {"amount=Sum", "order=Reference"}}) {
        const Plan planned = plan(admin_, statement("Reference;Sum\n10022;990\n10023;1249\n", match)).value();
        EXPECT_EQ(std::tuple(planned.count, planned.doubtful.size(), planned.to_free), std::tuple(1U, 1U, 1U));
    }
}

TEST_F(Reconciling, DoesNotTakeOneOrderForAnother) {
    lose({"order-1", "order-10", "order-11", "42"});
    EXPECT_EQ(groups(with_states("Reference;Note;State\norder-10;order-10 paid;PAID\norder-11;1427;VOID\n")),
              "order-10 order-11 | | 42 order-1");
    EXPECT_EQ(groups(with_states("Reference;Note;State\norder-1;with order-10;PAID\n")),
              "order-1 | order-10:mentioned | 42 order-11");
}

TEST_F(Reconciling, ComparesAmountsAsNumbers) {
    lose_three();
    for (const auto& match :
         {std::vector<std::string>{"order=Reference", "amount=Sum"}, {"amount=Sum", "order=Reference"}}) {
        EXPECT_EQ(groups(statement("Reference;Sum\nSO-1001;49,99 €\nSO-1002;12,50\nSO-1003;3.000\n", match)),
                  "SO-1001 SO-1002 SO-1003 | |");
        EXPECT_EQ(groups(statement("Reference,Sum\nSO-1001,¥49.99\nSO-1002,12.05\n", match)),
                  "SO-1001 | SO-1002:other-amount | SO-1003");
    }
}

TEST_F(Reconciling, DoubtsDamagedRows) {
    lose_three();
    EXPECT_EQ(groups(statement("Reference,Note\nSO-1001,\"gift box\nSO-1002,tea\nSO-1003,screen 27\"\n")),
              "| SO-1001:bad-row SO-1002:mentioned SO-1003:mentioned |");
    EXPECT_EQ(groups(statement("Reference,Payer,Charge,Note\nSO-1001,Ada,ch_1,\nSO-1002,Acme, Inc,ch_2,\n")),
              "SO-1001 | SO-1002:bad-row | SO-1003");
    EXPECT_EQ(groups(statement("Reference,Payer\nSO-1001,Ada,\nSO-1002,Acme,\n")), "SO-1001 SO-1002 | | SO-1003");
}

TEST_F(Reconciling, DoubtsWhatItCannotLookFor) {
    lose({"SO-1001", "202601310000123456", "--"});
    const Plan planned = plan(admin_, statement("Reference;Sum\nSO-1001;1\n2,02601E+17;1\n")).value();
    EXPECT_EQ(planned.to_free, 0U);
    EXPECT_THAT(planned.doubtful, Contains(::testing::Field(&Row::code, "no-value")));
}

TEST_F(Reconciling, RefusesToFreeWithAnUnrelatedFile) {
    lose_three();
    EXPECT_EQ(groups(statement("Reference\nSO-2077\n")),
              "| SO-1001:unexplained-row SO-1002:unexplained-row SO-1003:unexplained-row |");
    operation_ = engine_.operation({.operation = "ship", .key = header("Idempotency-Key")}).value();
    lose({"SO-1004"});
    Request request = statement("Reference\nSO-1001\n");
    EXPECT_THAT(groups(request), HasSubstr("both 'pay' and 'ship'"));
    request.filter->operation = "pay";
    EXPECT_EQ(groups(request), "SO-1001 | | SO-1002 SO-1003");
}

TEST_F(Reconciling, DetectsOnlyAColumnThatIdentifiesRequests) {
    lose_three();
    EXPECT_THAT(codes(paid("Reference,Amount,Charge\nSO-2077,49.99,ch_77\n")), HasSubstr("'order=COLUMN'"));
    EXPECT_EQ(codes(paid("Reference,Amount,Charge\nSO-1001,49.99,ch_77\n")), "2:happened");
    pay("SO-1004", 0, "alice", R"(,"customer":"C-17")");
    EXPECT_THAT(codes(paid("Reference,Customer\nSO-2077,C-17\n")), HasSubstr("say what to match"));
}

TEST_F(Reconciling, AColumnHasOneNumberFormat) {
    lose_three();
    const auto first_sum = [&](const std::string& cells) {
        const Plan planned = plan(admin_, paid("Reference,Sum\nSO-1001,\"3.000\"\n" + cells, "[{{Sum}}]")).value();
        return planned.rows.at(0).code == "happened" ? planned.examples.at(0).response.body : planned.rows.at(0).code;
    };
    EXPECT_EQ(first_sum("SO-1002,\"1.488,69\""), "[3000]");
    EXPECT_EQ(first_sum("SO-1002,\"$1,488.69\""), "[3.000]");
    EXPECT_EQ(first_sum("SO-1002,\"1.488,69\"\nSO-1003,12.50"), "bad-response");
}

TEST_F(Reconciling, ExplainsStatesAndClosingLines) {
    lose_three();
    EXPECT_THAT(codes(paid("Reference;State\nSO-1001;PAID\nSO-1002;VOID\n", "paid")), HasSubstr("'PAID' and 'VOID'"));
    EXPECT_EQ(plan(admin_, statement("No.,Reference\n1,SO-1001\n2,SO-7\n#Total: 2 rows\n")).value().rows.back().value,
              "#Total: 2 rows");
}

/// One random slip of a person, an export or a transfer.
void damage(std::string& text) {
    const std::size_t at = *rc::gen::resize(100, rc::gen::inRange<std::size_t>(0, text.size() + 1));
    switch (*rc::gen::resize(100, rc::gen::inRange(0, 5))) {
        case 0: text.erase(at, *rc::gen::inRange<std::size_t>(1, 12)); break;
        case 1:
            text.insert(at, *rc::gen::element<std::string>(";", ",", "\"", "\n", "\r", "\t", "|", "7", "x", " "));
            break;
        case 2: text.erase(std::min(text.size(), text.find_first_of(";\n", at)), 1); break;
        case 3: text.insert(at, text.substr(at / 2, 20)); break;
        default:
            text.insert(std::min(text.size(), text.find(';', at)), *rc::gen::element<std::string>(";\"a", "b\"", "0"));
    }
}

TEST_F(Reconciling, NoDamageFreesAnOrderThatTheFileHas) {
    const std::vector<std::string> orders{"SO-1001", "SO-1002", "SO-1003", "SO-2417", "SO-9000", "202601310000123456"};
    lose(orders);
    std::size_t freed = 0;
    const auto property = [&] {
        std::string text = "Statement\nReference;Note;Sum;State\n";
        for (const std::string& order : orders) {
            const std::string state = *rc::gen::element<std::string>("PAID", "PENDING", "VOID", "?");
            text += *rc::gen::element<std::string>(order + ";tea;12,50;" + state + "\n",
                                                   "OTHER;for " + order + ";7,00;PAID\n", "OTHER;tea;7,00;VOID\n");
        }
        for (int slips = *rc::gen::inRange(0, 10); slips > 0; --slips) damage(text);
        const auto planned = plan(admin_, with_states(text));
        if (!planned) return;
        RC_ASSERT(planned->count + planned->doubtful.size() + planned->to_free == orders.size());
        for (const Row& row : planned->unmentioned) RC_ASSERT(text.find(row.value) == std::string::npos);
        for (const Row& row : planned->doubtful) RC_ASSERT(!row.record_id.empty() && !row.message.empty());
        freed += planned->to_free;
    };
    for (int round = 0; round < 30; ++round) ASSERT_TRUE(rc::check(property));
    EXPECT_GT(freed, 1'000U);
}

}  // namespace
}  // namespace nebis::bulk
