// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/mysql.hpp"

#include <mysql.h>

#include <functional>

namespace nebis::mysql {

/// The mode in effect: `Tls::mode` if it is set, otherwise what `Tls::enabled` means.
SslMode ssl_mode_of(const Tls& tls) noexcept;

/// **Errors**: `misconfigured` if the settings are incomplete or contradict each other.
Result<void> check_tls(const Tls& tls);

/// Sets the TLS options of a handle that is not connected yet. **Errors**: `misconfigured` for settings that are
/// incomplete or contradict each other.
Result<void> prepare_tls(MYSQL* handle, const Tls& tls);

/// libmariadb leaves its socket in blocking mode. With TLS, even its non-blocking calls would then block, without any
/// deadline. Its blocking calls work in either mode.
void make_non_blocking(MYSQL* handle) noexcept;

/// Empties OpenSSL's error queue before and after calls of libmariadb, which never does so. The queue belongs to the
/// thread, and with an old error in it, a read that has to wait fails as if its connection were lost.
class TlsErrorScope {
public:
    TlsErrorScope() noexcept;
    ~TlsErrorScope();
    TlsErrorScope(const TlsErrorScope&) = delete;
    TlsErrorScope& operator=(const TlsErrorScope&) = delete;
};

/// Applies `ssl-mode`, `tls-server-name` and a deadline to the handshake that this thread performs while the object
/// lives.
///
/// libmariadb has a single switch that demands TLS and also compares the certificate with the host it connected to.
/// Without that switch it logs in unencrypted if the server offers no TLS. So every mode that demands TLS starts with
/// the switch on, and the name check is adjusted once the library has asked the server for TLS. If the adjustment does
/// not happen, the strictest check applies.
class TlsHandshake {
public:
    /// The library does not return during a handshake. It calls `await_reply` instead, which returns false to give up.
    TlsHandshake(MYSQL* handle, const Tls& tls, std::function<bool()> await_reply);
    ~TlsHandshake();
    TlsHandshake(const TlsHandshake&) = delete;
    TlsHandshake& operator=(const TlsHandshake&) = delete;

private:
    static void on_transfer(int is_write, MYSQL* handle, const unsigned char* bytes, std::size_t size);
    static int on_wait(my_socket, my_bool is_read, int timeout);
    void adjust_name_check() const;

    MYSQL* handle_;
    const Tls& tls_;
    const std::function<bool()> await_reply_;
    bool has_begun_ = false;
};

}  // namespace nebis::mysql
