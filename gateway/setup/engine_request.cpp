// SPDX-License-Identifier: Apache-2.0
#include "setup/engine_request.hpp"

#include "headers.hpp"
#include "identify/forwarded.hpp"
#include "identify/key_header.hpp"
#include "identify/request_forms.hpp"
#include "identify/senders/sender.hpp"

#include <algorithm>

namespace nebis::gateway {
namespace {

/// Two kinds of caller may give one name to different people. Those of the first stay plain, so that adding a kind
/// hides no record, unless they look like another kind's.
std::string qualified_principal(const Route& route, const RouteCaller& caller, const std::string& principal) {
    const auto looks_qualified = [&](const RouteCaller& one) { return principal.starts_with(one.name + "#"); };
    const bool is_plain = route.callers.size() == 1 ||
                          (&caller == route.callers.data() && std::ranges::none_of(route.callers, looks_qualified));
    return is_plain ? principal : caller.name + "#" + principal;
}

/// Gives each copy of an event its own caller, and notes those that earlier releases gave it.
void add_subscription(Request& request, identify::RequestForms& forms, const Identity& identity,
                      const callers::WebhookProvider& provider) {
    using Endpoint = identify::RequestForms::Proxied::Endpoint;
    if (provider.query_selects_endpoint)
        forms.proxied->endpoint = identity.endpoint.empty() ? Endpoint::plain : Endpoint::own;
    if (identity.subscription.empty() && identity.endpoint.empty()) return;
    forms.previous_caller = {request.principal, request.tenant};
    request.principal += "?" + identity.subscription;
    if (identity.endpoint.empty()) return;
    if (!identity.subscription.empty()) forms.proxied->principal_of_0_4 = request.principal;
    request.principal += "#" + identity.endpoint;
}

/// Two of them with different values become a repeated header, which the engine refuses.
void add_key_of_other_header(Request& request, const Head& head, const Route& route) {
    const Field* const key = route.key_field(head);
    if (key == nullptr || !route.is_other_key_header(key->name)) return;
    for (const Field& field : head.fields)
        if (&field == key || (route.is_other_key_header(field.name) && field.value != key->value))
            request.headers.push_back({route.key_header, std::string(field.value)});
}

bool has_short_key(const Request& request, const Route& route) {
    const Header* const header = http::find_header(request.headers, route.key_header);
    if (header == nullptr || route.token_path) return false;
    const auto key = identify::parse_key_field(header->value, false);
    return key && key->size() < identify::min_random_key_bytes;
}

}  // namespace

Request engine_request(const Head& head, const Match& match, std::string body,
                       const std::function<bool(std::string_view name)>& withheld) {
    Request request;
    request.method = head.method;
    if (const auto other = method_override(head); !other.empty()) request.method.append(1, ' ').append(other);
    if (is_plain_path(head.path)) {
        request.path =
            head.path.substr(0, head.path.size() - (head.path.size() > 1 && head.path.ends_with('/') ? 1 : 0));
    } else {
        auto normal = http::parse_target(head.path);
        request.path = normal ? std::move(normal->path) : std::string(head.path);
    }
    request.query = head.query;
    request.content_type = head.value("Content-Type");
    request.body = std::move(body);
    request.headers.reserve(head.fields.size() + 1);
    for (const Field& field : head.fields)
        if (!withheld(field.name) || http::same_name(field.name, match.route->key_header))
            request.headers.push_back({std::string(field.name), std::string(field.value)});
    add_key_of_other_header(request, head, *match.route);
    request.headers.push_back({"Host", std::string(head.host)});
    request.request_id = http::sane_request_id(head.value("X-Request-Id"));
    match.pattern->matches(match.reading.empty() ? head.path : match.reading, &request.parameters);
    return request;
}

BindingGaps apply_identity(Request& request, const Identity& identity, const Route& route, std::string_view host) {
    const RouteCaller& caller = route.caller_for(request);
    request.principal = qualified_principal(route, caller, identity.principal);
    request.binding = identity.binding;
    request.tenant = route.hosts.empty() ? identity.tenant : host_name(host) + "/" + identity.tenant;
    auto binding = caller.binding.of(request);
    auto forms = std::make_shared<identify::RequestForms>();
    forms->proxied = identify::RequestForms::Proxied{binding.digest};
    if (const Header* key = http::find_header(request.headers, route.key_header); key && key->value.starts_with('"'))
        forms->proxied->forwarded.push_back({identify::forwarded_key, key->value});
    if (route.webhook)
        add_subscription(request, *forms, identity, *route.webhook);
    else
        forms->proxied->marks = std::move(binding.marks);
    request.forms = std::move(forms);
    return {binding.lacks_credential, std::move(binding.ignored_cookies)};
}

void set_sender(Request& request, const Route& route, const BindingGaps& gaps, const std::string& peer) {
    const RouteCaller& caller = route.caller_for(request);
    // dtm retries a branch from any of its servers.
    if (caller.type != "credential-bound" || route.dtm) return;
    const bool is_named = !caller.binding.header.empty() || !caller.binding.cookie.empty();
    const bool has_named = is_named && !gaps.lacks_credential;
    const bool hash_binds_enough = is_named ? has_named : !route.key_header.empty();
    if (hash_binds_enough && !has_short_key(request, route)) return;
    request.sender =
        std::make_shared<identify::Sender>(identify::Sender{.entry_point = identify::Sender::EntryPoint::gateway,
                                                            .address = peer,
                                                            .unbound = caller.binding.unbound,
                                                            .secret = caller.binding.secret,
                                                            .lacks_named_credential = is_named && !has_named,
                                                            .has_named_credential = has_named});
}

void set_redirects(Request& request, unsigned count) {
    auto forms = std::make_shared<identify::RequestForms>(*request.forms);
    forms->proxied->redirects = count;
    request.forms = std::move(forms);
}

void set_receipt(Request& request, std::string id, std::string target) {
    auto forms = std::make_shared<identify::RequestForms>(*request.forms);
    forms->proxied->forwarded.push_back({identify::forwarded_receipt, std::move(id)});
    forms->proxied->forwarded.push_back({identify::forwarded_target, std::move(target)});
    request.forms = std::move(forms);
}

}  // namespace nebis::gateway
