// SPDX-License-Identifier: Apache-2.0
// The keys under `gateway` in the configuration.
#include "callers/webhook.hpp"
#include "dashboard/site/settings.hpp"
#include "nebis/detail/defaults.hpp"
#include "nebis/gateway.hpp"

#include <utility>

namespace nebis::gateway {
namespace {

using Kind = DriverKey::Kind;

constexpr std::int64_t hour_millis = 3'600'000;

DriverKey key(Kind kind, std::string name, std::string fallback, std::string about, std::int64_t min = 0,
              std::int64_t max = 0) {
    return {std::move(name), kind, std::move(fallback), min, max, {}, std::move(about)};
}
DriverKey text_key(std::string name, std::string fallback, std::string about) {
    return key(Kind::text, std::move(name), std::move(fallback), std::move(about), 1, 4096);
}
DriverKey list_key(std::string name, std::string fallback, std::string about) {
    return key(Kind::list, std::move(name), std::move(fallback), std::move(about), 0, 256);
}
DriverKey millis_key(std::string name, std::string fallback, std::string about, std::int64_t min = 1,
                     std::int64_t max = hour_millis) {
    return key(Kind::integer, std::move(name), std::move(fallback), std::move(about), min, max);
}
DriverKey choice_key(std::string name, std::string fallback, std::vector<std::string> choices, std::string about) {
    return {std::move(name), Kind::choice, std::move(fallback), 0, 0, std::move(choices), std::move(about)};
}

std::vector<DriverKey> listener_keys() {
    return {
        text_key(
            "listen", "127.0.0.1:8080",
            "The address for clients: `host:port`, `[v6]:port` or `:port`. Port 0 picks a free port. Needs a restart."),
        text_key("admin", "",
                 "The address of the dashboard, `/healthz`, `/livez`, `/upstreams` and `/metrics`. These four have no "
                 "login, so "
                 "keep it private. Needs a restart."),
        key(Kind::integer, "threads", "2", "The number of I/O threads. Needs a restart.", 1, 256),
        text_key("tls.cert-file", "",
                 "PEM file with the certificate chain. If it is set, `listen` accepts only TLS 1.2 and later."),
        text_key("tls.key-file", "",
                 "PEM file with the private key. If not set, the key is read from `tls.cert-file`."),
        text_key("access-log", "stdout",
                 "Where to write one JSON line for each request: `stdout`, `none` or a file. SIGHUP reopens the file."),
        list_key("trusted-proxies", "",
                 "Addresses and networks, such as `10.0.0.0/8`, whose forwarding headers and `trusted-header` "
                 "identities are believed."),
        list_key("upgrades", "websocket",
                 "The protocols to which an unprotected request may upgrade. `Upgrade` headers for others are removed. "
                 "`h2c` is not allowed, because requests inside that tunnel would bypass the routes."),
        key(Kind::secret, "credential-secret", "",
            "The HMAC key for the stored digests of credentials. Set it if credentials can be guessed, as passwords "
            "can. It must be the same on all instances.",
            16, 4096),
        list_key("unbound-names", "", "More names for `http.unbound-names`. A reload applies them."),
        text_key("headers.key", nebis::detail::default_key_header,
                 "The header that carries the key to the service. Rename it if a Go proxy such as Caddy or Traefik "
                 "stands behind the gateway, because those resend requests with `Idempotency-Key`."),
        text_key("headers.fencing-token", "Idempotency-Fencing-Token",
                 "The header that carries the attempt's fencing token to the service."),
        text_key("headers.caller", "Idempotency-Caller", "The header that carries the verified caller to the service."),
        text_key("headers.tenant", "Idempotency-Tenant", "The header that carries the verified tenant to the service."),
        key(Kind::integer, "max-connections", "10000", "Further clients get 503.", 1, 1'000'000),
        key(Kind::bytes, "max-header-bytes", "65536",
            "The limit for the request line and headers together. Above it: 431.", 1024, 1 << 20),
        key(Kind::bytes, "max-upload-bytes", "0",
            "The limit for the body of an unprotected request, or 0 for none. Above it: 413. Protected requests have "
            "`max-request-bytes`.",
            0, std::int64_t{1} << 50),
        key(Kind::bytes, "max-buffered-bytes", "536870912",
            "The memory for all connections, bodies and responses; less than 16 MiB counts as 16 MiB. A request "
            "without room waits, and then gets 503. A protected body above an eighth of it gets 413.",
            1024, std::int64_t{1} << 40),
        millis_key("header-timeout-millis", "30000",
                   "The time for the TLS handshake and a request's headers. Then: 408."),
        millis_key("client-timeout-millis", "60000",
                   "The longest pause while a client sends a body (then: 408) or reads a response. A protected body "
                   "must also arrive at 1 KiB a second on average. Also the longest wait for memory (then: 503)."),
        millis_key("idle-timeout-millis", "75000", "How long a client's connection stays open between requests."),
        millis_key("stream-timeout-millis", "3600000", "The longest silence in a stream or an upgraded connection.", 1,
                   168 * hour_millis),
        list_key("requires", "upstream",
                 "What must be available for `/healthz` to return 200: `store`, `upstream` or both. Without `store`, "
                 "the gateway also starts while the store is down."),
        key(Kind::flag, "watch-files", "true",
            "Reloads when the configuration file, or a file that it names under `gateway` or `dashboard`, has "
            "changed."),
        millis_key("drain-notice-millis", "0",
                   "After SIGTERM, how long to keep accepting connections while `/healthz` returns 503. Responses then "
                   "have `Connection: close`.",
                   0),
        millis_key("drain-timeout-millis", "30000",
                   "After that, how long to wait for running requests, and for the store to take their results. "
                   "Protected ones that are cut off become UNKNOWN. The gateway exits at most six seconds later, even "
                   "if the store or the log hangs.",
                   0),
    };
}

std::vector<DriverKey> upstream_keys() {
    return {
        list_key("upstream", "",
                 "Short for `upstreams.default.urls`. This upstream gets the requests that match no route."),
        list_key("upstreams.<name>.urls", "",
                 "The service's addresses, as `http://host:port` or `https://host:port` with an optional path prefix, "
                 "or `unix:/path`. They are used in turn; one "
                 "that keeps failing is skipped."),
        text_key("upstreams.<name>.host-header", "", "The `Host` to send. If not set, the client's is passed on."),
        text_key("upstreams.<name>.ca-file", "",
                 "PEM file with the trusted CA certificates. If not set, the system's are used. The certificate and "
                 "its name are always verified."),
        text_key("upstreams.<name>.server-name", "",
                 "The name to send (SNI) and to verify. If not set, the URL's host is used."),
        text_key("upstreams.<name>.cert-file", "", "PEM file with a client certificate."),
        text_key("upstreams.<name>.key-file", "", "PEM file with the private key of the client certificate."),
        millis_key("upstreams.<name>.connect-timeout-millis", "3000",
                   "The time to connect to one address, including TLS."),
        millis_key("upstreams.<name>.timeout-millis", "60000",
                   "How long the service may stay silent before or within a response. Then: 504, and a protected "
                   "request becomes UNKNOWN after `late-response-millis`."),
        millis_key("upstreams.<name>.late-response-millis", "60000",
                   "After a 504, how much longer to wait for a protected request's response in order to record it.", 0),
        text_key("upstreams.<name>.health-path", "",
                 "A path to GET from each instance. An instance gets no new request while it refuses the connection or "
                 "answers with 400 or above."),
        millis_key("upstreams.<name>.health-interval-millis", "1000", "The pause between two health checks.", 10),
        key(Kind::integer, "upstreams.<name>.max-requests", "0",
            "The limit for requests in progress at each instance, or 0 for none. Others wait in order for up to "
            "`timeout-millis`. Then: 503. Each gateway counts its own requests, including open streams.",
            0, 1'000'000),
        millis_key("upstreams.<name>.idle-millis", "1000",
                   "A connection is reused only if it has been idle for less than this. Keep it below the service's "
                   "keep-alive timeout. 0 opens a connection for each request.",
                   0),
        key(Kind::flag, "upstreams.<name>.reuse-for-protected", "true",
            "`false` opens a new connection for each protected request."),
    };
}

std::vector<DriverKey> caller_keys() {
    return {
        choice_key("callers.<name>.type", "",
                   {"credential-bound", "jwt", "forward-auth", "trusted-header", "api-key", "public"},
                   "How the caller is identified. It may be omitted if `<name>` is one of these words. Use `api-key` "
                   "only if the clients' API keys do not change."),
        text_key("callers.<name>.header", "",
                 "The header with the credential, token or identity. Defaults: `Authorization` for `jwt`, `X-Api-Key` "
                 "for `api-key`, `X-Forwarded-User` for `trusted-header` and for the response of `forward-auth`."),
        text_key("callers.<name>.cookie", "",
                 "The cookie with the credential or token, for `credential-bound` and `jwt`."),
        text_key("callers.<name>.tenant-header", "",
                 "The header with the tenant, for `trusted-header` and `forward-auth`."),
        list_key(
            "callers.<name>.copy-headers", "",
            "`forward-auth`: further headers of its response that the service receives. Clients' copies are removed."),
        list_key("callers.<name>.issuer", "",
                 "`jwt`: the accepted values of `iss`. One `*` matches a label of the host or a segment of the path. "
                 "Add new issuers at the end. With `key-file`, leave it out if the tokens have no `iss`; a token with "
                 "`iss` is then refused."),
        list_key("callers.<name>.audience", "",
                 "`jwt`: the accepted audiences. With `key-file`, leave it out if the tokens have no `aud`; a token "
                 "with `aud` is then refused."),
        text_key("callers.<name>.audience-claim", "",
                 "`jwt`: the claim with the audience, such as `azp`. If not set: `aud`, or `client_id` in an access "
                 "token of Amazon Cognito."),
        list_key("callers.<name>.algorithms", "",
                 "`jwt`: the accepted algorithms, such as `RS256`. If not set: all asymmetric ones that fit the key. "
                 "`HS256`, `HS384` and `HS512` must be listed."),
        text_key("callers.<name>.key-file", "",
                 "`jwt`: a file with PEM public keys or certificates, a JWK set, or an HMAC secret. With it, a client "
                 "may leave out the word `Bearer`."),
        list_key("callers.<name>.jwks-url", "", "`jwt`: the address of the JWK set, or one for each issuer."),
        key(Kind::flag, "callers.<name>.allow-http", "false",
            "`jwt`: allows a `jwks-url` without HTTPS that is not on loopback. Whoever can alter that traffic can "
            "forge tokens."),
        text_key("callers.<name>.subject-claim", "sub",
                 "`jwt`: the claim that names the caller. Write a nested one as `user.id`. `forward-auth`: if it is "
                 "set, the member of the JSON response that names the caller."),
        text_key("callers.<name>.tenant-claim", "", "The same for the tenant."),
        text_key("callers.<name>.url", "", "`forward-auth`: the address that is asked before each protected request."),
        text_key("callers.<name>.ca-file", "",
                 "PEM file with the CA certificates for `jwks-url` and `url`. If not set, the system's are used."),
        key(Kind::secret, "callers.<name>.proxy", "",
            "An HTTP proxy for `jwks-url` and `url`, as `http://host:port`. It may have a login. Variables such as "
            "`https_proxy` are not read.",
            1, 2048),
        millis_key("callers.<name>.timeout-millis", "3000",
                   "The time limit for a request to `jwks-url` or `url`. Then: 503.", 1, 60'000),
    };
}

std::vector<DriverKey> route_keys() {
    return {
        key(Kind::operation, "routes.<name>", "",
            "A route is an operation of the same name, and takes every key that is marked *operation*. The route "
            "`default` "
            "protects all other writes that have a key. Unless you define it, its caller is `credential-bound`."),
        list_key("routes.<name>.paths", "/**",
                 "Path patterns. `{id}` or `*` matches one segment, and a final `**` matches the rest. A segment may "
                 "have text "
                 "around one parameter, as in `{id}:cancel`. Letter case is ignored."),
        list_key(
            "routes.<name>.methods", "",
            "If not set: POST and PATCH for a protected route, and all methods otherwise. The route `default` also "
            "takes PUT and DELETE if they have a key."),
        list_key("routes.<name>.hosts", "",
                 "Host names, or patterns such as `*.example.com`. Each listed host has its own keys. If not set, "
                 "all hosts share their keys, but not their responses."),
        text_key("routes.<name>.upstream", "default", "A name under `upstreams`."),
        key(Kind::flag, "routes.<name>.protect", "true", "`false` only forwards the requests."),
        list_key("routes.<name>.caller", "",
                 "Required for a protected route without `webhook`: a name under `callers`, or `credential-bound`, "
                 "`api-key`, "
                 "`trusted-header` or `public`. Of several, the first whose credential the request has decides."),
        choice_key("routes.<name>.wire-profile", "standard", {"standard", "ietf", "stripe", "dtm"},
                   "`ietf` accepts only quoted keys. `dtm` is for a branch that dtm calls. `stripe` uses Stripe's "
                   "statuses, headers and error bodies, and "
                   "makes the key optional."),
        list_key("routes.<name>.keep-statuses", "",
                 "Statuses, or classes such as `5xx`, that are stored and replayed. By default, all that the next two "
                 "keys do not cover."),
        list_key("routes.<name>.release-statuses", "",
                 "Statuses that mean \"nothing happened\", so that the key may run again. Added to 401, 407, 425, "
                 "429, and 503 or any 4xx but 408 with `Retry-After`."),
        list_key("routes.<name>.unknown-statuses", "",
                 "Statuses that leave the outcome unknown. Added to 408, 502, 504, 503 without `Retry-After`, and 500 "
                 "if the route has a resolver."),
        choice_key("routes.<name>.accept-encoding", "", {"identity", "gzip", "keep"},
                   "The `Accept-Encoding` that the service gets: `identity`, `gzip` if the client accepts it, or the "
                   "client's own. If not set: `gzip`, or `identity` for a webhook. A signed "
                   "header is always kept."),
        key(Kind::flag, "routes.<name>.replay-cookies", "false",
            "Stores and replays `Set-Cookie`, as a login needs. Set `seal.keys` too. Operators who may read responses "
            "can still read the cookies."),
        key(Kind::integer, "routes.<name>.enforce-percent", "100",
            "The share of keys that is protected. The others pass through. A key always gets the same decision, and a "
            "protected key stays protected when you raise the share.",
            0, 100),
        millis_key("routes.<name>.timeout-millis", "", "Replaces the upstream's `timeout-millis` for this route."),
        text_key(
            "routes.<name>.token-path", "",
            "A path at which GET or POST issues a one-time token for this route. The route's key is then that token."),
        text_key("routes.<name>.resolver-url", "",
                 "The URL, or the path on the upstream, that is asked whether a request with an unknown outcome "
                 "happened. It implies `on-unknown: ask`."),
        key(Kind::secret, "routes.<name>.receipts.secret", "",
            "Says that the service writes a receipt for each request on the route's `paths`. "
            "It is the middleware's secret, of at least 32 characters. Of several with commas, the first is used.",
            1, 65536),
        text_key("routes.<name>.receipts.secret-file", "", "A file with that secret."),
    };
}

std::vector<DriverKey> webhook_keys() {
    std::vector<std::string> providers;
    for (const auto& provider : callers::webhook_providers()) providers.emplace_back(provider.name);
    return {
        choice_key("routes.<name>.webhook.provider", "", std::move(providers),
                   "Makes this a webhook route. The provider decides the signature check, the key, the retention and "
                   "which responses are final."),
        key(Kind::secret, "routes.<name>.webhook.secret", "",
            "The signing secret or token, or the provider's public key for `wechat-pay` and `alipay`.", 1, 65536),
        text_key("routes.<name>.webhook.secret-file", "",
                 "A file with up to 8 secrets, one on each line, or with PEM public keys and certificates. Any of them "
                 "is accepted, so that a secret can be rotated."),
        text_key("routes.<name>.webhook.header", "",
                 "`hmac`: the header with the signature, in hex or base64. `token`: the header with the token, "
                 "`Authorization` if not set."),
        choice_key("routes.<name>.webhook.algorithm", "sha256", {"sha1", "sha256", "sha512"},
                   "`hmac`: the hash function."),
        text_key("routes.<name>.webhook.signed-text", "{body}",
                 "`hmac`: what is signed. `{body}` is the body, and any other `{name}` is that header's value, or else "
                 "that part of the signature header."),
    };
}

}  // namespace

void add_to(Drivers& drivers) {
    auto& keys = drivers.adapter_keys["gateway"] = listener_keys();
    for (const auto& more : {upstream_keys(), caller_keys(), route_keys(), webhook_keys()})
        keys.insert(keys.end(), more.begin(), more.end());
    dashboard::add_to(drivers);
}

}  // namespace nebis::gateway
