// SPDX-License-Identifier: Apache-2.0
#include "messaging/rabbitmq_broker.hpp"

#include "nebis/rabbitmq.hpp"

namespace nebis::test {

using rabbitmq::bytes_of;
using rabbitmq::channel;

std::string RabbitMqBroker::settings() {
    return "servers: ['" + server_.address() + "'], user: app, password: app-secret";
}

std::unique_ptr<rabbitmq::Connection> RabbitMqBroker::administrator() const {
    return rabbitmq::Connection::open(admin_, false).value();
}

void RabbitMqBroker::create(const std::string& topic, const std::vector<std::string>& groups) {
    const auto admin = administrator();
    amqp_exchange_declare(admin->get(), channel, bytes_of(topic), bytes_of("fanout"), 0, 1, 0, 0, amqp_empty_table);
    admin->check("declare an exchange").value();
    for (const std::string& queue : groups) {
        admin->ensure_queue(queue).value();
        amqp_queue_bind(admin->get(), channel, bytes_of(queue), bytes_of(topic), amqp_empty_bytes, amqp_empty_table);
        admin->check("bind a queue").value();
    }
}

void RabbitMqBroker::publish(const std::string& topic, const std::vector<messaging::Message>& messages) {
    const auto admin = administrator();
    amqp_tx_select(admin->get(), channel);
    std::size_t count = 0;
    for (const messaging::Message& message : messages) {
        std::vector<amqp_table_entry_t> headers;
        headers.reserve(message.headers.size());
        for (const Header& header : message.headers) headers.push_back(rabbitmq::text_entry(header.name, header.value));
        amqp_basic_properties_t properties{};
        properties._flags = AMQP_BASIC_DELIVERY_MODE_FLAG | AMQP_BASIC_HEADERS_FLAG;
        if (!message.id.empty()) properties._flags |= AMQP_BASIC_MESSAGE_ID_FLAG;
        properties.delivery_mode = AMQP_DELIVERY_PERSISTENT;
        properties.message_id = bytes_of(message.id);
        properties.headers = {static_cast<int>(headers.size()), headers.data()};
        const int status = amqp_basic_publish(admin->get(), channel, bytes_of(topic), bytes_of("order.paid"), 0, 0,
                                              &properties, bytes_of(message.body));
        admin->check(status, "publish").value();
        if (++count % 1000 != 0 && count != messages.size()) continue;
        amqp_tx_commit(admin->get(), channel);
        admin->check("commit").value();
    }
}

std::size_t RabbitMqBroker::backlog(const Route& route) { return administrator()->ensure_queue(route.group).value(); }

void RabbitMqBroker::restart() {
    server_.kill();
    server_.start();
}

RabbitMqBroker& rabbitmq_broker() {
    static RabbitMqBroker one;
    return one;
}

Broker& broker() { return rabbitmq_broker(); }

Result<messaging::Consumer> subscribe(const Engine& engine, const Route& route, Policy policy,
                                      messaging::MessageHandler handler) {
    return rabbitmq::consumer(engine, {.queue = route.group, .broker = "test"}, std::move(policy), std::move(handler));
}

}  // namespace nebis::test
