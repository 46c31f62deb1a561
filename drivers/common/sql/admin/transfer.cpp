// SPDX-License-Identifier: Apache-2.0
#include "sql/admin/transfer.hpp"

#include "base/ascii.hpp"
#include "base/number.hpp"
#include "sql/admin/record_lists.hpp"
#include "sql/record_columns.hpp"

#include <algorithm>
#include <array>

namespace nebis::driver {
namespace {

/// A page or a statement has bodies up to this size, or one larger record.
constexpr std::int64_t scan_page_bytes = std::int64_t{8} << 20;
constexpr std::size_t insert_statement_bytes = std::size_t{256} << 10;
/// SQLite limits the depth of a condition, and prepares statements with many parameters slowly.
constexpr std::size_t transfer_statement_rows = 100;

constexpr std::array<std::string_view, 15> transferred_columns{
    "trace_id",     "biz_type",          "status",       "version",     "owner",       "attempts",
    "request_hash", "lease_expire_time", "expire_time",  "create_time", "update_time", "instance",
    "outcome_ref",  "request_body",      "response_body"};

std::array<std::string, transferred_columns.size()> transferred_values(AdminDialect& sql, const Record& record) {
    return {sql.bytes(record.trace_id),
            sql.text(record.operation),
            std::to_string(static_cast<int>(record.status)),
            std::to_string(record.version),
            sql.bytes(bytes_of(record.owner)),
            std::to_string(record.attempts),
            sql.bytes(stored(record.request_hash)),
            std::to_string(record.lease_expire_time),
            std::to_string(record.expire_time),
            std::to_string(record.create_time),
            std::to_string(record.update_time),
            sql.text(record.instance),
            sql.text(record.outcome_ref),
            record.request_body.empty() ? "NULL" : sql.bytes(record.request_body),
            record.response ? sql.bytes(payload::encode_response(*record.response)) : "NULL"};
}

std::string comma_list(const auto& items) {
    std::string list;
    for (const auto& item : items) append_item(list, item);
    return list;
}

/// The `+ 0` keeps the planner on the index of trace ids.
std::string is_as_seen(const std::string& trace_id, const Record& seen) {
    return "(trace_id = " + trace_id + " AND version = " + std::to_string(seen.version) +
           " AND status + 0 = " + std::to_string(static_cast<int>(seen.status)) +
           " AND update_time = " + std::to_string(seen.update_time) + ")";
}

std::string cursor_number(std::string_view digits) {
    return std::to_string(base::parse_number<std::int64_t>(digits).value_or(0));
}

/// Selects the rows after a cursor, which is "<version>:<trace id>".
std::string rows_after(AdminDialect& sql, RecordArea area, std::string_view cursor) {
    if (cursor.empty()) return "1 = 1";
    const std::string version = cursor_number(base::next_piece(cursor, ':'));
    const std::string trace_id = sql.bytes(cursor);
    if (area == RecordArea::table) return "trace_id > " + trace_id;
    return "trace_id >= " + trace_id + " AND (trace_id > " + trace_id + " OR version > " + version + ")";
}

/// Selects the rows up to and including this one.
std::string rows_through(AdminDialect& sql, RecordArea area, std::string_view last, std::int64_t version) {
    const std::string trace_id = sql.bytes(last);
    if (area == RecordArea::table) return "trace_id <= " + trace_id;
    return "trace_id <= " + trace_id + " AND (trace_id < " + trace_id + " OR version <= " + std::to_string(version) +
           ")";
}

}  // namespace

TransferTraits SqlTransfer::transfer_traits() const noexcept { return {.archive = areas_.archive.has_value()}; }

const ListedTable& SqlTransfer::table_of(RecordArea area) const {
    return area == RecordArea::archive ? areas_.archive.value() : areas_.records;
}

std::string SqlTransfer::floor_name() { return dialect_.text(areas_.records.name + "/version_floor"); }

Result<void> SqlTransfer::commit(const std::string& statement, Deadline deadline) {
    auto written = dialect_.write(statement, Durability::durable, deadline);
    if (!written) return std::move(written).error();
    return {};
}

// The sizes are read first, so that large responses make the page shorter.
Result<ScanPage<Record>> SqlTransfer::scan_records(RecordArea area, std::string_view cursor, std::size_t limit,
                                                   Deadline deadline) {
    const std::string order = area == RecordArea::table ? " ORDER BY trace_id" : " ORDER BY trace_id, version";
    const auto sizes = dialect_.read(
        "SELECT trace_id, version, coalesce(length(request_body), 0) + coalesce(length(response_body), 0) FROM " +
            dialect_.quoted(table_of(area).name) + " WHERE " + rows_after(dialect_, area, cursor) + order + " LIMIT " +
            sql_limit(limit),
        deadline);
    if (!sizes) return sizes.error();
    if (sizes->empty()) return ScanPage<Record>();
    std::size_t count = 0;
    for (std::int64_t bytes = 0; count < sizes->size() && bytes < scan_page_bytes; ++count)
        bytes += (*sizes)[count][2].number;
    const SqlRow& last = (*sizes)[count - 1];
    auto page = whole_records(dialect_, table_of(area),
                              rows_after(dialect_, area, cursor) + " AND " +
                                  rows_through(dialect_, area, last[0].bytes, last[1].number) + order,
                              deadline);
    if (!page) return page;
    if (page->items.size() > limit) {  // rows were inserted between the two reads
        page->items.resize(limit);
        page->next = std::to_string(page->items.back().version) + ":" + page->items.back().trace_id;
    } else if (count < sizes->size() || count == limit) {
        page->next = std::to_string(last[1].number) + ":" + last[0].bytes;
    }
    return page;
}

Result<std::vector<Record>> SqlTransfer::get_records(RecordArea area, std::span<const std::string> trace_ids,
                                                     Deadline deadline) {
    if (trace_ids.empty()) return std::vector<Record>();
    std::string list;
    for (const std::string& trace_id : trace_ids) append_item(list, dialect_.bytes(trace_id));
    auto page = whole_records(dialect_, table_of(area), "trace_id IN (" + list + ")", deadline);
    if (!page) return std::move(page).error();
    return std::move(page->items);
}

Result<void> SqlTransfer::insert_records(RecordArea area, std::span<const Record> records, Deadline deadline) {
    while (!records.empty()) {
        std::string rows;
        std::size_t count = 0;
        for (std::size_t bytes = 0; count < std::min(records.size(), transfer_statement_rows); ++count) {
            const Record& record = records[count];
            bytes += record.request_body.size() + (record.response ? record.response->body.size() : 0);
            if (bytes > insert_statement_bytes && count > 0) break;
            append_item(rows, "(" + comma_list(transferred_values(dialect_, record)) + ")");
        }
        auto inserted = commit(dialect_.upsert({dialect_.quoted(table_of(area).name), comma_list(transferred_columns),
                                                rows, area == RecordArea::table ? "trace_id" : "trace_id, version"}),
                               deadline);
        if (!inserted) return inserted;
        records = records.subspan(count);
    }
    return {};
}

Result<bool> SqlTransfer::replace_record(const Record& seen, const Record& record, Deadline deadline) {
    const auto values = transferred_values(dialect_, record);
    std::string changes;
    for (std::size_t i = 1; i < values.size(); ++i)
        append_item(changes, std::string(transferred_columns[i]) + " = " + values[i]);
    const auto changed = dialect_.write(
        "UPDATE " + dialect_.quoted(areas_.records.name) + " SET " + changes + " WHERE " + is_as_seen(values[0], seen),
        Durability::durable, deadline);
    if (!changed) return changed.error();
    return *changed > 0;
}

Result<std::size_t> SqlTransfer::remove_records(RecordArea area, std::span<const Record> seen, Deadline deadline) {
    std::size_t removed = 0;
    if (seen.empty()) return removed;
    if (auto raised = raise_version_floor(std::ranges::max_element(seen, {}, &Record::version)->version, deadline);
        !raised)
        return std::move(raised).error();
    while (!seen.empty()) {
        const auto part = seen.first(std::min(seen.size(), transfer_statement_rows));
        std::string trace_ids, unchanged;
        for (const Record& record : part) {
            const std::string trace_id = dialect_.bytes(record.trace_id);
            append_item(trace_ids, trace_id);
            append_item(unchanged, is_as_seen(trace_id, record), " OR ");
        }
        auto count = dialect_.write("DELETE FROM " + dialect_.quoted(table_of(area).name) + " WHERE trace_id IN (" +
                                        trace_ids + ") AND (" + unchanged + ")",
                                    Durability::durable, deadline);
        if (!count) return count;
        removed += *count;
        seen = seen.subspan(part.size());
    }
    return removed;
}

Result<std::uint64_t> SqlTransfer::version_floor(Deadline deadline) {
    const auto rows = dialect_.read(
        "SELECT " + dialect_.quoted("value") + " FROM idempotent_meta WHERE name = " + floor_name(), deadline);
    if (!rows) return rows.error();
    return static_cast<std::uint64_t>(rows->empty() ? 0 : std::max<std::int64_t>(rows->front().front().number, 0));
}

Result<void> SqlTransfer::raise_version_floor(std::uint64_t floor, Deadline deadline) {
    const std::string value = std::to_string(std::min<std::uint64_t>(floor, greatest_version));
    const std::string column = dialect_.quoted("value");  // a keyword in H2
    auto inserted =
        commit(dialect_.upsert({"idempotent_meta", "name, " + column, "(" + floor_name() + ", " + value + ")", "name"}),
               deadline);
    if (!inserted) return inserted;
    return commit("UPDATE idempotent_meta SET " + column + " = " + value + " WHERE name = " + floor_name() + " AND " +
                      column + " < " + value,
                  deadline);
}

// Entries with the same id tag name the same record, so the next page may skip the rest of them.
Result<ScanPage<std::string>> SqlTransfer::scan_entries(std::string_view cursor, std::size_t limit, Deadline deadline) {
    auto rows = dialect_.read("SELECT trace_id, id_tag FROM idempotent_search WHERE id_tag " +
                                  (cursor.empty() ? "IS NOT NULL" : "> " + cursor_number(cursor)) +
                                  " ORDER BY id_tag LIMIT " + sql_limit(limit),
                              deadline);
    if (!rows) return std::move(rows).error();
    ScanPage<std::string> page;
    for (SqlRow& row : *rows) page.items.push_back(std::move(row[0].bytes));
    if (rows->size() == limit) page.next = std::to_string(rows->back()[1].number);
    return page;
}

Result<void> SqlTransfer::remove_entries(std::span<const std::int64_t> id_tags, Deadline deadline) {
    if (id_tags.empty()) return {};
    std::string list;
    for (const std::int64_t tag : id_tags) append_item(list, std::to_string(tag));
    return commit("DELETE FROM idempotent_search WHERE id_tag IN (" + list + ")", deadline);
}

Result<ScanPage<Note>> SqlTransfer::scan_notes(std::string_view cursor, std::size_t limit, Deadline deadline) {
    std::string after;
    if (!cursor.empty()) {
        const std::string topic = dialect_.text(base::next_piece(cursor, '\0'));
        after = " WHERE " + dialect_.notes_after(topic, dialect_.text(cursor));
    }
    auto rows = dialect_.read("SELECT topic, name, body, expire_time, " + dialect_.now() + " FROM idempotent_note" +
                                  after + " ORDER BY topic, name LIMIT " + sql_limit(limit),
                              deadline);
    if (!rows) return std::move(rows).error();
    ScanPage<Note> page;
    if (rows->size() == limit) page.next = rows->back()[0].bytes + '\0' + rows->back()[1].bytes;
    for (SqlRow& row : *rows)
        if (const std::int64_t left = row[3].number - row[4].number; left > 0)
            page.items.push_back({std::move(row[0].bytes), std::move(row[1].bytes), std::move(row[2].bytes), left});
    return page;
}

Result<void> SqlTransfer::remove_notes(std::span<const Note> notes, Deadline deadline) {
    for (auto next = notes.begin(); next != notes.end();) {
        const std::string& topic = next->topic;
        std::string names;
        for (; next != notes.end() && next->topic == topic; ++next) append_item(names, dialect_.text(next->name));
        auto removed =
            commit("DELETE FROM idempotent_note WHERE topic = " + dialect_.text(topic) + " AND name IN (" + names + ")",
                   deadline);
        if (!removed) return removed;
    }
    return {};
}

}  // namespace nebis::driver
