// SPDX-License-Identifier: Apache-2.0
// Recovery, clean-up, purging, re-sealing, and the counts behind the backlog metrics. SQLite has no archive.
#include "payload/response_format.hpp"
#include "rows.hpp"
#include "sql/lease_counts.hpp"
#include "sql/record_columns.hpp"
#include "toolkit/backlog.hpp"

#include <algorithm>

namespace nebis::sqlite {

int Rows::raise_floor(std::uint64_t version) {
    const Resetting reset(raise_floor_);
    raise_floor_.bind_text(1, floor_name_);
    raise_floor_.bind(2, signed_version(version));
    return raise_floor_.step();
}

Result<bool> Rows::anything_to_recover(const RecoverRequest& request, StoreMillis now) {
    const Resetting reset(find_overdue_);
    find_overdue_.bind(1, now);
    find_overdue_.bind(2, now - request.min_age_millis);
    find_overdue_.bind_text(3, request.own_instance);
    find_overdue_.bind(4, 1);
    switch (find_overdue_.step()) {
        case SQLITE_ROW: return true;
        case SQLITE_DONE: return false;
        default: return failed("look for abandoned attempts");
    }
}

Result<Leases> Rows::leases(StoreMillis now) {
    const Resetting reset(count_leases_);
    count_leases_.bind(1, now);
    if (count_leases_.step() != SQLITE_ROW) return failed("count the running attempts");
    return driver::leases_of(count_leases_.number(0), count_leases_.number(1), count_leases_.number(2));
}

Result<Backlog> Rows::backlog(StoreMillis now) {
    Backlog backlog;
    {
        const Resetting reset(count_open_);
        count_open_.bind(1, static_cast<std::int64_t>(BacklogCensus::most_rows));
        int code = SQLITE_OK;
        while ((code = count_open_.step()) == SQLITE_ROW)
            backlog.open.push_back(driver::open_rows(count_open_.bytes(0), count_open_.number(1), count_open_.number(2),
                                                     count_open_.number(3), now));
        if (code != SQLITE_DONE) return failed("count the unfinished records");
    }
    const Resetting reset(find_expired_);
    find_expired_.bind(1, now);
    find_expired_.bind(2, 1);
    const int code = find_expired_.step();
    if (code == SQLITE_ROW) backlog.cleanup_lag_millis = now - find_expired_.number(2);
    if (code != SQLITE_ROW && code != SQLITE_DONE) return failed("look for expired records");
    return backlog;
}

Result<std::vector<Record>> Rows::recover(const RecoverRequest& request, StoreMillis now, const Stalls& stalls) {
    std::vector<std::string> overdue;
    {
        const Resetting reset(find_overdue_);
        find_overdue_.bind(1, now);
        find_overdue_.bind(2, now - request.min_age_millis);
        find_overdue_.bind_text(3, request.own_instance);
        // Rows in their grace period are skipped. The limit bounds that work under the write lock.
        find_overdue_.bind(4, static_cast<std::int64_t>(request.limit) * 10);
        int code = SQLITE_ROW;
        while (overdue.size() < request.limit && (code = find_overdue_.step()) == SQLITE_ROW) {
            if (stalls.grace_left(find_overdue_.number(1)) == 0) overdue.emplace_back(find_overdue_.bytes(0));
        }
        if (code != SQLITE_ROW && code != SQLITE_DONE) return failed("look for abandoned attempts");
    }
    std::vector<Record> moved;
    for (const std::string& trace_id : overdue) {
        {
            const Resetting reset(lapse_);
            lapse_.bind_blob(1, trace_id);
            lapse_.bind(2, now);
            if (lapse_.step() != SQLITE_DONE) return failed("mark an abandoned attempt as UNKNOWN");
        }
        auto found = find(trace_id, now);
        // A damaged row becomes UNKNOWN too, but is not returned.
        if (!found && code_ != SQLITE_OK) return std::move(found).error();
        if (found && found->record) moved.push_back(std::move(*found->record));
    }
    return moved;
}

Result<bool> Rows::anything_to_clean(StoreMillis now) {
    const Resetting reset(find_expired_);
    find_expired_.bind(1, now);
    find_expired_.bind(2, 1);
    switch (find_expired_.step()) {
        case SQLITE_ROW: return true;
        case SQLITE_DONE: return false;
        default: return failed("look for expired records");
    }
}

Result<std::size_t> Rows::clean(std::size_t limit, StoreMillis now) {
    std::vector<std::int64_t> expired;
    std::int64_t greatest = 0;
    {
        const Resetting reset(find_expired_);
        find_expired_.bind(1, now);
        find_expired_.bind(2, static_cast<std::int64_t>(limit));
        int code = SQLITE_OK;
        while ((code = find_expired_.step()) == SQLITE_ROW) {
            expired.push_back(find_expired_.number(0));
            greatest = std::max(greatest, find_expired_.number(1));
        }
        if (code != SQLITE_DONE) return failed("look for expired records");
    }
    for (const std::int64_t row : expired) {
        const Resetting reset(remove_);
        remove_.bind(1, row);
        if (remove_.step() != SQLITE_DONE) return failed("remove an expired record");
    }
    if (!expired.empty() &&
        raise_floor(static_cast<std::uint64_t>(std::min(greatest, driver::greatest_version))) != SQLITE_DONE)
        return failed("raise the version floor");
    return expired.size();
}

Result<bool> Rows::purge(std::string_view trace_id, std::uint64_t version) {
    {
        const Resetting reset(purge_);
        purge_.bind_blob(1, trace_id);
        purge_.bind(2, signed_version(version));
        if (purge_.step() != SQLITE_DONE) return failed("purge a record");
    }
    if (sqlite3_changes(handle_) == 0) return false;
    const auto floor = std::min(version, static_cast<std::uint64_t>(driver::greatest_version));
    if (raise_floor(floor) != SQLITE_DONE) return failed("raise the version floor");
    return true;
}

Result<RowPage> Rows::page(std::string_view after, std::size_t limit, StoreMillis now) {
    std::vector<std::string> keys;
    {
        const Resetting reset(list_);
        list_.bind_blob(1, after);
        list_.bind(2, static_cast<std::int64_t>(limit));
        int code = SQLITE_OK;
        while ((code = list_.step()) == SQLITE_ROW) keys.emplace_back(list_.bytes(0));
        if (code != SQLITE_DONE) return failed("list records");
    }
    RowPage page;
    for (const std::string& key : keys) {
        auto found = find(key, now);
        if (!found && code_ != SQLITE_OK) return std::move(found).error();
        if (!found || !found->record)
            ++page.unreadable;
        else
            page.rows.push_back(std::move(*found->record));
    }
    if (keys.size() == limit) page.last = keys.back();
    return page;
}

Result<bool> Rows::rewrite(const RewriteRequest& request) {
    const Record& seen = *request.seen;
    const std::string response = request.response ? payload::encode_response(*request.response) : std::string();
    const Resetting reset(rewrite_);
    rewrite_.bind_blob(1, seen.trace_id);
    rewrite_.bind(2, signed_version(seen.version));
    rewrite_.bind_blob(3, seen.owner.bytes);
    rewrite_.bind(4, static_cast<int>(seen.status));
    rewrite_.bind(5, seen.update_time);
    rewrite_.bind_blob(6, request.request_body);
    if (request.response)
        rewrite_.bind_blob(7, response);
    else
        rewrite_.bind_null(7);
    if (rewrite_.step() != SQLITE_DONE) return failed("rewrite a record");
    return sqlite3_changes(handle_) == 1;
}

}  // namespace nebis::sqlite
