// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "atomic_bench.hpp"
#include "atomic_race.hpp"

#include <gtest/gtest.h>

#include <array>
#include <atomic>
#include <chrono>
#include <functional>
#include <mutex>
#include <set>
#include <string>
#include <thread>
#include <vector>

namespace nebis::test {

/// Owners whose leases are over at once, so that they take one another's keys, with both claims in turn. Each places an
/// order in its transaction, and then fails, refuses or succeeds.
class TakeOverRace {
public:
    static constexpr std::size_t owners = 8, keys = 24, runners = 2;
    static constexpr std::chrono::seconds longest{60};

    explicit TakeOverRace(RaceDatabase database) : database_(std::move(database)) {
        database_.store()->verify(soon()).value();
        for (auto& one : runners_) one = database_.runner();
    }

    /// `meanwhile` is what befalls them.
    void run(const std::function<void()>& meanwhile = [] {}) {
        std::vector<std::jthread> all;
        for (std::size_t owner = 0; owner < owners; ++owner)
            all.emplace_back([this, owner] {
                want_all(owner);
                --working_;
            });
        meanwhile();
    }
    bool busy() const { return working_ > 0; }

    void expect_one_end_for_each_key() {
        std::array<std::vector<std::string>, keys> placed;
        for (const auto& [id, answer] : database_.orders()) placed.at(std::stoul(id)).push_back(answer);
        for (std::size_t key = 0; key < keys; ++key) {
            const auto &committed = keys_[key].committed, &maybe = keys_[key].maybe;
            EXPECT_LE(committed.size(), 1U) << key;
            EXPECT_EQ(placed[key].size(), refused(key) ? 0U : 1U) << key;
            for (const auto& answer : placed[key])
                EXPECT_TRUE(committed.contains(answer) || (committed.empty() && maybe.contains(answer)))
                    << answer << " is there, and its owner was told that it isn't";
        }
        EXPECT_GT(fenced_off_, 0) << "nobody was late";
    }

private:
    struct Key {
        std::atomic<std::uint64_t> newest{0};    ///< version that some owner was told
        std::atomic<int> bodies{0};              ///< that run now
        std::set<std::string> committed, maybe;  ///< the answers of those who were told so
    };

    static bool refused(std::size_t key) { return key % 4 == 0; }  // not each third: those lose a reply

    /// Makes an owner late however slow the database is. The wait is limited, because no other owner may be left.
    static void wait_for_take_over(const Key& state, std::uint64_t version) {
        const auto until = std::chrono::steady_clock::now() + std::chrono::milliseconds(100);
        while (state.newest == version && std::chrono::steady_clock::now() < until)
            std::this_thread::sleep_for(std::chrono::milliseconds(1));
    }

    void want_all(std::size_t owner) {
        const auto until = std::chrono::steady_clock::now() + longest;
        const RecordTable records(database_.store(), "idempotent_record");
        const RunnerBench bench(records, runners_[owner % runners]);
        for (std::size_t key = 0; key < keys; ++key)
            for (std::size_t tries = 0; !try_once(records, bench, key, owner, tries); ++tries) {
                if (std::chrono::steady_clock::now() > until) {
                    ADD_FAILURE() << key << " has no end";
                    return;
                }
                std::this_thread::sleep_for(std::chrono::milliseconds(1));
            }
    }

    /// Whether the key has come to its end.
    bool try_once(const RecordTable& records, const RunnerBench& bench, std::size_t key, std::size_t owner,
                  std::size_t tries) {
        const std::string name = std::to_string(key);
        const std::uint64_t who = (owner + 1) * 1'000'000 + key * 10'000 + tries;
        BeginRequest begin = begin_of(name, who);
        begin.lease_millis = 1;
        begin.take_over_lease = true;
        AtomicClaim claim = bench.inside(name, who);
        claim.begin = begin;
        Key& state = keys_[key];
        if ((owner + tries) % 2 == 0) {
            const auto begun = records.begin(std::vector{begin}).front();
            if (!begun || begun->kind != BeginOutcome::Kind::acquired)
                return begun && begun->kind == BeginOutcome::Kind::finished;
            claim = bench.before(name, begun->version, who);
            for (auto newest = state.newest.load(); newest < begun->version;)
                if (state.newest.compare_exchange_weak(newest, begun->version)) break;
            std::this_thread::sleep_for(std::chrono::milliseconds(owner));  // some are late
            if (tries == 0) wait_for_take_over(state, begun->version);
        }
        return run(bench, claim, key, name + "/" + std::to_string(who), tries == 0);
    }

    bool run(const RunnerBench& bench, const AtomicClaim& claim, std::size_t key, const std::string& answer,
             bool fails) {
        Key& state = keys_[key];
        const bool late = !claim.inside && state.newest > claim.version;
        const AtomicReport report = bench.run(claim, [&](void* transaction) -> Response {
            EXPECT_FALSE(late) << answer << " runs, and another owner was told that the key is its own";
            EXPECT_EQ(++state.bodies, 1) << answer << " isn't alone";
            struct Leaves {
                std::atomic<int>& bodies;
                ~Leaves() { --bodies; }
            } const leaves{state.bodies};
            database_.place(transaction, std::to_string(key), answer);
            if (fails) throw NotExecuted("out of stock");
            if (refused(key)) throw Rejected("no such customer");
            return {201, {}, answer, false};
        });
        if (report.kind == AtomicReport::Kind::fenced_off) {
            EXPECT_FALSE(claim.inside) << answer << " had the row's lock from its claim to its end";
            ++fenced_off_;
        }
        const std::lock_guard lock(mutex_);
        if (report.kind == AtomicReport::Kind::ambiguous) state.maybe.insert(answer);
        if (report.kind == AtomicReport::Kind::committed) return state.committed.insert(answer).second;
        return report.kind == AtomicReport::Kind::found && report.begun->kind == BeginOutcome::Kind::finished;
    }

    RaceDatabase database_;
    std::array<std::shared_ptr<TransactionRunner>, runners> runners_;
    std::array<Key, keys> keys_;
    std::atomic<std::size_t> working_{owners};
    std::atomic<int> fenced_off_{0};
    std::mutex mutex_;  ///< of what was told
};

}  // namespace nebis::test
