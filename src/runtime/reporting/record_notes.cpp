// SPDX-License-Identifier: Apache-2.0
#include "runtime/reporting/record_notes.hpp"

#include "base/ascii.hpp"
#include "base/big_endian.hpp"
#include "base/digest.hpp"
#include "base/json_writer.hpp"
#include "identify/body/canonical.hpp"
#include "identify/identify.hpp"
#include "identify/trace_id.hpp"
#include "payload/record_details.hpp"
#include "payload/response_format.hpp"
#include "payload/standing_entry.hpp"
#include "payload/step_journal.hpp"
#include "payload/step_marks.hpp"
#include "runtime/attempt/provider_key.hpp"
#include "runtime/reporting/json_fields.hpp"
#include "telemetry/log.hpp"

#include <algorithm>
#include <iterator>
#include <map>
#include <utility>

namespace nebis::runtime {
namespace {

std::string cause_prefix(const std::string& record_id, std::uint64_t version) {
    return record_id + "/" + std::to_string(version) + "/";
}

void append_with_fields(std::vector<SearchEntry>& entries, SearchEntry entry, std::span<const Header> fields) {
    entries.push_back(entry);
    for (std::size_t i = 0; i < fields.size(); i += 2) {
        entry.tags[1] = field_tag(fields[i].value);
        entry.tags[2] = i + 1 < fields.size() ? field_tag(fields[i + 1].value) : 0;
        entries.push_back(entry);
    }
}

struct ReadableId {
    std::string_view tenant, caller, key;
};

ReadableId parts_of(std::string_view trace_id) {
    if (trace_id.starts_with(identify::hashed_tag)) return {};
    if (std::ranges::count(trace_id, '|') < 3) return {{}, {}, trace_id};  // a row of an adopted table
    const std::string_view tenant = base::next_piece(trace_id, '|'), caller = base::next_piece(trace_id, '|');
    base::next_piece(trace_id, '|');
    return {tenant, caller, trace_id};
}

/// The steps get only their names.
RequestProgress progress_of(const Record& record, const payload::StoredSteps& stored, payload::StepJournal journal) {
    constexpr StoreMillis end_of_year_9999 = 253'402'300'799'000;
    RequestProgress progress{.run = stored.run};
    progress.has_time_limit = is_final(record.status) ? !stored.journal_bytes : !journal.complete;
    progress.resume_until = progress.has_time_limit ? record.create_time + stored.resume_millis : end_of_year_9999;
    progress.purge_changes_keys = stored.keys_from_run;
    progress.undoing = journal.undoing;
    for (const std::string& name : stored.names) progress.steps.push_back({.name = name});
    for (const payload::JournalEntry& entry : journal.entries) {
        auto step = std::ranges::find(progress.steps, entry.name, &StepView::name);
        if (step == progress.steps.end()) step = progress.steps.insert(step, {.name = entry.name});
        step->started = true;
    }
    const auto mark = payload::StepMark::read(record.outcome_ref);
    const bool is_marked = mark && mark->kind == payload::StepMark::Kind::stopped;
    progress.stopped = record.status == RecordStatus::unknown && (is_marked || journal.own_effect);
    if (progress.stopped) {
        progress.stop_reason = journal.own_effect ? std::string(payload::own_effect_reason) : journal.stop_reason;
        for (const payload::JournalEntry& entry : journal.entries)
            if (entry.is_refused_undo)
                progress.refused_undos.push_back(
                    telemetry::key_hash(identify::make_step_trace_id(stored.run, entry.name, entry.item)));
        progress.has_difference = journal.accept_difference();
    }
    return progress;
}

}  // namespace

// A record id is the start of the trace id's SHA-256, so `id_tag(id)` equals `search_tag(trace_id)`.
std::int64_t search_tag(std::string_view text) {
    const base::Digest digest = base::sha256(text);
    return static_cast<std::int64_t>(base::load_big_endian<std::uint64_t>(base::as_text(digest).data()) | 1);
}

std::int64_t id_tag(std::string_view record_id) {
    if (record_id.size() != 16) return 0;
    std::uint64_t bits = 0;
    for (const char digit : record_id) {
        if (base::hex_value(digit) < 0) return 0;
        bits = bits << 4 | static_cast<std::uint64_t>(base::hex_value(digit));
    }
    return static_cast<std::int64_t>(bits | 1);
}

std::string_view comparable_field(std::string_view value) {
    const auto is_digits = [](std::string_view text) {
        return !text.empty() && std::ranges::all_of(text, base::is_digit);
    };
    std::string_view decimals = value.substr(value.starts_with('-') ? 1 : 0);
    if (!is_digits(base::next_piece(decimals, '.')) || !is_digits(decimals)) return value;
    const std::size_t last = value.find_last_not_of('0');
    return value.substr(0, value[last] == '.' ? last : last + 1);
}

std::int64_t field_tag(std::string_view value) {
    std::string text = "field\n";
    std::ranges::transform(comparable_field(value), std::back_inserter(text), base::lower);
    return search_tag(text);
}

std::int64_t settled_step_tag(std::string_view request_id) { return search_tag("step of\n" + std::string(request_id)); }

SearchEntry search_entry(const telemetry::RecordFeed::Names& names) {
    // An expired record stays until the next clean-up, which by default runs once a day.
    constexpr std::chrono::milliseconds until_cleanup = std::chrono::hours(26);
    const auto tag = [](std::string_view text) { return text.empty() ? 0 : search_tag(text); };
    return {std::string(names.trace_id),
            {tag(names.trace_id), tag(names.key), tag(names.request_id)},
            names.retention_millis + until_cleanup.count()};
}

void append_entries(std::vector<SearchEntry>& entries, const telemetry::RecordFeed::Names& names, bool sealing) {
    if (sealing || names.fields.empty()) return entries.push_back(search_entry(names));
    Record record;
    record.request_body = payload::start_details().append(names.fields).append("\n");
    payload::bind_details(record.request_body, record.request_hash);
    append_with_fields(entries, search_entry(names), payload::read_details(record).fields);
}

void append_entries(std::vector<SearchEntry>& entries, const RecordView& view, std::int64_t retention_millis,
                    bool sealing) {
    const std::string request_id = view.request_id.empty() ? derived_request_id(view.record) : view.request_id;
    append_with_fields(entries, search_entry({view.record.trace_id, view.key, request_id, retention_millis}),
                       sealing ? std::span<const Header>() : view.fields);
}

Result<void> add_all_entries(AdminSession& session, std::span<const SearchEntry> entries, Deadline deadline) {
    constexpr std::size_t max_entries = 1'000;
    while (!entries.empty()) {
        const auto batch = entries.first(std::min(entries.size(), max_entries));
        if (auto added = session.add_entries(batch, deadline); !added) return added;
        entries = entries.subspan(batch.size());
    }
    return {};
}

RecordView view_of(Record record, ViewFor reader) {
    RecordView view;
    view.id = telemetry::key_hash(record.trace_id);
    view.readable = !record.trace_id.starts_with(identify::hashed_tag);
    const ReadableId parts = parts_of(record.trace_id);
    view.tenant = parts.tenant;
    view.caller = parts.caller;
    view.key = parts.key;
    const bool has_journal = identify::has_steps_flag(record.request_hash.scheme) && !is_final(record.status);
    payload::StepJournal journal =
        has_journal ? payload::read_journal(record) : payload::StepJournal{.complete = false};
    payload::RecordDetails details = payload::take_details(record);
    if (!payload::is_standing_entry(record.operation)) record.provider_key = provider_key_of(record, details);
    const bool is_step = !details.parent.trace_id.empty();  // its key alone identifies it
    if (!view.readable && !details.key.empty() &&
        (!details.caller_is_secret || reader == ViewFor::operators || is_step)) {
        view.readable = !details.caller_is_secret;
        view.tenant = std::move(details.tenant);
        view.caller = std::move(details.caller);
        view.key = std::move(details.key);
    }
    view.method = std::move(details.method);
    view.path = std::move(details.path);
    view.request_id = std::move(details.request_id);
    // With a path, an id of the request's own would have been stored too.
    if (view.request_id.empty() && !view.path.empty()) view.request_id = derived_request_id(record);
    view.forwarded = std::move(details.forwarded);
    view.fields = std::move(details.fields);
    if (is_step) {
        payload::StoredParent& parent = details.parent;
        view.parent = {telemetry::key_hash(parent.trace_id), std::move(parent.item), parent.trace_id,
                       std::move(parent.run)};
        view.parent->key = parent.key.empty() ? parts_of(parent.trace_id).key : parent.key;
    }
    if (payload::is_standing_entry(record.operation)) {
        view.standing = {std::move(details.standing.record_id), details.standing.count};
        for (auto& [step, item, key] : details.standing.effects)
            view.standing->effects.push_back({std::move(step), std::move(item), std::move(key)});
    }
    if (!details.steps.run.empty()) {
        view.progress = progress_of(record, details.steps, std::move(journal));
        record.outcome_ref.clear();  // it is no transaction id
    }
    if (record.response && record.response->status != payload::sealed_status)
        view.response_status = record.response->status;
    view.record = std::move(record);
    return view;
}

std::string derived_request_id(const Record& record) {
    return identify::request_id_for({}, {.trace_id = record.trace_id});
}

Note cause_note(const telemetry::RecordFeed::Unknown& unknown) {
    base::JsonObject json;
    json.text("kind", unknown.kind)
        .text("exception_type", unknown.exception_type)
        .text("detail", unknown.detail)
        .text("request_id", unknown.request_id)
        .text("method", unknown.method)
        .text("path", unknown.path);
    return {std::string(cause_topic),
            cause_prefix(telemetry::key_hash(unknown.trace_id), unknown.version) + unknown.witness, json.str(),
            cause_retention.count()};
}

Result<void> copy_cause(const NoteStore& notes, const Record& replaced, std::uint64_t new_version) {
    const std::string id = telemetry::key_hash(replaced.trace_id), prefix = cause_prefix(id, replaced.version);
    auto found = notes.starting_with(cause_topic, prefix, 3);
    if (!found) return std::move(found).error();
    if (found->empty()) return {};
    for (Note& note : *found) {
        note.topic = cause_topic;
        note.name.replace(0, prefix.size(), cause_prefix(id, new_version));
        note.keep_millis = cause_retention.count();
    }
    return notes.put(*std::move(found));
}

namespace {

void set_cause(RecordView& view, std::span<const Note> notes) {
    const Record& record = view.record;
    if (record.status != RecordStatus::unknown && notes.empty()) return;
    UnknownCause& cause = view.cause.emplace();
    // The notes are sorted by witness, so the attempt's own comes first.
    for (const Note& note : notes) {
        const auto json = note_json::parse(note.text);
        for (const auto& [name, field] : {std::pair{"kind", &cause.kind},
                                          {"exception_type", &cause.exception_type},
                                          {"detail", &cause.detail},
                                          {"request_id", &cause.request_id},
                                          {"method", &cause.method},
                                          {"path", &cause.path}})
            if (field->empty()) *field = note_json::text(json, name);
    }
    // A killed instance leaves no note, and an earlier release no details.
    for (const auto& [stored, noted] :
         {std::pair{&view.method, &cause.method}, {&view.path, &cause.path}, {&view.request_id, &cause.request_id}}) {
        if (noted->empty()) *noted = *stored;
        if (stored->empty()) *stored = *noted;
    }
    // An attempt that ends sets the end of its lease to the time of that write.
    if (cause.kind.empty()) cause.kind = record.lease_expire_time < record.update_time ? "lost-owner" : "unrecorded";
}

}  // namespace

bool add_cause(const NoteStore* notes, RecordView& view) {
    if (view.standing) return true;
    const auto found = notes ? notes->starting_with(cause_topic, cause_prefix(view.id, view.record.version), 3)
                             : Result(std::vector<Note>());
    set_cause(view, found ? std::span(*found) : std::span<const Note>());
    return found.has_value();
}

// The notes are sorted by record id, which is random. So it reads them in order, a page at a time, and starts each page
// at the next record that lacks its cause. If a page serves only a few records, the others are cheaper to read singly.
void add_causes(const NoteStore* notes, std::span<RecordView> views) {
    constexpr std::size_t page_size = 1'000;
    constexpr std::ptrdiff_t min_records_of_page = 5;
    std::multimap<std::string, RecordView*> wanted;
    for (RecordView& view : views)
        if (view.record.status == RecordStatus::unknown && !view.standing)
            wanted.emplace(cause_prefix(view.id, view.record.version), &view);
    for (auto served = std::ssize(wanted); notes && std::min(served, std::ssize(wanted)) >= min_records_of_page;) {
        const auto page = notes->get(cause_topic, wanted.begin()->first, wanted.rbegin()->first + "~", page_size);
        if (!page) {
            notes = nullptr;
            break;
        }
        for (served = 0; !wanted.empty(); wanted.erase(wanted.begin()), ++served) {
            const auto& [prefix, view] = *wanted.begin();
            const auto first = std::ranges::lower_bound(*page, prefix, {}, &Note::name);
            const auto end = std::ranges::lower_bound(*page, prefix + "~", {}, &Note::name);
            if (end == page->end() && page->size() == page_size) break;  // the next page may have its notes
            set_cause(*view, {first, end});
        }
    }
    for (const auto& [prefix, view] : wanted)
        if (!add_cause(notes, *view)) notes = nullptr;
}

}  // namespace nebis::runtime
