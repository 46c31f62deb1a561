// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/error.hpp"
#include "nebis/mysql.hpp"

#include <mysql.h>

#include <string>
#include <vector>

namespace nebis::mysql {

/// Where one server listens.
struct Place {
    std::string host;  ///< empty: a Unix socket
    unsigned port = 0;
    std::string socket;  ///< its path
};

/// Parses `Options::addresses`. **Errors**: `misconfigured` if an address is invalid or there is none.
Result<std::vector<Place>> places_of(const Options& options);
/// Sets the client options before connecting: TLS, the allowed authentication plug-ins, and no access to local files.
Result<void> prepare_handle(MYSQL* handle, const Options& options);

}  // namespace nebis::mysql
