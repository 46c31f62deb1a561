// SPDX-License-Identifier: Apache-2.0
#include "admin/bulk/response_builder.hpp"

#include "admin/bulk/attributes.hpp"
#include "admin/sheets/cells.hpp"
#include "admin/sheets/decoding.hpp"
#include "base/ascii.hpp"
#include "base/digest.hpp"
#include "base/json_writer.hpp"
#include "base/number.hpp"

#include <boost/json/parse.hpp>

#include <algorithm>
#include <utility>

namespace nebis::bulk {
namespace {

bool parses_as_json(std::string_view text) {
    boost::system::error_code error;
    boost::json::parse_options options;
    options.max_depth = 256;
    (void)boost::json::parse(text, error, {}, options);
    return !error;
}

bool starts_like_json(std::string_view text) {
    text = base::trim(text);
    return text.starts_with('{') || text.starts_with('[');
}

std::string xml_escaped(std::string_view value) {
    std::string text;
    for (const char c : value) {
        const bool special = std::string_view("<>&\"'").find(c) != std::string_view::npos;
        text += special ? "&#" + std::to_string(c) + ";" : std::string(1, c);
    }
    return text;
}

std::string form_escaped(std::string_view value) {
    std::string text;
    for (const char c : value) {
        const auto byte = static_cast<unsigned char>(c);
        const bool plain = base::is_alpha(c) || base::is_digit(c) || c == '-' || c == '.' || c == '_';
        text += plain ? std::string(1, c) : "%" + base::to_hex({&byte, 1});
    }
    return text;
}

Result<Response> response_of(const std::string& status, std::optional<std::string> body, std::vector<Header> headers) {
    const auto number = base::parse_number<int>(status);
    if (!status.empty() && !number) return bad_input("the status " + in_quotes(status) + " is not a number");
    return settled_response(number, std::move(body), std::move(headers));
}

}  // namespace

std::string ResponseBuilder::Pattern::sample(std::string_view value) const {
    std::string text;
    for (const Slot& slot : slots) text.append(slot.before).append(value);
    return text + end;
}

ResponseBuilder::Pattern ResponseBuilder::split(std::string_view text) {
    Pattern pattern;
    for (std::size_t open = text.find("{{"); open != std::string_view::npos; open = text.find("{{", open)) {
        const std::size_t close = text.find_first_of("{}\"\n", open + 2);
        if (close == std::string_view::npos || text.substr(close, 2) != "}}") {
            ++open;
            continue;
        }
        pattern.slots.push_back(
            {std::string(text.substr(0, open)), std::string(base::trim(text.substr(open + 2, close - open - 2)))});
        text.remove_prefix(close + 2);
        open = 0;
    }
    pattern.end = text;
    return pattern;
}

Result<void> ResponseBuilder::bind(Slot& slot, const Sheet* sheet, const std::vector<std::string>* fields) {
    if (constexpr std::string_view prefix = "record."; slot.name.starts_with(prefix)) {
        slot.name.erase(0, prefix.size());
    } else if (sheet && (sheet->has_title(slot.name) || base::parse_number<unsigned>(slot.name))) {
        const auto column = sheet->column(slot.name);
        if (!column) return column.error();
        slot.column = *column;
        slot.intact = sheet->is_intact(*column);
        slot.decimal_mark = sheet->decimal_mark(*column);
        return {};
    }
    if (!fields || std::ranges::count(*fields, slot.name) + std::ranges::count(standard_attributes, slot.name) > 0)
        return {};
    std::string message = "the response uses " + in_quotes(slot.name) + ", which is no column or business field";
    std::string known = "the records have id, key, caller, path";
    for (const std::string& field : *fields) known += ", " + field;
    return sheet ? sheet->column_needed(std::move(message), known) : bad_input(std::move(message), known);
}

Result<void> ResponseBuilder::choose_escapes(std::string_view content_type) {
    if (body_.slots.empty()) return {};
    const auto is_type = [&](std::string_view part) { return content_type.find(part) != std::string_view::npos; };
    const std::string sample = body_.sample("1");
    if (base::trim(sample) == "1") {  // the cell is the whole body
        body_.slots.front().before.clear();
        body_.end.clear();
        json_body_ = is_type("json");
        return {};
    }
    json_body_ = content_type.empty() ? starts_like_json(sample) : is_type("json");
    if (json_body_ && !parses_as_json(sample))
        return bad_input("the body's template is not valid JSON", "correct it, or set another Content-Type");
    const bool markup = is_type("xml") || is_type("html") || base::trim(sample).starts_with('<');
    const Escape other = is_type("urlencoded") ? Escape::form : markup ? Escape::xml : Escape::none;
    bool in_string = false;
    for (Slot& slot : body_.slots) {
        for (std::size_t i = 0; i < slot.before.size(); ++i) {
            if (slot.before[i] == '"') in_string = !in_string;
            if (slot.before[i] == '\\') ++i;
        }
        slot.escape = !json_body_ ? other : in_string ? Escape::json_text : Escape::json_value;
    }
    return {};
}

Result<ResponseBuilder> ResponseBuilder::make(const ResponseTemplate& source, Outcome outcome, const Sheet* sheet,
                                              const std::vector<std::string>* fields) {
    constexpr std::size_t max_slots = 200;
    ResponseBuilder builder;
    builder.status_ = split(source.status.empty() && outcome == Outcome::refused ? "422" : base::trim(source.status));
    builder.has_body_ = source.body.has_value();
    if (source.body) builder.body_ = split(without_byte_order_mark(*source.body));
    if (source.body && builder.body_.slots.empty()) builder.body_.end = *source.body;
    std::string content_type;
    for (const Header& header : source.headers) {
        builder.headers_.emplace_back(header.name, split(header.value));
        const bool fixed = builder.headers_.back().second.slots.empty();
        if (fixed && base::equal_ignoring_case(header.name, "Content-Type")) content_type = folded_name(header.value);
    }
    std::vector<Pattern*> patterns{&builder.status_, &builder.body_};
    for (auto& header : builder.headers_) patterns.push_back(&header.second);
    std::size_t slots = 0;
    for (Pattern* const pattern : patterns) {
        for (Slot& slot : pattern->slots) {
            if (++slots > max_slots) return bad_input("the response has more than 200 placeholders");
            if (auto bound = bind(slot, sheet, fields); !bound) return std::move(bound).error();
        }
    }
    if (auto chosen = builder.choose_escapes(content_type); !chosen) return std::move(chosen).error();
    if (auto sample = response_of(builder.status_.sample("200"), source.body, source.headers); !sample)
        return std::move(sample).error();
    return builder;
}

Result<std::string> ResponseBuilder::fill(const Pattern& pattern, const RecordView& view, const CsvRow* row) const {
    std::string text;
    for (const Slot& slot : pattern.slots) {
        const std::string_view value = slot.column ? bare_cell(row->cell(*slot.column)) : attribute_of(view, slot.name);
        if (value.empty())
            return bad_input("the response needs " + in_quotes(slot.name) +
                             (slot.column ? ", which is empty" : ", which the record does not have in full"));
        const auto unfit = [&](const char* why, const char* remedy) {
            return bad_input(in_quotes(slot.name) + " is " + in_quotes(value) + ", " + why, remedy);
        };
        if (slot.column && is_scientific(value))
            return unfit("which a spreadsheet has rounded", "use the original file");
        if (!slot.intact && is_long_number(row->cell(*slot.column)))
            return unfit("whose last digits a spreadsheet may have set to 0",
                         "use the original file; if the number is right, put ' before it");
        if (text.size() > max_file_bytes) return bad_input("the response is larger than 32 MiB");
        text += slot.before;
        switch (slot.escape) {
            case Escape::none: text += value; break;
            case Escape::xml: text += xml_escaped(value); break;
            case Escape::form: text += form_escaped(value); break;
            case Escape::json_text: {
                const std::string string = base::json_string(value);
                text.append(string, 1, string.size() - 2);
                break;
            }
            case Escape::json_value: {
                auto json = json_number(value, slot.decimal_mark);
                if (std::string word = folded_name(value); word == "true" || word == "false" || word == "null")
                    json = std::move(word);
                if (starts_like_json(value) && parses_as_json(value)) json = value;
                if (!json)
                    return unfit("which is not clearly a number",
                                 "write it like 1234.50, or put the placeholder in quotes");
                text += *json;
            }
        }
    }
    return text + pattern.end;
}

Result<Response> ResponseBuilder::build(const RecordView& view, const CsvRow* row) const {
    const auto status = fill(status_, view, row);
    if (!status) return status.error();
    auto body = fill(body_, view, row);
    if (!body) return std::move(body).error();
    if (json_body_ && !parses_as_json(*body)) return bad_input("the body is not valid JSON");
    std::vector<Header> headers;
    for (const auto& [name, pattern] : headers_) {
        auto value = fill(pattern, view, row);
        if (!value) return std::move(value).error();
        headers.push_back({name, *std::move(value)});
    }
    return response_of(*status, has_body_ ? std::optional(*std::move(body)) : std::nullopt, std::move(headers));
}

}  // namespace nebis::bulk
