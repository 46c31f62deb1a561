// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/backlog.hpp"
#include "nebis/lease_advice.hpp"

#include <chrono>
#include <cstdint>
#include <string>
#include <vector>

/// The figures of a whole fleet, as `Admin` returns them. Each instance counts in memory and writes summaries to the
/// store.
namespace nebis {

/// Requests by their answer.
struct RequestCounts {
    std::uint64_t fresh = 0;
    std::uint64_t replays = 0;  ///< includes duplicates of a finished request that were refused
    std::uint64_t in_progress = 0;
    std::uint64_t mismatches = 0;
    std::uint64_t unknown = 0;  ///< attempts that ended without a known outcome, and their duplicates
    std::uint64_t other = 0;    ///< refused, unavailable or unprotected

    std::uint64_t requests() const noexcept { return fresh + replays + in_progress + mismatches + unknown + other; }
    std::uint64_t duplicates() const noexcept { return replays + in_progress + mismatches; }
    double duplicate_rate() const noexcept {
        return requests() == 0 ? 0 : static_cast<double>(duplicates()) / static_cast<double>(requests());
    }
    RequestCounts& operator+=(const RequestCounts& more) noexcept;
    friend bool operator==(const RequestCounts&, const RequestCounts&) = default;
};

/// The duplicate rate of the last 15 minutes is far from that of the day before.
struct Anomaly {
    enum class Kind : std::uint8_t { jumped, vanished };
    Kind kind = Kind::jumped;
    std::string operation;
    double rate = 0, usual_rate = 0;
};

struct Stats {
    struct Point {
        StoreMillis time = 0;  ///< the start of the step
        RequestCounts counts;
    };
    struct OperationCounts {
        std::string operation;
        RequestCounts counts;
    };
    /// These counts are estimates if an instance sees more than 1,000 duplicates a second, or many different keys.
    struct Caller {
        std::string operation;  ///< empty if the duplicates are those of several operations
        std::string caller;
        std::uint64_t duplicates = 0;
    };
    struct Key {
        std::string operation, caller, record_id;
        std::string key;  ///< empty if the search index does not have it
        std::uint64_t duplicates = 0;
    };

    /// Requests in observe mode. The other figures count them as what they would have been.
    struct Observed {
        std::string operation;
        std::string would;  ///< as in the label `would` of `nebis_observed_total`
        std::uint64_t requests = 0;
    };

    StoreMillis from = 0, to = 0;
    std::chrono::milliseconds step{};  ///< a minute, an hour or a day
    RequestCounts totals;
    std::vector<Point> series;                ///< one point for each step
    std::vector<OperationCounts> operations;  ///< most requests first
    std::vector<Caller> callers;              ///< the 20 with the most duplicates
    std::vector<Key> keys;                    ///< likewise
    std::vector<Anomaly> anomalies;
    bool truncated = false;  ///< there were too many summaries to read them all
    std::vector<Observed> observed = {};
};

/// An operation as the instance that last announced it has registered it.
struct OperationInfo {
    std::string name;
    std::string key_rule;  ///< in words
    std::string mode, enforcement, on_unknown;
    std::chrono::milliseconds retention{};
    bool has_resolver = false;
    std::vector<std::string> tables;  ///< "datasource/table"
    std::vector<std::string> warnings;
    LeaseAdvice lease;     ///< measured over the last 24 hours
    RequestCounts counts;  ///< likewise
    std::vector<std::string> steps = {};
};

struct FleetStatus {
    struct Backend {
        std::string name;  ///< "datasource/table", or that of a lock service
        std::string driver;
        bool is_lock = false;
        std::string error;  ///< empty if it is available
        std::chrono::microseconds latency{};
        bool needs_migration = false;
    };
    StoreMillis now = 0;
    std::vector<Backend> backends;
    std::vector<Backlog::Open> open;  ///< counted up to `BacklogCensus::most_rows` for each table
    /// Those of the PROCESSING records that can be settled, because their leases have ended.
    std::vector<Backlog::Open> abandoned = {};
    /// Requests with steps that wait for a retry. They are in neither of the lists above.
    std::vector<Backlog::Open> unfinished = {};
    /// Failed requests whose standing effects nobody has acknowledged. They are in none of the lists above.
    std::vector<Backlog::Open> standing = {};
    /// Those of the UNKNOWN records in `open` that hold their keys. A retry of any other runs.
    std::vector<Backlog::Open> held = {};
    /// All that is unknown, abandoned, unfinished or standing. A request and its steps count once, for its operation.
    std::vector<Backlog::Open> problems = {};
};

}  // namespace nebis
