// SPDX-License-Identifier: Apache-2.0
#include "setup/route.hpp"

#include "base/ascii.hpp"
#include "base/rules/route_rules.hpp"
#include "callers/resolver.hpp"
#include "headers.hpp"
#include "identify/request_forms.hpp"
#include "nebis/detail/defaults.hpp"
#include "net/head.hpp"
#include "outcomes/receipts.hpp"
#include "setup/route_callers.hpp"
#include "setup/section.hpp"
#include "setup/webhook_route.hpp"

#include <algorithm>
#include <array>

namespace nebis::gateway {
namespace {

constexpr const char* draft_url = "https://datatracker.ietf.org/doc/draft-ietf-httpapi-idempotency-key-header/";

/// The keys of a route that belong to its operation.
class OperationKeys {
public:
    OperationKeys(const Configuration& configuration, const Policy& policy)
        : configuration_(configuration), policy_(policy) {}

    /// A policy would override a value that was written for all operations, so the gateway's defaults check this first.
    bool written(std::string_view key) const { return configuration_.has(key) || written_for_route(key); }
    bool written_for_route(std::string_view key) const {
        return configuration_.has("operations." + policy_.operation + "." + std::string(key));
    }
    std::string text(std::string_view key) const { return configuration_.operation_text(policy_, key).value(); }
    [[noreturn]] void refuse(std::string_view key, std::string_view message, std::string hint) const {
        const std::string own = "operations." + policy_.operation + "." + std::string(key);
        throw IdempotentException(
            configuration_.error_at(configuration_.has(own) ? own : key, message, std::move(hint)));
    }

private:
    const Configuration& configuration_;
    const Policy& policy_;
};

void read_matching(const Section& section, Route& route) {
    for (const std::string& path : section.list("paths"))
        route.paths.push_back(section.checked(PathPattern::parse(path), "paths"));
    if (route.paths.empty()) section.refuse("paths", "is empty", "remove the key to match every path");
    for (std::string method : section.list("methods")) {
        if (!is_token(method) || method == "*")
            section.refuse("methods", "'" + method + "' is not a method", "write a list such as [POST, PATCH]");
        std::ranges::transform(method, method.begin(), base::upper);
        route.methods.push_back(std::move(method));
    }
    for (const std::string& host : section.list("hosts")) {
        const auto parts = split_host_port(std::string_view(host).substr(host.starts_with("*.") ? 2 : 0));
        if (!parts || parts->port)
            section.refuse("hosts", "'" + host + "' is not a host name",
                           "write shop.example.com or *.example.com, without a scheme or port");
        route.hosts.push_back(host_name(host));
    }
}

bool asks_stripe_client_to_retry(const http::Reply& reply) {
    const Header* const header = http::find_header(reply.headers, "Stripe-Should-Retry");
    return header != nullptr && base::equal_ignoring_case(header->value, "true");
}

/// A handler may crash, time out or redirect after it has acted. Any other failure is a refusal.
bool may_follow_effect(const http::Reply& reply) {
    if (reply.status == 302 || reply.status == 303 || reply.status == 408) return true;
    return reply.status >= 500 && http::certainty_of(reply) != Certainty::not_executed;
}

/// The service's own statement comes first. Single statuses override classes, whichever list they are in.
std::function<Certainty(const http::Reply&)> read_statuses(const Section& section, const Route& route) {
    std::map<int, Certainty> listed;  // a class is listed as its digit
    for (const auto& [key, certainty] : {std::pair{"keep-statuses", Certainty::done},
                                         {"release-statuses", Certainty::not_executed},
                                         {"unknown-statuses", Certainty::unknown}}) {
        for (const std::string& item : section.list(key)) {
            const bool is_class = item.size() == 3 && base::equal_ignoring_case(item.substr(1), "xx");
            const int number = base::parse_number<int>(is_class ? item.substr(0, 1) : item).value_or(0);
            if (is_class ? number < 2 || number > 5 : number < 200 || number > 599)
                section.refuse(key, "'" + item + "' is not a status", "write 200 to 599, or a class such as 5xx");
            if (!listed.emplace(number, certainty).second)
                section.refuse(key, item + " is in two lists", "keep it in one");
        }
    }
    // A 500 may come before or after the effect, and a resolver can tell which.
    if (route.asks_resolver && !listed.contains(5)) listed.emplace(500, Certainty::unknown);
    // For dtm, 409 is a final failure whatever its headers are.
    const auto by_status = route.dtm ? http::certainty_of : http::certainty_with_retry_after;
    return [listed, dtm = route.dtm, stripe = route.stripe, webhook = route.webhook, by_status,
            has_receipts = section.has_section("receipts")](const http::Reply& reply) {
        if (const auto stated = http::stated_outcome(reply.headers)) return *stated;
        if (reply.status >= 400 && http::find_header(reply.headers, http::unfinished_header) != nullptr)
            return Certainty::not_executed;
        auto found = listed.find(reply.status);
        if (found == listed.end()) found = listed.find(reply.status / 100);
        if (found != listed.end()) return found->second;
        if ((webhook || dtm) && may_follow_effect(reply)) return Certainty::unknown;
        if (webhook) return webhook_certainty(*webhook, reply, has_receipts);
        if (stripe && asks_stripe_client_to_retry(reply)) return by_status({reply.status, {}, {{"Retry-After", "1"}}});
        const Certainty certainty = by_status(reply);
        if (!dtm || certainty != Certainty::done || reply.status == 200 || reply.status == 409) return certainty;
        // dtm repeats a call until it gets 200 or 409, so it must not get a replay of another status.
        return reply.status >= 300 && reply.status < 500 ? Certainty::not_executed : Certainty::unknown;
    };
}

std::shared_ptr<const http::Presentation> route_presentation(const Section& section, const Route& route) {
    const Configuration& configuration = section.configuration();
    http::Presentation presentation = read_presentation(configuration);
    if (presentation.documentation_url.empty()) presentation.documentation_url = draft_url;
    presentation.certainty = read_statuses(section, route);
    if (route.webhook) presentation.in_progress_status = 503;  // some senders take every 2xx and 4xx for final
    if (configuration.text("http.cors.allowed-origins").empty())
        for (const char* name :
             {"Access-Control-Allow-Origin", "Access-Control-Allow-Credentials", "Access-Control-Expose-Headers"})
            presentation.replay_headers.emplace_back(name);
    if (route.dtm) presentation.in_progress_status = 425;
    if (route.stripe) {
        presentation.replayed_header = "Idempotent-Replayed";
        presentation.in_progress_status = 409;
        presentation.mismatch_status = 400;
    }
    return std::make_shared<const http::Presentation>(std::move(presentation));
}

void read_replay_settings(const Section& section, Route& route) {
    route.replays_cookies = section.flag("replay-cookies");
    if (route.replays_cookies && (route.has_caller("public") || route.webhook))
        section.refuse("replay-cookies", "would give one client's cookies to every other",
                       "use another caller, such as credential-bound");
    const std::string encoding = section.text("accept-encoding");
    if (encoding == "keep")
        route.accept_encoding = AcceptEncoding::keep;
    else if (encoding == "gzip" || (encoding.empty() && !route.webhook))
        route.accept_encoding = AcceptEncoding::gzip;
}

void choose_key(const Section& section, const OperationKeys& keys, Route& route, RouteKind kind) {
    constexpr std::array sources{"key-expression", "key-from-header", "key-from-token",
                                 "key-fields",     "key-generator",   "key-rule"};
    const bool chosen = std::ranges::any_of(sources, [&](const char* key) { return keys.written(key); });
    if (route.webhook) {
        // The named providers put an id into every delivery.
        const bool knows_id = !route.webhook->event_id.empty();
        route.policy.key_required = true;
        route.compares_deliveries =
            !knows_id || std::ranges::any_of(sources, [&](const char* key) { return keys.written_for_route(key); });
        route.refuses_other_deliveries = !knows_id && !keys.written_for_route("compare");
        route.has_noise = keys.written("noise");
        route.passes_handshakes = keys.text("key-required") == "false";
        if (knows_id)
            route.policy.key = std::string(route.webhook->event_id);
        else if (!chosen && route.webhook->name == "token")
            route.policy.key = header(nebis::detail::default_key_header);
        else if (!chosen)
            section.refuse("webhook.provider", "hmac does not know where the event id is",
                           "set key-from-header or key-expression on the route");
    } else if (section.has("token-path")) {
        route.token_path = section.checked(PathPattern::parse(section.text("token-path")), "token-path");
        if (!keys.written("key-from-token")) route.policy.key = one_time_token();
        if (keys.text("key-from-token").empty())
            section.refuse("token-path", "the route's key is not a token", "remove the other key source");
    } else if (!chosen || (kind == RouteKind::fallback && !keys.written("key-from-header"))) {
        route.policy.key = route.dtm ? KeyRule("#query['gid'] + '/' + #query['branch_id'] + '/' + #query['op']")
                                     : header(nebis::detail::default_key_header);
    }
    if ((kind != RouteKind::configured || route.stripe) && !keys.written("key-required"))
        route.policy.key_required = false;
    route.key_header = keys.text("key-from-header");
    route.skips_keyless = !route.webhook && !route.key_header.empty() && keys.text("key-required") == "false";
}

void read_resolver(const Section& section, const OperationKeys& keys, Route& route) {
    route.has_resolver = section.has("resolver-url") || keys.written("outcome-resolver");
    if (!section.has("resolver-url")) return;
    if (keys.written_for_route("outcome-resolver"))
        section.refuse("resolver-url", "the route also has an outcome-resolver", "remove one of them");
    const std::string url = section.text("resolver-url");
    if (url.starts_with('/')) {
        if (!base::is_printable(url) || url.find_first_of(" #") != std::string::npos)
            section.refuse("resolver-url", "the path has a character that must be escaped", "percent-encode it");
    } else if (const auto valid = check_url(url); !valid) {
        section.refuse("resolver-url", valid.error().message(), valid.error().hint() + ", or a path on the upstream");
    }
    route.policy.outcome_resolver = make_url_resolver(route, url);
    route.policy.on_unknown = OnUnknown::ask;
}

void read_receipts(const Section& section, const OperationKeys& keys, Route& route) {
    constexpr std::size_t min_secret_bytes = 32;
    const Section receipts = section.below("receipts");
    const std::string secrets = read_secret(receipts, "a route with receipts");
    std::string_view rest = secrets;
    const std::string_view secret = base::trim(base::next_piece(rest, ','));
    if (secret.size() < min_secret_bytes || !base::is_printable(secret))
        receipts.refuse(receipts.has("secret") ? "secret" : "secret-file",
                        "must be one line of at least 32 ASCII characters",
                        "make one with `openssl rand -hex 32`, and give it to the service too");
    if (section.has("resolver-url") || keys.written_for_route("outcome-resolver"))
        receipts.refuse("", "the route also has a resolver", "remove one of them");
    if (keys.text("mode") != "execute") keys.refuse("mode", "receipts need the mode execute", "set that on the route");
    route.receipts = std::make_shared<Receipts>(route, section.list("paths"), std::string(secret));
    route.has_resolver = true;
    route.policy.outcome_resolver = route.receipts;
    route.policy.on_unknown = OnUnknown::ask;
    if (keys.text("on-unknown") != "ask")
        keys.refuse("on-unknown", "receipts decide this route's outcomes", "remove it");
}

/// The fallback's caller is `credential-bound`, which needs the request hash and names nobody.
void adapt_fallback(const Configuration& configuration, const OperationKeys& keys, Policy& policy) {
    policy.compare = Compare::request;
    if (configuration.text("on-unknown") == "ask" && !keys.written("outcome-resolver"))
        policy.on_unknown = OnUnknown::hold;
    if (keys.text("caller-required") == "true")
        keys.refuse("caller-required", "the route `default`, which protects all other paths, identifies no caller",
                    "add the route `default: {caller: NAME, key-required: false}`, or `default: {protect: false}`");
}

void read_protection(const Section& gateway, const Section& section, Route& route, RouteParts& parts, RouteKind kind) {
    Policy& policy = route.policy;
    policy.operation = route.name;
    const OperationKeys keys(section.configuration(), policy);
    if (kind == RouteKind::fallback) adapt_fallback(section.configuration(), keys, policy);
    route.stripe = section.text("wire-profile") == "stripe";
    route.dtm = section.text("wire-profile") == "dtm";
    if (route.dtm && route.methods.empty()) route.methods = {"GET", "POST"};  // GET for an empty payload
    if (route.methods.empty())
        route.methods = route.stripe ? std::vector<std::string>{"POST"} : std::vector<std::string>{"POST", "PATCH"};
    if (!keys.written("max-request-bytes")) policy.max_request_bytes = nebis::detail::default_gateway_request_bytes;
    read_webhook(section, route);
    if (!route.webhook) choose_callers(gateway, section, route, parts, kind != RouteKind::configured);
    const bool bound = route.has_caller("credential-bound");
    policy.caller_rule = caller_rule_of(route);
    if (!keys.written("max-response-bytes")) policy.max_response_bytes = 1 << 20;
    if (!keys.written("lock-renew.max-expire-millis")) policy.lease_max = std::chrono::hours(1);
    // After a 401, the retry has another credential and so another request hash.
    if (bound && !keys.written("corrected-requests")) policy.corrected_requests = CorrectedRequests::allow;
    route.needs_quoted_key = section.text("wire-profile") == "ietf";
    read_resolver(section, keys, route);
    choose_key(section, keys, route, kind);

    if (const std::string mode = keys.text("mode"); mode != "execute" && mode != "mark")
        keys.refuse("mode", "the gateway cannot join the service's transaction", "use execute or mark");
    if (bound && keys.text("compare") == "key")
        keys.refuse("compare", "`key` would replay a response to any credential",
                    "use another caller for this route, such as public");
    const auto lease =
        keys.text(keys.text("lock-renew.enabled") == "true" ? "lock-renew.max-expire-millis" : "lock-expire-millis");
    if (section.has("timeout-millis") && std::stoll(lease) < route.timeout.count())
        section.refuse("timeout-millis", "is longer than an attempt may last, " + lease + " ms",
                       "enable lock-renew and raise lock-renew.max-expire-millis");
    route.max_recorded_bytes =
        std::max(std::stoull(keys.text("max-response-bytes")), std::stoull(keys.text("max-spilled-bytes")));
    route.allows_corrections = keys.text("corrected-requests") == "allow";
    route.enabled = keys.text("enforcement") != "off";
    route.observes = keys.text("enforcement") == "observe";
    route.enforce_percent = section.number("enforce-percent");
    choose_bindings(gateway, route);
    read_replay_settings(section, route);
    route.asks_resolver = route.has_resolver && keys.text("on-unknown") == "ask" && !section.has_section("receipts");
    route.presentation = route_presentation(section, route);
    if (section.has_section("receipts")) read_receipts(section, keys, route);
}

}  // namespace

bool Route::allows(std::string_view method) const noexcept {
    return methods.empty() ||
           std::ranges::any_of(methods, [&](const std::string& one) { return base::equal_ignoring_case(one, method); });
}

const RouteCaller& Route::caller_for(const Request& request) const {
    if (callers.size() == 1) return callers.front();
    const auto found =
        std::ranges::find_if(callers, [&](const RouteCaller& one) { return one.check->is_presented(request); });
    return found == callers.end() ? callers.front() : *found;
}

bool Route::has_caller(std::string_view type) const {
    return std::ranges::count(callers, type, &RouteCaller::type) > 0;
}

bool Route::needs_key_for(std::string_view method) const noexcept {
    return std::ranges::any_of(keyed_methods,
                               [&](const std::string& one) { return base::equal_ignoring_case(one, method); });
}

bool Route::is_other_key_header(std::string_view header) const noexcept {
    constexpr std::string_view usual = nebis::detail::default_key_header;
    return header.size() > usual.size() && http::same_name(header.substr(header.size() - usual.size()), usual) &&
           http::same_name(key_header, usual);
}

const Field* Route::key_field(const Head& request) const noexcept {
    if (const Field* const usual = request.find(key_header)) return usual;
    const auto other =
        std::ranges::find_if(request.fields, [&](const Field& field) { return is_other_key_header(field.name); });
    return other == request.fields.end() ? nullptr : &*other;
}

std::string_view Route::announced_key_header(const Head& preflight) const {
    std::string_view found;
    for (const std::string_view header : http::list_items(preflight.value("Access-Control-Request-Headers"))) {
        if (is_token(header) && is_other_key_header(header)) return header;
        if (http::same_name(header, key_header)) found = header;
    }
    return found;
}

http::Presentation read_presentation(const Configuration& configuration) {
    const Section http(configuration, "http");
    http::Presentation presentation;
    presentation.documentation_url = http.text("documentation-url");
    presentation.replayed_header = http.text("replayed-header");
    const std::string replay_headers = http.text("replay-headers");
    for (const auto name : http::list_items(replay_headers))
        if (!http::is_cors_header(name)) presentation.replay_headers.emplace_back(name);
    presentation.in_progress_status = static_cast<int>(http.number("in-progress-status"));
    presentation.mismatch_status = static_cast<int>(http.number("mismatch-status"));
    return presentation;
}

Route read_route(const Section& gateway, const std::string& name, RouteParts& parts, RouteKind kind) {
    const Section section = gateway.below("routes." + name);
    Route route;
    route.name = name;
    route.is_fallback = kind == RouteKind::fallback;
    read_matching(section, route);
    const auto upstream = parts.upstreams.find(section.text("upstream"));
    if (upstream == parts.upstreams.end())
        section.refuse("upstream", "there is no such upstream",
                       "set gateway.upstream, or write a name from gateway.upstreams, not a URL");
    route.upstream = upstream->second;
    route.timeout = section.has("timeout-millis") ? section.millis("timeout-millis") : route.upstream->timeout;
    route.protects = section.flag("protect");
    if (route.protects)
        read_protection(gateway, section, route, parts, kind);
    else if (section.has("caller"))
        section.refuse("caller", "has no effect, because callers are checked only on protected routes", "remove it");
    else if (section.has_section("receipts"))
        section.refuse("protect", "`false` would turn receipts off", "remove it, or `receipts`");
    else if (section.has("webhook.provider"))
        section.refuse("protect", "`false` would turn the webhook's signature check off", "remove it, or `webhook`");
    return route;
}

void connect_resolver(const Route& route, const Engine& engine, std::function<void(const Error&)> report) {
    auto* const resolver = dynamic_cast<RouteResolver*>(route.policy.outcome_resolver.get());
    if (!resolver) return;
    resolver->on_failure = std::move(report);
    resolver->has_old_records = base::watch_old_records(engine, route.policy.operation);
}

}  // namespace nebis::gateway
