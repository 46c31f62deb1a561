// SPDX-License-Identifier: Apache-2.0
#include "nebis/reseal.hpp"

#include "common_flags.hpp"
#include "drivers.hpp"
#include "nebis/engine.hpp"
#include "subcommands.hpp"
#include "terminal.hpp"

#include <boost/json.hpp>

#include <cstdio>
#include <memory>

namespace nebis::app {
namespace {

constexpr const char* reseal_help =
    R"(Run it when every instance seals with the new key (seal.current), before you remove the old key.
It is safe while instances run, and can be interrupted and run again.

It also covers the archive and the files in spill.folder, and skips rows that have changed in the
last second. Waiting for the retention is not enough, because unknown records do not expire.

Example:
  nebis reseal --config nebis.yaml

Exit codes: 0 all records use the current key; 1 failed; 2 usage; 4 some records are damaged or
their key is missing; 5 configuration or privileges; 6 some records were in use or the store is
unavailable (run it again).)";

struct ResealFlags : TableFlags {
    std::size_t batch = 50;
    std::int64_t timeout_seconds = 3600;
    bool json = false;
};

ExitCode reseal(const ResealFlags& flags) {
    if (const auto loaded = flags.load_with_store(); !loaded) return report(loaded.error());
    ResealOptions how;
    how.batch = flags.batch;
    const auto done = nebis::reseal(flags.config_source(), program_drivers(), flags.open_options(),
                                    flags.selected_data_source(), flags.table, how, deadline_in(flags.timeout_seconds));
    if (!done) return report(done.error());
    ExitCode code = ExitCode::done;
    boost::json::array rows;
    for (const Resealed& one : *done) {
        rows.push_back(boost::json::object{{"table", one.table},
                                           {"records", one.looked_at},
                                           {"resealed", one.sealed},
                                           {"in_use", one.in_use},
                                           {"not_decrypted", one.unopened},
                                           {"unreadable", one.unreadable}});
        if (!flags.json)
            std::printf("%s: %s, %zu resealed, %zu in use, %zu cannot be opened, %zu unreadable\n", one.table.c_str(),
                        number_of(one.looked_at, "record").c_str(), one.sealed, one.in_use, one.unopened,
                        one.unreadable);
        if (one.unopened + one.unreadable > 0)
            code = ExitCode::refused;
        else if (one.in_use > 0 && code == ExitCode::done)
            code = ExitCode::unreachable;
    }
    if (flags.json) print_line(boost::json::serialize(boost::json::object{{"tables", rows}}));
    return code;
}

}  // namespace

void add_reseal(CLI::App& app, ExitCode& code) {
    const auto flags = std::make_shared<ResealFlags>();
    CLI::App* const command =
        app.add_subcommand("reseal", "Encrypt stored bodies with the current key")->footer(reseal_help);
    add_config_flags(*command, *flags);
    add_table_flags(*command, *flags);
    command->add_option("--batch", flags->batch, "Rows per commit")->check(CLI::Range(1, 1000))->capture_default_str();
    add_timeout_flag(*command, flags->timeout_seconds);
    add_output_flag(*command, flags->json);
    command->callback([flags, &code] { code = reseal(*flags); });
}

}  // namespace nebis::app
