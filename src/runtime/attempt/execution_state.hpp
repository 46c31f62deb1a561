// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/store.hpp"

#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <limits>
#include <memory>
#include <mutex>
#include <optional>
#include <stop_token>
#include <string>

namespace nebis::payload {
class SpillFiles;
class Sealer;
}  // namespace nebis::payload

namespace nebis::runtime {

class Call;
class CallWatch;
class StepRun;

/// The state behind an `Execution`. The call and the LeaseRenewer write it, and handlers read it on any thread.
///
/// Losing the lease is permanent: it happens when `lose()` is called or `holds_lease()` finds the lease expired.
struct ExecutionState {
    using Clock = std::chrono::steady_clock;

    std::string key;
    std::string trace_id;
    std::string lock_name;  ///< in a shared lock service; see `name_in_gate`
    std::string request_id;
    std::string transaction_id;  ///< `hooked`: set before the handler starts
    std::shared_ptr<const std::string> operation;
    Owner owner;
    std::atomic<std::uint64_t> version{0};  ///< set by the runner in `claim: inside`, once the record is inserted
    std::atomic<std::uint32_t> attempt{1};

    // See provider_key.hpp.
    std::atomic<std::uint32_t> claimed_attempts{1};  ///< as in the record, also if the claim's reply was lost
    std::string claimed_provider_key;                ///< empty unless the claim names it
    bool is_step = false, lacks_provider_key = false;

    /// The end of the lease minus the safety margin. The maximum value means that there is no lease (`claim: inside`,
    /// unprotected).
    std::atomic<Clock::rep> lease_end{std::numeric_limits<Clock::rep>::max()};

    const payload::Sealer* sealing = nullptr;  ///< the engine's; seals what a transaction runner writes

    payload::SpillFiles* answer_files = nullptr;  ///< the engine's; null if the operation does not spill responses
    std::size_t spilled_max = 0;                  ///< the largest body that is spilled
    std::optional<Response> spilled;              ///< the reference to the last spilled response

    bool unprotected = false;      ///< the attempt runs without a record
    bool marks_writes = false;     ///< its claim says so; see write_marks.hpp
    bool mark_decides = false;     ///< the mark could not be read, so an unknown outcome leaves it unchanged
    const Store* store = nullptr;  ///< of the record, with its seals
    std::chrono::milliseconds retention{std::chrono::hours(24)};
    std::size_t max_response_bytes = 0;  ///< 0: no limit, unless `keeps_no_answer` is set
    bool keeps_no_answer = false;        ///< max-response-bytes 0: the record is a tombstone

    std::size_t store_limit = std::numeric_limits<std::size_t>::max();  ///< see StoreClient::response_limit
    std::string refusal_type;             ///< `atomic`: the type of the `Rejected` that the body threw
    std::vector<Header> refusal_headers;  ///< its headers, if it was a `DetailedRejection`
    std::vector<Header> binding;          ///< stored with the response; see identify/senders/response_binding.hpp

    std::atomic<const char*> evidence{nullptr};  ///< for the column `outcome_ref`; see identify/forwarded.hpp

    std::shared_ptr<StepRun> steps;  ///< null unless the operation has steps

    std::shared_ptr<CallWatch> watch;  ///< null outside a crash test

    Call* call = nullptr;          ///< the call that this is a part of
    std::uint32_t lease_slot = 0;  ///< used only by the LeaseRenewer

    const std::string& name_in_gate() const noexcept { return lock_name.empty() ? trace_id : lock_name; }

    bool must_mark_writes() const noexcept { return marks_writes && !unprotected; }

    bool holds_lease() noexcept {
        if (lost_.load(std::memory_order_acquire)) return false;
        if (Clock::now().time_since_epoch().count() < lease_end.load(std::memory_order_acquire)) return true;
        lose();
        return false;
    }

    /// Negative if the lease has expired.
    Clock::duration lease_left(Clock::time_point now) const noexcept {
        return Clock::duration(lease_end.load(std::memory_order_acquire)) - now.time_since_epoch();
    }

    /// Marks the lease as lost and fires the stop token.
    void lose() noexcept {
        if (lost_.exchange(true, std::memory_order_acq_rel)) return;
        std::optional<std::stop_source> source;
        {
            const std::lock_guard lock(mutex_);
            source = stop_;
        }
        if (source) source->request_stop();
    }
    bool lost() const noexcept { return lost_.load(std::memory_order_acquire); }

    /// Only extends the lease, so a renewal's late reply never shortens it. A lost lease stays lost.
    void prolong(Clock::time_point end) noexcept {
        Clock::rep current = lease_end.load(std::memory_order_relaxed);
        const Clock::rep wanted = end.time_since_epoch().count();
        while (current < wanted && !lease_end.compare_exchange_weak(current, wanted, std::memory_order_acq_rel)) {}
    }

    /// Created on first use, because most handlers never ask for it.
    std::stop_token stop_token() {
        const std::lock_guard lock(mutex_);
        if (!stop_) {
            stop_.emplace();
            if (lost()) stop_->request_stop();
        }
        return stop_->get_token();
    }

private:
    std::atomic<bool> lost_{false};
    std::mutex mutex_;
    std::optional<std::stop_source> stop_;
};

}  // namespace nebis::runtime
