// SPDX-License-Identifier: Apache-2.0
#include "tls.hpp"

#include <openssl/err.h>

#include <fcntl.h>

#include <cstdlib>
#include <cstring>
#include <mutex>
#include <utility>

// libmariadb exports this function, but its installed headers do not declare it.
extern "C" int ma_pvio_register_callback(my_bool add, void (*callback)(int, MYSQL*, const unsigned char*, std::size_t));

namespace nebis::mysql {
namespace {

/// From version 3.4 on, libmariadb skips the check of the authority when the check of the name is off.
constexpr unsigned long first_client_without_ca_only_check = 30400;

thread_local TlsHandshake* pending_handshake = nullptr;

Error bad_tls_settings(std::string message, std::string hint) {
    return Error(ErrorKind::misconfigured, std::move(message), {}, std::move(hint)).with_code("mysql-tls");
}

void set_verification(MYSQL* handle, bool on) {
    const my_bool value = on ? 1 : 0;
    mysql_options(handle, MYSQL_OPT_SSL_VERIFY_SERVER_CERT, &value);
}

}  // namespace

SslMode ssl_mode_of(const Tls& tls) noexcept {
    return tls.mode.value_or(tls.enabled ? SslMode::verify_identity : SslMode::preferred);
}

Result<void> check_tls(const Tls& tls) {
    const SslMode mode = ssl_mode_of(tls);
    if (tls.enabled && mode < SslMode::required)
        return bad_tls_settings("`tls: true` requires TLS, but `ssl-mode` allows connections without it",
                                "remove `tls`, or set `ssl-mode` to required, verify-ca or verify-identity");
    if (!tls.server_name.empty() && mode != SslMode::verify_identity)
        return bad_tls_settings("`tls-server-name` is set, but this `ssl-mode` does not check the server's name",
                                "set `ssl-mode: verify-identity`, or remove `tls-server-name`");
    if (mode >= SslMode::verify_ca && tls.ca_file.empty())
        return bad_tls_settings("verifying the certificate of MySQL needs `tls-ca-file`",
                                "name the PEM file of the authorities to trust (the system's are in "
                                "/etc/ssl/certs/ca-certificates.crt), or set `ssl-mode: required` to encrypt only");
    return {};
}

Result<void> prepare_tls(MYSQL* handle, const Tls& tls) {
    if (auto checked = check_tls(tls); !checked) return checked;
    const SslMode mode = ssl_mode_of(tls);
    if (mode == SslMode::disabled) return {};
    const my_bool yes = 1;
    mysql_options(handle, MYSQL_OPT_SSL_ENFORCE, &yes);
    set_verification(handle, mode >= SslMode::required);
    if (mode >= SslMode::required && !tls.ca_file.empty()) mysql_options(handle, MYSQL_OPT_SSL_CA, tls.ca_file.c_str());
    mysql_options(handle, MARIADB_OPT_TLS_VERSION, "TLSv1.2,TLSv1.3");
    if (!tls.cert_file.empty()) mysql_options(handle, MYSQL_OPT_SSL_CERT, tls.cert_file.c_str());
    if (!tls.key_file.empty()) mysql_options(handle, MYSQL_OPT_SSL_KEY, tls.key_file.c_str());
    return {};
}

void make_non_blocking(MYSQL* handle) noexcept {
    ::fcntl(static_cast<int>(mysql_get_socket(handle)), F_SETFL, O_NONBLOCK);
}

TlsErrorScope::TlsErrorScope() noexcept { ERR_clear_error(); }

TlsErrorScope::~TlsErrorScope() { ERR_clear_error(); }

TlsHandshake::TlsHandshake(MYSQL* handle, const Tls& tls, std::function<bool()> await_reply)
    : handle_(handle), tls_(tls), await_reply_(std::move(await_reply)) {
    if (ssl_mode_of(tls) == SslMode::disabled) return;
    static std::once_flag once;
    std::call_once(once, [] { ma_pvio_register_callback(1, &TlsHandshake::on_transfer); });
    pending_handshake = this;
}

TlsHandshake::~TlsHandshake() {
    pending_handshake = nullptr;
    if (has_begun_) mysql_options(handle_, MARIADB_OPT_IO_WAIT, nullptr);
}

void TlsHandshake::on_transfer(int is_write, MYSQL* handle, const unsigned char*, std::size_t) {
    // The first packet that a client writes is its request for TLS.
    if (is_write == 0 || pending_handshake == nullptr || pending_handshake->handle_ != handle) return;
    if (std::exchange(pending_handshake->has_begun_, true)) return;
    make_non_blocking(handle);
    mysql_options(handle, MARIADB_OPT_IO_WAIT, reinterpret_cast<const void*>(&TlsHandshake::on_wait));
    pending_handshake->adjust_name_check();
}

int TlsHandshake::on_wait(my_socket, my_bool, int) { return pending_handshake->await_reply_() ? 1 : 0; }

void TlsHandshake::adjust_name_check() const {
    const SslMode mode = ssl_mode_of(tls_);
    if (mode != SslMode::required && mode != SslMode::verify_ca && tls_.server_name.empty()) return;
    if (!tls_.server_name.empty()) {
        // The library owns this string. A null name fails the check.
        std::free(std::exchange(handle_->host, ::strdup(tls_.server_name.c_str())));
        return;
    }
    if (!tls_.ca_file.empty() && mysql_get_client_version() >= first_client_without_ca_only_check) return;
    set_verification(handle_, false);
    handle_->client_flag &= ~CLIENT_SSL_VERIFY_SERVER_CERT;
}

}  // namespace nebis::mysql
