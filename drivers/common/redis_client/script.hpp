// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "redis_client/connection.hpp"

#include <string>
#include <string_view>
#include <vector>

namespace nebis::redis {

/// A fixed script. Redis identifies it by the SHA-1 of its text.
struct Script {
    std::string text;
    std::string sha1;
    explicit Script(std::string text);
};

/// One call of a script or command. In a Cluster, all its keys must have the same hash tag.
struct Call {
    const Script* script = nullptr;
    std::vector<std::string> keys;  ///< KEYS; at least one
    std::vector<std::string> arguments;
    std::string_view command = {};  ///< without a script: the command, which the keys and arguments follow
};

/// Returns the part of a key that selects its slot: the text between the first braces, if any, or else the whole key.
/// Source: Redis Cluster specification, "Hash tags".
std::string_view tag_of(std::string_view name) noexcept;

/// Appends the call as EVALSHA or, if `with_text` is set, as EVAL, which also makes the server cache the script.
void append(Commands& out, const Call& call, bool with_text);

}  // namespace nebis::redis
