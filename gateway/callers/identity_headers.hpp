// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "callers/types.hpp"

#include <span>
#include <string>
#include <vector>

namespace nebis::gateway::callers {

/// The headers in which a trusted proxy or an authentication service names the caller and the tenant.
class IdentityHeaders {
public:
    explicit IdentityHeaders(const CallerSettings& settings);

    /// **Errors**: "unauthenticated" if one of the headers is missing, empty, repeated or unusable.
    Result<Identity> read(std::span<const Header> headers) const;
    const std::vector<std::string>& names() const { return names_; }
    /// The part of `Caller::rule` that depends on the names.
    std::string rule() const;

private:
    std::vector<std::string> names_;  ///< the caller's header, and then the tenant's if it is set
};

}  // namespace nebis::gateway::callers
