// SPDX-License-Identifier: Apache-2.0
#include "consumers.hpp"
#include "messaging/rabbitmq_broker.hpp"

namespace nebis::bench {
namespace {

/// Has the adapter's prefetch, and acknowledges as many messages at once.
double plain_consumer(const test::Route& route, std::size_t count) {
    const messaging::Settings defaults;
    const auto connection = test::rabbitmq_broker().administrator();
    auto* const state = connection->get();
    amqp_basic_qos(state, rabbitmq::channel, 0, static_cast<std::uint16_t>(defaults.prefetch), 0);
    amqp_basic_consume(state, rabbitmq::channel, rabbitmq::bytes_of(route.group), amqp_empty_bytes, 0, 0, 0,
                       amqp_empty_table);
    std::chrono::steady_clock::time_point start;
    for (std::size_t seen = 1; seen <= count; ++seen) {
        amqp_maybe_release_buffers(state);
        amqp_envelope_t envelope{};
        timeval longest{60, 0};
        connection->check(amqp_consume_message(state, &envelope, &longest, 0), "consume").value();
        if (seen == 1) start = std::chrono::steady_clock::now();
        if (seen % defaults.batch_size == 0 || seen == count)
            amqp_basic_ack(state, rabbitmq::channel, envelope.delivery_tag, 1);
        amqp_destroy_envelope(&envelope);
    }
    return per_second(count, start);
}

}  // namespace
}  // namespace nebis::bench

int main(int argc, char** argv) {
    return nebis::bench::measure(argc, argv, nebis::bench::consumer_adapter("RabbitMQ", nebis::bench::plain_consumer));
}
