// SPDX-License-Identifier: Apache-2.0
#include "session.hpp"

#include "requests.hpp"
#include "toolkit/batch_fallback.hpp"

#include <algorithm>
#include <utility>

namespace nebis::postgres {

using driver::acquired;
using driver::fill;
using driver::in_progress_at;
using driver::late_at;
using protocol::RowHead;
using protocol::StoreTime;

namespace {

/// The index in the batch, from `n` of WITH ORDINALITY.
std::size_t place(const Rows& rows, int row) { return static_cast<std::size_t>(rows.number(row, number_column) - 1); }

Params renewed_rows(std::span<const RenewRequest> in) {
    Array keys(bytea_type), versions(int8_type), owners(bytea_type), leases(int8_type), ask(int8_type);
    for (const auto& one : in) {
        keys.add(one.trace_id);
        versions.add(to_signed(one.version));
        owners.add(bytes_of(one.owner));
        leases.add(one.lease_millis);
        ask.add(std::int64_t{one.ask ? 1 : 0});
    }
    Params params;
    for (Array* column : {&keys, &versions, &owners, &leases, &ask}) params.add(std::move(*column));
    return params;
}

Params claimed_rows(std::span<const BeginRequest> in) {
    Array keys(bytea_type), hashes(bytea_type), owners(bytea_type);
    for (const auto& one : in) {
        keys.add(one.trace_id);
        hashes.add(stored(one.request_hash));
        owners.add(bytes_of(one.owner));
    }
    Params params;
    for (Array* column : {&keys, &hashes, &owners}) params.add(std::move(*column));
    return params;
}

/// The statement that inserts a batch's new keys.
struct Insert {
    explicit Insert(std::span<const BeginRequest> in) : params(new_rows(in)) {
        if (std::ranges::none_of(in, &BeginRequest::journal)) return;
        sql = Sql::insert_steps;
        add_journals(params, in);
    }
    Sql sql = Sql::insert_new;
    Params params;
};

/// Handles an error that occurred before COMMIT was sent.
Error before_commit(Error error, Connection* connection) {
    // Nothing was committed, but the transaction may still be open, so discard the connection.
    if (connection) connection->spend();
    return surely_not_applied(std::move(error));
}

}  // namespace

Result<std::vector<Rows>> Session::run(std::initializer_list<Step> steps, Deadline deadline) {
    const auto open = [&]() -> Result<std::unique_ptr<Connection>> {
        auto opened = Connection::open(options_, deadline, watched_);
        if (!opened) return opened;
        if (auto ready = (*opened)->prepare(table_, deadline, use_); !ready) return std::move(ready).error();
        return opened;
    };
    if (!connection_ || !connection_->usable()) {
        connection_.reset();
        auto opened = open();
        if (!opened) return std::move(opened).error();
        connection_ = *std::move(opened);
    } else if (!connection_->in_transaction()) {
        driver::follow_user(connection_, open);
    }
    if (auto passed = barrier_->pass(*connection_, deadline); !passed) return std::move(passed).error();
    auto rows = connection_->run(steps, deadline);
    if (!rows) barrier_->note(rows.error());
    return rows;
}

Result<std::vector<Rows>> Session::read(std::initializer_list<Step> steps, Deadline deadline) {
    auto rows = run(steps, deadline);
    if (!rows) return surely_not_applied(std::move(rows).error());
    return rows;
}

// ---- begin

void Session::begin(std::span<const BeginRequest> in, Begun out, Deadline deadline) {
    driver::in_one_or_each(
        in, out,
        [&](std::span<const BeginRequest> some, Begun outcomes) { return begin_batch(some, outcomes, deadline); },
        perhaps_one_row,
        [](const BeginRequest&, Result<BeginOutcome>& one) {
            // Another session is changing the row, or inserting the key without its advisory lock.
            if (is_lock_fault(one.error())) one = in_progress_at(0);
        });
}

Result<void> Session::begin_batch(std::span<const BeginRequest> in, Begun out, Deadline deadline) {
    const Insert insert(in);
    const Params claimed = claimed_rows(in);
    auto rows = run({{insert.sql, &insert.params}, {Sql::look_at_others, &claimed}}, deadline);
    if (!rows) return std::move(rows).error();
    settle_begun(in, rows->at(0), rows->at(1), out, deadline);
    return {};
}

void Session::settle_begun(std::span<const BeginRequest> in, const Rows& inserted, const Rows& others, Begun out,
                           Deadline deadline) {
    std::vector<bool> done(in.size(), false);
    for (int row = 0; row < inserted.size(); ++row) {
        const auto at = std::lower_bound(in.begin(), in.end(), inserted.bytes(row, 0),
                                         [](const BeginRequest& one, auto key) { return one.trace_id < key; });
        const auto i = static_cast<std::size_t>(at - in.begin());
        out[i] = acquired(static_cast<std::uint64_t>(inserted.number(row, 1)), 1, in[i].owner, inserted.number(row, 2));
        out[i]->wrote_journal = in[i].journal && inserted.number(row, 3) == 1;
        done[i] = true;
    }
    std::vector<std::size_t> to_take_over, left;
    for (int row = 0; row < others.size(); ++row) {
        const auto i = place(others, row);
        const auto now = others.number(row, now_column);
        if (protocol::late(in[i], now))
            out[i] = late_at(now);
        else if (driver::judge_unlocked(RecordRow{others, row, record_column}, in[i], now, escaped_mark, out[i]))
            to_take_over.push_back(i);
        done[i] = true;
    }
    take_over_each(in, to_take_over, out, deadline);
    for (std::size_t i = 0; i < in.size(); ++i)
        if (!done[i]) left.push_back(i);
    if (!left.empty()) look_at(in, left, out, deadline);
}

void Session::look_at(std::span<const BeginRequest> in, Indexes which, Begun out, Deadline deadline) {
    const Params asked = asked_rows(in, which);
    // A new snapshot, which sees the rows that prevented the inserts.
    auto rows = read({{Sql::look, &asked}}, deadline);
    if (!rows) {
        for (const auto i : which) out[i] = rows.error();
        return;
    }
    const Rows& seen = rows->at(0);
    std::vector<std::size_t> existing;
    for (int row = 0; row < seen.size(); ++row) {
        const auto i = which[place(seen, row)];
        const auto now = seen.number(row, now_column);
        const RecordRow view{seen, row, record_column};
        if (protocol::late(in[i], now))
            out[i] = late_at(now);
        else if (seen.is_null(row, record_column))
            out[i] = in_progress_at(now);
        else if (driver::judge_unlocked(view, in[i], now, escaped_mark, out[i]))
            existing.push_back(i);
    }
    take_over_each(in, existing, out, deadline);
}

Result<void> Session::take_over(std::span<const BeginRequest> in, Indexes which, Begun out, Deadline deadline) {
    const Params asked = asked_rows(in, which);
    // The clock is read after the locks are taken.
    auto rows = run({{Sql::open_transaction}, {Sql::lock, &asked}, {Sql::now}}, deadline);
    if (!rows) return before_commit(std::move(rows).error(), connection_.get());
    const Rows& locked = rows->at(1);
    const StoreMillis now = rows->at(2).number(0, 0);
    const StoreTime time{now, static_cast<std::uint64_t>(now) * 1000};
    for (const auto i : which) out[i] = in_progress_at(now);
    Taking taking;
    std::vector<std::size_t> taken;
    std::vector<LapsedRow> lapsed;
    for (int row = 0; row < locked.size(); ++row) {
        const auto i = which[place(locked, row)];
        const auto take = [&](const RowHead& head, const RowHead& made) {
            taking.add(in[i], head, made);
            taken.push_back(i);
        };
        const auto lapse = [&](const RowHead& head) { lapsed.push_back({in[i].trace_id, head.version, head.owner}); };
        driver::judge_locked(RecordRow{locked, row, record_column}, in[i], time, escaped_mark, out[i], take, lapse);
    }
    if (taken.empty() && lapsed.empty()) {
        if (auto ended = run({{Sql::roll_back}}, deadline); !ended && connection_) connection_->spend();
        return {};
    }
    const Params take = taking.params(), lapse = lapsed_rows(lapsed, now);
    // If the connection was lost, `run` would open a new one, which holds none of the transaction's locks.
    if (!connection_->usable()) return before_commit(lost("the connection ended"), connection_.get());
    auto written = connection_->run({{Sql::take, &take}, {Sql::lapse, &lapse}, {Sql::commit}}, deadline);
    if (!written) {
        barrier_->note(written.error());
        connection_->spend();
        return std::move(written).error();
    }
    if (static_cast<std::size_t>(written->at(0).size()) != taken.size() ||
        static_cast<std::size_t>(written->at(1).size()) != lapsed.size())
        return driver::locked_record_changed("postgres-trigger");
    return {};
}

// ---- finish

Result<void> Session::finish_batch(std::span<const FinishRequest> in, Finished out, Deadline deadline) {
    const Params params = finished_rows(in);
    auto rows = run({{Sql::finish, &params}}, deadline);
    if (!rows) return std::move(rows).error();
    settle_finished(rows->at(0), out);
    return {};
}

void Session::settle_finished(const Rows& finished, Finished out) {
    std::ranges::fill(out, FinishOutcome{});
    for (int row = 0; row < finished.size(); ++row)
        out[place(finished, row)] = driver::applied_at(finished.number(row, now_column));
}

Result<std::optional<StoreMillis>> Session::finish_waiting(const FinishRequest& request, Deadline deadline) {
    const Params params = finished_rows(std::span(&request, 1));
    auto rows = run({{Sql::finish_waiting, &params}}, deadline);
    if (!rows) return std::move(rows).error();
    return rows->at(0).size() == 0 ? std::nullopt : std::optional(rows->at(0).number(0, now_column));
}

Result<void> Session::write_batch(std::span<const FinishRequest> finishes, Finished finished,
                                  std::span<const BeginRequest> begins, Begun begun, Deadline deadline) {
    const Insert insert(begins);
    const Params done = finished_rows(finishes), claimed = claimed_rows(begins);
    auto rows = run({{Sql::finish, &done}, {insert.sql, &insert.params}, {Sql::look_at_others, &claimed}}, deadline);
    if (!rows) return std::move(rows).error();
    settle_finished(rows->at(0), finished);
    settle_begun(begins, rows->at(1), rows->at(2), begun, deadline);
    return {};
}

// ---- renew, find

Result<void> Session::renew_batch(std::span<const RenewRequest> in, Renewed out, Deadline deadline) {
    const Params params = renewed_rows(in);
    auto rows = run({{Sql::renew, &params}}, deadline);
    if (!rows) return std::move(rows).error();
    const Rows& written = rows->at(0);
    std::vector<bool> done(in.size(), false);
    for (int row = 0; row < written.size(); ++row) {
        const auto i = place(written, row);
        out[i] = RenewOutcome{RenewOutcome::Kind::renewed, written.number(row, now_column)};
        done[i] = true;
    }
    if (static_cast<std::size_t>(written.size()) == in.size()) return {};
    auto left = read({{Sql::still_mine, &params}}, deadline);
    if (!left) {
        for (std::size_t i = 0; i < in.size(); ++i)
            if (!done[i]) out[i] = left.error();
        return {};
    }
    const Rows& mine = left->at(0);
    for (int row = 0; row < mine.size(); ++row) {
        const auto i = place(mine, row);
        if (done[i]) continue;
        const bool still = mine.bytes(row, 2) == std::string_view("\1", 1);
        out[i] =
            RenewOutcome{still ? RenewOutcome::Kind::locked : RenewOutcome::Kind::lost, mine.number(row, now_column)};
    }
    return {};
}

void Session::find(std::span<const FindRequest> in, std::span<Result<FindOutcome>> out, Deadline deadline) {
    if (in.empty()) return;
    Array keys(bytea_type);
    for (const auto& one : in) keys.add(one.trace_id);
    Params params;
    params.add(std::move(keys));
    auto rows = read({{Sql::find, &params}}, deadline);
    if (!rows) return fill(out, rows.error());
    const Rows& found = rows->at(0);
    for (int row = 0; row < found.size(); ++row) {
        const auto i = place(found, row);
        FindOutcome one;
        one.now = found.number(row, now_column);
        if (!found.is_null(row, record_column)) {
            auto record = read_record(found, row, record_column, one.now);
            if (!record) {
                out[i] = std::move(record).error();
                continue;
            }
            one.record = *std::move(record);
        }
        out[i] = std::move(one);
    }
}

Result<StoreMillis> Session::now(Deadline deadline) {
    auto rows = read({{Sql::now}}, deadline);
    if (!rows) return std::move(rows).error();
    return rows->at(0).number(0, 0);
}

Result<std::string> Session::key_rule(std::string_view operation, std::string_view digest, bool accept,
                                      Deadline deadline) {
    Params name, kept;
    name.add(std::string(operation));
    auto known = read({{Sql::read_rule, &name}}, deadline);
    if (!known) return std::move(known).error();
    if (const Rows& rule = known->at(0); rule.size() == 1 && (!accept || rule.bytes(0, 0) == digest))
        return std::string(rule.bytes(0, 0));
    kept.add(std::string(operation));
    kept.add(std::string(digest));
    kept.add(std::int64_t{accept ? 1 : 0});
    auto written = run({{Sql::keep_rule, &kept}, {Sql::read_rule, &name}}, deadline);
    if (!written) return std::move(written).error();
    return std::string(written->at(1).bytes(0, 0));
}

}  // namespace nebis::postgres
