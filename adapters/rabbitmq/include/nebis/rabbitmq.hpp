// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/messaging.hpp"  // IWYU pragma: export

#include <string>

/// An idempotent consumer of a RabbitMQ queue. See docs/messages.md.
namespace nebis::rabbitmq {

struct Subscription {
    std::string queue = {};        ///< must exist; each queue has its own keys
    std::string dead_letter = {};  ///< the queue of parked messages, declared if missing; empty: `<queue>.dead-letter`
    std::string broker = "rabbitmq";  ///< the name under `brokers` in the configuration
};

/// Makes a consumer, without connecting yet. The guide lists where `Message::id` comes from, and the parameters.
/// **Errors**: `misconfigured` for invalid settings, and those of `Processor::make`.
Result<messaging::Consumer> consumer(const Engine& engine, Subscription subscription, Policy policy,
                                     messaging::MessageHandler handler);

}  // namespace nebis::rabbitmq
