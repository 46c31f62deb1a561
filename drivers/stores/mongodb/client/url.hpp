// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "client/library.hpp"
#include "nebis/mongodb.hpp"

namespace nebis::mongodb {

struct Target {
    Owned<mongoc_uri_t> uri;
    std::string database;
    std::chrono::milliseconds primary_wait;  ///< how long a call waits while there is no primary
};

/// Checks the URL and applies the other options to it, without any I/O.
/// **Errors**: `misconfigured`, without any part of the URL.
Result<Target> parse_target(const Options& options);

}  // namespace nebis::mongodb
