// SPDX-License-Identifier: Apache-2.0
#include "runtime/duplicates/local_cache.hpp"

#include <gtest/gtest.h>

#include <atomic>
#include <memory>
#include <string>
#include <thread>
#include <vector>

namespace nebis::runtime {
namespace {

// A late instance of an answer must not come back once a newer one was seen.
TEST(LocalCacheRace, whoever_reads_never_sees_an_older_answer_than_before) {
    constexpr std::uint64_t versions = 20'000;
    LocalCache cache(16 * 100'000);
    const std::string key = "k";
    std::atomic<std::uint64_t> next{1};
    std::vector<std::jthread> threads;
    for (int i = 0; i < 3; ++i) {
        threads.emplace_back([&] {
            std::uint64_t seen = 0;
            const auto look = [&] {
                const auto found = cache.find({key, 0}, LocalCache::Clock::now()).result;
                const std::uint64_t there = found ? found->version : 0;
                ASSERT_GE(there, seen);
                seen = there;
            };
            for (std::uint64_t version = 0; (version = next++) <= versions && !testing::Test::HasFailure();) {
                auto result = std::make_shared<CachedResult>();
                result->trace_id = key;
                result->version = version;
                if (version % 8 == 0) std::this_thread::yield();  // others overtake it
                look();                                           // one that was overtaken may have come since
                cache.put(std::move(result), 0, LocalCache::Clock::now(), std::chrono::hours(1));
                look();
                ASSERT_GE(seen, version);
            }
        });
    }
    threads.clear();
    EXPECT_EQ(cache.find({key, 0}, LocalCache::Clock::now()).result->version, versions);
}

}  // namespace
}  // namespace nebis::runtime
