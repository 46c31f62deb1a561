// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/error.hpp"
#include "nebis/request.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace nebis::dashboard {

inline constexpr std::size_t max_name_bytes = 255, max_reason_bytes = 2000, max_search_bytes = 4096,
                             max_cursor_bytes = 8192;
inline constexpr std::uint64_t default_page_size = 50;

/// The parameters of a request: the query of a GET, or the members of a POST's JSON object. Null counts as absent, and
/// so does an empty value in a query. **Errors**: all functions throw `Refusal`.
class Input {
public:
    /// Refuses every parameter that is not in `names`, so that a misspelt `dry_run` changes nothing.
    Input(const Request& request, std::span<const std::string_view> names);

    bool has(std::string_view name) const { return values_.contains(name); }
    void require(std::string_view name, std::string hint) const;
    /// UTF-8 without NUL. Empty if absent.
    std::string text(std::string_view name, std::size_t max_bytes) const;
    /// Trimmed and in lower case.
    std::string word(std::string_view name) const;
    /// A string, or any other JSON value as it was written.
    std::optional<std::string> document(std::string_view name) const;
    std::optional<std::uint64_t> number(std::string_view name, std::uint64_t min, std::uint64_t max) const;
    bool flag(std::string_view name) const;
    /// Decodes base64, which may have line breaks.
    std::string bytes(std::string_view name) const;

    // These are for a POST. Each is empty if the parameter is absent.

    /// An object whose members are in `names`.
    Input object(std::string_view name, const std::vector<std::string_view>& names) const;
    /// An array of such objects.
    std::vector<Input> objects(std::string_view name, const std::vector<std::string_view>& names) const;
    /// An array of strings, or one string.
    std::vector<std::string> texts(std::string_view name, std::size_t max_bytes) const;
    /// An object whose members are strings or whole numbers.
    std::vector<Header> named_texts(std::string_view name, std::size_t max_bytes) const;

private:
    struct Value {
        std::string text;
        bool is_string = true;
    };

    Input() = default;

    /// Returns false unless `json` is an object.
    bool read_object(std::string_view json, std::span<const std::string_view> names);
    void read_query(std::string_view query, std::span<const std::string_view> names);
    void read_body(const Request& request, std::span<const std::string_view> names);

    std::map<std::string, Value, std::less<>> values_;
};

[[noreturn]] void refuse_parameter(std::string_view name, std::string_view why, std::string hint = {});

/// Returns a parameter as `parse` reads it, or refuses it by name.
template <class T>
T parsed(std::string_view name, Result<T> result) {
    if (!result) refuse_parameter(name, "is not valid: " + result.error().message(), result.error().hint());
    return *std::move(result);
}

}  // namespace nebis::dashboard
