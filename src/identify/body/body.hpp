// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "identify/body/json_tape.hpp"
#include "identify/body/multipart.hpp"
#include "identify/limits.hpp"
#include "nebis/request.hpp"

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace nebis::identify {

/// How a body enters the request hash.
enum class BodyKind : char { empty = 'e', json = 'j', form = 'f', raw = 'r', multipart = 'p' };

/// The part of a Content-Type before its parameters, trimmed and in its original case.
std::string_view media_type(std::string_view content_type) noexcept;
/// A parameter's value without quotes; empty when absent.
std::string_view media_parameter(std::string_view content_type, std::string_view name) noexcept;
/// application/json, text/json and …+json.
bool is_json(std::string_view media_type) noexcept;
bool is_form(std::string_view media_type) noexcept;
bool is_multipart(std::string_view media_type) noexcept;
/// True if Content-Encoding has a value other than "identity".
bool is_compressed(const Request& request) noexcept;

/// The body of one request: decompressed, and parsed at most once, on demand.
/// **Lifetime**: views into the request, which must outlive it.
class Body {
public:
    Body(const Request& request, const HashLimits& limits);

    /// Determined by the Content-Type. A body that turns out to be malformed is hashed as raw bytes.
    BodyKind kind() const noexcept { return kind_; }
    std::string_view bytes() const noexcept { return decoded_ ? *decoded_ : request_.body; }
    /// True if `bytes` is the decompressed body.
    bool decoded() const noexcept { return decoded_.has_value(); }
    /// Parses the body as a form, multipart or XML, and otherwise as JSON whatever its content type (messages often
    /// have none). **Errors**: `rejected_input` with the position and the cause.
    Result<const JsonTape*> document();
    /// The parts of a multipart body, once `document` has succeeded.
    const std::vector<Part>& parts() const noexcept { return parts_; }
    /// The scalar at `path` as text; see `Request::text`. `pointer` is the rule's spelling of the path, for messages.
    Result<std::string> text(std::span<const std::string> path, std::string_view pointer);

private:
    Result<void> parse();
    Result<void> parse_parts();

    const Request& request_;
    HashLimits limits_;
    std::optional<std::string> decoded_;
    std::vector<Part> parts_;
    BodyKind kind_;
    bool parsed_ = false;
    TapeLease tape_;
};

}  // namespace nebis::identify
