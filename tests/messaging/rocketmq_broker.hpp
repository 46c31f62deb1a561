// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "client.hpp"
#include "messaging/broker.hpp"
#include "nebis/rocketmq.hpp"
#include "support/servers.hpp"

namespace nebis::test {

/// Two brokers behind one proxy. Consumers log in as `app`, who has the documented rights.
class RocketMqBroker final : public Broker {
public:
    std::string settings() override;
    /// Also creates each group's dead-letter topic and group. A name that starts with "fifo" makes a FIFO topic or
    /// group.
    void create(const std::string& topic, const std::vector<std::string>& groups) override;
    void publish(const std::string& topic, const std::vector<messaging::Message>& messages) override;
    /// Does not count messages that are hidden.
    std::size_t backlog(const Route& route) override;
    void restart() override;

    /// Sends one line to the server's launcher; see tools/server_kinds/rocketmq_launcher/Launcher.java.
    std::size_t command(const std::string& line) const;
    void send(const std::string& topic, const std::vector<rocketmq::wire::Message>& messages) const;
    rocketmq::Client administrator(const Route& route) const;
    const Server& server() const { return server_; }

private:
    Server server_{"rocketmq"};
};

RocketMqBroker& rocketmq_broker();

/// `id` becomes the message's key. It gets a new message id.
rocketmq::wire::Message rocketmq_message(const messaging::Message& message);
rocketmq::Subscription rocketmq_subscription(const Route& route);

}  // namespace nebis::test
