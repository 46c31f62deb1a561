// SPDX-License-Identifier: Apache-2.0
#include "setup/route_callers.hpp"

#include "headers.hpp"
#include "setup/section.hpp"

#include <algorithm>
#include <array>

namespace nebis::gateway {
namespace {

constexpr std::array<std::string_view, 4> plain_callers{"credential-bound", "api-key", "trusted-header", "public"};

}  // namespace

std::shared_ptr<const Caller> read_caller(const Section& gateway, const std::string& name) {
    const Section section = gateway.below("callers." + name);
    CallerSettings settings;
    settings.type = section.has("type") ? section.text("type") : name;
    if (!section.has("type") && std::ranges::count(plain_callers, name) == 0 && name != "jwt" && name != "forward-auth")
        section.refuse("type", "is missing",
                       "write credential-bound, jwt, forward-auth, trusted-header, api-key or public");
    if (settings.type == "trusted-header" && gateway.list("trusted-proxies").empty())
        gateway.refuse("trusted-proxies", "the caller '" + name + "' believes a header, but no proxy is trusted",
                       "list the addresses of the proxies that set it");
    settings.header = section.text("header");
    settings.cookie = section.text("cookie");
    settings.tenant_header = section.text("tenant-header");
    settings.issuers = section.list("issuer");
    settings.audiences = section.list("audience");
    settings.audience_claim = section.text("audience-claim");
    settings.allow_http = section.flag("allow-http");
    settings.copy_headers = section.list("copy-headers");
    settings.key_file = section.file("key-file");
    settings.jwks_urls = section.list("jwks-url");
    if (settings.type == "jwt" || section.has("subject-claim")) settings.subject_claim = section.text("subject-claim");
    settings.tenant_claim = section.text("tenant-claim");
    settings.algorithms = section.list("algorithms");
    settings.url = section.text("url");
    settings.ca_file = section.file("ca-file");
    settings.proxy = section.text("proxy");
    settings.timeout = section.millis("timeout-millis");
    settings.credential_secret = gateway.text("credential-secret");
    return section.checked(make_caller(settings));
}

void choose_callers(const Section& gateway, const Section& section, Route& route, RouteParts& parts, bool implicit) {
    constexpr const char* hint =
        "write credential-bound, api-key, trusted-header, public, or a name that is set up under gateway.callers";
    const auto names = implicit ? std::vector<std::string>{"credential-bound"} : section.list("caller");
    if (names.empty()) section.refuse("caller", "a protected route must say who may see its responses", hint);
    for (const std::string& name : names) {
        if (!parts.callers.contains(name) && std::ranges::count(plain_callers, name) > 0)
            parts.callers[name] = read_caller(gateway, name);
        const auto found = parts.callers.find(name);
        if (found == parts.callers.end()) section.refuse("caller", "there is no caller '" + name + "'", hint);
        if (std::ranges::count(names, name) > 1)
            section.refuse("caller", "'" + name + "' is listed twice", "remove one");
        if (name != names.back() && found->second->is_presented({}))
            section.refuse("caller", "'" + name + "' takes every request, so the callers after it get none",
                           "put it last");
        const std::string type = gateway.text("callers." + name + ".type");
        route.callers.push_back({name, type.empty() ? name : type, found->second});
    }
}

void choose_bindings(const Section& gateway, Route& route) {
    for (RouteCaller& caller : route.callers) {
        identify::HashBinding& rule = caller.binding;
        const bool is_api_key = caller.type == "api-key";
        rule.named_may_be_shared = is_api_key;
        rule.finds_credentials = caller.type == "credential-bound" || is_api_key;
        if (rule.finds_credentials) {
            rule.header =
                callers::or_default(gateway.text("callers." + caller.name + ".header"), is_api_key ? "X-Api-Key" : "");
            rule.cookie = gateway.text("callers." + caller.name + ".cookie");
            rule.secret = gateway.text("credential-secret");
        }
        rule.unbound = gateway.list("unbound-names");
        const std::string general = gateway.configuration().text("http.unbound-names");
        for (const std::string_view name : http::list_items(general)) rule.unbound.emplace_back(name);
        if (!route.key_header.empty()) rule.unbound.push_back(route.key_header);
    }
}

std::string caller_rule_of(const Route& route) {
    std::string rule = route.callers.front().check->rule();
    for (const RouteCaller& caller : std::span(route.callers).subspan(1))
        rule += ", or " + caller.name + " " + caller.check->rule();
    return route.hosts.empty() ? rule : rule + " by host";
}

}  // namespace nebis::gateway
