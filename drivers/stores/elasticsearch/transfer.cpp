// SPDX-License-Identifier: Apache-2.0
#include "admin_session.hpp"

#include <algorithm>

namespace nebis::elasticsearch {

Result<std::vector<Record>> OperatorSession::get_records(RecordArea, std::span<const std::string> trace_ids,
                                                         Deadline deadline) {
    const auto now = table_->now(deadline);
    if (!now) return now.error();
    std::vector<std::string> ids(trace_ids.size());
    std::ranges::transform(trace_ids, ids.begin(), document_id);
    const auto documents = table_->index().get(ids, deadline);
    if (!documents) return documents.error();
    std::vector<Record> records;
    for (const Json& document : *documents)
        if (auto record = read_record(document)) records.emplace_back(*std::move(record)).now = *now;
    return records;
}

Result<void> OperatorSession::insert_records(RecordArea, std::span<const Record> records, Deadline deadline) {
    const Change change;
    return table_->index().write_all(actions_for(records, [&](const Record& record) { return change.insert(record); }),
                                     deadline);
}

Result<bool> OperatorSession::replace_record(const Record& seen, const Record& record, Deadline deadline) {
    const Change change;
    const auto written = table_->index().write_one(
        change.compare_and_set(seen.trace_id, seen_fields(seen), record_fields(record)), deadline);
    if (!written) return written.error();
    return change.applied(*written);
}

Result<std::size_t> OperatorSession::remove_records(RecordArea, std::span<const Record> seen, Deadline deadline) {
    std::vector<Removal> removals;
    removals.reserve(seen.size());
    for (const Record& record : seen)
        removals.push_back({document_id(record.trace_id), record.version, seen_fields(record)});
    const auto removed = table_->remove(removals, deadline);
    if (!removed) return removed.error();
    return static_cast<std::size_t>(std::count(removed->begin(), removed->end(), true));
}

Result<std::uint64_t> OperatorSession::version_floor(Deadline deadline) {
    if (const auto now = table_->now(deadline); !now) return now.error();
    return table_->floor();
}

Result<void> OperatorSession::raise_version_floor(std::uint64_t floor, Deadline deadline) {
    if (const auto raised = table_->raise_floor(floor, deadline); !raised) return raised.error();
    return {};
}

Result<ScanPage<std::string>> OperatorSession::scan_entries(std::string_view cursor, std::size_t limit,
                                                            Deadline deadline) {
    Search search;
    search.filters.emplace_back(R"({"exists":{"field":"id_tag"}})");
    const auto read = [](const Json& document) { return bytes_of_hex(text_at(document, "trace_id")); };
    return scan_page<std::string>(entries_, std::move(search), cursor, limit, read, deadline);
}

Result<void> OperatorSession::remove_entries(std::span<const std::int64_t> id_tags, Deadline deadline) {
    constexpr std::size_t step = 5000;
    for (;;) {
        const auto deleted = delete_matching(entries_, Search().any_of("id_tag", id_tags), step, deadline);
        if (!deleted) return deleted.error();
        if (*deleted == 0) return {};
    }
}

Result<ScanPage<Note>> OperatorSession::scan_notes(std::string_view cursor, std::size_t limit, Deadline deadline) {
    const auto now = table_->now(deadline);
    if (!now) return now.error();
    const auto read = [&](const Json& document) {
        Note note = read_note(document);
        note.keep_millis = number_at(document, "expire_time") - *now;
        return std::optional(std::move(note));
    };
    return scan_page<Note>(notes_, Search().compare("expire_time", "gt", *now), cursor, limit, read, deadline);
}

Result<void> OperatorSession::remove_notes(std::span<const Note> notes, Deadline deadline) {
    return notes_.write_all(actions_for(notes,
                                        [](const Note& note) {
                                            return Action{note_id(note), {}, "delete"};
                                        }),
                            deadline);
}

}  // namespace nebis::elasticsearch
