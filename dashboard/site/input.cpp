// SPDX-License-Identifier: Apache-2.0
#include "dashboard/site/input.hpp"

#include "base/ascii.hpp"
#include "base/digest.hpp"
#include "base/input/header_text.hpp"
#include "base/input/json_members.hpp"
#include "base/input/url_text.hpp"
#include "base/input/utf8.hpp"
#include "base/number.hpp"
#include "dashboard/site/problem.hpp"
#include "path.hpp"

#include <boost/json/serialize.hpp>

#include <algorithm>

namespace nebis::dashboard {
namespace {

constexpr std::size_t max_listed_texts = 100;

void check_parameter_name(std::string_view name, std::span<const std::string_view> names) {
    if (std::ranges::find(names, name) != names.end()) return;
    std::string list;
    for (const auto known : names) list.append(list.empty() ? "" : ", ").append(known);
    refuse_parameter(base::printable(name, 64), "is not a parameter of this request",
                     list.empty() ? "it takes none" : "it takes " + list);
}

std::string form_decoded(std::string_view text) {
    std::string spaced(text);
    std::ranges::replace(spaced, '+', ' ');
    return base::percent_decoded(spaced);
}

std::string checked_text(std::string_view name, std::string_view text, std::size_t max_bytes) {
    if (text.size() > max_bytes) refuse_parameter(name, "has more than " + std::to_string(max_bytes) + " bytes");
    if (!base::is_utf8(text) || text.contains('\0')) refuse_parameter(name, "must be UTF-8 without NUL");
    return std::string(text);
}

std::string item_text(std::string_view name, const boost::json::value& item, std::size_t max_bytes) {
    if (item.is_int64() || item.is_uint64()) return boost::json::serialize(item);
    if (!item.is_string()) refuse_parameter(name, "must contain only strings");
    return checked_text(name, item.get_string(), max_bytes);
}

boost::json::array parameter_array(std::string_view name, std::string_view json) {
    boost::system::error_code error;
    auto value = boost::json::parse(json, error, {}, base::json_options());
    if (error || !value.is_array()) refuse_parameter(name, "must be an array");
    return std::move(value.get_array());
}

void check_text_count(std::string_view name, std::size_t count) {
    if (count > max_listed_texts)
        refuse_parameter(name, "has more than " + std::to_string(max_listed_texts) + " entries");
}

}  // namespace

void refuse_parameter(std::string_view name, std::string_view why, std::string hint) {
    refuse(400, "invalid", "`" + std::string(name) + "` " + std::string(why), std::move(hint));
}

Input::Input(const Request& request, std::span<const std::string_view> names) {
    if (request.method == "POST")
        read_body(request, names);
    else
        read_query(request.query, names);
}

void Input::read_query(std::string_view query, std::span<const std::string_view> names) {
    while (!query.empty()) {
        std::string_view pair = base::next_piece(query, '&');
        if (pair.empty()) continue;
        const std::string name = form_decoded(base::next_piece(pair, '='));
        check_parameter_name(name, names);
        if (pair.empty()) continue;
        std::string& value = values_[name].text;
        if (!value.empty() && name != "status") refuse_parameter(name, "is given twice");
        value += (value.empty() ? "" : ",") + form_decoded(pair);
    }
}

void Input::read_body(const Request& request, std::span<const std::string_view> names) {
    // A page of another origin cannot send this type without a preflight request.
    std::string_view type = request.content_type;
    if (!base::equal_ignoring_case(base::trim(base::next_piece(type, ';')), "application/json"))
        refuse(415, "invalid", "the body must be JSON", "send Content-Type: application/json; curl does with --json");
    if (!request.query.empty()) refuse(400, "invalid", "a POST takes no query", "put the parameters in the JSON body");
    std::string_view json = request.body;
    if (json.starts_with("\xEF\xBB\xBF")) json.remove_prefix(3);
    if (!read_object(json, names))
        refuse(400, "invalid", "the body is not a JSON object in UTF-8", "it may have no comments or trailing commas");
}

bool Input::read_object(std::string_view json, std::span<const std::string_view> names) {
    const auto object = base::parse_object(json);
    if (!object) return false;
    for (const auto& member : *object) {
        const std::string name(member.key());
        check_parameter_name(name, names);
        if (const auto* text = member.value().if_string())
            values_[name] = {std::string(*text), true};
        else if (!member.value().is_null())
            values_[name] = {std::string(base::member_text(json, name)), false};
    }
    return true;
}

void Input::require(std::string_view name, std::string hint) const {
    if (!has(name)) refuse_parameter(name, "is missing", std::move(hint));
}

std::string Input::text(std::string_view name, std::size_t max_bytes) const {
    const auto found = values_.find(name);
    if (found == values_.end()) return {};
    const auto& [text, is_string] = found->second;
    if (!is_string) refuse_parameter(name, "must be a string");
    return checked_text(name, text, max_bytes);
}

std::string Input::word(std::string_view name) const {
    std::string word(base::trim(text(name, 64)));
    std::ranges::transform(word, word.begin(), base::lower);
    return word;
}

std::optional<std::string> Input::document(std::string_view name) const {
    const auto found = values_.find(name);
    return found == values_.end() ? std::nullopt : std::optional(found->second.text);
}

std::optional<std::uint64_t> Input::number(std::string_view name, std::uint64_t min, std::uint64_t max) const {
    const auto text = document(name);
    if (!text) return std::nullopt;
    std::string_view digits = *text;
    if (digits.ends_with(".0")) digits.remove_suffix(2);  // from clients that keep all numbers as floats
    const auto value = base::parse_number<std::uint64_t>(digits);
    if (!value || *value < min || *value > max)
        refuse_parameter(name, "must be a whole number from " + std::to_string(min) + " to " + std::to_string(max));
    return value;
}

bool Input::flag(std::string_view name) const {
    const std::string text = document(name).value_or("false");
    if (text == "1" || base::equal_ignoring_case(text, "true")) return true;
    if (text != "0" && !base::equal_ignoring_case(text, "false")) refuse_parameter(name, "must be true or false");
    return false;
}

std::string Input::bytes(std::string_view name) const {
    std::string encoded = text(name, std::string::npos), decoded;
    std::erase_if(encoded, [](char c) { return c == '\r' || c == '\n'; });
    if (!base::from_base64(encoded, decoded)) refuse_parameter(name, "must be base64");
    return decoded;
}

Input Input::object(std::string_view name, const std::vector<std::string_view>& names) const {
    Input members;
    if (!members.read_object(document(name).value_or("{}"), names)) refuse_parameter(name, "must be an object");
    return members;
}

std::vector<Input> Input::objects(std::string_view name, const std::vector<std::string_view>& names) const {
    std::vector<Input> items;
    for (const auto& item : parameter_array(name, document(name).value_or("[]"))) {
        Input members;
        if (!members.read_object(boost::json::serialize(item), names))
            refuse_parameter(name, "must contain only objects");
        items.push_back(std::move(members));
    }
    return items;
}

std::vector<std::string> Input::texts(std::string_view name, std::size_t max_bytes) const {
    const auto found = values_.find(name);
    if (found == values_.end()) return {};
    if (found->second.is_string) return {text(name, max_bytes)};
    std::vector<std::string> items;
    for (const auto& item : parameter_array(name, found->second.text))
        items.push_back(item_text(name, item, max_bytes));
    check_text_count(name, items.size());
    return items;
}

std::vector<Header> Input::named_texts(std::string_view name, std::size_t max_bytes) const {
    const auto members = base::parse_object(document(name).value_or("{}"));
    if (!members) refuse_parameter(name, "must be an object");
    check_text_count(name, members->size());
    std::vector<Header> items;
    for (const auto& member : *members)
        items.push_back({checked_text(name, member.key(), max_bytes), item_text(name, member.value(), max_bytes)});
    return items;
}

}  // namespace nebis::dashboard
