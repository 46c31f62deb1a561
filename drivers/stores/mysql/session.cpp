// SPDX-License-Identifier: Apache-2.0
#include "session.hpp"

#include "client/errors.hpp"
#include "commit_locks.hpp"
#include "idle_timeout.hpp"
#include "requests.hpp"
#include "sql/archive_options.hpp"
#include "sql/lease_counts.hpp"
#include "toolkit/backlog.hpp"
#include "toolkit/batch_fallback.hpp"
#include "toolkit/recovery_cutoff.hpp"

#include <algorithm>
#include <utility>

namespace nebis::mysql {
namespace {

/// Which final statuses clean-up deletes.
constexpr RecordStatus cleaned[] = {RecordStatus::success, RecordStatus::fail, RecordStatus::rejected,
                                    RecordStatus::marked};

}  // namespace

Session::Session(Options options, std::string table, std::unique_ptr<Connection> connection)
    : options_(std::move(options)),
      table_(std::move(table)),
      quoted_("`" + table_ + "`"),
      archive_("`" + driver::archive_of(table_) + "`"),
      connection_(std::move(connection)) {}

Result<Answers> Session::run(const Script& script, Deadline deadline) {
    if (!connection_ || !connection_->usable()) {
        connection_.reset();
        auto opened = Connection::open(options_, deadline);
        if (!opened) return std::move(opened).error();
        connection_ = *std::move(opened);
    }
    auto answers = connection_->run(script, deadline);
    if (!answers) connection_->tidy(deadline);
    return answers;
}

Result<Answers> Session::read(const Script& script, Deadline deadline) {
    auto answers = run(script, deadline);
    if (!answers) return surely_not_applied(std::move(answers).error());
    return answers;
}

Result<Answers> Session::go_on(const Script& script, Deadline deadline) {
    // `run` would open another connection if this one had gone meanwhile; there, nothing would be locked.
    if (!connection_->usable()) {
        connection_->spend();
        return surely_not_applied(lost("the connection ended"));
    }
    return run(script, deadline);
}

// ---- find

void Session::find(std::span<const FindRequest> in, std::span<Result<FindOutcome>> out, Deadline deadline) {
    if (in.empty()) return;
    Script script;
    write_clock(script);
    const auto clock = script.statement("SELECT @ms");
    script.open("SELECT ").sql(durable_columns()).sql(" FROM ").sql(quoted_).sql(" WHERE ");
    write_keys(script, in);
    const auto found = script.close();
    auto answers = read(script, deadline);
    if (!answers) return driver::fill(out, answers.error());
    FindOutcome none;
    none.now = (*answers)[clock].number(0, 0);
    for (auto& one : out) one = none;
    const Answer& rows = (*answers)[found];
    for (std::size_t row = 0; row < rows.size(); ++row) {
        const auto at = std::lower_bound(in.begin(), in.end(), rows.bytes(row, 0),
                                         [](const FindRequest& one, auto key) { return one.trace_id < key; });
        auto& one = out[static_cast<std::size_t>(at - in.begin())];
        auto record = read_record(rows, row, none.now);
        if (record)
            one->record = *std::move(record);
        else
            one = std::move(record).error();
    }
}

// ---- upkeep

Result<bool> Session::take_turn(Deadline deadline) {
    Script script;
    write_holding(script);
    script.open("SELECT ");
    // No table is called "", so this is no record's lock.
    write_key_lock(script, {}, options_.database + "/" + table_, std::chrono::milliseconds(0));
    const auto ours = script.close();
    auto answers = read(script, deadline);
    if (!answers) return std::move(answers).error();
    if ((*answers)[ours].number(0, 0) == 1) return true;
    end_turn(deadline);
    return false;
}

void Session::end_turn(Deadline deadline) {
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
    const auto ours = take_turn(deadline);
    if (!ours) return ours.error();
    if (!*ours) return std::vector<Record>{};
    auto moved = recover_table(request, *horizon, deadline);
    end_turn(deadline);
    return moved;
}

Result<std::vector<Record>> Session::recover_table(const RecoverRequest& request, StoreMillis horizon,
                                                   Deadline deadline) {
    // A lease of 0 means "until the retention ends" (C13).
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
    for (std::size_t row = 0; row < rows.size(); ++row) ids.push_back(rows.bytes(row, 0));
    Script moving;
    // A small table would be read from end to end instead, as below.
    moving.open("UPDATE ").sql(quoted_).sql(" FORCE INDEX (PRIMARY) SET status=4,update_time=").number(now);
    moving.sql(" WHERE id IN (");
    listed(moving, ids, [&](std::string_view id) { moving.sql(id); });
    moving.sql(")").close();
    moving.statement("COMMIT");
    if (auto moved = go_on(moving, deadline); !moved) return std::move(moved).error();
    std::vector<Record> records;
    for (std::size_t row = 0; row < rows.size(); ++row) {
        // A damaged row is moved like any other, but nobody may act on what can't be read.
        auto record = read_record(rows, row, now, 1);
        if (!record) continue;
        record->status = RecordStatus::unknown;
        record->update_time = now;
        records.push_back(*std::move(record));
    }
    return records;
}

namespace {

/// Keeps the greatest version among the rows that go.
void write_floor(Script& script, const std::string& table, std::int64_t version) {
    script.open("INSERT INTO idempotent_meta (name,value) VALUES ('").sql(table).sql("/version_floor',");
    script.number(std::min(version, greatest_version)).sql(") ON DUPLICATE KEY UPDATE value=GREATEST(value,");
    script.number(std::min(version, greatest_version)).sql(")").close();
}

Script nothing_to_do() {
    Script script;
    script.statement("ROLLBACK");
    return script;
}

}  // namespace

Result<std::size_t> Session::clean(const CleanRequest& request, Deadline deadline) {
    const auto ours = take_turn(deadline);
    if (!ours) return ours.error();
    if (!*ours) return driver::upkeep_elsewhere();
    auto gone = clean_table(request.limit, deadline);
    if (gone && options_.archive.enabled && *gone < request.limit) {
        const auto forgotten = clean_archive(request.limit - *gone, deadline);
        // What was moved is done whatever becomes of the rest, which the next call sees again.
        if (forgotten)
            *gone += *forgotten;
        else if (*gone == 0)
            gone = forgotten;
    }
    end_turn(deadline);
    return gone;
}

Result<std::size_t> Session::clean_archive(std::size_t limit, Deadline deadline) {
    Script script;
    write_clock(script);
    script.open("DELETE FROM ").sql(archive_).sql(" WHERE expire_time<=@ms-").number(options_.archive.keep.count());
    script.sql(" ORDER BY expire_time LIMIT ").number(static_cast<std::int64_t>(limit));
    const auto deleted = script.close();
    auto answers = run(script, deadline);
    if (!answers) return std::move(answers).error();
    return (*answers)[deleted].affected();
}

Result<std::size_t> Session::clean_table(std::size_t limit, Deadline deadline) {
    const std::int64_t hot = options_.archive.enabled ? options_.archive.after.count() : 0;
    // Each status for itself: a range of its index, however many rows of another are due.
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
            if (auto ended = go_on(nothing_to_do(), deadline); !ended) return std::move(ended).error();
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
        if (options_.archive.enabled) {
            // A row can be there already only if it is this very one.
            deleting.open("INSERT INTO ").sql(archive_).sql(" (").sql(record_columns).sql(") SELECT ");
            deleting.sql(record_columns).sql(" FROM ").sql(quoted_).sql(" WHERE id IN (");
            listed(deleting, ids, [&](std::string_view id) { deleting.sql(id); });
            deleting.sql(") ON DUPLICATE KEY UPDATE version=VALUES(version)").close();
        }
        // A join in this order, and not a list to compare with: for a list MariaDB may read a small table from end to
        // end, whatever index it is told, and wait for each row that somebody holds, who may wait for one of ours.
        deleting.open("DELETE gone FROM JSON_TABLE('[");
        listed(deleting, ids, [&](std::string_view id) { deleting.sql(id); });
        deleting.sql("]','$[*]' COLUMNS (id BIGINT UNSIGNED PATH '$')) AS due STRAIGHT_JOIN ").sql(quoted_);
        const auto deleted = deleting.sql(" AS gone FORCE INDEX (PRIMARY) ON gone.id=due.id").close();
        deleting.statement("COMMIT");
        auto done = go_on(deleting, deadline);
        // Somebody else's transaction: what it holds is for the next time.
        if (!done && is_lock_fault(done.error())) break;
        if (!done) return std::move(done).error();
        gone += (*done)[deleted].affected();
    }
    return gone;
}

Result<bool> Session::purge(std::string_view trace_id, std::uint64_t version, Deadline deadline) {
    Script script;
    write_open(script);
    script.open("DELETE FROM ").sql(quoted_).sql(" WHERE trace_id=").bytes(trace_id);
    const auto deleted = script.sql(" AND version=").number(static_cast<std::int64_t>(version)).close();
    write_floor(script, table_, static_cast<std::int64_t>(version));
    write_commit(script);
    auto answers = run(script, deadline);
    if (!answers) return std::move(answers).error();
    return (*answers)[deleted].affected() > 0;
}

Result<StoreMillis> Session::now(Deadline deadline) {
    Script script;
    write_writable_check(script);  // health checks use this call
    write_clock(script);
    const auto clock = script.statement("SELECT @ms");
    auto answers = read(script, deadline);
    if (!answers) return std::move(answers).error();
    return (*answers)[clock].number(0, 0);
}

Result<std::string> Session::key_rule(std::string_view operation, std::string_view digest, bool accept,
                                      Deadline deadline) {
    const auto write_read = [&](Script& script) {
        script.open("SELECT digest FROM idempotent_key_rule WHERE operation=").text(operation);
        return script.close();
    };
    Script looking;
    const auto looked = write_read(looking);
    auto known = read(looking, deadline);
    if (!known) return std::move(known).error();
    if (const Answer& rule = (*known)[looked]; rule.size() == 1 && (!accept || rule.bytes(0, 0) == digest))
        return std::string(rule.bytes(0, 0));
    Script keeping;
    write_writable_check(keeping);
    write_clock(keeping);
    keeping.open("INSERT INTO idempotent_key_rule (operation,digest,update_time) VALUES (").text(operation).sql(",");
    keeping.bytes(digest).sql(",@ms) ON DUPLICATE KEY UPDATE ");
    if (accept)
        keeping.sql("digest=").bytes(digest).sql(",update_time=@ms").close();
    else
        keeping.sql("operation=operation").close();
    const auto kept = write_read(keeping);
    auto written = run(keeping, deadline);
    if (!written) return std::move(written).error();
    return std::string((*written)[kept].bytes(0, 0));
}

}  // namespace nebis::mysql
