// SPDX-License-Identifier: Apache-2.0
#include "nodes.hpp"

#include "base/ascii.hpp"
#include "base/host_port.hpp"
#include "base/input/url_text.hpp"
#include "errors.hpp"
#include "http_client/url.hpp"

namespace nebis::elasticsearch {
namespace {

constexpr std::size_t max_nodes = 32;

Error invalid_url(const std::string& why) {
    return invalid_setting("`url` " + why,
                           "write https://user:password@host:9200, with commas between nodes; percent-encode special "
                           "characters of the password, or set `password-file`");
}

Result<void> add_node(Nodes& nodes, std::string_view text, std::uint16_t default_port) {
    if (const auto at = text.rfind('@'); at != std::string_view::npos) {
        std::string_view login = text.substr(0, at);
        std::string username = base::percent_decoded(base::next_piece(login, ':'));
        std::string password = base::percent_decoded(login);
        // This also catches a comma in a password, whose first part would otherwise be shown as an address.
        if (!nodes.addresses.empty() && (username != nodes.username || password != nodes.password))
            return invalid_url("has nodes with different logins");
        nodes.username = std::move(username);
        nodes.password = std::move(password);
        text.remove_prefix(at + 1);
    }
    if (text.find_first_of("?#") != std::string_view::npos) return invalid_url("has a query or a fragment");
    while (text.ends_with('/')) text.remove_suffix(1);
    const auto parsed = http_client::parse_url("http://" + std::string(text));
    const auto parts = base::split_host_port(base::next_piece(text, '/'));
    const std::uint16_t port = parts.port_or(default_port);
    if (!parsed || parts.host.empty() || port == 0) return invalid_url("has an invalid host, port or path");
    const std::string path = text.empty() ? "" : "/" + std::string(text);
    if (!nodes.path.empty() && path != nodes.path) return invalid_url("has nodes with different paths");
    nodes.path = path;
    nodes.addresses.push_back(parsed->host + ":" + std::to_string(port));
    return {};
}

}  // namespace

Result<Nodes> parse_nodes(std::string_view url, bool tls) {
    url = base::trim(url);
    const std::string scheme = base::take_scheme(url).value_or("");
    if (!scheme.empty() && scheme != "http" && scheme != "https" && scheme != "elasticsearch" && scheme != "opensearch")
        return invalid_url("must start with https://, http://, elasticsearch:// or opensearch://");
    if (tls && scheme == "http") return invalid_url("starts with http://, but `tls` is true");
    const std::uint16_t default_port = scheme == "https" ? 443 : scheme == "http" ? 80 : 9200;
    Nodes nodes;
    nodes.tls = tls || scheme == "https";
    while (!url.empty()) {
        std::string_view node = base::trim(base::next_piece(url, ','));
        if (const std::string own = base::take_scheme(node).value_or(""); !own.empty() && own != scheme)
            return invalid_url("has nodes with different schemes");
        if (auto added = add_node(nodes, node, default_port); !added) return added.error();
        if (nodes.addresses.size() > max_nodes)
            return invalid_url("has more than " + std::to_string(max_nodes) + " nodes");
    }
    if (nodes.addresses.empty()) return invalid_url("names no node");
    return nodes;
}

}  // namespace nebis::elasticsearch
