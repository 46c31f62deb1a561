// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/call/parts/call_context.hpp"

#include <optional>

namespace nebis::runtime {

/// Holds the hash by which a request is compared with its record. If the record was written with another hash scheme or
/// noise list, the request is hashed again the same way.
class RequestHasher {
public:
    explicit RequestHasher(const CallContext& context) noexcept : ctx_(context) {}

    const RequestHash& value() const noexcept { return hash_; }
    void set(const RequestHash& hash) noexcept { hash_ = hash; }

    /// Switches to the scheme of the record that a begin reported as `other_scheme`. Allowed once per record.
    std::optional<Error> adopt_scheme(const BeginOutcome& outcome);
    /// Switches to the scheme of a hash that a find returned. Returns false if this version does not know the scheme.
    bool make_comparable(const RequestHash& stored);
    /// A mismatch may be the retry of a request that was recorded with the long noise list. Returns true after
    /// switching to that list; the begin must then be repeated.
    bool try_other_noise(const BeginOutcome& outcome);
    /// Whether only one of the record and this operation has steps.
    bool differs_in_steps(const Record& record) const noexcept;
    /// Code without steps must leave an open request with steps alone.
    std::optional<Error> check_steps(const Record& record) const;
    /// Switches back to the hash that new records get.
    std::optional<Error> reset();

private:
    const CallContext& ctx_;
    RequestHash hash_;
    std::uint8_t scheme_changes_ = 0;
    bool tried_other_noise_ = false;
};

}  // namespace nebis::runtime
