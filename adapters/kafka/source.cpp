// SPDX-License-Identifier: Apache-2.0
#include "base/ascii.hpp"
#include "dead_letters.hpp"
#include "nebis/detail/defaults.hpp"
#include "nebis/messaging_source.hpp"

#include <algorithm>
#include <condition_variable>
#include <map>
#include <mutex>
#include <set>

namespace nebis::kafka {
namespace {

using messaging::Delivery;

/// Each partition is read from its own queue, so that one whose first message must wait does not fill the prefetch.
/// A delivery's tag is its offset, and its order group is its partition plus 1.
class TopicSource final : public messaging::Source {
public:
    TopicSource(messaging::Settings settings, Subscription subscription)
        : settings_(std::move(settings)), subscription_(std::move(subscription)) {}

    ~TopicSource() override {
        inbox_ = nullptr;
        const bool orderly = events_ && reachable_ && commit_and_wait();
        while (!partitions_.empty()) forget(partitions_.begin()->first);
        if (events_) rd_kafka_queue_cb_event_enable(events_.get(), nullptr, nullptr);
        events_.reset();
        if (orderly) rd_kafka_consumer_close(client_.get());
        client_.close();
    }

    Result<void> connect() override {
        client_.on_rebalance = [this](auto code, auto* list) { rebalance(code, *list); };
        client_.on_error = [this](auto code, const char* detail) { failed("connect", code, detail); };
        client_.on_commit = [this](auto code) {
            if (code == 0) return;
            for (auto& [number, partition] : partitions_) partition.committed = -1;  // so that it is sent again
            if (code != RD_KAFKA_RESP_ERR_REBALANCE_IN_PROGRESS) failed("commit offsets", code, nullptr);
        };
        auto opened = client_.open(RD_KAFKA_CONSUMER, {{"group.id", subscription_.group},
                                                       {"enable.auto.commit", "false"},
                                                       {"enable.auto.offset.store", "false"},
                                                       {"enable.partition.eof", "false"}});
        if (!opened) return opened;
        if (auto found = client_.partitions(subscription_.topic); !found) return std::move(found).error();
        if (auto found = dead_letters_.ensure_topic(client_); !found) return std::move(found).error();
        const Offsets topics(rd_kafka_topic_partition_list_new(1));
        rd_kafka_topic_partition_list_add(topics.get(), subscription_.topic.c_str(), RD_KAFKA_PARTITION_UA);
        if (const auto code = rd_kafka_subscribe(client_.get(), topics.get()); code != 0)
            return client_.error("subscribe", code);
        events_ = watched(rd_kafka_queue_get_consumer(client_.get()));
        reachable_ = true;
        return {};
    }

    Result<void> poll(messaging::Inbox& inbox, std::chrono::milliseconds wait) override {
        inbox_ = &inbox;
        // This also runs the callbacks, and keeps the consumer in its group.
        for (Fetched event; event.reset(rd_kafka_consumer_poll(client_.get(), 0)), event;) accept(*event);
        if (broken_) return *broken_;
        if (Clock::now() >= next_upkeep_) upkeep();
        if (fetch() > 0) return {};
        std::unique_lock lock(wake_mutex_);
        wake_.wait_for(lock, wait, [this] { return std::exchange(woken_, false); });
        return {};
    }

    void wake() noexcept override {
        const std::lock_guard lock(wake_mutex_);
        woken_ = true;
        wake_.notify_one();
    }

    Result<void> acknowledge(std::span<const Delivery* const> deliveries) override {
        for (const Delivery* delivery : deliveries) {
            auto& open = partitions_.at(static_cast<int>(delivery->message.order_group - 1)).open;
            open.erase(open.find(static_cast<std::int64_t>(delivery->tag)));
        }
        return {};
    }

    Result<void> park(const Delivery& delivery, const std::vector<Header>& added) override {
        return dead_letters_.append(delivery.message, added);
    }

    Result<void> review_parked(const std::function<bool(const messaging::Message&)>& remove) override {
        return dead_letters_.review(remove);
    }

private:
    using Clock = std::chrono::steady_clock;

    struct Partition {
        Queue queue;
        std::multiset<std::int64_t> open = {};  ///< received and not finished; offsets repeat after a truncation
        std::int64_t next = -1;                 ///< one past the last offset received
        std::int64_t committed = -1;
        std::size_t received = 0;
    };

    static std::uint64_t order_group(int partition) { return static_cast<std::uint64_t>(partition) + 1; }

    Queue watched(rd_kafka_queue_t* queue) {
        rd_kafka_queue_cb_event_enable(
            queue, [](rd_kafka_t*, void* self) { static_cast<TopicSource*>(self)->wake(); }, this);
        return Queue(queue);
    }

    /// A partition holds no more messages than are still free, which leaves room for the others.
    std::size_t fetch() {
        std::size_t taken = 0;
        auto at = partitions_.upper_bound(last_served_);
        for (std::size_t i = 0; i < partitions_.size() && inbox_->room() > 0; ++i, ++at) {
            if (at == partitions_.end()) at = partitions_.begin();
            while (inbox_->room() > (partitions_.size() == 1 ? 0 : at->second.open.size())) {
                const Fetched record(rd_kafka_consume_queue(at->second.queue.get(), 0));
                if (!record) break;
                accept(*record);
                last_served_ = at->first;
                ++taken;
            }
        }
        return taken;
    }

    void accept(const rd_kafka_message_t& record) {
        if (record.err != 0) return failed("consume", record.err, rd_kafka_message_errstr(&record));
        const auto partition = partitions_.find(record.partition);
        if (partition == partitions_.end()) return;
        partition->second.open.insert(record.offset);
        partition->second.next = record.offset + 1;
        Delivery delivery{message_of(record, subscription_.topic), static_cast<std::uint64_t>(record.offset)};
        delivery.message.order_group = order_group(record.partition);
        // Kafka does not say so. The previous owner held at most this many of the partition's records.
        delivery.message.redelivered = partition->second.received++ < settings_.prefetch;
        inbox_->add(std::move(delivery));
    }

    void failed(const char* doing, rd_kafka_resp_err_t code, const char* detail) {
        if (!inbox_) return;
        Error error = client_.error(doing, code, detail);
        if (code == RD_KAFKA_RESP_ERR__ALL_BROKERS_DOWN) inbox_->set_connected(reachable_ = false);
        if (code == RD_KAFKA_RESP_ERR__FATAL || code == RD_KAFKA_RESP_ERR_GROUP_AUTHORIZATION_FAILED)
            broken_ = std::move(error);
        else
            inbox_->report(error);
    }

    void rebalance(rd_kafka_resp_err_t code, rd_kafka_topic_partition_list_t& list) {
        rd_kafka_t* const handle = client_.get();
        const bool assigned = code == RD_KAFKA_RESP_ERR__ASSIGN_PARTITIONS;
        for (const auto& one : std::span(list.elems, static_cast<std::size_t>(list.cnt))) {
            forget(one.partition);
            if (!assigned || !inbox_) continue;
            Queue queue = watched(rd_kafka_queue_get_partition(handle, one.topic, one.partition));
            rd_kafka_queue_forward(queue.get(), nullptr);
            partitions_.emplace(one.partition, Partition{std::move(queue)});
        }
        if (std::string_view(rd_kafka_rebalance_protocol(handle)) != "COOPERATIVE") {
            code = rd_kafka_assign(handle, assigned ? &list : nullptr);
        } else {
            auto* error = (assigned ? rd_kafka_incremental_assign : rd_kafka_incremental_unassign)(handle, &list);
            code = rd_kafka_error_code(error);
            rd_kafka_error_destroy(error);
        }
        if (code != 0) broken_ = client_.error("change its partitions", code);
    }

    /// Commits nothing. The next owner reads from the last commit, and the engine recognises what is done.
    void forget(int number) {
        const auto partition = partitions_.find(number);
        if (partition == partitions_.end()) return;
        rd_kafka_queue_cb_event_enable(partition->second.queue.get(), nullptr, nullptr);
        partitions_.erase(partition);
        if (inbox_) inbox_->revoke(order_group(number));
    }

    /// Returns the end of each partition's finished prefix, if that is not yet committed or `all` is set.
    Offsets finished_prefixes(bool all) {
        Offsets offsets(rd_kafka_topic_partition_list_new(0));
        for (auto& [number, partition] : partitions_) {
            const std::int64_t end = partition.open.empty() ? partition.next : *partition.open.begin();
            if (end < 0 || (end == partition.committed && !all)) continue;
            rd_kafka_topic_partition_list_add(offsets.get(), subscription_.topic.c_str(), number)->offset = end;
            partition.committed = end;
        }
        return offsets;
    }

    bool commit_and_wait() {
        const Offsets offsets = finished_prefixes(true);
        return offsets->cnt == 0 || client_.commit(offsets);
    }

    void upkeep() {
        if (!reachable_) {
            // librdkafka reconnects by itself, but does not report it.
            const rd_kafka_metadata_t* metadata = nullptr;
            reachable_ = rd_kafka_metadata(client_.get(), 0, nullptr, &metadata, client_.timeout() / 4) == 0;
            if (reachable_) rd_kafka_metadata_destroy(metadata);
            inbox_->set_connected(reachable_);
        } else if (const Offsets offsets = finished_prefixes(false); offsets->cnt > 0) {
            rd_kafka_commit(client_.get(), offsets.get(), 1);
        }
        next_upkeep_ = Clock::now() + std::chrono::milliseconds(200);
    }

    const messaging::Settings settings_;
    const Subscription subscription_;
    std::mutex wake_mutex_;
    std::condition_variable wake_;
    bool woken_ = false;
    Client client_{settings_};
    DeadLetters dead_letters_{settings_, subscription_};
    Queue events_;
    std::map<int, Partition> partitions_;
    int last_served_ = -1;
    messaging::Inbox* inbox_ = nullptr;  ///< null before the first poll, and while closing
    std::optional<Error> broken_;
    bool reachable_ = false;
    Clock::time_point next_upkeep_;
};

bool fits_topic_name(char c) { return base::is_alpha(c) || base::is_digit(c) || c == '.' || c == '_' || c == '-'; }

Result<void> check_settings(const messaging::Settings& settings, const Subscription& subscription) {
    for (const std::string& name : {subscription.topic, subscription.dead_letter})
        if (name.empty() || name.size() > 249 || !std::all_of(name.begin(), name.end(), fits_topic_name))
            return Error(ErrorKind::misconfigured, "Kafka: '" + name + "' is not the name of a topic", {},
                         "use 1 to 249 characters from A-Z a-z 0-9 . _ -; a pattern is not supported");
    if (subscription.dead_letter == subscription.topic)
        return Error(ErrorKind::misconfigured, "Kafka: the dead-letter topic is the topic that is consumed");
    if (!settings.virtual_host.empty()) return settings.error_at("virtual-host", "Kafka has none", "remove it");
    for (const auto& [name, value] : settings.properties) {
        const bool automatic = name == "enable.auto.commit" || name == "enable.auto.offset.store";
        if (automatic && value != "false")
            return settings.error_at("properties", name + " would commit unfinished messages", "remove it");
        if (name == "group.id" && value != subscription.group)
            return settings.error_at("properties", "group.id differs from the consumer's group", "remove it");
    }
    if (auto conf = configure(settings, {}); !conf) return std::move(conf).error();
    return {};
}

}  // namespace

Result<messaging::Consumer> consumer(const Engine& engine, Subscription subscription, Policy policy,
                                     messaging::MessageHandler handler) {
    const auto settings = messaging::settings_of(engine, subscription.broker);
    if (!settings) return settings.error();
    if (std::string& name = subscription.dead_letter; name.empty()) {
        name = subscription.topic + "." + subscription.group + nebis::detail::default_dead_letter_suffix;
        std::replace_if(name.begin(), name.end(), std::not_fn(fits_topic_name), '_');
    }
    if (auto valid = check_settings(*settings, subscription); !valid) return std::move(valid).error();
    auto processor =
        messaging::Processor::make(engine, subscription.group, std::move(policy), std::move(handler), settings->retry);
    if (!processor) return std::move(processor).error();
    return messaging::Consumer(
        *std::move(processor), *settings, subscription.dead_letter,
        [settings = *settings, subscription] { return std::make_unique<TopicSource>(settings, subscription); });
}

}  // namespace nebis::kafka
