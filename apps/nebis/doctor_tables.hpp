// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "exit_code.hpp"

#include <boost/json.hpp>

#include <cstdint>
#include <string>
#include <vector>

namespace nebis::app {

/// What `nebis doctor` looks at when it is given a configuration.
struct TableFlags {
    std::string config;
    std::string data_source = "primary";
    std::string table;
    std::vector<std::string> sets;
    std::int64_t timeout_seconds = 3600;
};

/// Says of each record table whether it can be trusted: on stdout, or into `json` if that isn't null.
ExitCode check_tables(const TableFlags& flags, boost::json::object* json);

}  // namespace nebis::app
