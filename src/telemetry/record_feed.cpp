// SPDX-License-Identifier: Apache-2.0
#include "telemetry/record_feed.hpp"

#include <cstring>
#include <new>
#include <utility>

namespace nebis::telemetry {
namespace {

constexpr std::size_t names_in_batch = 500;
constexpr std::size_t max_unknowns = 1'000;

/// Precedes the texts of one `Names` in a batch.
struct PackedHead {
    std::int64_t retention_millis;
    std::uint16_t trace_id, key, request_id, fields;
};

}  // namespace

void RecordFeed::enable(bool names, bool unknowns) noexcept {
    names_on_.store(names, std::memory_order_relaxed);
    unknowns_on_.store(unknowns, std::memory_order_relaxed);
}

void RecordFeed::append(const Names& names) noexcept {
    constexpr std::size_t max_key = 1'024;
    const std::string_view key = names.key.size() <= max_key ? names.key : std::string_view();
    const PackedHead head{names.retention_millis, static_cast<std::uint16_t>(names.trace_id.size()),
                          static_cast<std::uint16_t>(key.size()), static_cast<std::uint16_t>(names.request_id.size()),
                          static_cast<std::uint16_t>(names.fields.size())};
    const std::size_t size = sizeof head + head.trace_id + head.key + head.request_id + head.fields;
    const std::lock_guard lock(mutex_);
    try {
        if (batches_.empty() || in_last_batch_ == names_in_batch) {
            batches_.emplace_back();
            in_last_batch_ = 0;
        }
        std::string& batch = batches_.back();
        if (batch.size() + size > batch.capacity()) batch.reserve(2 * batch.size() + 32 * size);
        batch.append(reinterpret_cast<const char*>(&head), sizeof head)
            .append(names.trace_id)
            .append(key)
            .append(names.request_id)
            .append(names.fields);
    } catch (const std::bad_alloc&) {
        return skipped_.add();
    }
    ++in_last_batch_;
    bytes_.store(bytes_.load(std::memory_order_relaxed) + size, std::memory_order_relaxed);
}

std::string RecordFeed::take_names() {
    const std::lock_guard lock(mutex_);
    if (batches_.empty()) return {};
    std::string batch = std::move(batches_.front());
    batches_.erase(batches_.begin());
    bytes_.store(bytes_.load(std::memory_order_relaxed) - batch.size(), std::memory_order_relaxed);
    return batch;
}

bool RecordFeed::has_full_batch() {
    const std::lock_guard lock(mutex_);
    return batches_.size() > 1;
}

std::vector<RecordFeed::Names> RecordFeed::unpack(std::string_view packed) {
    const auto take = [&](std::size_t size) { return std::exchange(packed, packed.substr(size)).substr(0, size); };
    std::vector<Names> all;
    while (!packed.empty()) {
        PackedHead head{};
        std::memcpy(&head, take(sizeof head).data(), sizeof head);
        all.push_back(
            {take(head.trace_id), take(head.key), take(head.request_id), head.retention_millis, take(head.fields)});
    }
    return all;
}

void RecordFeed::add(Unknown unknown) {
    const bool duplicate = std::string_view(unknown.witness) == "duplicate";
    const std::lock_guard lock(mutex_);
    if (!wants_unknowns() || unknowns_.size() >= (duplicate ? max_unknowns / 2 : max_unknowns)) return;
    unknowns_.push_back(std::move(unknown));
    changed_.notify_all();
}

std::vector<RecordFeed::Unknown> RecordFeed::take_unknowns() {
    const std::lock_guard lock(mutex_);
    return std::exchange(unknowns_, {});
}

bool RecordFeed::wait(std::chrono::steady_clock::time_point earliest, std::chrono::steady_clock::time_point latest) {
    std::unique_lock lock(mutex_);
    changed_.wait_until(lock, std::min(earliest, latest), [&] { return stopped_; });
    changed_.wait_until(lock, latest, [&] { return stopped_ || !unknowns_.empty(); });
    return !stopped_;
}

void RecordFeed::stop() {
    const std::lock_guard lock(mutex_);
    stopped_ = true;
    changed_.notify_all();
}

}  // namespace nebis::telemetry
