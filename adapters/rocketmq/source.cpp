// SPDX-License-Identifier: Apache-2.0
#include "base/ascii.hpp"
#include "dead_letters.hpp"
#include "messages.hpp"
#include "nebis/messaging_source.hpp"
#include "nebis/rocketmq.hpp"
#include "receivers.hpp"

#include <algorithm>
#include <atomic>
#include <map>

namespace nebis::rocketmq {
namespace {

using messaging::Delivery;

/// Renewals and acknowledgements are sent from one thread. An acknowledgement that raced a renewal would carry the old
/// handle, which the broker accepts and ignores.
///
/// A message that must wait is held and renewed, not given back, so that no delivery attempt is used up.
class GroupSource final : public messaging::Source {
public:
    GroupSource(messaging::Settings settings, Subscription subscription, std::shared_ptr<std::atomic<bool>> started)
        : settings_(std::move(settings)), subscription_(std::move(subscription)), started_(std::move(started)) {}

    ~GroupSource() override {
        for (const wire::Message& message : receivers_.stop()) held_[++last_tag_] = {receipt_of(message), {}};
        // After a failure the others reappear when their invisibility ends.
        for (const auto& [tag, held] : held_)
            if (auto given = client_.give_back(held.receipt); !given && given.error().code() != "handle-expired") break;
    }

    Result<void> connect() override {
        auto brokers = client_.connect();
        if (!brokers) return std::move(brokers).error();
        if (auto connected = dead_letters_.connect(); !connected) return connected;
        if (!*started_)
            if (auto started = dead_letters_.start_group(); !started) return started;
        *started_ = true;
        receivers_.add(*brokers);
        return {};
    }

    Result<void> poll(messaging::Inbox& inbox, milliseconds wait) override {
        auto [messages, errors] = receivers_.take(inbox.room(), wait);
        for (wire::Message& message : messages) {
            held_[++last_tag_] = {receipt_of(message), next_renewal()};
            inbox.add({message_of(message, subscription_.topic), last_tag_,
                       std::make_shared<wire::Message>(std::move(message))});
        }
        // One broker may fail while the others serve. The heartbeat shows whether the proxy still knows this client.
        for (const Error& error : errors) {
            if (error.code() == "disconnected" || error.kind() == ErrorKind::misconfigured) return error;
            inbox.report(error);
            next_heartbeat_ = {};
        }
        if (auto renewed = renew(inbox); !renewed) return renewed;
        return keep_alive(inbox);
    }

    void wake() noexcept override { receivers_.wake(); }

    Result<void> acknowledge(std::span<const Delivery* const> deliveries) override {
        std::vector<Receipt> receipts;
        for (const Delivery* delivery : deliveries)
            if (auto node = held_.extract(delivery->tag)) receipts.push_back(std::move(node.mapped().receipt));
        return client_.acknowledge(receipts);
    }

    Result<void> park(const Delivery& delivery, const std::vector<Header>& added) override {
        if (!held_.contains(delivery.tag)) return {};  // its next delivery is parked
        return dead_letters_.append(*static_cast<const wire::Message*>(delivery.native.get()), added);
    }

    Result<void> review_parked(const std::function<bool(const messaging::Message&)>& remove) override {
        return dead_letters_.review(remove);
    }

private:
    using Clock = std::chrono::steady_clock;

    struct Held {
        Receipt receipt;
        Clock::time_point renew_at;
    };

    Clock::time_point next_renewal() const { return Clock::now() + subscription_.invisibility / 3; }

    Result<void> renew(messaging::Inbox& inbox) {
        const auto now = Clock::now();
        for (auto one = held_.begin(); one != held_.end();) {
            Held& held = one->second;
            Result<void> renewed;
            if (held.renew_at <= now) {
                held.renew_at = next_renewal();
                renewed = client_.renew(held.receipt, subscription_.invisibility);
            }
            if (!renewed && renewed.error().code() != "handle-expired") return renewed;
            if (!renewed) inbox.report(renewed.error());  // another consumer gets the message, and the engine decides
            one = renewed ? std::next(one) : held_.erase(one);
        }
        return {};
    }

    Result<void> keep_alive(messaging::Inbox& inbox) {
        if (Clock::now() < next_heartbeat_) return {};
        next_heartbeat_ = Clock::now() + std::chrono::seconds(10);
        if (auto alive = client_.heartbeat(); !alive) return alive;
        if (const auto brokers = client_.brokers())
            receivers_.add(*brokers);
        else
            inbox.report(brokers.error());
        return {};
    }

    const messaging::Settings settings_;
    const Subscription subscription_;
    std::shared_ptr<std::atomic<bool>> started_;  ///< an earlier connection has started the dead-letter group
    Client client_{settings_, subscription_.topic, subscription_.group, subscription_.tags};
    DeadLetters dead_letters_{settings_, subscription_};
    Receivers receivers_{client_, settings_, subscription_.invisibility};
    std::map<std::uint64_t, Held> held_;
    std::uint64_t last_tag_ = 0;
    Clock::time_point next_heartbeat_ = Clock::now() + std::chrono::seconds(10);
};

Result<void> check_settings(const messaging::Settings& settings, const Subscription& subscription) {
    const auto invalid = [](const std::string& why, std::string hint = {}) {
        return Error(ErrorKind::misconfigured, "RocketMQ: " + why, {}, std::move(hint));
    };
    const auto fits = [](char c) {
        return base::is_alpha(c) || base::is_digit(c) || c == '_' || c == '-' || c == '%' || c == '|';
    };
    for (const std::string& name : {subscription.topic, subscription.group, subscription.dead_letter})
        if (name.empty() || !std::all_of(name.begin(), name.end(), fits))
            return invalid("'" + name + "' is not the name of a topic or group",
                           "use the characters A-Z a-z 0-9 _ - % |");
    if (subscription.dead_letter == subscription.topic || subscription.dead_letter == subscription.group)
        return invalid("dead_letter must differ from the topic and the group");
    // gRPC aborts the process on metadata that is not printable.
    if (!base::is_printable(settings.user)) return settings.error_at("user", "must be printable ASCII");
    if (!base::is_printable(settings.virtual_host)) return settings.error_at("virtual-host", "must be printable ASCII");
    if (!settings.properties.empty()) return settings.error_at("properties", "is only for Kafka", "remove it");
    if (!settings.mechanism.empty()) return settings.error_at("mechanism", "RocketMQ has only one", "remove it");
    return {};
}

}  // namespace

Result<messaging::Consumer> consumer(const Engine& engine, Subscription subscription, Policy policy,
                                     messaging::MessageHandler handler) {
    const auto settings = messaging::settings_of(engine, subscription.broker);
    if (!settings) return settings.error();
    if (subscription.dead_letter.empty()) subscription.dead_letter = "dead-letter-" + subscription.group;
    if (base::trim(subscription.tags).empty()) subscription.tags = "*";
    if (auto valid = check_settings(*settings, subscription); !valid) return std::move(valid).error();
    auto processor =
        messaging::Processor::make(engine, subscription.group, std::move(policy), std::move(handler), settings->retry,
                                   settings->virtual_host.empty() ? "/" : settings->virtual_host);
    if (!processor) return std::move(processor).error();
    auto started = std::make_shared<std::atomic<bool>>(false);
    return messaging::Consumer(*std::move(processor), *settings, subscription.dead_letter,
                               [settings = *settings, subscription, started] {
                                   return std::make_unique<GroupSource>(settings, subscription, started);
                               });
}

}  // namespace nebis::rocketmq
