// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/call/parts/call_context.hpp"

#include <chrono>
#include <optional>

namespace nebis::runtime {

/// One request's share of its caller's quota of new keys. It is taken before the store is asked, and committed or
/// released once it is known whether the key is new. Does nothing if the operation has no quota.
class QuotaTicket {
public:
    explicit QuotaTicket(const CallContext& context) noexcept : ctx_(context) {}

    /// Returns false if the caller is over its quota.
    bool take();
    /// The request created a record.
    void commit();
    /// The key was known, or no record was created. Does nothing after `commit`.
    void release();
    void settle(bool key_is_new) { key_is_new ? commit() : release(); }

    /// How long a caller that is over its quota has to wait.
    std::chrono::milliseconds retry_after() const noexcept { return retry_after_; }
    /// Counts how a request was answered if its caller was over the quota.
    void count_verdict(protocol::Verdict verdict) const;

private:
    CallerQuota::Terms terms() const noexcept { return {ctx_.settings().quota_new_keys, ctx_.settings().quota_window}; }

    const CallContext& ctx_;
    std::chrono::milliseconds retry_after_{0};
    std::optional<CallerQuota::Caller> caller_;
    bool taken_ = false;
    bool committed_ = false;
};

}  // namespace nebis::runtime
