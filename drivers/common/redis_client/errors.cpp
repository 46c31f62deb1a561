// SPDX-License-Identifier: Apache-2.0
#include "redis_client/errors.hpp"

#include <algorithm>
#include <array>
#include <cctype>
#include <string>

namespace nebis::redis {
namespace {

struct Known {
    std::string_view begins;  ///< the prefix of the reply
    ErrorKind kind;
    std::string_view message;
    std::string_view hint;
    bool other_server = false;
};

// The first match wins.
constexpr std::array known{
    Known{"LOADING", ErrorKind::unavailable, "Redis is still loading its data", "wait until loading has finished",
          true},
    Known{"READONLY", ErrorKind::unavailable, "this Redis is a replica",
          "`address` must name the master; with Sentinels, set `topology: sentinel`", true},
    Known{"MASTERDOWN", ErrorKind::unavailable, "this Redis is a replica that has lost its master",
          "restore the master, or let Sentinel fail over", true},
    Known{"CLUSTERDOWN", ErrorKind::unavailable, "the Redis Cluster is down",
          "assign every slot to a node; see CLUSTER INFO", true},
    Known{"MOVED", ErrorKind::unavailable, "the key is stored on another node",
          "set `topology: cluster` for a Redis Cluster", true},
    Known{"ASK", ErrorKind::unavailable, "the key is being moved to another node",
          "set `topology: cluster` for a Redis Cluster", true},
    Known{"TRYAGAIN", ErrorKind::unavailable, "the key is being moved to another node",
          "retry when the slot migration has finished"},
    Known{"NOREPLICAS", ErrorKind::unavailable, "Redis has too few replicas to write",
          "restore the replicas, or lower min-replicas-to-write"},
    Known{"MISCONF", ErrorKind::unavailable, "Redis cannot write to its disk",
          "check the Redis log; stop-writes-on-bgsave-error rejects writes until a snapshot succeeds"},
    Known{"BUSY", ErrorKind::unavailable, "Redis is busy with a long-running script",
          "stop the script with SCRIPT KILL or FUNCTION KILL"},
    Known{"OOM", ErrorKind::overloaded, "Redis is out of memory",
          "raise maxmemory; eviction (maxmemory-policy) is safe for locks and cached results, but never for records"},
    Known{"ERR max number of clients", ErrorKind::overloaded, "Redis has reached its connection limit",
          "raise maxclients, or lower `max-sessions`"},
    Known{"ERR max clients", ErrorKind::overloaded, "Redis has reached its connection limit",
          "raise maxclients, or lower `max-sessions`"},
    Known{"NOAUTH", ErrorKind::misconfigured, "Redis requires a password",
          "set `username` and `password` or `password-file`"},
    Known{"WRONGPASS", ErrorKind::misconfigured, "Redis rejected the user name or password",
          "check `username` and `password` or `password-file`"},
    Known{"ERR AUTH", ErrorKind::misconfigured, "Redis rejected the user name or password",
          "check `username` and `password`; remove them if the server has no password"},
    Known{"NOPERM", ErrorKind::misconfigured, "the Redis user lacks a required permission",
          "grant the ACL rules in docs/stores.md#redis-privileges"},
    Known{"ERR ACL failure in script", ErrorKind::maybe_applied, "the Redis user lacks a required permission",
          "grant the ACL rules in docs/stores.md#redis-privileges"},
    Known{"ERR The user executing the script", ErrorKind::maybe_applied, "the Redis user lacks a required permission",
          "grant the ACL rules in docs/stores.md#redis-privileges"},
    Known{"The user executing the script", ErrorKind::maybe_applied, "the Redis user lacks a required permission",
          "grant the ACL rules in docs/stores.md#redis-privileges"},
    Known{"ERR bad lua script for redis cluster", ErrorKind::misconfigured,
          "the proxy in front of Redis accepts only scripts with literal KEYS[n]",
          "connect to the cluster directly with `topology: cluster`, or set the proxy's script_check_enable to 0"},
    Known{"DENIED", ErrorKind::misconfigured, "Redis runs in protected mode",
          "set a password in Redis, or connect through the loopback interface"},
    Known{"CROSSSLOT", ErrorKind::misconfigured, "the Redis keys of one request map to different slots",
          "`key-prefix` must not contain braces"},
    Known{"ERR DB index", ErrorKind::misconfigured, "Redis has no such database", "check `database`"},
    Known{"ERR SELECT is not allowed", ErrorKind::misconfigured, "a Redis Cluster has only database 0",
          "remove `database`"},
    Known{"ERR unknown command", ErrorKind::misconfigured, "Redis does not support a required command",
          "upgrade Redis, and do not rename or disable its commands"},
    Known{"ERR Unknown command", ErrorKind::misconfigured, "Redis does not support a required command",
          "upgrade Redis, and do not rename or disable its commands"},
    Known{"WRONGTYPE", ErrorKind::misconfigured, "a Redis key that Nebis uses holds a value of another type",
          "find out which application wrote it. A `key-prefix` separates applications, but a Redis store does not find "
          "its existing records under a new one"},
};

/// Redis 6 puts the position in the script before a command's error: "ERR Error running script (…): @user_script:7:
/// @user_script: 7: -OOM command not allowed". Returns the error without it.
std::string_view without_script_position(std::string_view text) {
    constexpr std::string_view source = "@user_script:";
    if (!text.starts_with(source) && !text.starts_with("ERR Error running script")) return text;
    const auto position = text.rfind(source);
    if (position == std::string_view::npos) return text;
    const auto cause = text.find_first_not_of("0123456789: -", position + source.size());
    return cause == std::string_view::npos ? text : text.substr(cause);
}

const Known* find(std::string_view text) {
    text = without_script_position(text);
    const auto at = std::ranges::find_if(known, [text](const Known& one) { return text.starts_with(one.begins); });
    return at == known.end() ? nullptr : &*at;
}

/// Truncates text from the server and replaces unprintable characters, so that it is safe to log.
std::string shortened(std::string_view text) {
    constexpr std::size_t longest = 200;
    std::string line(text.substr(0, longest));
    std::ranges::replace_if(
        line, [](unsigned char c) { return c < ' ' || c > '~'; }, '?');
    return line;
}

std::string code_of(const Reply& reply) {
    std::string code = "redis-";
    const std::string_view text = find(reply.text) ? without_script_position(reply.text) : reply.error_word();
    for (const char c : text.substr(0, std::min<std::size_t>(text.find(' '), 20)))
        if (std::isalnum(static_cast<unsigned char>(c))) code += static_cast<char>(std::tolower(c));
    return code;
}

}  // namespace

Error error_of(const Reply& reply, std::string_view doing) {
    std::string detail = std::string(doing) + ": " + shortened(reply.text);
    const Known* const one = find(reply.text);
    if (!one)
        return Error(ErrorKind::maybe_applied, "Redis returned an error", std::move(detail)).with_code(code_of(reply));
    return Error(one->kind, std::string(one->message), std::move(detail), std::string(one->hint))
        .with_code(code_of(reply));
}

Error took_too_long(std::string_view doing) {
    return Error(ErrorKind::unavailable, "Redis timed out", std::string(doing) + " took too long",
                 "check the server's load, its slow commands (SLOWLOG) and the network")
        .with_code("redis-timeout");
}

Error of_a_read(Error error) {
    if (error.kind() != ErrorKind::maybe_applied) return error;
    return Error(ErrorKind::unavailable, error.message(), error.detail(), error.hint()).with_code(error.code());
}

bool wants_another_server(const Reply& reply) noexcept {
    if (!reply.is_error()) return false;
    const Known* const one = find(reply.text);
    return one && one->other_server;
}

}  // namespace nebis::redis
