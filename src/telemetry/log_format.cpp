// SPDX-License-Identifier: Apache-2.0
#include "base/digest.hpp"
#include "base/input/utf8.hpp"
#include "telemetry/log.hpp"

#include <boost/json/serialize.hpp>
#include <boost/json/string.hpp>
#include <boost/json/value.hpp>

#include <algorithm>
#include <array>
#include <cstdio>
#include <format>

namespace nebis::telemetry {
namespace {

std::string_view word(Level level) {
    switch (level) {
        case Level::debug: return "debug";
        case Level::info: return "info";
        case Level::warn: return "warn";
        case Level::error: return "error";
    }
    return "error";
}

class Line {
public:
    void text(std::string_view name, std::string_view value, std::size_t longest) {
        if (value.empty()) return;
        begin(name);
        std::string clean;
        bool cut = false;
        for (std::size_t at = 0; at < value.size();) {
            const auto length = base::utf8_sequence(value.substr(at));
            const auto piece = length == 0 ? std::string_view("\xef\xbf\xbd") : value.substr(at, length);
            if (clean.size() + piece.size() > longest) {
                cut = true;
                break;
            }
            clean += piece;
            at += std::max<std::size_t>(length, 1);
        }
        if (cut) clean += "…";
        out_ += boost::json::serialize(boost::json::string(clean));
    }
    template <class Number>
    void number(std::string_view name, const std::optional<Number>& value) {
        if (!value) return;
        begin(name);
        out_ += std::to_string(*value);
    }
    void millis(std::string_view name, const std::optional<std::chrono::nanoseconds>& value) {
        if (!value) return;
        begin(name);
        std::array<char, 32> digits{};
        const auto microseconds = value->count() / 1000;
        std::snprintf(digits.data(), digits.size(), "%lld.%03lld", static_cast<long long>(microseconds / 1000),
                      static_cast<long long>(microseconds < 0 ? -(microseconds % 1000) : microseconds % 1000));
        out_ += digits.data();
    }
    std::string close() && {
        out_ += '}';
        return std::move(out_);
    }

private:
    void begin(std::string_view name) {
        out_ += out_.size() > 1 ? ",\"" : "\"";
        out_ += name;
        out_ += "\":";
    }
    std::string out_ = "{";
};

}  // namespace

std::string json_line(const Event& event, std::chrono::system_clock::time_point time, std::string_view instance) {
    // The field limits keep the line within `longest_line`, unless many bytes must be escaped.
    constexpr std::size_t name = 64;
    Line line;
    line.text("ts", std::format("{:%FT%T}Z", std::chrono::floor<std::chrono::milliseconds>(time)), name);
    line.text("level", word(event.level), name);
    line.text("msg", event.message, 160);
    line.text("operation", event.operation, name);
    line.text("outcome", event.outcome, 32);
    line.text("key_hash", event.key_hash, 16);
    line.number("attempt", event.attempt);
    line.number("version", event.version);
    line.number("lease_ms", event.lease_millis);
    line.millis("handler_ms", event.handler_time);
    line.millis("store_ms", event.store_time);
    line.number("status", event.status);
    line.number("count", event.count);
    line.number("suppressed", event.suppressed);
    line.text("store", event.store, name);
    line.text("request_id", event.request_id, 2 * name);
    line.text("instance", instance, name);
    line.text("error.type", event.error_kind, 2 * name);
    line.text("detail", event.detail, 1200);
    line.text("hint", event.hint, 400);
    auto text = std::move(line).close();
    if (text.size() <= longest_line) return text;
    // Only text with many escaped bytes gets here. Drop fields instead of truncating the JSON.
    Event shorter = event;
    shorter.detail = {};
    shorter.hint = "details omitted: they contained too many control characters";
    if (event.detail.empty()) shorter.request_id = {};
    return json_line(shorter, time, instance);
}

std::string key_hash(std::string_view trace_id) {
    const base::Digest digest = base::sha256(trace_id);
    return base::to_hex({digest.data(), 8});
}

}  // namespace nebis::telemetry
