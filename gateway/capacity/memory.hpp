// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <utility>

namespace nebis::gateway {

/// A part of a shared total. It is given back at its destruction.
class Hold {
public:
    explicit Hold(std::atomic<std::size_t>& total) noexcept : total_(total) {}
    ~Hold() { set(0); }
    Hold(const Hold&) = delete;
    Hold& operator=(const Hold&) = delete;

    std::size_t bytes() const noexcept { return bytes_; }
    void set(std::size_t bytes) noexcept {
        if (bytes != bytes_) total_.fetch_add(bytes - std::exchange(bytes_, bytes), std::memory_order_relaxed);
    }
    /// Grows to at least `bytes`, unless the total would then pass `ceiling`.
    bool try_grow(std::size_t bytes, std::size_t ceiling) noexcept;

private:
    std::atomic<std::size_t>& total_;
    std::size_t bytes_ = 0;
};

/// What memory is wanted for, the most urgent first.
enum class Use : std::uint8_t {
    result,  ///< the response to a protected request, which the service has executed
    small,   ///< a request's head, and a small body or replay
    large,   ///< a large body or replay
};
inline constexpr std::array all_uses{Use::result, Use::small, Use::large};

/// The one count of the gateway's buffers, and the rules for its limit. **Threads**: safe.
///
/// The limit is divided into eighths. Large bodies, replays and results may fill five. Requests that wait for those
/// may hold one more. The seventh is left to small requests. The last is a reserve for results, so that a response is
/// recorded even if the requests that fill the rest are all waiting for their own responses.
class Memory {
public:
    static constexpr std::size_t min_limit = 16 << 20;
    /// A body or replay above this size is large.
    static constexpr std::size_t max_small_bytes = 64 * 1024;
    /// A body that is kept whole counts this many times: the gateway's copy, the engine's, and those for hashing or
    /// storing it.
    static constexpr std::size_t copies = 4;

    struct Waiting {
        std::atomic<std::size_t> requests{0};
        std::atomic<std::size_t> wanted{0};
        std::atomic<std::size_t> held{0};  ///< their part of `used`
    };

    std::size_t limit() const noexcept { return limit_.load(std::memory_order_relaxed); }
    void set_limit(std::size_t bytes) noexcept;

    /// How far `used` may grow for this use.
    std::size_t ceiling(Use use) const noexcept;
    /// By how much the requests that wait for this use would pass its ceiling.
    std::size_t shortage(Use use) const noexcept;
    /// How much the requests that wait for this use may hold, for one that holds `bytes` to join them.
    std::size_t max_held_waiting(Use use, std::size_t bytes) const noexcept;
    /// The most that one request, or all idle connections, may take.
    std::size_t max_portion() const noexcept { return 4 * eighth(); }
    std::size_t reserve_bytes() const noexcept { return eighth(); }
    /// Streams then move in small pieces.
    bool is_tight() const noexcept { return used.load(std::memory_order_relaxed) > 5 * eighth(); }
    bool is_full() const noexcept { return used.load(std::memory_order_relaxed) > limit(); }

    Waiting& waiting(Use use) noexcept { return waiting_[std::to_underlying(use)]; }
    const Waiting& waiting(Use use) const noexcept { return waiting_[std::to_underlying(use)]; }

    std::atomic<std::size_t> used{0};
    std::atomic<std::size_t> reserve_used{0};  ///< the part of `used` that is in the reserve for results

private:
    std::size_t eighth() const noexcept { return limit() / 8; }

    std::atomic<std::size_t> limit_{min_limit};
    std::array<Waiting, all_uses.size()> waiting_;
};

}  // namespace nebis::gateway
