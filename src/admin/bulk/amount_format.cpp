// SPDX-License-Identifier: Apache-2.0
#include "admin/bulk/amount_format.hpp"

#include "admin/sheets/cells.hpp"
#include "admin/sheets/decoding.hpp"
#include "admin/sheets/numbers.hpp"

namespace nebis::bulk {

Result<AmountFormat> AmountFormat::of(const File& file) {
    constexpr int max_exponent = 18;
    const auto unit =
        file.amount_unit.empty() ? "1" : comparable_number(bare_cell(file.amount_unit), DecimalMark::point);
    for (AmountFormat format{-max_exponent, file.negative_amounts}; format.exponent <= max_exponent; ++format.exponent)
        if (format.unit() == unit) return format;
    return bad_input("the amount unit " + in_quotes(file.amount_unit) + " is no power of ten",
                     "write 0.01 if the records have cents and the file has not, or 100 for the reverse");
}

std::optional<AmountFormat> AmountFormat::between(std::string_view of_record, std::string_view of_row) {
    for (const int exponent : {0, -2, 2, -3, 3})
        for (const bool negative : {false, true})
            if (const AmountFormat format{exponent, negative}; format.in_file(of_record) == of_row) return format;
    return std::nullopt;
}

std::string AmountFormat::in_file(std::string_view amount) const {
    const bool has_minus = amount.starts_with('-') != negative && magnitude(amount) != "0";
    return (has_minus ? "-" : "") + times_power_of_ten(magnitude(amount), exponent);
}

std::string AmountFormat::unit() const { return times_power_of_ten("1", exponent); }

}  // namespace nebis::bulk
