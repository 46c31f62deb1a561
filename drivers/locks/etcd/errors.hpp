// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/error.hpp"

#include <string_view>

namespace nebis::etcd {

/// Classifies an error reply. Unknown errors are `maybe_applied`.
Error error_of(long status, std::string_view body);

bool is_lease_gone(const Error& error) noexcept;   ///< the lease does not exist or has expired
bool is_token_stale(const Error& error) noexcept;  ///< nothing was applied; log in again

}  // namespace nebis::etcd
