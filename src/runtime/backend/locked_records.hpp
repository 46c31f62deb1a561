// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/store.hpp"

#include <atomic>
#include <string_view>

namespace nebis::runtime {

class StoreClient;

/// Names the transaction that keeps a key "in progress". If a client dies before its COMMIT and the server sees no
/// close, the record stays locked, and neither a retry nor recovery can change it. **Threads**: safe.
class LockedRecords {
public:
    /// A request has found this key locked. Looks into it in the background, at most once a second. With
    /// `claims_inside`, the holder's record is not committed.
    void met(StoreClient& store, std::string_view trace_id, bool claims_inside) noexcept;

private:
    void report(StoreClient& store, const std::string& trace_id, bool lease_is_over, Deadline deadline);

    std::atomic<Deadline> next_read_{}, next_report_{};
};

}  // namespace nebis::runtime
