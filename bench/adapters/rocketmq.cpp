// SPDX-License-Identifier: Apache-2.0
#include "consumers.hpp"
#include "messaging/rocketmq_broker.hpp"

#include <atomic>
#include <mutex>

namespace nebis::bench {
namespace {

/// A simple consumer with one thread for each broker, which receives a batch and acknowledges it.
double plain_simple_consumer(const test::Route& route, std::size_t count) {
    using std::chrono::seconds;
    const auto client = test::rocketmq_broker().administrator(route);
    std::atomic<std::size_t> seen = 0;
    std::once_flag first;
    std::chrono::steady_clock::time_point start;
    double rate = 0;
    const auto deadline = std::chrono::steady_clock::now() + std::chrono::minutes(5);
    const auto consume = [&](const std::string& broker) {
        while (seen < count && std::chrono::steady_clock::now() < deadline) {
            const auto messages = client.receive(broker, rocketmq::Client::max_batch, seconds(30), seconds(1)).value();
            if (messages.empty()) continue;
            std::call_once(first, [&] { start = std::chrono::steady_clock::now(); });
            const std::size_t before = seen.fetch_add(messages.size());
            if (before < count && before + messages.size() >= count) rate = per_second(count, start);
            std::vector<rocketmq::Receipt> receipts;
            receipts.reserve(messages.size());
            for (const auto& message : messages) receipts.push_back(rocketmq::receipt_of(message));
            client.acknowledge(receipts).value();
        }
    };
    const auto brokers = client.brokers().value();
    std::vector<std::future<void>> consumers;
    consumers.reserve(brokers.size());
    for (const std::string& broker : brokers) consumers.push_back(std::async(std::launch::async, consume, broker));
    for (auto& consumer : consumers) consumer.get();
    if (seen < count) throw std::runtime_error("the plain consumer did not get all messages");
    return rate;
}

}  // namespace
}  // namespace nebis::bench

int main(int argc, char** argv) {
    using namespace nebis::bench;
    return measure(argc, argv, consumer_adapter("RocketMQ", plain_simple_consumer));
}
