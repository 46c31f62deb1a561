// SPDX-License-Identifier: Apache-2.0
#include "transfer.hpp"

#include "schema.hpp"
#include "table.hpp"

namespace nebis::mongodb {

Note decode_note(View document) {
    return {document.byte_text("topic"), document.byte_text("name"), std::string(document.text("text"))};
}

Result<ScanPage<Record>> MongoTransfer::scan_records(RecordArea, std::string_view cursor, std::size_t limit,
                                                     Deadline deadline) {
    return scan_table(*connection_, cursor, limit, deadline);
}

Result<std::vector<Record>> MongoTransfer::get_records(RecordArea, std::span<const std::string> trace_ids,
                                                       Deadline deadline) {
    const std::vector<std::string_view> wanted(trace_ids.begin(), trace_ids.end());
    const auto snapshot = read_snapshot(*connection_, wanted, Freshness::latest, deadline);
    if (!snapshot) return snapshot.error();
    std::vector<Record> records;
    for (const std::string_view trace_id : wanted)
        if (auto record = snapshot->record(trace_id); record && *record) records.push_back(**std::move(record));
    return records;
}

Result<void> MongoTransfer::insert_records(RecordArea, std::span<const Record> records, Deadline deadline) {
    const Doc no_record{{"$eq", Array{Doc{{"$type", "$version"}}, "missing"}}};  // no document, or a tombstone
    Docs statements;
    for (const Record& record : records) {
        const Doc choice{{"$cond", Array{no_record, Doc{{"$literal", encode_record(record)}}, "$$ROOT"}}};
        statements.push_back({{"q", Doc{{"_id", ByteText{record.trace_id}}}},
                              {"u", Array{Doc{{"$replaceWith", choice}}}},
                              {"upsert", true}});
    }
    return without_value(connection_->write(Write::update, connection_->table(), statements, deadline));
}

Result<bool> MongoTransfer::replace_record(const Record& seen, const Record& record, Deadline deadline) {
    const auto matched = connection_->write(Write::update, connection_->table(),
                                            Doc{{"q", unchanged(seen)}, {"u", encode_record(record)}}, deadline);
    if (!matched) return matched.error();
    return *matched > 0;
}

Result<std::size_t> MongoTransfer::remove_records(RecordArea, std::span<const Record> seen, Deadline deadline) {
    return delete_records(*connection_, seen, &unchanged, deadline);
}

Result<std::uint64_t> MongoTransfer::version_floor(Deadline deadline) {
    const auto snapshot = read_snapshot(*connection_, {}, Freshness::latest, deadline);
    if (!snapshot) return snapshot.error();
    return snapshot->floor;
}

Result<void> MongoTransfer::raise_version_floor(std::uint64_t floor, Deadline deadline) {
    return raise_floor(*connection_, floor, deadline);
}

Result<ScanPage<std::string>> MongoTransfer::scan_entries(std::string_view cursor, std::size_t limit,
                                                          Deadline deadline) {
    const auto found =
        connection_->find(search_collection, {{"_id", Doc{{"$gt", cursor}}}}, {{"_id", 1}}, limit, deadline);
    if (!found) return found.error();
    ScanPage<std::string> page;
    for (const Doc& entry : *found)
        if (entry.view().number("id_tag") != 0) page.items.push_back(entry.view().byte_text("trace_id"));
    if (!found->empty() && found->size() == limit) page.next = found->back().view().text("_id");
    return page;
}

Result<void> MongoTransfer::remove_entries(std::span<const std::int64_t> id_tags, Deadline deadline) {
    Docs statements;
    for (const std::int64_t tag : id_tags)
        statements.push_back({{"q", Doc{{"tags", tag}, {"id_tag", tag}}}, {"limit", 0}});
    return without_value(connection_->write(Write::remove, search_collection, statements, deadline));
}

Result<ScanPage<Note>> MongoTransfer::scan_notes(std::string_view cursor, std::size_t limit, Deadline deadline) {
    const auto now = connection_->now(deadline);
    if (!now) return now.error();
    const auto found =
        connection_->find(note_collection, {{"_id", Doc{{"$gt", cursor}}}}, {{"_id", 1}}, limit, deadline);
    if (!found) return found.error();
    ScanPage<Note> page;
    for (const Doc& note : *found)
        if (const auto left = note.view().number("expire_time") - *now; left > 0)
            page.items.emplace_back(decode_note(note.view())).keep_millis = left;
    if (!found->empty() && found->size() == limit) page.next = found->back().view().text("_id");
    return page;
}

Result<void> MongoTransfer::remove_notes(std::span<const Note> notes, Deadline deadline) {
    Docs statements;
    for (const Note& note : notes)
        statements.push_back({{"q", Doc{{"_id", ByteText{note_id(note.topic, note.name)}}}}, {"limit", 1}});
    return without_value(connection_->write(Write::remove, note_collection, statements, deadline));
}

}  // namespace nebis::mongodb
