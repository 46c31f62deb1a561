// SPDX-License-Identifier: Apache-2.0
#include "config/schedule/time_zone.hpp"

#include "config/schedule/cron.hpp"
#include "loading.hpp"

#include <gmock/gmock.h>

#include <cstdlib>
#include <ctime>

namespace nebis::config {
namespace {

/// Sets TZ for one test. The zones are written as POSIX rules, so that no zone files are needed.
class ScheduleTimeZone : public testing::Test {
protected:
    static constexpr const char* berlin = "CET-1CEST,M3.5.0,M10.5.0/3";

    void SetUp() override {
        if (const char* zone = std::getenv("TZ")) saved_ = zone;  // NOLINT(concurrency-mt-unsafe): one thread
    }
    void TearDown() override { set_machine_zone(saved_ ? saved_->c_str() : nullptr); }

    static void set_machine_zone(const char* zone) {
        ASSERT_EQ(zone ? ::setenv("TZ", zone, 1) : ::unsetenv("TZ"), 0);  // NOLINT(concurrency-mt-unsafe): one thread
    }

    /// Both times are in UTC, written as "2026-03-29 01:00".
    static std::string next_run(const char* schedule, const char* after, const char* zone = "local") {
        constexpr const char* format = "%Y-%m-%d %H:%M";
        std::tm parts{};
        EXPECT_NE(::strptime(after, format, &parts), nullptr);
        const Cron::Seconds from{std::chrono::seconds{::timegm(&parts)}};
        const auto run = Cron::parse(schedule).value().next_after(from, TimeZone::parse(zone).value());
        if (!run) return "never";
        const std::time_t since_epoch = run->time_since_epoch().count();
        EXPECT_EQ(since_epoch % 60, 0);
        std::string text(32, '\0');
        text.resize(std::strftime(text.data(), text.size(), format, ::gmtime_r(&since_epoch, &parts)));
        return text;
    }

private:
    std::optional<std::string> saved_;
};

TEST_F(ScheduleTimeZone, local_follows_the_machine) {
    set_machine_zone("CST-8");
    EXPECT_EQ(next_run("0 0 2 * * ?", "2026-03-04 12:00"), "2026-03-04 18:00");
    EXPECT_EQ(next_run("0 0 2 ? * MON", "2026-03-04 12:00"), "2026-03-08 18:00");  // Sunday in UTC
    EXPECT_EQ(next_run("0 0 2 30 2 ?", "2026-03-04 12:00"), "never");
    set_machine_zone("EST5");
    EXPECT_EQ(next_run("0 0 2 * * ?", "2026-03-04 12:00"), "2026-03-05 07:00");
}

TEST_F(ScheduleTimeZone, a_skipped_time_runs_at_the_end_of_the_gap) {
    set_machine_zone(berlin);
    EXPECT_EQ(next_run("0 0 2 * * ?", "2026-03-28 01:00"), "2026-03-29 01:00");
    EXPECT_EQ(next_run("0 30 2 * * ?", "2026-03-28 01:30"), "2026-03-29 01:00");
    EXPECT_EQ(next_run("0 30 2 * * ?", "2026-03-29 01:00"), "2026-03-30 00:30");
    set_machine_zone("<+1030>-10:30<+11>-11,M10.1.0,M4.1.0");  // a gap of half an hour
    EXPECT_EQ(next_run("0 10 2 * * ?", "2026-10-03 00:00"), "2026-10-03 15:30");
    set_machine_zone("CST5CDT,M3.2.0/0,M11.1.0/1");  // a gap at midnight
    EXPECT_EQ(next_run("0 0 0 * * ?", "2026-03-07 12:00"), "2026-03-08 05:00");
}

TEST_F(ScheduleTimeZone, a_repeated_time_runs_once) {
    set_machine_zone(berlin);
    EXPECT_EQ(next_run("0 30 2 * * ?", "2026-10-24 12:00"), "2026-10-25 00:30");
    EXPECT_EQ(next_run("0 30 2 * * ?", "2026-10-25 00:30"), "2026-10-26 01:30");
    EXPECT_EQ(next_run("0 30 2 * * ?", "2026-10-25 01:10"), "2026-10-26 01:30");
    EXPECT_EQ(next_run("0 0 3 * * ?", "2026-10-25 00:30"), "2026-10-25 02:00");
}

TEST_F(ScheduleTimeZone, an_explicit_zone_ignores_the_machine) {
    set_machine_zone(berlin);
    EXPECT_EQ(next_run("0 0 2 * * ?", "2026-03-04 12:00", "UTC"), "2026-03-05 02:00");
    for (const char* zone : {"+08:00", "+0800", "+8", "GMT+8", "utc+08:00"})
        EXPECT_EQ(next_run("0 0 2 * * ?", "2026-03-04 12:00", zone), "2026-03-04 18:00") << zone;
    EXPECT_EQ(next_run("0 0 2 * * ?", "2026-03-04 12:00", "-03:30"), "2026-03-05 05:30");
}

TEST_F(ScheduleTimeZone, the_default_is_local_time) {
    EXPECT_EQ(loaded("").scheduler.time_zone, "local");
    EXPECT_EQ(loaded("scheduler-time-zone: UTC").scheduler.time_zone, "UTC");
    EXPECT_EQ(loaded("scheduler-time-zone: local").scheduler.time_zone, "local");
}

TEST_F(ScheduleTimeZone, other_zones_are_refused) {
    for (const std::string zone : {"Asia/Shanghai", "CST", "8", "+15:00", "+08:60", "+8:0", "-300", "+", "UTC+-1"})
        EXPECT_THAT(refusal("scheduler-time-zone: \"" + zone + "\""),
                    testing::AllOf(testing::HasSubstr("'" + zone + "' is not local, UTC or an offset"),
                                   testing::HasSubstr("set the variable TZ")));
}

}  // namespace
}  // namespace nebis::config
