// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/answer.hpp"
#include "nebis/error.hpp"

#include <chrono>
#include <cstddef>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace nebis::http_client {

inline constexpr std::size_t max_head_bytes = 64 * 1024;

/// The codes of the client's errors.
namespace failure {
inline constexpr std::string_view timeout = "http-timeout";
inline constexpr std::string_view too_large = "http-too-large";
inline constexpr std::string_view connection = "http-connection";
inline constexpr std::string_view tls_closed = "http-tls-closed";  ///< the server hung up during the handshake
inline constexpr std::string_view tls_handshake = "http-tls-handshake";
inline constexpr std::string_view tls_file = "http-tls-file";
inline constexpr std::string_view server_certificate = "http-server-certificate";
inline constexpr std::string_view client_certificate = "http-client-certificate";
}  // namespace failure

struct Request {
    std::string url;
    const char* method = nullptr;      ///< null: POST if there is a body, otherwise GET
    std::vector<Header> headers = {};  ///< the caller checks that they are well-formed
    std::optional<std::string_view> body = {};
    std::string username = {}, password = {};  ///< for Basic authentication

    std::string ca_file = {};                   ///< PEM; empty: the system's certificates
    std::string cert_file = {}, key_file = {};  ///< a client certificate
    std::string connect_to = {};                ///< a "host:port" to use instead of the URL's
    std::string resolved = {};                  ///< "host:port:address,…", so that libcurl looks nothing up

    std::chrono::milliseconds timeout{1};
    std::chrono::milliseconds connect_timeout{0};  ///< 0: only `timeout` applies
    std::size_t max_body_bytes = 1 << 20;          ///< of the response
    bool may_resend = false;                       ///< if a kept connection turns out to be closed
    bool reuse_connection = true;
    std::string proxy = {};  ///< the URL of an HTTP proxy; empty: none
};

/// A blocking HTTP/1.1 client on libcurl that keeps connections open. It follows no redirect, ignores proxy variables,
/// requires TLS 1.2 or newer, and always verifies the server's certificate. **Threads**: safe.
class Client {
public:
    /// **Errors**: `unavailable` if the server cannot have read the request, otherwise `maybe_applied`. The code is one
    /// of `failure`. The message is general. The detail is printable and may name the host, but never a path or login.
    Result<Response> send(const Request& request);

private:
    struct Cleanup {
        void operator()(void* curl) const noexcept;
    };
    using Handle = std::unique_ptr<void, Cleanup>;

    Handle take_handle();
    void keep_handle(Handle handle);

    std::mutex mutex_;  ///< guards `idle_`
    std::vector<Handle> idle_;
};

}  // namespace nebis::http_client
