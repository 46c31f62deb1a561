// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/request.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>

namespace nebis::gateway::admin {

/// The parameters of a request: the query of a GET, or the members of a POST's JSON object. Null counts as absent, and
/// so does an empty value in a query. **Errors**: all functions throw `Refusal`.
class Input {
public:
    /// Refuses every parameter that is not in `names`, so that a misspelt `dry_run` changes nothing.
    Input(const Request& request, std::span<const std::string_view> names);

    bool has(std::string_view name) const { return values_.contains(name); }
    /// UTF-8 without NUL. Empty if absent.
    std::string text(std::string_view name, std::size_t max_bytes) const;
    /// Trimmed and in lower case.
    std::string word(std::string_view name) const;
    /// A string, or any other JSON value as it was written.
    std::optional<std::string> document(std::string_view name) const;
    std::optional<std::uint64_t> number(std::string_view name, std::uint64_t min, std::uint64_t max) const;
    bool flag(std::string_view name) const;

private:
    struct Value {
        std::string text;
        bool is_string = true;
    };

    void read_query(std::string_view query, std::span<const std::string_view> names);
    void read_body(const Request& request, std::span<const std::string_view> names);

    std::map<std::string, Value, std::less<>> values_;
};

[[noreturn]] void refuse_parameter(std::string_view name, std::string_view why, std::string hint = {});

}  // namespace nebis::gateway::admin
