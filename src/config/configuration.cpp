// SPDX-License-Identifier: Apache-2.0
#include "nebis/configuration.hpp"

#include "base/ascii.hpp"
#include "base/platform/files.hpp"
#include "config/declared_keys.hpp"
#include "config/key_names.hpp"
#include "config/load.hpp"
#include "config/reference_page.hpp"

#include <algorithm>
#include <filesystem>
#include <set>

namespace nebis {
namespace {

std::string joined_items(const std::vector<std::string>& items) {
    std::string text;
    for (const std::string& item : items) text += (text.empty() ? "" : ", ") + item;
    return text;
}

/// The written values, plus the defaults of the keys that have no `<name>` in their path.
std::map<std::string, config::ShownValue, std::less<>> effective_values(const config::Settings& settings) {
    auto values = settings.shown;
    config::Settings copy = settings;  // the rows' accessors need a mutable object
    std::set<std::string_view> alternatives;
    for (const config::Row& row : config::table())
        if (values.contains(row.path)) alternatives.insert(row.alternative);
    for (const config::Row& row : config::table()) {
        if (row.path.find('<') != std::string_view::npos) continue;
        const std::string text = config::yaml_text(row, config::value_of(row, {copy, copy.defaults, {}}));
        if (!text.empty() && (row.alternative.empty() || alternatives.insert(row.alternative).second))
            values.try_emplace(std::string(row.path), config::ShownValue{text, {}, row.operation});
    }
    for (const auto& [name, source] : settings.data_sources) {
        values.try_emplace("datasources." + name + ".driver", config::ShownValue{source.driver});
        if (const auto path = source.values.find("path"); path != source.values.end())
            values.try_emplace("datasources." + name + ".path", config::ShownValue{config::yaml_scalar(path->second)});
    }
    for (const config::Row& row : settings.keys->adapter_rows()) {
        if (row.path.find('<') != std::string_view::npos || row.unset.empty()) continue;
        const std::string text(row.unset);
        values.try_emplace(
            std::string(row.path),
            config::ShownValue{
                row.kind == config::Kind::list ? "[" + text + "]" : config::yaml_text(row, text), {}, true});
    }
    return values;
}

}  // namespace

Result<Configuration> Configuration::load(const std::string& file, const Drivers& drivers, const OpenOptions& options) {
    const auto sources = config::load_options(options, &drivers);
    auto settings = file.empty() ? config::load_text("", "configuration", sources) : config::load(file, sources);
    if (!settings) return std::move(settings).error();
    return Configuration(std::make_shared<const config::Settings>(*std::move(settings)));
}

std::string Configuration::schema(const Drivers& drivers) { return config::json_schema(drivers); }

bool Configuration::has(std::string_view path) const { return settings_->where.contains(path); }

bool Configuration::has_section(std::string_view path) const {
    const std::string below = std::string(path) + ".";
    const auto has_key_below = [&](const auto& by_path) {
        const auto next = by_path.lower_bound(below);
        return next != by_path.end() && next->first.starts_with(below);
    };
    return has_key_below(settings_->where) || has_key_below(settings_->adapter_names);
}

std::string Configuration::text(std::string_view path) const {
    if (const auto written = settings_->adapter_values.find(path); written != settings_->adapter_values.end())
        return joined_items(written->second.items);
    const config::Row* row = settings_->keys->find_adapter_row(path);
    return row ? std::string(row->unset) : config::setting_text(*settings_, path);
}

std::vector<std::string> Configuration::list(std::string_view path) const {
    if (const auto written = settings_->adapter_values.find(path); written != settings_->adapter_values.end())
        return written->second.items;
    std::vector<std::string> items;
    if (const config::Row* row = settings_->keys->find_adapter_row(path))
        for (std::string_view rest = row->unset; !rest.empty();)
            items.emplace_back(base::trim(base::next_piece(rest, ',')));
    return items;
}

std::vector<std::string> Configuration::names(std::string_view section) const {
    const auto found = settings_->adapter_names.find(section);
    if (found == settings_->adapter_names.end()) return {};
    return {found->second.begin(), found->second.end()};
}

Result<std::string> Configuration::operation_text(const Policy& policy, std::string_view key) const {
    auto resolved = config::resolve(*settings_, policy);
    if (!resolved) return std::move(resolved).error();
    const config::Row* row = config::find_row(key);
    if (!row || !row->operation) return std::string();
    config::Settings unused;
    return joined_items(config::value_of(*row, {unused, *resolved, {}}).items);
}

std::string Configuration::file(std::string_view path) const {
    namespace fs = std::filesystem;
    std::string name = text(path);
    const auto written = settings_->where.find(path);
    if (name.empty() || written == settings_->where.end() || written->second.line == 0) return name;
    const fs::path given = platform::native_path(name);
    const fs::path beside = platform::native_path(written->second.source).parent_path() / given;
    std::error_code ignored;
    if (fs::exists(given, ignored) && !fs::exists(beside, ignored)) return name;
    return platform::path_text(beside);
}

std::vector<std::string> Configuration::adapter_files() const {
    std::vector<std::string> files;
    for (const auto& [path, value] : settings_->adapter_values)
        if (path.ends_with("-file")) files.push_back(file(path));
    return files;
}

Error Configuration::error_at(std::string_view path, std::string_view message, std::string hint) const {
    const std::string below = std::string(path) + ".";
    auto written = settings_->where.find(path);
    if (written == settings_->where.end()) written = settings_->where.lower_bound(below);
    const bool located =
        written != settings_->where.end() && (written->first == path || written->first.starts_with(below));
    return {ErrorKind::misconfigured,
            (located ? written->second.text() + ": " : std::string()).append(path).append(": ").append(message),
            {},
            std::move(hint)};
}

const std::vector<std::string>& Configuration::warnings() const noexcept { return settings_->warnings; }

std::string Configuration::yaml() const {
    std::string out = "nebis:\n  idempotent:\n";
    for (const auto& [path, value] : effective_values(*settings_)) {
        out += "    " + config::yaml_scalar(path) + ": " + value.yaml;
        if (const auto written = settings_->where.find(path); written != settings_->where.end())
            out += "  # " + written->second.text();
        out += '\n';
    }
    return out;
}

std::vector<std::string> Configuration::needs_restart(const Configuration& running) const {
    const auto now = effective_values(*settings_), before = effective_values(*running.settings_);
    std::set<std::string> changed;
    const auto compare = [&](const auto& one, const auto& other) {
        for (const auto& [path, value] : one)
            if (const auto found = other.find(path);
                !value.reloadable && (found == other.end() || found->second != value))
                changed.insert(path);
    };
    compare(now, before);
    compare(before, now);
    return {changed.begin(), changed.end()};
}

}  // namespace nebis
