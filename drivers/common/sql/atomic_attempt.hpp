// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/extend.hpp"
#include "sql/record_columns.hpp"

#include <optional>

namespace nebis::driver {

/// The statements of one `atomic` attempt on a database server. The first call is `start`, `lock` or `insert`, which
/// opens the transaction. A step after which the body may run also sets the body's savepoint. The store runs the body,
/// and rolls back whatever was not committed.
class AtomicTransaction {
public:
    struct Insertion {
        enum class Kind : std::uint8_t {
            inserted,
            skipped,  ///< the key has a row or is locked, or the request is late; the transaction is still open
            blocked,  ///< another transaction was in the way, and this one was rolled back
        };
        Kind kind;
        std::uint64_t version = 0;  ///< of the inserted row
        StoreMillis now = 0;
    };

    /// The server's clock and the key's row.
    struct Lookup {
        protocol::StoreTime now;
        std::optional<Result<Judgement>> row = {};         ///< empty if none was selected
        std::optional<Result<BeginOutcome>> refusal = {};  ///< set if the row is valid and cannot be acquired

        void read(const RowView auto& view, const BeginRequest& request, std::string_view hold_mark) {
            const Result<Judgement>& judged = row.emplace(judge(view, request, now.millis, hold_mark));
            if (judged && !protocol::acquires(judged->verdict)) refusal.emplace(refused(view, *judged, now.millis));
        }
    };

    /// For an attempt that has no record, or whose steps must be able to write it.
    virtual Result<void> start() = 0;
    /// `claim: before`: locks the attempt's row. False if the row no longer belongs to the attempt.
    virtual Result<bool> lock() = 0;
    /// `claim: inside`: inserts the row if the key is free.
    virtual Result<Insertion> insert() = 0;
    /// Locks the key's row, then reads the clock. A row that another transaction has locked is not selected.
    virtual Result<Lookup> lock_existing() = 0;
    /// Reads the key's row without locking it.
    virtual Result<Lookup> read_committed() = 0;
    /// Overwrites the locked row. False if it no longer matches `existing`.
    virtual Result<bool> take_over(const protocol::RowHead& existing, const protocol::RowHead& row) = 0;
    /// Makes the locked row UNKNOWN and commits.
    virtual Result<void> mark_unknown(const protocol::RowHead& existing, StoreMillis now) = 0;
    /// Finishes the record, if there is one, and commits. False if the row no longer belongs to the attempt.
    /// **Errors**: `maybe_applied` if and only if the commit may have happened.
    virtual Result<bool> finish_and_commit(const FinishRequest& request) = 0;

protected:
    ~AtomicTransaction() = default;
};

/// Decides whether the body of an `atomic` attempt may run, and what the attempt reports. Until COMMIT is sent, every
/// failure counts as a rollback, so the store must make the server refuse any commit by the body.
class AtomicAttempt {
public:
    /// Keeps references to all three.
    AtomicAttempt(AtomicTransaction& transaction, const AtomicClaim& claim, const Execution& execution)
        : transaction_(transaction), claim_(claim), execution_(execution), version_(claim.version) {}

    const Execution& execution() const noexcept { return execution_; }

    /// Opens the transaction and claims the record. Empty if the body may run; otherwise the attempt's report.
    std::optional<AtomicReport> claim();
    /// Commits the body's work together with the record. `store_limit`: see `response_to_store`.
    AtomicReport finish(AtomicReport report, std::size_t store_limit = 0);

    /// The version of the claimed record.
    std::uint64_t version() const noexcept { return version_; }

private:
    std::optional<AtomicReport> claim_before();
    std::optional<AtomicReport> claim_inside();
    std::optional<AtomicReport> claim_existing();
    std::optional<AtomicReport> take_over(const Judgement& judged, const protocol::StoreTime& now);
    AtomicReport report_committed_row();
    void note_acquired(const BeginOutcome& begun);

    AtomicTransaction& transaction_;
    const AtomicClaim& claim_;
    const Execution& execution_;
    std::uint64_t version_;
};

}  // namespace nebis::driver
