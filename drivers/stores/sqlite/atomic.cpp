// SPDX-License-Identifier: Apache-2.0
#include "errors.hpp"
#include "rows.hpp"
#include "sql/atomic_reports.hpp"
#include "sql/finish_statement.hpp"
#include "sqlite_store.hpp"

#include <algorithm>
#include <thread>

namespace nebis::sqlite {
namespace {

using driver::body_ended_it;
using driver::ended;
using driver::found;
using protocol::StoreTime;
using Kind = AtomicReport::Kind;

/// With `claim: inside`: how long to wait for the write lock before checking a snapshot for a finished record.
constexpr std::chrono::milliseconds first_lock_wait{5};
constexpr int tries_to_settle = 3;

/// One attempt in one transaction. It does not use `driver::AtomicAttempt`, because the file's write lock replaces
/// row locks and a new key's row is written only once, at the end.
class Attempt {
public:
    Attempt(detail::File& file, const AtomicClaim& claim, std::string table, Execution& execution, Deadline deadline)
        : file_(file),
          claim_(claim),
          table_(std::move(table)),
          execution_(execution),
          deadline_(deadline),
          version_(claim.version) {}

    AtomicReport run(const TransactionRunner::Body& body) {
        if (file_.turn()->is_with_this_thread()) return ended(Kind::rolled_back, nested());
        auto lent = file_.lend(deadline_);
        if (!lent) return ended(Kind::rolled_back, std::move(lent).error());
        connection_ = lent->get();

        if (claim_.inside) {
            // If the lock is not free at once, answer a duplicate of a finished key from a snapshot.
            const auto soon = std::chrono::steady_clock::now() + first_lock_wait;
            if (auto report = in_turn(std::min(soon, lock_deadline()), body)) return std::move(*report);
            if (auto report = answered_already()) return std::move(*report);
        }
        if (auto report = in_turn(lock_deadline(), body)) return std::move(*report);
        if (claim_.inside)
            if (auto report = answered_already()) return std::move(*report);
        return ended(Kind::rolled_back, std::move(busy_));
    }

private:
    static Error nested() {
        return Error(ErrorKind::unsupported,
                     "an `atomic` operation was called inside the body of another one on the same SQLite file", {},
                     "call it after the body has returned")
            .with_code("nested-atomic");
    }

    Deadline lock_deadline() const {
        const Deadline bounded = file_.bounded(deadline_);
        if (!claim_.inside || claim_.lock_wait.count() <= 0) return bounded;
        return std::min(bounded, std::chrono::steady_clock::now() + claim_.lock_wait);
    }

    /// Returns nothing if the write lock was not obtained by `until`. `busy_` then holds the error.
    std::optional<AtomicReport> in_turn(Deadline until, const TransactionRunner::Body& body) {
        const auto asked = std::chrono::steady_clock::now();
        const Turn turn(file_.turn(), until);
        if (auto mine = turn.check(); !mine) {
            file_.turn()->stalls().blocked(asked);
            busy_ = std::move(mine).error();
            return {};
        }
        connection_->wait_until(until);
        if (connection_->begin_immediate() != SQLITE_OK) {
            Error error = error_of(connection_->get(), "begin a transaction");
            if (error.kind() != ErrorKind::overloaded) return ended(Kind::rolled_back, std::move(error));
            file_.turn()->stalls().blocked(asked);
            busy_ = std::move(error);
            return {};
        }
        stalls_ = file_.turn()->stalls().passed(asked);
        AtomicReport report = in_transaction(body);
        connection_->allow_commit(true);
        connection_->rollback();
        if (report.kind != Kind::ambiguous || !settle_) return report;
        // We still have the turn, so no other writer of this process can interfere.
        return settle(std::move(report));
    }

    AtomicReport in_transaction(const TransactionRunner::Body& body) {
        if (auto there = file_.check_in_place(connection_); !there)
            return ended(Kind::rolled_back, std::move(there).error());
        if (!claim_.unprotected) {
            auto rows = connection_->rows(table_);
            if (!rows) return ended(Kind::rolled_back, std::move(rows).error());
            rows_ = *rows;
            if (auto refused = claim(file_.now())) return std::move(*refused);
        }

        connection_->forget_rollback();
        connection_->allow_commit(false);
        if (connection_->begin_body() != SQLITE_OK)
            return ended(Kind::rolled_back, error_of(connection_->get(), "set the savepoint for the `atomic` body"));

        auto [report, threw] = driver::run_body(body, connection_->get());
        // If the body caused a rollback (a full disk, an explicit ROLLBACK) or tried to commit, the transaction has
        // ended, and the commit hook has rejected its later writes. Check the hooks too, because RELEASE could succeed
        // on a savepoint that the body created afterwards.
        if (!body_left_transaction_open()) return transaction_lost(std::move(report));
        if (threw) {
            if (driver::must_hold_key(claim_, report)) report.held = hold_key();
            return rolled_back(std::move(report));
        }
        if (connection_->end_body(report.status == RecordStatus::success) != SQLITE_OK)
            return transaction_lost(std::move(report));
        return finish(std::move(report));
    }

    /// Claims the record, or checks that this attempt still owns it. If it returns a report, the body must not run.
    std::optional<AtomicReport> claim(const StoreTime& now) {
        if (!claim_.inside) {
            // We hold the file's write lock, so the row cannot change after this read.
            auto ours = rows_->holds(claim_.trace_id, claim_.version, claim_.owner);
            if (!ours) return ended(Kind::rolled_back, std::move(ours).error());
            if (!*ours) return ended(Kind::fenced_off);
            return {};
        }
        if (auto floor = rows_->read_floor(); !floor) return ended(Kind::rolled_back, std::move(floor).error());
        auto begun = rows_->claim(claim_.begin, now, stalls_, unwritten_);
        if (!begun) return ended(Kind::rolled_back, std::move(begun).error());
        if (begun->kind != BeginOutcome::Kind::acquired) {
            // The claim may have marked an abandoned attempt as UNKNOWN. Commit that change.
            if (begun->kind == BeginOutcome::Kind::unknown && connection_->commit() != SQLITE_OK)
                return ended(Kind::rolled_back, error_of(connection_->get(), "commit"));
            return found(std::move(*begun));
        }
        begun_ = *begun;
        version_ = begun->version;
        driver::set_fencing_token(execution_, *begun);
        return {};
    }

    bool body_left_transaction_open() {
        guarded_ = connection_->guarded();
        return guarded_ && connection_->in_transaction() && !connection_->rolled_back();
    }

    /// Undoes the body but keeps the write lock, so that a waiting duplicate finds the UNKNOWN record.
    bool hold_key() {
        if (connection_->end_body(false) != SQLITE_OK) return false;
        const FinishRequest request = driver::hold_of(claim_, version_, outside_effect_mark);
        const StoreTime now = file_.now();
        if (unwritten_ && !rows_->insert_finished(claim_.begin, begun_, request, now)) return false;
        const auto marked = rows_->finish(request, now);  // the insert writes no `outcome_ref`
        if (!marked || !marked->applied) return false;
        connection_->allow_commit(true);
        const int code = connection_->commit();
        if (connection_is_spent(code)) connection_->spend();
        return code == SQLITE_OK;
    }

    AtomicReport rolled_back(AtomicReport report) {
        connection_->rollback();
        report.kind = Kind::rolled_back;
        return report;
    }

    AtomicReport transaction_lost(AtomicReport report) {
        // If our commit hook is still installed, nothing was committed. Otherwise the outcome is unknown.
        report.kind = guarded_ ? Kind::rolled_back : Kind::ambiguous;
        if (!report.failure || !guarded_) report.error = body_ended_it();
        connection_->spend();
        return report;
    }

    AtomicReport finish(AtomicReport report) {
        const auto response =
            driver::response_to_store(execution_, version_, report.response, claim_.max_response_bytes,
                                      std::chrono::milliseconds(claim_.retention_millis));
        if (!response) {
            report.error = response.error();
            return rolled_back(std::move(report));
        }
        const FinishRequest request = driver::end_of(claim_, version_, report.status, *response);
        if (!claim_.unprotected) {
            auto written = write_end(request);
            if (!written) {
                report.error = std::move(written).error();
                return rolled_back(std::move(report));
            }
            if (!*written) return ended(Kind::fenced_off);
        }

        connection_->allow_commit(true);
        const int code = connection_->commit();
        report.kind = Kind::committed;
        if (code == SQLITE_OK) {
            report.failure = nullptr;
            return report;
        }
        report.error = error_of(connection_->get(), "commit");
        if (connection_is_spent(code)) connection_->spend();
        connection_->rollback();
        const bool unknown = !commit_surely_failed(code);
        settle_ = unknown && !claim_.unprotected;  // without a record, the outcome cannot be determined
        report.kind = unknown ? Kind::ambiguous : Kind::rolled_back;
        report.failure = nullptr;
        return report;
    }

    /// Returns false if this attempt does not own the record.
    Result<bool> write_end(const FinishRequest& request) {
        const StoreTime now = file_.now();
        if (unwritten_) return rows_->insert_finished(claim_.begin, begun_, request, now);
        auto finished = rows_->finish(request, now);
        if (!finished) return std::move(finished).error();
        return finished->applied;
    }

    // ---- settling an ambiguous commit. It takes a write: a read cannot show what WAL recovery would restore.

    AtomicReport settle(AtomicReport report) {
        for (int tried = 0; tried < tries_to_settle && std::chrono::steady_clock::now() < deadline_; ++tried) {
            auto fresh = file_.connect(deadline_);
            if (!fresh) continue;
            connection_ = fresh->get();
            connection_->wait_until(file_.bounded(deadline_));
            auto rows = connection_->rows(table_);
            if (!rows || connection_->begin_immediate() != SQLITE_OK) continue;
            rows_ = *rows;
            auto settled = claim_.inside ? look_by_insert() : look_by_fail();
            if (settled && connection_->commit() == SQLITE_OK) {
                report.kind = settled->kind;
                report.begun = std::move(settled->begun);
                return report;
            }
            connection_->rollback();
        }
        return report;
    }

    std::optional<AtomicReport> look_by_fail() {
        FinishRequest request;
        request.trace_id = claim_.trace_id;
        request.version = claim_.version;
        request.owner = claim_.owner;
        request.status = RecordStatus::fail;
        request.retention_millis = claim_.retention_millis;
        auto failed = rows_->finish(request, file_.now());
        if (!failed || (!failed->applied && !failed->current)) return {};
        if (failed->applied) return ended(Kind::rolled_back);
        const Record& row = *failed->current;
        if (row.version != claim_.version) return ended(Kind::fenced_off);
        return ended(is_terminal(row.status) ? Kind::committed : Kind::rolled_back);
    }

    std::optional<AtomicReport> look_by_insert() {
        BeginRequest again = claim_.begin;
        again.not_after = 0;
        if (auto floor = rows_->read_floor(); !floor) return {};
        auto begun = rows_->begin(again, file_.now(), stalls_);
        if (!begun) return {};
        if (begun->kind != BeginOutcome::Kind::acquired) {
            if (begun->record && begun->record->owner == claim_.owner && begun->record->version == version_)
                return ended(Kind::committed);
            return found(std::move(*begun));
        }
        FinishRequest request;
        request.trace_id = claim_.trace_id;
        request.version = begun->version;
        request.owner = claim_.owner;
        request.status = RecordStatus::fail;
        request.retention_millis = claim_.retention_millis;
        auto failed = rows_->finish(request, file_.now());
        if (!failed || !failed->applied) return {};
        return ended(Kind::rolled_back);
    }

    std::optional<AtomicReport> answered_already() {
        auto rows = connection_->rows(table_);
        if (!rows || connection_->begin_read() != SQLITE_OK) return {};
        auto answer = (*rows)->peek(claim_.begin, file_.now().millis, false);
        connection_->rollback();
        if (!answer || !*answer) return {};
        return found(std::move(**answer));
    }

    detail::File& file_;
    const AtomicClaim& claim_;
    const std::string table_;
    Execution& execution_;
    const Deadline deadline_;
    Connection* connection_ = nullptr;
    Rows* rows_ = nullptr;
    std::uint64_t version_;
    Stalls stalls_;
    BeginOutcome begun_;      // only with `claim: inside`
    bool unwritten_ = false;  // `claim: inside` with a new key: its row is written once, at the end
    bool guarded_ = true;
    bool settle_ = false;
    std::optional<Error> busy_;
};

class Runner final : public TransactionRunner {
public:
    explicit Runner(std::shared_ptr<detail::File> file) : file_(std::move(file)) {}

    AtomicReport run(const AtomicClaim& claim, Execution& execution, const Body& body, Deadline deadline) override {
        const auto* const store = dynamic_cast<const SqliteStore*>(claim.store);
        return Attempt(*file_, claim, store ? store->table() : driver::default_table, execution, deadline).run(body);
    }

    bool serves(const Store& store) const noexcept override {
        const auto* const ours = dynamic_cast<const SqliteStore*>(&store);
        return ours && ours->file().same_as(*file_);
    }

    Result<void> check_steps(const Store&) const override {
        return Error(ErrorKind::misconfigured, "SQLite has one writer, and a step must commit meanwhile", {},
                     "call the steps outside a transaction and write the rows in an atomic step, or use PostgreSQL, "
                     "MariaDB or MySQL");
    }

private:
    std::shared_ptr<detail::File> file_;
};

}  // namespace

std::shared_ptr<TransactionRunner> runner(const Database& database) {
    return std::make_shared<Runner>(database.file());
}

std::string_view SqliteStore::hold_mark() const noexcept { return outside_effect_mark; }

std::optional<SqlStatement> SqliteStore::finish_statement(const FinishRequest& request) const {
    return driver::finish_update(request, '"' + table() + '"',
                                 "CAST((julianday('now') - 2440587.5) * 86400000 AS INTEGER)");
}

Result<void> finish_in(const Execution& execution, sqlite3* transaction, const Response& response,
                       const FinishIn& options) {
    if (sqlite3_get_autocommit(transaction) != 0) return driver::no_transaction("BEGIN IMMEDIATE");
    const auto how = driver::resolve(options, execution);
    if (!how) return how.error();
    Rows rows;
    if (auto ready = rows.prepare(transaction, std::string(how->table), Rows::Part::finish); !ready) return ready;
    const auto stored = driver::response_to_store(execution, *how, response);
    if (!stored) return stored.error();
    const auto micros =
        std::chrono::duration_cast<std::chrono::microseconds>(std::chrono::system_clock::now().time_since_epoch())
            .count();
    const FinishRequest request = driver::end_of(execution, *how, *stored);
    auto finished = rows.finish(request, {micros / 1000, static_cast<std::uint64_t>(micros)});
    if (!finished) return std::move(finished).error();
    if (finished->applied) return {};
    return driver::taken_over();
}

}  // namespace nebis::sqlite
