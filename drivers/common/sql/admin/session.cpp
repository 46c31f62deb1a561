// SPDX-License-Identifier: Apache-2.0
// The statements on idempotent_search, idempotent_note and idempotent_audit.
#include "protocol/change_counter.hpp"
#include "sql/admin/dialect.hpp"
#include "sql/admin/record_lists.hpp"
#include "sql/admin/transfer.hpp"

#include <algorithm>
#include <format>
#include <tuple>

namespace nebis::driver {
namespace {

/// A statement holds notes up to this size, or one larger note.
constexpr std::size_t note_bytes_per_statement = std::size_t{256} * 1024;
/// Keeps `now + keep` inside 63 bits.
constexpr std::int64_t longest_keep = std::int64_t{1} << 60;

constexpr std::string_view audit_columns =
    "id, create_time, actor, source, action, operation, record_id, version, reason, result, detail";

/// Names and ids are printable ASCII. A bound may hold any byte, which a server would refuse as text.
std::string ascii_bound(std::string_view bound) {
    std::string ascii(bound);
    for (char& c : ascii) c = static_cast<char>(std::clamp<int>(static_cast<unsigned char>(c), 0x01, 0x7F));
    return ascii;
}

AuditEntry audit_entry_of(SqlRow& row) {
    const auto text = [&](std::size_t column) { return std::move(row.at(column).bytes); };
    return {.id = text(0),
            .time = row.at(1).number,
            .actor = text(2),
            .source = text(3),
            .action = text(4),
            .operation = text(5),
            .record_id = text(6),
            .version = static_cast<std::uint64_t>(row.at(7).number),
            .reason = text(8),
            .result = text(9),
            .detail = text(10)};
}

class SqlAdminSession final : public AdminSession, public SqlTransfer, public protocol::ChangeCounter {
public:
    SqlAdminSession(std::unique_ptr<AdminDialect> dialect, AdminTables tables)
        : SqlTransfer(*dialect, tables), sql_(std::move(dialect)), tables_(std::move(tables)) {}

    Result<AdminSchema> schema(Deadline deadline) override {
        auto tables = sql_->has_admin_tables(deadline);
        if (!tables) return std::move(tables).error();
        auto index = sql_->has_list_index(tables_.records, deadline);
        if (index && *index && tables_.archive) index = sql_->has_list_index(*tables_.archive, deadline);
        if (!index) return std::move(index).error();
        return AdminSchema{*tables, *index};
    }

    Result<std::vector<Record>> list(const RecordQuery& query, Deadline deadline) override {
        if (!query.archive) return list_records(*sql_, tables_.records, query, deadline);
        if (!tables_.archive) return std::vector<Record>();
        return list_records(*sql_, *tables_.archive, query, deadline);
    }

    Result<std::optional<Record>> find_archived(std::string_view trace_id, Deadline deadline) override {
        if (!tables_.archive) return std::optional<Record>();
        return newest_archived(*sql_, *tables_.archive, trace_id, deadline);
    }

    Result<std::optional<std::string>> key_rule(std::string_view operation, Deadline deadline) override {
        auto rows =
            sql_->read("SELECT digest FROM idempotent_key_rule WHERE operation = " + sql_->text(operation), deadline);
        if (!rows) return std::move(rows).error();
        if (rows->empty()) return std::optional<std::string>();
        return std::optional(std::move(rows->front().front().bytes));
    }

    Result<void> add_entries(std::span<const SearchEntry> entries, Deadline deadline) override {
        while (!entries.empty()) {
            const std::size_t count = std::min(entries.size(), sql_->entries_per_commit());
            std::string rows;
            for (const SearchEntry& entry : entries.first(count)) {
                std::string row = "(" + sql_->bytes(entry.trace_id);
                for (const std::int64_t tag : entry.tags) append_item(row, tag == 0 ? "NULL" : std::to_string(tag));
                append_item(row, in_millis(std::min(entry.keep_millis, longest_keep) + tables_.archive_keep.count()));
                append_item(rows, row + ")");
            }
            auto added = write(
                "INSERT INTO idempotent_search (trace_id, id_tag, key_tag, request_tag, expire_time) VALUES " + rows,
                Durability::relaxed, deadline);
            if (!added) return std::move(added).error();
            entries = entries.subspan(count);
        }
        return {};
    }

    Result<std::vector<std::string>> search(std::span<const std::int64_t> tags, std::size_t limit,
                                            Deadline deadline) override {
        std::vector<std::string> trace_ids;
        if (tags.empty()) return trace_ids;
        std::string list, selects;
        for (const std::int64_t tag : tags) append_item(list, std::to_string(tag));
        const std::string condition = " IN (" + list + ") LIMIT " + sql_limit(limit) + ") AS tagged";
        for (const std::string_view column : {"id_tag", "key_tag", "request_tag"})
            append_item(selects,
                        std::string("SELECT * FROM (SELECT trace_id FROM idempotent_search WHERE ")
                            .append(column)
                            .append(condition),
                        " UNION ");
        auto rows = read(selects + " LIMIT " + sql_limit(limit), deadline);
        if (!rows) return std::move(rows).error();
        for (SqlRow& row : *rows) trace_ids.push_back(std::move(row.front().bytes));
        return trace_ids;
    }

    Result<void> put_notes(std::span<const Note> notes, Deadline deadline) override {
        // Several instances may write the same notes. Writing them in key order prevents deadlocks.
        std::vector<const Note*> sorted;
        for (const Note& note : notes) sorted.push_back(&note);
        std::sort(sorted.begin(), sorted.end(), [](const Note* a, const Note* b) {
            return std::tie(a->topic, a->name) < std::tie(b->topic, b->name);
        });
        for (auto next = sorted.begin(); next != sorted.end();) {
            std::string rows;
            for (std::size_t size = 0; next != sorted.end(); ++next) {
                const Note& note = **next;
                size += note.text.size();
                if (size > note_bytes_per_statement && !rows.empty()) break;
                append_item(rows,
                            text_row({note.topic, note.name, note.text}) + ", " + in_millis(note.keep_millis) + ")");
            }
            auto written = write(sql_->upsert({"idempotent_note", "topic, name, body, expire_time", rows, "topic, name",
                                               "body, expire_time"}),
                                 Durability::relaxed, deadline);
            if (!written) return std::move(written).error();
        }
        return {};
    }

    Result<std::vector<Note>> notes(std::string_view topic, std::string_view first, std::string_view last,
                                    std::size_t limit, Deadline deadline) override {
        // The `+ 0` keeps the planner from choosing the index on expire_time.
        auto rows = read("SELECT name, body FROM idempotent_note WHERE topic = " + sql_->text(topic) + " AND name >= " +
                             sql_->text(ascii_bound(first)) + " AND name <= " + sql_->text(ascii_bound(last)) +
                             " AND expire_time + 0 > " + sql_->now() + " ORDER BY name LIMIT " + sql_limit(limit),
                         deadline);
        if (!rows) return std::move(rows).error();
        std::vector<Note> found;
        for (SqlRow& row : *rows)
            found.push_back({std::string(topic), std::move(row[0].bytes), std::move(row[1].bytes)});
        return found;
    }

    bool counts_changes() const noexcept override { return sql_->has_writing_queries(); }

    Result<std::string> count_change(const protocol::CountedNote& note, Deadline deadline) override {
        // A copy of the request may write the suffix after `same` has looked, so the update checks it again.
        constexpr std::string_view query =
            "WITH same AS (SELECT body FROM idempotent_note WHERE topic = {0} AND name = {1} AND expire_time + 0 > {5} "
            "AND right(body, length({4})) = {4}), changed AS (INSERT INTO idempotent_note AS n (topic, name, body, "
            "expire_time) SELECT {0}, {1}, {2}, {6} WHERE NOT EXISTS (SELECT FROM same) ON CONFLICT (topic, name) DO "
            "UPDATE SET expire_time = excluded.expire_time, body = CASE WHEN n.expire_time <= {5} THEN excluded.body "
            "WHEN right(n.body, length({4})) = {4} THEN n.body ELSE coalesce({3} || (substring(n.body FROM "
            "'([0-9]+),')::numeric + 1) || {4}, excluded.body) END RETURNING body) "
            "SELECT body FROM same UNION ALL SELECT body FROM changed";
        const Note& first = note.first;
        auto rows = read(
            std::format(query, sql_->text(first.topic), sql_->text(first.name), sql_->text(first.text),
                        sql_->text(note.prefix), sql_->text(note.suffix), sql_->now(), in_millis(first.keep_millis)),
            deadline);
        if (!rows) return std::move(rows).error();
        if (rows->empty()) return Error(ErrorKind::misconfigured, "a trigger or policy has dropped a note");
        return std::move(rows->front().front().bytes);
    }

    Result<void> put_audit(const AuditEntry& entry, Deadline deadline) override {
        return put_audits({&entry, 1}, deadline);
    }

    Result<void> put_audits(std::span<const AuditEntry> entries, Deadline deadline) override {
        for (auto entry = entries.begin(); entry != entries.end();) {
            std::string rows;
            for (; entry != entries.end() && rows.size() < note_bytes_per_statement; ++entry)
                append_item(rows, text_row({entry->id, entry->actor, entry->source, entry->action, entry->operation,
                                            entry->record_id, entry->reason, entry->result, entry->detail}) +
                                      ", " + std::to_string(entry->time) + ", " +
                                      std::to_string(static_cast<std::int64_t>(entry->version)) + ")");
            auto written = write(
                sql_->upsert(
                    {"idempotent_audit",
                     "id, actor, source, action, operation, record_id, reason, result, detail, create_time, version",
                     rows, "id", "result, detail"}),
                Durability::durable, deadline);
            if (!written) return std::move(written).error();
        }
        return {};
    }

    Result<std::vector<AuditEntry>> audit(const AuditQuery& query, Deadline deadline) override {
        std::string condition;
        if (!query.record_id.empty()) condition = "record_id = " + sql_->text(ascii_bound(query.record_id));
        if (!query.before.empty()) append_item(condition, "id < " + sql_->text(ascii_bound(query.before)), " AND ");
        auto rows = read("SELECT " + std::string(audit_columns) + " FROM idempotent_audit" +
                             (condition.empty() ? "" : " WHERE ") + condition + " ORDER BY id DESC LIMIT " +
                             sql_limit(query.limit),
                         deadline);
        if (!rows) return std::move(rows).error();
        std::vector<AuditEntry> entries;
        for (SqlRow& row : *rows) entries.push_back(audit_entry_of(row));
        return entries;
    }

    Result<std::size_t> expire(std::size_t limit, Deadline deadline) override {
        std::size_t deleted = 0;
        for (const std::string_view table : {"idempotent_search", "idempotent_note"}) {
            // Most calls find nothing, and a read takes no write lock.
            const std::string expired = "expire_time <= " + sql_->now();
            auto due = read(std::string("SELECT 1 FROM ")
                                .append(table)
                                .append(" WHERE ")
                                .append(expired)
                                .append(" ORDER BY expire_time LIMIT 1"),
                            deadline);
            if (!due) return std::move(due).error();
            if (due->empty()) continue;
            auto count = write(sql_->delete_first(table, expired, limit), Durability::relaxed, deadline);
            if (!count) return count;
            deleted += *count;
        }
        return deleted;
    }

private:
    std::string in_millis(std::int64_t keep) const {
        return sql_->now() + " + " + std::to_string(std::clamp<std::int64_t>(keep, 0, longest_keep));
    }

    /// The start of a row of values, without its closing parenthesis.
    std::string text_row(std::initializer_list<std::string_view> texts) {
        std::string row;
        for (const std::string_view text : texts) append_item(row, sql_->text(text));
        return "(" + row;
    }

    Result<std::vector<SqlRow>> read(const std::string& statement, Deadline deadline) {
        auto rows = sql_->read(statement, deadline);
        if (!rows) return explained(std::move(rows).error(), deadline);
        return rows;
    }

    Result<std::size_t> write(const std::string& statement, Durability durability, Deadline deadline) {
        auto count = sql_->write(statement, durability, deadline);
        if (!count) return explained(std::move(count).error(), deadline);
        return count;
    }

    /// The drivers' hints concern the record table. This gives the remedy for an admin table.
    Error explained(Error error, Deadline deadline) {
        if (error.kind() != ErrorKind::misconfigured) return error;
        const bool denied = error.code().ends_with("-permission");
        const std::string grants =
            "grant SELECT, INSERT, UPDATE and DELETE on idempotent_search and idempotent_note, and to operators also "
            "SELECT, INSERT and UPDATE on idempotent_audit";
        if (const auto tables = sql_->has_admin_tables(deadline); tables && !*tables)
            return Error(ErrorKind::misconfigured, "the tables for search, statistics and the audit log are missing",
                         error.detail(), "run `nebis migrate up`" + (denied ? ", then " + grants : ""))
                .with_code(std::string(admin_tables_missing));
        return denied ? std::move(error).with_hint(grants) : error;
    }

    const std::unique_ptr<AdminDialect> sql_;
    const AdminTables tables_;
};

}  // namespace

std::unique_ptr<AdminSession> admin_session(std::unique_ptr<AdminDialect> dialect, AdminTables tables) {
    return std::make_unique<SqlAdminSession>(std::move(dialect), std::move(tables));
}

}  // namespace nebis::driver
