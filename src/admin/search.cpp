// SPDX-License-Identifier: Apache-2.0
#include "admin/listing.hpp"
#include "admin/server_errors/settle.hpp"
#include "admin/step_records.hpp"
#include "base/ascii.hpp"
#include "nebis/record_lookup.hpp"
#include "runtime/reporting/record_notes.hpp"

#include <algorithm>
#include <utility>

namespace nebis {
namespace admin {
namespace {

constexpr std::size_t max_matches = 50;
constexpr std::string_view archive_mark = "a";

/// What an operator has pasted, in each form that it may have been stored in.
class SearchText {
public:
    explicit SearchText(std::string_view text) : forms_{std::string(text)} {
        std::string_view bare = base::trim(text);
        if (bare.size() > 2 && bare.front() == '"' && bare.back() == '"') bare = bare.substr(1, bare.size() - 2);
        if (constexpr std::string_view urn = "urn:nebis:request:"; bare.starts_with(urn))
            bare.remove_prefix(urn.size());
        if (bare != text) forms_.emplace_back(bare);
        if (runtime::id_tag(bare) != 0) std::ranges::transform(bare, std::back_inserter(id_), base::lower);
    }

    std::vector<std::int64_t> tags() const {
        std::vector<std::int64_t> all;
        all.reserve(forms_.size() + 1);
        for (const std::string& form : forms_) all.push_back(runtime::search_tag(form));
        if (!id_.empty()) all.push_back(runtime::id_tag(id_));
        return all;
    }
    const std::string& id() const noexcept { return id_; }

    bool matches(const RecordView& view) const {
        return view.id == id_ || std::ranges::any_of(forms_, [&](const std::string& form) {
                   return (!form.empty() && (view.key == form || view.request_id == form)) ||
                          view.record.trace_id == form ||
                          (form.size() == 32 && runtime::derived_request_id(view.record) == form);
               });
    }

    /// Only whole words count, so that order 1 does not find order 10.
    bool describes(const RecordView& view) const {
        const std::string& text = forms_.back();
        return !text.empty() && (has_caller(view, text) || mentions(view, text, TextMatch::whole_words));
    }

private:
    std::vector<std::string> forms_;
    std::string id_;  ///< empty if the text cannot be a record id
};

/// One page of a walk through the record tables and then the archives. An empty cursor starts it.
Result<RecordPage> walk(Admin::State& state, const Fleet& fleet, std::string_view cursor, std::size_t limit) {
    const bool archive = cursor.starts_with(archive_mark);
    const std::string mark(archive ? archive_mark : "");
    auto page =
        list_page(state, fleet, {.archive = archive, .cursor = std::string(cursor.substr(mark.size())), .limit = limit},
                  Statuses::skipped);
    if (!page) return page;
    page->scanned = page->records.size();
    if (!page->next.empty()) {
        page->next.insert(0, mark);
    } else if (!archive) {
        const auto archived = list_page(state, fleet, {.archive = true, .limit = 1}, Statuses::skipped);
        if (!archived) return archived.error();
        if (!archived->records.empty()) page->next = archive_mark;
    }
    return page;
}

struct Matches {
    std::vector<std::string> trace_ids;
    std::string next;
    std::size_t scanned = 0;
    std::vector<std::string> described = {};  ///< the trace ids of records that only mention the text

    void add(const SearchText& text, const RecordPage& page) {
        scanned += page.records.size();
        for (const RecordView& view : page.records) {
            auto* const list = text.matches(view) ? &trace_ids : text.describes(view) ? &described : nullptr;
            if (list && std::ranges::count(*list, view.record.trace_id) == 0) list->push_back(view.record.trace_id);
        }
    }
};

/// Also reads the PROCESSING and UNKNOWN records, because the index may lack those of an instance that crashed.
Result<Matches> first_matches(Admin::State& state, const Fleet& fleet, const SearchText& text) {
    auto known = indexed(state, fleet, text.tags(), 4 * max_matches);
    if (!known) return std::move(known).error();
    Matches matches{*std::move(known), {}, 0};
    const auto open =
        list_page(state, fleet,
                  {.statuses = {RecordStatus::processing, RecordStatus::unknown}, .oldest_first = true, .limit = 1'000},
                  Statuses::skipped);
    if (!open) return open.error();
    matches.add(text, *open);
    return matches;
}

/// Reads one page of the walk. Its first page has the records that are too new for the index. It is the last resort,
/// because a Redis store reads all its records for one page.
Result<Matches> walked_matches(Admin::State& state, const Fleet& fleet, const SearchText& text, std::string_view cursor,
                               Matches matches = {}) {
    auto page = walk(state, fleet, cursor, 500);
    if (!page) return std::move(page).error();
    matches.next = std::move(page->next);
    matches.add(text, *page);
    return matches;
}

/// The records that still exist, the newest first.
Result<RecordPage> page_of(Admin::State& state, const Fleet& fleet, const std::vector<std::string>& trace_ids,
                           std::size_t scanned) {
    RecordPage page{{}, {}, scanned};
    for (const std::string& trace_id : trace_ids) {
        auto found = state.locate(fleet, trace_id);
        if (!found) return std::move(found).error();
        if (!*found) continue;
        page.truncated = page.records.size() == max_matches;
        if (page.truncated) break;
        RecordView& view = page.records.emplace_back(std::move((*found)->view));
        view.record.response.reset();
        view.record.request_body.clear();
    }
    std::ranges::sort(page.records, std::greater(), [](const RecordView& view) { return view.record.create_time; });
    return page;
}

}  // namespace
}  // namespace admin

Result<admin::Located> Admin::State::locate_id(const admin::Fleet& fleet, std::string_view record_id) {
    const admin::SearchText text(record_id);
    if (text.id().empty())
        return admin::invalid("a record id has 16 hexadecimal digits", "search for a key or a request id to get it");
    const auto with_id = [&](const std::vector<std::string>& trace_ids) -> std::optional<std::string> {
        const auto found = std::ranges::find(trace_ids, text.id(), telemetry::key_hash);
        return found == trace_ids.end() ? std::nullopt : std::optional(*found);
    };
    std::optional<std::string> trace_id = recall(text.id());
    if (!trace_id) {
        const std::int64_t tag = runtime::id_tag(text.id());
        const auto known = admin::indexed(*this, fleet, {&tag, 1}, admin::max_matches);
        if (!known) return known.error();
        trace_id = with_id(*known);
    }
    if (!trace_id) {
        const auto matches = admin::first_matches(*this, fleet, text);
        if (!matches) return matches.error();
        trace_id = with_id(matches->trace_ids);
    }
    if (!trace_id) {
        const auto matches = admin::walked_matches(*this, fleet, text, {});
        if (!matches) return matches.error();
        trace_id = with_id(matches->trace_ids);
    }
    auto found = trace_id ? locate(fleet, *trace_id) : std::optional<admin::Located>();
    if (!found) return std::move(found).error();
    if (*found) return **std::move(found);
    return Error(ErrorKind::rejected_input, "no record with the id " + text.id() + " was found", {},
                 "it may have expired or been purged; a search for the id can read the whole table")
        .with_code("record-not-found");
}

Result<RecordView> Admin::show(std::string_view record_id) const {
    const auto fleet = state_->fleet();
    if (!fleet) return fleet.error();
    auto found = state_->locate_id(*fleet, record_id);
    if (!found) return std::move(found).error();
    if (auto added = admin::add_steps(*state_, *fleet, *found); !added) return std::move(added).error();
    const auto settled = admin::has_settled_response(*state_, found->view);
    found->view.correctable = settled && *settled;
    if (auto& parent = found->view.parent) {
        const auto correctable = admin::is_correctable(*state_, *fleet, found->view);
        if (!correctable) return correctable.error();
        parent->correctable = *correctable;
        RecordView request;
        request.id = parent->record_id;
        request.record.trace_id = parent->trace_id;
        state_->remember(request);
    }
    return std::move(found->view);
}

Result<RecordPage> Admin::search(std::string_view text, std::string_view cursor) const {
    if (base::trim(text).empty() || text.size() > 1'024)
        return admin::invalid("a search needs from 1 to 1024 bytes", "give a key, a request id or a record id");
    const auto fleet = state_->fleet();
    if (!fleet) return fleet.error();
    const admin::SearchText wanted(text);
    auto matches = cursor.empty() ? admin::first_matches(*state_, *fleet, wanted) : admin::Matches();
    if (!matches) return std::move(matches).error();
    auto page = admin::page_of(*state_, *fleet, std::exchange(matches->trace_ids, {}), matches->scanned);
    if (!page || !page->records.empty()) return page;

    matches = admin::walked_matches(*state_, *fleet, wanted, cursor, *std::move(matches));
    if (!matches) return std::move(matches).error();
    page = admin::page_of(*state_, *fleet, matches->trace_ids, matches->scanned);
    if (!page || !page->records.empty()) return page;
    page = admin::page_of(*state_, *fleet, matches->described, matches->scanned);
    if (page) page->next = std::move(matches->next);
    return page;
}

bool is_name_of(const RecordView& view, std::string_view text) { return admin::SearchText(text).matches(view); }

Result<std::vector<std::string>> indexed_record_ids(const Admin& admin, std::string_view text) {
    const auto fleet = admin.state().fleet();
    if (!fleet) return fleet.error();
    const admin::SearchText wanted(text);
    auto ids = admin::indexed(admin.state(), *fleet, wanted.tags(), 4 * admin::max_matches);
    if (!ids) return ids;
    std::ranges::transform(*ids, ids->begin(), telemetry::key_hash);
    if (!wanted.id().empty() && std::ranges::count(*ids, wanted.id()) == 0) ids->push_back(wanted.id());
    return ids;
}

Result<RecordPage> Admin::reindex(std::string_view cursor) const {
    const auto fleet = state_->fleet();
    if (!fleet) return fleet.error();
    auto page = admin::walk(*state_, *fleet, cursor, 1'000);
    if (!page) return page;
    std::vector<std::int64_t> tags;
    for (const RecordView& view : page->records) tags.push_back(runtime::id_tag(view.id));
    const auto known = admin::indexed(*state_, *fleet, tags, 20 * tags.size());
    if (!known) return known.error();
    std::vector<SearchEntry> entries;
    for (const RecordView& view : std::exchange(page->records, {})) {
        const Record& record = view.record;
        if (std::binary_search(known->begin(), known->end(), record.trace_id)) continue;
        const std::int64_t left = is_final(record.status) ? std::max<std::int64_t>(0, record.expire_time - record.now)
                                                          : runtime::cause_retention.count();
        const std::string request_id = view.request_id.empty() ? runtime::derived_request_id(record) : view.request_id;
        entries.push_back(runtime::search_entry({record.trace_id, view.key, request_id, left}));
    }
    if (entries.empty()) return page;
    const auto added = state_->notes().client().run(
        [&](AdminSession& session, Deadline deadline) { return session.add_entries(entries, deadline); });
    if (!added) return added.error();
    return page;
}

}  // namespace nebis
