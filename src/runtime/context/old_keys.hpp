// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/store.hpp"

#include <atomic>
#include <mutex>
#include <optional>
#include <string>

namespace nebis::runtime {

/// What a fleet knows about an operation's records under the keys of earlier releases. It is part of the operation's
/// note, which an earlier release rewrites without it.
struct OldKeyPeriod {
    std::string keys_digest = {};  ///< of how the instance makes keys; empty in the note of an earlier release
    StoreMillis before = 0;        ///< a record that was created before this time may be under an old key
    bool has_ended = false;        ///< all of those records have expired

    friend bool operator==(const OldKeyPeriod&, const OldKeyPeriod&) = default;
};

/// Whether requests read their old keys. They do unless reporting/old_key_review.hpp has shown that no record is under
/// one. **Threads**: safe.
class OldKeys {
public:
    bool may_have_records() const noexcept { return may_have_records_.load(std::memory_order_relaxed); }

    /// A request that has found a record under an old key may write a new one there.
    void note_use() noexcept { was_used_.store(true, std::memory_order_relaxed); }
    bool take_use() noexcept { return was_used_.exchange(false, std::memory_order_relaxed); }

    /// Empty if the operation is not reviewed.
    std::optional<OldKeyPeriod> period() const {
        const std::lock_guard lock(mutex_);
        return period_;
    }
    void set_period(OldKeyPeriod period) {
        const std::lock_guard lock(mutex_);
        may_have_records_ = !period.has_ended;
        period_ = std::move(period);
    }

private:
    std::atomic<bool> may_have_records_{true}, was_used_{false};
    mutable std::mutex mutex_;
    std::optional<OldKeyPeriod> period_;
};

}  // namespace nebis::runtime
