// SPDX-License-Identifier: Apache-2.0
#include "seata/witness_cleaner.hpp"

namespace nebis::coordinators::seata {
namespace {

constexpr std::size_t max_waiting_witnesses = 200'000;
constexpr std::size_t witness_batch = 500;
constexpr std::chrono::seconds cleaning_interval{1};

}  // namespace

WitnessCleaner::~WitnessCleaner() {
    {
        const std::lock_guard lock(mutex_);
        stopping_ = true;
    }
    stop_requested_.notify_one();
    if (thread_.joinable()) thread_.join();
}

void WitnessCleaner::schedule(std::string_view xid) {
    const std::lock_guard lock(mutex_);
    if (waiting_.size() >= max_waiting_witnesses) return;
    waiting_.push_back({std::string(xid), std::chrono::steady_clock::now() + delay_});
    if (!thread_.joinable()) thread_ = std::thread([this] { run(); });
}

void WitnessCleaner::run() {
    std::unique_lock lock(mutex_);
    for (;;) {
        const bool last_round = stopping_;
        const Deadline now = last_round ? Deadline::max() : std::chrono::steady_clock::now();
        std::vector<std::string> batch;
        for (const Entry& entry : waiting_) {
            if (entry.due > now || batch.size() == witness_batch) break;
            batch.push_back(entry.xid);
        }
        lock.unlock();
        const bool removed = !batch.empty() && tables_.remove(batch).has_value();
        lock.lock();
        if (removed) waiting_.erase(waiting_.begin(), waiting_.begin() + std::ssize(batch));
        if (removed && batch.size() == witness_batch) continue;
        if (last_round) return;
        stop_requested_.wait_for(lock, cleaning_interval, [this] { return stopping_; });
    }
}

}  // namespace nebis::coordinators::seata
