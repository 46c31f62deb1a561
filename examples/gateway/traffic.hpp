// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "call.hpp"

#include <stop_token>
#include <string>
#include <string_view>

/// The clients that keep the dashboard of `make run` busy. They leave /orders to the user.
namespace shop {

inline constexpr std::string_view traffic_configuration = R"(nebis:
  idempotent:
    store-request: true
    dashboard:
      show-bodies: true
    gateway:
      trusted-proxies: [127.0.0.1]
      routes:
        createOrder: {paths: [/orders], caller: credential-bound, key-required: false}
        payOrder: {paths: [/payments], caller: trusted-header}
        refundOrder: {paths: [/refunds], caller: trusted-header}
        shipOrder: {paths: [/shipments], caller: trusted-header}
)";

/// Sends about two requests a second: new ones, retries, double clicks and reused keys.
void send_traffic(const std::stop_token& stop, const Endpoint& gateway);

/// Sends a payment whose outcome stays unknown, prints how to settle it, and retries it until it is settled. After a
/// pause it does so again.
void leave_unknown_payments(const std::stop_token& stop, const Endpoint& gateway, const Endpoint& admin,
                            const std::string& token, const std::string& data_file);

}  // namespace shop
