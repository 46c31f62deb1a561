// SPDX-License-Identifier: Apache-2.0
#include "settings/section.hpp"

#include "base/number.hpp"
#include "nebis/configuration.hpp"

namespace nebis::coordinators {

std::string Section::path(std::string_view key) const { return ("coordinators." + name_ + ".").append(key); }

bool Section::has(std::string_view key) const { return configuration_.has(path(key)); }

std::string Section::text(std::string_view key) const { return configuration_.text(path(key)); }

std::vector<std::string> Section::list(std::string_view key) const { return configuration_.list(path(key)); }

std::chrono::milliseconds Section::millis(std::string_view key) const {
    return std::chrono::milliseconds(base::parse_number<std::int64_t>(text(key)).value_or(0));
}

Error Section::error_at(std::string_view key, std::string_view message, std::string hint) const {
    if (has(key)) return configuration_.error_at(path(key), message, std::move(hint));
    return configuration_.error_at("coordinators." + name_, std::string(key).append(" ").append(message),
                                   std::move(hint));
}

}  // namespace nebis::coordinators
