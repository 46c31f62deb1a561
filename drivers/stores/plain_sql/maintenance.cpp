// SPDX-License-Identifier: Apache-2.0
// Recovery, clean-up, purging, and the counts behind the backlog metrics.
#include "session.hpp"
#include "sql/archive_options.hpp"
#include "sql/lease_counts.hpp"
#include "table.hpp"
#include "toolkit/backlog.hpp"
#include "toolkit/recovery_cutoff.hpp"

#include <algorithm>

namespace nebis::plain_sql {
namespace {

/// Conditions that together select the final rows. Each is one range of the index on expire_time.
std::vector<std::string> final_ranges(const Dialect& dialect) {
    if (dialect.is(Product::postgres)) return {"status <> 0 AND status <> 4 AND status BETWEEN 0 AND 5"};
    return {"status = 1", "status = 2", "status = 3", "status = 5"};
}

/// A lease of 0 means "until the retention ends".
std::string lease_is_over(const std::string& now) {
    return "lease_expire_time <= " + now + " AND (lease_expire_time > 0 OR (expire_time > 0 AND expire_time <= " + now +
           "))";
}

std::int64_t millis_before_archiving(const Options& options) {
    return options.archive.enabled ? options.archive.after.count() : 0;
}

struct DueRows {
    const char* index;
    const char* order;
    std::string condition;
    std::size_t limit;
};

/// Finds rows without a lock, locks them by key, and returns those that still meet the condition.
Rows lock_due(Transaction& transaction, const std::string& columns, const DueRows& due) {
    Table table(transaction);
    const Rows found = transaction.query("SELECT trace_id FROM " + table.quoted() +
                                         transaction.dialect().index_hint(due.index) + " WHERE " + due.condition +
                                         " ORDER BY " + due.order + " LIMIT " + driver::sql_limit(due.limit));
    Rows locked = table.lock(columns + ", " + as_number(due.condition), keys_of(found));
    std::erase_if(locked, [](const Row& row) { return number_of(row.back()) == 0; });
    return locked;
}

std::size_t remove_expired(Transaction& transaction, std::size_t limit) {
    if (!try_maintenance_lock(transaction)) fail(driver::upkeep_elsewhere());
    const Options& options = transaction.database().options;
    const std::string expired =
        " AND expire_time <= " +
        transaction.parameters().of(integer_value(clock_of_primary(transaction) - millis_before_archiving(options)));
    Rows rows;
    std::int64_t greatest = 0;
    for (const std::string& range : final_ranges(transaction.dialect())) {
        if (rows.size() == limit) break;
        for (Row& row : lock_due(transaction, "trace_id, version",
                                 {"idx_expire", "expire_time", range + expired, limit - rows.size()})) {
            greatest = std::max(greatest, number_of(row.at(1)));
            rows.push_back(std::move(row));
        }
    }
    if (rows.empty()) return 0;
    Table table(transaction);
    if (options.archive.enabled) table.copy_to_archive(keys_of(rows));
    table.remove(keys_of(rows), greatest);
    transaction.commit();
    return rows.size();
}

std::size_t remove_archived(Transaction& transaction, std::size_t limit) {
    if (!try_maintenance_lock(transaction)) fail(driver::upkeep_elsewhere());
    const Database& database = transaction.database();
    const Dialect& dialect = transaction.dialect();
    const std::string expired =
        "expire_time <= " + dialect.millis() + " - " + std::to_string(database.options.archive.keep.count());
    return transaction.write_and_commit(
        dialect.delete_first(dialect.quoted(driver::archive_of(database.table)), expired, limit));
}

}  // namespace

Result<std::vector<Record>> Session::recover(const RecoverRequest& request, Deadline deadline) {
    const auto horizon = driver::recovery_horizon(*this, deadline);
    if (!horizon) return horizon.error();
    return transact(*database_, Purpose::maintenance, deadline, [&](Transaction& transaction) {
        std::vector<Record> records;
        if (!try_maintenance_lock(transaction)) return records;
        const StoreMillis now = clock_of_primary(transaction);
        Parameters& parameters = transaction.parameters();
        std::string due = "status = 0 AND " + lease_is_over(parameters.of(integer_value(std::min(now, *horizon)))) +
                          " AND update_time <= " + parameters.of(integer_value(now - request.min_age_millis));
        if (!request.own_instance.empty()) due += " AND instance = " + parameters.text(request.own_instance);
        Changes changes{{"trace_id", "status", "update_time"}};
        for (const Row& row :
             lock_due(transaction, record_columns, {"idx_lease", "lease_expire_time", due, request.limit})) {
            changes.rows.push_back(
                {bytes_value(row.at(0).bytes), integer_value(RecordStatus::unknown), integer_value(now)});
            // A damaged row becomes UNKNOWN too, but is not returned.
            auto record = driver::read_record(RecordRow{row}, now);
            if (!record) continue;
            record->status = RecordStatus::unknown;
            record->update_time = now;
            records.push_back(*std::move(record));
        }
        Table(transaction).update(changes);
        transaction.commit();
        return records;
    });
}

Result<std::size_t> Session::clean(const CleanRequest& request, Deadline deadline) {
    const auto pass = [&](std::size_t (*remove)(Transaction&, std::size_t)) {
        return [&, remove](std::size_t limit) {
            return transact(*database_, Purpose::maintenance, deadline,
                            [&](Transaction& transaction) { return remove(transaction, limit); });
        };
    };
    if (!database_->options.archive.enabled) return pass(remove_expired)(request.limit);
    return driver::clean_with_archive(request.limit, pass(remove_expired), pass(remove_archived));
}

Result<std::vector<bool>> Session::purge_batch(std::span<const PurgeRequest> in, Deadline deadline) {
    return transact(*database_, Purpose::maintenance, deadline, [&](Transaction& transaction) {
        Table table(transaction);
        Rows locked = table.lock("trace_id, version", keys_of(in));
        std::vector<bool> purged;
        Keys keys;
        std::int64_t greatest = 0;
        for (const PurgeRequest& request : in) {
            // A purge waits for a locked row, which it would otherwise report as missing.
            if (!row_named(locked, request.trace_id))
                for (Row& row :
                     transaction.query(table.select("trace_id, version", {request.trace_id}) + " FOR UPDATE"))
                    locked.push_back(std::move(row));
            const Row* const row = row_named(locked, request.trace_id);
            const auto version = static_cast<std::int64_t>(request.version);
            purged.push_back(row && number_of(row->at(1)) == version);
            if (!purged.back()) continue;
            keys.push_back(request.trace_id);
            greatest = std::max(greatest, version);
        }
        table.remove(keys, greatest);
        transaction.commit();
        return purged;
    });
}

Result<Leases> Session::leases(Deadline deadline) {
    return transact(*database_, Purpose::maintenance, deadline, [&](Transaction& transaction) {
        const Dialect& dialect = transaction.dialect();
        const Rows rows = transaction.query_and_commit(
            "SELECT COUNT(*), COUNT(CASE WHEN " + lease_is_over(dialect.millis()) +
            " THEN 1 END), MAX(CASE WHEN lease_expire_time > 0 THEN lease_expire_time ELSE expire_time END) - " +
            dialect.millis() + " FROM " + dialect.quoted(database_->table) + dialect.index_hint("idx_lease") +
            " WHERE status = 0");
        const Row& row = rows.at(0);
        return driver::leases_of(number_of(row.at(0)), number_of(row.at(1)), number_of(row.at(2)));
    });
}

Result<Backlog> Session::backlog(Deadline deadline) {
    return transact(*database_, Purpose::maintenance, deadline, [&](Transaction& transaction) {
        const Dialect& dialect = transaction.dialect();
        const std::string table = dialect.quoted(database_->table);
        std::string select = "SELECT " + dialect.millis();
        for (const std::string& range : final_ranges(dialect))
            select += ", (SELECT expire_time FROM " + table + dialect.index_hint("idx_expire") + " WHERE " + range +
                      " ORDER BY expire_time LIMIT 1)";
        const Row times = transaction.query(select).at(0);
        const StoreMillis now = number_of(times.at(0));
        Backlog backlog;
        for (const Value& oldest : std::span(times).subspan(1))
            if (oldest.kind != Value::Kind::null)
                backlog.cleanup_lag_millis = std::max(
                    backlog.cleanup_lag_millis, now - number_of(oldest) - millis_before_archiving(database_->options));
        for (const RecordStatus open : {RecordStatus::processing, RecordStatus::unknown}) {
            const int status = static_cast<int>(open);
            const Rows groups =
                transaction.query("SELECT biz_type, COUNT(*), MIN(version) FROM (SELECT biz_type, version FROM " +
                                  table + dialect.index_hint("idx_lease") +
                                  " WHERE status = " + std::to_string(status) + " ORDER BY lease_expire_time LIMIT " +
                                  driver::sql_limit(most_rows) + ") AS unfinished GROUP BY biz_type");
            for (const Row& group : groups)
                backlog.open.push_back(
                    driver::open_rows(group.at(0).bytes, status, number_of(group.at(1)), number_of(group.at(2)), now));
        }
        return backlog;
    });
}

}  // namespace nebis::plain_sql
