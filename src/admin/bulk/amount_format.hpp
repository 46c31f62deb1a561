// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/bulk.hpp"

#include <compare>
#include <optional>
#include <string>
#include <string_view>

namespace nebis::bulk {

/// How a file's amounts differ from those of the records. Amounts are results of `comparable_number`.
struct AmountFormat {
    int exponent = 0;
    bool negative = false;

    /// **Errors**: `rejected_input` "invalid" for a unit that is no power of ten.
    static Result<AmountFormat> of(const File& file);
    /// The usual format, if any, in which a record's amount equals a row's.
    static std::optional<AmountFormat> between(std::string_view of_record, std::string_view of_row);

    /// A record's amount as the file would have it.
    std::string in_file(std::string_view amount) const;
    std::string unit() const;

    friend auto operator<=>(const AmountFormat&, const AmountFormat&) = default;
};

}  // namespace nebis::bulk
