// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/messaging_source.hpp"

#include <list>
#include <unordered_map>

namespace nebis::messaging {

/// The messages that a consumer holds, in the order of their arrival. It chooses the next batch. **Threads**: one.
class HeldMessages {
public:
    using Clock = std::chrono::steady_clock;

    enum class Stage : std::uint8_t {
        waiting,  ///< for its turn and for `due`
        running,
        decided,  ///< the broker has yet to hear `decision`, not before `due`
        gone,     ///< finished or revoked; a batch that still refers to it must ignore it
    };
    struct Entry {
        Delivery delivery;
        Stage stage = Stage::waiting;
        Clock::time_point due = {};
        std::uint32_t delays = 0;
        std::uint32_t failures = 0;
        Decision decision = {};
    };
    using Entries = std::vector<std::shared_ptr<Entry>>;

    std::size_t size() const noexcept { return entries_.size(); }
    void add(Delivery delivery);
    void revoke(std::uint64_t order_group);
    void clear();
    /// Drops the entries that are `gone`.
    void sweep();

    /// Marks up to `limit` entries as running. Lowers `next` to the time at which a delayed one is due.
    Entries take_batch(std::size_t limit, Clock::time_point now, Clock::time_point& next);
    /// Records the decisions about a batch.
    void decide(const Entries& batch, std::vector<Decision> decisions);
    /// Returns the entries whose decision is due.
    Entries decided(Clock::time_point now) const;

private:
    std::list<std::shared_ptr<Entry>> entries_;
    /// How many messages a batch may take of an order group that had to wait. Each that is begun behind a waiting
    /// message costs two writes, so the number restarts at 1 and grows with each finished message.
    std::unordered_map<std::uint64_t, std::size_t> windows_;
};

}  // namespace nebis::messaging
