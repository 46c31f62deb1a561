// SPDX-License-Identifier: Apache-2.0
#include "runtime/engine/startup_advice.hpp"

#include "base/platform/files.hpp"
#include "config/key_names.hpp"
#include "payload/response_size.hpp"

#include <filesystem>
#include <system_error>

namespace nebis::runtime {

std::string describe_data_source(std::string_view driver, std::string_view table, const config::DataSource& source) {
    std::string text = "driver " + std::string(driver);
    if (!table.empty()) text.append(", table ").append(table);
    if (const auto path = source.values.find("path"); path != source.values.end()) {
        std::error_code failed;
        const std::filesystem::path absolute = std::filesystem::absolute(platform::native_path(path->second), failed);
        text.append(", path ").append(failed ? path->second : platform::path_text(absolute));
    }
    return text;
}

std::optional<std::string> check_response_limit(const Store& store, std::size_t max_response_bytes) {
    const auto limit = store.response_limit();
    if (!limit || max_response_bytes <= payload::largest_body(limit->bytes)) return std::nullopt;
    return "max-response-bytes is " + std::to_string(max_response_bytes) + ", but the server's " +
           limit->server_setting + " leaves room for " + std::to_string(payload::largest_body(limit->bytes)) +
           " bytes, so larger responses are not stored; raise " + limit->server_setting +
           " or lower max-response-bytes";
}

std::optional<std::string> check_section_name(const config::Settings& settings, const std::string& section,
                                              const std::string& operation) {
    if (section == operation) return std::nullopt;
    // If the operation has its own section, a similar name is probably another operation, unless it differs only in
    // case.
    const std::string_view name = operation;
    const bool similar = settings.operations.contains(operation)
                             ? config::environment_part(section) == config::environment_part(operation)
                             : config::nearest(section, {&name, 1}).has_value();
    if (!similar) return std::nullopt;
    const std::string path = "operations." + section;
    const auto written = settings.where.lower_bound(path + ".");
    const bool located = written != settings.where.end() && written->first.starts_with(path + ".");
    return (located ? written->second.text() + ": " : std::string()) + path +
           " names no registered operation and has no effect; did you mean '" + operation + "'?";
}

}  // namespace nebis::runtime
