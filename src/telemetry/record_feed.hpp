// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "telemetry/instruments.hpp"

#include <atomic>
#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <mutex>
#include <string>
#include <string_view>
#include <vector>

namespace nebis::telemetry {

/// A bounded buffer that passes facts about records from requests to the reporter, which writes them to the store. It
/// drops what does not fit. **Threads**: safe.
class RecordFeed {
public:
    /// The values by which an operator can search for a record.
    struct Names {
        std::string_view trace_id, key, request_id;
        std::int64_t retention_millis = 0;
        std::string_view fields = {};  ///< the business fields, as a record's line of details has them
    };
    /// What one `witness` knows about an UNKNOWN record.
    struct Unknown {
        std::string trace_id, key = {};
        std::uint64_t version = 0;
        const char* witness = "";  ///< "attempt", "duplicate" or "recovery"
        std::string kind = {}, exception_type = {}, detail = {}, request_id = {}, method = {}, path = {};
    };

    /// `skipped` counts the new records that the search index will lack.
    explicit RecordFeed(WideCounter& skipped) noexcept : skipped_(skipped) {}

    /// The feed accepts nothing before this call.
    void enable(bool names, bool unknowns) noexcept;
    bool wants_unknowns() const noexcept { return unknowns_on_.load(std::memory_order_relaxed); }

    /// Duplicates may fill only half of the buffer, so that a flood of them leaves room for new records.
    void add(const Names& names, bool duplicate) noexcept {
        if (!names_on_.load(std::memory_order_relaxed)) return;
        if (bytes_.load(std::memory_order_relaxed) < (duplicate ? max_bytes / 2 : max_bytes)) return append(names);
        if (!duplicate) skipped_.add();
    }
    void add(Unknown unknown);

    /// Returns the oldest names, in the form that `unpack` reads; empty if there are none.
    std::string take_names();
    static std::vector<Names> unpack(std::string_view packed);
    bool has_names() const noexcept { return bytes_.load(std::memory_order_relaxed) > 0; }
    bool has_full_batch();
    std::vector<Unknown> take_unknowns();

    /// Sleeps until `latest`, or until `earliest` if there is an unknown outcome. Returns false after `stop`.
    bool wait(std::chrono::steady_clock::time_point earliest, std::chrono::steady_clock::time_point latest);
    void stop();

private:
    static constexpr std::size_t max_bytes = 4 << 20;

    void append(const Names& names) noexcept;

    WideCounter& skipped_;
    std::atomic<bool> names_on_{false}, unknowns_on_{false};
    std::atomic<std::size_t> bytes_{0};
    std::mutex mutex_;
    std::condition_variable changed_;
    std::vector<std::string> batches_;
    std::size_t in_last_batch_ = 0;
    std::vector<Unknown> unknowns_;
    bool stopped_ = false;
};

}  // namespace nebis::telemetry
