// SPDX-License-Identifier: Apache-2.0
#include "admin/consumers/parked_index.hpp"

#include "admin/admin_state.hpp"
#include "admin/consumers/origins.hpp"
#include "admin/consumers/unfinished.hpp"
#include "runtime/maintenance/record_actions.hpp"

#include <algorithm>

namespace nebis::admin {
namespace {

constexpr const char* parked_review_topic = "parked-review";

/// Passes the items to `write` in pages, and removes each page that was written.
template <class Item, class Write>
Result<void> write_parked_pages(std::vector<Item>& items, const Write& write) {
    while (!items.empty()) {
        const std::size_t count = std::min(items.size(), parked_page_size);
        if (auto written = write(std::span<const Item>(items).last(count)); !written) return written;
        items.resize(items.size() - count);
    }
    return {};
}

}  // namespace

ParkedIndex::ParkedIndex(Engine engine, Operation operation, std::string group, std::string dead_letter,
                         std::string origin)
    : engine_(std::move(engine)),
      operation_(std::move(operation)),
      shared_dead_letter_(std::move(dead_letter)),
      queue_{.operation = operation_.state()->stored_name,
             .group = std::move(group),
             .dead_letter = shared_dead_letter_ + (is_further_origin(operation_, origin) ? '@' + origin : ""),
             .virtual_host = std::move(origin)} {}

std::string ParkedIndex::shared_name(ParkedMessage message) const {
    message.dead_letter = shared_dead_letter_;
    return parked_name(message);
}

bool ParkedIndex::is_missing(const Error& error) { return lacks_admin_tables(error); }

Result<void> ParkedIndex::write(Changes& changes, std::chrono::milliseconds step_limit) const {
    const runtime::EngineContext& context = *engine_.core()->context();
    const auto put = [&](std::span<const Note> page) {
        return engine_.core()->notes().put({page.begin(), page.end()}, std::chrono::steady_clock::now() + step_limit);
    };
    // The entries come last, because an operator who sees the result may send the next request at once.
    std::vector<Note> notes;
    notes.reserve(changes.taken_requests.size());
    for (const std::string& name : changes.taken_requests) notes.push_back({parked_request_topic, name, "{}", 0});
    if (auto written = write_parked_pages(notes, put); !written) return written;
    changes.taken_requests.clear();

    const auto put_audits = [&](std::span<const AuditEntry> page) { return put_parked_audits(engine_, page); };
    if (auto written = write_parked_pages(changes.audits, put_audits); !written) return written;

    for (auto& [name, entry] : changes.entries) {
        if (entry && context.sealing->on()) entry->message.detail.clear();
        notes.push_back(entry ? parked_note(*entry) : Note{parked_topic, name, "{}", 0});
    }
    if (auto written = write_parked_pages(notes, put); !written) return written;
    changes.entries.clear();
    return {};
}

Result<std::map<std::string, ParkedEntry>> ParkedIndex::entries() const {
    std::map<std::string, ParkedEntry> found;
    auto read = visit_parked_notes(engine_, parked_topic, prefix_, [&](const std::vector<Note>& page) {
        for (const Note& note : page) found.emplace(note.name, read_parked_entry(note.text));
        return found.size() < max_listed_parked;
    });
    if (!read) return std::move(read).error();
    return found;
}

Result<std::map<std::string, ParkedRequest>> ParkedIndex::requests() const {
    std::map<std::string, ParkedRequest> found;
    auto read = visit_parked_notes(engine_, parked_request_topic, prefix_, [&](const std::vector<Note>& page) {
        for (const Note& note : page)
            if (auto request = read_parked_request(note.text)) found.emplace(note.name, *std::move(request));
        return found.size() < max_listed_parked;
    });
    if (!read) return std::move(read).error();
    return found;
}

Result<bool> ParkedIndex::has_requests() const {
    const auto first = engine_.core()->notes().starting_with(parked_request_topic, prefix_, 1);
    if (!first) return first.error();
    return !first->empty();
}

Result<std::optional<RecordStatus>> ParkedIndex::settled_status(const ParkedEntry& entry) const {
    std::optional<RecordStatus> status;
    if (entry.trace_id.empty() || entry.next_try > runtime::wall_clock()) return status;
    const auto target = runtime::RecordTarget::of(*engine_.core()->context(), *operation_.state(), entry.trace_id);
    const auto record = runtime::find_record(*target.store, entry.trace_id);
    if (!record && record.error().kind() != ErrorKind::corrupt) return record.error();
    if (!record || !*record) return status;
    if (is_final((*record)->status)) status = (*record)->status;
    const auto can_continue = is_step_settled(engine_, operation_, **record);
    if (!can_continue) return can_continue.error();
    const auto mark = step_mark_of(**record);
    const bool was_stopped = entry.message.reason == "stopped" || entry.message.last_result == "stopped";
    const bool reopened = was_stopped && mark && mark->kind == StepMark::Kind::open;
    if (*can_continue || reopened) status = RecordStatus::fail;
    return status;
}

Result<bool> ParkedIndex::has_settled(std::string& cursor) const {
    constexpr std::size_t limit = 200;
    const std::string prefix = prefix_ + unknown_infix;
    const auto page = engine_.core()->notes().get(parked_topic, std::max(prefix, cursor), prefix + '~', limit);
    if (!page) return page.error();
    cursor = page->size() < limit ? std::string() : page->back().name + '!';
    for (const Note& note : *page) {
        const auto status = settled_status(read_parked_entry(note.text));
        if (!status) return status.error();
        if (*status) return true;
    }
    return false;
}

Result<std::string> ParkedIndex::reviewer() const {
    return engine_.core()->notes().text(parked_review_topic, prefix_ + "running");
}

Result<void> ParkedIndex::set_reviewer(const std::string& name) const {
    return engine_.core()->notes().put(
        {Note{parked_review_topic, prefix_ + "running", name, name.empty() ? 0 : 60'000}});
}

Result<bool> ParkedIndex::was_reviewed() const {
    const auto text = engine_.core()->notes().text(parked_review_topic, prefix_ + "done");
    if (!text) return text.error();
    return !text->empty();
}

Result<void> ParkedIndex::set_reviewed() const {
    constexpr std::chrono::milliseconds interval = std::chrono::hours(24);
    return engine_.core()->notes().put({Note{parked_review_topic, prefix_ + "done", "{}", interval.count()}});
}

}  // namespace nebis::admin
