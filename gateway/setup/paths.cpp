// SPDX-License-Identifier: Apache-2.0
#include "setup/paths.hpp"

#include "base/ascii.hpp"
#include "base/digest.hpp"
#include "base/input/url_text.hpp"
#include "path.hpp"

#include <algorithm>

namespace nebis::gateway {
namespace {

std::string_view next_segment(std::string_view& rest) noexcept {
    while (rest.starts_with('/')) rest.remove_prefix(1);
    return base::next_piece(rest, '/');
}

std::string reading_of(std::string path, bool splits_escapes, bool strips_parameters, bool resolves_dots) {
    if (splits_escapes) {
        path = base::percent_decoded(path);
        std::ranges::replace(path, '\\', '/');
    }
    std::string reading;
    for (std::string_view rest = path; !rest.empty();) {
        std::string_view raw = next_segment(rest);
        if (strips_parameters) raw = raw.substr(0, raw.find(';'));
        const std::string segment = splits_escapes ? std::string(raw) : base::percent_decoded(raw);
        if (resolves_dots && segment == "..") reading.resize(std::min(reading.rfind('/'), reading.size()));
        if (segment.empty() || (resolves_dots && (segment == "." || segment == ".."))) continue;
        reading += '/';
        for (const char c : segment) reading += c == '/' ? std::string_view("%2F") : std::string_view(&c, 1);
    }
    return reading;
}

std::string literal_of(std::string_view text) {
    const std::string reading = reading_of(std::string(text), false, false, false);
    return reading.empty() ? reading : reading.substr(1);
}

/// Whether a segment is like "{id}:cancel" or "v{number}".
bool has_one_parameter(std::string_view segment) noexcept {
    const auto open = segment.find('{'), close = segment.find('}');
    return open != std::string_view::npos && close != std::string_view::npos && open + 1 < close &&
           segment.rfind('{') == open && segment.rfind('}') == close && segment.find_first_of(":.", open) > close &&
           segment.find_first_of("*<>$") == std::string_view::npos;
}

std::string escaped_literal(std::string_view literal) {
    std::string text;
    for (const char c : literal) {
        const bool plain =
            base::is_printable({&c, 1}) && std::string_view("?#; \\*{}<>:%").find(c) == std::string_view::npos;
        const auto byte = static_cast<unsigned char>(c);
        text += plain ? std::string(1, base::lower(c)) : "%" + base::to_hex(std::span(&byte, 1));
    }
    return text;
}

}  // namespace

bool has_foreign_syntax(std::string_view pattern) noexcept {
    if (pattern.find_first_of("[]|^") != std::string_view::npos || pattern.ends_with('$')) return true;
    for (const std::string_view mark : {".+", "(.", "(/", "(:", "-:"})
        if (pattern.find(mark) != std::string_view::npos) return true;
    for (auto part = next_segment(pattern); !part.empty(); part = next_segment(pattern))
        if (part.starts_with(':') ? part.find_first_of(":.(+", 1) != std::string_view::npos : part.ends_with("+}"))
            return true;
    return false;
}

bool is_plain_path(std::string_view path) noexcept {
    char previous = 0;
    for (const char c : path) {
        if (c == '%' || c == ';' || c == '\\' || (previous == '/' && (c == '.' || c == '/'))) return false;
        previous = c;
    }
    return true;
}

std::vector<std::string> readings_of(std::string_view path) {
    std::vector<std::string> readings;
    for (const bool splits_escapes : {false, true})
        for (const bool strips_parameters : {true, false})
            for (const bool resolves_dots : {true, false}) {
                auto reading = reading_of(std::string(path), splits_escapes, strips_parameters, resolves_dots);
                if (std::ranges::find(readings, reading) == readings.end()) readings.push_back(std::move(reading));
            }
    return readings;
}

Result<PathPattern> PathPattern::parse(std::string_view text) {
    const auto invalid = [&](const char* why) {
        return Error(ErrorKind::misconfigured, "'" + std::string(text) + "' " + why, {},
                     "write a path such as /orders, /orders/{id}/pay or /api/**");
    };
    if (!text.starts_with('/')) return invalid("does not begin with /");
    if (text.find_first_of("?#; \\") != std::string_view::npos)
        return invalid("has a character that a path pattern cannot have");
    PathPattern pattern;
    std::string_view rest = text;
    for (auto part = next_segment(rest); !part.empty(); part = next_segment(rest)) {
        if (!pattern.segments_.empty() && pattern.segments_.back().kind == Kind::rest)
            return invalid("continues after **");
        const bool braced = part.size() > 2 && part.starts_with('{') && part.ends_with('}');
        const auto name = braced ? part.substr(1, part.size() - 2) : part.substr(1);
        if (part == "**") {
            pattern.segments_.push_back({Kind::rest, {}});
        } else if (part == "*" ||
                   ((braced || part.starts_with(':')) && name.find_first_of("*{}:.") == std::string_view::npos)) {
            pattern.segments_.push_back({Kind::one, std::string(name)});
        } else if (has_one_parameter(part) && !has_foreign_syntax(part)) {
            const auto before = base::next_piece(part, '{');
            const auto parameter = base::next_piece(part, '}');
            pattern.segments_.push_back({Kind::part, std::string(parameter), literal_of(before), literal_of(part)});
        } else if (part.find_first_of("*{}<>") != std::string_view::npos || part == "." || part == "..") {
            return invalid("has a segment that is neither a name, {name}, * nor **");
        } else {
            pattern.segments_.push_back({Kind::literal, literal_of(part)});
        }
    }
    return pattern;
}

bool PathPattern::matches(std::string_view path, std::vector<Header>* parameters) const {
    for (const Segment& segment : segments_) {
        if (segment.kind == Kind::rest) return true;
        auto part = next_segment(path);
        if (segment.kind == Kind::part) {
            const std::size_t before = segment.before.size(), after = segment.after.size();
            if (part.size() <= before + after || !base::equal_ignoring_case(part.substr(0, before), segment.before) ||
                !base::equal_ignoring_case(part.substr(part.size() - after), segment.after))
                return false;
            part = part.substr(before, part.size() - before - after);
        }
        if (part.empty() || (segment.kind == Kind::literal && !base::equal_ignoring_case(part, segment.text)))
            return false;
        if (parameters && segment.kind != Kind::literal && !segment.text.empty())
            parameters->push_back({segment.text, std::string(part)});
    }
    return next_segment(path).empty();
}

bool PathPattern::more_specific_than(const PathPattern& other) const noexcept {
    const auto rank = [](const Segment& one) {
        return std::pair(one.kind, -std::ssize(one.before) - std::ssize(one.after));
    };
    return std::ranges::lexicographical_compare(segments_, other.segments_, {}, rank, rank);
}

bool PathPattern::equivalent_to(const PathPattern& other) const noexcept {
    return std::ranges::equal(segments_, other.segments_, [](const Segment& a, const Segment& b) {
        return a.kind == b.kind && (a.kind != Kind::literal || base::equal_ignoring_case(a.text, b.text)) &&
               base::equal_ignoring_case(a.before, b.before) && base::equal_ignoring_case(a.after, b.after);
    });
}

std::string PathPattern::text() const {
    std::string text;
    for (const Segment& segment : segments_) {
        text += '/';
        switch (segment.kind) {
            case Kind::literal: text += escaped_literal(segment.text); break;
            case Kind::part: text += escaped_literal(segment.before) + "{_}" + escaped_literal(segment.after); break;
            case Kind::one: text += "*"; break;
            case Kind::rest: text += "**"; break;
        }
    }
    return text.empty() ? "/" : text;
}

std::vector<std::string> PathPattern::examples_with(const PathPattern& other) const {
    const auto example_segment = [&](std::size_t i) {
        std::string before, after;
        for (const PathPattern* pattern : {this, &other}) {
            if (i >= pattern->segments_.size()) continue;
            const Segment& segment = pattern->segments_[i];
            if (segment.kind == Kind::literal) return segment.text;
            if (segment.before.size() > before.size()) before = segment.before;
            if (segment.after.size() > after.size()) after = segment.after;
        }
        return before + '\x01' + after;
    };
    std::vector<std::string> examples;
    std::string path;
    for (std::size_t i = 0; i <= std::max(segments_.size(), other.segments_.size()) + 1; ++i) {
        if (matches(path) && other.matches(path)) examples.push_back(path);
        path += "/" + example_segment(i);
    }
    return examples;
}

bool host_matches(std::string_view pattern, std::string_view host) noexcept {
    return pattern.starts_with("*.") ? host.ends_with(pattern.substr(1)) : host == pattern;
}

std::string host_name(std::string_view header) {
    std::string name(header.substr(0, header.starts_with('[') ? header.find(']') + 1 : header.find(':')));
    if (name.ends_with('.')) name.pop_back();
    std::ranges::transform(name, name.begin(), base::lower);
    return name;
}

}  // namespace nebis::gateway
