// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/error.hpp"
#include "nebis/postgres.hpp"

#include <array>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace nebis::postgres {

/// One address. `number` is its IP address, where that is known.
struct Place {
    std::string host, number, port;
};
using Parameters = std::vector<std::pair<std::string, std::string>>;

/// **Errors**: `misconfigured` for a malformed address.
Result<std::vector<Place>> places_of(const Options& options);

/// One place for each IP address of a host name; any other place as it is. Waits for the resolver.
Result<std::vector<Place>> resolve(const Place& place);

/// libpq's connection parameters, without the address. They hold the password: never logged. **Errors**:
/// `misconfigured` for TLS settings or a password file that can't be right.
Result<Parameters> parameters_of(const Options& options);

inline constexpr std::array<std::string_view, 6> ssl_modes{"disable", "allow",     "prefer",
                                                           "require", "verify-ca", "verify-full"};

}  // namespace nebis::postgres
