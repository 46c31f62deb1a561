// SPDX-License-Identifier: Apache-2.0
#include "base/input/url_text.hpp"
#include "config/key_table.hpp"
#include "config/value_checks.hpp"

/// The rows of `http`, `messages` and `log`.
namespace nebis::config {
namespace {

// Browsers send an origin as scheme://host[:port], so an entry with a path or a wildcard inside would never match.
std::optional<Complaint> check_origin(std::string_view text) {
    if (text == "*") return std::nullopt;
    const auto allowed = [](std::string_view part) {
        return !part.empty() && base::is_printable(part) && part.find_first_of(" /*?#@,\\\"") == std::string_view::npos;
    };
    if (allowed(base::take_scheme(text).value_or("")) && allowed(text)) return std::nullopt;
    return Complaint{"is not an origin",
                     "write scheme://host or scheme://host:port without a path or a trailing slash, or \"*\" for all"};
}

}  // namespace

std::vector<Row> http_rows() {
    using T = Target;
    return {
        {.path = "http.listen",
         .field = [](T& t) -> Field { return &t.settings.http.listen; },
         .kind = Kind::text,
         .min = 1,
         .max = 255,
         .check = check_listen,
         .about = "The address and port of the HTTP server. Port 0 selects a free port."},
        {.path = "http.documentation-url",
         .field = [](T& t) -> Field { return &t.settings.http.documentation_url; },
         .kind = Kind::text,
         .max = 1'024,
         .check = check_url,
         .unset = "none",
         .about = "The URL of your documentation on idempotency keys. It is sent as `Link; rel=\"describedby\"` with "
                  "400, 409 and 422."},
        {.path = "http.replayed-header",
         .field = [](T& t) -> Field { return &t.settings.http.replayed_header; },
         .kind = Kind::text,
         .min = 1,
         .max = 128,
         .check = check_header_name,
         .about = "The header that marks a replay."},
        {.path = "http.replay-headers",
         .field = [](T& t) -> Field { return &t.settings.http.replay_headers; },
         .kind = Kind::list,
         .max = 64,
         .check = check_header_name,
         .about = "Additional response headers to store and replay, such as `X-Signature`. docs/cpp/servers.md says "
                  "which headers are always stored, and which never are."},
        {.path = "http.unbound-names",
         .field = [](T& t) -> Field { return &t.settings.http.unbound_names; },
         .kind = Kind::list,
         .max = 64,
         .check = check_header_name,
         .about =
             "Headers and cookies that may differ between the tries of a request, so that they do not tell senders "
             "apart. List `Host` if clients retry under another host name, and `X-Forwarded-For` if they retry "
             "from another address. See docs/keys.md."},
        {.path = "http.in-progress-status",
         .field = [](T& t) -> Field { return reinterpret_cast<unsigned char*>(&t.settings.http.in_progress_status); },
         .kind = Kind::choice,
         .choices = {"409", "425", "202"},
         .about = "The status for a duplicate while the first request is in progress. The IETF draft specifies 409. "
                  "The problem type is the same for every choice."},
        {.path = "http.mismatch-status",
         .field = [](T& t) -> Field { return reinterpret_cast<unsigned char*>(&t.settings.http.mismatch_status); },
         .kind = Kind::choice,
         .choices = {"422", "409", "400"},
         .about = "The status for a key that is reused with a different request. The IETF draft specifies 422. The "
                  "problem type is the same for every choice."},
        {.path = "http.threads",
         .field = [](T& t) -> Field { return &t.settings.http.threads; },
         .kind = Kind::count,
         .min = 1,
         .max = 1'024,
         .about = "The number of threads that serve HTTP.",
         .too_low = "blocking handlers delay other requests",
         .too_high = "more memory and more context switches"},
        {.path = "http.max-connections",
         .field = [](T& t) -> Field { return &t.settings.http.max_connections; },
         .kind = Kind::count,
         .min = 1,
         .max = 1'000'000,
         .about = "The maximum number of open connections. Further connections are answered with 503 and closed.",
         .too_low = "clients are rejected",
         .too_high = "file descriptors and memory run out"},
        {.path = "http.max-header-bytes",
         .field = [](T& t) -> Field { return &t.settings.http.max_header_bytes; },
         .kind = Kind::bytes,
         .min = 1'024,
         .max = 1024 * 1024,
         .about = "The maximum size of a request head. Larger heads are answered with 431.",
         .too_low = "requests with long cookies are rejected",
         .too_high = "each connection may use that much memory"},
        {.path = "http.read-timeout-millis",
         .field = [](T& t) -> Field { return &t.settings.http.read_timeout; },
         .kind = Kind::millis,
         .min = 100,
         .max = 3'600'000,
         .about = "The time that a client has to send one request.",
         .too_low = "clients on slow networks are disconnected",
         .too_high = "slow clients hold connections"},
        {.path = "http.idle-timeout-millis",
         .field = [](T& t) -> Field { return &t.settings.http.idle_timeout; },
         .kind = Kind::millis,
         .min = 100,
         .max = 3'600'000,
         .about = "How long a connection may stay idle between requests.",
         .too_low = "clients reconnect often",
         .too_high = "idle clients hold connections"},
        {.path = "messages.language",
         .field = [](T& t) -> Field { return reinterpret_cast<unsigned char*>(&t.settings.messages.language); },
         .kind = Kind::choice,
         .choices = {"en", "zh"},
         .about = "The language of the messages that callers see. Errors about malformed HTTP requests are always in "
                  "English."},
        {.path = "messages.overrides.<name>",
         .field = [](T& t) -> Field { return &t.settings.messages.overrides[std::string(t.name)]; },
         .kind = Kind::text,
         .min = 1,
         .max = 500,
         .check = check_not_blank,
         .unset = "the built-in text",
         .about = "A replacement text for a message, used by all operations. `<name>` is the message id; the ids are "
                  "listed at the end of docs/reference/configuration.md."},
    };
}

std::vector<Row> cors_and_log_rows() {
    using T = Target;
    return {
        {.path = "http.cors.allowed-origins",
         .field = [](T& t) -> Field { return &t.settings.http.cors.allowed_origins; },
         .kind = Kind::list,
         .max = 256,
         .check = check_origin,
         .about =
             "Origins whose pages may call this server from a browser, such as `https://shop.example`, or `\"*\"` for "
             "all. An empty list turns CORS off. CORS headers are generated for each request and never stored. "
             "They replace those of a handler. Preflight requests are answered before any authentication."},
        {.path = "http.cors.allowed-headers",
         .field = [](T& t) -> Field { return &t.settings.http.cors.allowed_headers; },
         .kind = Kind::list,
         .max = 64,
         .check = check_header_name,
         .about = "Additional request headers that pages from the allowed origins may send, or `\"*\"` for all. "
                  "`Content-Type`, `Authorization`, `Idempotency-Key` and the route's key header are always allowed. "
                  "List a `scope-header` here."},
        {.path = "http.cors.exposed-headers",
         .field = [](T& t) -> Field { return &t.settings.http.cors.exposed_headers; },
         .kind = Kind::list,
         .max = 64,
         .check = check_header_name,
         .about = "Additional response headers that pages from the allowed origins may read. `Location`, `Link`, "
                  "`Retry-After`, `X-Request-Id` and the headers that Nebis sets are always exposed."},
        {.path = "http.cors.allow-credentials",
         .field = [](T& t) -> Field { return &t.settings.http.cors.allow_credentials; },
         .kind = Kind::flag,
         .about =
             "Allow pages from the allowed origins to send cookies. This cannot be combined with the origin `\"*\"`."},
        {.path = "http.cors.max-age-millis",
         .field = [](T& t) -> Field { return &t.settings.http.cors.max_age; },
         .kind = Kind::millis,
         .min = 0,
         .max = 86'400'000,
         .about = "How long a browser may cache the response to a preflight request. It is sent in whole seconds.",
         .too_low = "browsers send a preflight request before most calls",
         .too_high = "browsers notice changed CORS settings late"},
        {.path = "log.exception-text",
         .field = [](T& t) -> Field { return &t.settings.log.exception_text; },
         .kind = Kind::flag,
         .about = "Put the text of a handler's exception beside its type in logs, notes and parked messages. Such "
                  "texts often contain personal data."},
    };
}

}  // namespace nebis::config
