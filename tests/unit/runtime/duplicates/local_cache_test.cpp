// SPDX-License-Identifier: Apache-2.0
#include "runtime/duplicates/local_cache.hpp"

#include <gtest/gtest.h>

#include <algorithm>
#include <memory>
#include <string>
#include <vector>

// Finished answers in the process take no more memory than they may, however they go.
namespace {

using namespace std::chrono_literals;
using nebis::CachedResult;
using nebis::base::HashedKey;
using nebis::runtime::LocalCache;

class LocalCaches : public testing::Test {
protected:
    /// All hashes are one: there is one shard.
    static HashedKey key(const std::string& text) { return {text, 0}; }

    void put(const std::string& text, std::uint64_t version = 1) {
        auto result = std::make_shared<CachedResult>();
        result->trace_id = text;
        result->version = version;
        result->response.body = std::string(1'000, 'x');
        made_.push_back(result);
        cache_.put(std::move(result), 0, now_, 5s);
    }
    std::ptrdiff_t alive() const {
        return std::count_if(made_.begin(), made_.end(), [](const auto& one) { return !one.expired(); });
    }

    LocalCache cache_{16 * 20'000};  // room for fewer than 20 in each shard
    LocalCache::Clock::time_point now_ = LocalCache::Clock::now();
    std::vector<std::weak_ptr<const CachedResult>> made_;
};

TEST_F(LocalCaches, answers_are_found_until_their_time_is_over) {
    put("a");
    now_ += 5s - 1ms;
    EXPECT_TRUE(cache_.find(key("a"), now_).result);
    now_ += 1ms;
    EXPECT_FALSE(cache_.find(key("a"), now_).result);
}

TEST_F(LocalCaches, an_older_answer_never_replaces_a_newer_one) {
    for (const std::uint64_t version : {2, 3, 1}) put("a", version);
    EXPECT_EQ(cache_.find(key("a"), now_).result->version, 3U);
}

TEST_F(LocalCaches, those_whose_time_is_over_go_with_the_next_that_comes) {
    for (int i = 0; i < 10; ++i) put("old " + std::to_string(i));
    now_ += 5s;
    put("new");
    EXPECT_EQ(alive(), 1);
}

TEST_F(LocalCaches, what_was_dropped_replaced_or_found_too_late_takes_no_memory_beyond_the_bound) {
    for (int i = 0; i < 200; ++i) {
        const std::string text = "dropped " + std::to_string(i);
        put(text);
        cache_.drop(key(text));
    }
    EXPECT_LT(alive(), 20);
    for (std::uint64_t version = 1; version < 200; ++version) put("replaced", version);
    EXPECT_LT(alive(), 20);
    ASSERT_TRUE(cache_.find(key("replaced"), now_).result);
    EXPECT_EQ(cache_.find(key("replaced"), now_).result->version, 199);
    for (int i = 0; i < 200; ++i) {
        const std::string text = "late " + std::to_string(i);
        put(text);
        EXPECT_FALSE(cache_.find(key(text), now_ + 5s).result);
    }
    EXPECT_LT(alive(), 20);
}

}  // namespace
