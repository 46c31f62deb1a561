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

/// Renews the leases of all running attempts in this process, in one batch per store, and at the gate. If a lease
/// cannot be renewed, its attempt's stop token fires. protocol::LeaseSchedule decides what is due. **Threads**: safe.
class LeaseRenewer {
public:
    using Clock = std::chrono::steady_clock;

    using Slot = protocol::LeaseSchedule::Slot;

    explicit LeaseRenewer(telemetry::InstanceMetrics& metrics) : metrics_(metrics) {}
    ~LeaseRenewer() { stop(); }

    /// `execution` keeps `store` and `gate` alive. `gate` may be null.
    Slot add(std::int64_t sent, const protocol::LeaseSchedule::Terms& terms, std::shared_ptr<ExecutionState> execution,
             StoreClient* store, GateClient* gate);
    void remove(Slot slot);
    /// Waits for the renewals that are being sent, which may include one for a removed lease.
    void await_round() { const std::lock_guard lock(ticking_); }

    /// Renews the leases that are due and waits a bounded time for the replies. A later call applies those of a slow
    /// store. Returns when the next call is due.
    Clock::time_point tick();
    /// Makes a background thread call `tick`. The thread starts with the first lease.
    void run_in_background() { background_ = true; }
    void stop();

private:
    struct Lease {
        std::shared_ptr<ExecutionState> execution;
        StoreClient* store = nullptr;
        GateClient* gate = nullptr;
        bool in_flight = false;
        bool removed = false;  ///< the slot stays in use until the pending renewal ends
        bool lost = false;     ///< already counted as lost
    };
    struct Round;
    void loop();
    bool collect(Round& round, std::int64_t now);
    bool create_jobs(const std::shared_ptr<Round>& round);
    bool apply_replies(Round& round);
    void end_renewal(Slot slot);
    void count_lost(Slot slot);
    void expire_leases(std::int64_t now);

    telemetry::InstanceMetrics& metrics_;
    std::mutex mutex_;
    std::condition_variable changed_;
    protocol::LeaseSchedule schedule_;
    std::vector<Lease> leases_;  // by slot
    std::int64_t wakes_at_ = protocol::LeaseSchedule::none;
    std::int64_t added_due_ = protocol::LeaseSchedule::none;  // earliest renewal of the leases added during this tick
    bool background_ = false;
    bool stopping_ = false;
    std::mutex ticking_;                               // one tick at a time
    std::vector<std::shared_ptr<Round>> open_rounds_;  // guarded by `ticking_`
    std::thread thread_;
};

}  // namespace nebis::runtime
