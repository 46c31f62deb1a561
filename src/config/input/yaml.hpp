// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "config/diagnostics.hpp"

#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

/// The YAML that a configuration may be written in: maps, lists and scalars. In the settings of Nebis, anchors,
/// aliases, merge keys, tags and repeated keys are refused, since each of them says something else than a reader sees.
/// The sections of the application may use them.
namespace nebis::config {

struct Node {
    enum class Kind : std::uint8_t { nothing, scalar, list, map };

    Kind kind = Kind::nothing;
    Location at;
    std::string text;         ///< scalar
    bool quoted = false;      ///< scalar: in quotes or a block, so surely meant as text
    std::vector<Node> items;  ///< list
    struct Member;
    std::vector<Member> members;  ///< map, in order; keys are scalars, each once
};

struct Node::Member {
    Node first;   ///< key
    Node second;  ///< value
};

constexpr std::size_t largest_file = 1024 * 1024;
constexpr std::size_t deepest_nesting = 16;

/// True if the map has the key `nebis` or `forgeadmin.idempotent`, nested or dotted.
bool holds_settings(const Node& root);

/// The top-level keys of all documents as one root. Only one document may hold settings. It adds what is wrong to
/// `faults` and reads on as far as it can. An empty document is a Node of kind `nothing`.
Node read_yaml(std::string_view text, const std::string& name, std::vector<Diagnostic>& faults);

}  // namespace nebis::config
