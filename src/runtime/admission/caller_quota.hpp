// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <boost/unordered/unordered_flat_map.hpp>

#include <array>
#include <chrono>
#include <cstddef>
#include <cstring>
#include <mutex>
#include <string_view>

namespace nebis::runtime {

/// Limits how many new keys a caller may create. A caller may use its whole quota at once, and the quota refills evenly
/// over the window. One time is stored per caller: when its quota will be full again. **Threads**: safe.
class CallerQuota {
public:
    using Clock = std::chrono::steady_clock;
    /// A cryptographic digest, so that no caller's name is stored and no caller can collide with another on purpose.
    using Caller = std::array<unsigned char, 16>;
    struct Terms {
        std::size_t keys = 0;
        std::chrono::milliseconds window{0};
    };

    /// Tracks at most `max_callers`. The least recently seen are dropped, which resets their quota.
    explicit CallerQuota(std::size_t max_callers) : per_generation_(max_callers < 2 ? 1 : max_callers / 2) {}

    static Caller caller(std::string_view operation, std::string_view tenant, std::string_view principal);

    /// Takes one key from the quota and returns 0, or returns how long it is until one is available.
    std::chrono::milliseconds take(const Caller& caller, const Terms& terms, Clock::time_point now);
    /// Undoes `take` for a key that was not new.
    void give_back(const Caller& caller, const Terms& terms);
    /// Counts a new key for which `take` had failed.
    void count(const Caller& caller, const Terms& terms, Clock::time_point now);
    std::size_t callers() const;

private:
    struct Hash {
        using is_avalanching = void;
        std::size_t operator()(const Caller& caller) const noexcept {
            std::size_t hash;
            std::memcpy(&hash, caller.data(), sizeof hash);
            return hash;
        }
    };
    using Table = boost::unordered_flat_map<Caller, Clock::time_point, Hash>;
    Clock::time_point& full_at(const Caller& caller);

    const std::size_t per_generation_;
    mutable std::mutex mutex_;
    Table young_, old_;  ///< `old_` is dropped as a whole when `young_` is full
};

}  // namespace nebis::runtime
