// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <optional>
#include <span>
#include <string>
#include <string_view>

/// Suggestions for mistyped names, and the spelling of keys and values in the environment and in YAML.
namespace nebis::config {

/// The number of edits (insert, delete, replace, swap adjacent characters) that turn one text into the other.
std::size_t edit_distance(std::string_view a, std::string_view b);

/// The candidate that was probably meant: it differs only in case, separators or unit, or by few edits for its length.
std::optional<std::string_view> nearest(std::string_view name, std::span<const std::string_view> candidates);

/// How a path is written as an environment variable: "lock-renew.enabled" is NEBIS__IDEMPOTENT__LOCK_RENEW__ENABLED.
std::string environment_name(std::string_view path);

/// One part of a path as environment names spell it: upper case, everything but letters and digits is `_`.
std::string environment_part(std::string_view part);

/// Writes a text as a YAML scalar, in double quotes unless it is safe without them.
std::string yaml_scalar(std::string_view text);

/// True if some YAML parsers read this unquoted scalar as another type than a string (true, yes, null, 012, 1e3 …).
bool reads_as_other_type(std::string_view plain);

}  // namespace nebis::config
