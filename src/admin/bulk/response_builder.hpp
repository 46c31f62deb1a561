// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "admin/sheets/sheet.hpp"

#include <optional>
#include <string>
#include <vector>

namespace nebis::bulk {

/// Fills a ResponseTemplate for each record.
class ResponseBuilder {
public:
    /// `sheet` is null without a file. `fields` are the business fields that the records have; if it is null, every
    /// name is accepted. **Errors**: those that every record would have, such as an unknown name or broken JSON.
    static Result<ResponseBuilder> make(const ResponseTemplate& source, Outcome outcome, const Sheet* sheet,
                                        const std::vector<std::string>* fields);

    /// `row` is null without a file. **Errors**: a value is missing, rounded, or does not fit its place.
    Result<Response> build(const RecordView& view, const CsvRow* row) const;

private:
    enum class Escape : std::uint8_t { none, json_text, json_value, xml, form };
    struct Slot {
        std::string before, name;
        std::optional<std::size_t> column = {};
        Escape escape = Escape::none;
        bool intact = true;  ///< see `Sheet::is_intact`
        DecimalMark decimal_mark = DecimalMark::assumed_point;
    };
    struct Pattern {
        std::vector<Slot> slots;
        std::string end;

        /// The text with `value` in every slot.
        std::string sample(std::string_view value) const;
    };

    static Pattern split(std::string_view text);
    static Result<void> bind(Slot& slot, const Sheet* sheet, const std::vector<std::string>* fields);
    Result<void> choose_escapes(std::string_view content_type);
    Result<std::string> fill(const Pattern& pattern, const RecordView& view, const CsvRow* row) const;

    Pattern status_, body_;
    std::vector<std::pair<std::string, Pattern>> headers_;
    bool has_body_ = false, json_body_ = false;
};

}  // namespace nebis::bulk
