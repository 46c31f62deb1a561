// SPDX-License-Identifier: Apache-2.0
#include "nebis/split.hpp"

#include "common_flags.hpp"
#include "drivers.hpp"
#include "nebis/engine.hpp"
#include "subcommands.hpp"
#include "terminal.hpp"

#include <boost/json.hpp>

#include <cstdio>
#include <memory>
#include <string>

namespace nebis::app {
namespace {

constexpr const char* split_help =
    R"(First create the new tables with `nebis migrate up`, and append them to the operation's `shards`
on every instance. Then run this once, while the instances keep running. Requests for the keys
that move get 503 while their last records are copied; the command prints how long that took.
It can be interrupted and run again without losing records.

It needs the privileges of a migration. If it dies while keys are paused, they get 503 until the
next run. Archived rows are not moved.

Afterwards, an instance with the old list answers moved keys with 503 and cannot restart. Two
triggers on each old table ensure that, for one hash per insert. Drop them once no such instance
can return: nebis_moved_<n>_insert and nebis_moved_<n>_update on PostgreSQL, <table>_i<n> and
<table>_u<n> on MySQL.

Example:
  nebis split --config nebis.yaml --operation pay

Exit codes: 0 done; 1 failed; 2 usage; 5 configuration or privileges; 6 running attempts took too
long or the database is unavailable (run it again).)";

struct SplitFlags : ConfigFlags {
    std::string operation;
    std::size_t batch = 200;
    std::int64_t longest_fence_millis = 30'000;
    std::int64_t timeout_seconds = 86'400;
    bool json = false;
};

ExitCode split(const SplitFlags& flags) {
    if (const auto loaded = flags.load_with_store(); !loaded) return report(loaded.error());
    SplitOptions how;
    how.batch = flags.batch;
    how.longest_fence = std::chrono::milliseconds(flags.longest_fence_millis);
    how.progress = [](const std::string& what) { std::fprintf(stderr, "%s\n", what.c_str()); };
    const auto done = nebis::split(flags.config_source(), program_drivers(), flags.open_options(), flags.operation, how,
                                   deadline_in(flags.timeout_seconds));
    if (!done) return report(done.error());
    boost::json::array rows;
    for (const SplitPair& one : *done) {
        rows.push_back(boost::json::object{{"from", one.from},
                                           {"to", one.to},
                                           {"moved", one.rows},
                                           {"moved_while_blocked", one.behind_fence},
                                           {"blocked_millis", one.unavailable.count()},
                                           {"already_split", one.before}});
        if (!flags.json)
            std::printf("%s -> %s: %s moved, %zu of them while requests were blocked for %lld ms%s\n", one.from.c_str(),
                        one.to.c_str(), number_of(one.rows, "record").c_str(), one.behind_fence,
                        static_cast<long long>(one.unavailable.count()), one.before ? " (already split)" : "");
    }
    if (flags.json) print_line(boost::json::serialize(boost::json::object{{"tables", rows}}));
    return ExitCode::done;
}

}  // namespace

void add_split(CLI::App& app, ExitCode& code) {
    const auto flags = std::make_shared<SplitFlags>();
    CLI::App* const command =
        app.add_subcommand("split", "Double the number of an operation's shards")->footer(split_help);
    add_config_flags(*command, *flags);
    command->add_option("--operation", flags->operation, "The operation whose shards are doubled")->required();
    command->add_option("--batch", flags->batch, "Rows per commit")->check(CLI::Range(1, 1000))->capture_default_str();
    command
        ->add_option("--longest-fence-millis", flags->longest_fence_millis,
                     "How long moving keys may be blocked before the split backs out")
        ->check(CLI::Range(100, 600'000))
        ->capture_default_str();
    add_timeout_flag(*command, flags->timeout_seconds);
    add_output_flag(*command, flags->json);
    command->callback([flags, &code] { code = split(*flags); });
}

}  // namespace nebis::app
