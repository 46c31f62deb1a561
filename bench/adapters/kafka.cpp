// SPDX-License-Identifier: Apache-2.0
#include "consumers.hpp"
#include "messaging/kafka_broker.hpp"

namespace nebis::bench {
namespace {

/// librdkafka's own loop, with automatic commits.
double plain_consumer(const test::Route& route, std::size_t count) {
    const messaging::Settings settings{.servers = {test::kafka_broker().server().address()}};
    kafka::Client client(settings);
    client.open(RD_KAFKA_CONSUMER, {{"group.id", route.group}, {"queued.max.messages.kbytes", "65536"}}).value();
    const kafka::Offsets topics(rd_kafka_topic_partition_list_new(1));
    rd_kafka_topic_partition_list_add(topics.get(), route.topic.c_str(), RD_KAFKA_PARTITION_UA);
    rd_kafka_subscribe(client.get(), topics.get());
    std::chrono::steady_clock::time_point start;
    for (std::size_t seen = 0; seen < count; ++seen) {
        const kafka::Fetched record(rd_kafka_consumer_poll(client.get(), 60'000));
        if (!record || record->err != 0) throw std::runtime_error("the plain consumer got no message");
        if (seen == 0) start = std::chrono::steady_clock::now();
    }
    const double rate = per_second(count, start);
    rd_kafka_consumer_close(client.get());
    return rate;
}

}  // namespace
}  // namespace nebis::bench

int main(int argc, char** argv) {
    return nebis::bench::measure(argc, argv, nebis::bench::consumer_adapter("Kafka", nebis::bench::plain_consumer));
}
