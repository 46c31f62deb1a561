// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/hashed_key.hpp"
#include "nebis/answer.hpp"
#include "nebis/store.hpp"

#include <boost/unordered/unordered_flat_map.hpp>

#include <array>
#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <mutex>
#include <vector>

namespace nebis::runtime {

/// What a leader sends to its joiners.
struct FlightResult {
    enum class Kind : std::uint8_t {
        answer,        ///< valid for every joiner
        dated_answer,  ///< valid at `as_of`; a joiner that arrived later begins again
        dated_busy,    ///< another attempt was running at `as_of`; a joiner that arrived later begins again
        running,       ///< an attempt is running, and the joiner does not wait for it
        begin_again,   ///< the leader has no result to share
    };
    Kind kind = Kind::begin_again;
    Answer answer;
    std::chrono::steady_clock::time_point as_of{};  ///< when the leader sent its last query that got a reply
};

class FlightLeader {
public:
    /// False if the attempt may have been taken over, or if its end may be in the store, where other processes can see
    /// it before this one does. Called on any thread, with the flight's lock held.
    virtual bool surely_runs() const noexcept = 0;

protected:
    ~FlightLeader() = default;
};

class FlightJoiner {
public:
    /// Returns an owning pointer to this. Called with the flight's lock held.
    virtual std::shared_ptr<FlightJoiner> retain() = 0;
    /// Called on the leader's thread, without the lock.
    virtual void on_flight_result(std::shared_ptr<const FlightResult> result) = 0;

protected:
    ~FlightJoiner() = default;
};

/// The keys that this process is working on. The first request for a key leads. Requests with the same trace id and
/// hash join it and do no I/O. A request with another hash goes to the store. **Threads**: safe.
class SingleFlight {
public:
    explicit SingleFlight(std::size_t max_waiting) : max_waiting_(max_waiting) {}

    enum class Entry : std::uint8_t {
        leads,   ///< `complete` must follow
        joined,  ///< the leader will send a result
        busy,    ///< an attempt is running, and this request does not wait for it or too many are waiting
        full,    ///< too many are waiting, and it is not known whether an attempt runs
        alone,   ///< ask the store without leading: the hash differs, or the leader's attempt may have ended
    };
    /// Registers a request as `leader` or as `joiner`. A patient joiner waits for the end of the attempt; any other
    /// waits only until the attempt is known to run.
    Entry enter(const FlightLeader& leader, FlightJoiner& joiner, const base::HashedKey& key, const RequestHash& hash,
                bool patient);

    struct Joiner {
        std::shared_ptr<FlightJoiner> call;
        bool patient;
        bool saw_it_run;  ///< an attempt was running after it joined
    };
    /// Notes that the leader's attempt runs. Removes and returns the joiners that are not patient.
    std::vector<std::shared_ptr<FlightJoiner>> mark_running(const base::HashedKey& key, const FlightLeader* leader);
    /// Ends the flight and returns its joiners. Does not allocate.
    std::vector<Joiner> complete(const base::HashedKey& key, const FlightLeader* leader) noexcept;

    enum class Left : std::uint8_t {
        no,              ///< it stays because of `only_if_running`, or its leader is about to send the result
        while_running,   ///< an attempt was running after it joined
        status_unknown,  ///< it is not known whether an attempt runs
    };
    /// Removes a joiner; with `only_if_running`, only if it saw the attempt run.
    Left leave(const base::HashedKey& key, const FlightJoiner* joiner, bool only_if_running);

    std::size_t waiting() const noexcept { return waiting_.load(std::memory_order_relaxed); }

    /// More duplicates of one key are a flood, not retries.
    static constexpr std::size_t max_waiting_per_key = 1'000;

private:
    static constexpr std::size_t shard_count = 16;
    struct Flight {
        const FlightLeader* leader = nullptr;
        RequestHash hash;
        bool running = false;
        std::vector<Joiner> joiners;
    };
    struct alignas(64) Shard {
        std::mutex mutex;
        boost::unordered_flat_map<base::HashedKey, Flight, base::HashedKeyHash> flights;  // the leaders own the keys
    };
    Shard& shard_of(const base::HashedKey& key) noexcept { return shards_[key.shard(shard_count)]; }

    const std::size_t max_waiting_;
    std::atomic<std::size_t> waiting_{0};
    std::array<Shard, shard_count> shards_;
};

}  // namespace nebis::runtime
