// SPDX-License-Identifier: Apache-2.0
#include "admin/listed_record.hpp"

#include "identify/body/canonical.hpp"
#include "payload/record_details.hpp"
#include "runtime/maintenance/record_actions.hpp"

#include <utility>

namespace nebis::admin {
namespace {

/// Reads the whole record, opened. Returns nothing if it is gone, or belongs to another attempt by now.
Result<std::optional<Record>> read_whole(const payload::Sealer& sealer, const ListedRecord& listed,
                                         const Record& record) {
    const auto archived = [&](AdminSession& session, Deadline deadline) {
        return session.find_archived(record.trace_id, deadline);
    };
    const runtime::Shard& shard = listed.table->shard;
    auto found = listed.archived ? shard.admin->run(archived) : runtime::find_record(*shard.store, record.trace_id);
    if (!found || !*found) return found;
    if ((*found)->version != record.version) return std::optional<Record>();
    if (listed.archived)
        if (auto opened = sealer.open(**found); !opened) return std::move(opened).error();
    return found;
}

/// `listed.record` has no response.
Result<void> open_details(const payload::Sealer& sealer, ListedRecord& listed) {
    Record& record = listed.record;
    const std::string_view stored = record.request_body;
    const bool cut = stored.size() == payload::listed_bytes &&
                     (payload::is_sealed(stored) || (payload::starts_with_details(stored, record.request_hash) &&
                                                     payload::details_size(stored, record.request_hash) == 0));
    if (!cut) return sealer.open(record);
    auto whole = read_whole(sealer, listed, record);
    if (!whole) return std::move(whole).error();
    record.request_body = *whole ? std::move((*whole)->request_body) : std::string();
    return {};
}

Result<void> add_status(const payload::Sealer& sealer, const ListedRecord& listed, std::optional<Response> response,
                        RecordView& view) {
    const Record& record = view.record;
    if (identify::has_steps_flag(record.request_hash.scheme) && !is_terminal(record.status)) return {};  // a journal
    // A custom store may list no responses.
    if (response ? payload::is_sealed(*response) && response->body.size() == payload::listed_bytes
                 : is_terminal(record.status)) {
        auto whole = read_whole(sealer, listed, record);
        if (!whole) return std::move(whole).error();
        response = *whole ? std::move((*whole)->response) : std::nullopt;
    } else if (response) {
        if (auto opened = sealer.open(*response, record.trace_id, record.version); !opened) return opened;
    }
    if (response) view.response_status = response->status;
    return {};
}

/// A list has at most the start of a journal.
Result<void> add_journal(const Fleet& fleet, const payload::Sealer& sealer, const ListedRecord& listed,
                         RecordView& view) {
    auto whole = read_whole(sealer, listed, view.record);
    if (!whole) return std::move(whole).error();
    if (*whole && (*whole)->status == view.record.status)
        view.progress = fleet.view(**std::move(whole), *listed.table, listed.archived).progress;
    return {};
}

/// A record whose bodies do not open is listed without them. But a filter must not miss records for lack of a key.
Result<void> note_failure(const Result<void>& read, bool filter_needs_it, RecordView& view) {
    if (read || read.error().kind() != ErrorKind::corrupt) return read;
    if (filter_needs_it && read.error().code() == "snapshot-key-missing")
        return Error(ErrorKind::misconfigured,
                     "the filter cannot be checked, because record " + view.id +
                         " is sealed with a key that is not configured",
                     read.error().detail(), "use a configuration with the seal keys, or select a later time")
            .with_code("snapshot-key-missing");
    view.bodies_error = read.error().text();
    return {};
}

}  // namespace

Result<std::optional<RecordView>> view_if_selected(const Fleet& fleet, const payload::Sealer& sealer,
                                                   ListedRecord listed, const DetailFilter& filter, Statuses statuses) {
    auto response = std::exchange(listed.record.response, std::nullopt);
    const auto opened = open_details(sealer, listed);
    if (!opened) listed.record.request_body.clear();
    RecordView view = fleet.view(std::exchange(listed.record, {}), *listed.table, listed.archived);
    std::string().swap(view.record.request_body);  // also frees its memory
    const bool matches = filter.matches_request(view);
    if (auto noted = note_failure(opened, !matches && filter.needs_details(view), view); !noted)
        return std::move(noted).error();
    if (!matches) return std::optional<RecordView>();
    if (statuses == Statuses::wanted || filter.reads_response()) {
        const auto added = add_status(sealer, listed, std::move(response), view);
        if (auto noted = note_failure(added, filter.reads_response(), view); !noted) return std::move(noted).error();
        view.rows_missing = fleet.may_lack_rows(view);
    }
    if (statuses == Statuses::wanted && view.is_unfinished())
        if (auto noted = note_failure(add_journal(fleet, sealer, listed, view), false, view); !noted)
            return std::move(noted).error();
    return filter.matches_response(view) ? std::optional(std::move(view)) : std::nullopt;
}

}  // namespace nebis::admin
