// SPDX-License-Identifier: Apache-2.0
#include "admin/actions_on_steps.hpp"

#include "admin/step_records.hpp"
#include "base/owner_id.hpp"
#include "identify/trace_id.hpp"
#include "payload/privacy/credentials.hpp"
#include "payload/step_marks.hpp"
#include "runtime/maintenance/ended_leases.hpp"
#include "runtime/maintenance/step_lookup.hpp"
#include "runtime/maintenance/stored_records.hpp"
#include "runtime/reporting/record_notes.hpp"

#include <algorithm>
#include <utility>

namespace nebis::admin {
namespace {

/// Longer than the time limits of all calls that are made under it.
constexpr std::chrono::seconds operator_reservation{30};

using JournalChange = std::function<Result<bool>(payload::StepJournal&)>;

/// Does what recovery would. Unlike a finish, this cannot overwrite a journal that a late attempt has just written.
Result<void> lapse_request(const Located& request) {
    runtime::AdminClient& table = *request.table.shard.admin;
    const auto stored = runtime::get_stored_records(table, {&request.view.record.trace_id, 1});
    if (!stored) return stored.error();
    if (stored->empty() || !runtime::lease_has_ended(stored->front())) return {};
    Record lapsed = stored->front();
    lapsed.status = RecordStatus::unknown;
    lapsed.update_time = lapsed.now;
    const auto replaced = runtime::replace_stored_record(table, stored->front(), lapsed);
    return replaced ? Result<void>() : replaced.error();
}

/// Returns the whole record; nothing if it has changed, or a retry or another operator has it.
Result<std::optional<Record>> reserve_for_operator(const Located& request) {
    const Record& seen = request.view.record;
    const std::optional<Record> none;
    if (seen.status == RecordStatus::processing)
        if (auto lapsed = lapse_request(request); !lapsed) return std::move(lapsed).error();
    runtime::StoreClient& store = *request.table.shard.store;
    auto found = runtime::find_record(store, seen.trace_id);
    if (!found || !*found) return found;
    if ((*found)->version != seen.version || (*found)->status != RecordStatus::unknown) return none;
    const auto reserved = runtime::reserve_request(store, **found, operator_reservation, runtime::admin_deadline());
    if (!reserved) return reserved.error();
    return *reserved ? *std::move(found) : none;
}

/// Runs `change` under the reservation. If it returns true, the request is no longer marked as stopped.
Result<bool> change_journal(Admin::State& state, const Fleet& fleet, const Located& request,
                            const JournalChange& change) {
    const auto reserved = reserve_for_operator(request);
    if (!reserved) return reserved.error();
    if (!*reserved) return false;
    const auto record = std::make_shared<Record>(**reserved);
    payload::StepJournal journal = payload::read_journal(*record);
    const Result<bool> changed = change(journal);
    if (changed && *changed && request.view.progress->stopped) {
        journal.stop_reason.clear();
        record->outcome_ref = payload::StepMark{}.text();
    }
    record->response = payload::journal_response(journal);

    // This write also ends the reservation. The new owner stops a retry that has read the earlier journal.
    const auto target = target_of(state, operation_of(state, fleet, record->operation), request.table, *record);
    FinishRequest finish;
    finish.trace_id = record->trace_id;
    finish.version = record->version;
    finish.owner = record->owner;
    finish.new_owner = base::new_owner_id();
    finish.status = RecordStatus::unknown;
    finish.from_processing = false;
    finish.response = &*record->response;
    finish.outcome_ref = record->outcome_ref;
    finish.retention_millis = target.retention.count();
    const Result<bool> written = runtime::finish_as_operator(target, finish, record);
    return changed && *changed ? written : changed;
}

Result<bool> replace_step_result(const runtime::RecordTarget& target, const Located& step,
                                 const Resolution& resolution) {
    const Record& seen = step.view.record;
    runtime::AdminClient& table = *step.table.shard.admin;
    const auto stored = runtime::get_stored_records(table, {&seen.trace_id, 1});
    if (!stored) return stored.error();
    if (stored->empty()) return false;
    Record record = stored->front();
    std::optional<Response> old = std::exchange(record.response, std::nullopt);
    record.status = runtime::settled_status(resolution.kind);
    record.owner = base::new_owner_id();
    ++record.version;  // so that a second correction of what was seen is stale
    record.update_time = std::max(record.now, record.update_time + 1);
    record.expire_time = std::max<StoreMillis>(record.expire_time, record.now + target.retention.count());
    const payload::Sealer& sealer = *target.engine.sealing;
    if (is_terminal(record.status)) {
        Result<Response> value = payload::without_credentials(resolution.response);
        if (sealer.on()) value = sealer.seal(*value, record.trace_id, record.version);
        if (!value) return std::move(value).error();
        record.response = *std::move(value);
    }
    auto replaced = runtime::replace_stored_record(table, seen, record);
    if (!replaced || !*replaced) return replaced;
    if (old && sealer.open(*old, record.trace_id, seen.version)) target.engine.answer_files.drop(*old);
    return true;
}

}  // namespace

Result<bool> accept_step_difference(Admin::State& state, const Fleet& fleet, const Located& request) {
    return change_journal(state, fleet, request,
                          [](payload::StepJournal& journal) { return journal.accept_difference(); });
}

Result<bool> close_standing_entry(const runtime::RecordTarget& target, const Record& seen) {
    const auto kept =
        std::make_shared<const std::pair<std::string, Response>>(seen.trace_id, Response{200, {}, "acknowledged"});
    FinishRequest finish;
    finish.trace_id = kept->first;
    finish.version = seen.version;
    finish.owner = seen.owner;
    finish.new_owner = base::new_owner_id();
    finish.response = &kept->second;
    finish.retention_millis = target.retention.count();
    return runtime::finish_as_operator(target, finish, kept);
}

Result<void> check_correction(Admin::State& state, const RecordView& step, const Resolution& resolution) {
    if (runtime::settled_status(resolution.kind) == step.record.status) return {};
    const auto by_hand = was_settled_by_hand(state, step);
    if (!by_hand) return by_hand.error();
    if (*by_hand) return {};
    return invalid("the application recorded this step's outcome, so only its value can be corrected",
                   "keep the outcome; or do the remaining work by hand, and settle the request");
}

Result<bool> correct_step(Admin::State& state, const Fleet& fleet, const Located& request, const Located& step,
                          const Resolution& resolution) {
    const Record& seen = step.view.record;
    const auto target = target_of(state, operation_of(state, fleet, seen.operation), step.table, seen);
    return change_journal(state, fleet, request, [&](payload::StepJournal& journal) {
        auto replaced = replace_step_result(target, step, resolution);
        if (replaced && *replaced) (void)runtime::copy_cause(state.notes(), seen, seen.version + 1);
        if (!replaced || !*replaced || runtime::settled_status(resolution.kind) == seen.status) return replaced;
        // The next attempt must take the outcome from the step's record.
        for (payload::JournalEntry& entry : journal.entries) {
            if (identify::make_step_trace_id(step.view.parent->run, entry.name, entry.item) != seen.trace_id) continue;
            entry.state = payload::JournalEntry::State::started;
            entry.failure = {};
            entry.failure_types.clear();
        }
        return replaced;
    });
}

}  // namespace nebis::admin
