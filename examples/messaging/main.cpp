// SPDX-License-Identifier: Apache-2.0
// Adds a customer's points once for each order, however often the order's message arrives.
// usage: example_messaging rabbitmq|kafka|rocketmq [parked]
#include <nebis/kafka.hpp>
#include <nebis/nebis.hpp>
#include <nebis/rabbitmq.hpp>
#include <nebis/rocketmq.hpp>

#include <iostream>
#include <map>
#include <string>
#include <vector>

namespace {

// [handler]
void add_points(const nebis::messaging::Message& message) {
    const auto points = message.text("/points");
    if (!points) throw nebis::Rejected("the order has no points");
    std::cout << "added " << *points << " points" << std::endl;
}
// [/handler]

nebis::messaging::Consumer on_rabbitmq(const nebis::Engine& engine) {
    // [rabbitmq]
    auto consumer = nebis::rabbitmq::consumer(engine, {.queue = "points"}, {.operation = "addPoints"}, add_points);
    // [/rabbitmq]
    return consumer.value();
}

nebis::messaging::Consumer on_kafka(const nebis::Engine& engine) {
    auto consumer =
        nebis::kafka::consumer(engine, {.topic = "orders", .group = "points"}, {.operation = "addPoints"}, add_points);
    return consumer.value();
}

nebis::messaging::Consumer on_rocketmq(const nebis::Engine& engine) {
    auto consumer = nebis::rocketmq::consumer(engine, {.topic = "orders", .group = "points", .tags = "paid"},
                                              {.operation = "addPoints"}, add_points);
    return consumer.value();
}

void review(const nebis::messaging::Consumer& consumer) {
    const auto show = [](const nebis::messaging::Message& message) {
        std::cout << message.header("nebis-reason") << ": " << message.body << '\n';
    };
    consumer.list_parked(show).value();
    const auto report = consumer.resend_parked().value();
    std::cout << report.finished << " finished, " << report.kept << " still parked\n";
}

}  // namespace

int main(int argc, char** argv) try {
    const std::vector<std::string> words(argv + 1, argv + argc);
    const std::map<std::string, decltype(&on_kafka)> brokers{
        {"rabbitmq", on_rabbitmq}, {"kafka", on_kafka}, {"rocketmq", on_rocketmq}};
    if (words.empty() || !brokers.contains(words[0])) {
        std::cerr << "usage: example_messaging rabbitmq|kafka|rocketmq [parked]\n";
        return 2;
    }
    const auto engine = nebis::Engine::open("nebis.yaml").value();
    const auto consumer = brokers.at(words[0])(engine);
    if (words.back() == "parked")
        review(consumer);
    else
        consumer.run().value();
} catch (const std::exception& failure) {
    std::cerr << failure.what() << '\n';
    return 1;
}
