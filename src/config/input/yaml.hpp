// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "config/diagnostics.hpp"

#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

/// The subset of YAML that a configuration may use: maps, lists and scalars. In the settings of Nebis, anchors,
/// aliases, merge keys, tags and repeated keys are rejected, because they hide which value applies. The sections of the
/// application may use them.
namespace nebis::config {

struct Node {
    enum class Kind : std::uint8_t { nothing, scalar, list, map };

    Kind kind = Kind::nothing;
    Location at;
    std::string text;         ///< scalar
    bool quoted = false;      ///< scalar: in quotes or a block, so it is always a string
    std::vector<Node> items;  ///< list
    struct Member;
    std::vector<Member> members;  ///< map, in order; the keys are unique scalars
};

struct Node::Member {
    Node first;   ///< key
    Node second;  ///< value
};

constexpr std::size_t largest_file = 1024 * 1024;
constexpr std::size_t deepest_nesting = 16;

/// True if the map has the key `nebis` or `forgeadmin.idempotent`, nested or dotted.
bool holds_settings(const Node& root);

/// Merges the top-level keys of all documents into one root. Only one document may hold settings. Appends errors to
/// `faults` and continues as far as it can. An empty document is a Node of kind `nothing`.
Node read_yaml(std::string_view text, const std::string& name, std::vector<Diagnostic>& faults);

}  // namespace nebis::config
