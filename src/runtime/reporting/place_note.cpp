// SPDX-License-Identifier: Apache-2.0
#include "runtime/reporting/place_note.hpp"

#include "base/json_writer.hpp"
#include "runtime/reporting/json_fields.hpp"

namespace nebis::runtime {
namespace {

constexpr std::string_view refused_change_topic = "refused-change";
constexpr std::string_view accepted_change_topic = "accepted-change";
constexpr std::chrono::milliseconds place_retention = std::chrono::days(730);
constexpr std::chrono::milliseconds change_retention = std::chrono::days(7);

}  // namespace

Result<std::vector<PlaceNote>> PlaceNote::read(const NoteStore& notes, const std::string& operation) {
    const auto found = notes.client().run([&](AdminSession& session, Deadline deadline) {
        return session.notes(place_topic, operation + "@", operation + "@~", 1'000, deadline);
    });
    if (!found) return found.error();
    std::vector<PlaceNote> places;
    for (const Note& note : *found) {
        const auto json = note_json::parse(note.text);
        places.push_back({note_json::text(json, "service"),
                          {note_json::text(json, "data_source"), note_json::text(json, "table")},
                          note_json::text(json, "table_id"),
                          note_json::text(json, "served_by"),
                          static_cast<StoreMillis>(note_json::count(json, "time"))});
        for (const auto& one : note_json::items(json, "applications"))
            places.back().applications.push_back({note_json::text(one, "name"), note_json::text(one, "program")});
    }
    return places;
}

Result<void> PlaceNote::write(const NoteStore& notes, const std::string& operation) const {
    base::JsonObject json;
    json.text("service", service)
        .text("data_source", table.data_source)
        .text("table", table.table)
        .text("table_id", table_id)
        .text("served_by", served_by)
        .number("time", time)
        .array("applications", applications, [](const Application& one) {
            return base::JsonObject().text("name", one.name).text("program", one.program).str();
        });
    const Note note{std::string(place_topic), operation + "@" + service + "|" + table_id, json.str(),
                    place_retention.count()};
    return notes.client().run([&](AdminSession& session, Deadline deadline) {
        return session.put_notes({&note, 1}, deadline);
    });
}

Result<HidingChange> HidingChange::refused(const NoteStore& notes, const std::string& stored_name) {
    const auto text = notes.text(refused_change_topic, stored_name);
    if (!text) return text.error();
    const auto json = note_json::parse(*text);
    return HidingChange{note_json::text(json, "digest"), note_json::text(json, "description")};
}

Result<void> HidingChange::note_refusal(const NoteStore& notes, const std::string& stored_name) const {
    const std::string text = base::JsonObject().text("digest", digest).text("description", description).str();
    return notes.put({{std::string(refused_change_topic), stored_name, text, change_retention.count()}});
}

Result<bool> HidingChange::accepted(const NoteStore& notes) const {
    const auto text = notes.text(accepted_change_topic, digest);
    if (!text) return text.error();
    return !text->empty();
}

Result<void> HidingChange::accept(const NoteStore& notes) const {
    return notes.put({{std::string(accepted_change_topic), digest, "{}", change_retention.count()}});
}

}  // namespace nebis::runtime
