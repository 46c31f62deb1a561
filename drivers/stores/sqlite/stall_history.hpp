// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/store.hpp"

#include <algorithm>
#include <array>
#include <bit>
#include <cstdint>
#include <limits>
#include <mutex>
#include <string>

namespace nebis::sqlite {

/// The recent stalls, as seen by one write transaction. A stall is a period in which the write lock was held for so
/// long that other writers had to wait at least `shortest_millis`.
struct Stalls {
    static constexpr std::int64_t shortest_millis = 100;
    static constexpr std::int64_t never = std::numeric_limits<std::int64_t>::max();
    /// One class for each doubling of the length, so that a short stall does not overwrite an earlier long one.
    static constexpr std::size_t classes = 16;

    /// Element i is the time since the end of the last stall of at least 100 ms × 2^i.
    std::array<std::int64_t, classes> ago_millis = all_never();

    /// Returns how much longer an expired lease of this length is protected from take-over, because a stall may have
    /// blocked its renewal. As after an outage, the grace period is one lease from the end of the stall. Owners renew
    /// after a third of the lease, so a stall shorter than an eighth of it is ignored.
    std::int64_t grace_left(std::int64_t lease_millis) const noexcept {
        const std::int64_t ago = ago_millis[class_of(lease_millis / 4)];
        return ago < lease_millis ? lease_millis - ago : 0;
    }
    /// The highest class that a stall of this length belongs to.
    static std::size_t class_of(std::int64_t millis) noexcept {
        const auto doublings = std::bit_width(static_cast<std::uint64_t>(std::max(millis, shortest_millis)) /
                                              static_cast<std::uint64_t>(shortest_millis));
        return std::min<std::size_t>(static_cast<std::size_t>(doublings) - 1, classes - 1);
    }

private:
    static constexpr std::array<std::int64_t, classes> all_never() {
        std::array<std::int64_t, classes> all{};
        for (auto& one : all) one = never;
        return all;
    }
};

/// Records stalls of the write lock and shares them between processes. Otherwise a process that arrives near the end of
/// a long transaction would see only a short wait, and would treat the expired leases as abandoned. A writer that fails
/// to get the lock records since when it has been blocked in `<database>-stall`, which is created on first use. The
/// next writer that gets the lock reads that file to learn the stall's length. If the file cannot be created, a process
/// knows only the stalls that it saw itself.
///
/// Times are CLOCK_MONOTONIC, which all processes of a machine share. Values left from an earlier boot delay a
/// take-over by at most one lease. **Threads**: safe.
class StallHistory {
public:
    explicit StallHistory(std::string database_path);
    ~StallHistory();
    StallHistory(const StallHistory&) = delete;
    StallHistory& operator=(const StallHistory&) = delete;

    /// Call this when a write requested at `asked` failed to get the write lock.
    void blocked(Deadline asked) noexcept;
    /// Call this when a write requested at `asked` has got the write lock, while it holds it.
    Stalls passed(Deadline asked) noexcept;

private:
    /// The whole content of the file. Times are in nanoseconds, and 0 means none.
    struct Entry {
        std::int64_t blocked_since = 0;
        std::array<std::int64_t, Stalls::classes> ends{};
    };

    bool open(bool create) noexcept;
    bool read(Entry& entry) noexcept;

    const std::string database_path_;
    std::mutex mutex_;
    int file_ = -1;
    std::int64_t looked_ = 0;  // when `passed` last tried to read the file
    Entry seen_;               // the stalls that this process saw itself
};

}  // namespace nebis::sqlite
