// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/error.hpp"

#include <cstddef>
#include <string>
#include <string_view>
#include <unordered_set>
#include <vector>

namespace nebis::bulk {

/// The rows and records of `Request::explained`.
class Explained {
public:
    /// **Errors**: `rejected_input` "invalid".
    static Result<Explained> parse(const std::vector<std::string>& names);
    /// `sheet` is empty for the table with the rows.
    static std::string name_of(std::string_view sheet, std::size_t line);

    bool has_row(std::string_view sheet, std::size_t line) const;
    bool has_record(const std::string& id) const { return ids_.contains(id); }

private:
    struct Lines {
        std::string sheet;
        std::size_t first = 0, last = 0;
    };

    Result<void> add(std::string_view sheet, std::string_view name);

    std::vector<Lines> lines_;
    std::unordered_set<std::string> ids_;
};

}  // namespace nebis::bulk
