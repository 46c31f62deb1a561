// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "callers/types.hpp"

#include <chrono>
#include <span>
#include <string>
#include <string_view>
#include <vector>

/// What each webhook provider signs, where it puts the event id, and which response it takes for success.
namespace nebis::gateway::callers {

/// The keys under `gateway.routes.<name>.webhook`.
struct WebhookSettings {
    std::string secrets;                         ///< one on each line, or PEM blocks
    std::string header, algorithm, signed_text;  ///< for the provider "hmac"; `header` also for "token"
    std::size_t max_body_bytes = 0;              ///< of a body that is decompressed
};

/// A delivery's signatures, before they are checked.
struct SignedDelivery {
    struct Text {
        std::string before;
        std::string_view body = {};  ///< points into the request
        std::string after = {};
    };
    std::vector<Text> texts;                         ///< the provider has signed one of these
    std::vector<std::string> signatures;             ///< in hex or base64, or the token itself
    std::optional<std::string_view> timestamp = {};  ///< seconds since 1970, if the provider signs the time
};

struct WebhookProvider {
    enum class Keys : std::uint8_t { text, standard, rsa, token };

    std::string_view name;
    Keys keys;
    std::string_view event_id;               ///< a key expression; empty if the route must give one
    std::chrono::days longest_retry;         ///< including redeliveries that an operator asks for
    std::chrono::seconds redelivery_window;  ///< without those; 0 if there are none, or it is not known
    /// **Errors**: "unauthenticated".
    Result<SignedDelivery> (*read)(const Request& request, const WebhookSettings& settings);
    bool (*is_success)(int status, std::string_view body);
    /// Tells apart the copies of one event that go to one path. It is the same in every redelivery, and may be empty.
    /// Null if the provider sends nothing of the kind.
    std::string (*subscription)(const Request& request) = nullptr;
    /// The provider sends an event to each of several URLs, never changes their queries, and signs the time. Without
    /// the time, a captured delivery could be sent again with another query for ever.
    bool query_selects_endpoint = false;
    /// True if a 2xx response says that the event was refused. Null if the provider has no such form.
    bool (*is_failure)(int status, std::string_view body) = nullptr;
};

std::span<const WebhookProvider> webhook_providers() noexcept;

/// The caller check that verifies a delivery. **Errors**: `misconfigured`, whose code is the offending key.
MadeCaller make_webhook_caller(const WebhookProvider& provider, const WebhookSettings& settings);

}  // namespace nebis::gateway::callers
