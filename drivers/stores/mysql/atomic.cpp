// SPDX-License-Identifier: Apache-2.0
#include "base/exception_info.hpp"
#include "client/errors.hpp"
#include "client/pool.hpp"
#include "commit_locks.hpp"
#include "idle_timeout.hpp"
#include "incomplete_rollback.hpp"
#include "mysql_store.hpp"
#include "payload/record_details.hpp"
#include "requests.hpp"
#include "sql/atomic_attempt.hpp"
#include "sql/atomic_reports.hpp"
#include "transaction.hpp"

#include <algorithm>
#include <utility>

namespace nebis::mysql {
namespace {

using driver::ended;
using driver::not_committed;
using std::chrono::milliseconds;
using std::chrono::steady_clock;
using Kind = AtomicReport::Kind;

/// The time that a rollback gets when the attempt's deadline has passed.
constexpr std::chrono::seconds rollback_grace{2};

/// The server's error for an integer overflow; see `write_free_check`.
constexpr std::string_view key_not_free = "mysql-1690";

/// One attempt in one XA transaction, in which the server refuses every commit by the body (see `Transaction`).
class Attempt final : driver::AtomicTransaction {
public:
    Attempt(detail::Pool& pool, const AtomicClaim& claim, const std::string& table, const Execution& execution,
            Deadline deadline)
        : pool_(pool),
          claim_(claim),
          table_(table),
          quoted_("`" + table + "`"),
          deadline_(deadline),
          attempt_(*this, claim_, execution) {}

    AtomicReport run(const TransactionRunner::Body& body) {
        auto lent = pool_.lend(deadline_);
        if (!lent) return ended(Kind::rolled_back, std::move(lent).error());
        connection_ = lent->get();
        Transaction transaction(*connection_, pool_.options(), claim_.owner);
        transaction_ = &transaction;
        AtomicReport report = in_transaction(body);
        if (report.kind == Kind::committed || report.kind == Kind::ambiguous) return report;
        if (body_ran_) report = undo(std::move(report));
        if (!rolled_back_) transaction.roll_back(bounded());
        return report;
    }

private:
    /// The deadline for one round trip.
    Deadline bounded() const { return std::min(deadline_, steady_clock::now() + pool_.options().statement_timeout); }
    milliseconds left() const { return std::chrono::duration_cast<milliseconds>(deadline_ - steady_clock::now()); }

    AtomicReport in_transaction(const TransactionRunner::Body& body) {
        if (auto refused = attempt_.claim()) return std::move(*refused);
        body_ran_ = true;
        auto [report, threw] = driver::run_body(body, connection_->lend());
        const bool usable = connection_->take_back();
        const bool too_late = steady_clock::now() >= deadline_;
        if (too_late) allow_for_rollback();
        transaction_->check_last_statement(bounded());
        if (threw) {
            if (too_late) report.error = driver::body_ran_too_long("mysql-slow");  // the likely cause of what it threw
            return report;
        }
        if (too_late) return not_committed(std::move(report), driver::body_ran_too_long("mysql-slow"));
        if (!usable) return not_committed(std::move(report), driver::body_left_it_unusable());
        // A rejection is recorded only if the body's work was undone.
        if (report.status == RecordStatus::rejected) {
            if (!transaction_->undo_body(bounded())) return not_committed(std::move(report), why_not_undone());
            if (find_remains()) return not_committed(std::move(report), *remains_);
        }
        return attempt_.finish(std::move(report), largest_body(connection_->max_packet()));
    }

    // ---- AtomicTransaction

    Result<void> start() override {
        Script script;
        transaction_->write_start(script);
        transaction_->write_body(script, left());
        if (claim_.has_steps) write_idle_timeout(script, left());  // it is idle while a step waits for its provider
        if (auto started = connection_->run(script, bounded()); !started) return std::move(started).error();
        return {};
    }

    Result<bool> lock() override {
        Script script;
        transaction_->write_start(script);
        script.open("SELECT 1 FROM ").sql(quoted_);
        write_mine(script, claim_.trace_id, claim_.version, claim_.owner);
        const auto mine = script.sql(" AND status IN (0,4) FOR UPDATE").close();
        transaction_->write_body(script, left());
        auto locked = connection_->run(script, bounded());
        if (!locked) return std::move(locked).error();
        return (*locked)[mine].size() != 0;
    }

    Result<Insertion> insert() override {
        if (std::string_view& snapshot = claim_.begin.request_snapshot;
            snapshot.size() > largest_body(connection_->max_packet()))
            snapshot = snapshot.substr(0, payload::details_size(snapshot, claim_.begin.request_hash));
        const BeginRequest& wanted = claim_.begin;
        Script script;
        // With the key's named lock the insert need not wait: the previous holder's transaction has ended.
        write_key_lock(script.open("SET ").sql(while_holding).sql(",@had="), table_, wanted.trace_id, longest_wait());
        script.close();
        transaction_->write_start(script);
        const auto clock = write_free_check(script);
        write_values(script.open("INSERT INTO ").sql(quoted_).sql(new_columns).sql(" VALUES ("), wanted);
        script.sql(")").close();
        transaction_->write_body(script, left());
        auto answers = connection_->run(script, bounded());
        if (!answers && answers.error().code() == key_not_free) return Insertion{Insertion::Kind::skipped};
        if (!answers) return blocked_or_failed(std::move(answers).error());
        const Answer& checked = (*answers)[clock];
        return Insertion{Insertion::Kind::inserted, static_cast<std::uint64_t>(checked.number(0, 1)),
                         checked.number(0, 0)};
    }

    /// Selects the clock and the new version. If the key is not free, an integer overflows, and the error
    /// `key_not_free` ends the script but not the transaction. That is cheaper than a conditional INSERT.
    std::size_t write_free_check(Script& script) const {
        const BeginRequest& wanted = claim_.begin;
        script.open("SELECT @ms:=").sql(server_micros).sql(" DIV 1000 a,@v:=");
        write_new_version(script, table_, server_micros);
        script.sql(" b,~0+((@had");
        if (wanted.not_after != 0) script.sql(" AND ").sql(server_micros).sql(" DIV 1000<=").number(wanted.not_after);
        script.sql(" AND NOT EXISTS (SELECT 1 FROM ").sql(quoted_).sql(" WHERE trace_id=").bytes(wanted.trace_id);
        return script.sql(")) IS NOT TRUE) c").close();
    }

    /// The insert is blocked if it timed out on a lock, or hit a row that was committed after the check.
    Result<Insertion> blocked_or_failed(Error error) {
        if (!is_lock_fault(error) && !is_duplicate(error)) return error;
        transaction_->roll_back(bounded());
        rolled_back_ = true;
        if (!connection_->usable()) return error;
        insert_error_ = std::move(error);
        return Insertion{Insertion::Kind::blocked};
    }

    Result<Lookup> lock_existing() override {
        Script script;
        write_writable_check(script);
        const auto row = select_row(script).sql(" FOR UPDATE SKIP LOCKED").close();
        write_clock(script);
        const auto clock = script.statement("SELECT @ms,@us");
        auto answers = connection_->run(script, bounded());
        if (!answers) return std::move(answers).error();
        const Answer& time = (*answers)[clock];
        return lookup_of((*answers)[row], {time.number(0, 0), static_cast<std::uint64_t>(time.number(0, 1))});
    }

    Result<Lookup> read_committed() override {
        Script script;
        write_clock(script);
        const auto clock = script.statement("SELECT @ms");
        const auto row = select_row(script).close();
        auto answers = connection_->run(script, bounded());
        // After the rollback this read opened a new transaction, and a ROLLBACK would be counted as the body's.
        if (insert_error_) connection_->spend();
        if (!answers) return std::move(answers).error();
        // A duplicate key without a row: another unique index refused the insert.
        if ((*answers)[row].size() == 0 && insert_error_ && is_duplicate(*insert_error_)) return *insert_error_;
        return lookup_of((*answers)[row], {(*answers)[clock].number(0, 0)});
    }

    Result<bool> take_over(const protocol::RowHead& existing, const protocol::RowHead& row) override {
        Script script;
        transaction_->write_ours(script);
        const auto written = script.statements();
        write_taken(script, quoted_, claim_.begin, existing, row);
        // A new savepoint, so that a rejection undoes the body but not the claim.
        transaction_->write_body(script, left());
        auto taken = connection_->run(script, bounded());
        if (!taken) return std::move(taken).error();
        return (*taken)[written].affected() == 1;
    }

    Result<void> mark_unknown(const protocol::RowHead& existing, StoreMillis now) override {
        Script script;
        script.open("UPDATE ").sql(quoted_).sql(" SET status=4,update_time=").number(now);
        write_mine(script, claim_.trace_id, existing.version, existing.owner);
        script.sql(" AND status=0").close();
        transaction_->write_ours(script);
        transaction_->write_end(script);
        if (auto written = connection_->run(script, bounded()); !written) return std::move(written).error();
        auto committed = transaction_->commit(bounded());
        rolled_back_ = committed.has_value();
        return committed;
    }

    Result<bool> finish_and_commit(const FinishRequest& request) override {
        Script script;
        CommitLocks locks;
        if (!claim_.unprotected) locks.add(std::span(&request, 1));
        if (claim_.has_steps) write_holding(script);
        transaction_->write_after_body(script, locks);
        std::optional<std::size_t> update;
        if (!claim_.unprotected) update = write_finish(script, quoted_, request);
        transaction_->write_end(script);
        const auto written = connection_->run(script, bounded());
        if (auto fault = transaction_->fault_in(written, script, bounded())) return *std::move(fault);
        if (update && (*written)[*update].affected() == 0) return false;
        auto committed = transaction_->commit(bounded());
        if (!committed) return std::move(committed).error();
        return true;
    }

    Script& select_row(Script& script) const {
        const std::size_t alone = 0;
        open_look(script, std::span(&claim_.begin, 1), std::span(&alone, 1));
        return script.sql(quoted_).sql(" WHERE trace_id=").bytes(claim_.trace_id);
    }

    Lookup lookup_of(const Answer& selected, const protocol::StoreTime& now) const {
        Lookup lookup{now};
        if (selected.size() != 0) lookup.read(RecordRow{selected, 0}, claim_.begin, incomplete_rollback_mark);
        return lookup;
    }

    /// The wait for the key's lock. It ends before the server's or the client's statement timeout.
    milliseconds longest_wait() const {
        auto longest = std::chrono::duration_cast<milliseconds>(bounded() - steady_clock::now()) / 2;
        if (claim_.lock_wait.count() > 0) longest = std::min(longest, claim_.lock_wait);
        return std::max(longest, milliseconds(1));
    }

    // ---- rolling back the body

    void allow_for_rollback() { deadline_ = std::max(deadline_, steady_clock::now() + rollback_grace); }

    Error why_not_undone() {
        if (!connection_->usable()) return driver::body_left_it_unusable();
        return transaction_->why_it_ended(bounded());
    }

    /// True if a rollback has left some of the body's work behind; `remains_` then describes it.
    bool find_remains() {
        if (!remains_ && transaction_->rollback_was_incomplete())
            remains_ = explain_incomplete_rollback(*connection_, bounded());
        return remains_.has_value();
    }

    /// Undoes the body's work. If some of it remains, or the body says so, the outcome is unknown.
    AtomicReport undo(AtomicReport report) {
        allow_for_rollback();
        const bool claimed = transaction_->undo_body(bounded());
        if (!claimed) transaction_->abandon(bounded());
        if (find_remains()) {
            report = ended(Kind::rolled_back, remains_);
            report.failure = std::make_exception_ptr(base::Own<OutcomeUnknown>(remains_->text()));
            report.left_writes = true;
        } else if (!driver::must_hold_key(claim_, report)) {
            return report;
        }
        allow_for_rollback();
        const bool holds_key = !claim_.unprotected && !claim_.has_steps && !driver::has_died(attempt_.execution());
        if (holds_key && connection_->usable() && (claimed || claim_again())) report.held = record_unknown();
        connection_->spend();
        return report;
    }

    bool claim_again() {
        // On MySQL, reading the catalogue has opened a transaction.
        if (!connection_->query("ROLLBACK", bounded())) return false;
        transaction_->restart();
        claim_.begin.not_after = 0;
        return !attempt_.claim();
    }

    /// If this fails, the caller still learns that the outcome is unknown.
    bool record_unknown() {
        const FinishRequest request = driver::hold_of(claim_, attempt_.version(), incomplete_rollback_mark);
        Script script;
        transaction_->write_ours(script, true, CommitLocks().add(std::span(&request, 1)));
        write_finish(script, quoted_, request);
        transaction_->write_end(script);
        return connection_->run(script, bounded()).has_value() && transaction_->commit(bounded()).has_value();
    }

    detail::Pool& pool_;
    AtomicClaim claim_;
    const std::string table_, quoted_;
    Deadline deadline_;
    driver::AtomicAttempt attempt_;
    Connection* connection_ = nullptr;
    Transaction* transaction_ = nullptr;
    std::optional<Error> insert_error_;  ///< why the insert was blocked
    std::optional<Error> remains_;
    bool body_ran_ = false, rolled_back_ = false;
};

class Runner final : public TransactionRunner {
public:
    explicit Runner(std::shared_ptr<detail::Pool> pool) : pool_(std::move(pool)) {}

    AtomicReport run(const AtomicClaim& claim, Execution& execution, const Body& body, Deadline deadline) override {
        const auto* const store = dynamic_cast<const MysqlStore*>(claim.store);
        return Attempt(*pool_, claim, store ? store->table() : driver::default_table, execution, deadline).run(body);
    }

    bool serves(const Store& store) const noexcept override {
        const auto* const ours = dynamic_cast<const MysqlStore*>(&store);
        if (!ours) return false;
        const Options &here = pool_->options(), &there = ours->options();
        return here.addresses == there.addresses && here.database == there.database;
    }

    Result<void> check_steps(const Store&) const override { return {}; }

private:
    std::shared_ptr<detail::Pool> pool_;
};

}  // namespace

std::shared_ptr<TransactionRunner> runner(const Database& database) {
    return std::make_shared<Runner>(database.pool());
}

}  // namespace nebis::mysql
