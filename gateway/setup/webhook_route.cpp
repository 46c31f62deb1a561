// SPDX-License-Identifier: Apache-2.0
#include "setup/webhook_route.hpp"

#include "identify/body/content_encoding.hpp"
#include "setup/section.hpp"

#include <algorithm>

namespace nebis::gateway {
namespace {

/// A policy overrides the settings for all operations, which were chosen for clients. The route's own still apply.
void set_webhook_policy(const Configuration& configuration, const callers::WebhookProvider& provider, Policy& policy) {
    const std::chrono::milliseconds general(std::stoll(configuration.text("record-expire-millis")));
    policy.retention = std::max<std::chrono::milliseconds>(general, provider.longest_retry + std::chrono::days(1));
    policy.longest_retry = provider.longest_retry;
    policy.compare = Compare::key;  // a redelivery may have a new time, counter or ciphertext
    policy.scope = Scope::caller;
    policy.mode = Mode::execute;
    policy.on_finished = OnFinished::replay;
    if (provider.name == "github" && policy.max_request_bytes) policy.max_request_bytes = 25 << 20;
}

}  // namespace

void read_webhook(const Section& section, Route& route) {
    if (!section.configuration().has_section("gateway.routes." + route.name + ".webhook")) return;
    const Section webhook = section.below("webhook");
    const std::string name = webhook.text("provider");
    const auto providers = callers::webhook_providers();
    const auto provider = std::ranges::find(providers, name, &callers::WebhookProvider::name);
    if (provider == providers.end())
        webhook.refuse("provider", "is missing", "name one, such as stripe, or hmac or token for any other");
    for (const char* key : {"caller", "token-path", "wire-profile", "accept-encoding"})
        if (section.has(key)) section.refuse(key, "does not apply to a webhook route", "remove it");
    if (name != "hmac" && name != "token" && webhook.has("header"))
        webhook.refuse("header", "applies only to the provider hmac or token", "remove it");
    for (const char* key : {"algorithm", "signed-text"})
        if (name != "hmac" && webhook.has(key)) webhook.refuse(key, "applies only to the provider hmac", "remove it");
    set_webhook_policy(section.configuration(), *provider, route.policy);
    const std::string max_bytes = section.configuration().operation_text(route.policy, "max-request-bytes").value();
    auto caller = callers::make_webhook_caller(
        *provider, {read_secret(webhook, "a webhook"), webhook.text("header"), webhook.text("algorithm"),
                    webhook.text("signed-text"), std::stoull(max_bytes)});
    const bool blames_file = !caller && caller.error().code() == "secret" && webhook.has("secret-file");
    route.callers.push_back(
        {.type = "webhook", .check = webhook.checked(std::move(caller), blames_file ? "secret-file" : "")});
    route.webhook = &*provider;
}

Certainty webhook_certainty(const callers::WebhookProvider& provider, const http::Reply& reply, bool has_receipts) {
    // These come from a proxy that does not know whether the service finished.
    if (reply.status == 502 || reply.status == 504) return Certainty::unknown;
    // Some services compress although they were asked not to.
    const auto decoded = identify::decoded_body({.body = reply.body, .headers = reply.headers}, 64 * 1024);
    const std::string_view body = decoded ? *decoded : reply.body;
    if (provider.is_success(reply.status, body)) return Certainty::done;
    const bool is_refusal = reply.status >= 300 || (provider.is_failure && provider.is_failure(reply.status, body));
    // A handler that only lacks the provider's word for success may have booked the event. A receipt tells.
    return is_refusal || has_receipts ? Certainty::not_executed : Certainty::unknown;
}

}  // namespace nebis::gateway
