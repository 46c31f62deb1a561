// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "names.hpp"
#include "round_trip.hpp"

#include <atomic>
#include <optional>
#include <string_view>

namespace nebis::redis::records {

/// Returns the value of one field of an INFO reply.
std::string_view info_field(std::string_view info, std::string_view name);

/// Keeps keys from being claimed on a server that is set to forget them. **Threads**: safe.
class RetentionGuard {
public:
    explicit RetentionGuard(bool requires_persistence) noexcept : requires_persistence_(requires_persistence) {}

    /// Why a server with this INFO reply must not hold records.
    std::optional<Error> objection_to(std::string_view info) const;
    /// Asks the server of each bucket, because `CONFIG SET` or a failover can change the answer after the start.
    std::optional<Error> review(Asking& asking, const Names& names, Deadline deadline) noexcept;
    /// True from a review that objects until one that every server passes.
    bool objects() const noexcept { return objects_.load(std::memory_order_relaxed); }

private:
    const bool requires_persistence_;
    std::atomic<bool> objects_{false};
};

}  // namespace nebis::redis::records
