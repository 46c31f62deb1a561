// SPDX-License-Identifier: Apache-2.0
#include "setup/upstream.hpp"

#include "base/ascii.hpp"
#include "base/input/url_text.hpp"
#include "path.hpp"
#include "setup/section.hpp"

#include <algorithm>

namespace nebis::gateway {
namespace {

bool is_request_path(std::string_view path) {
    return path.starts_with('/') && base::is_printable(path) && path.find_first_of(" #") == std::string_view::npos;
}

/// The URL is not quoted in errors, because it may contain a password.
void read_endpoint(std::string_view url, Endpoint& endpoint, const Section& section, std::string_view key) {
    const char* const hint = "write http://host:port, https://host:port or unix:/path";
    if (constexpr std::string_view scheme = "unix:";
        url.starts_with(scheme) && base::parse_port(url.substr(scheme.size())) == 0) {
        url.remove_prefix(scheme.size());
        endpoint.host = endpoint.authority = "localhost";
        endpoint.address = unix_address(url.substr(url.starts_with("//") ? 2 : 0));
        if (!endpoint.address) section.refuse(key, "a socket's path must be absolute and at most 107 bytes long", hint);
        return;
    }
    if (const auto scheme = base::take_scheme(url)) {
        endpoint.tls = scheme == "https";
        if (!endpoint.tls && scheme != "http") section.refuse(key, "the scheme must be http or https", hint);
    }
    if (url.ends_with('/')) url.remove_suffix(1);
    if (url.find('@') != std::string_view::npos)
        section.refuse(key, "the URL must not contain a user or password", hint);
    if (url.find_first_of("?#") != std::string_view::npos)
        section.refuse(key, "the URL must not have a query or a fragment", hint);
    if (const auto slash = url.find('/'); slash != std::string_view::npos) {
        endpoint.path_prefix = url.substr(slash);
        if (!is_request_path(endpoint.path_prefix))
            section.refuse(key, "the URL's path has a character that must be escaped", "percent-encode it");
        url = url.substr(0, slash);
    }
    const bool only_port = url.starts_with(':') || base::parse_port(url) != 0;
    endpoint.authority =
        only_port ? "127.0.0.1:" + std::string(url.substr(url.starts_with(':') ? 1 : 0)) : std::string(url);
    const auto parts = split_host_port(endpoint.authority);
    if (!parts || parts->port == 0) section.refuse(key, "the URL has no valid host and port", hint);
    endpoint.host = parts->host;
    endpoint.port = parts->port.value_or(endpoint.tls ? 443 : 80);
    endpoint.address = parse_ip_address(endpoint.host);
    if (endpoint.address) endpoint.address->set_port(endpoint.port);
}

}  // namespace

std::shared_ptr<const Upstream> read_upstream(const Section& gateway, const std::string& name) {
    const Section section = gateway.below("upstreams." + name);
    const bool short_form = name == "default" && gateway.has("upstream");
    if (short_form && section.has("urls"))
        gateway.refuse("upstream", "gateway.upstreams.default.urls sets the same value", "keep one of them");
    const Section& place = short_form ? gateway : section;
    const char* const key = short_form ? "upstream" : "urls";

    auto upstream = std::make_shared<Upstream>();
    upstream->name = name;
    for (const std::string& url : place.list(key)) read_endpoint(url, upstream->endpoints.emplace_back(), place, key);
    if (upstream->endpoints.empty()) place.refuse(key, "needs at least one URL", "for example http://127.0.0.1:3000");
    upstream->host_header = section.text("host-header");
    upstream->server_name = section.text("server-name");
    for (const char* host : {"host-header", "server-name"})
        if (section.has(host) && !http::valid_authority(section.text(host))) section.refuse(host, "is not a host name");
    upstream->ca_file = section.file("ca-file");
    if (std::ranges::any_of(upstream->endpoints, &Endpoint::tls))
        upstream->tls =
            section.checked(client_context({section.file("cert-file"), section.file("key-file"), upstream->ca_file}));
    else if (section.has("cert-file") || section.has("server-name"))
        place.refuse(key, "the upstream has TLS settings, but no URL uses TLS", "write https://");
    upstream->connect_timeout = section.millis("connect-timeout-millis");
    upstream->timeout = section.millis("timeout-millis");
    upstream->idle = section.millis("idle-millis");
    upstream->reuse_for_protected = section.flag("reuse-for-protected");
    upstream->late_response = section.millis("late-response-millis");
    upstream->health_path = section.text("health-path");
    if (section.has("health-path") && !is_request_path(upstream->health_path))
        section.refuse("health-path", "is not a path", "write a path such as /healthz, without a host");
    upstream->health_interval = section.millis("health-interval-millis");
    upstream->max_requests = section.number("max-requests");
    upstream->has_path_prefix =
        std::ranges::any_of(upstream->endpoints, [](const Endpoint& one) { return !one.path_prefix.empty(); });
    return upstream;
}

}  // namespace nebis::gateway
