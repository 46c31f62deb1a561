// SPDX-License-Identifier: Apache-2.0
#include "protocol/record_rules.hpp"

#include <gtest/gtest.h>

/// The rules of one row, by themselves: each line of the table in src/protocol/record_rules.hpp once.
namespace nebis::runtime {
namespace {

constexpr StoreMillis now = 1'000'000;
constexpr protocol::StoreTime at{now, 1'000'000'000};

Owner owner_of(unsigned char number) {
    Owner owner;
    owner.bytes[0] = number;
    return owner;
}

/// At work, with a minute of its lease left.
protocol::RowHead row_of(RecordStatus status) {
    protocol::RowHead row;
    row.status = status;
    row.version = 7;
    row.owner = owner_of(1);
    row.lease_expire_time = now + 60'000;
    row.expire_time = now + 3'600'000;
    return row;
}

BeginRequest again(bool may_take_over) {
    BeginRequest request;
    request.owner = owner_of(2);
    request.lease_millis = 60'000;
    request.retention_millis = 3'600'000;
    request.take_over_lease = request.take_over_unknown = may_take_over;
    request.lapse = !may_take_over;
    return request;
}

TEST(RowRules, a_living_lease_is_somebody_at_work_and_a_dead_one_is_taken_over_only_by_who_may) {
    protocol::RowHead row = row_of(RecordStatus::processing);
    for (const bool may : {true, false})
        EXPECT_EQ(protocol::judge_begin(row, again(may), now), protocol::BeginVerdict::in_progress);
    row.lease_expire_time = now;
    EXPECT_EQ(protocol::judge_begin(row, again(true), now), protocol::BeginVerdict::take_over);
    EXPECT_EQ(protocol::judge_begin(row, again(false), now), protocol::BeginVerdict::lapse);
    BeginRequest neither = again(false);
    neither.lapse = false;
    EXPECT_EQ(protocol::judge_begin(row, neither, now), protocol::BeginVerdict::in_progress);
}

TEST(RowRules, C13_a_row_without_a_lease_is_held_until_its_retention_ends) {
    protocol::RowHead row = row_of(RecordStatus::processing);
    row.lease_expire_time = 0;
    EXPECT_EQ(protocol::judge_begin(row, again(true), now), protocol::BeginVerdict::in_progress);
    EXPECT_EQ(protocol::judge_begin(row, again(true), row.expire_time), protocol::BeginVerdict::take_over);
    row.expire_time = 0;
    EXPECT_FALSE(protocol::lease_over(row, now)) << "without either, for ever";
}

TEST(RowRules, an_end_decides_what_a_duplicate_gets) {
    for (const auto status : {RecordStatus::success, RecordStatus::rejected, RecordStatus::marked})
        for (const bool may : {true, false})
            EXPECT_EQ(protocol::judge_begin(row_of(status), again(may), now), protocol::BeginVerdict::finished);
    EXPECT_EQ(protocol::judge_begin(row_of(RecordStatus::fail), again(false), now), protocol::BeginVerdict::run_again);
    EXPECT_EQ(protocol::judge_begin(row_of(RecordStatus::unknown), again(false), now), protocol::BeginVerdict::unknown);
    EXPECT_EQ(protocol::judge_begin(row_of(RecordStatus::unknown), again(true), now),
              protocol::BeginVerdict::take_over);
    BeginRequest forgets = again(false);
    forgets.unknown_retention_millis = 1'000;
    const protocol::RowHead forgotten = row_of(RecordStatus::unknown);
    EXPECT_EQ(protocol::judge_begin(forgotten, forgets, forgotten.expire_time + 999), protocol::BeginVerdict::unknown);
    EXPECT_EQ(protocol::judge_begin(forgotten, forgets, forgotten.expire_time + 1'000),
              protocol::BeginVerdict::take_over);
}

TEST(RowRules, after_its_retention_a_final_row_counts_as_new_and_no_other_does) {
    for (const auto status :
         {RecordStatus::success, RecordStatus::rejected, RecordStatus::marked, RecordStatus::fail}) {
        const protocol::RowHead row = row_of(status);
        EXPECT_EQ(protocol::judge_begin(row, again(false), row.expire_time), protocol::BeginVerdict::counts_as_new);
        EXPECT_TRUE(protocol::may_clean(row, row.expire_time));
        EXPECT_FALSE(protocol::may_clean(row, row.expire_time - 1));
    }
    for (const auto status : {RecordStatus::processing, RecordStatus::unknown}) {
        protocol::RowHead row = row_of(status);
        row.lease_expire_time = now + 7'200'000;
        EXPECT_NE(protocol::judge_begin(row, again(false), row.expire_time), protocol::BeginVerdict::counts_as_new);
        EXPECT_FALSE(protocol::may_clean(row, row.expire_time));
    }
}

TEST(RowRules, another_payload_is_a_mismatch_whatever_the_row_says) {
    BeginRequest other = again(true);
    other.request_hash.digest[5] = 1;
    for (const auto status :
         {RecordStatus::processing, RecordStatus::success, RecordStatus::fail, RecordStatus::unknown})
        EXPECT_EQ(protocol::judge_begin(row_of(status), other, now), protocol::BeginVerdict::mismatch);
    other.request_hash.scheme = static_cast<unsigned char>(other.request_hash.scheme + 1);
    EXPECT_EQ(protocol::judge_begin(row_of(RecordStatus::success), other, now), protocol::BeginVerdict::other_scheme);
}

TEST(RowRules, a_begin_that_arrives_after_its_time_is_late) {
    BeginRequest request = again(false);
    EXPECT_FALSE(protocol::late(request, now)) << "no bound";
    request.not_after = now;
    EXPECT_FALSE(protocol::late(request, now));
    EXPECT_TRUE(protocol::late(request, now + 1));
}

TEST(RowRules, I5_the_fencing_token_grows_at_every_take_over_and_over_deletes) {
    EXPECT_EQ(protocol::next_version(0, 0, at), at.micros);
    EXPECT_EQ(protocol::next_version(at.micros + 5, 0, at), at.micros + 6);
    EXPECT_EQ(protocol::next_version(0, at.micros + 5, at), at.micros + 6) << "of a row that was deleted";
    const protocol::RowHead row = row_of(RecordStatus::fail);
    EXPECT_GT(protocol::begun_row(&row, protocol::BeginVerdict::run_again, again(false), 0, at).version, row.version);
}

TEST(RowRules, only_the_owner_of_this_very_version_finishes_or_renews_and_only_what_is_open) {
    const protocol::RowHead row = row_of(RecordStatus::processing);
    FinishRequest finish;
    finish.version = row.version;
    finish.owner = row.owner;
    RenewRequest renew;
    renew.version = row.version;
    renew.owner = row.owner;
    EXPECT_TRUE(protocol::may_finish(row, finish));
    EXPECT_TRUE(protocol::may_renew(row, renew, now));
    EXPECT_TRUE(protocol::may_renew(row, renew, row.lease_expire_time + 1)) << "late, but nobody took it over";
    for (const auto status : {RecordStatus::success, RecordStatus::rejected, RecordStatus::fail}) {
        EXPECT_FALSE(protocol::may_finish(row_of(status), finish));
        EXPECT_FALSE(protocol::may_renew(row_of(status), renew, now));
    }
    --finish.version;
    --renew.version;
    EXPECT_FALSE(protocol::may_finish(row, finish));
    EXPECT_FALSE(protocol::may_renew(row, renew, now));
    ++finish.version;
    ++renew.version;
    finish.owner = renew.owner = owner_of(2);
    EXPECT_FALSE(protocol::may_finish(row, finish));
    EXPECT_FALSE(protocol::may_renew(row, renew, now));
}

TEST(RowRules, recovery_takes_only_the_dead_and_leaves_an_unknown_outcome) {
    protocol::RowHead row = row_of(RecordStatus::processing);
    EXPECT_FALSE(protocol::may_recover(row, {}, now));
    row.lease_expire_time = now;
    EXPECT_TRUE(protocol::may_recover(row, {}, now));
    protocol::lapse_row(row, at);
    EXPECT_EQ(row.status, RecordStatus::unknown);
    EXPECT_FALSE(protocol::may_recover(row, {}, now));
}

}  // namespace
}  // namespace nebis::runtime
