// SPDX-License-Identifier: Apache-2.0
#include "client/connect.hpp"

#include "client/call_scope.hpp"

#include <netdb.h>
#include <sys/un.h>

namespace nebis::mongodb {
namespace {

mongoc_stream_t* connect_address(const sockaddr* address, socklen_t size, std::int64_t millis) {
    mongoc_socket_t* const socket = lib().mongoc_socket_new(address->sa_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (!socket) return nullptr;
    if (lib().mongoc_socket_connect(socket, address, size, lib().bson_get_monotonic_time() + millis * 1000) == 0)
        return lib().mongoc_stream_socket_new(socket);
    lib().mongoc_socket_destroy(socket);
    return nullptr;
}

mongoc_stream_t* connect_host(const mongoc_host_list_t& host, Deadline deadline) {
    if (host.family == AF_UNIX) {
        sockaddr_un address{};
        address.sun_family = AF_UNIX;
        std::string_view(host.host).copy(address.sun_path, sizeof address.sun_path - 1);
        return connect_address(reinterpret_cast<const sockaddr*>(&address), sizeof address, millis_until(deadline));
    }
    addrinfo hints{};
    hints.ai_family = host.family;
    hints.ai_socktype = SOCK_STREAM;
    addrinfo* found = nullptr;
    if (::getaddrinfo(host.host, std::to_string(host.port).c_str(), &hints, &found) != 0) return nullptr;
    mongoc_stream_t* stream = nullptr;
    // An address that does not answer must leave time for the next one.
    for (const addrinfo* at = found; at && !stream; at = at->ai_next)
        stream = connect_address(at->ai_addr, at->ai_addrlen, millis_until(deadline) / (at->ai_next ? 2 : 1));
    ::freeaddrinfo(found);
    return stream;
}

mongoc_ssl_opt_t tls_options(const mongoc_uri_t* uri) {
    const auto text = [&](const char* name) { return lib().mongoc_uri_get_option_as_utf8(uri, name, nullptr); };
    const auto flag = [&](const char* name) { return lib().mongoc_uri_get_option_as_bool(uri, name, false); };
    mongoc_ssl_opt_t options{};
    options.ca_file = text(MONGOC_URI_TLSCAFILE);
    options.pem_file = text(MONGOC_URI_TLSCERTIFICATEKEYFILE);
    options.pem_pwd = text(MONGOC_URI_TLSCERTIFICATEKEYFILEPASSWORD);
    options.weak_cert_validation = flag(MONGOC_URI_TLSINSECURE) || flag(MONGOC_URI_TLSALLOWINVALIDCERTIFICATES);
    options.allow_invalid_hostname = flag(MONGOC_URI_TLSINSECURE) || flag(MONGOC_URI_TLSALLOWINVALIDHOSTNAMES);
    return options;
}

}  // namespace

mongoc_stream_t* connect_stream(const mongoc_uri_t* uri, const mongoc_host_list_t& host, Deadline deadline,
                                bson_error_t* error) noexcept {
    const auto fail = [&](const char* what) -> mongoc_stream_t* {
        lib().bson_set_error(error, MONGOC_ERROR_STREAM, MONGOC_ERROR_STREAM_CONNECT, "%s %s", what,
                             host.host_and_port);
        return nullptr;
    };
    mongoc_stream_t* const plain = connect_host(host, deadline);
    if (!plain) return fail("cannot connect to");
    if (!lib().mongoc_uri_get_tls(uri)) return plain;
    mongoc_ssl_opt_t options = tls_options(uri);
    mongoc_stream_t* const secure = lib().mongoc_stream_tls_new_with_hostname(plain, host.host, &options, 1);
    if (secure && lib().mongoc_stream_tls_handshake_block(secure, host.host, millis_until(deadline), error))
        return secure;
    lib().mongoc_stream_destroy(secure ? secure : plain);
    return secure ? nullptr : fail("cannot load the TLS files for");
}

}  // namespace nebis::mongodb
