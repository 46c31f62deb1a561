// SPDX-License-Identifier: Apache-2.0
// Replaces v1.cpp where Nebis is built without Redis.
#include "subcommands.hpp"

namespace nebis::app {

void add_v1(CLI::App& app, ExitCode& code) {
    CLI::App* const v1 = app.add_subcommand("v1", "Not available: Nebis was built without Redis");
    v1->allow_extras();
    v1->callback([&code] {
        code = report({ErrorKind::misconfigured,
                       "`nebis v1` needs the Redis driver, but Nebis was built without it",
                       {},
                       "build it with -DNEBIS_WITH_REDIS=ON"});
    });
}

}  // namespace nebis::app
