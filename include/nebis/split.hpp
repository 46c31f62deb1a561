// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/error.hpp"
#include "nebis/standard.hpp"
#include "nebis/store.hpp"

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

/// Doubles the shards of an operation while its instances keep running. This is what `nebis split` runs.
///
/// An operation with n `shards` stores each record in the table number `shard_hash(trace_id) % n`. When the list `[a,
/// b]` is doubled to `[a, b, A, B]`, each key of `a` belongs to `a` or to `A`, so each old table gives about half of
/// its keys to one new table. The database records which share each table holds, and an instance with a conflicting
/// list is refused.
namespace nebis {

struct Drivers;      // extend.hpp
struct OpenOptions;  // engine.hpp

/// A share of the keys: those with `shard_hash(trace_id) % of == number`.
struct Share {
    std::uint32_t number = 0;
    std::uint32_t of = 1;
    friend bool operator==(const Share&, const Share&) = default;
};
std::string to_string(const Share& share);  ///< "2 of 8", counted from 0

/// The first four bytes of SHA-256 as a big-endian number, which databases can compute too.
std::uint32_t shard_hash(std::string_view trace_id);
inline bool holds(const Share& share, std::string_view trace_id) {
    return share.of == 1 || shard_hash(trace_id) % share.of == share.number;
}

/// The error code (kind `overloaded`, not applied) of a write whose key has moved out of this table.
inline constexpr const char* shard_moved = "shard-moved";
/// The error code of a write whose key has not yet moved into this table.
inline constexpr const char* shard_closed = "shard-closed";

/// The columns that show whether two copies of a row are equal.
struct RowMark {
    std::string trace_id;
    std::uint64_t version = 0;
    std::int64_t status = 0;
    StoreMillis lease_expire_time = 0;
    StoreMillis expire_time = 0;
    StoreMillis update_time = 0;
    friend bool operator==(const RowMark&, const RowMark&) = default;
};

/// Notes that the row of a key was written or deleted.
struct ChangeNote {
    std::int64_t id = 0;
    std::string trace_id;
};

/// The operations that a split needs on one record table. It has its own connection, whose role must be allowed to
/// create triggers. A driver can optionally provide it through `Drivers::shard_tables`.
/// **Threads**: one at a time. **Time**: every call returns by its deadline.
class ShardTable {
public:
    virtual ~ShardTable() = default;

    /// Refuses all writes except this object's with `shard_closed`, until `open` is called.
    virtual Result<void> close(Deadline deadline) = 0;
    virtual Result<void> open(Deadline deadline) = 0;
    virtual Result<bool> closed(Deadline deadline) = 0;
    /// Refuses new attempts and take-overs for this share with `shard_moved`. Running attempts may finish. Returns when
    /// all earlier transactions have ended.
    virtual Result<void> move_out(const Share& share, Deadline deadline) = 0;
    /// Undoes `move_out`.
    virtual Result<void> take_back(const Share& share, Deadline deadline) = 0;

    /// Notes every change to a row of this share until `forget_changes`. Returns when all earlier transactions have
    /// ended. **Errors**: `overloaded` "split-elsewhere" if another split is running.
    virtual Result<void> note_changes(const Share& share, Deadline deadline) = 0;
    /// Stops noting changes, and allows the next split.
    virtual Result<void> forget_changes(Deadline deadline) = 0;
    /// Returns at most `limit` notes of committed changes. A key that changed twice has two notes.
    virtual Result<std::vector<ChangeNote>> changes(std::size_t limit, Deadline deadline) = 0;
    virtual Result<void> drop_changes(std::span<const ChangeNote> notes, Deadline deadline) = 0;
    /// Counts the attempts in progress in this share.
    virtual Result<std::size_t> attempts(const Share& share, Deadline deadline) = 0;

    /// Returns at most `limit` rows whose trace id is greater than `after`, in byte order.
    virtual Result<std::vector<RowMark>> marks(std::string_view after, std::size_t limit, Deadline deadline) = 0;
    /// Returns the rows that exist for these keys, in order.
    virtual Result<std::vector<RowMark>> marks_of(std::span<const std::string> keys, Deadline deadline) = 0;
    /// Inserts or replaces these rows in one commit.
    virtual Result<void> put(std::span<const Record> rows, Deadline deadline) = 0;
    virtual Result<void> drop(std::span<const std::string> keys, Deadline deadline) = 0;
    /// The highest version of any deleted row. `raise_version_floor` never lowers it.
    virtual Result<std::uint64_t> version_floor(Deadline deadline) = 0;
    virtual Result<void> raise_version_floor(std::uint64_t floor, Deadline deadline) = 0;
};

/// The result for one pair of tables.
struct SplitPair {
    std::string from;  ///< "primary/idempotent_record"
    std::string to;
    std::size_t rows = 0;                      ///< rows that were moved
    std::size_t behind_fence = 0;              ///< those of them that were copied while their keys were blocked
    std::chrono::milliseconds unavailable{0};  ///< how long the keys were blocked
    bool before = false;                       ///< an earlier run had already moved this pair
};

struct SplitOptions {
    std::size_t batch = 200;
    /// The longest time for which the keys of one pair are blocked. If running attempts take longer, the split restores
    /// that table and fails with `overloaded` "split-busy". Nothing is lost; run it again.
    std::chrono::milliseconds longest_fence{30'000};
    /// Receives progress messages on the calling thread.
    std::function<void(const std::string&)> progress = {};
};

/// Spreads an operation's records from the first half of its `shards` over all of them, one pair at a time. Every
/// instance must already have the whole list; it uses the first half until a key has moved. An interrupted split loses
/// nothing and can be run again. At the end, moved rows are deleted from the old tables. The triggers that keep
/// outdated instances out remain; see docs/operate/deploy.md.
/// **Errors**: `misconfigured` for a refusal, `overloaded` "split-busy", or the database's error.
Result<std::vector<SplitPair>> split(const std::string& file, const Drivers& drivers, const OpenOptions& options,
                                     const std::string& operation, const SplitOptions& how, Deadline deadline);

}  // namespace nebis
