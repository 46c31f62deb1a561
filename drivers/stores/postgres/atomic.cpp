// SPDX-License-Identifier: Apache-2.0
#include "client/errors.hpp"
#include "client/pool.hpp"
#include "payload/response_format.hpp"
#include "postgres_store.hpp"
#include "requests.hpp"
#include "sql/atomic_reports.hpp"
#include "toolkit/begin_outcomes.hpp"

#include <algorithm>
#include <limits>
#include <utility>

namespace nebis::postgres {
namespace {

using driver::ended;
using driver::found;
using driver::not_committed;
using protocol::BeginVerdict;
using std::chrono::milliseconds;
using std::chrono::steady_clock;
using Kind = AtomicReport::Kind;

Error past_maximum_lease() {
    return Error(ErrorKind::unavailable,
                 "the `atomic` handler ran longer than `lock-renew.max-expire-millis` and was rolled back", {},
                 "raise that setting, or make the handler shorter")
        .with_code("postgres-slow");
}

/// One attempt in one transaction. The order of the steps is the protocol's, "Rules of every atomic transaction". Until
/// COMMIT is sent, whatever goes wrong is surely rolled back: the server refuses every other commit (`Sql::guard`).
class Attempt {
public:
    Attempt(detail::Pool& pool, const AtomicClaim& claim, std::string table, const Execution& execution,
            Deadline deadline)
        : pool_(pool),
          claim_(claim),
          table_(std::move(table)),
          execution_(execution),
          deadline_(deadline),
          version_(claim.version) {}

    AtomicReport run(const TransactionRunner::Body& body) {
        auto lent = pool_.lend(table_, deadline_);
        if (!lent) return ended(Kind::rolled_back, std::move(lent).error());
        connection_ = lent->get();
        AtomicReport report = in_transaction(body);
        const bool escaped = connection_->pooled() && body_escaped(report);
        if (report.kind != Kind::committed || connection_->in_transaction()) roll_back();
        return escaped ? outcome_unknown() : report;
    }

private:
    using Refused = std::optional<AtomicReport>;  ///< empty: the record is ours and locked, the body may run

    /// No step of ours waits longer for the server than a statement may take.
    Deadline bounded() const { return std::min(deadline_, steady_clock::now() + pool_.options().statement_timeout); }

    static AtomicReport failed(Error error) { return ended(Kind::rolled_back, surely_not_applied(std::move(error))); }

    void roll_back() {
        if (!connection_->usable() || !connection_->go_on({{Sql::roll_back}}, bounded())) connection_->spend();
    }

    AtomicReport in_transaction(const TransactionRunner::Body& body) {
        if (auto refused = claim()) return std::move(*refused);
        PGconn* const handle = connection_->lend();
        if (!handle) return ended(Kind::rolled_back, driver::body_left_it_unusable());
        auto [report, threw] = driver::run_body(body, handle);
        const auto left = connection_->take_back();
        left_ = left;
        if (threw && steady_clock::now() >= deadline_) report.error = past_maximum_lease();  // the likely cause
        if (threw) return report;                                                            // rolled back
        return after_body(std::move(report), left);
    }

    Refused claim() {
        if (claim_.unprotected) return claim_nothing();
        return claim_.inside ? claim_inside() : claim_before();
    }

    Refused claim_nothing() {
        const Params left = time_left();
        auto rows = connection_->go_on(
            {{Sql::open_atomic}, {Sql::guard}, {Sql::body_settings, &left}, {Sql::save_body}}, bounded());
        if (!rows) return failed(std::move(rows).error());
        return {};
    }

    Refused claim_before() {
        const Params bounds = own_timeouts(lock_timeout), row = mine(time_left());
        auto rows = connection_->go_on(
            {{Sql::open_atomic}, {Sql::guard}, {Sql::own_settings, &bounds}, {Sql::lock_mine, &row}, {Sql::save_body}},
            bounded());
        if (!rows) return failed(std::move(rows).error());
        if (rows->at(3).size() == 0) return ended(Kind::fenced_off);
        return {};
    }

    // ---- claim inside

    Refused claim_inside() {
        const Params turn = longest_wait_and_key(), row = new_row();
        auto rows = connection_->go_on(
            {{Sql::open_atomic}, {Sql::guard}, {Sql::wait_for_key, &turn}, {Sql::insert_mine, &row}, {Sql::save_body}},
            bounded());
        if (!rows) return is_lock_fault(rows.error()) ? held_too_long() : failed(std::move(rows).error());
        const Rows& inserted = rows->at(3);
        if (inserted.size() == 0) return claim_existing();
        ours(driver::acquired(static_cast<std::uint64_t>(inserted.number(0, 0)), 1, claim_.owner,
                              inserted.number(0, 1)));
        return {};
    }

    Refused claim_existing() {
        const Params asked = asked_row();
        auto rows = connection_->go_on({{Sql::own_plans}, {Sql::lock, &asked}, {Sql::now}}, bounded());
        if (!rows) return failed(std::move(rows).error());
        const Rows& locked = rows->at(1);
        const StoreMillis now = rows->at(2).number(0, 0);
        if (protocol::late(claim_.begin, now)) return found(driver::late_at(now));
        if (locked.size() == 0) return tell_what_is_committed();
        return judge(locked, now);
    }

    /// A row was there, and is locked.
    Refused judge(const Rows& locked, StoreMillis now) {
        auto head = read_head(locked, 0, record_column);
        if (!head) return failed(std::move(head).error());
        const auto verdict = judge_row(locked, 0, *head, claim_.begin, now);
        if (protocol::acquires(verdict)) return take(*head, verdict, now);
        auto begun = refused(locked, 0, *head, verdict, now);
        if (!begun) return failed(std::move(begun).error());
        if (verdict == BeginVerdict::lapse) {
            if (auto kept = lapse(*head, now); !kept) return failed(std::move(kept).error());
            begun->record->status = RecordStatus::unknown;
            begun->record->update_time = now;
        }
        return found(*std::move(begun));
    }

    Refused take(const protocol::RowHead& head, BeginVerdict verdict, StoreMillis now) {
        const protocol::StoreTime time{now, static_cast<std::uint64_t>(now) * 1000};
        const auto made = protocol::begun_row(&head, verdict, claim_.begin, 0, time);
        Taking taking;
        taking.add(claim_.begin, head, made);
        const Params row = taking.params();
        const Params left = time_left();
        // A savepoint of its own: a refusal takes back the body, not the claim.
        auto taken = connection_->go_on({{Sql::take, &row}, {Sql::body_settings, &left}, {Sql::save_body}}, bounded());
        if (!taken) return failed(std::move(taken).error());
        if (taken->at(0).size() != 1) return ended(Kind::fenced_off);
        ours(driver::acquired(made.version, made.attempts, made.owner, now));
        return {};
    }

    /// An abandoned attempt that was found has become UNKNOWN: that much is kept.
    Result<void> lapse(const protocol::RowHead& head, StoreMillis now) {
        Array keys(bytea_type), versions(int8_type), owners(bytea_type), times(int8_type);
        keys.add(claim_.trace_id);
        versions.add(to_signed(head.version));
        owners.add(bytes_of(head.owner));
        times.add(now);
        Params row;
        for (Array* column : {&keys, &versions, &owners, &times}) row.add(std::move(*column));
        auto written = connection_->go_on({{Sql::lapse, &row}, {Sql::unguard}, {Sql::commit}}, bounded());
        if (!written) return std::move(written).error();
        return {};
    }

    /// The insert waited in vain.
    AtomicReport held_too_long() {
        roll_back();
        return tell_what_is_committed();
    }

    /// Somebody holds the key or its row. That needn't be an attempt: duplicates and upkeep lock finished rows too.
    AtomicReport tell_what_is_committed() {
        if (!connection_->usable()) return failed(lost("the connection ended"));
        const Params bounds = own_timeouts(lock_timeout), asked = asked_row();
        auto rows =
            connection_->go_on({{Sql::own_settings, &bounds}, {Sql::own_plans}, {Sql::look, &asked}}, bounded());
        if (!rows) return failed(std::move(rows).error());
        const Rows& seen = rows->at(2);
        const StoreMillis now = seen.number(0, now_column);
        if (seen.is_null(0, record_column)) return found(driver::held_by_somebody(now));
        auto head = read_head(seen, 0, record_column);
        if (!head) return failed(std::move(head).error());
        const auto verdict = judge_row(seen, 0, *head, claim_.begin, now);
        // It might be had, but somebody is about to.
        if (protocol::acquires(verdict) || verdict == BeginVerdict::lapse) return found(driver::held_by_somebody(now));
        auto begun = refused(seen, 0, *head, verdict, now);
        if (!begun) return failed(std::move(begun).error());
        return found(*std::move(begun));
    }

    void ours(const BeginOutcome& begun) {
        version_ = begun.version;
        driver::tell(execution_, begun);
    }

    // ---- what the statements are given

    /// `params`, and then what tells this attempt's row.
    Params mine(Params params) const {
        params.add(std::string(claim_.trace_id));
        params.add(to_signed(version_));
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
    /// The server gives up no later than we do, and on a lock early enough for a look at the row.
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
    /// What the server allows a statement of the body.
    Params time_left() const {
        const auto left = std::chrono::duration_cast<milliseconds>(deadline_ - steady_clock::now()).count();
        Params params;
        params.add(std::clamp<std::int64_t>(left, 1, std::numeric_limits<std::int32_t>::max()));
        return params;
    }

    // ---- after the body

    AtomicReport after_body(AtomicReport report, Connection::Left left) {
        using Left = Connection::Left;
        const bool refusal = report.status == RecordStatus::rejected;
        if (left == Left::ended) return not_committed(std::move(report), driver::body_ended_it());
        if (steady_clock::now() >= deadline_) return not_committed(std::move(report), past_maximum_lease());
        if (left == Left::unusable) return not_committed(std::move(report), driver::body_left_it_unusable());
        if (left == Left::aborted && !refusal) return not_committed(std::move(report), driver::body_ignored_an_error());
        return finish(std::move(report));
    }

    AtomicReport finish(AtomicReport report) {
        const auto response = driver::kept(execution_, version_, report.response, claim_.max_response_bytes,
                                           std::chrono::milliseconds(claim_.retention_millis));
        if (!response) return not_committed(std::move(report), response.error());
        // Once COMMIT has been sent to a server that is gone, nobody knows.
        if (!connection_->usable())
            return not_committed(std::move(report),
                                 surely_not_applied(lost("the connection ended"))
                                     .with_hint("the server also ends a transaction that is idle for 10 s"));
        const Params row = finished_row(report.status, payload::encode_response(*response));
        const Sql first = report.status == RecordStatus::rejected ? Sql::undo_body : Sql::release_body;
        auto committed = commit(first, row);
        if (!committed && connection_->refused().value_or(Sql::commit) != Sql::commit)
            return stopped_before_commit(std::move(report), std::move(committed).error());
        if (!committed && committed.error().kind() != ErrorKind::maybe_applied)
            return not_committed(std::move(report), std::move(committed).error());
        report.kind = committed ? Kind::committed : Kind::ambiguous;
        report.failure = nullptr;
        if (committed) return report;
        connection_->spend();
        report.error = std::move(committed).error();
        return report;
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

    // ---- behind a pooler, where the session can't be made read-only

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
        // The claim ended with the transaction, so it is made again. If that fails, the caller still learns the
        // outcome.
        extend_deadline();
        if (!claim_.unprotected && connection_->usable()) {
            const bool claimed = !claim();
            if (!claimed || !commit(Sql::release_body, finished_row(RecordStatus::unknown, {}))) roll_back();
        }
        AtomicReport report = ended(Kind::rolled_back, driver::body_ended_it());
        report.failure = std::make_exception_ptr(OutcomeUnknown(
            "the `atomic` body ended its transaction behind a connection pooler, so its later writes may "
            "be committed; leave BEGIN, COMMIT and ROLLBACK to the library"));
        return report;
    }

    void extend_deadline() { deadline_ = steady_clock::now() + pool_.options().statement_timeout; }

    static AtomicReport stopped_before_commit(AtomicReport report, Error error) {
        // An open transaction needn't be ours: another has neither our savepoint nor our cursor.
        if (error.code() == "postgres-3B001" || error.code() == "postgres-34000")
            return not_committed(std::move(report), driver::body_ended_it());
        if (error.detail() == "SQLSTATE 22012") return ended(Kind::fenced_off);  // see `Sql::finish_mine`
        return not_committed(std::move(report), surely_not_applied(std::move(error)));
    }

    detail::Pool& pool_;
    const AtomicClaim& claim_;
    const std::string table_;
    const Execution& execution_;
    Deadline deadline_;
    std::optional<Connection::Left> left_;  ///< how the body left the connection, until the finish is sent
    Connection* connection_ = nullptr;
    std::uint64_t version_;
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
        // The role too: its search path decides where the table is.
        const Options &here = pool_->options(), &there = ours->options();
        return here.addresses == there.addresses && here.database == there.database && here.username == there.username;
    }

private:
    std::shared_ptr<detail::Pool> pool_;
};

}  // namespace

std::shared_ptr<TransactionRunner> runner(const Database& database) {
    return std::make_shared<Runner>(database.pool());
}

}  // namespace nebis::postgres
