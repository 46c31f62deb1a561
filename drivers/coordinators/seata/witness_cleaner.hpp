// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "seata/witness_tables.hpp"

#include <condition_variable>
#include <deque>
#include <mutex>
#include <thread>

namespace nebis::coordinators::seata {

/// Deletes witnesses in batches, on a thread that starts with the first one. **Threads**: safe.
class WitnessCleaner {
public:
    WitnessCleaner(const WitnessTables& tables, std::chrono::milliseconds delay) : tables_(tables), delay_(delay) {}
    /// Deletes the remaining witnesses without their delay, unless a database fails.
    ~WitnessCleaner();
    WitnessCleaner(const WitnessCleaner&) = delete;
    WitnessCleaner& operator=(const WitnessCleaner&) = delete;

    /// Deletes this witness after the delay. If too many are waiting, it stays in its table.
    void schedule(std::string_view xid);

private:
    struct Entry {
        std::string xid;
        Deadline due;
    };

    void run();

    const WitnessTables& tables_;
    const std::chrono::milliseconds delay_;
    std::mutex mutex_;
    std::condition_variable stop_requested_;
    std::deque<Entry> waiting_;
    bool stopping_ = false;
    std::thread thread_;
};

}  // namespace nebis::coordinators::seata
