// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "common_flags.hpp"
#include "exit_code.hpp"

#include <boost/json.hpp>

#include <cstdint>
#include <string>
#include <vector>

namespace nebis::app {

/// What `nebis doctor` looks at when it is given a configuration.
struct CheckFlags : TableFlags {
    std::int64_t timeout_seconds = 3600;
};

/// Says of each record table whether it can be trusted: on stdout, or into `json` if that isn't null.
ExitCode check_tables(const CheckFlags& flags, boost::json::object* json);

}  // namespace nebis::app
