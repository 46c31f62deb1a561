// SPDX-License-Identifier: Apache-2.0
#include "messaging/rocketmq_broker.hpp"

#include "support/eventually.hpp"
#include "support/tcp_client.hpp"

#include <atomic>

namespace nebis::test {
namespace {

const char* kind_of(const std::string& name) { return name.starts_with("fifo") ? " FIFO" : " NORMAL"; }

/// A producer needs a group only to connect.
constexpr const char* producer_group = "producers";

}  // namespace

std::string RocketMqBroker::settings() {
    return "servers: ['" + server_.address() + "'], user: app, password: app-secret";
}

std::size_t RocketMqBroker::command(const std::string& line) const {
    TcpClient launcher(static_cast<std::uint16_t>(server_.port() + 10000));
    launcher.send(line + '\n');
    return std::stoul(launcher.receive(64));
}

void RocketMqBroker::create(const std::string& topic, const std::vector<std::string>& groups) {
    command("topic " + topic + kind_of(topic));
    command(std::string("group ") + producer_group + " NORMAL");
    for (const std::string& group : groups) {
        command("group " + group + kind_of(group));
        command("topic dead-letter-" + group + " NORMAL");
        command("group dead-letter-" + group + " NORMAL");
    }
}

rocketmq::Client RocketMqBroker::administrator(const Route& route) const {
    rocketmq::Client client({.servers = {server_.address()}, .user = "admin", .password = "admin-secret"}, route.topic,
                            route.group);
    eventually([&] { return client.connect().has_value(); });
    client.heartbeat().value();
    return client;
}

void RocketMqBroker::send(const std::string& topic, const std::vector<rocketmq::wire::Message>& messages) const {
    const auto client = administrator({topic, producer_group});
    // Small lists go one by one, to both brokers. A batch goes to one, and cannot be compressed or FIFO.
    const std::size_t batch = messages.size() > 50 ? 50 : 1;
    for (std::size_t first = 0; first < messages.size(); first += batch) {
        rocketmq::wire::SendRequest request;
        for (std::size_t i = first; i < std::min(first + batch, messages.size()); ++i)
            *request.add_messages() = messages[i];
        client.send(std::move(request)).value();
    }
}

void RocketMqBroker::publish(const std::string& topic, const std::vector<messaging::Message>& messages) {
    std::vector<rocketmq::wire::Message> converted;
    converted.reserve(messages.size());
    for (const messaging::Message& message : messages) converted.push_back(rocketmq_message(message));
    send(topic, converted);
}

std::size_t RocketMqBroker::backlog(const Route& route) {
    return command("backlog " + route.topic + ' ' + route.group);
}

void RocketMqBroker::restart() {
    server_.kill();
    server_.start();
}

RocketMqBroker& rocketmq_broker() {
    static RocketMqBroker one;
    return one;
}

rocketmq::wire::Message rocketmq_message(const messaging::Message& message) {
    static std::atomic<int> count = 0;
    rocketmq::wire::Message out;
    out.set_body(message.body);
    out.mutable_system()->set_message_id("M" + std::to_string(++count));
    if (!message.id.empty()) out.mutable_system()->add_keys(message.id);
    for (const auto& [name, value] : message.headers) (*out.mutable_properties())[name] = value;
    return out;
}

rocketmq::Subscription rocketmq_subscription(const Route& route) {
    return {.topic = route.topic, .group = route.group, .invisibility = std::chrono::seconds(10), .broker = "test"};
}

Broker& broker() { return rocketmq_broker(); }

Result<messaging::Consumer> subscribe(const Engine& engine, const Route& route, Policy policy,
                                      messaging::MessageHandler handler) {
    return rocketmq::consumer(engine, rocketmq_subscription(route), std::move(policy), std::move(handler));
}

}  // namespace nebis::test
