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
/// The cursor of a search that has not read the newest records yet.
constexpr std::string_view start_mark = "s";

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
    std::array<std::int64_t, 2> field_tags() const {
        return {runtime::field_tag(forms_.back()), runtime::field_tag(as_field().value)};
    }
    const std::string& id() const noexcept { return id_; }

    bool matches(const RecordView& view) const {
        return view.id == id_ || std::ranges::any_of(forms_, [&](const std::string& form) {
                   return (!form.empty() && (view.key == form || view.request_id == form)) ||
                          view.record.trace_id == form ||
                          (form.size() == 32 && runtime::derived_request_id(view.record) == form);
               });
    }

    /// The key of its request leads to an open step as a business field does.
    bool is_field_of(const RecordView& view) const {
        const std::string& text = forms_.back();
        const auto has_value = [&](const Header& field) { return is_same_value(field.value, text); };
        return std::ranges::any_of(view.fields, has_value) || (text.contains('=') && has_field(view, as_field())) ||
               (view.parent && view.awaits_outcome && !text.empty() && view.parent->key == text);
    }

    /// Only whole words count, so that order 1 does not find order 10.
    bool describes(const RecordView& view) const {
        const std::string& text = forms_.back();
        return !text.empty() && (has_caller(view, text) || mentions(view, text, TextMatch::whole_words));
    }

private:
    /// Reads "order=SO-1".
    Header as_field() const {
        std::string_view value = forms_.back();
        const std::string_view name = value.contains('=') ? base::next_piece(value, '=') : "";
        return {std::string(name), std::string(base::trim(value))};
    }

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
    std::vector<std::string> with_field = {};  ///< the trace ids of records that may have the text as a business field
    std::vector<std::string> described = {};   ///< and of those that only mention it

    void add(const SearchText& text, const RecordPage& page) {
        scanned += page.records.size();
        for (const RecordView& view : page.records) {
            auto* const list = text.matches(view)       ? &trace_ids
                               : text.is_field_of(view) ? &with_field
                               : text.describes(view)   ? &described
                                                        : nullptr;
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
    auto page = walk(state, fleet, cursor == start_mark ? "" : cursor, 500);
    if (!page) return std::move(page).error();
    matches.next = std::move(page->next);
    matches.add(text, *page);
    return matches;
}

/// The matches that still exist, the newest first. If there are too many, those of that name are kept.
Result<RecordPage> page_of(Admin::State& state, const Fleet& fleet, const SearchText& text, const Matches& matches,
                           bool with_described) {
    RecordPage page{{}, matches.next, matches.scanned};
    const auto add = [&](const std::vector<std::string>& trace_ids) -> Result<void> {
        for (const std::string& trace_id : trace_ids) {
            const auto is_it = [&](const RecordView& view) { return view.record.trace_id == trace_id; };
            if (page.truncated || std::ranges::any_of(page.records, is_it)) continue;
            auto found = state.locate(fleet, trace_id);
            if (!found) return std::move(found).error();
            // An entry outlives a purge, after which the key may belong to a request with other fields.
            if (!*found || (&trace_ids == &matches.with_field && !text.is_field_of((*found)->view))) continue;
            page.truncated = page.records.size() == max_matches;
            if (page.truncated) break;
            RecordView& view = page.records.emplace_back(std::move((*found)->view));
            view.record.response.reset();
            view.record.request_body.clear();
        }
        return {};
    };
    auto added = add(matches.trace_ids);
    const bool has_named = !page.records.empty();
    if (added) added = add(matches.with_field);
    if (added && with_described && !has_named) added = add(matches.described);
    if (!added) return std::move(added).error();
    std::ranges::sort(page.records, std::greater(), [](const RecordView& view) { return view.record.create_time; });
    return page;
}

/// What the index and the open records show. Only a record id is known to have no further match.
Result<RecordPage> quick_page(Admin::State& state, const Fleet& fleet, const SearchText& text, Matches& matches) {
    const auto with_field = indexed(state, fleet, text.field_tags(), 4 * max_matches);
    if (!with_field) return with_field.error();
    matches.with_field.insert(matches.with_field.end(), with_field->begin(), with_field->end());
    auto page = page_of(state, fleet, text, matches, false);
    if (page && std::ranges::count(page->records, text.id(), &RecordView::id) == 0) page->next = start_mark;
    return page;
}

/// The records of the page that the index has under their id or, with `by_field`, under their first business field.
Result<std::vector<std::string>> indexed_already(Admin::State& state, const Fleet& fleet, const RecordPage& page,
                                                 bool by_field) {
    std::vector<std::int64_t> tags;
    for (const RecordView& view : page.records) {
        if (!by_field)
            tags.push_back(runtime::id_tag(view.id));
        else if (!view.fields.empty())
            tags.push_back(runtime::field_tag(view.fields.front().value));
    }
    return indexed(state, fleet, tags, 20 * tags.size());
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
    if (auto added = admin::add_steps(*state_, *fleet, found->view); !added) return std::move(added).error();
    const auto settled = admin::has_settled_response(*state_, found->view);
    found->view.correctable = settled && *settled;
    if (auto& parent = found->view.parent) {
        const auto correctable = admin::is_correctable(*state_, *fleet, found->view);
        if (!correctable) return correctable.error();
        parent->correctable = *correctable;
        const auto is_open = admin::is_needed_by_request(*fleet, found->view);
        if (!is_open) return is_open.error();
        parent->is_open = *is_open;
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
    if (cursor.empty())
        if (auto page = admin::quick_page(*state_, *fleet, wanted, *matches); !page || !page->records.empty())
            return page;

    matches->trace_ids.clear();
    matches->with_field.clear();
    matches = admin::walked_matches(*state_, *fleet, wanted, cursor, *std::move(matches));
    if (!matches) return std::move(matches).error();
    return admin::page_of(*state_, *fleet, wanted, *matches, true);
}

bool is_name_of(const RecordView& view, std::string_view text) { return admin::SearchText(text).matches(view); }

bool is_field_of(const RecordView& view, std::string_view text) { return admin::SearchText(text).is_field_of(view); }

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

Result<std::vector<std::string>> settled_step_ids(const Admin& admin, const std::vector<std::string>& request_ids) {
    std::vector<std::int64_t> tags(request_ids.size());
    std::ranges::transform(request_ids, tags.begin(), runtime::settled_step_tag);
    admin::Fleet fleet;
    fleet.has_notes = true;
    auto ids = admin::indexed(admin.state(), fleet, tags, 4 * admin::max_matches);
    if (ids) std::ranges::transform(*ids, ids->begin(), telemetry::key_hash);
    return ids;
}

Result<RecordPage> Admin::reindex(std::string_view cursor) const {
    const auto fleet = state_->fleet();
    if (!fleet) return fleet.error();
    auto page = admin::walk(*state_, *fleet, cursor, 1'000);
    if (!page) return page;
    const auto by_id = admin::indexed_already(*state_, *fleet, *page, false);
    if (!by_id) return by_id.error();
    const auto by_field = admin::indexed_already(*state_, *fleet, *page, true);
    if (!by_field) return by_field.error();
    const bool sealing = state_->core.context()->sealing->on();
    std::vector<SearchEntry> entries;
    for (const RecordView& view : std::exchange(page->records, {})) {
        const Record& record = view.record;
        if (std::ranges::binary_search(sealing || view.fields.empty() ? *by_id : *by_field, record.trace_id)) continue;
        const std::int64_t left = is_final(record.status) ? std::max<std::int64_t>(0, record.expire_time - record.now)
                                                          : runtime::cause_retention.count();
        runtime::append_entries(entries, view, left, sealing);
    }
    if (entries.empty()) return page;
    const auto added = state_->notes().client().run(
        [&](AdminSession& session, Deadline deadline) { return runtime::add_all_entries(session, entries, deadline); });
    if (!added) return added.error();
    return page;
}

}  // namespace nebis
