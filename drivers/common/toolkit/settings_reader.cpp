// SPDX-License-Identifier: Apache-2.0
#include "toolkit/settings_reader.hpp"

#include "base/ascii.hpp"
#include "base/number.hpp"

#include <utility>

namespace nebis::driver {

const std::string* SettingsReader::value(std::string_view key) const {
    const auto at = settings_.values.find(std::string(key));
    return at == settings_.values.end() ? nullptr : &at->second;
}

void SettingsReader::refuse(std::string_view key, std::string_view must) {
    if (fault_) return;
    std::string message = "`";
    message.append(section_).append(key).append("` must be ").append(must);
    fault_ = Error(ErrorKind::misconfigured, std::move(message)).with_code(word_);
}

void SettingsReader::text(std::string_view key, std::string& into) {
    if (const auto* const written = value(key)) into = *written;
}

void SettingsReader::list(std::string_view key, std::vector<std::string>& into) {
    const auto* const written = value(key);
    if (!written) return;
    into.clear();
    for (std::string_view rest = *written;;) {
        const auto comma = rest.find(',');
        into.emplace_back(base::trim(rest.substr(0, comma)));
        if (comma == std::string_view::npos) return;
        rest.remove_prefix(comma + 1);
    }
}

void SettingsReader::flag(std::string_view key, bool& into) {
    const auto* const written = value(key);
    if (!written) return;
    if (*written != "true" && *written != "false") return refuse(key, "true or false");
    into = *written == "true";
}

void SettingsReader::number(std::string_view key, std::size_t& into, std::size_t least, std::size_t most) {
    const auto* const written = value(key);
    if (!written) return;
    const auto read = base::parse_number<std::size_t>(*written);
    if (!read || *read < least || *read > most)
        return refuse(key, "a number from " + std::to_string(least) + " to " + std::to_string(most));
    into = *read;
}

void SettingsReader::millis(std::string_view key, std::chrono::milliseconds& into, std::int64_t most) {
    const auto* const written = value(key);
    if (!written) return;
    const auto read = base::parse_number<std::int64_t>(*written);
    if (!read || *read < 1 || *read > most) return refuse(key, "a number from 1 to " + std::to_string(most));
    into = std::chrono::milliseconds(*read);
}

DriverKey driver_key(std::string name, DriverKey::Kind kind, std::string fallback, std::string about) {
    DriverKey made;
    made.name = std::move(name);
    made.kind = kind;
    made.fallback = std::move(fallback);
    made.about = std::move(about);
    if (kind == DriverKey::Kind::integer) {
        made.min = 1;
        made.max = SettingsReader::longest_millis;
    }
    return made;
}

DriverKey driver_number(std::string name, std::string fallback, std::int64_t min, std::int64_t max, std::string about) {
    DriverKey made = driver_key(std::move(name), DriverKey::Kind::integer, std::move(fallback), std::move(about));
    made.min = min;
    made.max = max;
    return made;
}

}  // namespace nebis::driver
