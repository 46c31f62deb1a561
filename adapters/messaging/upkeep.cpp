// SPDX-License-Identifier: Apache-2.0
#include "upkeep.hpp"

#include "parked/review.hpp"
#include "telemetry/telemetry.hpp"

#include <algorithm>

namespace nebis::messaging {
namespace {

/// A round takes a second by default. Operators' requests are read in each one.
constexpr std::uint64_t rounds_per_save = 5;
constexpr std::uint64_t rounds_per_settled_check = 5;
/// The next review lists those above this number.
constexpr std::size_t max_unlisted = 10'000;

}  // namespace

Upkeep::Upkeep(Consumer::State& consumer, std::function<Decision(const Try&)> process, std::function<bool()> stopping)
    : consumer_(consumer),
      process_(std::move(process)),
      stopping_(std::move(stopping)),
      index_(index_of(consumer)),
      interval_(std::clamp<std::int64_t>(2 * consumer.settings.retry.min_delay.count(), 50, 1'000)),
      thread_([this] { run(); }) {}

Upkeep::~Upkeep() {
    {
        const std::lock_guard lock(mutex_);
        ended_ = true;
    }
    wake_.notify_all();
    thread_.join();
}

void Upkeep::add_parked(std::vector<Header> headers, const Decision& decision) {
    if (consumer_.dead_letter.empty()) return;
    const admin::ParkedEntry entry = entry_of(index_, {.headers = std::move(headers)}, decision.trace_id);
    const std::lock_guard lock(mutex_);
    if (unlisted_.entries.size() < max_unlisted) unlisted_.entries[admin::parked_name(entry.message)] = entry;
}

void Upkeep::write_parked() {
    if (const std::lock_guard lock(mutex_); listing_fails_) return;
    std::ignore = write_unlisted(std::chrono::seconds(1));
}

Result<void> Upkeep::write_unlisted(std::chrono::milliseconds limit) {
    std::unique_lock lock(mutex_);
    if (unlisted_.entries.empty()) return {};
    admin::ParkedIndex::Changes changes = std::exchange(unlisted_, {});
    lock.unlock();
    auto written = index_.write(changes, limit);
    lock.lock();
    listing_fails_ = !written;
    unlisted_.entries.merge(changes.entries);
    while (unlisted_.entries.size() > max_unlisted) unlisted_.entries.erase(unlisted_.entries.begin());
    return written;
}

bool Upkeep::sleep(std::chrono::milliseconds time) {
    std::unique_lock lock(mutex_);
    return !wake_.wait_for(lock, time, [this] { return ended_; });
}

void Upkeep::run() {
    const RetryRules delays{.min_delay = interval_,
                            .max_delay = std::max(interval_, consumer_.settings.retry.max_delay)};
    std::uint32_t failures = 0;
    bool running = true;
    for (std::uint64_t number = 1; running; ++number) {
        running = sleep(delays.delay(failures));
        Result<void> result;
        try {
            result = running ? round(number) : save();
        } catch (const std::exception& failure) {  // such as a lack of memory or threads
            result = Error(ErrorKind::unavailable, failure.what());
        }
        failures = result ? 0 : failures + 1;
        if (!result) report(result.error());
    }
}

Result<void> Upkeep::save() {
    if (auto saved = consumer_.processor.save_offsets(); !saved) return saved;
    return write_unlisted(std::chrono::seconds(5));
}

Result<void> Upkeep::round(std::uint64_t number) {
    if (number % rounds_per_save == 0)
        if (auto saved = save(); !saved) return saved;
    if (consumer_.dead_letter.empty() || consumer_.connections == 0 || stopping_()) return {};
    const auto needed = needs_review(number);
    if (!needed) return needed.error();
    return *needed ? review() : Result<void>();
}

Result<bool> Upkeep::needs_review(std::uint64_t number) {
    const auto requested = index_.has_requests();
    if (!requested) return requested.error();
    if (*requested) return true;
    const bool starts_minute = number % static_cast<std::uint64_t>(std::chrono::minutes(1) / interval_) == 0;
    if (starts_minute) {
        const auto reviewed = index_.was_reviewed();
        if (!reviewed) return reviewed.error();
        if (!*reviewed) return true;
    }
    if (number % rounds_per_settled_check != 0) return false;
    return index_.has_settled(settled_cursor_);
}

/// Notes have no compare-and-set, so a consumer writes its name, waits, and reads it back. If two still review at once,
/// the engine runs each message once, but Kafka may get a second parked copy.
Result<void> Upkeep::review() {
    auto reviewer = index_.reviewer();
    if (!reviewer) return reviewer.error();
    if (!reviewer->empty() && *reviewer != name_) return {};
    if (auto claimed = index_.set_reviewer(name_); !claimed) return claimed;
    sleep(interval_ / 2);
    if (reviewer = index_.reviewer(); !reviewer) return reviewer.error();
    if (*reviewer != name_) return {};

    const auto keep_alive = [this] {
        const auto renewed = index_.set_reviewer(name_);
        return renewed ? save() : renewed;
    };
    const auto reviewed = review_and_act(consumer_, index_, {process_, stopping_, keep_alive});
    const auto released = index_.set_reviewer({});
    return reviewed ? released : reviewed;
}

void Upkeep::report(const Error& error) {
    const bool missing = admin::ParkedIndex::is_missing(error);
    if (missing && std::exchange(reported_missing_tables_, true)) return;
    const std::string detail = error.detail().empty() ? error.message() : error.message() + ": " + error.detail();
    const telemetry::Event event{
        .level = telemetry::Level::warn,
        .message = missing ? "without admin tables, a rewind is not detected and `nebis parked` does not work"
                           : "the consumer could not save its offsets or check its parked messages",
        .operation = consumer_.processor.operation().name(),
        .error_kind = to_string(error.kind()),
        .detail = detail,
        .hint = error.hint()};
    telemetry::log_of(consumer_.processor.engine()).log.write(event);
}

}  // namespace nebis::messaging
