// SPDX-License-Identifier: Apache-2.0
#include "schema.hpp"
#include "sessions.hpp"
#include "table.hpp"
#include "toolkit/record_query.hpp"
#include "transfer.hpp"

namespace nebis::mongodb {
namespace {

/// Always names the statuses, so that the server merges their ranges of the list index instead of sorting.
Doc list_filter(const RecordQuery& query) {
    Array statuses;
    for (std::int64_t code = 0; code <= code_of(RecordStatus::marked); ++code)
        if (driver::wants_status(query, static_cast<RecordStatus>(code))) statuses.add(code);
    Doc filter{{"status", Doc{{"$in", statuses}}}};
    if (!query.operation.empty()) filter.add("operation", ByteText{query.operation});
    StoreMillis first = query.from, last = query.to == 0 ? std::numeric_limits<StoreMillis>::max() : query.to - 1;
    if (const auto& after = query.after) {
        if (query.oldest_first)
            first = std::max(first, after->create_time);
        else
            last = std::min(last, after->create_time);
        const Doc listed{{query.oldest_first ? "$lte" : "$gte", ByteText{after->trace_id}}};
        filter.add("$nor", Array{Doc{{"create_time", Date{after->create_time}}, {"_id", listed}}});
    }
    filter.add("create_time", Doc{{"$gte", Date{first}}, {"$lte", Date{last}}});
    return filter;
}

Array nonzero(std::span<const std::int64_t> tags) {
    Array array;
    for (const std::int64_t tag : tags)
        if (tag != 0) array.add(tag);
    return array;
}

/// Unique, and ordered by time. It is text, so that it can be the cursor of a scan.
std::string new_entry_id() {
    bson_oid_t id;
    char text[25];
    lib().bson_oid_init(&id, nullptr);
    lib().bson_oid_to_string(&id, text);
    return text;
}

Doc audit_statement(const AuditEntry& entry) {
    const Doc once{{"time", Date{entry.time}},        {"actor", entry.actor},         {"source", entry.source},
                   {"action", entry.action},          {"operation", entry.operation}, {"record_id", entry.record_id},
                   {"version", int64(entry.version)}, {"reason", entry.reason}};
    return {{"q", Doc{{"_id", entry.id}}},
            {"u", Doc{{"$setOnInsert", once}, {"$set", Doc{{"result", entry.result}, {"detail", entry.detail}}}}},
            {"upsert", true}};
}

AuditEntry decode_audit(View document) {
    const auto text = [&](const char* key) { return std::string(document.text(key)); };
    return {.id = text("_id"),
            .time = document.number("time"),
            .actor = text("actor"),
            .source = text("source"),
            .action = text("action"),
            .operation = text("operation"),
            .record_id = text("record_id"),
            .version = static_cast<std::uint64_t>(document.number("version")),
            .reason = text("reason"),
            .result = text("result"),
            .detail = text("detail")};
}

template <class Decode, class Item = std::invoke_result_t<Decode, View>>
Result<std::vector<Item>> decode_each(const Result<Docs>& found, Decode decode) {
    if (!found) return found.error();
    std::vector<Item> items;
    for (const Doc& document : *found) items.push_back(decode(document.view()));
    return items;
}

class MongoAdminSession final : public AdminSession, public MongoTransfer {
public:
    using MongoTransfer::MongoTransfer;

    Result<AdminSchema> schema(Deadline deadline) override {
        const auto found = inspect_schema(*connection_, deadline);
        if (!found) return found.error();
        return AdminSchema{.tables = found->admin_ready, .list_index = found->records_ready};
    }

    Result<std::vector<Record>> list(const RecordQuery& query, Deadline deadline) override {
        std::vector<Record> page;
        if (query.archive) return page;
        const auto table = read_snapshot(*connection_, {}, Freshness::recent, deadline);
        if (!table) return table.error();
        const Bodies bodies = query.details ? Bodies::heads : Bodies::none;
        const int direction = query.oldest_first ? 1 : -1;
        // More than one round is needed only to make up for damaged records.
        for (RecordQuery rest = query; rest.limit > 0; rest.limit = query.limit - page.size()) {
            const auto found = connection_->find(connection_->table(), list_filter(rest),
                                                 {{"create_time", direction}, {"_id", direction}}, rest.limit, deadline,
                                                 fields_for(bodies));
            if (!found) return found.error();
            for (Record& record : decode_records(*found, table->now, bodies)) page.push_back(std::move(record));
            if (found->size() < rest.limit) break;
            const View last = found->back().view();
            rest.after = RecordPosition{last.number("create_time"), last.byte_text("_id")};
        }
        return page;
    }

    Result<std::optional<Record>> find_archived(std::string_view, Deadline) override { return std::optional<Record>(); }

    Result<std::optional<std::string>> key_rule(std::string_view operation, Deadline deadline) override {
        const auto found = connection_->find(connection_->table(), {{"_id", key_rule_id(operation)}}, {}, 1, deadline);
        if (!found) return found.error();
        if (found->empty()) return std::optional<std::string>();
        return std::optional<std::string>(found->front().view().text("digest"));
    }

    Result<void> add_entries(std::span<const SearchEntry> entries, Deadline deadline) override {
        const auto now = connection_->now(deadline);
        if (!now) return now.error();
        Docs documents;
        for (const SearchEntry& entry : entries)
            documents.push_back({{"_id", new_entry_id()},
                                 {"trace_id", ByteText{entry.trace_id}},
                                 {"id_tag", entry.tags[0]},
                                 {"tags", nonzero(entry.tags)},
                                 {"expire_time", Date{*now + entry.keep_millis}}});
        return without_value(connection_->write(Write::insert, search_collection, documents, deadline));
    }

    Result<std::vector<std::string>> search(std::span<const std::int64_t> tags, std::size_t limit,
                                            Deadline deadline) override {
        return decode_each(
            connection_->find(search_collection, {{"tags", Doc{{"$in", nonzero(tags)}}}}, {}, limit, deadline),
            [](View entry) { return entry.byte_text("trace_id"); });
    }

    Result<void> put_notes(std::span<const Note> notes, Deadline deadline) override {
        const auto now = connection_->now(deadline);
        if (!now) return now.error();
        Docs statements;
        for (const Note& note : notes) {
            const Doc fields{{"topic", ByteText{note.topic}},
                             {"name", ByteText{note.name}},
                             {"text", note.text},
                             {"expire_time", Date{*now + note.keep_millis}}};
            statements.push_back({{"q", Doc{{"_id", ByteText{note_id(note.topic, note.name)}}}},
                                  {"u", Doc{{"$set", fields}}},
                                  {"upsert", true}});
        }
        return without_value(connection_->write(Write::update, note_collection, statements, deadline));
    }

    Result<std::vector<Note>> notes(std::string_view topic, std::string_view first, std::string_view last,
                                    std::size_t limit, Deadline deadline) override {
        const Doc filter{
            {"_id", Doc{{"$gte", ByteText{note_id(topic, first)}}, {"$lte", ByteText{note_id(topic, last)}}}},
            {"$expr", Doc{{"$gt", Array{"$expire_time", "$$NOW"}}}}};
        return decode_each(connection_->find(note_collection, filter, {{"_id", 1}}, limit, deadline), &decode_note);
    }

    Result<void> put_audit(const AuditEntry& entry, Deadline deadline) override {
        return put_audits({&entry, 1}, deadline);
    }

    Result<void> put_audits(std::span<const AuditEntry> entries, Deadline deadline) override {
        Docs statements;
        for (const AuditEntry& entry : entries) statements.push_back(audit_statement(entry));
        return without_value(connection_->write(Write::update, audit_collection, statements, deadline));
    }

    Result<std::vector<AuditEntry>> audit(const AuditQuery& query, Deadline deadline) override {
        Doc filter;
        if (!query.record_id.empty()) filter.add("record_id", ByteText{query.record_id});
        if (!query.before.empty()) filter.add("_id", Doc{{"$lt", ByteText{query.before}}});
        return decode_each(connection_->find(audit_collection, filter, {{"_id", -1}}, query.limit, deadline),
                           &decode_audit);
    }

    Result<std::size_t> expire(std::size_t limit, Deadline deadline) override {
        const auto now = connection_->now(deadline);
        if (!now) return now.error();
        const Doc expired{{"$lte", Date{*now}}};
        std::size_t total = 0;
        for (const std::string_view collection : {search_collection, note_collection}) {
            const auto found =
                connection_->find(collection, {{"expire_time", expired}}, {}, limit, deadline, {{"_id", true}});
            if (!found) return found.error();
            if (found->empty()) continue;
            Array ids;
            for (const Doc& document : *found) ids.add(document.view().text("_id"));
            const Doc statement{{"q", Doc{{"_id", Doc{{"$in", ids}}}, {"expire_time", expired}}}, {"limit", 0}};
            const auto deleted = connection_->write(Write::remove, collection, statement, deadline);
            if (!deleted) return deleted.error();
            total += *deleted;
        }
        return total;
    }
};

}  // namespace

std::unique_ptr<AdminSession> make_admin_session(std::unique_ptr<Connection> connection) {
    return std::make_unique<MongoAdminSession>(std::move(connection));
}

}  // namespace nebis::mongodb
