// SPDX-License-Identifier: Apache-2.0
#include "base/exception_info.hpp"
#include "client/errors.hpp"
#include "client/pool.hpp"
#include "payload/response_format.hpp"
#include "postgres_store.hpp"
#include "requests.hpp"
#include "sql/atomic_attempt.hpp"
#include "sql/atomic_reports.hpp"

#include <algorithm>
#include <limits>
#include <utility>

namespace nebis::postgres {
namespace {

using driver::ended;
using driver::not_committed;
using std::chrono::milliseconds;
using std::chrono::steady_clock;
using Kind = AtomicReport::Kind;

/// One attempt in one transaction, in which the server refuses every commit by the body (see `Sql::guard`).
class Attempt final : driver::AtomicTransaction {
public:
    Attempt(detail::Pool& pool, const AtomicClaim& claim, std::string table, const Execution& execution,
            Deadline deadline)
        : pool_(pool),
          claim_(claim),
          table_(std::move(table)),
          deadline_(deadline),
          attempt_(*this, claim, execution) {}

    AtomicReport run(const TransactionRunner::Body& body) {
        auto lent = pool_.lend(table_, deadline_);
        if (!lent) return ended(Kind::rolled_back, std::move(lent).error());
        connection_ = lent->get();
        AtomicReport report = in_transaction(body);
        const bool escaped = connection_->pooled() && body_escaped(report);
        if (!escaped && driver::must_hold_key(claim_, report)) report.held = hold_key();
        if (report.kind != Kind::committed || connection_->in_transaction()) roll_back();
        return escaped ? outcome_unknown() : report;
    }

private:
    /// The deadline for one round trip.
    Deadline bounded() const { return std::min(deadline_, steady_clock::now() + pool_.options().statement_timeout); }

    void roll_back() {
        if (!connection_->usable() || !connection_->go_on({{Sql::roll_back}}, bounded())) connection_->spend();
    }

    AtomicReport in_transaction(const TransactionRunner::Body& body) {
        using Left = Connection::Left;
        if (auto refused = attempt_.claim()) return std::move(*refused);
        PGconn* const handle = connection_->lend();
        if (!handle) return ended(Kind::rolled_back, driver::body_left_it_unusable());
        auto [report, threw] = driver::run_body(body, handle);
        const Left left = connection_->take_back();
        left_ = left;
        const bool too_late = steady_clock::now() >= deadline_;
        if (threw) {
            if (too_late) report.error = driver::body_ran_too_long("postgres-slow");  // the likely cause
            return report;
        }
        if (left == Left::ended) return not_committed(std::move(report), driver::body_ended_it());
        if (too_late) return not_committed(std::move(report), driver::body_ran_too_long("postgres-slow"));
        if (left == Left::unusable) return not_committed(std::move(report), driver::body_left_it_unusable());
        if (left == Left::aborted && report.status != RecordStatus::rejected)
            return not_committed(std::move(report), driver::body_ignored_an_error());
        return attempt_.finish(std::move(report));
    }

    /// Undoes the body but keeps the key's lock, so that a waiting duplicate finds the UNKNOWN record.
    bool hold_key() {
        extend_deadline();
        return connection_->usable() && commit(Sql::undo_body, finished_row(RecordStatus::unknown, {})).has_value();
    }

    // ---- AtomicTransaction

    Result<void> start() override {
        const Params left = time_left();
        const Sql settings = claim_.has_steps ? Sql::steps_settings : Sql::body_settings;
        auto rows =
            connection_->go_on({{Sql::open_atomic}, {Sql::guard}, {settings, &left}, {Sql::save_body}}, bounded());
        if (!rows) return std::move(rows).error();
        return {};
    }

    Result<bool> lock() override {
        const Params bounds = own_timeouts(lock_timeout), row = mine(time_left());
        auto rows = connection_->go_on(
            {{Sql::open_atomic}, {Sql::guard}, {Sql::own_settings, &bounds}, {Sql::lock_mine, &row}, {Sql::save_body}},
            bounded());
        if (!rows) return std::move(rows).error();
        return rows->at(3).size() != 0;
    }

    Result<Insertion> insert() override {
        const Params wait = longest_wait_and_key(), row = new_row();
        auto rows = connection_->go_on(
            {{Sql::open_atomic}, {Sql::guard}, {Sql::wait_for_key, &wait}, {Sql::insert_mine, &row}, {Sql::save_body}},
            bounded());
        if (!rows) {
            if (!is_lock_fault(rows.error())) return std::move(rows).error();
            roll_back();
            return Insertion{Insertion::Kind::blocked};
        }
        const Rows& inserted = rows->at(3);
        if (inserted.size() == 0) return Insertion{Insertion::Kind::skipped};
        return Insertion{Insertion::Kind::inserted, static_cast<std::uint64_t>(inserted.number(0, 0)),
                         inserted.number(0, 1)};
    }

    Result<Lookup> lock_existing() override {
        const Params asked = asked_row();
        auto rows = connection_->go_on({{Sql::own_plans}, {Sql::lock, &asked}, {Sql::now}}, bounded());
        if (!rows) return std::move(rows).error();
        const Rows& locked = rows->at(1);
        const StoreMillis now = rows->at(2).number(0, 0);
        Lookup lookup{{now, static_cast<std::uint64_t>(now) * 1000}};
        if (locked.size() != 0) lookup.read(RecordRow{locked, 0, record_column}, claim_.begin, escaped_mark);
        return lookup;
    }

    Result<Lookup> read_committed() override {
        if (!connection_->usable()) return lost("the connection ended");
        const Params bounds = own_timeouts(lock_timeout), asked = asked_row();
        auto rows =
            connection_->go_on({{Sql::own_settings, &bounds}, {Sql::own_plans}, {Sql::look, &asked}}, bounded());
        if (!rows) return std::move(rows).error();
        const Rows& seen = rows->at(2);
        Lookup lookup{{seen.number(0, now_column)}};
        if (!seen.is_null(0, record_column)) lookup.read(RecordRow{seen, 0, record_column}, claim_.begin, escaped_mark);
        return lookup;
    }

    Result<bool> take_over(const protocol::RowHead& existing, const protocol::RowHead& taken) override {
        Taking taking;
        taking.add(claim_.begin, existing, taken);
        const Params row = taking.params(), left = time_left();
        // A new savepoint, so that a rejection undoes the body but not the claim.
        auto rows = connection_->go_on({{Sql::take, &row}, {Sql::body_settings, &left}, {Sql::save_body}}, bounded());
        if (!rows) return std::move(rows).error();
        return rows->at(0).size() == 1;
    }

    Result<void> mark_unknown(const protocol::RowHead& existing, StoreMillis now) override {
        const LapsedRow lapsed{claim_.trace_id, existing.version, existing.owner};
        const Params row = lapsed_rows(std::span(&lapsed, 1), now);
        auto written = connection_->go_on({{Sql::lapse, &row}, {Sql::unguard}, {Sql::commit}}, bounded());
        if (!written) return std::move(written).error();
        return {};
    }

    Result<bool> finish_and_commit(const FinishRequest& request) override {
        // Checked first: after COMMIT is sent on a broken connection, the outcome is unknown.
        if (!connection_->usable())
            return surely_not_applied(lost("the connection ended"))
                .with_hint(
                    "the server ends a transaction that is idle for 10 s; avoid long pauses in the `atomic` body");
        const Params row = finished_row(request.status, payload::encode_response(*request.response));
        auto committed = commit(request.status == RecordStatus::rejected ? Sql::undo_body : Sql::release_body, row);
        if (committed) return true;
        if (connection_->refused().value_or(Sql::commit) != Sql::commit)
            return stopped_before_commit(std::move(committed).error());
        if (committed.error().kind() == ErrorKind::maybe_applied) connection_->spend();
        return std::move(committed).error();
    }

    Result<std::vector<Rows>> commit(Sql first, const Params& row) {
        left_.reset();
        if (claim_.unprotected) return connection_->go_on({{first}, {Sql::unguard}, {Sql::commit}}, bounded());
        return connection_->go_on({{first},
                                   {Sql::unguard},
                                   {Sql::own_identity, &connection_->identity()},
                                   {Sql::finish_mine, &row},
                                   {Sql::commit}},
                                  bounded());
    }

    static Result<bool> stopped_before_commit(Error error) {
        // The savepoint or the cursor is missing: the open transaction is one that the body started.
        if (error.code() == "postgres-3B001" || error.code() == "postgres-34000") return driver::body_ended_it();
        if (error.detail() == "SQLSTATE 22012") return false;  // see `Sql::finish_mine`
        return surely_not_applied(std::move(error));
    }

    // ---- parameters of the statements

    /// `params`, followed by the key, version and owner of this attempt's row.
    Params mine(Params params) const {
        params.add(std::string(claim_.trace_id));
        params.add(to_signed(attempt_.version()));
        params.add(std::string(bytes_of(claim_.owner)));
        return params;
    }
    Params new_row() const {
        const BeginRequest& begin = claim_.begin;
        Params params = time_left();
        params.add(std::string(begin.trace_id));
        params.add(std::string(begin.operation));
        params.add(std::string(bytes_of(begin.owner)));
        params.add(stored(begin.request_hash));
        params.add(begin.lease_millis);
        params.add(std::max(begin.retention_millis, begin.lease_millis));
        params.add(begin.not_after != 0 ? begin.not_after : std::numeric_limits<StoreMillis>::max());
        params.add(std::string(begin.instance));
        params.add(std::string(begin.request_snapshot));
        return params;
    }
    Params finished_row(RecordStatus status, std::string response) const {
        Params first;
        first.add(static_cast<std::int64_t>(status));
        Params params = mine(std::move(first));
        params.add(std::move(response));
        params.add(claim_.retention_millis);
        return params;
    }
    Params asked_row() const {
        const std::size_t alone = 0;
        return asked_rows(std::span(&claim_.begin, 1), std::span(&alone, 1));
    }
    /// The server times out no later than the client. A lock wait gets at most half of the time, which leaves time to
    /// read the row afterwards.
    Params own_timeouts(std::int64_t lock_millis) const {
        const auto left = std::chrono::duration_cast<milliseconds>(bounded() - steady_clock::now()).count();
        Params params;
        params.add(std::max<std::int64_t>(left, 1));
        params.add(std::max<std::int64_t>(std::min(lock_millis, left / 2), 1));
        return params;
    }
    Params longest_wait_and_key() const {
        Params params = own_timeouts((claim_.lock_wait.count() > 0 ? claim_.lock_wait : milliseconds::max()).count());
        params.add(std::string(claim_.trace_id));
        return params;
    }
    /// The statement timeout for the body.
    Params time_left() const {
        const auto left = std::chrono::duration_cast<milliseconds>(deadline_ - steady_clock::now()).count();
        Params params;
        params.add(std::clamp<std::int64_t>(left, 1, std::numeric_limits<std::int32_t>::max()));
        return params;
    }

    // ---- behind a pooler, where the session cannot be made read-only

    /// Whether the body left our transaction, so that its later writes may be committed.
    bool body_escaped(const AtomicReport& report) {
        if (report.error && report.error->code() == driver::body_ended_it().code()) return true;
        if (!left_) return false;
        if (*left_ == Connection::Left::ended) return true;
        if (!connection_->usable()) return false;
        extend_deadline();
        const auto undone = connection_->go_on({{Sql::undo_body}}, bounded());
        return !undone && undone.error().code() == "postgres-3B001";  // no such savepoint: another transaction
    }

    AtomicReport outcome_unknown() {
        // The claim ended with the transaction, so claim the key again to record UNKNOWN. Even if that fails, the
        // caller gets `OutcomeUnknown`.
        extend_deadline();
        AtomicReport report = ended(Kind::rolled_back, driver::body_ended_it());
        report.left_writes = true;
        if (!claim_.unprotected && !claim_.has_steps && connection_->usable() &&
            !driver::has_died(attempt_.execution())) {
            const bool claimed = !attempt_.claim();
            report.held = claimed && commit(Sql::release_body, finished_row(RecordStatus::unknown, {})).has_value();
            if (!report.held) roll_back();
        }
        report.failure = std::make_exception_ptr(base::Own<OutcomeUnknown>(
            "the `atomic` body ended its transaction behind a connection pooler, so its later writes may "
            "be committed; leave BEGIN, COMMIT and ROLLBACK to the library"));
        return report;
    }

    void extend_deadline() { deadline_ = steady_clock::now() + pool_.options().statement_timeout; }

    detail::Pool& pool_;
    const AtomicClaim& claim_;
    const std::string table_;
    Deadline deadline_;
    driver::AtomicAttempt attempt_;
    std::optional<Connection::Left> left_;  ///< how the body left the connection, until the finish is sent
    Connection* connection_ = nullptr;
};

class Runner final : public TransactionRunner {
public:
    explicit Runner(std::shared_ptr<detail::Pool> pool) : pool_(std::move(pool)) {}

    AtomicReport run(const AtomicClaim& claim, Execution& execution, const Body& body, Deadline deadline) override {
        const auto* const store = dynamic_cast<const PostgresStore*>(claim.store);
        AtomicReport report =
            Attempt(*pool_, claim, store ? store->table() : driver::default_table, execution, deadline).run(body);
        if (store && report.error) store->barrier().note(*report.error);
        return report;
    }

    bool serves(const Store& store) const noexcept override {
        const auto* const ours = dynamic_cast<const PostgresStore*>(&store);
        if (!ours) return false;
        // The role must match too, because its search path determines the table.
        const Options &here = pool_->options(), &there = ours->options();
        return here.addresses == there.addresses && here.database == there.database && here.username == there.username;
    }

    Result<void> check_steps(const Store&) const override { return {}; }

private:
    std::shared_ptr<detail::Pool> pool_;
};

}  // namespace

std::shared_ptr<TransactionRunner> runner(const Database& database) {
    return std::make_shared<Runner>(database.pool());
}

}  // namespace nebis::postgres
