// SPDX-License-Identifier: Apache-2.0
#include "setup/route_warnings.hpp"

#include "base/ascii.hpp"
#include "nebis/detail/defaults.hpp"
#include "setup/section.hpp"

#include <algorithm>

namespace nebis::gateway {
namespace {

class RouteReview {
public:
    explicit RouteReview(const Section& gateway) : gateway_(gateway), configuration_(gateway.configuration()) {}

    std::vector<std::string> run(std::vector<Route>& routes) {
        if (std::ranges::none_of(routes, &Route::protects))
            warn("routes", "no route is protected, so every retry runs again",
                 "add one, such as `default: {caller: credential-bound, key-required: false}`");
        for (const std::string& name : gateway_.below("callers").names()) {
            const auto uses = [&](const Route& route) {
                return std::ranges::count(route.callers, name, &RouteCaller::name) > 0;
            };
            if (std::ranges::none_of(routes, uses))
                warn("callers." + name, "no route uses this caller, so it checks no request",
                     "write `caller: " + name + "` in a route");
        }
        for (Route& route : routes) {
            const auto earlier = std::ssize(warnings_);
            review_paths(route);
            if (route.protects) review_protection(route);
            route.warnings.assign(warnings_.begin() + earlier, warnings_.end());
        }
        return std::move(warnings_);
    }

private:
    void review_paths(const Route& route) {
        const std::string key = "routes." + route.name + ".paths";
        for (const std::string& path : gateway_.list(key))
            if (has_foreign_syntax(path))
                gateway_.refuse(
                    key, "'" + path + "' looks like a pattern of another router, and would not match as it does there",
                    "write {id} for one segment and ** for the rest, or escape a literal character, as in %5B");
    }

    void review_protection(const Route& route) {
        const std::string key = "routes." + route.name;
        if (route.receipts && !gateway_.has(key + ".paths"))
            gateway_.refuse(key + ".receipts",
                            "needs `paths`, because its requests bypass the path rules of any proxy behind the gateway",
                            "list the paths that write receipts, or write `paths: [/**]` if no such proxy guards one");
        if (!route.webhook && !route.dtm && looks_like_webhook(route)) review_unverified_webhook(route);
        if (route.webhook && (!route.enabled || route.observes || route.enforce_percent == 0))
            warn(key, "the route is not enforced, so deliveries with a wrong signature reach the service",
                 "set `enforcement: enforce`, or check signatures in the service");
        for (const char* name :
             {"retryable-exceptions", "final-exceptions", "unknown-exceptions", "exception-classifier", "unlisted"})
            if (const std::string own = "operations." + route.name + "." + name; configuration_.has(own))
                warnings_.push_back(
                    configuration_.error_at(own, "has no effect, because the gateway sees no exceptions").message() +
                    "; use `release-statuses`, `keep-statuses` or `unknown-statuses`");
        if (route.replays_cookies && !configuration_.has_section("seal.keys"))
            warn(key + ".replay-cookies", "cookies are stored without encryption", "set seal.keys");
        if (route.has_caller("credential-bound") && setting(route, "key-rule") == "all-parameters")
            warn(key,
                 "all users share the keys of `credential-bound`, so a second user who sends the same content is "
                 "refused",
                 "identify users with a jwt or forward-auth caller, or let clients send an Idempotency-Key");
        const bool binds_nothing = std::ranges::any_of(route.callers, [](const RouteCaller& one) {
            return one.type != "public" && !one.binding.finds_credentials;
        });
        if (binds_nothing && !route.webhook && setting(route, "scope") == "public")
            warn(key, "`scope: public` replays a response to every caller", "set `scope: caller` on the route");
    }

    void review_unverified_webhook(const Route& route) {
        const std::string key = "routes." + route.name;
        const bool keeps_failures = !route.receipts && !gateway_.has(key + ".keep-statuses") &&
                                    route.presentation->certainty({.status = 500}) == Certainty::done;
        if (keeps_failures && (route.has_caller("public") || route.has_caller("credential-bound")))
            gateway_.refuse(key,
                            "looks like a webhook route without `webhook`, so a 500 would be replayed to every "
                            "redelivery, and its event lost",
                            "set `webhook`, or `unknown-statuses: [500]`, which keeps the route's records; if it takes "
                            "no webhooks, set `keep-statuses: [500]`");
        if (route.has_caller("public"))
            warn(key, "this looks like a webhook route without `webhook`: a forged request could claim an event id",
                 "set webhook.provider and webhook.secret; see docs/gateway/webhooks.md");
    }

    bool looks_like_webhook(const Route& route) const {
        if (base::equal_ignoring_case(route.key_header, nebis::detail::default_key_header)) return false;
        std::string text = route.name + " " + route.key_header + " " + setting(route, "key-expression");
        for (const PathPattern& path : route.paths) text += path.text();
        std::ranges::transform(text, text.begin(), base::lower);
        const auto words = {"hook", "callback", "notify", "svix", "github-delivery", "x-shopify"};
        return std::ranges::any_of(words, [&](const char* word) { return text.find(word) != std::string::npos; });
    }

    std::string setting(const Route& route, std::string_view key) const {
        return configuration_.operation_text(route.policy, key).value();
    }

    void warn(const std::string& key, std::string_view message, const std::string& hint) {
        warnings_.push_back(configuration_.error_at("gateway." + key, message).message() + "; " + hint);
    }

    const Section& gateway_;
    const Configuration& configuration_;
    std::vector<std::string> warnings_;
};

}  // namespace

std::vector<std::string> route_warnings(const Section& gateway, std::vector<Route>& routes) {
    return RouteReview(gateway).run(routes);
}

}  // namespace nebis::gateway
