// SPDX-License-Identifier: Apache-2.0
#include "identify/body/multipart.hpp"

#include "base/ascii.hpp"

#include <algorithm>
#include <string>

namespace nebis::identify {
namespace {

constexpr std::string_view crlf = "\r\n";
constexpr std::size_t max_parts = 10'000;
constexpr std::size_t max_boundary_bytes = 256;

Error bad_multipart(std::string_view why) {
    return Error(ErrorKind::rejected_input, "the multipart body " + std::string(why)).with_code("body-invalid");
}

/// Removes one parameter value, quoted or not, from the front of `rest`. Escapes are left as they are.
std::optional<std::string_view> take_parameter_value(std::string_view& rest) {
    if (!rest.starts_with('"')) return base::trim(base::next_piece(rest, ';'));
    std::size_t end = 1;
    while (end < rest.size() && rest[end] != '"') end += rest[end] == '\\' ? 2 : 1;
    if (end >= rest.size()) return std::nullopt;
    const std::string_view value = rest.substr(1, end - 1);
    rest.remove_prefix(end + 1);
    if (!base::trim(base::next_piece(rest, ';')).empty()) return std::nullopt;
    return value;
}

bool read_disposition(std::string_view value, Part& part) {
    part.headers.emplace_back("content-disposition", base::trim(base::next_piece(value, ';')));
    bool named = false;
    while (!base::trim(value).empty()) {
        const std::string_view parameter = base::trim(base::next_piece(value, '='));
        value = base::trim(value);
        const auto text = take_parameter_value(value);
        if (!text) return false;
        if (base::equal_ignoring_case(parameter, "name")) {
            if (std::exchange(named, true)) return false;
            part.name = *text;
        } else if (base::equal_ignoring_case(parameter, "filename")) {
            if (part.file_name) return false;
            part.file_name = text;
        } else {
            part.headers.emplace_back(parameter, *text);
        }
    }
    return true;
}

std::optional<Part> read_part(std::string_view text) {
    Part part;
    bool has_disposition = false;
    while (!text.empty()) {
        const std::size_t end = text.find(crlf);
        if (end == text.npos) return std::nullopt;
        std::string_view line = text.substr(0, end);
        text.remove_prefix(end + crlf.size());
        if (line.empty()) break;
        if (base::is_blank(line.front()) || line.find(':') == line.npos || line.find('\n') != line.npos)
            return std::nullopt;
        const std::string_view name = base::next_piece(line, ':');
        if (base::equal_ignoring_case(name, "content-disposition")) {
            if (std::exchange(has_disposition, true) || !read_disposition(line, part)) return std::nullopt;
        } else if (!base::equal_ignoring_case(name, "content-length")) {
            part.headers.emplace_back(name, base::trim(line));
        }
    }
    part.content = text;
    return part;
}

}  // namespace

Result<std::vector<Part>> parse_multipart(std::string_view body, std::string_view boundary) {
    if (boundary.empty() || boundary.size() > max_boundary_bytes)
        return bad_multipart("has no usable boundary in its Content-Type");
    const std::string delimiter = "\r\n--" + std::string(boundary);
    // The first delimiter needs no line break before it.
    if (body.starts_with(std::string_view(delimiter).substr(crlf.size()))) {
        body.remove_prefix(delimiter.size() - crlf.size());
    } else if (const std::size_t first = body.find(delimiter); first != body.npos) {
        body.remove_prefix(first + delimiter.size());
    } else {
        return bad_multipart("does not contain its boundary");
    }

    std::vector<Part> parts;
    while (!body.starts_with("--")) {
        body.remove_prefix(std::min(body.find_first_not_of(" \t"), body.size()));
        if (!body.starts_with(crlf)) return bad_multipart("has a boundary that is not followed by CRLF");
        body.remove_prefix(crlf.size());
        const std::size_t end = body.find(delimiter);
        if (end == body.npos) return bad_multipart("lacks its closing boundary");
        auto part = read_part(body.substr(0, end));
        if (!part) return bad_multipart("has a malformed header in part " + std::to_string(parts.size() + 1));
        if (parts.size() == max_parts) return bad_multipart("has more than " + std::to_string(max_parts) + " parts");
        parts.push_back(*std::move(part));
        body.remove_prefix(end + delimiter.size());
    }
    if (body.find(delimiter) != body.npos) return bad_multipart("continues after its closing boundary");
    std::ranges::stable_sort(parts, {}, &Part::name);
    return parts;
}

}  // namespace nebis::identify
