// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/answer.hpp"
#include "nebis/error.hpp"
#include "nebis/standard.hpp"

#include <array>
#include <compare>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

/// The contract for store drivers. The store holds the records, and it alone decides which attempt may run. The suite
/// in nebis/conformance.hpp checks a driver against these rules.
namespace nebis {

/// The deadline of a call into a driver. A driver that cannot finish in time returns `unavailable` (certainly not
/// applied) or `maybe_applied`. It never blocks indefinitely.
using Deadline = std::chrono::steady_clock::time_point;

/// Milliseconds since the Unix epoch, UTC, by the *store's* clock. Only this clock decides leases and retention.
using StoreMillis = std::int64_t;

/// Column `status`. The numbers are stored and never change.
enum class RecordStatus : std::uint8_t { processing = 0, success = 1, fail = 2, rejected = 3, unknown = 4, marked = 5 };

std::string_view to_string(RecordStatus status) noexcept;
constexpr bool is_final(RecordStatus s) noexcept {
    return s == RecordStatus::success || s == RecordStatus::rejected || s == RecordStatus::fail ||
           s == RecordStatus::marked;
}
constexpr bool is_terminal(RecordStatus s) noexcept {
    return s == RecordStatus::success || s == RecordStatus::rejected;
}

/// 128 random bits, new for each attempt.
struct Owner {
    std::array<unsigned char, 16> bytes{};
    friend auto operator<=>(const Owner&, const Owner&) = default;
};

/// The hash of the canonical request, and the scheme that made it. Hashes of different schemes are never equal.
struct RequestHash {
    std::uint8_t scheme = 0;
    std::array<unsigned char, 32> digest{};
    friend auto operator<=>(const RequestHash&, const RequestHash&) = default;
};

/// One row of the record table.
struct Record {
    std::string trace_id;
    std::string operation;  ///< column `biz_type`
    RecordStatus status = RecordStatus::processing;
    std::uint64_t version = 0;  ///< fencing token
    Owner owner;
    std::uint32_t attempts = 1;
    RequestHash request_hash;
    StoreMillis lease_expire_time = 0;
    StoreMillis expire_time = 0;  ///< the end of the retention; renewals keep it ≥ lease_expire_time
    StoreMillis create_time = 0;
    StoreMillis update_time = 0;
    std::string instance;
    std::string request_body;          ///< a copy of the request; may be empty
    std::optional<Response> response;  ///< for SUCCESS and REJECTED
    std::string outcome_ref;           ///< `hooked`: the coordinator's transaction id
    StoreMillis now = 0;               ///< the store's clock when the row was read; not a column
    /// For resolvers and operators: the `Execution::provider_key` of an open record's attempt; not a column.
    std::string provider_key = {};
};

// ---- begin

struct FinishRequest;

/// Claims a key by inserting a PROCESSING or MARKED row. If the key already has a row:
///
/// - A final row past `expire_time` is replaced, whatever its request hash. The request counts as new.
/// - A row with the same request hash is taken over if it is FAIL; PROCESSING with an expired lease and
/// `take_over_lease` is set; or UNKNOWN and either `take_over_unknown` is set or `unknown_retention_millis` is positive
/// and has passed since `expire_time`.
///
/// An insert sets the version to the store's clock in µs. A take-over sets it to the greater of that and version + 1.
/// It also writes the new owner and lease, clears the response, and increments `attempts` (or resets it to 1 if the
/// request counts as new). Both set expire_time = now + retention.
struct BeginRequest {
    std::string_view trace_id;
    std::string_view operation;
    Owner owner;
    RequestHash request_hash;
    RecordStatus status = RecordStatus::processing;  ///< or `marked`; a MARKED row has no lease
    std::int64_t lease_millis = 0;
    std::int64_t retention_millis = 0;
    std::int64_t unknown_retention_millis = 0;  ///< 0: an UNKNOWN row stays until it is settled
    bool take_over_lease = false;
    bool take_over_unknown = false;
    /// If the row is PROCESSING with an expired lease and is not taken over, move it to UNKNOWN as recovery would, and
    /// report `unknown`.
    bool lapse = false;
    /// A request that arrives after this store time changes nothing; 0: no limit (tests only).
    StoreMillis not_after = 0;
    std::string_view instance;
    std::string_view request_snapshot;
    /// For a step: a finish of its request's row, from PROCESSING to PROCESSING with a response. A store may ignore
    /// it. It may apply it only in the transaction in which this begin inserts a row, and without waiting for a lock.
    const FinishRequest* journal = nullptr;
};

struct BeginOutcome {
    enum class Kind : std::uint8_t {
        acquired,      ///< this owner now has the row; see `version` and `attempts`
        in_progress,   ///< the row is PROCESSING (compare `owner`; it may be ours) or locked
        finished,      ///< an unexpired SUCCESS, REJECTED or MARKED row with the same hash; see `record`
        mismatch,      ///< a valid row exists for a different request
        unknown,       ///< an UNKNOWN row with the same hash, not taken over; see `record`
        other_scheme,  ///< the row has another hash scheme; hash with that of `record` and begin again
        late,          ///< `not_after` had passed; nothing changed
    };
    Kind kind = Kind::late;
    std::uint64_t version = 0;  ///< the new version if acquired, otherwise that of the existing row
    std::uint32_t attempts = 0;
    Owner owner;                        ///< for `in_progress`: the holder
    std::int64_t remaining_millis = 0;  ///< for `in_progress`: the rest of the lease; 0 if expired or unknown
    std::optional<Record> record;       ///< for `finished`, `unknown` and `other_scheme`
    bool took_over = false;             ///< acquired from an owner that had not finished (metric `recoveries`)
    bool counts_as_new = false;         ///< acquired by replacing an expired final row (metric `conflicts`)
    StoreMillis now = 0;                ///< the store's clock at the decision
    bool wrote_journal = false;         ///< `BeginRequest::journal` was applied
};

// ---- finish

/// Writes `status`, the response and expire_time = now + retention, if trace_id, version and owner match and the row's
/// status is one of those allowed by the `from_…` fields. Releasing a key (as FAIL) and settling an UNKNOWN row are
/// finishes too. `hooked` mode finishes from PROCESSING to PROCESSING to store `outcome_ref` and the response before
/// the coordinator commits; that leaves the lease unchanged.
struct FinishRequest {
    std::string_view trace_id;
    std::uint64_t version = 0;
    Owner owner;
    RecordStatus status = RecordStatus::success;
    bool from_processing = true;
    bool from_unknown = true;
    bool from_marked = false;            ///< for a `mark` handler that never started
    const Response* response = nullptr;  ///< null: store no response
    std::int64_t retention_millis = 0;
    std::string_view outcome_ref;    ///< for `hooked`; empty leaves the column unchanged
    std::optional<Owner> new_owner;  ///< set when an operator or a resolver writes the outcome
};

struct FinishOutcome {
    bool applied = false;
    std::optional<Record> current;  ///< if not applied: the row as it is now, if there is one
    StoreMillis now = 0;
};

// ---- renew, find, maintenance

/// Extends a lease if trace_id, version and owner match and the row is PROCESSING. Sets the lease's end to now +
/// `lease_millis`, and raises expire_time to at least that. An expired lease is renewed too, unless the row was taken
/// over. With `ask`, the row must be UNKNOWN with an expired lease; this reserves it for one outcome resolver.
struct RenewRequest {
    std::string_view trace_id;
    std::uint64_t version = 0;
    Owner owner;
    std::int64_t lease_millis = 0;
    bool ask = false;
};

struct RenewOutcome {
    /// Locked: a transaction holds the row, so its attempt is active.
    enum class Kind : std::uint8_t { renewed, lost, locked };
    Kind kind = Kind::lost;
    StoreMillis now = 0;
};

struct FindRequest {
    std::string_view trace_id;
};
struct FindOutcome {
    std::optional<Record> record;
    StoreMillis now = 0;
};

/// Recovery moves PROCESSING rows to UNKNOWN if their lease has expired and they are unchanged for `min_age_millis`. If
/// the statement can be delayed, the driver must skip leases that expire during the delay, because their renewals were
/// delayed too.
struct RecoverRequest {
    std::size_t limit = 100;
    std::int64_t min_age_millis = 0;
    std::string_view own_instance = {};  ///< if not empty, only the rows of this instance
};

/// Clean-up deletes or archives at most `limit` final rows past expire_time. It never touches UNKNOWN rows.
struct CleanRequest {
    std::size_t limit = 500;
};

struct StoreTraits {
    std::size_t max_sessions = 2;  ///< the most sessions that are useful at the same time
    std::size_t batch_max = 64;
    bool one_commit_for_begin_and_finish = false;  ///< `write` commits once and cannot deadlock with another `write`
    bool durable = true;                           ///< survives the process
    bool shared = true;                            ///< other processes see it
    bool in_process = false;     ///< works in memory, so it is called directly and not through a queue
    bool single_writer = false;  ///< an application's transaction in this database blocks every other write
};

/// A server's limit on the size of a stored response. Larger responses leave a tombstone.
struct ResponseLimit {
    std::size_t bytes = 0;
    std::string server_setting;  ///< the setting that raises the limit, such as "max_allowed_packet"
};

/// An SQL statement for another client library. Each `?` in the text stands for one parameter.
struct SqlStatement {
    struct Parameter {
        enum class Kind : std::uint8_t { null, integer, text, bytes };
        Kind kind = Kind::null;
        std::int64_t integer = 0;
        std::string bytes = {};  ///< for `text` and `bytes`
    };
    std::string text;
    std::vector<Parameter> parameters;
};

/// One connection to a store. **Threads**: one at a time, not always the same one.
///
/// The engine guarantees that the keys in each span are unique and in byte order, that `out.size() == in.size()`, and
/// that a batch has at most `batch_max` elements. A driver must:
///
/// - set every element of `out`, and never let one bad row fail the others;
/// - report only durable writes as done, and `maybe_applied` for each row whose result it does not know;
/// - never throw, and return by the deadline;
/// - never wait for a row lock in a batch: such a row is `in_progress` or `locked`, or is skipped.
class StoreSession {
public:
    virtual ~StoreSession() = default;

    virtual void begin(std::span<const BeginRequest> in, std::span<Result<BeginOutcome>> out, Deadline deadline) = 0;
    virtual void finish(std::span<const FinishRequest> in, std::span<Result<FinishOutcome>> out, Deadline deadline) = 0;
    /// Runs finishes and then begins. The default uses two commits; see `StoreTraits::one_commit_for_begin_and_finish`.
    virtual void write(std::span<const FinishRequest> finishes, std::span<Result<FinishOutcome>> finished,
                       std::span<const BeginRequest> begins, std::span<Result<BeginOutcome>> begun, Deadline deadline) {
        if (!finishes.empty()) finish(finishes, finished, deadline);
        if (!begins.empty()) begin(begins, begun, deadline);
    }
    virtual void renew(std::span<const RenewRequest> in, std::span<Result<RenewOutcome>> out, Deadline deadline) = 0;
    virtual void find(std::span<const FindRequest> in, std::span<Result<FindOutcome>> out, Deadline deadline) = 0;
    // Returns the rows that were moved to UNKNOWN, in their new state. In a shared store, one session at a time
    // maintains a table. While another does, `recover` moves nothing and `clean` fails with `overloaded`
    // "upkeep-elsewhere".
    virtual Result<std::vector<Record>> recover(const RecoverRequest& request, Deadline deadline) = 0;
    /// Returns the number of rows removed.
    virtual Result<std::size_t> clean(const CleanRequest& request, Deadline deadline) = 0;
    /// Deletes the row with this trace id and version, whatever its status. Returns true if it existed.
    virtual Result<bool> purge(std::string_view trace_id, std::uint64_t version, Deadline deadline) = 0;
    /// The store's clock.
    virtual Result<StoreMillis> now(Deadline deadline) = 0;
    /// Stores the digest of an operation's key rule if none is stored or `accept` is true. Returns the stored digest.
    virtual Result<std::string> key_rule(std::string_view operation, std::string_view digest, bool accept,
                                         Deadline deadline) = 0;
};

/// One record table, used by one or more operations. **Threads**: safe.
class Store {
public:
    virtual ~Store() = default;
    /// The driver's name, such as "sqlite", for messages and metrics.
    virtual std::string_view name() const noexcept = 0;
    virtual StoreTraits traits() const noexcept = 0;
    /// Checks at start-up that the server is reachable and that the table and its index are correct.
    /// **Errors**: `misconfigured`, with the remedy in the hint.
    virtual Result<void> verify(Deadline deadline) = 0;
    /// Returns warnings for the operator, one sentence each. They are logged once and returned by `Engine::warnings()`.
    /// Called after `verify`; never waits.
    virtual std::vector<std::string> cautions() const { return {}; }
    /// Creates the table if it is missing. Called only if the settings ask for it.
    virtual Result<void> create_schema(Deadline deadline) = 0;
    virtual Result<std::unique_ptr<StoreSession>> open(Deadline deadline) = 0;
    /// Waits until another process may have changed a record (true) or the deadline passes. It may return early. The
    /// default sleeps briefly. Called by one thread at a time.
    virtual bool wait_for_change(Deadline deadline);
    /// True inside an `atomic` body if every other write to this store would wait for that transaction, as on SQLite. A
    /// protected call made there is refused, because it would deadlock. Called on the caller's thread.
    virtual bool waits_for_this_thread() const noexcept { return false; }
    /// The largest response that the server accepts, if it has such a limit. Called after `verify`; never waits.
    virtual std::optional<ResponseLimit> response_limit() const { return std::nullopt; }
    /// Returns a finish to SUCCESS or REJECTED as one UPDATE, which a caller runs in its own transaction on this
    /// store's database. It changes one row if the finish applies, and otherwise none. Empty if the store has no SQL.
    virtual std::optional<SqlStatement> finish_statement(const FinishRequest& /*request*/) const {
        return std::nullopt;
    }
    /// Returns a constant `outcome_ref` that protects a row from `take_over_unknown` and `take_over_lease`, or nothing.
    virtual std::string_view hold_mark() const noexcept { return {}; }
    /// The name of the record table, without quotes. Empty if the store has no SQL.
    virtual std::string_view table_name() const noexcept { return {}; }
};

}  // namespace nebis
