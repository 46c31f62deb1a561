// SPDX-License-Identifier: Apache-2.0
#include "client/connect_options.hpp"

#include "base/host_port.hpp"
#include "base/number.hpp"
#include "errors.hpp"
#include "toolkit/password_file.hpp"

#include <arpa/inet.h>
#include <netdb.h>

#include <algorithm>
#include <array>
#include <cstdlib>
#include <memory>

namespace nebis::postgres {
namespace {

constexpr std::string_view unix_scheme = "unix:", socket_name = "/.s.PGSQL.";

/// The error omits everything up to the last @, because that part may contain a password.
Error bad_address(const std::string& address) {
    return Error(ErrorKind::misconfigured, "not a valid PostgreSQL address", address.substr(address.rfind('@') + 1),
                 "write host:port, [v6]:port or unix:/folder/.s.PGSQL.5432")
        .with_code("postgres-address");
}

bool is_number(const std::string& host) {
    std::array<unsigned char, sizeof(in6_addr)> ignored{};
    return ::inet_pton(AF_INET, host.c_str(), ignored.data()) == 1 ||
           ::inet_pton(AF_INET6, host.c_str(), ignored.data()) == 1;
}

Result<Place> parse(const std::string& address) {
    Place place;
    if (address.starts_with(unix_scheme)) {
        const auto name = address.rfind(socket_name);
        if (name == std::string::npos || name <= unix_scheme.size() || address[unix_scheme.size()] != '/')
            return bad_address(address);
        place.host = address.substr(unix_scheme.size(), name - unix_scheme.size());
        place.port = address.substr(name + socket_name.size());
    } else {
        const auto parts = base::split_host_port(address);
        if (parts.host.empty() || (!parts.bracketed && parts.host.find_first_of(":@") != std::string::npos))
            return bad_address(address);
        place.host = parts.host;
        place.port = std::to_string(parts.port_or(0));
        if (is_number(place.host)) place.number = place.host;
    }
    if (base::parse_port(place.port) == 0 || place.host.find_first_of(std::string_view(",\0", 2)) != std::string::npos)
        return bad_address(address);
    return place;
}

Error bad_tls(std::string message, std::string hint) {
    return Error(ErrorKind::misconfigured, std::move(message), {}, std::move(hint)).with_code("postgres-tls");
}

/// As with psql, libpq finds the authorities for such a mode by itself.
Result<std::string> ssl_mode_of_environment() {
    const char* const mode = std::getenv("PGSSLMODE");
    if (mode == nullptr || *mode == '\0') return std::string("prefer");
    if (std::ranges::find(ssl_modes, mode) != ssl_modes.end()) return std::string(mode);
    return bad_tls("PGSSLMODE has an unknown value", "use disable, allow, prefer, require, verify-ca or verify-full");
}

Result<std::string> ssl_mode_of(const Tls& tls) {
    if (tls.mode.empty() && !tls.enabled) return ssl_mode_of_environment();
    std::string mode = tls.mode.empty() ? "verify-full" : tls.mode;
    if (std::ranges::find(ssl_modes, mode) == ssl_modes.end())
        return bad_tls("`sslmode` has an unknown value",
                       "use disable, allow, prefer, require, verify-ca or verify-full");
    const bool verifies = mode.starts_with("verify-");
    if (tls.enabled && !verifies && mode != "require")
        return bad_tls("`tls: true` contradicts `sslmode: " + mode + "`, which permits plain text",
                       "remove one of the two settings");
    if (verifies && tls.ca_file.empty())
        return bad_tls("TLS with PostgreSQL needs `tls-ca-file`",
                       "name the PEM file of the authorities to trust (/etc/ssl/certs/ca-certificates.crt holds the "
                       "system's), or set `sslmode: require` to encrypt without verifying the certificate");
    return mode;
}

}  // namespace

Result<std::vector<Place>> places_of(const Options& options) {
    if (options.addresses.empty()) return bad_address("");
    std::vector<Place> places;
    for (const auto& address : options.addresses) {
        auto place = parse(address);
        if (!place) return std::move(place).error();
        places.push_back(*std::move(place));
    }
    return places;
}

Result<void> check_options(const Options& options) {
    if (auto places = places_of(options); !places) return std::move(places).error();
    if (auto mode = ssl_mode_of(options.tls); !mode) return std::move(mode).error();
    return {};
}

Result<std::vector<Place>> resolve(const Place& place) {
    if (!place.number.empty() || place.host.starts_with('/')) return std::vector{place};
    addrinfo wanted{};
    wanted.ai_socktype = SOCK_STREAM;
    addrinfo* first = nullptr;
    if (const int fault = ::getaddrinfo(place.host.c_str(), nullptr, &wanted, &first); fault != 0)
        return unreachable("could not resolve the host name " + place.host + ": " + ::gai_strerror(fault));
    const std::unique_ptr<addrinfo, void (*)(addrinfo*)> found(first, ::freeaddrinfo);
    std::vector<Place> places;
    for (const addrinfo* one = first; one; one = one->ai_next) {
        std::array<char, NI_MAXHOST> number{};
        if (::getnameinfo(one->ai_addr, one->ai_addrlen, number.data(), number.size(), nullptr, 0, NI_NUMERICHOST) == 0)
            places.push_back({place.host, number.data(), place.port});
    }
    if (places.empty()) return unreachable("the host name " + place.host + " has no IP address");
    return places;
}

Result<Parameters> parameters_of(const Options& options) {
    auto login = driver::login_of(options, "PostgreSQL", "postgres-password-file");
    if (!login) return std::move(login).error();
    auto mode = ssl_mode_of(options.tls);
    if (!mode) return std::move(mode).error();
    Parameters all{
        {"dbname", options.database},
        {"user", login->username},
        {"password", login->password},
        {"application_name", "nebis"},
        {"client_encoding", "UTF8"},
        {"gssencmode", "disable"},
        // libpq's own check would trust what a pooler has cached about its server.
        {"target_session_attrs", "any"},
        {"sslmode", *mode},
        {"ssl_min_protocol_version", "TLSv1.2"},
    };
    if (*mode == "disable") return all;
    if (!options.tls.ca_file.empty()) all.emplace_back("sslrootcert", options.tls.ca_file);
    if (!options.tls.cert_file.empty()) all.emplace_back("sslcert", options.tls.cert_file);
    if (!options.tls.key_file.empty()) all.emplace_back("sslkey", options.tls.key_file);
    return all;
}

}  // namespace nebis::postgres
