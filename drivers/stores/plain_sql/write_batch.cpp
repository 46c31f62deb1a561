// SPDX-License-Identifier: Apache-2.0
#include "write_batch.hpp"

#include "sql/server_session.hpp"
#include "table.hpp"

#include <algorithm>
#include <limits>

namespace nebis::plain_sql {
namespace {

using protocol::RowHead;

/// Rows for keys that get a new owner.
struct Claims {
    Changes changes{{"trace_id", "biz_type", "status", "version", "owner", "attempts", "request_hash",
                     "lease_expire_time", "expire_time", "create_time", "update_time", "instance", "outcome_ref",
                     "request_body", "response_body"}};
    StoreMillis not_after = std::numeric_limits<StoreMillis>::max();
};

class BatchWriter {
public:
    BatchWriter(Transaction& transaction, const Batch& batch)
        : transaction_(transaction),
          dialect_(transaction.dialect()),
          batch_(batch),
          table_(transaction),
          commit_locks_(transaction) {}

    void run() {
        finish(lock_and_look());
        if (!batch_.begins.empty()) begin();
        commit_locks_.lock_and_commit();
    }

private:
    /// Locks the rows of the finishes. The same statement reads all that is needed to insert new keys.
    Rows lock_and_look() {
        constexpr std::size_t fact_count = 5;
        const Keys keys = keys_of(batch_.begins);
        const std::string facts =
            dialect_.micros() + " AS clock, " + dialect_.read_only() + " AS refusing, " +
            (keys.empty() ? "0, 0, 0"
                          : table_.version_floor() + " AS least_version, (" + table_.select("COUNT(*)", keys) +
                                ") AS existing, " + try_key_locks(transaction_, keys));
        Rows locked = table_.lock(head_columns + (", " + facts), keys_of(batch_.finishes));
        const Row row = locked.empty() ? transaction_.query("SELECT " + facts).at(0) : locked.front();
        const std::size_t first = row.size() - fact_count;
        time_ = time_of(row.at(first));
        if (number_of(row.at(first + 1)) != 0) transaction_.refuse_read_only();
        set_floor(number_of(row.at(first + 2)));
        existing_keys_ = number_of(row.at(first + 3));
        key_locks_ = row.at(first + 4).bytes;
        if (key_locks_.size() < keys.size()) transaction_.refuse_changed_session();
        return locked;
    }

    void set_floor(std::int64_t floor) {
        floor_ = static_cast<std::uint64_t>(std::clamp<std::int64_t>(floor, 0, driver::greatest_version));
    }

    void finish(const Rows& locked) {
        Changes changes{{"trace_id", "status", "owner", "lease_expire_time", "expire_time", "update_time",
                         "outcome_ref", "response_body"}};
        for (std::size_t i = 0; i < batch_.finishes.size(); ++i) {
            const FinishRequest& request = batch_.finishes[i];
            batch_.finished[i] = FinishOutcome{};
            const Row* const values = row_named(locked, request.trace_id);
            if (!values) continue;
            const RecordRow row{*values};
            auto head = driver::read_head(row);
            if (!head || !protocol::may_finish(*head, request)) continue;
            protocol::finish_row(*head, request, time_);
            changes.rows.push_back(
                {bytes_value(request.trace_id), integer_value(head->status), bytes_value(driver::bytes_of(head->owner)),
                 integer_value(head->lease_expire_time), integer_value(head->expire_time),
                 integer_value(head->update_time),
                 text_value(request.outcome_ref.empty() ? row.bytes(Column::outcome_ref) : request.outcome_ref),
                 response_value(request.response)});
            commit_locks_.add(*head, request.trace_id);
            batch_.finished[i] = driver::applied_at(time_.millis);
        }
        table_.update(changes);
    }

    void begin() {
        const Rows existing = existing_keys_ > 0 ? read_existing() : Rows();
        if (std::ssize(existing) < existing_keys_) set_floor(transaction_.number("SELECT " + table_.version_floor()));
        Claims inserts;
        Keys to_take_over;
        for (std::size_t i = 0; i < batch_.begins.size(); ++i) {
            const BeginRequest& request = batch_.begins[i];
            Result<BeginOutcome>& outcome = batch_.begun[i];
            outcome = driver::in_progress_at(time_.millis);  // if another session holds the key or its row
            if (protocol::late(request, time_.millis)) {
                outcome = driver::late_at(time_.millis);
            } else if (const Row* const row = row_named(existing, request.trace_id)) {
                if (driver::judge_unlocked(RecordRow{*row}, request, time_.millis, dialect_.hold_mark(), outcome))
                    to_take_over.push_back(request.trace_id);
            } else if (key_locks_.at(i) == '1') {
                const RowHead head = protocol::begun_row(nullptr, {}, request, floor_, time_);
                add_claim(inserts, request, head, time_.millis);
                outcome = driver::acquired(head.version, head.attempts, head.owner, time_.millis);
            }
        }
        if (!to_take_over.empty()) take_over(to_take_over);
        inserts.changes.guard = in_time(inserts);
        // Without its lock, the key may have had a record since the floor was read.
        if (!has_key_locks(dialect_))
            inserts.changes.guard +=
                " AND " + table_.version_floor() + " < " +
                transaction_.parameters().of(integer_value(protocol::next_version(0, floor_, time_)));
        table_.insert(inserts.changes);
    }

    Rows read_existing() {
        return transaction_.query(table_.select(table_.columns_for(batch_.begins), keys_of(batch_.begins)));
    }

    void take_over(const Keys& keys) {
        const Rows locked = table_.lock(table_.columns_for(batch_.begins), keys);
        Claims claims;
        Changes lapses{{"trace_id", "status", "update_time"}};
        for (std::size_t i = 0; i < batch_.begins.size(); ++i) {
            const BeginRequest& request = batch_.begins[i];
            const Row* const values = row_named(locked, request.trace_id);
            if (!values) continue;
            const RecordRow row{*values};
            const auto take = [&](const RowHead&, const RowHead& head) {
                add_claim(claims, request, head, head.attempts == 1 ? time_.millis : row.number(Column::create_time));
            };
            const auto lapse = [&](const RowHead&) {
                lapses.rows.push_back(
                    {bytes_value(request.trace_id), integer_value(RecordStatus::unknown), integer_value(time_.millis)});
            };
            driver::judge_locked(row, request, time_, dialect_.hold_mark(), batch_.begun[i], take, lapse);
        }
        claims.changes.guard = in_time(claims);
        table_.update(claims.changes);
        table_.update(lapses);
    }

    void add_claim(Claims& claims, const BeginRequest& request, const RowHead& head, StoreMillis create_time) {
        claims.changes.rows.push_back(
            {bytes_value(request.trace_id), text_value(request.operation), integer_value(head.status),
             integer_value(head.version), bytes_value(driver::bytes_of(head.owner)), integer_value(head.attempts),
             bytes_value(driver::stored(head.request_hash)), integer_value(head.lease_expire_time),
             integer_value(head.expire_time), integer_value(create_time), integer_value(head.update_time),
             text_value(request.instance), text_value(""), bytes_value(request.request_snapshot), Value{}});
        if (request.not_after != 0) claims.not_after = std::min(claims.not_after, request.not_after);
        commit_locks_.add(head, request.trace_id);
    }

    /// The write may reach the server long after the clock was read.
    std::string in_time(const Claims& claims) {
        return dialect_.millis() + " <= " + transaction_.parameters().of(integer_value(claims.not_after));
    }

    Transaction& transaction_;
    const Dialect& dialect_;
    const Batch& batch_;
    Table table_;
    CommitLocks commit_locks_;
    protocol::StoreTime time_;
    std::uint64_t floor_ = 0;
    std::int64_t existing_keys_ = 0;  ///< how many keys of the begins have a row
    std::string key_locks_;           ///< the result of `try_key_locks`
};

}  // namespace

void write_batch(Transaction& transaction, const Batch& batch) { BatchWriter(transaction, batch).run(); }

}  // namespace nebis::plain_sql
