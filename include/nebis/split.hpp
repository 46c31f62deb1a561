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

/// Shards of one operation (S42), and the way from n of them to 2n while the fleet goes on. The program `nebis split`
/// is made of this.
///
/// An operation with the setting `shards: [a, b, …]` keeps the record of a key in the table that a hash of its trace id
/// names: number `hash % n`. With the list doubled, `[a, b, …, A, B, …]`, a key of `a` belongs to `a` or to `A`, and to
/// no other: each old table gives about half of its keys to one new table. Which share a table holds is kept in the
/// database beside it, and an instance whose list says otherwise isn't served.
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

/// The first four bytes of SHA-256 as a big-endian number: what databases can compute, too.
std::uint32_t shard_hash(std::string_view trace_id);
inline bool holds(const Share& share, std::string_view trace_id) {
    return share.of == 1 || shard_hash(trace_id) % share.of == share.number;
}

/// Code of the error (`overloaded`: surely not applied) of a write whose key has left this table.
inline constexpr const char* shard_moved = "shard-moved";
/// And of one whose key comes into this table, but isn't there yet.
inline constexpr const char* shard_closed = "shard-closed";

/// What tells whether two copies of a row are the same.
struct RowMark {
    std::string trace_id;
    std::uint64_t version = 0;
    std::int64_t status = 0;
    StoreMillis lease_expire_time = 0;
    StoreMillis expire_time = 0;
    StoreMillis update_time = 0;
    friend bool operator==(const RowMark&, const RowMark&) = default;
};

/// That the row of a key was written or deleted.
struct ChangeNote {
    std::int64_t id = 0;
    std::string trace_id;
};

/// A record table as a split sees it, on a connection of its own whose role may make triggers. Optional: a driver
/// offers it through `Drivers::shard_tables`. **Threads**: one at a time. **Time**: every call ends at its deadline.
class ShardTable {
public:
    virtual ~ShardTable() = default;

    /// Every write is refused (`shard_closed`), but for those of this object, until `open`.
    virtual Result<void> close(Deadline deadline) = 0;
    virtual Result<void> open(Deadline deadline) = 0;
    virtual Result<bool> closed(Deadline deadline) = 0;
    /// From the moment this returns no key of that share is begun or taken over here (`shard_moved`); attempts that are
    /// under way may finish. A transaction that had begun before is over.
    virtual Result<void> move_out(const Share& share, Deadline deadline) = 0;
    /// As if that had not been said.
    virtual Result<void> take_back(const Share& share, Deadline deadline) = 0;

    /// From the moment this returns every change of a row of that share is noted, until `forget_changes`; a transaction
    /// that had begun before is over. One split at a time does that. **Errors**: `overloaded` "split-elsewhere".
    virtual Result<void> note_changes(const Share& share, Deadline deadline) = 0;
    /// Notes that may be forgotten, and the next split may come.
    virtual Result<void> forget_changes(Deadline deadline) = 0;
    /// At most `limit` notes of what is committed. A key that changed twice has two.
    virtual Result<std::vector<ChangeNote>> changes(std::size_t limit, Deadline deadline) = 0;
    virtual Result<void> drop_changes(std::span<const ChangeNote> notes, Deadline deadline) = 0;
    /// How many keys of that share are in progress.
    virtual Result<std::size_t> attempts(const Share& share, Deadline deadline) = 0;

    /// At most `limit` rows whose trace id is greater than `after`, in the order of its bytes.
    virtual Result<std::vector<RowMark>> marks(std::string_view after, std::size_t limit, Deadline deadline) = 0;
    /// Of these keys, in order, those that are there.
    virtual Result<std::vector<RowMark>> marks_of(std::span<const std::string> keys, Deadline deadline) = 0;
    /// Writes these rows, whatever is there, in one commit.
    virtual Result<void> put(std::span<const Record> rows, Deadline deadline) = 0;
    virtual Result<void> drop(std::span<const std::string> keys, Deadline deadline) = 0;
    /// The greatest version among deleted rows. Raising it never lowers it.
    virtual Result<std::uint64_t> version_floor(Deadline deadline) = 0;
    virtual Result<void> raise_version_floor(std::uint64_t floor, Deadline deadline) = 0;
};

/// What became of one pair of tables.
struct SplitPair {
    std::string from;  ///< "primary/idempotent_record"
    std::string to;
    std::size_t rows = 0;                      ///< that changed tables
    std::size_t behind_fence = 0;              ///< of them, copied while their keys could not be begun
    std::chrono::milliseconds unavailable{0};  ///< how long that was
    bool before = false;                       ///< an earlier run had moved it
};

struct SplitOptions {
    std::size_t batch = 200;
    /// The longest that keys of one pair can't be begun. When attempts under way take longer, their table goes back to
    /// what it was, and the split ends with `overloaded` "split-busy": nothing is lost, run it again.
    std::chrono::milliseconds longest_fence{30'000};
    /// A sentence now and then, on the calling thread.
    std::function<void(const std::string&)> progress = {};
};

/// Brings an operation from the first half of its `shards` to all of them, one pair after the other. Every instance
/// must already have the whole list: it serves from the first half, and follows key by key when they have moved. Killed
/// or ended half-way it has lost nothing; run it again. Rows that aren't theirs any more are deleted from the old
/// tables at the end; the triggers that keep old instances out of them stay (see docs/operate/shards.md).
/// **Errors**: `misconfigured` where it refuses; "split-busy"; else what the databases say.
Result<std::vector<SplitPair>> split(const std::string& file, const Drivers& drivers, const OpenOptions& options,
                                     const std::string& operation, const SplitOptions& how, Deadline deadline);

}  // namespace nebis
