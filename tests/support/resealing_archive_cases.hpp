// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "admin/reseal.hpp"
#include "nebis/archive.hpp"
#include "nebis/rewrite.hpp"
#include "payload/sealed_store.hpp"

#include <gtest/gtest.h>

#include <chrono>
#include <functional>
#include <memory>
#include <string>
#include <thread>

namespace nebis::test {

/// A new table that has an archive; the store that fills it, or one that hasn't heard of it.
using ArchivingTable = std::function<std::function<std::shared_ptr<Store>(const ArchiveOptions&)>()>;

/// A program instantiates it with those of its stores that keep an archive.
class ResealingArchive : public ::testing::TestWithParam<ArchivingTable> {};

TEST_P(ResealingArchive, S52_S22_archived_bodies_come_under_the_new_key_too_whatever_the_settings_say_today) {
    const auto soon = [] { return std::chrono::steady_clock::now() + std::chrono::seconds(20); };
    const auto ring = [](const std::string& id) {
        return std::make_shared<const payload::Sealer>(
            payload::KeyRing::make({{"k1", std::string(32, '1')}, {"k2", std::string(32, '2')}}, id).value(), false);
    };
    const auto open = GetParam()();
    const auto old_key = payload::sealed(open({.enabled = true, .after = {}}), ring("k1"))->open(soon()).value();
    const auto run = [&](const std::string& key, std::int64_t retention) {
        BeginRequest begin;
        begin.trace_id = key;
        begin.operation = "order";
        begin.lease_millis = 60'000;
        begin.retention_millis = retention;
        begin.request_snapshot = "{}";
        Result<BeginOutcome> begun = BeginOutcome{};
        old_key->begin({&begin, 1}, {&begun, 1}, soon());
        const Response response{200, {}, "answer of " + key, false};
        FinishRequest finish;
        finish.trace_id = key;
        finish.version = begun.value().version;
        finish.response = &response;
        finish.retention_millis = retention;
        Result<FinishOutcome> finished = FinishOutcome{};
        old_key->finish({&finish, 1}, {&finished, 1}, soon());
        ASSERT_TRUE(finished.value().applied);
    };
    const auto move = [&] {
        std::this_thread::sleep_for(std::chrono::milliseconds(10));
        return old_key->clean({100}, soon()).value();
    };
    // "b" was new three times.
    for (const char* key : {"a", "b", "c"}) run(key, 1);
    ASSERT_EQ(move(), 3U);
    for (int i = 0; i < 2; ++i) {
        run("b", 1);
        ASSERT_EQ(move(), 1U);
    }
    run("hot", 3'600'000);
    std::this_thread::sleep_for(std::chrono::milliseconds(1'100));

    const auto today = open({});
    const Resealed done = runtime::reseal(*today, *ring("k2"), {.batch = 2}, soon()).value();
    EXPECT_EQ(done.looked_at, 6U);
    EXPECT_EQ(done.sealed, 6U);
    EXPECT_EQ(runtime::reseal(*today, *ring("k2"), {.batch = 2}, soon()).value().sealed, 0U);

    const payload::Sealer only_new(payload::KeyRing::make({{"k2", std::string(32, '2')}}, "k2").value(), true);
    const auto session = today->open(soon()).value();
    const auto archive = dynamic_cast<RowRewriter&>(*session).archive(soon()).value();
    ASSERT_TRUE(archive);
    std::string keys;
    RowPage page = archive->page({}, 100, soon()).value();
    for (Record& row : page.rows) {
        ASSERT_TRUE(only_new.open(row)) << row.trace_id;
        EXPECT_EQ(row.response->body, "answer of " + row.trace_id);
        EXPECT_EQ(row.request_body, "{}");
        keys += row.trace_id;
    }
    EXPECT_EQ(keys, "abbbc");
}

}  // namespace nebis::test
