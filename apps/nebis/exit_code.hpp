// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/error.hpp"

/// The exit codes of all subcommands. Scripts rely on the numbers; docs/reference/cli.md lists them.
namespace nebis::app {

enum class ExitCode : int {
    done = 0,
    failed = 1,         ///< any other failure
    usage = 2,          ///< invalid command line
    needs_up = 3,       ///< `migrate up` is needed
    refused = 4,        ///< an operator must decide or repair something first
    configuration = 5,  ///< invalid configuration, or missing privileges
    unreachable = 6,    ///< the store is unavailable or busy; retry later
};

/// Prints the error to stderr and returns its exit code.
ExitCode report(const Error& error);

}  // namespace nebis::app
