// SPDX-License-Identifier: Apache-2.0
#include "config/input/placeholders.hpp"

#include "base/platform/process.hpp"
#include "config/key_names.hpp"

#include <algorithm>
#include <cstdlib>
#include <optional>

namespace nebis::config {
namespace {

constexpr std::size_t max_expanded_bytes = 64 * 1024;
constexpr std::size_t max_default_nesting = 8;
constexpr std::string_view escape_hint = "write $${ for a literal ${";

bool is_variable_name(std::string_view name) {
    const auto starts = [](char c) { return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || c == '_'; };
    const auto continues = [&](char c) { return starts(c) || (c >= '0' && c <= '9') || c == '.' || c == '-'; };
    return !name.empty() && name.size() <= 200 && starts(name.front()) && std::ranges::all_of(name, continues);
}

/// The position of the brace that closes the one at `open`.
std::size_t closing_brace(std::string_view text, std::size_t open) {
    std::size_t depth = 0;
    for (std::size_t at = open; at < text.size(); ++at) {
        if (text[at] == '{') ++depth;
        if (text[at] == '}' && --depth == 0) return at;
    }
    return std::string_view::npos;
}

class Expander {
public:
    explicit Expander(const std::map<std::string, std::string>& variables) : variables_(variables) {}

    Expansion result() && { return std::move(result_); }

    /// `offset` is the position of `text` in the whole value.
    std::optional<Complaint> append(std::string_view text, std::size_t offset, std::size_t depth) {
        for (std::size_t at = 0; at < text.size();) {
            const auto rest = text.substr(at);
            if (rest.starts_with("$${")) {
                result_.text += "${";
                at += 3;
            } else if (rest.starts_with("${")) {
                const auto end = closing_brace(rest, 1);
                if (end == std::string_view::npos)
                    return Complaint{"has a placeholder without a closing brace", std::string(escape_hint),
                                     offset + at};
                if (auto complaint = placeholder(rest.substr(2, end - 2), offset + at, depth)) return complaint;
                at += end + 1;
            } else {
                result_.text += text[at++];
            }
        }
        return std::nullopt;
    }

private:
    std::optional<Complaint> placeholder(std::string_view inside, std::size_t offset, std::size_t depth) {
        result_.has_placeholder = true;
        const auto colon = inside.find(':');
        const std::string name(inside.substr(0, colon));
        if (!is_variable_name(name))
            return Complaint{"has a placeholder without a valid variable name",
                             "write ${NAME} or ${NAME:default}; " + std::string(escape_hint), offset};
        auto fallback = colon == std::string_view::npos ? std::string_view{} : inside.substr(colon + 1);
        const bool required = colon == std::string_view::npos || fallback.starts_with('?');
        const bool empty_is_unset = fallback.starts_with('-') || fallback.starts_with('?');
        if (empty_is_unset) fallback.remove_prefix(1);

        auto value = lookup(name);
        // Spring spells the variable DB_URL as db.url.
        if (!value && name.find('.') != std::string::npos) value = lookup(environment_part(name));
        if (value && !(value->empty() && empty_is_unset)) {
            result_.from_variable = true;
            result_.text += *value;
            if (result_.text.size() <= max_expanded_bytes) return std::nullopt;
            return Complaint{"expands to more than 64 KiB", "check the environment variable " + name, offset};
        }
        if (required)
            return Complaint{"needs the environment variable " + name + ", which is " + (value ? "empty" : "not set"),
                             "set it, or give a default as in ${" + name + ":default}; " + std::string(escape_hint),
                             offset};
        if (depth >= max_default_nesting)
            return Complaint{"nests defaults more than 8 deep", "use fewer placeholders", offset};
        return append(fallback, offset + 2 + inside.size() - fallback.size(), depth + 1);
    }

    std::optional<std::string> lookup(const std::string& name) const {
        if (const auto found = variables_.find(name); found != variables_.end()) return found->second;
        return platform::environment_variable(name);
    }

    const std::map<std::string, std::string>& variables_;
    Expansion result_;
};

}  // namespace

std::variant<Expansion, Complaint> expand_placeholders(std::string_view text,
                                                       const std::map<std::string, std::string>& variables) {
    Expander expander(variables);
    if (auto complaint = expander.append(text, 0, 0)) return *std::move(complaint);
    return std::move(expander).result();
}

}  // namespace nebis::config
