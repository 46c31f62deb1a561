// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "common_flags.hpp"
#include "exit_code.hpp"

#include <boost/json.hpp>

#include <cstdint>
#include <string>
#include <vector>

namespace nebis::app {

/// The flags of `nebis doctor --config`.
struct CheckFlags : TableFlags {
    std::int64_t timeout_seconds = 3600;
};

/// Checks each record table. Writes the results to `json`, or to stdout if that is null.
ExitCode check_tables(const CheckFlags& flags, boost::json::object* json);

}  // namespace nebis::app
