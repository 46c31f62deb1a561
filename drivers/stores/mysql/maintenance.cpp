// SPDX-License-Identifier: Apache-2.0
// Recovery, clean-up, purging, and the counts behind the backlog metrics.
#include "client/errors.hpp"
#include "idle_timeout.hpp"
#include "requests.hpp"
#include "session.hpp"
#include "sql/archive_options.hpp"
#include "sql/lease_counts.hpp"
#include "toolkit/backlog.hpp"
#include "toolkit/recovery_cutoff.hpp"

#include <algorithm>
#include <utility>

namespace nebis::mysql {
namespace {

/// The statuses that clean-up removes.
constexpr RecordStatus cleaned[] = {RecordStatus::success, RecordStatus::fail, RecordStatus::rejected,
                                    RecordStatus::marked};

/// Raises the version floor, so that a deleted key's next record gets a greater version.
void write_floor(Script& script, const std::string& table, std::int64_t version) {
    script.open("INSERT INTO idempotent_meta (name,value) VALUES ('").sql(table).sql("/version_floor',");
    script.number(std::min(version, greatest_version)).sql(") ON DUPLICATE KEY UPDATE value=GREATEST(value,");
    script.number(std::min(version, greatest_version)).sql(")").close();
}

}  // namespace

Result<bool> Session::try_lock_maintenance(Deadline deadline) {
    Script script;
    write_holding(script);
    script.open("SELECT ");
    // The empty table name keeps this lock apart from those of the keys.
    write_key_lock(script, {}, options_.database + "/" + table_, std::chrono::milliseconds(0));
    const auto ours = script.close();
    auto answers = read(script, deadline);
    if (!answers) return std::move(answers).error();
    if ((*answers)[ours].number(0, 0) == 1) return true;
    unlock_maintenance(deadline);
    return false;
}

void Session::unlock_maintenance(Deadline deadline) {
    if (connection_) connection_->tidy(deadline);
}

Result<Leases> Session::leases(Deadline deadline) {
    Script script;
    write_clock(script);
    script.open(
        "SELECT COUNT(*),COUNT(IF(lease_expire_time<=@ms AND (lease_expire_time>0 OR (expire_time>0 AND "
        "expire_time<=@ms)),1,NULL)),COALESCE(MAX(IF(lease_expire_time>0,lease_expire_time,expire_time))-@ms,0) "
        "FROM ");
    const auto counted = script.sql(quoted_).sql(" FORCE INDEX (idx_lease) WHERE status=0").close();
    auto answers = read(script, deadline);
    if (!answers) return std::move(answers).error();
    const Answer& row = (*answers)[counted];
    return driver::leases_of(row.number(0, 0), row.number(0, 1), row.number(0, 2));
}

Result<Backlog> Session::backlog(Deadline deadline) {
    Script script;
    write_clock(script);
    const auto clock = script.statement("SELECT @ms");
    std::vector<std::size_t> counted, due;
    for (const char* const status : {"0", "4"}) {
        script.open("SELECT biz_type,").sql(status).sql(",COUNT(*),MIN(version) FROM (SELECT biz_type,version FROM ");
        script.sql(quoted_).sql(" FORCE INDEX (idx_lease) WHERE status=").sql(status);
        script.sql(" ORDER BY lease_expire_time LIMIT ").number(static_cast<std::int64_t>(most_rows));
        counted.push_back(script.sql(") open GROUP BY biz_type").close());
    }
    for (const RecordStatus status : cleaned) {
        script.open("SELECT expire_time FROM ").sql(quoted_).sql(" FORCE INDEX (idx_expire) WHERE status=");
        due.push_back(script.number(static_cast<std::int64_t>(status)).sql(" ORDER BY expire_time LIMIT 1").close());
    }
    auto answers = read(script, deadline);
    if (!answers) return std::move(answers).error();
    const StoreMillis now = (*answers)[clock].number(0, 0);
    Backlog backlog;
    for (const auto at : counted) {
        const Answer& groups = (*answers)[at];
        for (std::size_t row = 0; row < groups.size(); ++row)
            backlog.open.push_back(driver::open_rows(groups.bytes(row, 0), groups.number(row, 1), groups.number(row, 2),
                                                     groups.number(row, 3), now));
    }
    const std::int64_t stays_hot = options_.archive.enabled ? options_.archive.after.count() : 0;
    for (const auto at : due)
        if (const Answer& oldest = (*answers)[at]; oldest.size() > 0)
            backlog.cleanup_lag_millis = std::max(backlog.cleanup_lag_millis, now - oldest.number(0, 0) - stays_hot);
    return backlog;
}

Result<std::vector<Record>> Session::recover(const RecoverRequest& request, Deadline deadline) {
    const auto horizon = driver::recovery_horizon(*this, deadline);
    if (!horizon) return horizon.error();
    const auto ours = try_lock_maintenance(deadline);
    if (!ours) return ours.error();
    if (!*ours) return std::vector<Record>{};
    auto moved = recover_table(request, *horizon, deadline);
    unlock_maintenance(deadline);
    return moved;
}

Result<std::vector<Record>> Session::recover_table(const RecoverRequest& request, StoreMillis horizon,
                                                   Deadline deadline) {
    // A lease of 0 means "until the retention ends".
    Script holding;
    holding.statement("START TRANSACTION");
    write_clock(holding);
    holding.open("SELECT id,").sql(record_columns).sql(" FROM ").sql(quoted_);
    holding
        .sql(
            " FORCE INDEX (idx_lease) WHERE status=0 AND lease_expire_time<=@ms AND (lease_expire_time>0 OR "
            "(expire_time>0 AND expire_time<=@ms)) AND update_time<=@ms-")
        .number(request.min_age_millis);
    holding.sql(" AND lease_expire_time<=").number(horizon);
    if (!request.own_instance.empty()) holding.sql(" AND instance=").text(request.own_instance);
    holding.sql(" ORDER BY lease_expire_time LIMIT ").number(static_cast<std::int64_t>(request.limit));
    const auto due = holding.sql(" FOR UPDATE SKIP LOCKED").close();
    const auto clock = holding.statement("SELECT @ms");
    auto held = run(holding, deadline);
    if (!held) return surely_not_applied(std::move(held).error());
    const Answer& rows = (*held)[due];
    const StoreMillis now = (*held)[clock].number(0, 0);
    if (rows.size() == 0) {
        connection_->tidy(deadline);
        return std::vector<Record>{};
    }
    std::vector<std::string_view> ids;
    ids.reserve(rows.size());
    for (std::size_t row = 0; row < rows.size(); ++row) ids.push_back(rows.bytes(row, 0));
    Script moving;
    // Without the index hint the server would scan a small table.
    moving.open("UPDATE ").sql(quoted_).sql(" FORCE INDEX (PRIMARY) SET status=4,update_time=").number(now);
    moving.sql(" WHERE id IN (");
    listed(moving, ids, [&](std::string_view id) { moving.sql(id); });
    moving.sql(")").close();
    moving.statement("COMMIT");
    if (auto moved = resume(moving, deadline); !moved) return std::move(moved).error();
    std::vector<Record> records;
    for (std::size_t row = 0; row < rows.size(); ++row) {
        // A damaged row becomes UNKNOWN too, but is not returned.
        auto record = read_record(rows, row, now, 1);
        if (!record) continue;
        record->status = RecordStatus::unknown;
        record->update_time = now;
        records.push_back(*std::move(record));
    }
    return records;
}

Result<std::size_t> Session::clean(const CleanRequest& request, Deadline deadline) {
    const auto ours = try_lock_maintenance(deadline);
    if (!ours) return ours.error();
    if (!*ours) return driver::upkeep_elsewhere();
    auto gone =
        options_.archive.enabled ? archive_expired(request.limit, deadline) : clean_table(request.limit, deadline);
    unlock_maintenance(deadline);
    return gone;
}

Result<std::size_t> Session::clean_table(std::size_t limit, Deadline deadline) {
    const std::int64_t hot = options_.archive.enabled ? options_.archive.after.count() : 0;
    // One status at a time, so that each query reads one range of the index.
    std::size_t gone = 0;
    for (const auto status : cleaned) {
        if (gone >= limit) break;
        Script holding;
        holding.statement("START TRANSACTION");
        write_clock(holding);
        holding.open("SELECT id,version FROM ").sql(quoted_).sql(" FORCE INDEX (idx_expire) WHERE status=");
        holding.number(static_cast<int>(status)).sql(" AND expire_time<=@ms-").number(hot);
        holding.sql(" ORDER BY expire_time LIMIT ").number(static_cast<std::int64_t>(limit - gone));
        const auto due = holding.sql(" FOR UPDATE SKIP LOCKED").close();
        auto held = run(holding, deadline);
        if (!held) return surely_not_applied(std::move(held).error());
        const Answer& rows = (*held)[due];
        if (rows.size() == 0) {
            Script rollback;
            rollback.statement("ROLLBACK");
            if (auto ended = resume(rollback, deadline); !ended) return std::move(ended).error();
            continue;
        }
        std::int64_t greatest = 0;
        std::vector<std::string_view> ids;
        for (std::size_t row = 0; row < rows.size(); ++row) {
            ids.push_back(rows.bytes(row, 0));
            greatest = std::max(greatest, rows.number(row, 1));
        }
        Script deleting;
        write_floor(deleting, table_, greatest);
        if (options_.archive.enabled) write_archive_copy(deleting, ids);
        // A join in this order instead of an IN list. For a list MariaDB may scan a small table despite the index hint,
        // wait for every locked row, and deadlock with its holder.
        deleting.open("DELETE gone FROM JSON_TABLE('[");
        listed(deleting, ids, [&](std::string_view id) { deleting.sql(id); });
        deleting.sql("]','$[*]' COLUMNS (id BIGINT UNSIGNED PATH '$')) AS due STRAIGHT_JOIN ").sql(quoted_);
        const auto deleted = deleting.sql(" AS gone FORCE INDEX (PRIMARY) ON gone.id=due.id").close();
        deleting.statement("COMMIT");
        auto done = resume(deleting, deadline);
        // Another transaction holds a lock. The next clean-up tries again.
        if (!done && is_lock_fault(done.error())) break;
        if (!done) return std::move(done).error();
        gone += (*done)[deleted].affected();
    }
    return gone;
}

Result<std::vector<bool>> Session::purge_batch(std::span<const PurgeRequest> in, Deadline deadline) {
    Script script;
    write_open(script);
    std::vector<std::size_t> deletes;
    for (const PurgeRequest& one : in) {
        script.open("DELETE FROM ").sql(quoted_).sql(" WHERE trace_id=").bytes(one.trace_id);
        deletes.push_back(script.sql(" AND version=").number(static_cast<std::int64_t>(one.version)).close());
    }
    write_floor(script, table_, static_cast<std::int64_t>(std::ranges::max(in, {}, &PurgeRequest::version).version));
    write_commit(script);
    auto answers = run(script, deadline);
    if (!answers) return std::move(answers).error();
    std::vector<bool> purged(in.size());
    for (std::size_t i = 0; i < in.size(); ++i) purged[i] = (*answers)[deletes[i]].affected() > 0;
    return purged;
}

}  // namespace nebis::mysql
