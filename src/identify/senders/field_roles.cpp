// SPDX-License-Identifier: Apache-2.0
#include "identify/senders/field_roles.hpp"

#include "base/ascii.hpp"
#include "nebis/detail/defaults.hpp"

#include <algorithm>
#include <array>
#include <span>

namespace nebis::identify {
namespace {

// A word with a hyphen at one end matches only at that boundary of a word in the name.
constexpr auto account_words = std::to_array<std::string_view>(
    {"tenant",   "account",   "organi",   "-org-",    "orgid",      "workspace", "project",
     "merchant", "company",   "realm",    "behalf",   "impersonat", "-sudo-",    "-act-as-",
     "-run-as-", "-team",     "-shop-",   "shopid",   "-store-",    "storeid",   "-site-",
     "siteid",   "namespace", "database", "customer", "partner",    "-mchid-",   "-content-profile-"});
constexpr auto credential_words =
    std::to_array<std::string_view>({"auth",        "token",       "key-",
                                     "secret",      "passw",       "credential",
                                     "sess",        "sid-",        "jwt",
                                     "bearer",      "ticket",      "user",
                                     "-uid-",       "login",       "logged-in",
                                     "identity",    "principal",   "member",
                                     "email",       "openid",      "consumer",
                                     "-client-id-", "-app-id-",    "-appid-",
                                     "-cert-",      "-client-dn-", "-aspnetcore-cookies"});
/// These change between the tries of one request, whatever else the name says.
constexpr auto changing_words = std::to_array<std::string_view>(
    {"idempot", "csrf",       "xsrf",         "forgery",     "verification", "captcha", "turnstile", "nonce",
     "-otp-",   "signature",  "-sign-",       "-time",       "-date-",       "retry",   "attempt",   "trace",
     "-span",   "request-id", "requestid",    "correlation", "-user-agent-", "-sec-",   "-waf-",     "-hj",
     "-uet",    "-intercom-", "-ai-session-", "-sbjs-",      "posthog"});
/// HTTP's own headers, and those that proxies, tracers and client libraries add.
constexpr auto transport_words = std::to_array<std::string_view>(
    {"-accept-",  "-content-",    "-cache-",  "-pragma-",   "-if-",         "-origin",     "-referer-", "-priority-",
     "-prefer-",  "-expect-",     "-dnt-",    "-upgrade-",  "-early-data-", "digest",      "-via-",     "forward",
     "-ip-",      "-addr",        "-port-",   "-scheme-",   "-proxy-",      "-request",    "-req-",     "-baggage-",
     "-b3-",      "-sw8-",        "newrelic", "datadog",    "instana",      "-envoy-",     "-l5d-",     "-cf-",
     "-cdn-",     "-cloudfront-", "-amz",     "-azure-",    "-arr-",        "-fd-",        "-akamai-",  "-fastly-",
     "-varnish-", "-fly-",        "-vercel-", "-ali-",      "-eagleeye-",   "-stainless-", "-sdk-",     "telemetry",
     "-version-", "-deliver",     "-queue-",  "-deadline-", "-ssl-",        "-tls-"});

/// How the names of cookies for messages, analytics and load balancers begin.
constexpr auto changing_cookies =
    std::to_array<std::string_view>({"-messages-", "--ga-", "--gid-", "--gat-", "--gcl-", "--fbp-", "-hm-lvt-",
                                     "-hm-lpvt-", "-awsalb-", "-awsalbcors-", "---cf-bm-"});

/// Whole names: of the connection, the body's form, proxies (the Nebis gateway is one) and tracers.
constexpr auto harmless_names = std::to_array<std::string_view>({"Connection",
                                                                 "Keep-Alive",
                                                                 "Proxy-Connection",
                                                                 "TE",
                                                                 "Trailer",
                                                                 "Transfer-Encoding",
                                                                 "Upgrade",
                                                                 "HTTP2-Settings",
                                                                 "Expect",
                                                                 "Date",
                                                                 "Priority",
                                                                 "Cache-Control",
                                                                 "Pragma",
                                                                 "Accept",
                                                                 "Accept-Encoding",
                                                                 "Content-Length",
                                                                 "Content-Type",
                                                                 "Content-Encoding",
                                                                 "Content-MD5",
                                                                 "Content-Digest",
                                                                 "Digest",
                                                                 "Via",
                                                                 "X-Forwarded-Proto",
                                                                 "X-Forwarded-Port",
                                                                 "X-Forwarded-Scheme",
                                                                 "X-Forwarded-Server",
                                                                 "X-Request-Start",
                                                                 "X-Queue-Start",
                                                                 "CF-Ray",
                                                                 "X-Amz-Cf-Id",
                                                                 "X-Azure-Ref",
                                                                 "X-Varnish",
                                                                 "X-Envoy-Expected-Rq-Timeout-Ms",
                                                                 "Amz-Sdk-Request",
                                                                 "Amz-Sdk-Invocation-Id",
                                                                 "Postman-Token",
                                                                 "Idempotency-Fencing-Token",
                                                                 "traceparent",
                                                                 "tracestate",
                                                                 "b3",
                                                                 "sentry-trace",
                                                                 "newrelic",
                                                                 "sw8",
                                                                 "sw8-x",
                                                                 "X-Cloud-Trace-Context",
                                                                 "Elastic-Apm-Traceparent",
                                                                 "EagleEye-RpcID"});
constexpr auto harmless_starts = std::to_array<std::string_view>({"-x-b3-", "-x-datadog-", "-x-instana-"});
constexpr auto harmless_ends = std::to_array<std::string_view>(
    {"-request-id-", "-requestid-", "-trace-id-", "-traceid-", "-span-id-", "-correlation-id-", "-timestamp-",
     "-request-time-", "-nonce-", "-idempotency-key-", "-attempt-", "-attempt-count-", "-retry-count-", "-retry-num-"});

}  // namespace

FieldRole role_of(std::string_view name, bool only_accounts) {
    // The headers of nearly every request are decided without a search.
    static constexpr auto common_names = std::to_array<std::string_view>(
        {"Content-Type", nebis::detail::default_key_header, "User-Agent", "Accept", "Accept-Encoding",
         "Accept-Language", "X-Forwarded-For", "X-Forwarded-Proto", "Postman-Token"});
    for (const std::string_view common : common_names)
        if (base::equal_ignoring_case(name, common)) return FieldRole::none;
    if (base::equal_ignoring_case(name, "Authorization")) return FieldRole::credential;
    const std::string words = hyphenated(name);
    const auto has = [&](std::span<const std::string_view> list) {
        return std::ranges::any_of(list, [&](std::string_view word) { return words.find(word) != std::string::npos; });
    };
    if ((only_accounts && !has(account_words)) || has(changing_words)) return FieldRole::none;
    // An account's token is refreshed like any other, which a verified caller may do between tries.
    constexpr auto refreshed_words = std::to_array<std::string_view>({"token", "sess", "jwt"});
    if (has(account_words) && !has(refreshed_words)) return FieldRole::account;
    if (has(credential_words)) return FieldRole::credential;
    return has(transport_words) ? FieldRole::none : FieldRole::unfamiliar;
}

bool is_harmless_header(std::string_view name) {
    if (name.starts_with(':')) return true;  // added by the server, not sent by the client
    const std::string words = hyphenated(name);
    return std::ranges::any_of(harmless_names, [&](std::string_view one) { return is_spelling_of(name, one); }) ||
           std::ranges::any_of(harmless_starts, [&](std::string_view start) { return words.starts_with(start); }) ||
           std::ranges::any_of(harmless_ends, [&](std::string_view end) { return words.ends_with(end); });
}

bool is_changing_cookie(std::string_view name) {
    const std::string words = hyphenated(name);
    return words.ends_with("-flash-") ||
           std::ranges::any_of(changing_cookies, [&](std::string_view start) { return words.starts_with(start); });
}

std::string hyphenated(std::string_view name) {
    std::string words(1, '-');
    for (const char c : name) words += base::is_alpha(c) || base::is_digit(c) ? base::lower(c) : '-';
    return words += '-';
}

bool is_spelling_of(std::string_view name, std::string_view other) noexcept {
    const auto fold = [](char c) { return c == '_' || c == '.' ? '-' : base::lower(c); };
    return std::ranges::equal(name, other, {}, fold, fold);
}

std::string tenant_host(std::string_view value) {
    std::string name(base::trim(value.substr(0, value.find_first_of(":,"))));
    if (name.ends_with('.')) name.pop_back();
    std::ranges::transform(name, name.begin(), base::lower);
    if (name.starts_with('[') || name == "localhost" || std::ranges::none_of(name, base::is_alpha)) name.clear();
    return name;
}

}  // namespace nebis::identify
