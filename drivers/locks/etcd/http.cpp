// SPDX-License-Identifier: Apache-2.0
#include "http.hpp"

#include "base/host_port.hpp"
#include "http_client/url.hpp"

namespace nebis::etcd {
namespace {

// Normal replies have a few hundred bytes, but another application's value under a lock's key may be longer.
constexpr std::size_t most_body = 256 * 1024;

Error explain(const Error& error, const Address& address) {
    namespace failure = http_client::failure;
    const std::string& code = error.code();
    const std::string detail = address.text() + ": " + error.detail();
    if (code == failure::client_certificate)
        return Error(ErrorKind::misconfigured, "etcd rejected the client certificate", detail,
                     "`lock.tls-cert-file` and `lock.tls-key-file` must contain a certificate signed by a CA in etcd's "
                     "--trusted-ca-file, and its key")
            .with_code("etcd-our-certificate");
    if (error.kind() == ErrorKind::maybe_applied) {
        if (code == failure::too_large)
            return Error(ErrorKind::maybe_applied, "the reply from etcd is too long", address.text(),
                         "another application uses the lock's key, or the server is not etcd; check `key-prefix` and "
                         "`lock.address`")
                .with_code("etcd-reply");
        return Error(ErrorKind::maybe_applied, "the reply from etcd was lost", detail,
                     "check etcd's load, its log and the network; if the port uses TLS, set `lock.tls`")
            .with_code(code == failure::timeout ? "etcd-timeout" : "etcd-lost");
    }
    if (code == failure::server_certificate)
        return Error(ErrorKind::misconfigured, "the certificate of etcd failed verification", detail,
                     "`lock.tls-ca-file` must contain the issuing CA, and the certificate must match the host in "
                     "`lock.address` or `lock.tls-server-name`")
            .with_code("etcd-certificate");
    if (code == failure::tls_file)
        return Error(ErrorKind::misconfigured, "a TLS file for etcd cannot be used", detail,
                     "`lock.tls-ca-file`, `lock.tls-cert-file` and `lock.tls-key-file` must be readable, valid PEM "
                     "files; the certificate and the key must match")
            .with_code("etcd-tls-file");
    if (code == failure::tls_closed)
        return Error(ErrorKind::unavailable, "etcd closed the connection during the TLS handshake", detail,
                     "it may be restarting, or it may not use TLS on this port")
            .with_code("etcd-tls-closed");
    if (code == failure::tls_handshake)
        return Error(ErrorKind::misconfigured, "the TLS handshake with etcd failed", detail,
                     "check that `lock.address` is an etcd port that supports TLS 1.2 or newer")
            .with_code("etcd-tls");
    if (code == failure::timeout)
        return Error(ErrorKind::unavailable, "connecting to etcd timed out", detail, "check its load and the network")
            .with_code("etcd-timeout");
    return Error(ErrorKind::unavailable, "etcd cannot be reached", detail,
                 "check `lock.address`, and that etcd is running and listens there")
        .with_code("etcd-connect");
}

}  // namespace

Result<Address> parse_address(const std::string& text) {
    const auto bad = [&](std::string_view why) {
        return Error(ErrorKind::misconfigured, "an etcd address " + std::string(why), {},
                     "write host:port or [v6]:port, without http://; separate several addresses with commas")
            .with_code("etcd-address");
    };
    if (text.find_first_of("/@?#\\% ") != std::string::npos) return bad("contains more than a host and a port");
    const auto url = http_client::parse_url("http://" + text);
    if (!url) return bad("is malformed");
    Address made{url->host, base::split_host_port(text).port_or(0)};
    if (made.host.empty()) return bad("has no host");
    if (made.port == 0) return bad("has no port between 1 and 65535");
    return made;
}

Result<Response> HttpClient::post(const Address& address, std::string_view path, const std::string& body,
                                  const std::string& token, Deadline deadline) {
    using std::chrono::milliseconds;
    const auto rest = std::chrono::duration_cast<milliseconds>(deadline - std::chrono::steady_clock::now());
    if (rest <= milliseconds::zero())  // a timeout of 0 means no limit
        return Error(ErrorKind::unavailable, "the deadline passed before the request was sent to etcd")
            .with_code("etcd-timeout");

    const auto& tls = options_->tls;
    const std::string name = tls.server_name.empty() ? address.host : tls.server_name;
    http_client::Request request{
        .url = (tls.enabled ? "https://" : "http://") + name + ":" + std::to_string(address.port) + std::string(path),
        .body = body,
        .ca_file = tls.ca_file,
        .cert_file = tls.cert_file,
        .key_file = tls.key_file,
        .connect_to = tls.server_name.empty() ? "" : address.text(),
        .timeout = rest,
        .connect_timeout = options_->connect_timeout,
        .max_body_bytes = most_body};
    request.headers.push_back({"Content-Type", "application/json"});
    if (!token.empty()) request.headers.push_back({"Authorization", token});
    auto reply = client_.send(request);
    if (!reply) return explain(reply.error(), address);
    return reply;
}

}  // namespace nebis::etcd
