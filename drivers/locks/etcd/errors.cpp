// SPDX-License-Identifier: Apache-2.0
#include "errors.hpp"

#include "gateway_json.hpp"

#include <algorithm>
#include <array>
#include <string>

namespace nebis::etcd {
namespace {

struct Known {
    std::string_view says;  ///< a substring of the error text
    ErrorKind kind;
    std::string_view code;
    std::string_view message;
    std::string_view hint;
};

// The first match wins. etcd raises all these errors before it applies anything.
constexpr std::array known{
    Known{"requested lease not found", ErrorKind::unavailable, "etcd-lease", "the etcd lease of the lock has expired",
          "etcd took longer than the lease to respond; check its load and disk"},
    Known{
        "invalid auth token", ErrorKind::unavailable, "etcd-token", "etcd rejected the authentication token",
        "expired tokens are renewed automatically; if the error persists, check the members' clocks and --auth-token"},
    Known{"revision of auth store is old", ErrorKind::unavailable, "etcd-token",
          "the users or roles in etcd have changed", "no action is needed; Nebis logs in again"},
    Known{"invalid user ID or password", ErrorKind::misconfigured, "etcd-login",
          "etcd rejected the user name or password",
          "check `lock.username` and `lock.password` or `lock.password-file`"},
    Known{"user name is empty", ErrorKind::misconfigured, "etcd-login", "etcd requires a user name",
          "set `lock.username` and `lock.password` or `lock.password-file`"},
    Known{"authentication is not enabled", ErrorKind::misconfigured, "etcd-login",
          "authentication is not enabled in etcd",
          "remove `lock.username`, or enable authentication (etcdctl auth enable)"},
    Known{"permission denied", ErrorKind::misconfigured, "etcd-right", "the etcd user lacks a required permission",
          "grant the role described in docs/stores.md"},
    Known{"database space exceeded", ErrorKind::overloaded, "etcd-space", "etcd has exceeded its storage quota",
          "compact and defragment it, raise --quota-backend-bytes, then disarm the alarm (etcdctl alarm disarm)"},
    Known{"too many requests", ErrorKind::overloaded, "etcd-busy", "etcd is overloaded",
          "check its load and its disk sync latency"},
    Known{"no leader", ErrorKind::unavailable, "etcd-leader", "etcd has no leader",
          "a majority of its members must be running and able to reach each other"},
};

/// Truncates text from the server and replaces unprintable characters, so that it is safe to log.
std::string shortened(std::string_view text) {
    constexpr std::size_t longest = 200;
    std::string line(text.substr(0, longest));
    std::ranges::replace_if(
        line, [](unsigned char c) { return c < ' ' || c > '~'; }, '?');
    return line;
}

}  // namespace

Error error_of(long status, std::string_view body) {
    const auto report = read_report(body);
    const std::string where = "status " + std::to_string(status);
    // Newer gateways report an unknown path as JSON.
    if (!report || (status == 404 && *report == "Not Found")) {
        if (status == 404)
            return Error(ErrorKind::misconfigured, "the server has no etcd JSON gateway", where,
                         "`lock.address` must name a client URL of etcd 3.4 or newer")
                .with_code("etcd-gateway");
        return Error(ErrorKind::maybe_applied, "etcd or a proxy in front of it returned an error", where,
                     "check the logs of etcd and of any proxy")
            .with_code("etcd-status");
    }
    std::string detail = where + ": " + shortened(*report);
    const auto at =
        std::ranges::find_if(known, [&](const Known& one) { return report->find(one.says) != std::string::npos; });
    if (at == known.end())
        return Error(ErrorKind::maybe_applied, "etcd returned an error", std::move(detail)).with_code("etcd-error");
    return Error(at->kind, std::string(at->message), std::move(detail), std::string(at->hint))
        .with_code(std::string(at->code));
}

bool is_lease_gone(const Error& error) noexcept { return error.code() == "etcd-lease"; }
bool is_token_stale(const Error& error) noexcept { return error.code() == "etcd-token"; }

}  // namespace nebis::etcd
