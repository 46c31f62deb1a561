// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/admin_store.hpp"
#include "nebis/backlog.hpp"
#include "nebis/memory.hpp"
#include "protocol/record_rules.hpp"

#include <boost/unordered/unordered_flat_set.hpp>

#include <array>
#include <atomic>
#include <condition_variable>
#include <map>
#include <memory>
#include <mutex>
#include <set>
#include <string>

namespace nebis::memory {

/// The rows, sharded by the hash of their key. A shard's mutex makes each read-decide-write sequence atomic.
class Table {
public:
    explicit Table(std::function<StoreMillis()> clock) : clock_(std::move(clock)) {}

    Result<BeginOutcome> begin(const BeginRequest& request);
    Result<FinishOutcome> finish(const FinishRequest& request);
    Result<RenewOutcome> renew(const RenewRequest& request);
    Result<FindOutcome> find(const FindRequest& request);
    Result<std::vector<Record>> recover(const RecoverRequest& request);
    std::size_t clean(const CleanRequest& request);
    Backlog backlog();
    bool purge(std::string_view trace_id, std::uint64_t version);
    /// See `TransferSession::replace_record`. The row keeps its operation and instance.
    bool replace(const Record& seen, const Record& record);
    std::string key_rule(std::string_view operation, std::string_view digest, bool accept);
    std::optional<std::string> stored_key_rule(std::string_view operation);
    /// Reads every row, but locks one shard at a time.
    Result<std::vector<Record>> list(const RecordQuery& query, Deadline deadline);

    protocol::StoreTime now() const;
    bool wait_for_change(Deadline deadline);

private:
    /// The operation and instance that wrote a row. Rows share these, and they live as long as the table.
    struct Origin {
        std::string operation;
        std::string instance;
        auto operator<=>(const Origin&) const = default;
    };
    /// Fields that most rows do not use.
    struct Extras {
        std::string request_body;
        std::string outcome_ref;
    };
    struct Row {
        std::string trace_id;
        protocol::RowHead head;
        StoreMillis create_time = 0;
        const Origin* origin = nullptr;
        std::string response;  ///< encoded, so that it needs only one allocation; empty: none
        std::unique_ptr<Extras> extras;
    };
    /// A key with its hash. The set stores the hash too, so growing it does not touch the rows.
    struct Key {
        explicit Key(std::string_view key) : hash(std::hash<std::string_view>{}(key)), text(key) {}
        std::size_t hash;
        std::string_view text;
    };
    /// An element of the set. It is kept small, because cache misses dominate the cost in a large table.
    struct Place {
        std::size_t hash;
        std::unique_ptr<Row> row;
    };
    struct Hash {
        using is_avalanching = void;
        using is_transparent = void;
        std::size_t operator()(const Key& key) const noexcept { return key.hash; }
        std::size_t operator()(const Place& place) const noexcept { return place.hash; }
    };
    struct Equal {
        using is_transparent = void;
        bool operator()(const Place& a, const Place& b) const noexcept {
            return a.hash == b.hash && a.row->trace_id == b.row->trace_id;
        }
        bool operator()(const Key& a, const Place& b) const noexcept {
            return a.hash == b.hash && a.text == b.row->trace_id;
        }
        bool operator()(const Place& a, const Key& b) const noexcept { return (*this)(b, a); }
    };
    using Rows = boost::unordered_flat_set<Place, Hash, Equal>;
    struct alignas(64) Shard {
        std::mutex mutex;
        Rows rows;
        std::uint64_t version_floor = 0;  ///< the highest version ever deleted from this shard
        const Origin* last_origin = nullptr;
    };
    static constexpr std::size_t shard_count = 64;

    Shard& shard_of(const Key& key) noexcept;
    const Origin* origin_of(const BeginRequest& request, Shard& shard);
    static Record record_without_bodies(const Row& row, StoreMillis now);
    static Result<Record> record_of(const Row& row, StoreMillis now);
    static Row& insert(Shard& shard, const Key& key);
    static Rows::iterator erase(Shard& shard, Rows::iterator at);
    void changed();

    const std::function<StoreMillis()> clock_;
    std::array<Shard, shard_count> shards_;
    std::atomic<std::size_t> next_to_clean_{0};

    std::mutex origins_mutex_;
    std::set<Origin> origins_;

    std::mutex rules_mutex_;
    std::map<std::string, std::string, std::less<>> rules_;

    std::atomic<int> waiting_{0};
    std::atomic<std::uint64_t> changes_{0};
    std::uint64_t seen_ = 0;  ///< wait_for_change is called by one thread at a time
    std::mutex change_mutex_;
    std::condition_variable change_;
};

}  // namespace nebis::memory
