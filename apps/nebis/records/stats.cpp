// SPDX-License-Identifier: Apache-2.0
#include "records/shared.hpp"
#include "records/times.hpp"
#include "subcommands.hpp"

namespace nebis::app {
namespace {

struct StatsFlags : OperatorFlags {
    std::string since = "24h", operation;
};

void print_section(const std::vector<Row>& rows) {
    if (rows.size() < 2) return;
    print_line("");
    print_rows(rows);
}

Result<std::chrono::milliseconds> time_since(const std::string& text) {
    using std::chrono::milliseconds;
    if (auto range = parse_time_range(text)) return range;
    const auto time = read_time_flag("--since", text);
    if (!time) return time.error();
    const auto now = std::chrono::floor<milliseconds>(std::chrono::system_clock::now()).time_since_epoch();
    if (*time >= now.count())
        return Error(ErrorKind::rejected_input, "--since is in the future", {}, "a time without an offset is in UTC")
            .with_code("invalid");
    return now - milliseconds(*time);
}

/// Summaries cannot say which errors have been settled since, so this reads the records.
RecordCount stored_server_errors(const Admin& admin, const std::string& operation, StoreMillis from) {
    const auto counted = admin.count({.operation = operation,
                                      .statuses = {RecordStatus::success, RecordStatus::rejected},
                                      .from = from,
                                      .response_status = "5xx"});
    if (counted) return *counted;
    print_note("the stored server errors could not be counted: " + counted.error().text());
    return {.records = 0, .complete = false};
}

std::string with_server_errors(std::string object, const RecordCount& errors) {
    object.pop_back();
    return object + R"(,"server_errors":{"records":)" + std::to_string(errors.records) + R"(,"complete":)" +
           (errors.complete ? "true" : "false") + "}}";
}

void print_server_errors(const RecordCount& errors) {
    if (errors.records == 0 && errors.complete) return;
    print_line(number_of(errors.records, "stored server error") +
               (errors.complete ? "" : ", but not all records were read") +
               "; see `nebis records list --response-status 5xx`");
}

ExitCode show_stats(const Admin& admin, const StatsFlags& flags) {
    const auto range = time_since(flags.since);
    if (!range) return report(range.error());
    const auto stats = admin.stats(*range, flags.operation);
    if (!stats) return report(stats.error());
    if (stats->truncated) print_note("there are too many summaries to read them all; choose a shorter time");
    const RecordCount errors = stored_server_errors(admin, flags.operation, stats->from);
    if (flags.json) {
        print_line(with_server_errors(to_json(*stats), errors));
        return ExitCode::done;
    }
    if (stats->operations.empty()) {
        print_server_errors(errors);
        print_note("no requests were counted; instances report every few seconds unless analysis.enabled is false");
        return ExitCode::done;
    }
    using std::to_string;
    print_line("since " + format_time(stats->from));
    print_server_errors(errors);
    std::vector<Row> rows{{"OPERATION", "REQUESTS", "REPLAYS", "IN PROGRESS", "MISMATCHES", "UNKNOWN", "DUPLICATES"}};
    for (const auto& [operation, n] : stats->operations)
        rows.push_back({operation, to_string(n.requests()), to_string(n.replays), to_string(n.in_progress),
                        to_string(n.mismatches), to_string(n.unknown), percent(n.duplicate_rate())});
    print_section(rows);
    rows = {{"OBSERVED", "OPERATION", "ENFORCEMENT WOULD"}};
    for (const Stats::Observed& one : stats->observed)
        rows.push_back({to_string(one.requests), one.operation, one.would});
    print_section(rows);
    const auto or_dash = [](const std::string& text) { return text.empty() ? "-" : text; };
    rows = {{"DUPLICATES", "OPERATION", "CALLER"}};
    for (const Stats::Caller& one : stats->callers)
        rows.push_back(
            {to_string(one.duplicates), one.operation.empty() ? "(several)" : one.operation, or_dash(one.caller)});
    print_section(rows);
    rows = {{"DUPLICATES", "OPERATION", "RECORD", "CALLER", "KEY"}};
    for (const Stats::Key& one : stats->keys)
        rows.push_back(
            {to_string(one.duplicates), one.operation, one.record_id, or_dash(one.caller), or_dash(one.key)});
    print_section(rows);
    rows = {{"ANOMALY", "OPERATION", "LAST 15 MINUTES", "USUALLY", "CHECK"}};
    for (const Anomaly& one : stats->anomalies) {
        const bool jumped = one.kind == Anomaly::Kind::jumped;
        rows.push_back({jumped ? "duplicates jumped" : "duplicates vanished", one.operation, percent(one.rate),
                        percent(one.usual_rate),
                        jumped ? "retrying clients, or a key that is too wide" : "the key rule"});
    }
    print_section(rows);
    return ExitCode::done;
}

}  // namespace

void add_stats(CLI::App& app, ExitCode& code) {
    const auto flags = std::make_shared<StatsFlags>();
    CLI::App* const command =
        add_admin_command(app, "stats", "Show duplicates by operation, caller and key", flags, &show_stats, code);
    command->add_option("--since", flags->since, "Since 15m, 7d or 2026-01-31T09:30Z; at most 90 days ago")
        ->capture_default_str();
    command->add_option("--operation", flags->operation, "Only this operation");
    command->footer(
        "The figures cover all instances that use this data source. A duplicate is a replay, an in-progress\n"
        "answer or a mismatch. A range begins at a whole minute, hour or day. JSON also has the counts over\n"
        "time.\n\n"
        "The totals are exact, but a crash loses the last seconds. The counts of callers and keys are\n"
        "estimates if there are many, or above 1,000 duplicates a second. Stored server errors are counted\n"
        "up to 1,000.\n\n"
        "An anomaly compares the last 15 minutes with the day before. It needs 50 recent and 200 earlier\n"
        "requests. Duplicates have jumped if there are at least 20, and their rate is 3 times the usual one\n"
        "and 5 percentage points above it. They have vanished at a tenth of the usual rate, if 10 were\n"
        "expected.\n\n"
        "Examples:\n"
        "  nebis stats --data nebis.db\n"
        "  nebis stats --config nebis.yaml --since 1h -o json\n\n"
        "Exit codes: 0 done, 2 usage, 3 `migrate up` is needed, 5 invalid configuration, 6 store unavailable.");
}

}  // namespace nebis::app
