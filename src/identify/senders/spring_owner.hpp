// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "identify/senders/response_binding.hpp"

/// Two stored formats of the Spring starter of release 0.3.0: the accounts that are part of its keys, and the header
/// `Nebis-Owner`. They are still computed, so that both releases can use each other's records. Never change them.
namespace nebis::identify {

inline constexpr std::string_view spring_owner_header = "Nebis-Owner";
/// Marks a response that the starter's resolver made, unless the claim says who sent the request.
inline constexpr std::string_view spring_resolved_header = "Nebis-Resolved";

/// Returns the tenant with the tenant and user ids of headers such as X-Tenant-Id appended. A header is not verified,
/// so it may divide a caller's keys further, but never stands for a whole tenant.
std::string with_spring_accounts(std::string tenant, std::span<const Header> headers);

struct SpringOwner {
    std::string digest;     ///< empty if the scope is enough, and for the senders of other entry points
    bool personal = false;  ///< it covers a user or a secret that the scope does not
};
SpringOwner spring_owner_of(const Request& request, const SharingRules& rules);

/// `name` is in lower case.
bool is_servlet_session_cookie(std::string_view name) noexcept;

}  // namespace nebis::identify
