// SPDX-License-Identifier: Apache-2.0
#include "base/number.hpp"
#include "connection.hpp"
#include "messages.hpp"
#include "nebis/detail/defaults.hpp"
#include "nebis/messaging_source.hpp"
#include "nebis/rabbitmq.hpp"
#include "prefetch_window.hpp"

#include <poll.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <map>

namespace nebis::rabbitmq {
namespace {

using messaging::Delivery;
using messaging::Message;

/// RabbitMQ 4 drops a quorum queue's message after 20 deliveries by default. The rest are spare tries at parking it.
constexpr std::uint32_t max_deliveries = 16;

bool has_default_delivery_limit(const Connection& connection) {
    const auto* version = find_field(*amqp_get_server_properties(connection.get()), "version", AMQP_FIELD_KIND_UTF8);
    return !version || !view_of(version->value.bytes).starts_with("3.");
}

std::uint32_t delivery_count(const Message& message) {
    return base::parse_number<std::uint32_t>(message.header(delivery_count_header)).value_or(0);
}

class QueueSource final : public messaging::Source {
public:
    QueueSource(messaging::Settings settings, Subscription subscription, std::shared_ptr<PrefetchWindow> window)
        : settings_(std::move(settings)), subscription_(std::move(subscription)), window_(std::move(window)) {}
    ~QueueSource() override { ::close(wake_); }

    Result<void> connect() override {
        if (wake_ < 0) return Error(ErrorKind::unavailable, "RabbitMQ: the process has no file descriptor left");
        if (auto opened = open(consuming_, true); !opened) return opened;
        amqp_queue_declare(consuming_->get(), channel, bytes_of(subscription_.queue), 1, 0, 0, 0, amqp_empty_table);
        if (auto found = consuming_->check(consume_); !found) return found;
        if (auto ready = consuming_->ensure_queue(subscription_.dead_letter); !ready) return std::move(ready).error();
        return widen_prefetch();
    }

    /// The broker enforces the prefetch, so this takes whatever has arrived.
    Result<void> poll(messaging::Inbox& inbox, std::chrono::milliseconds wait) override {
        // Nothing sends this connection's heartbeats.
        if (publishing_ && Clock::now() - published_ > std::chrono::seconds(1)) publishing_.reset();
        if (auto widened = widen_prefetch(); !widened) return widened;
        const std::size_t before = unacknowledged_.size();
        if (auto read = receive(inbox); !read || unacknowledged_.size() > before) return read;
        std::array<pollfd, 2> events{{{amqp_get_sockfd(consuming_->get()), POLLIN, 0}, {wake_, POLLIN, 0}}};
        ::poll(events.data(), events.size(), static_cast<int>(wait.count()));
        eventfd_t wakes = 0;
        if (events[1].revents != 0) ::eventfd_read(wake_, &wakes);
        return {};
    }

    void wake() noexcept override { ::eventfd_write(wake_, 1); }

    /// One frame acknowledges all deliveries before the oldest that stays open.
    Result<void> acknowledge(std::span<const Delivery* const> deliveries) override {
        const auto now = Clock::now();
        for (const Delivery* delivery : deliveries)
            if (const auto node = unacknowledged_.extract(delivery->tag)) window_->acknowledged(now - node.mapped());
        std::uint64_t prefix = 0;
        int status = AMQP_STATUS_OK;
        for (const Delivery* delivery : deliveries) {
            if (unacknowledged_.empty() || delivery->tag < unacknowledged_.begin()->first)
                prefix = std::max(prefix, delivery->tag);
            else if (status == AMQP_STATUS_OK)
                status = amqp_basic_ack(consuming_->get(), channel, delivery->tag, 0);
        }
        if (prefix != 0 && status == AMQP_STATUS_OK) status = amqp_basic_ack(consuming_->get(), channel, prefix, 1);
        return consuming_->check(status, "acknowledge");
    }

    /// Uses a second connection, because the broker stops reading from one that publishes while it is short of space.
    Result<void> park(const Delivery& delivery, const std::vector<Header>& added) override {
        amqp_basic_properties_t properties = static_cast<amqp_envelope_t*>(delivery.native.get())->message.properties;
        std::vector<amqp_table_entry_t> headers{
            text_entry(exchange_header, delivery.message.parameter("exchange")),
            text_entry(routing_key_header, delivery.message.parameter("routing-key"))};
        for (const Header& header : added) headers.push_back(text_entry(header.name, header.value));
        // With these two properties the copy would expire, or be refused as another user's.
        if ((properties._flags & AMQP_BASIC_EXPIRATION_FLAG) != 0)
            headers.push_back(text_entry("nebis-expiration", view_of(properties.expiration)));
        if ((properties._flags & AMQP_BASIC_USER_ID_FLAG) != 0)
            headers.push_back(text_entry("nebis-user-id", view_of(properties.user_id)));
        for (amqp_table_entry_t entry : headers_of(properties)) {
            if (view_of(entry.key) == delivery_count_header) continue;
            if (view_of(entry.key) == "CC") entry.key = bytes_of("nebis-cc");  // it would route the copy to more queues
            const auto same = [&](const amqp_table_entry_t& own) { return view_of(own.key) == view_of(entry.key); };
            if (std::none_of(headers.begin(), headers.end(), same)) headers.push_back(entry);
        }
        properties._flags &= ~static_cast<amqp_flags_t>(AMQP_BASIC_EXPIRATION_FLAG | AMQP_BASIC_USER_ID_FLAG);
        properties._flags |= AMQP_BASIC_HEADERS_FLAG | AMQP_BASIC_DELIVERY_MODE_FLAG;
        properties.delivery_mode = AMQP_DELIVERY_PERSISTENT;
        properties.headers = {static_cast<int>(headers.size()), headers.data()};

        if (!publishing_) {
            if (auto opened = open(publishing_, true); !opened) return opened;
            if (auto ready = publishing_->ensure_queue(subscription_.dead_letter); !ready) {
                publishing_.reset();
                return std::move(ready).error();
            }
        }
        auto published = publishing_->publish(subscription_.dead_letter, properties, delivery.message.body);
        published_ = Clock::now();
        if (!published) publishing_.reset();
        return published;
    }

    /// A message that is kept stays unacknowledged, and returns to its place when the connection closes.
    Result<void> review_parked(const std::function<bool(const Message&)>& remove) override {
        if (auto opened = open(consuming_, false); !opened) return opened;
        const auto count = consuming_->ensure_queue(subscription_.dead_letter);
        if (!count) return count.error();
        const std::string doing = "read the queue '" + subscription_.dead_letter + "'";
        auto* const state = consuming_->get();
        for (std::uint32_t i = 0; i < *count; ++i) {
            amqp_maybe_release_buffers(state);
            const amqp_rpc_reply_t reply = amqp_basic_get(state, channel, bytes_of(subscription_.dead_letter), 0);
            if (auto got = consuming_->check(reply, doing); !got) return got;
            if (reply.reply.id != AMQP_BASIC_GET_OK_METHOD) break;
            const std::uint64_t tag = static_cast<const amqp_basic_get_ok_t*>(reply.reply.decoded)->delivery_tag;
            amqp_message_t received{};
            if (auto read = consuming_->check(amqp_read_message(state, channel, &received, 0), doing); !read)
                return read;
            const std::unique_ptr<amqp_message_t, decltype(&amqp_destroy_message)> owner(&received,
                                                                                         amqp_destroy_message);
            Message message = message_of(received, subscription_.queue, {}, {});
            message.position = message.header(messaging::position_header);
            if (!remove(message)) {
                // In a quorum queue each review counts as a delivery, so a new copy replaces one that was read often.
                if (delivery_count(message) < max_deliveries / 2) continue;
                if (auto copied = park_again(received); !copied) return copied;
            }
            if (auto removed = consuming_->check(amqp_basic_ack(state, channel, tag, 0), doing); !removed)
                return removed;
        }
        return {};
    }

private:
    using Clock = std::chrono::steady_clock;

    Result<void> open(std::unique_ptr<Connection>& connection, bool heartbeats) const {
        auto opened = Connection::open(settings_, heartbeats);
        if (!opened) return std::move(opened).error();
        connection = *std::move(opened);
        return {};
    }

    Result<void> park_again(const amqp_message_t& parked) {
        std::vector<amqp_table_entry_t> headers;
        for (const amqp_table_entry_t& entry : headers_of(parked.properties))
            if (view_of(entry.key) != delivery_count_header) headers.push_back(entry);
        amqp_basic_properties_t properties = parked.properties;
        properties.headers = {static_cast<int>(headers.size()), headers.data()};
        if (!publishing_)
            if (auto opened = open(publishing_, false); !opened) return opened;
        return publishing_->publish(subscription_.dead_letter, properties, view_of(parked.body));
    }

    /// A subscription's prefetch cannot change, and cancelling it could delete the queue. So this adds another one.
    Result<void> widen_prefetch() {
        const std::size_t wanted = window_->size();
        if (wanted <= prefetch_) return {};
        amqp_basic_qos(consuming_->get(), channel, 0, static_cast<std::uint16_t>(wanted - prefetch_), 0);
        if (auto limited = consuming_->check("set the prefetch"); !limited) return limited;
        prefetch_ = wanted;
        amqp_basic_consume(consuming_->get(), channel, bytes_of(subscription_.queue), amqp_empty_bytes, 0, 0, 0,
                           amqp_empty_table);
        return consuming_->check(consume_);
    }

    /// The broker reports a time-out by closing the channel or by cancelling the subscription.
    Error interrupted(const amqp_method_t& method) {
        if (method.id != AMQP_CONNECTION_CLOSE_METHOD && !unacknowledged_.empty())
            window_->timed_out(unacknowledged_.size(), Clock::now() - unacknowledged_.begin()->second);
        return consuming_->unexpected(method, consume_);
    }

    bool is_near_delivery_limit(const Message& message) const {
        return message.redelivered && delivery_count(message) >= max_deliveries &&
               has_default_delivery_limit(*consuming_);
    }

    Result<void> receive(messaging::Inbox& inbox) {
        for (auto* const state = consuming_->get();;) {
            amqp_maybe_release_buffers(state);
            timeval shortest{0, 1};  // with zero, the library does not notice missing heartbeats
            amqp_envelope_t received{};
            const amqp_rpc_reply_t reply = amqp_consume_message(state, &received, &shortest, 0);
            const int status = reply.reply_type == AMQP_RESPONSE_LIBRARY_EXCEPTION ? reply.library_error : 0;
            if (status == AMQP_STATUS_TIMEOUT) return {};
            if (amqp_frame_t frame{}; status == AMQP_STATUS_UNEXPECTED_STATE &&
                                      amqp_simple_wait_frame_noblock(state, &frame, &shortest) == AMQP_STATUS_OK &&
                                      frame.frame_type == AMQP_FRAME_METHOD)
                return interrupted(frame.payload.method);
            if (auto read = consuming_->check(reply, consume_); !read) return read;
            const std::shared_ptr<amqp_envelope_t> envelope(new amqp_envelope_t(received), [](amqp_envelope_t* old) {
                amqp_destroy_envelope(old);
                delete old;
            });
            Message message = message_of(envelope->message, subscription_.queue, view_of(envelope->exchange),
                                         view_of(envelope->routing_key));
            amqp_bytes_free(std::exchange(envelope->message.body, amqp_empty_bytes));
            message.redelivered = envelope->redelivered != 0;
            message.position = subscription_.queue;
            unacknowledged_.emplace_hint(unacknowledged_.end(), envelope->delivery_tag, Clock::now());
            const bool near_limit = is_near_delivery_limit(message);
            inbox.add({std::move(message), envelope->delivery_tag, envelope, near_limit});
        }
    }

    const messaging::Settings settings_;
    const Subscription subscription_;
    const std::shared_ptr<PrefetchWindow> window_;
    std::size_t prefetch_ = 0;  ///< of all subscriptions on this connection
    const std::string consume_ = "consume from the queue '" + subscription_.queue + "'";
    const int wake_ = ::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    std::unique_ptr<Connection> consuming_;
    std::unique_ptr<Connection> publishing_;
    Clock::time_point published_;
    std::map<std::uint64_t, Clock::time_point> unacknowledged_;  ///< the time of arrival, by tag
};

Result<void> check_settings(const messaging::Settings& settings, const Subscription& subscription) {
    if (subscription.queue.size() > 255 || subscription.dead_letter.size() > 255)
        return Error(ErrorKind::misconfigured, "RabbitMQ: a queue's name has at most 255 bytes");
    if (subscription.dead_letter == subscription.queue)
        return Error(ErrorKind::misconfigured, "RabbitMQ: the dead-letter queue is the queue that is consumed");
    if (!settings.properties.empty()) return settings.error_at("properties", "is only for Kafka", "remove it");
    if (settings.mechanism == "external") {
        if (!settings.tls.cert_file.empty()) return {};
        return settings.error_at("mechanism", "`external` needs a client certificate", "set tls.cert-file");
    }
    if (!settings.mechanism.empty() && settings.mechanism != "plain")
        return settings.error_at("mechanism", "RabbitMQ has no '" + settings.mechanism + "'", "use plain or external");
    if (settings.user.empty()) return settings.error_at("user", "is not set", "set user and password");
    return {};
}

}  // namespace

Result<messaging::Consumer> consumer(const Engine& engine, Subscription subscription, Policy policy,
                                     messaging::MessageHandler handler) {
    const auto settings = messaging::settings_of(engine, subscription.broker);
    if (!settings) return settings.error();
    if (subscription.dead_letter.empty())
        subscription.dead_letter = subscription.queue + nebis::detail::default_dead_letter_suffix;
    if (auto valid = check_settings(*settings, subscription); !valid) return std::move(valid).error();
    auto processor =
        messaging::Processor::make(engine, subscription.queue, std::move(policy), std::move(handler), settings->retry,
                                   settings->virtual_host.empty() ? "/" : settings->virtual_host);
    if (!processor) return std::move(processor).error();
    const auto window = std::make_shared<PrefetchWindow>(settings->threads, settings->prefetch);
    return messaging::Consumer(*std::move(processor), *settings, subscription.dead_letter,
                               [settings = *settings, subscription, window] {
                                   return std::make_unique<QueueSource>(settings, subscription, window);
                               });
}

}  // namespace nebis::rabbitmq
