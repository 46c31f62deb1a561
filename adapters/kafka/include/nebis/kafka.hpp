// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/messaging.hpp"  // IWYU pragma: export

#include <string>

/// An idempotent consumer of a Kafka topic. See docs/messages.md.
namespace nebis::kafka {

struct Subscription {
    std::string topic = {};  ///< must exist
    std::string group = {};  ///< the consumer group; each has its own keys
    /// The topic of parked messages, created if missing; empty: `<topic>.<group>.dead-letter`. Do not share it.
    std::string dead_letter = {};
    std::string broker = "kafka";  ///< the name under `brokers` in the configuration
};

/// Makes a consumer, without connecting yet. The guide lists where `Message::id` comes from, and the parameters.
/// **Errors**: `misconfigured` for invalid settings, and those of `Processor::make`.
Result<messaging::Consumer> consumer(const Engine& engine, Subscription subscription, Policy policy,
                                     messaging::MessageHandler handler);

}  // namespace nebis::kafka
