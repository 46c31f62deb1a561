// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/messaging.hpp"  // IWYU pragma: export

#include <chrono>
#include <string>

/// An idempotent consumer of a RocketMQ 5 topic, through the gRPC API of its proxy. See docs/messages.md.
namespace nebis::rocketmq {

struct Subscription {
    std::string topic = {};  ///< must exist
    std::string group = {};  ///< the consumer group; each has its own keys
    std::string tags = "*";  ///< the tags to receive, such as "created || paid"
    /// The topic of parked messages, and the group that reads it; both must exist. Empty: `dead-letter-<group>`. Do not
    /// share it.
    std::string dead_letter = {};
    /// How long the messages of a dead consumer stay hidden. A live consumer renews it. The proxy demands 10 s or more.
    std::chrono::milliseconds invisibility{30'000};
    std::string broker = "rocketmq";  ///< the name under `brokers` in the configuration
};

/// Makes a consumer, without connecting yet. The guide lists where `Message::id` comes from, and the parameters.
/// **Errors**: `misconfigured` for invalid settings, and those of `Processor::make`.
Result<messaging::Consumer> consumer(const Engine& engine, Subscription subscription, Policy policy,
                                     messaging::MessageHandler handler);

}  // namespace nebis::rocketmq
