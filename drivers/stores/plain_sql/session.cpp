// SPDX-License-Identifier: Apache-2.0
#include "session.hpp"

#include "claims/mysql_claim.hpp"
#include "claims/quick_claim.hpp"
#include "payload/record_details.hpp"
#include "table.hpp"
#include "toolkit/batch_fallback.hpp"
#include "toolkit/begin_outcomes.hpp"
#include "toolkit/skipped_finishes.hpp"

#include <algorithm>
#include <thread>

namespace nebis::plain_sql {
namespace {

/// A finish usually finds its row locked by a renewal, which ends with one commit.
constexpr std::chrono::milliseconds locked_finish_patience{1000};

/// The requests from `first` up to `last`, counting finishes before begins.
Batch part_of(const Batch& batch, std::size_t first, std::size_t last) {
    const std::size_t finishes = batch.finishes.size();
    const std::size_t from = std::min(first, finishes), to = std::min(last, finishes);
    const std::size_t begins = (last - to) - (first - from);
    return {batch.finishes.subspan(from, to - from), batch.finished.subspan(from, to - from),
            batch.begins.subspan(first - from, begins), batch.begun.subspan(first - from, begins)};
}

bool still_matches(const Record& record, const FinishRequest& request) {
    protocol::RowHead head;
    head.status = record.status;
    head.version = record.version;
    head.owner = record.owner;
    return protocol::may_finish(head, request);
}

void renew_batch(Transaction& transaction, std::span<const RenewRequest> in, std::span<Result<RenewOutcome>> out) {
    using Kind = RenewOutcome::Kind;
    Table table(transaction);
    const std::string facts = transaction.dialect().read_only() + ", " + transaction.dialect().micros();
    const Rows locked = table.lock(head_columns + (", " + facts), keys_of(in));
    const Row first = locked.empty() ? transaction.query("SELECT " + facts).at(0) : locked.front();
    if (number_of(first.at(first.size() - 2)) != 0) transaction.refuse_read_only();
    const protocol::StoreTime time = time_of(first.back());
    const Rows visible =
        locked.size() == in.size() ? Rows() : transaction.query(table.select(head_columns, keys_of(in)));
    Changes changes{{"trace_id", "lease_expire_time", "expire_time", "update_time"}};
    for (std::size_t i = 0; i < in.size(); ++i) {
        out[i] = RenewOutcome{Kind::lost, time.millis};
        const Row* const ours = row_named(locked, in[i].trace_id);
        const Row* const row = ours ? ours : row_named(visible, in[i].trace_id);
        if (!row) continue;
        auto head = driver::read_head(RecordRow{*row});
        if (!head || !protocol::may_renew(*head, in[i], time.millis)) continue;
        out[i]->kind = ours ? Kind::renewed : Kind::locked;
        if (!ours) continue;
        protocol::renew_row(*head, in[i], time);
        changes.rows.push_back({bytes_value(in[i].trace_id), integer_value(head->lease_expire_time),
                                integer_value(head->expire_time), integer_value(head->update_time)});
    }
    table.update(changes);
    transaction.commit();
}

}  // namespace

void Session::write(std::span<const FinishRequest> finishes, std::span<Result<FinishOutcome>> finished,
                    std::span<const BeginRequest> begins, std::span<Result<BeginOutcome>> begun, Deadline deadline) {
    if (finishes.empty() && begins.empty()) return;
    write_or_split({finishes, finished, begins, begun}, deadline);
    // The rest of the batch must get its outcomes well before the deadline.
    const Deadline now = std::chrono::steady_clock::now();
    const Deadline patience = now + std::min<Deadline::duration>(locked_finish_patience, (deadline - now) / 4);
    driver::settle_skipped(
        finishes, finished,
        [&](auto some, auto outcomes) {
            write_or_split({some, outcomes}, deadline);
        },
        [&](const FinishRequest& one) { return settle(one, patience, deadline); });
}

void Session::write_or_split(const Batch& batch, Deadline deadline, bool quickly) {
    const std::size_t size = batch.finishes.size() + batch.begins.size();
    std::vector<std::size_t> open;
    bool peeks = false;
    const auto work = [&](Transaction& transaction) {
        const bool only_claims = quickly && batch.finishes.empty();
        peeks = only_claims && transaction.dialect().reads_without_settings;
        if (only_claims && transaction.joins())
            open = quick_claim(transaction, batch.begins, batch.begun);
        else if (peeks)
            open = mysql_claim(transaction, batch.begins, batch.begun);
        else
            write_batch(transaction, batch);
    };
    const auto attempt = [&] {
        return transact(*database_, batch.finishes.empty() ? Purpose::request : Purpose::finish, deadline, work);
    };
    const Result<void> written = size == 1 ? repeat_lost_races(attempt) : attempt();
    if (written) return begin_rest(batch, open, deadline);
    const Error& error = written.error();
    if (const auto dialect = database_->dialect();
        peeks && dialect && !dialect->reads_without_settings && error.kind() != ErrorKind::maybe_applied)
        return write_or_split(batch, deadline, false);  // a proxy has refused the read
    driver::fill(batch.finished, error);
    driver::fill(batch.begun, error);
    if (!perhaps_one_row(error)) return;
    if (size > 1) {
        write_or_split(part_of(batch, 0, size / 2), deadline, quickly);
        write_or_split(part_of(batch, size / 2, size), deadline, quickly);
    } else if (is_too_big(error)) {
        write_without_body(batch, deadline);
    } else if (is_locked(error) && !batch.begun.empty()) {
        batch.begun[0] = driver::in_progress_at(0);
    }
}

void Session::begin_rest(const Batch& batch, std::span<const std::size_t> open, Deadline deadline) {
    if (open.empty()) return;
    std::vector<BeginRequest> begins;
    for (const std::size_t i : open) begins.push_back(batch.begins[i]);
    std::vector<Result<BeginOutcome>> begun(open.size(), BeginOutcome{});
    write_or_split({{}, {}, begins, begun}, deadline, open.size() < batch.begins.size());
    for (std::size_t n = 0; n < open.size(); ++n) batch.begun[open[n]] = std::move(begun[n]);
}

void Session::write_without_body(Batch batch, Deadline deadline) {
    if (batch.finishes.empty()) {
        BeginRequest bare = batch.begins[0];
        const std::size_t details = payload::details_size(bare.request_snapshot, bare.request_hash);
        if (details >= bare.request_snapshot.size()) return;
        bare.request_snapshot = bare.request_snapshot.substr(0, details);
        batch.begins = {&bare, 1};
        return write_or_split(batch, deadline);
    }
    FinishRequest bare = batch.finishes[0];
    if (!bare.response || bare.response->tombstone) return;
    const Response tombstone{bare.response->status == payload::sealed_status ? 0 : bare.response->status, {}, {}, true};
    bare.response = &tombstone;
    batch.finishes = {&bare, 1};
    write_or_split(batch, deadline);
}

Result<FinishOutcome> Session::settle(const FinishRequest& request, Deadline patience, Deadline deadline) {
    const FindRequest key{request.trace_id};
    for (std::chrono::milliseconds pause{1};; pause += pause / 2 + std::chrono::milliseconds(1)) {
        Result<FindOutcome> found = FindOutcome{};
        find({&key, 1}, {&found, 1}, deadline);
        if (!found) return std::move(found).error();
        if (!found->record || !still_matches(*found->record, request))
            return FinishOutcome{false, std::move(found->record), found->now};
        Result<FinishOutcome> outcome = FinishOutcome{};
        write_or_split({{&request, 1}, {&outcome, 1}}, deadline);
        if (!outcome || outcome->applied) return outcome;
        if (std::chrono::steady_clock::now() + pause >= patience) return locked_row(*database_->dialect());
        std::this_thread::sleep_for(pause);
    }
}

void Session::renew(std::span<const RenewRequest> in, std::span<Result<RenewOutcome>> out, Deadline deadline) {
    driver::in_one_or_each(
        in, out,
        [&](std::span<const RenewRequest> some, std::span<Result<RenewOutcome>> outcomes) {
            return transact(*database_, Purpose::renewal, deadline,
                            [&](Transaction& transaction) { renew_batch(transaction, some, outcomes); });
        },
        perhaps_one_row,
        [](const RenewRequest&, Result<RenewOutcome>& outcome) {
            if (is_locked(outcome.error())) outcome = RenewOutcome{RenewOutcome::Kind::locked, 0};
        });
}

void Session::find(std::span<const FindRequest> in, std::span<Result<FindOutcome>> out, Deadline deadline) {
    if (in.empty()) return;
    const auto done = transact(*database_, Purpose::request, deadline, [&](Transaction& transaction) {
        Table table(transaction);
        // The join returns the clock even if no key has a row.
        const Rows rows =
            transaction.query_and_commit("SELECT " + table.durable_columns() + ", " + transaction.dialect().millis() +
                                         " FROM (SELECT 1 AS one) AS one_row LEFT JOIN " + table.quoted() + " ON " +
                                         table.is_one_of("trace_id", keys_of(in)));
        const StoreMillis now = number_of(rows.at(0).back());
        for (std::size_t i = 0; i < in.size(); ++i) {
            out[i] = FindOutcome{std::nullopt, now};
            const Row* const row = row_named(rows, in[i].trace_id);
            if (!row) continue;
            if (auto record = driver::read_record(RecordRow{*row}, now))
                out[i]->record = *std::move(record);
            else
                out[i] = std::move(record).error();
        }
    });
    if (!done) driver::fill(out, done.error());
}

// Health checks use this call, so it fails on a read-only server.
Result<StoreMillis> Session::now(Deadline deadline) {
    return transact(*database_, Purpose::request, deadline, clock_of_primary);
}

Result<std::string> Session::key_rule(std::string_view operation, std::string_view digest, bool accept,
                                      Deadline deadline) {
    const auto work = [&](Transaction& transaction) -> std::string {
        const Dialect& dialect = transaction.dialect();
        const std::string name = transaction.parameters().text(operation);
        const std::string select = "SELECT digest FROM idempotent_key_rule WHERE operation = " + name;
        const Rows known = transaction.query(select);
        if (!known.empty() && (!accept || known[0].at(0).bytes == digest)) return known[0].at(0).bytes;
        transaction.write(
            dialect.upsert({"idempotent_key_rule", "operation, digest, update_time",
                            "(" + name + ", " + transaction.parameters().bytes(digest) + ", " + dialect.millis() + ")",
                            "operation", accept ? "digest, update_time" : ""}));
        // Without the lock, TiDB would not show a rule that another instance has just stored.
        return transaction.query_and_commit(select + " FOR UPDATE").at(0).at(0).bytes;
    };
    const auto attempt = [&] { return transact(*database_, Purpose::request, deadline, work); };
    for (;;)
        if (auto stored = repeat_lost_races(attempt); stored || !is_locked(stored.error())) return stored;
}

}  // namespace nebis::plain_sql
