// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/call/parts/call_context.hpp"

namespace nebis::runtime {

/// Keeps the provider's key of a request without steps the same until no attempt can have had an effect with it.
///
/// A claim overwrites the columns from which that key follows. So a begin that may take a record over first only asks
/// for it, and a second one names the key that the record had.
class ProviderKeyPart {
public:
    explicit ProviderKeyPart(CallContext& context) noexcept : ctx_(context) {}

    /// Call it once the execution has its owner and its steps.
    void adopt(KeyRule::Kind source) noexcept;
    /// Makes the begin report a record instead of taking it over, unless that record was just read.
    void complete(BeginRequest& request) noexcept;
    /// Returns true if the begin must be repeated, to take over the record that it has reported.
    bool prepare_take_over(const BeginOutcome& outcome);
    /// Takes the count of attempts in the record that this call has claimed, which may have been freed since it was
    /// read.
    void claimed(std::uint32_t attempts, bool took_over) noexcept;
    /// A corrected request has deleted the failed record, whose key the provider may know.
    void renew();
    /// A repeat without an effect does not show that the unknown attempt before it had none.
    RecordStatus recorded_status(RecordStatus status) const noexcept;

private:
    CallContext& ctx_;
    bool applies_ = false;
    bool asked_first_ = false;  ///< the last begin would have taken a record over
    bool has_read_record_ = false;
    bool repeats_unknown_attempt_ = false;
};

}  // namespace nebis::runtime
