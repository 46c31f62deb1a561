// SPDX-License-Identifier: Apache-2.0
#include "base/ascii.hpp"
#include "base/input/url_text.hpp"
#include "callers/fields.hpp"
#include "callers/json_members.hpp"
#include "callers/webhook.hpp"

#include <algorithm>
#include <array>
#include <map>

namespace nebis::gateway::callers {
namespace {

constexpr std::size_t max_alipay_bytes = 256 * 1024;

/// Empty if the header is absent or repeated.
std::string_view single_header(const Request& request, std::string_view name) {
    const auto values = header_values(request.headers, name);
    return values.size() == 1 ? values[0] : std::string_view();
}

Error unsigned_delivery(std::string_view header) {
    return unauthenticated("the header " + std::string(header) + " is missing, repeated or has no signature");
}

Result<SignedDelivery> read_stripe(const Request& request, const WebhookSettings&) {
    SignedDelivery delivery;
    std::string_view timestamp;
    for (auto rest = single_header(request, "Stripe-Signature"); !rest.empty();) {
        const auto item = base::trim(base::next_piece(rest, ','));
        if (item.starts_with("t=")) timestamp = item.substr(2);
        if (item.starts_with("v1=")) delivery.signatures.emplace_back(item.substr(3));
    }
    if (delivery.signatures.empty()) return unsigned_delivery("Stripe-Signature");
    delivery.timestamp = timestamp;
    delivery.texts.push_back({std::string(timestamp) + ".", request.body});
    return delivery;
}

/// The parts of a signature header are separated by commas or semicolons.
std::string_view next_part(std::string_view& rest) {
    return base::trim(base::next_piece(rest, rest.find(';') < rest.find(',') ? ';' : ','));
}

/// Returns the value of `name=value` in a signature header; empty if there is none.
std::string_view signature_part(std::string_view header, std::string_view name) {
    while (!header.empty())
        if (auto value = next_part(header); base::next_piece(value, '=') == name) return base::trim(value);
    return {};
}

/// The header has one signature or a list, each with an optional label such as "sha256=".
Result<SignedDelivery> read_body_signature(const Request& request, std::string_view header) {
    SignedDelivery delivery;
    for (auto rest = single_header(request, header); !rest.empty();) {
        auto item = next_part(rest);
        if (const auto mark = item.find('='); mark != std::string_view::npos && mark + 2 < item.size())
            item.remove_prefix(mark + 1);  // not the padding of base64
        delivery.signatures.emplace_back(base::trim(item));
    }
    if (delivery.signatures.empty()) return unsigned_delivery(header);
    delivery.texts.push_back({{}, request.body});
    return delivery;
}

Result<SignedDelivery> read_github(const Request& request, const WebhookSettings&) {
    return read_body_signature(request, "X-Hub-Signature-256");
}

Result<SignedDelivery> read_shopify(const Request& request, const WebhookSettings&) {
    const bool unprefixed = !single_header(request, "Shopify-Hmac-Sha256").empty();
    return read_body_signature(request, unprefixed ? "Shopify-Hmac-Sha256" : "X-Shopify-Hmac-Sha256");
}

Result<SignedDelivery> read_generic(const Request& request, const WebhookSettings& settings) {
    auto delivery = read_body_signature(request, settings.header);
    if (!delivery) return delivery;
    SignedDelivery::Text& text = delivery->texts.front();
    std::string* part = &text.before;
    for (std::string_view rest = settings.signed_text; !rest.empty();) {
        *part += base::next_piece(rest, '{');
        if (const auto name = base::next_piece(rest, '}'); name == "body")
            part = &text.after;
        else if (const auto value = single_header(request, name); !value.empty())
            *part += value;
        else if (!name.empty())
            *part += signature_part(single_header(request, settings.header), name);
    }
    return delivery;
}

Result<SignedDelivery> read_token(const Request& request, const WebhookSettings& settings) {
    const std::string header = or_default(settings.header, "Authorization");
    const std::string_view value = single_header(request, header);
    if (value.empty()) return unauthenticated("the header " + header + " is missing or repeated");
    SignedDelivery delivery{.texts = {{}}, .signatures = {std::string(value)}};
    if (constexpr std::string_view scheme = "Bearer ";
        base::equal_ignoring_case(value.substr(0, scheme.size()), scheme))
        delivery.signatures.emplace_back(base::trim(value.substr(scheme.size())));
    return delivery;
}

Result<SignedDelivery> read_standard(const Request& request, const WebhookSettings&) {
    const bool is_svix =
        header_values(request.headers, "webhook-id").empty() && !single_header(request, "svix-id").empty();
    const std::string prefix = is_svix ? "svix-" : "webhook-";
    SignedDelivery delivery;
    for (auto rest = single_header(request, prefix + "signature"); !rest.empty();) {
        auto item = base::next_piece(rest, ' ');
        if (const auto version = base::next_piece(item, ','); version == "v1" || version == "v1a")
            delivery.signatures.emplace_back(item);
    }
    if (delivery.signatures.empty()) return unsigned_delivery(prefix + "signature");
    delivery.timestamp = single_header(request, prefix + "timestamp");
    const std::string id(single_header(request, prefix + "id"));
    delivery.texts.push_back({id + "." + std::string(*delivery.timestamp) + ".", request.body});
    return delivery;
}

Result<SignedDelivery> read_wechat_pay(const Request& request, const WebhookSettings&) {
    SignedDelivery delivery;
    if (delivery.signatures.emplace_back(single_header(request, "Wechatpay-Signature")).empty())
        return unsigned_delivery("Wechatpay-Signature");
    delivery.timestamp = single_header(request, "Wechatpay-Timestamp");
    const std::string nonce(single_header(request, "Wechatpay-Nonce"));
    delivery.texts.push_back({std::string(*delivery.timestamp) + "\n" + nonce + "\n", request.body, "\n"});
    return delivery;
}

/// Alipay signs the sorted form fields in the notice's own character set, so the bytes need no conversion.
Result<SignedDelivery> read_alipay(const Request& request, const WebhookSettings&) {
    if (request.body.size() > max_alipay_bytes) return unauthenticated("the notice is larger than 256 KiB");
    std::string form = request.body;
    std::ranges::replace(form, '+', ' ');
    std::map<std::string, std::string> fields;
    for (std::string_view rest = form; !rest.empty();) {
        auto pair = base::next_piece(rest, '&');
        std::string name = base::percent_decoded(base::next_piece(pair, '='));
        if (!fields.emplace(std::move(name), base::percent_decoded(pair)).second)
            return unauthenticated("the notice repeats a field");
    }
    const auto sign = fields.extract("sign");
    if (!sign) return unauthenticated("the notice has no field `sign`");
    // An id that had swallowed the next field would be a new key with the same signature.
    if (const auto id = fields.find("notify_id"); id != fields.end() && id->second.find('&') != std::string::npos)
        return unauthenticated("the notice's `notify_id` is invalid");
    SignedDelivery delivery;
    delivery.signatures.push_back(sign.mapped());
    // Alipay's products differ in whether they sign `sign_type` and empty fields.
    for (const bool with_type : {false, true}) {
        for (const bool with_empty : {true, false}) {
            std::string& text = delivery.texts.emplace_back().before;
            for (const auto& [name, value] : fields)
                if ((with_type || name != "sign_type") && (with_empty || !value.empty()))
                    text.append(text.empty() ? "" : "&").append(name).append("=").append(value);
        }
    }
    return delivery;
}

bool is_2xx(int status, std::string_view) { return status / 100 == 2; }

bool is_wechat_pay_success(int status, std::string_view body) {
    if (status != 200) return status == 204;
    const auto json = parse_object(body);
    return !json || string_member(*json, "code") != "FAIL";
}

bool is_wechat_pay_failure(int status, std::string_view body) {
    return status == 200 && !is_wechat_pay_success(status, body);
}

/// Accepts more spellings than Alipay does: a service that meant success must not get the notice again.
bool is_alipay_success(int status, std::string_view body) {
    body = base::trim(body);
    return status / 100 == 2 && (base::equal_ignoring_case(body, "success") || body == R"("success")");
}

bool is_alipay_failure(int, std::string_view body) {
    return std::ranges::any_of(
        std::initializer_list<std::string_view>{"fail", "failure", R"("fail")", R"("failure")"},
        [&](std::string_view word) { return base::equal_ignoring_case(base::trim(body), word); });
}

/// An event is rendered once for each endpoint's API version. Thin events have none.
std::string stripe_subscription(const Request& request) {
    const auto version = request.text("/api_version");
    return version ? *version : std::string();
}

std::string github_subscription(const Request& request) {
    return std::string(single_header(request, "X-GitHub-Hook-ID"));
}

/// Each subscription's copy has its own webhook id. Without an event id, that is the key already.
std::string shopify_subscription(const Request& request) {
    const bool has_event_id = !single_header(request, "X-Shopify-Event-Id").empty();
    return has_event_id ? std::string(single_header(request, "X-Shopify-Webhook-Id")) : std::string();
}

using WebhookKeys = WebhookProvider::Keys;
constexpr std::chrono::days one_week(7);

constexpr auto all_webhook_providers = std::to_array<WebhookProvider>({
    {"stripe", WebhookKeys::text, "#request.id", std::chrono::days(30), std::chrono::hours(72), read_stripe, is_2xx,
     stripe_subscription, true},
    {"github", WebhookKeys::text, "#headers['X-GitHub-Delivery']", one_week, std::chrono::hours(0), read_github, is_2xx,
     github_subscription},
    // One action in a shop may cause deliveries for several topics.
    {"shopify", WebhookKeys::text,
     "(#headers['X-Shopify-Shop-Domain'] ?: '-') + ':' + (#headers['X-Shopify-Topic'] ?: '-') + ':' + "
     "(#headers['X-Shopify-Event-Id'] ?: #headers['X-Shopify-Webhook-Id'] ?: #headers['Shopify-Webhook-Id'])",
     one_week, std::chrono::hours(4), read_shopify, is_2xx, shopify_subscription},
    {"standard-webhooks", WebhookKeys::standard, "#headers['webhook-id'] ?: #headers['svix-id']", one_week,
     std::chrono::hours(27), read_standard, is_2xx, nullptr, true},
    {"wechat-pay", WebhookKeys::rsa, "#request.id", one_week, std::chrono::hours(24), read_wechat_pay,
     is_wechat_pay_success, nullptr, false, is_wechat_pay_failure},
    {"alipay", WebhookKeys::rsa, "#request.notify_id", one_week, std::chrono::hours(24), read_alipay, is_alipay_success,
     nullptr, false, is_alipay_failure},
    {"hmac", WebhookKeys::text, "", one_week, std::chrono::hours(0), read_generic, is_2xx},
    {"token", WebhookKeys::token, "", one_week, std::chrono::hours(0), read_token, is_2xx},
});

}  // namespace

std::span<const WebhookProvider> webhook_providers() noexcept { return all_webhook_providers; }

}  // namespace nebis::gateway::callers
