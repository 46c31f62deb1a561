// SPDX-License-Identifier: Apache-2.0
// S65: what the lease should be, by what was measured.
#include "nebis/lease_advice.hpp"

#include "telemetry/lease_rule.hpp"
#include "telemetry/metrics.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace nebis::telemetry {
namespace {

using namespace std::chrono_literals;
using std::chrono::milliseconds;
using ::testing::HasSubstr;
using Verdict = LeaseAdvice::Verdict;

/// So many attempts that took so long, with this lease.
struct Handlers {
    Metrics metrics;
    OperationMetrics& pay = metrics.operation("pay");

    explicit Handlers(milliseconds lease) { pay.lease_millis.set(lease.count()); }
    Handlers& took(milliseconds duration, int times, HandlerResult result = HandlerResult::success) {
        for (int i = 0; i < times; ++i) pay.handler_duration[result].observe(duration);
        return *this;
    }
    LeaseAdvice advice() const {
        const auto all = lease_advice(metrics.text());
        EXPECT_TRUE(all) << all.error().text();
        EXPECT_EQ(all->size(), 1u);
        return all->front();
    }
};

TEST(LeaseAdvice, S65_three_times_the_p99_in_whole_seconds) {
    // 980 within 100 ms; the p99 is the 10th of the 20 between 2.5 and 5 s: 3.75 s.
    Handlers handlers(10s);
    handlers.took(80ms, 980).took(3s, 20);
    const auto advice = handlers.advice();
    EXPECT_EQ(advice.operation, "pay");
    EXPECT_EQ(advice.attempts, 1000u);
    EXPECT_EQ(advice.p99, 3750ms);
    EXPECT_EQ(advice.advised, 12s);
    EXPECT_EQ(advice.lease, 10s);
    EXPECT_EQ(advice.verdict, Verdict::too_short);
}

TEST(LeaseAdvice, S65_a_lease_fits_from_the_advised_one_on) {
    for (const auto& [lease, verdict] : {std::pair{11'999ms, Verdict::too_short}, std::pair{12'000ms, Verdict::fits},
                                         std::pair{60'000ms, Verdict::fits}}) {
        Handlers handlers(lease);
        handlers.took(80ms, 980).took(3s, 20);
        EXPECT_EQ(handlers.advice().verdict, verdict) << lease.count();
    }
}

TEST(LeaseAdvice, S65_five_seconds_at_least_however_fast_handlers_are) {
    Handlers handlers(4s);
    handlers.took(1ms, 1000);
    EXPECT_EQ(handlers.advice().advised, 5s);
    EXPECT_EQ(handlers.advice().verdict, Verdict::too_short);
}

TEST(LeaseAdvice, S65_fewer_than_a_hundred_attempts_say_nothing) {
    Handlers handlers(1s);
    EXPECT_EQ(handlers.advice().verdict, Verdict::too_few);
    handlers.took(9s, 99);
    EXPECT_EQ(handlers.advice().verdict, Verdict::too_few);
    EXPECT_EQ(handlers.advice().advised, 0s);
    handlers.took(9s, 1);
    EXPECT_EQ(handlers.advice().verdict, Verdict::too_short);
}

TEST(LeaseAdvice, S65_slower_than_every_bucket_is_said_and_the_least_is_advised) {
    Handlers handlers(20s);
    handlers.took(1ms, 900).took(60s, 100);
    const auto advice = handlers.advice();
    EXPECT_EQ(advice.p99, LeaseAdvice::above_all);
    EXPECT_EQ(advice.advised, 30s);
    EXPECT_EQ(advice.verdict, Verdict::too_short);
}

TEST(LeaseAdvice, S65_attempts_count_however_they_ended) {
    Handlers handlers(10s);
    handlers.took(1ms, 90).took(9s, 3, HandlerResult::rejected).took(9s, 3, HandlerResult::fail);
    handlers.took(9s, 4, HandlerResult::unknown);
    EXPECT_EQ(handlers.advice().attempts, 100u);
    EXPECT_GT(handlers.advice().p99, 7500ms);
}

TEST(LeaseAdvice, S65_instances_are_added_up_and_their_shortest_lease_counts) {
    Handlers one(10s), other(8s);
    one.took(1ms, 60);
    other.took(1ms, 60);
    const auto all = lease_advice(one.metrics.text() + other.metrics.text());
    ASSERT_TRUE(all);
    ASSERT_EQ(all->size(), 1u);
    EXPECT_EQ(all->front().attempts, 120u);
    EXPECT_EQ(all->front().lease, 8s);
}

TEST(LeaseAdvice, S65_the_scrape_itself_says_what_is_advised) {
    Handlers handlers(10s);
    handlers.took(80ms, 980).took(3s, 20);
    EXPECT_THAT(handlers.metrics.text(), HasSubstr("nebis_lease_seconds{operation=\"pay\"} 10\n"));
    EXPECT_THAT(handlers.metrics.text(), HasSubstr("nebis_lease_advised_seconds{operation=\"pay\"} 12\n"));
}

TEST(LeaseAdvice, other_metrics_names_with_marks_and_times_are_read) {
    const auto all = lease_advice(
        "# HELP x y\r\n\r\n"
        "go_gc_seconds{quantile=\"0.5\"} 1e-05\r\n"
        "up 1 1700000000000\r\n"
        "requests_total{operation=\"foreign\"} NaN\r\n"
        "nebis_lease_seconds{operation=\"a\\\"b\\\\c,}\",} 10\n"
        "nebis_handler_duration_seconds_bucket{le=\"+Inf\",operation=\"a\\\"b\\\\c,}\",result=\"fail\"} 7");
    ASSERT_TRUE(all) << all.error().text();
    ASSERT_EQ(all->size(), 1u);
    EXPECT_EQ(all->front().operation, "a\"b\\c,}");
    EXPECT_EQ(all->front().attempts, 7u);
}

TEST(LeaseAdvice, what_is_no_scrape_is_refused_with_its_line) {
    for (const char* line : {"<html>", "name", "{a=\"b\"} 1", "name{a=\"b} 1", "name{a} 1", "name{a=\"b\"}",
                             "name{a=\"b\\", "name x", "name{", "name "}) {
        const auto all = lease_advice(std::string("up 1\n") + line + "\nup 1\n");
        ASSERT_FALSE(all) << line;
        EXPECT_THAT(all.error().text(), HasSubstr("line 2")) << line;
    }
}

}  // namespace
}  // namespace nebis::telemetry
