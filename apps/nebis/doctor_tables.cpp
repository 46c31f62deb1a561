// SPDX-License-Identifier: Apache-2.0
#include "doctor_tables.hpp"

#include "drivers.hpp"
#include "nebis/backlog.hpp"
#include "nebis/checkup.hpp"
#include "nebis/engine.hpp"
#include "nebis/health.hpp"
#include "terminal.hpp"

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <utility>

namespace nebis::app {
namespace {

constexpr std::chrono::seconds odd_clock{1};

boost::json::object json_of(const Checkup& one) {
    boost::json::object row{{"table", one.table}, {"verdict", one.trouble ? "WRONG" : "ok"}};
    if (one.trouble) row["trouble"] = one.trouble->text();
    if (one.key) {
        row["records"] = one.key->records;
        row["astray"] = one.key->astray;
    }
    row["server_errors"] = one.server_errors;
    if (one.unknown) row["unknown"] = *one.unknown;
    row["abandoned"] = one.abandoned;
    row["standing"] = one.standing;
    row["unfinished"] = one.unfinished;
    if (one.empty) row["empty"] = true;
    row["clock_ahead_millis"] = one.ahead.count();
    row["cautions"] = boost::json::array(one.cautions.begin(), one.cautions.end());
    return row;
}

void print(const Checkup& one) {
    if (one.trouble)
        std::printf("%s: error: %s\n", one.table.c_str(), one.trouble->message().c_str());
    else if (one.key)
        std::printf("%s: ok: %s, index intact\n", one.table.c_str(), number_of(one.key->records, "record").c_str());
    else
        std::printf("%s: ok\n", one.table.c_str());
    if (const std::size_t unknown = one.unknown.value_or(0); unknown > 0)
        std::printf("%s: %zu%s unknown to settle; see `nebis records list --status unknown`\n", one.table.c_str(),
                    unknown, unknown >= BacklogCensus::most_rows ? " or more" : "");
    if (one.server_errors > 0)
        std::printf("%s: %s to settle; see `nebis records list --response-status 5xx`\n", one.table.c_str(),
                    number_of(one.server_errors, "stored server error").c_str());
    if (one.abandoned > 0)
        std::printf("%s: %zu%s to settle whose leases have ended; see `nebis records list --unsettled`\n",
                    one.table.c_str(), one.abandoned, one.abandoned >= BacklogCensus::most_rows ? " or more" : "");
    if (one.standing > 0)
        std::printf("%s: %zu failed with an effect that was not undone; see `nebis records list --standing`\n",
                    one.table.c_str(), one.standing);
    if (one.unfinished > 0)
        std::printf("%s: %zu unfinished, waiting for a retry; see `nebis records list --unfinished`\n",
                    one.table.c_str(), one.unfinished);
    if (one.empty && !one.trouble)
        std::printf("%s: no records; if this store was restored or moved, do not start the instances\n",
                    one.table.c_str());
    for (const std::string& caution : one.cautions) std::fprintf(stderr, "note: %s\n", caution.c_str());
    if (std::chrono::abs(one.ahead) > odd_clock)
        std::fprintf(
            stderr,
            "note: the store's clock is %lld ms %s this machine's; leases and retention use the store's clock\n",
            static_cast<long long>(std::abs(one.ahead.count())), one.ahead.count() > 0 ? "ahead of" : "behind");
}

}  // namespace

ExitCode check_tables(const CheckFlags& flags, boost::json::object* json) {
    const auto loaded = flags.load_with_store();
    if (!loaded) return report(loaded.error());
    const auto all = check_up(flags.config_source(), program_drivers(), flags.open_options(),
                              flags.selected_data_source(), flags.table, deadline_in(flags.timeout_seconds));
    if (!all) return report(all.error());
    ExitCode code = ExitCode::done;
    boost::json::array rows;
    for (const Checkup& one : *all) {
        if (json)
            rows.push_back(json_of(one));
        else
            print(one);
        if (one.trouble) code = std::max(code, report(*one.trouble));
    }
    if (json) (*json)["tables"] = std::move(rows);
    return code;
}

}  // namespace nebis::app
