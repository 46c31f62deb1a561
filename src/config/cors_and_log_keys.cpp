// SPDX-License-Identifier: Apache-2.0
#include "config/key_table.hpp"
#include "config/value_checks.hpp"

#include <algorithm>

/// The rows of `http.cors` and `log`.
namespace nebis::config {
namespace {

// Browsers send an origin as scheme://host[:port], so an entry with a path or a wildcard inside would never match.
std::optional<Complaint> check_origin(std::string_view text) {
    if (text == "*") return std::nullopt;
    const auto separator = text.find("://");
    if (separator != std::string_view::npos && separator > 0 && separator + 3 < text.size()) {
        const auto allowed = [](char c) {
            return c > ' ' && c < 0x7f && std::string_view("/*?#@,\\\"").find(c) == std::string_view::npos;
        };
        if (std::ranges::all_of(text.substr(0, separator), allowed) &&
            std::ranges::all_of(text.substr(separator + 3), allowed))
            return std::nullopt;
    }
    return Complaint{"is not an origin",
                     "write scheme://host or scheme://host:port without a path or a trailing slash, or \"*\" for all"};
}

}  // namespace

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
             "all. An empty list turns CORS off. CORS headers are generated for each request and never stored."},
        {.path = "http.cors.allowed-headers",
         .field = [](T& t) -> Field { return &t.settings.http.cors.allowed_headers; },
         .kind = Kind::list,
         .max = 64,
         .check = check_header_name,
         .about = "Additional request headers that pages from the allowed origins may send, or `\"*\"` for all. "
                  "`Content-Type`, `Authorization`, `Idempotency-Key` and the route's key header are always allowed."},
        {.path = "http.cors.exposed-headers",
         .field = [](T& t) -> Field { return &t.settings.http.cors.exposed_headers; },
         .kind = Kind::list,
         .max = 64,
         .check = check_header_name,
         .about = "Additional response headers that pages from the allowed origins may read. `Location` and the "
                  "headers that Nebis sets are always exposed."},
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
         .about = "Log the text of a handler's exception beside its type. Turn it off if such texts can contain "
                  "personal data or secrets."},
    };
}

}  // namespace nebis::config
