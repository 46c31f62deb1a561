// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "connection.hpp"
#include "messaging/broker.hpp"
#include "support/servers.hpp"

namespace nebis::test {

/// A topic is a fanout exchange, and a group is a queue. Consumers log in as `app`, who has the documented permissions.
class RabbitMqBroker final : public Broker {
public:
    std::string settings() override;
    void create(const std::string& topic, const std::vector<std::string>& groups) override;
    void publish(const std::string& topic, const std::vector<messaging::Message>& messages) override;
    std::size_t backlog(const Route& route) override;
    void restart() override;

    std::unique_ptr<rabbitmq::Connection> administrator() const;
    const Server& server() const { return server_; }

private:
    Server server_{"rabbitmq"};
    messaging::Settings admin_{.servers = {server_.address()}, .user = "admin", .password = "admin-secret"};
};

RabbitMqBroker& rabbitmq_broker();

}  // namespace nebis::test
