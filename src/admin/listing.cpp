// SPDX-License-Identifier: Apache-2.0
#include "admin/listing.hpp"

#include "admin/audit/details.hpp"
#include "admin/step_records.hpp"
#include "base/ascii.hpp"
#include "base/number.hpp"
#include "config/key_names.hpp"
#include "nebis/record_lookup.hpp"
#include "payload/standing_entry.hpp"
#include "runtime/reporting/record_notes.hpp"

#include <algorithm>
#include <tuple>
#include <utility>

namespace nebis {
namespace admin {
namespace {

constexpr std::size_t max_page = 1'000;
/// After this time, a list returns the matches that it has, and a cursor.
constexpr std::chrono::seconds filter_time{1}, page_time{5};
/// A filter reads more records with each step, up to this many, because a Redis store reads all its records for one.
constexpr std::size_t max_step = 8'000;
/// The step after one that timed out. MySQL and SQLite read a whole response to return its start.
constexpr std::size_t small_step = 64;

/// The first `query.limit` records of all tables.
Result<std::vector<ListedRecord>> merged(const Fleet& fleet, const RecordQuery& query) {
    std::vector<ListedRecord> all;
    for (const Table& table : fleet.tables) {
        auto records = table.shard.admin->run(
            [&](AdminSession& session, Deadline deadline) { return session.list(query, deadline); });
        if (!records) return std::move(records).error();
        for (Record& record : *records) all.push_back({std::move(record), &table, query.archive});
    }
    if (fleet.tables.size() == 1) return all;
    const auto position = [](const ListedRecord& listed) {
        return std::tie(listed.record.create_time, listed.record.trace_id);
    };
    std::stable_sort(all.begin(), all.end(), [&](const ListedRecord& a, const ListedRecord& b) {
        if (position(a) == position(b)) return a.record.update_time > b.record.update_time;
        return (position(a) < position(b)) == query.oldest_first;
    });
    // During a split, two tables may have the same record.
    all.erase(
        std::unique(all.begin(), all.end(), [&](const auto& a, const auto& b) { return position(a) == position(b); }),
        all.end());
    all.resize(std::min(all.size(), query.limit));
    return all;
}

/// A cursor has the time and the id of the last record, and not its trace id, which would put a key into URLs. If that
/// record is gone, the list goes on with the first record of the same millisecond.
Result<void> resume(Admin::State& state, const Fleet& fleet, std::string_view cursor, RecordQuery& query) {
    const auto time = base::parse_number<StoreMillis>(base::next_piece(cursor, '.'));
    if (!time || *time < 0 || *time >= StoreMillis{1} << 53 || runtime::id_tag(cursor) == 0)
        return invalid("the cursor is invalid", "pass the cursor of the previous page unchanged");
    if (auto known = state.recall(std::string(cursor))) {
        query.after = {*time, *std::move(known)};
        return {};
    }
    const auto id_of = [](const ListedRecord& listed) { return telemetry::key_hash(listed.record.trace_id); };
    RecordQuery same_time{.from = *time, .to = *time + 1, .archive = query.archive, .limit = max_page};
    for (int page = 0; page < 100; ++page) {
        const auto records = merged(fleet, same_time);
        if (!records) return records.error();
        if (const auto found = std::ranges::find(*records, cursor, id_of); found != records->end()) {
            query.after = {*time, found->record.trace_id};
            return {};
        }
        if (records->size() < max_page) break;
        same_time.after = {*time, records->back().record.trace_id};
    }
    query.after = {query.oldest_first ? *time : *time + 1, {}};
    return {};
}

std::string cursor_at(Admin::State& state, const RecordPosition& position) {
    RecordView last;
    last.id = telemetry::key_hash(position.trace_id);
    last.record.trace_id = position.trace_id;
    state.remember(last);
    return std::to_string(position.create_time) + "." + last.id;
}

/// Reads records until `limit` of them match, none is left, or the time is over.
Result<RecordPage> fill_page(Admin::State& state, const Fleet& fleet, RecordQuery query, const DetailFilter& filter,
                             std::size_t limit, Statuses statuses) {
    using Clock = std::chrono::steady_clock;
    const auto start = Clock::now();
    RecordPage page;
    const auto with_cursor = [&] {
        page.next = cursor_at(state, *query.after);
        return std::move(page);
    };
    for (;;) {
        const Deadline deadline = runtime::admin_deadline();
        auto records = merged(fleet, query);
        if (!records && query.limit > small_step && Clock::now() + filter_time >= deadline) {
            query.limit = small_step;
            continue;
        }
        if (!records) return std::move(records).error();
        const auto listed_at = Clock::now();
        for (ListedRecord& listed : *records) {
            if (&listed != &records->front() && Clock::now() - listed_at > page_time) return with_cursor();
            RecordPosition position{listed.record.create_time, listed.record.trace_id};
            auto view = view_if_selected(fleet, *state.core.context()->sealing, std::move(listed), filter, statuses);
            if (!view) return std::move(view).error();
            if (*view && page.records.size() == limit) return with_cursor();
            if (*view) page.records.push_back(**std::move(view));
            if (!filter.empty()) ++page.scanned;
            query.after = std::move(position);
        }
        if (records->size() < query.limit) return page;
        if (Clock::now() - start > filter_time) return with_cursor();
        query.limit = std::min(max_step, 8 * query.limit);
    }
}

}  // namespace

Result<RecordPage> list_page(Admin::State& state, const Fleet& fleet, const RecordFilter& filter, Statuses statuses) {
    if (filter.limit < 1 || filter.limit > max_page) return invalid("the limit must be from 1 to 1000");
    if (!base::is_printable(filter.operation) || filter.operation.size() > 255)
        return invalid("the name of an operation has only printable ASCII characters");
    auto details = DetailFilter::of(filter);
    if (!details) return details.error();
    RecordQuery query{fleet.stored_name(filter.operation, state.core.context()->settings),
                      filter.statuses,
                      filter.from,
                      filter.to,
                      filter.oldest_first,
                      filter.archive,
                      {},
                      (details->empty() ? filter.limit : max_page) + 1,
                      true};
    if (filter.unsettled && fleet.has_steps(query.operation))
        details->limit_to_request(std::exchange(query.operation, {}));
    if (filter.standing && !query.operation.empty())
        query.operation = payload::standing_entry_operation(query.operation);
    if ((filter.unsettled || filter.unfinished || filter.standing) && query.statuses.empty())
        query.statuses = {RecordStatus::processing, RecordStatus::unknown};
    std::ranges::sort(query.statuses);
    query.statuses.erase(std::unique(query.statuses.begin(), query.statuses.end()), query.statuses.end());
    if (!filter.cursor.empty())
        if (auto resumed = resume(state, fleet, filter.cursor, query); !resumed) return std::move(resumed).error();
    return fill_page(state, fleet, std::move(query), *details, filter.limit, statuses);
}

Result<std::vector<std::string>> indexed(Admin::State& state, const Fleet& fleet, std::span<const std::int64_t> tags,
                                         std::size_t limit) {
    if (!fleet.has_notes || tags.empty()) return std::vector<std::string>();
    auto found = state.notes().client().run(
        [&](AdminSession& session, Deadline deadline) { return session.search(tags, limit, deadline); });
    if (!found) return found;
    std::ranges::sort(*found);
    found->erase(std::unique(found->begin(), found->end()), found->end());
    return found;
}

}  // namespace admin

Result<RecordPage> Admin::list(const RecordFilter& filter) const {
    const auto fleet = state_->fleet();
    if (!fleet) return fleet.error();
    auto page = admin::list_page(*state_, *fleet, filter);
    if (!page) return page;
    for (RecordView& view : page->records) {
        state_->remember(view);
        if (!filter.unfinished || !view.bodies_error.empty()) continue;
        if (auto added = admin::add_steps(*state_, *fleet, view); !added) return std::move(added).error();
    }
    runtime::add_causes(fleet->has_notes ? &state_->notes() : nullptr, page->records);
    return page;
}

Result<RecordPage> list_briefly(const Admin& admin, const RecordFilter& filter) {
    const auto fleet = admin.state().fleet();
    if (!fleet) return fleet.error();
    return admin::list_page(admin.state(), *fleet, filter, admin::Statuses::skipped);
}

Result<RecordCount> Admin::count(const RecordFilter& filter) const {
    const auto fleet = state_->fleet();
    if (!fleet) return fleet.error();
    RecordFilter first = filter;
    first.cursor.clear();
    first.limit = admin::max_page;
    const auto page = admin::list_page(*state_, *fleet, first, admin::Statuses::skipped);
    if (!page) return page.error();
    return RecordCount{page->records.size(), page->next.empty()};
}

Result<void> check_operation_exists(const Admin& admin, const std::string& name) {
    Admin::State& state = admin.state();
    const auto fleet = state.fleet();
    if (!fleet) return fleet.error();
    if (fleet->operations.contains(fleet->stored_name(name, state.core.context()->settings))) return {};
    // A service announces its operation only after the first records.
    const auto own = config::resolve_written(state.core.context()->settings, name);
    const std::string with_service = own ? config::stored_name(*own) : name;
    for (const auto& [stored, archive] : {std::pair{name, false}, {name, true}, {with_service, false}}) {
        const auto page = admin::list_page(state, *fleet, {.operation = stored, .archive = archive, .limit = 1});
        if (!page) return page.error();
        if (!page->records.empty()) return {};
    }
    std::vector<std::string_view> names;
    std::string list;
    for (const auto& [known, note] : fleet->operations) {
        names.push_back(known);
        if (names.size() <= 20) list += (list.empty() ? "known operations: " : ", ") + known;
    }
    const auto near = config::nearest(name, names);
    return admin::invalid("there is no such operation: " + name,
                          near ? "did you mean '" + std::string(*near) + "'?" : list);
}

Result<std::vector<AuditEntry>> Admin::audit(const AuditQuery& query) const {
    if (state_->core.inherited()) return base::forked_error();
    const auto is_hex = [](const std::string& text, std::size_t size) {
        return text.empty() ||
               (text.size() == size && std::ranges::all_of(text, [](char c) { return base::hex_value(c) >= 0; }));
    };
    if (query.limit < 1 || query.limit > admin::max_page + 1) return admin::invalid("the limit must be from 1 to 1000");
    if (!is_hex(query.record_id, 16)) return admin::invalid("a record id has 16 hexadecimal digits");
    if (!is_hex(query.before, 32)) return admin::invalid("the cursor is invalid");
    AuditQuery stored = query;
    std::ranges::transform(stored.record_id, stored.record_id.begin(), base::lower);
    auto ids = stored.record_id.empty() ? std::vector<std::string>() : settled_step_ids(*this, {stored.record_id});
    if (!ids) return std::move(ids).error();
    ids->push_back(stored.record_id);
    std::vector<AuditEntry> all;
    for (std::string& id : *ids) {
        stored.record_id = std::move(id);
        const auto entries = state_->notes().client().run(
            [&](AdminSession& session, Deadline deadline) { return session.audit(stored, deadline); });
        if (!entries) return entries.error();
        all.append_range(*entries);
    }
    std::ranges::sort(all, std::greater(), &AuditEntry::id);
    all.resize(std::min(all.size(), query.limit));
    std::ranges::for_each(all, admin::name_correction);
    return all;
}

}  // namespace nebis
