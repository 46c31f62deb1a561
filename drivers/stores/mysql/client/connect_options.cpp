// SPDX-License-Identifier: Apache-2.0
#include "client/connect_options.hpp"

#include "base/host_port.hpp"
#include "tls.hpp"

#include <dlfcn.h>
#include <unistd.h>

namespace nebis::mysql {
namespace {

constexpr unsigned int longest_silence = 65;  // seconds; above the default `lock-renew.max-expire-millis`
constexpr std::string_view unix_scheme = "unix:";
/// The allowed authentication plug-ins. Clear-text ones are left out, or a false server could ask for the password.
constexpr const char* good_logins = "mysql_native_password,client_ed25519,caching_sha2_password,sha256_password";

/// The client library's own folder if its login plug-ins are there, as in the tarball and the jar. Otherwise empty.
std::string bundled_login_folder() {
    Dl_info library{};
    if (dladdr(mysql_get_client_info(), &library) == 0 || !library.dli_fname) return {};
    std::string folder = library.dli_fname;
    folder.resize(folder.rfind('/') + 1);
    return access((folder + "caching_sha2_password.so").c_str(), R_OK) == 0 ? folder : std::string();
}

/// Omits everything up to the last @ from the error, because that part may contain a password.
Error bad_address(const std::string& address) {
    return Error(ErrorKind::misconfigured, "not a valid MySQL address", address.substr(address.rfind('@') + 1),
                 "write host:port, [v6]:port or unix:/path")
        .with_code("mysql-address");
}

Result<Place> parse(const std::string& address) {
    Place place;
    if (address.find('\0') != std::string::npos) return bad_address(address);
    if (address.starts_with(unix_scheme)) {
        place.socket = address.substr(unix_scheme.size());
        if (!place.socket.starts_with('/')) return bad_address(address);
        return place;
    }
    const auto parts = base::split_host_port(address);
    if (!parts.bracketed && parts.host.find_first_of(":@") != std::string::npos) return bad_address(address);
    place.host = parts.host;
    place.port = parts.port_or(0);
    if (place.port == 0 || place.host.empty()) return bad_address(address);
    return place;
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

Result<void> prepare_handle(MYSQL* handle, const Options& options) {
    mysql_options(handle, MYSQL_OPT_NONBLOCK, nullptr);
    mysql_options(handle, MYSQL_SET_CHARSET_NAME, "utf8mb4");
    // Nebis's own calls never block. These timeouts end a body's blocking call if the server stops responding.
    mysql_options(handle, MYSQL_OPT_READ_TIMEOUT, &longest_silence);
    mysql_options(handle, MYSQL_OPT_WRITE_TIMEOUT, &longest_silence);
    const unsigned int no = 0;
    mysql_options(handle, MYSQL_OPT_LOCAL_INFILE, &no);  // otherwise a server could request any local file
    mysql_options(handle, MARIADB_OPT_RESTRICTED_AUTH, good_logins);
    if (const std::string folder = bundled_login_folder(); !folder.empty())
        mysql_options(handle, MYSQL_PLUGIN_DIR, folder.c_str());
    const my_bool never = 0;
    mysql_options(handle, MYSQL_OPT_RECONNECT, &never);
    mysql_options4(handle, MYSQL_OPT_CONNECT_ATTR_ADD, "program_name", "nebis");
    return prepare_tls(handle, options.tls);
}

}  // namespace nebis::mysql
