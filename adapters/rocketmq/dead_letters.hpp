// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "client.hpp"
#include "nebis/rocketmq.hpp"

namespace nebis::rocketmq {

/// The topic of parked messages. RocketMQ's own dead-letter queue does not serve, because it cannot take a reason.
///
/// The API cannot read a message without hiding it, and one that is given back reappears only after seconds. So a
/// message that stays parked is written again, and then its original is acknowledged.
class DeadLetters {
public:
    DeadLetters(const messaging::Settings& settings, const Subscription& subscription);

    Result<void> connect();
    /// Receives once from each broker. A group that has never done so starts at the end of the topic, and would not see
    /// what was parked before.
    Result<void> start_group();
    Result<void> append(const wire::Message& message, const std::vector<Header>& added) const;
    Result<void> review(const std::function<bool(const messaging::Message&)>& remove);

private:
    /// Writes the messages again, and acknowledges the originals.
    Result<void> keep(std::span<const wire::Message> messages) const;

    const Subscription& subscription_;
    Client client_;
    std::vector<std::string> brokers_;
};

}  // namespace nebis::rocketmq
