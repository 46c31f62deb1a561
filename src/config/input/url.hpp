// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "config/key_table.hpp"

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

/// Parses connection URLs. They may list several hosts, which general URL parsers reject.
namespace nebis::config {

struct Endpoint {
    std::string host;  ///< a name, an IP address without brackets, or an absolute path; empty: this machine
    std::string port;  ///< empty: the driver's default
};

struct ConnectionUrl {
    std::string driver;
    std::vector<Endpoint> endpoints;
    std::map<std::string, std::string> values;  ///< by the driver's keys
    std::vector<std::string> ignored;           ///< query parameters without an equivalent
};

/// True for "scheme://…" and "jdbc:scheme:…".
bool looks_like_url(std::string_view text);

/// **Errors**: a complaint that quotes nothing that could be a part of the password.
std::variant<ConnectionUrl, Complaint> parse_connection_url(std::string_view text);

/// Reads "a:1,[::1]:2,b". Empty if a host or a port is malformed.
std::optional<std::vector<Endpoint>> parse_endpoints(std::string_view text);

bool is_port(std::string_view text);

/// The value of the driver's `address` key.
std::string address_of(std::string_view driver, const std::vector<Endpoint>& endpoints);

}  // namespace nebis::config
