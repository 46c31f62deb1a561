// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "codec.hpp"

#include <charconv>
#include <cstdint>
#include <map>
#include <string>

namespace nebis::mysql {

/// Server variables and status counters by name, from answers with two columns. Which of them exist depends on the
/// server and its plugins.
class Facts {
public:
    explicit Facts(const Answers& answers) {
        for (const Answer& rows : answers)
            for (std::size_t row = 0; row < rows.size(); ++row) all_.emplace(rows.bytes(row, 0), rows.bytes(row, 1));
    }
    bool has(const std::string& name) const { return all_.contains(name); }
    std::string text(const std::string& name) const { return has(name) ? all_.at(name) : std::string(); }
    std::uint64_t number(const std::string& name) const {
        const std::string digits = text(name);
        std::uint64_t value = 0;
        std::from_chars(digits.data(), digits.data() + digits.size(), value);
        return value;
    }

private:
    std::map<std::string, std::string> all_;
};

}  // namespace nebis::mysql
