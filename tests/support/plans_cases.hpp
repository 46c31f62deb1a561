// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/backlog.hpp"
#include "record_table.hpp"

#include <gtest/gtest.h>

#include <functional>
#include <string>
#include <vector>

/// How much of a big table each call of a store reads, by its server's own count.
namespace nebis::test {

struct Plans {
    static constexpr int rows = 100'000, due = 1'000, batch = 64;
    /// A row is looked for, locked and written: so many index entries for a batch, never the table.
    static constexpr long handful = 10L * batch;

    /// `insert(kind, status, count, expires)` makes rows with the keys `key_of(kind, 1)` to `key_of(kind, count)`.
    using Insert = std::function<void(const std::string& kind, int status, int count, const std::string& expires)>;
    /// Makes the call with a session, and fails when it reads more than `entries` of an index, or the table.
    using Cheap = std::function<void(const char* what, const std::function<void(StoreSession&)>& call, long entries)>;

    static std::string key_of(const std::string& kind, int number) {
        std::string digits = std::to_string(number);
        return kind + std::string(6 - digits.size(), '0') + digits;
    }

    /// 100 000 finished rows, 1 000 of them expired, and 1 000 whose owner is dead.
    static void fill(const Insert& insert) {
        insert("old", 1, rows - due, "4000000000000");
        insert("expired", 1, due, "2000");
        insert("dead", 0, due, "4000000000000");
    }

    static void expect_cheap_calls(const Cheap& cheap) {
        std::vector<std::string> fresh, old;
        for (int i = 1; i <= batch; ++i) {
            fresh.push_back(key_of("new", i));
            old.push_back(key_of("old", i * 1'000));
        }
        const auto begin = [](StoreSession& session, const std::vector<std::string>& keys) {
            std::vector<BeginRequest> in;
            for (const auto& key : keys) in.push_back(begin_of(key));
            std::vector<Result<BeginOutcome>> out(in.size(), Result<BeginOutcome>(BeginOutcome{}));
            session.begin(in, out, soon());
            return out;
        };

        std::vector<Result<BeginOutcome>> begun;
        cheap(
            "begin, fresh", [&](StoreSession& session) { begun = begin(session, fresh); }, handful);
        for (const auto& one : begun) ASSERT_TRUE(one && one->kind == BeginOutcome::Kind::acquired);
        cheap(
            "begin, finished",
            [&](StoreSession& session) {
                for (const auto& one : begin(session, old)) EXPECT_TRUE(one.has_value());
            },
            handful);
        cheap(
            "renew",
            [&](StoreSession& session) {
                std::vector<RenewRequest> in;
                for (std::size_t i = 0; i < fresh.size(); ++i)
                    in.push_back({fresh[i], begun[i]->version, owner_of(1), 60'000, false});
                std::vector<Result<RenewOutcome>> out(in.size(), Result<RenewOutcome>(RenewOutcome{}));
                session.renew(in, out, soon());
                for (const auto& one : out) EXPECT_TRUE(one && one->kind == RenewOutcome::Kind::renewed);
            },
            handful);
        cheap(
            "begin, with journals",
            [&](StoreSession& session) {
                const Response journal{200, {}, "journal", false};
                std::vector<std::string> steps(fresh.size());
                std::vector<FinishRequest> journals(fresh.size());
                std::vector<BeginRequest> in;
                for (std::size_t i = 0; i < fresh.size(); ++i) {
                    steps[i] = fresh[i] + ".step";
                    journals[i] = finish_of(fresh[i], begun[i]->version, journal);
                    journals[i].status = RecordStatus::processing;
                    journals[i].from_unknown = false;
                    in.emplace_back(begin_of(steps[i])).journal = &journals[i];
                }
                std::vector<Result<BeginOutcome>> out(in.size(), Result<BeginOutcome>(BeginOutcome{}));
                session.begin(in, out, soon());
                for (const auto& one : out) EXPECT_TRUE(one && one->wrote_journal);
            },
            handful);
        cheap(
            "finish",
            [&](StoreSession& session) {
                const Response made{201, {}, "made", false};
                std::vector<FinishRequest> in;
                for (std::size_t i = 0; i < fresh.size(); ++i)
                    in.push_back(finish_of(fresh[i], begun[i]->version, made));
                std::vector<Result<FinishOutcome>> out(in.size(), Result<FinishOutcome>(FinishOutcome{}));
                session.finish(in, out, soon());
                for (const auto& one : out) EXPECT_TRUE(one && one->applied);
            },
            handful);
        cheap(
            "find",
            [&](StoreSession& session) {
                std::vector<FindRequest> in;
                for (const auto& key : old) in.push_back({key});
                std::vector<Result<FindOutcome>> out(in.size(), Result<FindOutcome>(FindOutcome{}));
                session.find(in, out, soon());
                for (const auto& one : out) EXPECT_TRUE(one && one->record);
            },
            handful);
        cheap(
            "recover", [&](StoreSession& session) { EXPECT_EQ(session.recover({}, soon()).value().size(), 100U); },
            10 * due);
        cheap(
            "backlog",
            [&](StoreSession& session) {
                const auto backlog = dynamic_cast<BacklogCensus&>(session).backlog(soon()).value();
                EXPECT_EQ(backlog.open.size(), 2U) << "PROCESSING, and what was recovered";
                EXPECT_GT(backlog.cleanup_lag_millis, 0);
            },
            10 * due);
        cheap(
            "clean", [&](StoreSession& session) { EXPECT_EQ(session.clean({}, soon()).value(), 500U); }, 10 * due);
    }
};

}  // namespace nebis::test
