// SPDX-License-Identifier: Apache-2.0
// Reads what operators type: statuses, times and responses.
#include "admin/admin_state.hpp"
#include "admin/sheets/decoding.hpp"
#include "base/ascii.hpp"
#include "base/json_writer.hpp"
#include "base/number.hpp"
#include "config/input/value_spellings.hpp"
#include "public/refusals.hpp"

#include <boost/json/parse.hpp>

#include <algorithm>
#include <array>
#include <format>
#include <utility>

namespace nebis {
namespace {

std::string guess_content_type(const std::string& body) {
    boost::system::error_code error;
    const std::string_view text = base::trim(body);
    (void)boost::json::parse(text, error);
    if (!error && (text.starts_with('{') || text.starts_with('['))) return "application/json";
    return base::valid_text(body) == body ? "text/plain; charset=utf-8" : "application/octet-stream";
}

bool is_storable(const Header& header) {
    const auto in_name = [](char c) {
        return base::is_alpha(c) || base::is_digit(c) || c == '-' || c == '_' || c == '.';
    };
    const auto is_control = [](unsigned char c) { return (c < ' ' && c != '\t') || c == 0x7f; };
    constexpr std::array framing{"Content-Length", "Transfer-Encoding", "Connection", "Trailer", "Upgrade"};
    return !header.name.empty() && std::ranges::all_of(header.name, in_name) &&
           std::ranges::none_of(header.value, is_control) && std::ranges::none_of(framing, [&](const char* name) {
               return base::equal_ignoring_case(name, header.name);
           });
}

/// Removes and returns a number of exactly `digits` digits, after one of `separators` if there are any.
std::optional<int> take_number(std::string_view& text, std::string_view separators, std::size_t digits) {
    const std::size_t skip = separators.empty() ? 0 : 1;
    if (text.size() < skip + digits || (skip > 0 && separators.find(text.front()) == std::string_view::npos))
        return std::nullopt;
    const auto number = base::parse_number<unsigned>(text.substr(skip, digits));
    if (!number) return std::nullopt;
    text.remove_prefix(skip + digits);
    return static_cast<int>(*number);
}

std::optional<StoreMillis> parse_iso_time(std::string_view text) {
    using namespace std::chrono;
    const auto y = take_number(text, "", 4), m = take_number(text, "-", 2), d = take_number(text, "-", 2);
    if (!y || !m || !d) return std::nullopt;
    const year_month_day date{year(*y), month(static_cast<unsigned>(*m)), day(static_cast<unsigned>(*d))};
    const int hour = take_number(text, "Tt ", 2).value_or(0), minute = take_number(text, ":", 2).value_or(0),
              second = take_number(text, ":", 2).value_or(0);
    if (!date.ok() || *y < 1970 || hour > 23 || minute > 59 || second > 60) return std::nullopt;
    milliseconds time = sys_days(date).time_since_epoch() + hours(hour) + minutes(minute) + seconds(second);
    if (text.starts_with('.')) {
        text.remove_prefix(1);
        for (int scale = 100; !text.empty() && base::is_digit(text.front()); scale /= 10, text.remove_prefix(1))
            time += milliseconds((text.front() - '0') * scale);
    }
    const int sign = text.starts_with('-') ? -1 : 1;
    if (const auto offset = take_number(text, "+-", 2))
        time -= sign * (hours(*offset) + minutes(take_number(text, text.starts_with(':') ? ":" : "", 2).value_or(0)));
    else if (text == "Z" || text == "z")
        text = {};
    return text.empty() ? std::optional(std::max<StoreMillis>(1, time.count())) : std::nullopt;
}

}  // namespace

Result<Response> settled_response(std::optional<int> status, std::optional<std::string> body,
                                  std::vector<Header> headers) {
    const bool tombstone = !status && !body && headers.empty();
    Response response{status.value_or(200), std::move(headers), std::move(body).value_or(""), tombstone};
    if (response.status < 200 || response.status > 599) return admin::invalid("the status must be from 200 to 599");
    if (!response.body.empty() && (response.status == 204 || response.status == 205 || response.status == 304))
        return admin::invalid("the status " + std::to_string(response.status) + " cannot have a body");
    if (!std::ranges::all_of(response.headers, is_storable))
        return admin::invalid("a header is invalid",
                              "use a plain name and a value without line breaks; leave out Content-Length");
    const auto is_type = [](const Header& header) { return base::equal_ignoring_case(header.name, "Content-Type"); };
    const auto type = std::ranges::find_if(response.headers, is_type);
    // Editors on Windows save JSON with a byte order mark, which many JSON parsers refuse.
    if (type == response.headers.end() || type->value.find("json") != std::string::npos) {
        std::string text = bulk::without_byte_order_mark(response.body);
        if (text != response.body && guess_content_type(text) == "application/json") response.body = std::move(text);
    }
    if (!response.body.empty() && type == response.headers.end())
        response.headers.push_back({"Content-Type", guess_content_type(response.body)});
    return response;
}

Result<Header> exception_type_header(std::string_view type) {
    Response refusal;
    runtime::add_refusal_type(refusal, base::trim(type));
    if (refusal.headers.empty() || refusal.headers.front().value != type || !is_storable(refusal.headers.front()))
        return admin::invalid("the exception type is not valid",
                              "give the full name of your own type, such as com.shop.CardRefused or shop::CardRefused");
    return std::move(refusal.headers.front());
}

Result<RecordStatus> parse_record_status(std::string_view name) {
    for (const RecordStatus status : {RecordStatus::processing, RecordStatus::success, RecordStatus::fail,
                                      RecordStatus::rejected, RecordStatus::unknown, RecordStatus::marked})
        if (base::equal_ignoring_case(base::trim(name), to_string(status))) return status;
    return admin::invalid("there is no such status", "use unknown, processing, success, fail, rejected or marked");
}

Result<std::chrono::milliseconds> parse_time_range(std::string_view text) {
    if (const auto range = config::parse_duration(base::trim(text)); range && range->count() > 0) return *range;
    return admin::invalid("the length of time is invalid", "write a number and a unit, such as 90s, 15m, 24h or 7d");
}

Result<StoreMillis> parse_time(std::string_view text) {
    if (const auto ago = parse_time_range(text)) return std::max<StoreMillis>(1, runtime::wall_clock() - ago->count());
    if (const auto time = parse_iso_time(base::trim(text))) return *time;
    return admin::invalid("the time is invalid", "write 15m, 2026-01-31, 2026-01-31T09:30Z or 2026-01-31T17:30+08:00");
}

std::string format_time(StoreMillis time) {
    constexpr StoreMillis end_of_9999 = 253'402'300'799'999;
    const std::chrono::milliseconds since_epoch(std::clamp<StoreMillis>(time, 0, end_of_9999));
    return std::format("{:%FT%T}Z", std::chrono::sys_time<std::chrono::milliseconds>(since_epoch));
}

}  // namespace nebis
