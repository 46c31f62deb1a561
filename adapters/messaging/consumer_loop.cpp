// SPDX-License-Identifier: Apache-2.0
#include "consumer_loop.hpp"

#include "held_messages.hpp"
#include "outage_detector.hpp"
#include "telemetry/consumer_metrics.hpp"
#include "telemetry/log_limit.hpp"
#include "telemetry/telemetry.hpp"
#include "upkeep.hpp"

#include <algorithm>
#include <condition_variable>
#include <mutex>
#include <random>
#include <thread>

namespace nebis::messaging {
namespace {

class ConsumerLoop final : public Inbox {
public:
    ConsumerLoop(Consumer::State& consumer, const std::function<bool()>& stopping)
        : consumer_(consumer),
          settings_(consumer.settings),
          stopping_(stopping),
          metrics_(telemetry::consumer_metrics(consumer.processor.engine(), consumer.processor.operation().name())) {}

    ~ConsumerLoop() override {
        {
            const std::lock_guard lock(mutex_);
            draining_ = true;
        }
        work_.notify_all();
        for (std::thread& worker : workers_) worker.join();
        show_paused(false);
        disconnect();
        upkeep_.reset();
    }

    Result<void> run() {
        for (std::size_t i = 0; i < settings_.threads; ++i) workers_.emplace_back([this] { work(); });
        upkeep_.emplace(
            consumer_, [this](const Try& parked) { return process_parked(parked); }, stopping_);
        bool first = true;
        for (std::uint32_t failures = 0; !stopping_(); ++failures) {
            auto source = consumer_.make_source();
            Result<void> result = source->connect();
            if (result) {
                first = false;
                const auto since = Clock::now();
                result = serve(std::move(source));
                disconnect();
                if (result) break;
                if (Clock::now() - since > settings_.retry.max_delay) failures = 0;
            } else if (first && result.error().kind() == ErrorKind::misconfigured) {
                return result;
            }
            source.reset();
            report(result.error());
            back_off(failures);
        }
        return {};
    }

    std::size_t room() const override { return room_ - std::min(room_, arrived_.size()); }
    void add(Delivery delivery) override {
        if (delivery.near_delivery_limit) {
            metrics_.messages[telemetry::MessageAction::parked].add();
            log({.level = telemetry::Level::warn,
                 .message = "a message is parked before the broker's delivery limit drops it",
                 .key_hash = record_id_of(current_trace_id(consumer_.processor, delivery.message)),
                 .detail = delivery.message.position,
                 .hint = "find out why consumers restart or time out, and resend it; see docs/messages.md"});
        }
        arrived_.push_back(std::move(delivery));
    }

    void revoke(std::uint64_t order_group) override {
        std::erase_if(arrived_, [&](const Delivery& one) { return one.message.order_group == order_group; });
        const std::lock_guard lock(mutex_);
        held_.revoke(order_group);
    }

    void report(const Error& error) override {
        metrics_.broker_errors.add();
        const std::string detail = error.detail().empty() ? error.message() : error.message() + ": " + error.detail();
        log({.level = telemetry::Level::warn,
             .message = "a call to the broker failed, and will be repeated",
             .error_kind = to_string(error.kind()),
             .detail = detail,
             .hint = error.hint()});
    }

    void set_connected(bool connected) override {
        if (std::exchange(connected_, connected) == connected) return;
        consumer_.connections += connected ? 1 : -1;
        metrics_.connected.add(connected ? 1 : -1);
        if (connected) log({.message = "the consumer is connected"});
    }

private:
    using Clock = HeldMessages::Clock;
    using Stage = HeldMessages::Stage;

    /// How soon the loop notices a stop, and a parking that is due again.
    static constexpr std::chrono::milliseconds tick{100};
    /// Batches are sized to take about this long, which bounds the time that a claim waits for its handler.
    static constexpr std::chrono::duration<double> batch_time{1.0};

    void log(telemetry::Event event) {
        event.operation = consumer_.processor.operation().name();
        event.store = settings_.name;
        if (log_limit_.admit(event)) telemetry::log_of(consumer_.processor.engine()).log.write(event);
    }

    /// The delay is random, so that the consumers of a restarted broker do not return all at once.
    void back_off(std::uint32_t failures) {
        const auto longest = settings_.retry.delay(failures);
        const auto until = Clock::now() + longest * std::uniform_real_distribution(0.5, 1.0)(random_);
        while (!stopping_() && Clock::now() < until) std::this_thread::sleep_for(std::min(tick, longest));
    }

    /// Returns an error if the connection failed, and nothing after a drain.
    Result<void> serve(std::unique_ptr<Source> source) {
        std::unique_lock lock(mutex_);
        source_ = std::move(source);
        lock.unlock();
        set_connected(true);
        for (;;) {
            const bool stop = stopping_();
            lock.lock();
            draining_ = draining_ || stop;
            const bool drained = draining_ && running_ == 0;
            const auto decided = held_.decided(Clock::now());
            const bool paused = outage_.paused();
            lock.unlock();
            show_paused(paused);
            if (auto sent = send(decided); !sent || drained) return sent;
            if (auto polled = source_->poll(*this, tick); !polled) return polled;
            if (arrived_.empty()) continue;
            lock.lock();
            for (Delivery& delivery : arrived_) held_.add(std::move(delivery));
            show_held();
            lock.unlock();
            arrived_.clear();
            work_.notify_all();
        }
    }

    /// Carries out the decisions. Only this thread changes an entry in the stage `decided`.
    Result<void> send(const HeldMessages::Entries& decided) {
        std::vector<const Delivery*> finished;
        std::vector<Stage> stages;
        // After one failure the other parkings wait too, so that their time limits do not add up.
        bool parking_works = true;
        for (const auto& entry : decided) {
            const Decision& decision = entry->decision;
            Stage stage = Stage::gone;
            if (decision.action == Action::retry_later) {
                if (!source_->put_back(entry->delivery, decision.delay)) stage = Stage::waiting;
            } else if (decision.action == Action::acknowledge || (parking_works = parking_works && park(*entry))) {
                finished.push_back(&entry->delivery);
            } else {
                stage = Stage::decided;
            }
            stages.push_back(stage);
        }
        upkeep_->write_parked();
        if (!finished.empty())
            if (auto acknowledged = source_->acknowledge(finished); !acknowledged) return acknowledged;
        const std::lock_guard lock(mutex_);
        for (std::size_t i = 0; i < decided.size(); ++i) {
            HeldMessages::Entry& entry = *decided[i];
            entry.stage = stages[i];
            if (entry.stage == Stage::gone) continue;
            entry.due = Clock::now() +
                        (entry.stage == Stage::waiting ? entry.decision.delay : settings_.retry.delay(entry.delays));
            ++entry.delays;
            entry.failures += entry.decision.failure ? 1 : 0;
        }
        if (!decided.empty()) {
            held_.sweep();
            work_.notify_all();
        }
        show_held();
        room_ = draining_ ? 0 : settings_.prefetch - std::min(settings_.prefetch, held_.size());
        return {};
    }

    bool park(const HeldMessages::Entry& entry) {
        const Message& message = entry.delivery.message;
        Decision decision = entry.decision;
        if (entry.delivery.near_delivery_limit) decision.trace_id = current_trace_id(consumer_.processor, message);
        std::vector<Header> headers = consumer_.processor.parked_headers(message, decision);
        const auto parked = source_->park(entry.delivery, headers);
        if (parked)
            upkeep_->add_parked(std::move(headers), decision);
        else
            report(parked.error());
        return parked.has_value();
    }

    void disconnect() {
        set_connected(false);
        arrived_.clear();
        std::unique_lock lock(mutex_);
        held_.clear();
        show_held();
        const std::unique_ptr<Source> closing = std::move(source_);
        lock.unlock();  // closing may take long
    }

    void show_held() {
        const auto held = static_cast<std::int64_t>(held_.size());
        metrics_.held.add(held - std::exchange(shown_held_, held));
    }

    void show_paused(bool paused) {
        if (std::exchange(shown_paused_, paused) == paused) return;
        consumer_.paused_loops += paused ? 1 : -1;
        metrics_.paused.add(paused ? 1 : -1);
        if (paused)
            log({.level = telemetry::Level::warn,
                 .message = "the consumer is paused, because its handler keeps failing",
                 .hint = "check what the handler calls; the consumer resumes when a message succeeds"});
        else if (!draining_)
            log({.message = "the consumer has resumed"});
    }

    void work() {
        const bool batches = settings_.claim_batches || options_.claim_in_sequence ||
                             consumer_.processor.operation().mode() == Mode::atomic;
        const double max_limit = batches ? static_cast<double>(settings_.batch_size) : 1.0;
        std::size_t limit = 1;
        std::unique_lock lock(mutex_);
        while (!draining_ && !stopping_()) {
            if (running_ + (parked_waits_ ? 1 : 0) >= settings_.threads) {
                work_.wait(lock);
                continue;
            }
            const auto start = Clock::now();
            auto next = start + std::chrono::hours(1);
            const bool probe = outage_.paused();
            // A share of what is there, so that the other threads get some.
            const std::size_t share = (held_.size() + settings_.threads - 1) / settings_.threads;
            const auto batch = probe ? take_probe(start, next) : held_.take_batch(std::min(limit, share), start, next);
            if (batch.empty()) {
                work_.wait_until(lock, next);
                continue;
            }
            const std::uint64_t period = outage_.period();
            ++running_;
            lock.unlock();
            std::vector<Decision> decisions = process(batch, probe, period);
            const double fitting = static_cast<double>(batch.size()) * (batch_time / (Clock::now() - start));
            limit = std::min(static_cast<std::size_t>(std::clamp(fitting, 1.0, max_limit)), 2 * limit);
            // A message that is claimed and released costs its record an attempt.
            if (std::ranges::count(decisions, "order", &Decision::reason) > 0) limit = 1;
            lock.lock();
            --running_;
            if (parked_waits_) work_.notify_all();
            if (probe) probing_ = false;
            for (std::size_t i = 0; i < batch.size(); ++i) watch_for_outage(*batch[i], decisions[i]);
            held_.decide(batch, std::move(decisions));
            if (source_) source_->wake();
        }
    }

    /// It takes a worker's turn, so that no more handlers run at once than `threads`.
    Decision process_parked(const Try& parked) {
        std::unique_lock lock(mutex_);
        parked_waits_ = true;
        work_.wait(lock, [this] { return running_ < settings_.threads; });
        parked_waits_ = false;
        ++running_;
        lock.unlock();
        Decision decision{.reason = "unavailable"};
        try {
            if (!stopping_()) decision = consumer_.processor.process(std::span(&parked, 1)).front();
        } catch (const std::bad_alloc&) {  // the message stays parked
        }
        lock.lock();
        --running_;
        work_.notify_all();
        return decision;
    }

    HeldMessages::Entries take_probe(Clock::time_point now, Clock::time_point& next) {
        if (probing_) return {};
        if (now < outage_.next_try()) {
            next = outage_.next_try();
            return {};
        }
        auto probe = held_.take_probe(now, next);
        probing_ = !probe.empty();
        return probe;
    }

    void watch_for_outage(HeldMessages::Entry& entry, const Decision& decision) {
        if (decision.handler == HandlerResult::succeeded) outage_.succeeded();
        if (decision.handler != HandlerResult::failed) return;
        if (!decision.failure) ++entry.excused_failures;
        // One message that keeps failing in a quiet queue must not delay those that arrive next.
        const bool repeated = std::exchange(entry.failed_in_period, outage_.period()) == outage_.period();
        if (!repeated || outage_.paused() || held_.blocks_all_others(entry)) outage_.failed(Clock::now());
    }

    std::vector<Decision> process(const HeldMessages::Entries& batch, bool probe, std::uint64_t period) const {
        try {
            std::vector<Try> tries;
            tries.reserve(batch.size());
            for (const auto& entry : batch)
                tries.push_back({.message = &entry->delivery.message,
                                 .delays = entry->delays,
                                 .failures = entry->failures,
                                 .excused_failures = entry->excused_failures,
                                 .excused = probe || entry->failed_in_period == period});
            return consumer_.processor.process(tries, options_);
        } catch (const std::bad_alloc&) {
            return {batch.size(), Decision{.reason = "unavailable", .delay = settings_.retry.max_delay}};
        }
    }

    Consumer::State& consumer_;
    const Settings& settings_;
    const std::function<bool()>& stopping_;
    telemetry::ConsumerMetrics& metrics_;
    const BatchOptions options_{.claim_together = true,  // `work` chooses the size of a batch
                                .detects_outages = true,
                                .stopping = stopping_,
                                // Several threads share their commits with each other.
                                .claim_in_sequence = !settings_.claim_batches && settings_.threads == 1};

    // Only for the thread that talks to the broker.
    telemetry::LogLimit log_limit_;
    std::minstd_rand random_{std::random_device{}()};
    std::vector<Delivery> arrived_;
    std::size_t room_ = 0;
    bool connected_ = false;
    bool shown_paused_ = false;
    std::vector<std::thread> workers_;
    std::optional<Upkeep> upkeep_;

    std::mutex mutex_;
    std::condition_variable work_;
    std::unique_ptr<Source> source_;  ///< the mutex guards the pointer, so that workers can call `wake`
    HeldMessages held_;
    OutageDetector outage_{settings_.retry};
    bool probing_ = false;
    bool parked_waits_ = false;
    std::int64_t shown_held_ = 0;
    std::size_t running_ = 0;
    bool draining_ = false;
};

}  // namespace

Result<void> consume(Consumer::State& consumer, const std::function<bool()>& stopping) {
    return ConsumerLoop(consumer, stopping).run();
}

}  // namespace nebis::messaging
