// SPDX-License-Identifier: Apache-2.0
// The three conditions under which a statement frees a record that it does not mention.
#include "bulk_fixture.hpp"

#include <gmock/gmock.h>

#include <rapidcheck.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <map>
#include <random>
#include <thread>

namespace nebis::bulk {
namespace {

using ::testing::HasSubstr;
using namespace std::chrono_literals;

class Balancing : public BulkTest {
protected:
    static StoreMillis now() {
        const auto time = std::chrono::system_clock::now().time_since_epoch();
        return std::chrono::duration_cast<std::chrono::milliseconds>(time).count();
    }
    /// Returns a time that is later than all that has happened.
    static StoreMillis tick() {
        const StoreMillis before = now();
        while (now() <= before + 1) std::this_thread::sleep_for(200us);
        return now();
    }
    /// Each payment is later than the one before. A status of 0 leaves the outcome unknown.
    void send(const std::string& order, const std::string& amount, int status) {
        pay(order, status, "alice", R"(,"amount":)" + amount);
        tick();
    }
    /// Two unknown outcomes between two successful payments.
    void send_four() {
        send("SO-1001", "10.00", 201);
        send("SO-1002", "12.50", 0);
        send("SO-1003", "30.00", 0);
        send("SO-1004", "40.00", 201);
    }
    static Request statement(const std::string& rows) {
        return freeing({"Reference,Amount,State\n" + rows,
                        {"order=Reference", "amount=Amount"},
                        "State",
                        {{"PAID", Outcome::happened}, {"PENDING", Outcome::skip}, {"VOID", Outcome::did_not_happen}}});
    }
    Balance balance(const Request& request) { return plan(admin_, request).value().balance.value(); }
    static std::string text_of(const Balance::Total& total) { return std::to_string(total.count) + " " + total.sum; }

    const std::string known_ = "SO-1001,10.00,PAID\nSO-1004,40.00,PAID\n";
};

TEST_F(Balancing, AFileOfOnlyOpenRecordsFreesNothing) {
    send_four();
    EXPECT_EQ(groups(statement("SO-1002,12.50,PAID\n")), "SO-1002 | SO-1003:missing-payments |");
}

TEST_F(Balancing, ACleanFileFreesDespiteOtherPeoplesPayments) {
    send_four();
    send("SO-1005", "50.00", 402);
    Request request =
        statement(known_ + "SO-1002,12.50,PAID\nINV-7,0.10,PAID\n,0.20,PAID\nINV-8,30.00,VOID\nTotal,62.80,\n");
    request.response.body = "paid";
    EXPECT_EQ(groups(request), "SO-1002 | | SO-1003");
    const Plan planned = plan(admin_, request).value();
    EXPECT_TRUE(planned.warnings.empty() && planned.balance->holds.empty()) << to_json(planned);
    EXPECT_EQ(text_of(planned.balance->matched), "3 62.50");
    EXPECT_EQ(text_of(planned.balance->foreign), "2 0.30");
    EXPECT_EQ(text_of(planned.balance->unpaid), "1 30");
    EXPECT_EQ(text_of(planned.balance->succeeded_listed), "2 50");
    EXPECT_EQ(text_of(planned.balance->unknown_unlisted), "1 30");
}

TEST_F(Balancing, AnUnexplainedRowHoldsTheRecordsThatItCouldPay) {
    send_four();
    for (const char* row :
         {",12.50,PAID", "#N/A,12.50,PENDING", "0,12.5,?", "SO-2001,-12.50,PAID", "SO-1001,12.50,PAID"}) {
        Request request = statement(known_ + row + "\n");
        EXPECT_EQ(groups(request), "| SO-1002:unexplained-row | SO-1003") << row;
        EXPECT_EQ(balance(request).unexplained_rows.at(0).name, "4");
        request.explained = {"9,3-4"};
        EXPECT_EQ(groups(request), "| | SO-1002 SO-1003") << row;
    }
    for (const char* row : {"#N/A,#N/A,PAID", "Acme, Inc,12.50,PAID"})
        EXPECT_EQ(groups(statement(known_ + row + "\n")), "| SO-1002:unexplained-row SO-1003:unexplained-row |") << row;
    EXPECT_EQ(groups(statement(known_ + "SO-1002,12.50,VOID\n,12.50,PAID\n")), "| SO-1002:unexplained-row | SO-1003");
    Request request = statement(known_);
    request.explained = {"SO-7"};
    EXPECT_THAT(groups(request), HasSubstr("'SO-7' cannot be marked as explained"));
}

TEST_F(Balancing, AmountsAfterFeesDoNotSayWhosePaymentARowIs) {
    send_four();
    EXPECT_EQ(groups(statement("SO-1001,9.70,PAID\nSO-1004,38.80,PAID\n,12.12,PAID\n")),
              "| SO-1002:unexplained-row SO-1003:unexplained-row |");
}

TEST_F(Balancing, ARecordExplainsOnePaymentAlsoOutsideTheRange) {
    send("SO-900", "12.50", 201);
    const StoreMillis start = tick();
    send_four();
    Request request = statement("SO-900,12.50,PAID\n" + known_);
    request.filter->from = start;
    EXPECT_EQ(groups(request), "| | SO-1002 SO-1003");
    request.file->bytes += "SO-900,12.5,PAID\n";
    EXPECT_EQ(groups(request), "| SO-1002:unexplained-row | SO-1003");
}

TEST_F(Balancing, ARoundedNumberIsNotTakenForTheOrderThatItEquals) {
    send("1870683915271066311", "5", 0);
    send("1870683915271066400", "5", 0);
    const Plan planned = plan(admin_, statement("1870683915271066400,5,PAID\n")).value();
    EXPECT_EQ(std::tuple(planned.count, planned.to_free, planned.doubtful.size()), std::tuple(0U, 0U, 2U));
}

TEST_F(Balancing, AFileMustListTheKnownPayments) {
    send_four();
    Request request = statement("SO-1004,40.00,PAID\n");
    request.complete = true;
    EXPECT_EQ(groups(request), "| SO-1002:missing-payments SO-1003:missing-payments |");
    const Balance found = balance(request);
    EXPECT_THAT(found.holds.at(0).message, HasSubstr("lacks 1 of 2 payments"));
    request.explained = {found.missing_records.at(0).name};
    EXPECT_EQ(groups(request), "| | SO-1002 SO-1003");
    EXPECT_EQ(groups(statement("for SO-1001,10.00,PAID\nSO-1004,40.00,PAID\n")), "| | SO-1002 SO-1003");
}

TEST_F(Balancing, AFileThatIsCutOffFreesNothing) {
    send_four();
    for (const char* end : {"SO-1002,12", "SO-1002,12\n", "SO-7", "SO-1002,12.50,PA", "SO-1002,12.50,"})
        EXPECT_THAT(groups(statement(known_ + end)), HasSubstr("SO-1003:cut-off")) << end;
    for (const char* end : {"SO-1002,12.50,PAID", "INV-7,1.00,PAID", "#2 rows", "End of statement\n"})
        EXPECT_THAT(groups(statement(known_ + end)), ::testing::EndsWith(" SO-1003")) << end;
}

TEST_F(Balancing, ALaggingExportFreesNothingUnlessTheOperatorVouches) {
    send("SO-1001", "10.00", 201);
    send("SO-1002", "12.50", 0);
    Request request = statement("SO-1001,10.00,PAID\n");
    EXPECT_EQ(groups(request), "| SO-1002:no-late-row |");
    request.complete = true;
    EXPECT_EQ(groups(request), "| | SO-1002");
}

TEST_F(Balancing, WithoutKnownPaymentsTheRowsMustSpanTheAttempt) {
    for (const char* order : {"SO-1001", "SO-1002", "SO-1003", "SO-1004", "SO-1005"}) send(order, "5", 0);
    EXPECT_EQ(groups(statement("SO-1002,5,PAID\nSO-1004,5,PAID\n")),
              "SO-1002 SO-1004 | SO-1001:no-early-row SO-1005:no-late-row | SO-1003");
}

TEST_F(Balancing, TheFileMustCoverTheAttemptAndTheBookingDelay) {
    send_four();
    Request request = statement(known_);
    request.booking_delay = default_booking_delay;
    EXPECT_EQ(groups(request), "| SO-1002:after-file SO-1003:after-file |") << "a file cannot cover the future";
    request.booking_delay = 0s;
    request.filter->to = 0;
    EXPECT_EQ(groups(request), "| SO-1002:no-range SO-1003:no-range |");
}

TEST_F(Balancing, AFileDecidesNothingAboutALaterAttempt) {
    send_four();
    perform(Request{.file = File{"SO-1002\nSO-1003"}, .outcome = Outcome::did_not_happen});
    Request request = statement(known_ + "SO-1003,30.00,VOID\n");
    request.filter->to = tick();
    request.again = request.complete = true;
    tick();
    send("SO-1002", "12.50", 0);
    send("SO-1003", "30.00", 0);
    EXPECT_EQ(groups(request), "| SO-1002:after-file SO-1003:after-file |");
}

TEST_F(Balancing, TheOperatorStatesTheUnitAndTheSign) {
    send("SO-1001", "1250", 0);
    send("SO-1002", "7", 0);
    send("SO-1003", "300000", 0);
    Request request = statement("SO-1001,-12.50,PAID\nSO-1002,0.07 DR,PAID\nSO-1003,3000.00 CR,PAID\n");
    const Balance found = balance(request);
    EXPECT_EQ(std::tuple(found.suggested_unit, found.suggested_negative), std::tuple("0.01", true));
    request.file->amount_unit = "0.01";
    request.file->negative_amounts = true;
    EXPECT_EQ(groups(request), "SO-1001 SO-1002 | SO-1003:other-amount |") << "a refund is no payment";
    EXPECT_EQ(text_of(balance(request).unknown_listed), "3 -3012.57");
    EXPECT_EQ(balance(request).suggested_unit, "");
    request.file->amount_unit = "0.5";
    EXPECT_THAT(groups(request), HasSubstr("no power of ten"));
}

TEST_F(Balancing, TheRefundOfAnotherOrderIsNoPayment) {
    send_four();
    for (const char* row : {"SO-77,-12.50,skip\n", "SO-77,(12.50),REFUNDED\n"}) {
        EXPECT_EQ(groups(statement(known_ + row)), "| | SO-1002 SO-1003") << row;
        EXPECT_EQ(text_of(balance(statement(known_ + row)).foreign), "1 -12.50");
    }
    Request request = freeing({"order,amount\nSO-1001,10.00\nSO-1004,40.00\nSO-77,-12.50\n", {"order", "amount"}});
    request.outcome = Outcome::happened;
    EXPECT_EQ(groups(request), "| | SO-1002 SO-1003");

    for (const char* row : {",-12.50,skip\n", "SO-77,12.50,skip\n"})
        EXPECT_EQ(groups(statement(known_ + row)), "| SO-1002:unexplained-row | SO-1003") << row;
    EXPECT_THAT(groups(statement("SO-1001,-10,PAID\nSO-1004,-40,PAID\nSO-77,-12.50,PENDING\n")),
                HasSubstr("SO-1002:unexplained-row"))
        << "this file's payments are negative";
}

TEST_F(Balancing, AShortBalanceLineIsReadLikeAWholeOne) {
    send_four();
    for (const char* end : {"Closing balance,2012.30\n", "Closing balance:,2012.30", "期末余额,2012.30\n"})
        EXPECT_EQ(groups(statement(known_ + end)), "| | SO-1002 SO-1003") << end;
    EXPECT_EQ(groups(statement("Opening balance,1962.30\n" + known_)), "| | SO-1002 SO-1003");
    for (const char* end : {"New Balance,12.50\n", "Acme,12\n", ",12\n", "INV-7 balance,12"})
        EXPECT_THAT(groups(statement(known_ + end)), HasSubstr("SO-1002:unexplained-row")) << end;
}

TEST_F(Balancing, AnAmountCountsOrItsLineIsNamed) {
    send_four();
    const Request wide = statement("SO-1001,１０.００,PAID\nSO-1004,￥４０．００,PAID\nSO-1002,１２，５０,PAID\n");
    EXPECT_EQ(groups(wide), "SO-1002 | | SO-1003");
    EXPECT_EQ(text_of(balance(wide).matched), "3 62.50");
    EXPECT_THAT(plan(admin_, statement("SO-1001,ten,PAID\nSO-1004,,PAID\n")).value().warnings,
                ::testing::Contains(::testing::EndsWith("amounts cannot be read: 2, 3")));
}

TEST_F(Balancing, AFileOlderThanTheRetentionNamesItAndAWayOn) {
    const StoreMillis start = tick();
    send("SO-1002", "12.50", 0);
    Request request = statement(known_);
    EXPECT_EQ(groups(request), "| SO-1002:unexplained-row |");
    EXPECT_THAT(plan(admin_, request).value().warnings, ::testing::Contains(HasSubstr("before the retention of")));
    request.filter->from = start;
    EXPECT_THAT(plan(admin_, request).value().warnings, ::testing::IsEmpty());
    request.explained = {"2-3"};
    request.complete = true;
    EXPECT_EQ(groups(request), "| | SO-1002");
}

TEST_F(Balancing, StoredErrorsAreFreedByTheRulesForUnknownOutcomes) {
    send("SO-1000", "5.00", 500);
    send_four();
    Request request = statement(known_ + "SO-1002,12.50,PAID\n");
    EXPECT_EQ(groups(request), "SO-1002 | | SO-1003");
    const auto errors_with = [&](const std::string& rows) {
        request = statement(rows);
        request.filter->response_status = "5xx";
        return groups(request);
    };
    EXPECT_EQ(errors_with(known_ + "SO-1002,12.50,PAID\n"), "| | SO-1000");
    EXPECT_EQ(errors_with(known_ + "SO-1000,5.00,VOID\n"), "SO-1000 | |");
    EXPECT_EQ(errors_with(known_ + ",5.00,PAID\n"), "| SO-1000:unexplained-row |");
    EXPECT_EQ(errors_with(known_ + "SO-1000,4.00,PAID\n"), "| SO-1000:other-amount |");
    EXPECT_EQ(errors_with(known_ + "for SO-1000,5.00,PAID\n"), "| SO-1000:mentioned |");
    EXPECT_EQ(errors_with("SO-1004,40.00,PAID\n"), "| SO-1000:missing-payments |");
}

// ---- Generated ledgers

struct LedgerEntry {
    std::string order, amount;
    int status = 0;  ///< of the stored response; 0: unknown; -1: somebody else's payment
    bool paid = false;
};

std::size_t pick(std::size_t count) { return *rc::gen::resize(100, rc::gen::inRange<std::size_t>(0, count)); }

/// What one of several programs makes of a long number.
std::string with_lost_digits(std::string order, std::size_t program) {
    if (program == 0) return order.replace(15, 4, "0000");
    const double value = std::stod(order);
    std::array<char, 32> buffer{};
    const int decimals = std::array{0, 5, 14, 15, 16, 18}.at(program);
    std::string text(buffer.data(), std::to_chars(buffer.data(), buffer.data() + buffer.size(), value,
                                                  std::chars_format::scientific, decimals)
                                        .ptr);
    if (program == 1) return text;
    text.erase(text.find('e')).erase(1, 1).resize(order.size(), '0');
    return text;
}

struct Export {
    std::string rows;
    bool is_clean = true;
    /// Paid orders that are missing although neither the file nor the records show it.
    std::set<std::string> lost_without_trace;
};

Export export_of(const std::vector<LedgerEntry>& ledger) {
    const bool loses_digits = pick(4) == 0, loses_references = pick(4) == 0;
    const bool lags = pick(5) == 0, lacks_page = pick(5) == 0, is_cut = pick(5) == 0;
    Export made{.rows = {},
                .is_clean = !(loses_digits || loses_references || lags || lacks_page || is_cut),
                .lost_without_trace = {}};
    const std::size_t program = pick(6), end = lags ? pick(ledger.size()) : ledger.size();
    const std::size_t page_start = pick(ledger.size()), page_end = lacks_page ? page_start + 1 + pick(8) : 0;
    bool page_has_known_payment = false;
    for (std::size_t i = 0; i < end; ++i) {
        const LedgerEntry& entry = ledger[i];
        if (!entry.paid) continue;
        if (i >= page_start && i < page_end) {
            made.lost_without_trace.insert(entry.order);
            page_has_known_payment = page_has_known_payment || entry.status == 201;
            continue;
        }
        std::string reference = loses_digits ? with_lost_digits(entry.order, program) : entry.order;
        if (loses_references && pick(4) == 0) reference = std::array{"", "#N/A", "0"}.at(pick(3));
        made.rows += reference + "," + entry.amount + ",PAID\n";
    }
    if (page_has_known_payment) made.lost_without_trace.clear();
    if (is_cut) made.rows.resize(pick(made.rows.size() + 1));
    return made;
}

class GeneratedLedger : public Balancing, public ::testing::WithParamInterface<unsigned> {
protected:
    /// The parameter decides how close the order numbers are, how many prices there are, and whether any payment is
    /// known to have succeeded.
    std::vector<LedgerEntry> send_payments() {
        const bool dense = (GetParam() & 1U) != 0, one_price = (GetParam() & 2U) != 0;
        std::mt19937_64 random(GetParam());
        std::uint64_t order = 1'870'683'915'271'066'000;
        std::vector<LedgerEntry> ledger;
        constexpr std::size_t payments = 30;
        for (std::size_t i = 0; i < payments; ++i) {
            order += dense ? 50 * (1 + random() % 2) + i % 2 : 1 + random() % 1'000'000'000;
            LedgerEntry entry{std::to_string(order), one_price ? "9.99" : std::to_string(1 + random() % 20) + ".50"};
            entry.status = std::array{0, 0, 0, 402, -1, has_known_payments() ? 201 : 0}.at(random() % 6);
            if (has_known_payments() && i + 1 == payments) entry.status = 201;
            if (entry.status == -1) entry.amount = "77.77";
            if (entry.status != -1) send(entry.order, entry.amount, entry.status);
            ledger.push_back(std::move(entry));
        }
        return ledger;
    }
    static bool has_known_payments() { return (GetParam() & 4U) == 0; }
};

TEST_P(GeneratedLedger, NoPaidRecordIsFreedWhereTheDamageShows) {
    std::vector<LedgerEntry> ledger = send_payments();
    std::size_t freed = 0;
    const auto property = [&] {
        std::map<std::string, bool> was_paid;  // of the unknown outcomes
        for (LedgerEntry& entry : ledger) {
            entry.paid = entry.status == 0 ? pick(3) > 0 : entry.status != 402;
            if (entry.status == 0) was_paid[entry.order] = entry.paid;
        }
        const Export file = export_of(ledger);
        RC_LOG() << file.rows;
        const Plan planned = plan(admin_, statement(file.rows)).value();
        RC_ASSERT(planned.count + planned.doubtful.size() + planned.to_free == was_paid.size());
        for (const Row& row : planned.unmentioned)
            RC_ASSERT(!was_paid.at(row.value) || file.lost_without_trace.contains(row.value));
        for (const Row& row : planned.rows)
            if (row.state == Row::State::ready) RC_ASSERT(was_paid.at(row.value));
        if (file.is_clean && has_known_payments()) RC_ASSERT(planned.doubtful.empty());
        freed += planned.to_free;
    };
    ASSERT_TRUE(rc::check(property));
    EXPECT_GT(freed, 20U);
}

INSTANTIATE_TEST_SUITE_P(Shops, GeneratedLedger, ::testing::Range(0U, 8U));

}  // namespace
}  // namespace nebis::bulk
