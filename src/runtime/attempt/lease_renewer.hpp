// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "protocol/lease_schedule.hpp"
#include "runtime/attempt/execution_state.hpp"
#include "runtime/backend/gate_client.hpp"
#include "runtime/backend/store_client.hpp"
#include "telemetry/metrics.hpp"

#include <chrono>
#include <condition_variable>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <thread>
#include <vector>

namespace nebis::runtime {

/// Keeps the leases of all running attempts of this process alive: whatever is due goes out in one batch per store, and
/// to the gate. A lease that can't be renewed fires its attempt's stop token. Which and when: protocol::LeaseSchedule.
/// **Threads**: safe.
class LeaseRenewer {
public:
    using Clock = std::chrono::steady_clock;

    using Slot = protocol::LeaseSchedule::Slot;

    explicit LeaseRenewer(telemetry::InstanceMetrics& metrics) : metrics_(metrics) {}
    ~LeaseRenewer() { stop(); }

    /// `execution` keeps alive what `store` and `gate` (null: none) belong to.
    Slot add(std::int64_t sent, const protocol::LeaseSchedule::Terms& terms, std::shared_ptr<ExecutionState> execution,
             StoreClient* store, GateClient* gate);
    void remove(Slot slot);

    /// Renews what is due, waiting for the answers a bounded time. Returns when it wants to be called again.
    Clock::time_point tick();
    /// A thread of its own calls `tick`; it starts with the first lease.
    void run_in_background() { background_ = true; }
    void stop();

private:
    struct Lease {
        std::shared_ptr<ExecutionState> execution;
        StoreClient* store = nullptr;
        GateClient* gate = nullptr;
        bool in_flight = false;
        bool removed = false;  ///< its slot is kept until the answer under way has come
        bool lost = false;     ///< and counted as such
    };
    struct Round;
    void loop();
    bool collect(Round& round, std::int64_t now);
    void back(Slot slot);
    void count_lost(Slot slot);
    void ended(std::int64_t now);

    telemetry::InstanceMetrics& metrics_;
    std::mutex mutex_;
    std::condition_variable changed_;
    protocol::LeaseSchedule book_;
    std::vector<Lease> leases_;  // by slot
    std::int64_t wakes_at_ = protocol::LeaseSchedule::none;
    std::int64_t added_due_ = protocol::LeaseSchedule::none;  // earliest of those added since the last tick began
    bool background_ = false;
    bool stopping_ = false;
    std::mutex ticking_;  // one round at a time
    std::thread thread_;
};

}  // namespace nebis::runtime
