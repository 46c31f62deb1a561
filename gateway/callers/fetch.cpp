// SPDX-License-Identifier: Apache-2.0
#include "callers/fetch.hpp"

#include "base/ascii.hpp"
#include "callers/fields.hpp"
#include "callers/host_lookup.hpp"
#include "http_client/client.hpp"
#include "http_client/url.hpp"

#include <arpa/inet.h>

namespace nebis::gateway::callers {
namespace {

bool is_loopback_host(const std::string& host) {
    in_addr address{};
    return base::equal_ignoring_case(host, "localhost") || host == "[::1]" ||
           (inet_pton(AF_INET, host.c_str(), &address) == 1 && ntohl(address.s_addr) >> 24 == 127);
}

/// Returns the host's addresses for libcurl, so that it starts no lookup of its own.
Result<std::string> resolve_url(const std::string& url, std::chrono::steady_clock::time_point deadline) {
    const auto parts = inspect_url(url);
    in_addr numeric{};
    // libcurl reports an invalid URL, and answers for the subdomains of localhost itself.
    if (!parts || parts->host.starts_with('[') || parts->host.ends_with(".localhost") ||
        inet_pton(AF_INET, parts->host.c_str(), &numeric) == 1)
        return std::string();
    thread_local HostLookup lookup;
    const auto addresses = lookup.addresses(parts->host, deadline);
    if (!addresses) return addresses.error();
    return parts->host + ":" + parts->port + ":" + *addresses;
}

}  // namespace

Result<Response> fetch(const Fetch& request, std::chrono::steady_clock::time_point deadline) {
    const auto failed = [](std::string why) { return Error(ErrorKind::unavailable, std::move(why)); };
    auto addresses = request.proxy.empty() ? resolve_url(request.url, deadline) : std::string();
    if (!addresses) return addresses.error();
    const auto timeout = std::chrono::ceil<std::chrono::milliseconds>(deadline - std::chrono::steady_clock::now());
    if (timeout.count() <= 0) return failed("the time limit passed before the request was sent");
    for (const auto& [name, value] : request.headers)
        if (!is_field_name(name) || !is_field_value(value)) return failed("a request header is malformed");

    thread_local http_client::Client client;
    auto response = client.send({.url = request.url,
                                 .headers = request.headers,
                                 .body = request.body,
                                 .ca_file = request.ca_file,
                                 .resolved = *std::move(addresses),
                                 .timeout = timeout,
                                 .max_body_bytes = request.max_body_bytes,
                                 .may_resend = request.reuse_connection,
                                 .reuse_connection = request.reuse_connection,
                                 .proxy = request.proxy});
    if (!response) return failed(response.error().detail());
    return response;
}

bool is_proxy_url(const std::string& url) {
    const auto parsed = http_client::parse_url(url);
    return parsed && (parsed->scheme == "http" || parsed->scheme == "https");
}

Result<UrlParts> inspect_url(const std::string& url) {
    const auto invalid = [](std::string why) {
        return Error(ErrorKind::misconfigured, std::move(why), {}, "write http://host:port/path or https://host/path");
    };
    const auto parsed = http_client::parse_url(url);
    if (!parsed) return invalid("the URL is malformed");
    if (parsed->scheme != "http" && parsed->scheme != "https") return invalid("the URL must use http or https");
    if (parsed->has_login) return invalid("the URL must not contain a user name");
    return UrlParts{parsed->scheme == "https", is_loopback_host(parsed->host), parsed->host, parsed->port};
}

}  // namespace nebis::gateway::callers
