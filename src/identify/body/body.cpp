// SPDX-License-Identifier: Apache-2.0
#include "identify/body/body.hpp"

#include "base/ascii.hpp"
#include "identify/body/content_encoding.hpp"
#include "identify/body/xml.hpp"
#include "identify/request_forms.hpp"

#include <algorithm>

namespace nebis::identify {
namespace {

BodyKind kind_by_type(const Request& request) {
    const std::string_view type = media_type(request.content_type);
    if (is_json(type) || (request.arguments && type.empty())) return BodyKind::json;
    if (is_form(type)) return BodyKind::form;
    return is_multipart(type) ? BodyKind::multipart : BodyKind::raw;
}

}  // namespace

std::string_view media_type(std::string_view content_type) noexcept {
    return base::trim(content_type.substr(0, content_type.find(';')));
}

std::string_view media_parameter(std::string_view content_type, std::string_view name) noexcept {
    base::next_piece(content_type, ';');
    while (!content_type.empty()) {
        std::string_view value = base::next_piece(content_type, ';');
        if (!base::equal_ignoring_case(base::trim(base::next_piece(value, '=')), name)) continue;
        value = base::trim(value);
        if (value.size() >= 2 && value.front() == '"' && value.back() == '"') value = value.substr(1, value.size() - 2);
        return value;
    }
    return {};
}

bool is_json(std::string_view type) noexcept {
    constexpr std::string_view suffix = "+json";
    return base::equal_ignoring_case(type, "application/json") || base::equal_ignoring_case(type, "text/json") ||
           (type.size() > suffix.size() && base::equal_ignoring_case(type.substr(type.size() - suffix.size()), suffix));
}

bool is_form(std::string_view type) noexcept {
    return base::equal_ignoring_case(type, "application/x-www-form-urlencoded");
}

bool is_multipart(std::string_view type) noexcept {
    constexpr std::string_view front = "multipart/";
    return base::equal_ignoring_case(type.substr(0, front.size()), front);
}

bool is_compressed(const Request& request) noexcept {
    return std::ranges::any_of(request.headers, [](const Header& header) {
        return base::equal_ignoring_case(header.name, "content-encoding") &&
               !base::equal_ignoring_case(base::trim(header.value), "identity");
    });
}

Body::Body(const Request& request, const HashLimits& limits)
    : request_(request), limits_(limits), kind_(BodyKind::raw) {
    if (request.body.empty()) {
        kind_ = BodyKind::empty;
        return;
    }
    if (sent_size(request) <= limits.max_bytes) limits_.max_bytes = std::max(limits.max_bytes, request.body.size());
    if (limits.raw_bodies) return;
    if (is_compressed(request)) {
        decoded_ = decoded_body(request, std::min(limits.max_bytes, limits.max_decoded_bytes));
        if (!decoded_) return;
    }
    kind_ = bytes().empty() ? BodyKind::empty : kind_by_type(request);
}

Result<const JsonTape*> Body::document() {
    if (!parsed_) {
        if (auto result = parse(); !result) {
            if (decoded_ || limits_.raw_bodies || !is_compressed(request_)) return std::move(result).error();
            return Error(ErrorKind::rejected_input,
                         "the body cannot be decompressed: it must be gzip or deflate, and at most " +
                             std::to_string(std::min(limits_.max_bytes, limits_.max_decoded_bytes)) +
                             " bytes when decompressed")
                .with_code("body-invalid");
        }
        parsed_ = true;
    }
    return &*tape_;
}

Result<void> Body::parse() {
    const BodyKind kind = kind_ == BodyKind::raw ? kind_by_type(request_) : kind_;
    std::string_view text = bytes();
    if (kind == BodyKind::form) return tape_->parse_form(text, limits_);
    if (kind == BodyKind::multipart) return parse_parts();
    if (request_.arguments) return tape_->parse_json(text, limits_, JsonTape::Strings::bytes);
    if (text.starts_with("\xEF\xBB\xBF")) text.remove_prefix(3);  // a byte order mark
    if (kind != BodyKind::json && base::trim(text).starts_with('<'))
        return parse_xml(*tape_, base::trim(text), limits_);
    return tape_->parse_or_fold_json(text, limits_);
}

Result<void> Body::parse_parts() {
    if (auto started = tape_->start(bytes(), limits_); !started) return started;
    auto parts = parse_multipart(bytes(), media_parameter(request_.content_type, "boundary"));
    if (!parts) return std::move(parts).error();
    parts_ = *std::move(parts);
    const std::uint32_t root = tape_->open_object({});
    for (const Part& part : parts_) tape_->add(JsonKind::string, part.name, part.content);
    tape_->close_object(root);
    return {};
}

Result<std::string> Body::text(std::span<const std::string> path, std::string_view pointer) {
    const auto refuse = [pointer](const char* code, std::string_view why) {
        std::string message = "the body's \"";
        message.append(pointer).append("\" ").append(why);
        return Error(ErrorKind::rejected_input, std::move(message)).with_code(code);
    };
    if (request_.body.empty()) return refuse("key-missing", "is missing: the request has no body");
    const auto parsed = document();
    if (!parsed) return refuse("body-invalid", "cannot be read: " + parsed.error().message());
    const JsonTape& tape = **parsed;
    std::uint32_t index = 0;
    for (const std::string& segment : path) {
        const auto child = tape.child(index, segment);
        if (!child) return refuse("body-invalid", "occurs twice");
        if (*child == 0) return refuse("key-missing", "is missing");
        index = *child;
    }
    const JsonNode& node = tape[index];
    if (node.kind == JsonKind::null) return refuse("key-missing", "is null");
    if (node.kind == JsonKind::array) return refuse("key-invalid", "is an array, not a single value");
    if (node.kind == JsonKind::object) return refuse("key-invalid", "is an object, not a single value");
    std::string text;
    if (!append_scalar(text, node, limits_.numbers)) return refuse("key-invalid", "is a number with too many digits");
    return text;
}

}  // namespace nebis::identify
