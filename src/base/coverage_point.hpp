// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>
#include <cstdint>
#include <string_view>

/// Counters on rare branches, so that tests and proofs can check that a branch was reached. Reaching one costs an
/// atomic increment.
namespace nebis::base {

class CoveragePoint {
public:
    explicit CoveragePoint(const char* text) noexcept : text_(text), next_(head_.load(std::memory_order_relaxed)) {
        while (!head_.compare_exchange_weak(next_, this, std::memory_order_release, std::memory_order_relaxed)) {}
    }
    void hit() noexcept { hits_.fetch_add(1, std::memory_order_relaxed); }

    /// The total count of all points with this text.
    static std::uint64_t hits(std::string_view text) noexcept {
        std::uint64_t sum = 0;
        for (const CoveragePoint* mark = head_.load(std::memory_order_acquire); mark; mark = mark->next_)
            if (text == mark->text_) sum += mark->hits_.load(std::memory_order_relaxed);
        return sum;
    }

private:
    static inline constinit std::atomic<CoveragePoint*> head_{nullptr};
    const char* const text_;
    CoveragePoint* next_;
    std::atomic<std::uint64_t> hits_{0};
};

}  // namespace nebis::base

#define NEBIS_COVER(text)                                      \
    do {                                                       \
        static ::nebis::base::CoveragePoint nebis_mark_(text); \
        nebis_mark_.hit();                                     \
    } while (false)
