// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/call/parts/call_context.hpp"

#include <memory>
#include <utility>

namespace nebis::runtime {

/// `corrected-requests`: a different request replaces a record that has had no effect. After a mismatch the record is
/// read, and purged by version; then the call begins again. Such a record has no live attempt and changes only with a
/// new version, and every store keeps fencing tokens growing across a purge. The request machine sees the last begin.
class Correction {
public:
    explicit Correction(const CallContext& context) noexcept : ctx_(context) {}

    void set_key_source(KeyRule::Kind source) noexcept { key_source_ = source; }
    /// True for FAIL, and for a request that was only declined.
    static bool may_replace(const Record& record) noexcept;
    bool allowed() const;
    bool applies_to(const BeginOutcome& outcome) const {
        return outcome.kind == BeginOutcome::Kind::mismatch && tries_ < max_tries && allowed();
    }

    /// Returns the store job that reads and purges the record. It is pending until `take_result` or `cancel`.
    /// Without `after_mismatch`, the key always counts as free, and the next begin decides.
    std::shared_ptr<StoreJob> start(const RequestHash& hash, const StoreDeadline& deadline, bool after_mismatch = true);
    bool pending() const noexcept { return result_ != nullptr; }
    bool tried() const noexcept { return tries_ > 0; }
    /// Returns whether the key is free. If it is not, there are no more tries.
    Result<bool> take_result();
    void cancel() noexcept { result_ = nullptr; }

private:
    /// Other requests may fail under the same key between a purge and the next begin.
    static constexpr std::uint8_t max_tries = 3;

    const CallContext& ctx_;
    std::shared_ptr<Result<bool>> result_;  ///< shared with the job: a driver may write it after the deadline
    KeyRule::Kind key_source_ = KeyRule::Kind::automatic;
    std::uint8_t tries_ = 0;
};

}  // namespace nebis::runtime
