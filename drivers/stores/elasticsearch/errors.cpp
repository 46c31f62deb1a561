// SPDX-License-Identifier: Apache-2.0
#include "errors.hpp"

#include "http_client/client.hpp"

#include <algorithm>

namespace nebis::elasticsearch {
namespace {

std::string printable_start(std::string_view text) {
    std::string start(text.substr(0, 300));
    std::ranges::replace_if(
        start, [](unsigned char c) { return c < ' ' || c > '~'; }, '?');
    return start;
}

const Json& root_cause(const Json& error) {
    const Json* cause = &error;
    while (member(*cause, "caused_by").is_object()) cause = &member(*cause, "caused_by");
    return *cause;
}

/// The reasons of other types can quote a document, and so a key or a body.
bool has_safe_reason(std::string_view type) {
    return type == "security_exception" || type == "cluster_block_exception" || type == "index_not_found_exception" ||
           type == "validation_exception" || type == "illegal_argument_exception";
}

}  // namespace

Error invalid_setting(const std::string& what, std::string hint) {
    return Error(ErrorKind::misconfigured, "the Elasticsearch store's " + what, {}, std::move(hint))
        .with_code("elasticsearch-setting");
}

Error unsafe_index(std::string message, std::string hint) {
    return Error(ErrorKind::misconfigured, std::move(message), {}, std::move(hint))
        .with_code("elasticsearch-unsafe-index");
}

Error unexpected_reply() {
    return Error(ErrorKind::maybe_applied, "the search cluster sent an unexpected reply", {},
                 "check that `url` names the REST port of Elasticsearch or OpenSearch")
        .with_code("elasticsearch-reply");
}

Error transport_error(const Error& error, const std::string& address) {
    namespace failure = http_client::failure;
    const std::string detail = address + ": " + error.detail();
    const auto tls = [&](const char* message, const char* hint) {
        return Error(ErrorKind::misconfigured, message, detail, hint).with_code("elasticsearch-tls");
    };
    if (error.code() == failure::server_certificate)
        return tls("the search cluster's certificate failed verification",
                   "set `tls-ca-file` to its issuer; it must name the host of `url`, or `tls-server-name`");
    if (error.code() == failure::client_certificate)
        return tls("the search cluster rejected the client certificate", "check `tls-cert-file` and `tls-key-file`");
    if (error.code() == failure::tls_file)
        return tls("a TLS file cannot be used",
                   "`tls-ca-file`, `tls-cert-file` and `tls-key-file` must be readable PEM files");
    if (error.code() == failure::tls_handshake)
        return tls("the TLS handshake with the search cluster failed",
                   "if that port has no TLS, start `url` with http://");
    if (error.kind() == ErrorKind::maybe_applied)
        return Error(error.kind(), "the search cluster's reply was lost", detail,
                     "check its health and the network; if the port uses TLS, start `url` with https://")
            .with_code("elasticsearch-lost");
    return Error(error.kind(), "the search cluster cannot be reached", detail,
                 "check `url` and its port, and that the node is running")
        .with_code("elasticsearch-connect");
}

Error server_error(std::int64_t status, const Json& error) {
    using enum ErrorKind;
    const std::string_view type = text_at(error, "type"), cause = text_at(root_cause(error), "type");
    std::string detail = "status " + std::to_string(status);
    if (!type.empty()) detail += ", " + printable_start(type);
    if (cause != type) detail += ", " + printable_start(cause);
    if (has_safe_reason(type)) detail += ": " + printable_start(text_at(error, "reason"));
    const auto make = [&](ErrorKind kind, const char* code, const char* message, const char* hint) {
        return Error(kind, message, detail, hint).with_code(code);
    };
    if (type == "index_not_found_exception")
        return make(
            misconfigured, index_missing, "an index or its alias is missing",
            "for a new store, run `nebis migrate up` or set `create-schema: true`; otherwise restore the index");
    if (type == "resource_already_exists_exception")
        return make(misconfigured, index_exists, "an index exists without its alias",
                    "add the alias again: it is the index's name without -v1");
    if (status != 503 && (type == "cluster_block_exception" || type == "index_closed_exception"))
        return make(unavailable, "elasticsearch-blocked", "the index accepts no writes",
                    "free disk space, open the index, or remove its block");
    if (status == 401)
        return make(misconfigured, "elasticsearch-login", "the search cluster refused the login",
                    "check `username` and `password`, or `api-key`");
    if (status == 403)
        return make(misconfigured, "elasticsearch-permission", "the search cluster's user lacks a privilege",
                    "grant those in docs/stores.md");
    if (status == 413)
        return make(misconfigured, "elasticsearch-too-large", "the search cluster refused a request as too large",
                    "`max-request-bytes` must not exceed its http.max_content_length, or a proxy's limit");
    // The server retries a write after a failover, so an earlier try may have been applied.
    if (status == 429 || cause == "circuit_breaking_exception")
        return make(maybe_applied, "elasticsearch-busy", "the search cluster is overloaded",
                    "check its write queue and memory");
    if (status == 400 || (status < 408 && type.empty()))
        return make(misconfigured, "elasticsearch-refused", "the search cluster refused a request",
                    "`url` must name Elasticsearch 7.10 or newer, or OpenSearch, with inline Painless scripts allowed; "
                    "its path must not be an index");
    return make(maybe_applied, "elasticsearch-failed", "the search cluster could not complete a request",
                "check its health and its log");
}

Error with_kind(const Error& error, ErrorKind kind) {
    return Error(kind, error.message(), error.detail(), error.hint()).with_code(error.code());
}

Error of_a_read(const Error& error) {
    return error.kind() == ErrorKind::maybe_applied ? with_kind(error, ErrorKind::unavailable) : error;
}

}  // namespace nebis::elasticsearch
