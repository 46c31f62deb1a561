// SPDX-License-Identifier: Apache-2.0
#include "admin_session.hpp"

#include "schema.hpp"

#include <algorithm>

namespace nebis::elasticsearch {
namespace {

constexpr std::int64_t max_keep_millis = std::int64_t{200} * 365 * 86'400'000;

/// A page may reach beyond the last name that is wanted.
constexpr std::size_t notes_per_page = 200;

/// Returns a valid text that sorts shortly before `text`, or an empty one.
std::string text_before(std::string_view text) {
    const auto is_plain = [](unsigned char c) { return c > 0 && c < 0x80; };
    while (!text.empty() && !is_plain(text.back())) text.remove_suffix(1);
    if (text.empty()) return {};
    std::string before(text);
    --before.back();
    return before + "\U0010FFFF";
}

/// 0 has passed on the clock of every node.
StoreMillis end_of_keep(StoreMillis now, std::int64_t keep_millis) {
    return keep_millis > 0 ? now + std::min(keep_millis, max_keep_millis) : 0;
}

/// `read` turns a document into an optional item.
template <class Item, class Read>
Result<std::vector<Item>> collect(const Index& index, Search search, std::size_t limit, Read read, Deadline deadline) {
    std::vector<Item> items;
    const auto visit = [&](const Json& hit) {
        auto item = read(member(hit, "_source"));
        if (!item) return false;
        items.push_back(*std::move(item));
        return true;
    };
    if (auto searched = index.search(std::move(search), limit, visit, deadline); !searched) return searched.error();
    return items;
}

Action audit_action(const AuditEntry& entry) {
    const JsonObject outcome = JsonObject().text("result", entry.result).text("detail", entry.detail);
    JsonObject whole = outcome;
    whole.text("id", entry.id).number("time", entry.time).text("actor", entry.actor).text("source", entry.source);
    whole.text("action", entry.action).text("operation", entry.operation).text("record_id", entry.record_id);
    whole.number("version", static_cast<std::int64_t>(entry.version)).text("reason", entry.reason);
    JsonObject update;
    update.raw("doc", outcome.str()).raw("upsert", whole.str()).flag("detect_noop", false).flag("_source", true);
    return {entry.id, update.str()};
}

std::optional<AuditEntry> read_audit(const Json& document) {
    const auto text = [&](const char* name) { return std::string(text_at(document, name)); };
    return AuditEntry{.id = text("id"),
                      .time = number_at(document, "time"),
                      .actor = text("actor"),
                      .source = text("source"),
                      .action = text("action"),
                      .operation = text("operation"),
                      .record_id = text("record_id"),
                      .version = static_cast<std::uint64_t>(number_at(document, "version")),
                      .reason = text("reason"),
                      .result = text("result"),
                      .detail = text("detail")};
}

}  // namespace

std::string note_id(const Note& note) { return document_id(note.topic + '\0' + note.name); }

Note read_note(const Json& document) {
    return {std::string(text_at(document, "topic")), std::string(text_at(document, "name")),
            std::string(text_at(document, "text"))};
}

Result<std::size_t> delete_matching(const Index& index, Search search, std::size_t limit, Deadline deadline) {
    search.source = "false";
    std::vector<Action> actions;
    const auto visit = [&](const Json& hit) {
        actions.push_back(delete_hit(hit));
        return true;
    };
    if (auto searched = index.search(std::move(search), limit, visit, deadline); !searched) return searched.error();
    std::size_t deleted = 0;
    for (const auto& written : index.write(actions, deadline)) {
        if (!written) return written.error();
        deleted += written->deleted ? 1 : 0;
    }
    return deleted;
}

Result<AdminSchema> OperatorSession::schema(Deadline deadline) {
    for (const Index* const index : {&entries_, &notes_, &audit_}) {
        const auto description = describe(*index, deadline);
        if (!description) return description.error();
        if (description->is_null()) return AdminSchema{false, true};
    }
    return AdminSchema{true, true};
}

Result<std::vector<Record>> OperatorSession::list(const RecordQuery& query, Deadline deadline) {
    if (query.archive) return std::vector<Record>();
    const auto now = table_->now(deadline);
    if (!now) return now.error();
    const Bodies bodies = query.details ? Bodies::start : Bodies::none;
    Search search = record_search(bodies, query.statuses);
    search.order = {"create_time", "trace_id"};
    search.descending = !query.oldest_first;
    search.compare("create_time", "gte", query.from);
    if (query.to != 0) search.compare("create_time", "lt", query.to);
    if (!query.operation.empty()) search.equal("operation", query.operation);
    if (query.after)
        search.after = "[" + std::to_string(query.after->create_time) + ",\"" + hex_of(query.after->trace_id) + "\"]";
    const auto read = [&](const Json& document) {
        auto record = read_record(document, bodies);
        if (record) record->now = *now;
        return record;
    };
    return collect<Record>(table_->index(), std::move(search), query.limit, read, deadline);
}

Result<void> OperatorSession::add_entries(std::span<const SearchEntry> entries, Deadline deadline) {
    const auto now = table_->now(deadline);
    if (!now) return now.error();
    const auto action = [&](const SearchEntry& entry) {
        std::vector tags(entry.tags.begin(), entry.tags.end());
        std::erase(tags, 0);
        const std::string id = random_id();
        JsonObject fields;
        fields.text("id", id).text("trace_id", hex_of(entry.trace_id));
        fields.array("tags", tags, [](std::int64_t tag) { return std::to_string(tag); });
        if (entry.tags[0] != 0) fields.number("id_tag", entry.tags[0]);
        return Action{id, fields.number("expire_time", end_of_keep(*now, entry.keep_millis)).str(), "index"};
    };
    return entries_.write_all(actions_for(entries, action), deadline);
}

Result<std::vector<std::string>> OperatorSession::search(std::span<const std::int64_t> tags, std::size_t limit,
                                                         Deadline deadline) {
    const auto read = [](const Json& document) { return bytes_of_hex(text_at(document, "trace_id")); };
    return collect<std::string>(entries_, Search().any_of("tags", tags), limit, read, deadline);
}

Result<void> OperatorSession::put_notes(std::span<const Note> notes, Deadline deadline) {
    const auto now = table_->now(deadline);
    if (!now) return now.error();
    const auto action = [&](const Note& note) {
        const std::string id = note_id(note);
        JsonObject fields;
        fields.text("id", id).text("topic", note.topic).text("name", note.name).text("text", note.text);
        return Action{id, fields.number("expire_time", end_of_keep(*now, note.keep_millis)).str(), "index"};
    };
    return notes_.write_all(actions_for(notes, action), deadline);
}

Result<std::vector<Note>> OperatorSession::notes(std::string_view topic, std::string_view first, std::string_view last,
                                                 std::size_t limit, Deadline deadline) {
    Search search;
    search.order = {"name"};
    search.equal("topic", topic).compare("expire_time", "gt", "now").start_after(text_before(first));
    search.last = last;
    search.page_size = notes_per_page;
    if (first == last) search.equal("name", first);
    const auto read = [&](const Json& document) {
        return text_at(document, "name") < first ? std::nullopt : std::optional(read_note(document));
    };
    return collect<Note>(notes_, std::move(search), limit, read, deadline);
}

Result<void> OperatorSession::put_audits(std::span<const AuditEntry> entries, Deadline deadline) {
    return audit_.write_all(actions_for(entries, audit_action), deadline);
}

Result<std::vector<AuditEntry>> OperatorSession::audit(const AuditQuery& query, Deadline deadline) {
    Search search;
    search.descending = true;
    if (!query.record_id.empty()) search.equal("record_id", query.record_id);
    search.start_after(query.before);
    return collect<AuditEntry>(audit_, std::move(search), query.limit, read_audit, deadline);
}

Result<std::size_t> OperatorSession::expire(std::size_t limit, Deadline deadline) {
    std::size_t total = 0;
    for (const Index* const index : {&entries_, &notes_}) {
        const auto deleted = delete_matching(*index, Search().compare("expire_time", "lte", "now"), limit, deadline);
        if (!deleted) return deleted.error();
        total += *deleted;
    }
    return total;
}

}  // namespace nebis::elasticsearch
