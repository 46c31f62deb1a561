// SPDX-License-Identifier: Apache-2.0
#include "dead_letters.hpp"

#include "messages.hpp"

#include <future>

namespace nebis::rocketmq {
namespace {

/// The proxy raises it to its minimum.
constexpr milliseconds brief_poll{1};
/// Covers the handlers of one batch. After a crash, the messages of a review are hidden for this long.
constexpr std::chrono::minutes review_invisibility{5};
/// Above this, a review drops the bodies of kept messages and gives them back instead of writing them again.
constexpr std::size_t most_kept_bytes = std::size_t{64} << 20U;

/// The messages that a review has seen and that stay parked. They are hidden until it ends.
class Kept {
public:
    explicit Kept(const Client& client) : client_(client) {}

    void add(wire::Message message) {
        bytes_ += message.ByteSizeLong();
        if (bytes_ <= most_kept_bytes) return whole.push_back(std::move(message));
        receipts.push_back(receipt_of(message));
    }

    /// Also sends the heartbeat that a long review needs.
    Result<void> renew_if_due() {
        const auto now = std::chrono::steady_clock::now();
        if (now - renewed_ < std::chrono::minutes(1)) return {};
        renewed_ = now;
        for (wire::Message& message : whole) {
            Receipt receipt = receipt_of(message);
            if (auto renewed = client_.renew(receipt, review_invisibility); !renewed) return renewed;
            message.mutable_system()->set_receipt_handle(receipt.handle);
        }
        for (Receipt& receipt : receipts)
            if (auto renewed = client_.renew(receipt, review_invisibility); !renewed) return renewed;
        return client_.heartbeat();
    }

    std::vector<wire::Message> whole;
    std::vector<Receipt> receipts;

private:
    const Client& client_;
    std::size_t bytes_ = 0;
    std::chrono::steady_clock::time_point renewed_ = std::chrono::steady_clock::now();
};

}  // namespace

DeadLetters::DeadLetters(const messaging::Settings& settings, const Subscription& subscription)
    : subscription_(subscription), client_(settings, subscription.dead_letter, subscription.dead_letter) {}

Result<void> DeadLetters::connect() {
    auto brokers = client_.connect();
    if (!brokers) return std::move(brokers).error();
    brokers_ = *std::move(brokers);
    return {};
}

Result<void> DeadLetters::start_group() {
    std::vector<std::future<Result<void>>> polls;
    polls.reserve(brokers_.size());
    for (const std::string& broker : brokers_) {
        polls.push_back(std::async(std::launch::async, [this, &broker]() -> Result<void> {
            const auto messages = client_.receive(broker, 1, subscription_.invisibility, brief_poll);
            return messages ? keep(*messages) : messages.error();
        }));
    }
    for (auto& poll : polls)
        if (auto polled = poll.get(); !polled) return polled;
    return {};
}

Result<void> DeadLetters::append(const wire::Message& message, const std::vector<Header>& added) const {
    wire::SendRequest request;
    *request.add_messages() = dead_letter_of(message, added);
    auto sent = client_.send(request);
    if (sent || sent.error().code() != "too-large" || added.empty()) return sent;
    // The message's own properties leave no room. It is better parked without a reason than held for ever.
    *request.mutable_messages(0) = dead_letter_of(message, {});
    return client_.send(std::move(request));
}

Result<void> DeadLetters::keep(std::span<const wire::Message> messages) const {
    for (const wire::Message& message : messages) {
        const Receipt receipt = receipt_of(message);
        auto done = append(message, {});
        // Without the right to write, a review still works.
        done = done ? client_.acknowledge({&receipt, 1}) : client_.give_back(receipt);
        if (!done) return done;
    }
    return {};
}

Result<void> DeadLetters::review(const std::function<bool(const messaging::Message&)>& remove) {
    if (auto connected = connect(); !connected) return connected;
    Kept kept(client_);
    std::vector<wire::Message> batch;  // not yet shown
    const auto review_broker = [&](const std::string& broker) -> Result<void> {
        for (;;) {
            auto received = client_.receive(broker, Client::max_batch, review_invisibility, brief_poll);
            if (!received) return std::move(received).error();
            if (received->empty()) return {};
            for (batch.assign(received->rbegin(), received->rend()); !batch.empty(); batch.pop_back()) {
                if (auto renewed = kept.renew_if_due(); !renewed) return renewed;
                const Receipt receipt = receipt_of(batch.back());
                if (!remove(message_of(batch.back(), subscription_.topic)))
                    kept.add(std::move(batch.back()));
                else if (auto removed = client_.acknowledge({&receipt, 1}); !removed)
                    return removed;
            }
        }
    };
    const auto restore = [&]() -> Result<void> {
        for (const auto* messages : {&kept.whole, &batch})
            if (auto written = keep(*messages); !written) return written;
        for (const Receipt& receipt : kept.receipts)
            if (auto given = client_.give_back(receipt); !given) return given;
        return {};
    };
    Result<void> reviewed;
    try {
        for (const std::string& broker : brokers_)
            if (reviewed) reviewed = review_broker(broker);
    } catch (...) {  // from `remove`
        std::ignore = restore();
        throw;
    }
    const Result<void> restored = restore();
    return reviewed ? restored : reviewed;
}

}  // namespace nebis::rocketmq
