// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/admin.hpp"
#include "records/times.hpp"

#include <CLI/CLI.hpp>

#include <string>
#include <tuple>
#include <utility>
#include <vector>

namespace nebis::app {

/// The flags that select records, as they were typed.
struct FilterFlags {
    std::vector<std::string> statuses, fields, response_statuses;
    std::string operation, since, until, caller, contains;

    bool any() const noexcept {
        return !(statuses.empty() && fields.empty() && response_statuses.empty() && operation.empty() &&
                 since.empty() && until.empty() && caller.empty() && contains.empty());
    }
};

/// `status_flag` names the flag for the record's status; pass null for a command in which `--status` means something
/// else. Empty values are refused, because an unset shell variable must not select every record.
inline void add_filter_flags(CLI::App& command, FilterFlags& flags, const char* status_flag = "--status") {
    const auto add = [&](const char* name, auto& value, const char* about) {
        return command.add_option(name, value, about)->check([](const std::string& text) -> std::string {
            return text.empty() ? "the value is empty" : "";
        });
    };
    if (status_flag)
        add(status_flag, flags.statuses, "unknown, processing, success, fail, rejected or marked")->delimiter(',');
    add("--operation", flags.operation, "Only this operation");
    add("--since", flags.since, "Created since: 15m, 7d, 2026-01-31T17:30+08:00; UTC without an offset");
    add("--until", flags.until, "Created before this time");
    add("--caller", flags.caller, "Only this caller");
    add("--contains", flags.contains, "A part of the key, the path or a business field");
    add("--field", flags.fields, "A business field's exact value; repeatable")
        ->type_name("NAME=VALUE")
        ->allow_extra_args(false);
    add("--response-status", flags.response_statuses, "The stored response's status: 500, 5xx or 409,5xx")
        ->allow_extra_args(false);
}

/// **Errors**: `rejected_input` "invalid".
inline Result<RecordFilter> filter_of(const FilterFlags& flags) {
    RecordFilter filter{.operation = flags.operation, .caller = flags.caller, .contains = flags.contains};
    for (const std::string& name : flags.statuses) {
        const auto status = parse_record_status(name);
        if (!status) return status.error();
        filter.statuses.push_back(*status);
    }
    for (const auto& [name, text, time] :
         {std::tuple{"--since", &flags.since, &filter.from}, {"--until", &flags.until, &filter.to}}) {
        const auto parsed = text->empty() ? StoreMillis{0} : read_time_flag(name, *text);
        if (!parsed) return parsed.error();
        *time = *parsed;
    }
    for (const std::string& field : flags.fields) {
        const std::size_t equals = field.find('=');
        if (equals == 0 || equals == std::string::npos || equals + 1 == field.size())
            return Error(ErrorKind::rejected_input, "--field needs a name and a value", {}, "write --field order=SO-1")
                .with_code("invalid");
        filter.fields.push_back({field.substr(0, equals), field.substr(equals + 1)});
    }
    for (const std::string& status : flags.response_statuses)
        filter.response_status += (filter.response_status.empty() ? "" : ",") + status;
    return filter;
}

}  // namespace nebis::app
