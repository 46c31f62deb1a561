// SPDX-License-Identifier: Apache-2.0
#include "runtime/call/parts/resume_part.hpp"

#include "base/digest.hpp"
#include "base/resource_errors.hpp"
#include "config/step_settings.hpp"
#include "identify/trace_id.hpp"
#include "payload/response_size.hpp"
#include "runtime/call/parts/request_snapshot.hpp"
#include "runtime/call/senders.hpp"
#include "runtime/maintenance/record_actions.hpp"
#include "runtime/maintenance/standing_entries.hpp"
#include "runtime/maintenance/step_lookup.hpp"

#include <algorithm>
#include <utility>

namespace nebis::runtime {
namespace {

using EntryState = payload::JournalEntry::State;

/// Half of what a store accepts, at most, because a claim carries the journal together with the request.
constexpr std::size_t max_journal_bytes = std::size_t{4} * 1024 * 1024;

constexpr const char* attempt_replaced = "attempt-replaced";

EntryState entry_state_of(RecordStatus status) {
    switch (status) {
        case RecordStatus::success: return EntryState::finished;
        case RecordStatus::rejected: return EntryState::refused;
        case RecordStatus::fail: return EntryState::failed;
        default: return EntryState::started;
    }
}

/// The transaction of an UNKNOWN `atomic` step has not committed. Once its record is FAIL, it cannot.
bool rule_out_commit(const OperationState& step, const Record& record, const StoreDeadline& deadline) {
    if (record.status != RecordStatus::unknown || !record.outcome_ref.empty()) return false;
    if (step.settings.mode != Mode::atomic)
        return settle_by_mark(*step.shards.of(record.trace_id).store, record.trace_id, step.settings.retention) ==
               RecordStatus::fail;
    const auto key = std::make_shared<const std::string>(record.trace_id);
    FinishRequest release;
    release.trace_id = *key;
    release.version = record.version;
    release.owner = record.owner;
    release.status = RecordStatus::fail;
    release.from_processing = false;
    release.retention_millis = step.settings.retention.count();
    const auto released =
        run_job<FinishOutcome>(*step.shards.of(*key).store, std::make_shared<StoreJob>(release, deadline, key));
    return released && released->applied;
}

}  // namespace

void ResumePart::adopt(std::string_view fields) {
    const config::OperationSettings& settings = ctx_.settings();
    if (settings.steps.empty()) return;
    ExecutionState& execution = ctx_.execution;
    StepRun::Inherited inherited;
    if (const Record* const abandoned = abandoned_record(ctx_.request)) {
        execution.binding = payload::read_details(*abandoned).steps.binding;
        inherited = {ctx_.request->saved->saved.step_fields, ctx_.request->saved->saved.step_details};
    } else {
        inherited = {std::string(fields), details_for_steps(*ctx_.operation, *ctx_.request, execution)};
    }
    ctx_.operation->has_run_steps.store(true, std::memory_order_relaxed);
    payload::StoredSteps stored{.run = base::to_hex(execution.owner.bytes),
                                .names = settings.steps,
                                .resume_millis = config::resume_time(settings).count(),
                                .binding = execution.binding,
                                .keys_from_run = true,
                                .counts_database_steps = true,
                                .has_parts = ctx_.operation->has_partial_undo};
    execution.steps = std::make_shared<StepRun>(settings, std::move(stored), std::move(inherited));
    state_ = std::make_unique<State>();
    state_->journal.first_names = settings.steps;
}

/// How much longer a step without a record has certainly not expired.
std::chrono::milliseconds ResumePart::time_kept(const Record& record, const payload::StoredSteps& stored,
                                                StoreMillis now) const {
    return std::min(std::chrono::milliseconds(stored.resume_millis), config::resume_time(ctx_.settings())) -
           std::chrono::milliseconds(now - record.create_time);
}

bool ResumePart::is_unfinished(const Record& record, StoreMillis now) const {
    if (!state_ || !ctx_.request || record.status != RecordStatus::unknown || record.owner == ctx_.execution.owner)
        return false;
    if (const Record* const seen = abandoned_record(ctx_.request); seen && seen->version != record.version)
        return false;
    const payload::StoredSteps stored = payload::read_details(record).steps;
    const payload::StoredSteps& own = ctx_.execution.steps->stored();
    // A claim for the run that this call has resumed before may still be applied.
    if (stored.run.empty() || (resumed() && stored.run != own.run)) return false;
    if (!is_for_sender(*ctx_.engine, *ctx_.operation, *ctx_.request, {200, stored.binding, {}, false})) return false;

    const payload::StepJournal journal = payload::read_journal(record);
    if (journal.own_effect) return false;
    if (journal.complete) return true;
    // A step that is gone may have been renamed. Without a journal, it would run again under its new name.
    const auto is_declared = [&](const std::string& name) { return std::ranges::count(own.names, name) > 0; };
    return time_kept(record, stored, now).count() > 0 && std::ranges::all_of(stored.names, is_declared);
}

Result<bool> ResumePart::reserve(const Record& record, StoreMillis now, const StoreDeadline& deadline) {
    State next;
    next.journal = payload::read_journal(record);
    if (next.journal.undoing && !abandoned_record(ctx_.request)) return false;
    // The reservation must outlast its own commit.
    const bool is_slow = ctx_.store().pace().was_slow_lately(ctx_.now);
    const auto reserved =
        reserve_request(ctx_.store(), record, is_slow ? ctx_.settings().lease : ctx_.settings().budget, deadline);
    if (!reserved) return reserved.error();
    if (!*reserved) return false;

    const payload::StoredSteps earlier = payload::read_details(record).steps;
    payload::StoredSteps stored = ctx_.execution.steps->stored();
    stored.run = earlier.run;
    stored.resume_millis = std::min(stored.resume_millis, earlier.resume_millis);
    stored.keys_from_run = earlier.keys_from_run;
    stored.counts_database_steps = earlier.counts_database_steps;
    stored.has_parts = stored.has_parts || earlier.has_parts;
    next.record = record;
    next.record.now = now;
    next.journal.attempt = record.attempts + 1;
    next.carried = payload::encode_journal(next.journal);
    // A store may report a later time than the one from which it has counted.
    next.reserved_until = **reserved - ctx_.settings().budget.count() / 2;
    *state_ = std::move(next);
    ctx_.execution.steps->resume(std::move(stored), ctx_.now + time_kept(record, earlier, now));
    return true;
}

StoreMillis ResumePart::reserved_until() const noexcept { return state_ ? state_->reserved_until : 0; }

void ResumePart::complete(BeginRequest& request) noexcept {
    if (!state_) return;
    if (abandoned_record(ctx_.request)) request.unknown_retention_millis = 0;
    const StoreMillis until = std::exchange(state_->reserved_until, 0);
    if (until == 0) return;
    request.take_over_unknown = true;
    request.not_after = request.not_after == 0 ? until : std::min(request.not_after, until);
}

/// If the record was purged just before the take-over, the claim is a new record with the old steps. It is given back.
void ResumePart::claimed(std::uint64_t attempts) noexcept {
    if (!resumed() || attempts == 0 || attempts == state_->journal.attempt) return;
    state_->claimed_another_record = true;
    if (attempts == 1) ctx_.execution.steps->cancel_resume();
}

Result<StepRun::Found> ResumePart::read_step(payload::JournalEntry& entry) const {
    const payload::StoredSteps& stored = ctx_.execution.steps->stored();
    const auto step = ctx_.engine->find_operation(*ctx_.operation->name + "." + entry.name);
    StepRun::Found found{.removed = !step};
    if (step) entry.kind = step->settings.step_kind;
    const bool abandoned = abandoned_record(ctx_.request) != nullptr;
    const bool had_result = entry.state == EntryState::finished || entry.state == EntryState::refused;
    if (entry.state != EntryState::started && !(abandoned && had_result)) return found;

    const StoreDeadline deadline = ctx_.own_budget();
    auto read = find_step_record(step ? *step : *ctx_.operation,
                                 identify::make_step_trace_id(stored.run, entry.name, entry.item), deadline);
    if (!read) return std::move(read).error();
    std::optional<Record>& record = *read;
    if (record && is_final(record->status)) {
        entry.state = entry_state_of(record->status);
        if (record->response) entry.returned = payload::returned_by(*record->response);
        if (abandoned && record->response) found.response = *std::move(record->response);
    } else if (had_result || (!record && entry.kind != StepKind::lookup)) {
        entry.state = EntryState::finished;  // so that it never runs again without a decision
        found.lost = true;
    } else if (!record || (step && rule_out_commit(*step, *record, deadline))) {
        entry.state = EntryState::failed;
    }
    return found;
}

Result<void> ResumePart::prepare() {
    const bool abandoned = abandoned_record(ctx_.request) != nullptr;
    if (state_->claimed_another_record || (abandoned && !resumed()))
        return Error(ErrorKind::unavailable, "the record has changed while this retry resumed it; retry again");
    if (ctx_.execution.version.load(std::memory_order_relaxed) == 0) return {};
    StepRun& run = *ctx_.execution.steps;
    StepRun::Tracking tracking;
    tracking.journal = state_->journal;
    if (!tracking.journal.complete)
        if (auto read = complete_journal(*ctx_.engine, *ctx_.operation, state_->record, tracking.journal); !read)
            return read;
    for (payload::JournalEntry& entry : tracking.journal.entries) {
        auto found = read_step(entry);
        if (!found) return std::move(found).error();
        tracking.found.push_back(*std::move(found));
    }
    if (const std::uint64_t listed_by = std::exchange(tracking.journal.listed_by, 0); listed_by != 0) {
        const auto withdrawn =
            withdraw_standing_entry(*ctx_.engine, *ctx_.operation, ctx_.execution, listed_by, ctx_.own_budget());
        if (!withdrawn) return Error(ErrorKind::unavailable, withdrawn.error().message(), withdrawn.error().detail());
    }
    tracking.abandoned = abandoned;
    tracking.find_step = [this](const std::string& name) {
        const auto step = ctx_.engine->find_operation(*ctx_.operation->name + "." + name);
        return std::shared_ptr<const config::OperationSettings>(step, step ? &step->settings : nullptr);
    };
    tracking.may_resume = !abandoned || ctx_.request->saved->saved.complete;
    tracking.write = [this](Response journal) { return write_journal(std::move(journal)); };
    tracking.write_for = [this](const Response& journal, const StoreClient& store) {
        return &store == &ctx_.store() && fits_record(journal) ? std::optional(journal_write(journal)) : std::nullopt;
    };
    run.track(std::move(tracking));
    return {};
}

bool ResumePart::fits_record(const Response& journal) const noexcept {
    return journal.body.size() <= std::min(max_journal_bytes, payload::largest_body(ctx_.store().response_limit()) / 2);
}

/// The write applies only while this attempt has the record. So a paused owner starts nothing that its successor
/// cannot see.
FinishRequest ResumePart::journal_write(const Response& journal) const noexcept {
    FinishRequest note;
    note.trace_id = ctx_.execution.trace_id;
    note.version = ctx_.execution.version.load(std::memory_order_acquire);
    note.owner = ctx_.execution.owner;
    note.status = RecordStatus::processing;
    note.from_unknown = false;
    note.response = &journal;
    note.retention_millis = ctx_.settings().retention.count();
    return note;
}

Result<void> ResumePart::write_journal(Response journal) const noexcept try {
    if (!fits_record(journal))
        return Error(ErrorKind::misconfigured, "the list of this request's steps is too large for its record", {},
                     "use shorter items, or split the request")
            .with_code("too-many-steps");
    const auto kept =
        std::make_shared<const std::pair<std::string, Response>>(ctx_.execution.trace_id, std::move(journal));
    FinishRequest note = journal_write(kept->second);
    note.trace_id = kept->first;
    const auto written = finish_patiently(ctx_.store(), note, ctx_.own_budget(), kept);
    if (!written)
        return Error(ErrorKind::unavailable,
                     "the step did not start, because its request's record could not be written",
                     written.error().text());
    if (!written->applied)
        return Error(ErrorKind::unavailable, "the step did not start, because its request's attempt was replaced")
            .with_code(attempt_replaced);
    return {};
} catch (const std::exception& fault) {
    return base::resource_error(fault, ErrorKind::overloaded);
}

bool ResumePart::must_list(RecordStatus status) const {
    return state_ && is_terminal(status) && !state_->listed && !ctx_.execution.steps->standing_effects().empty();
}

Result<bool> ResumePart::list_standing_effects(const StoreDeadline& deadline) {
    Result<void> written;
    if (!state_->noted_listing)
        written = ctx_.execution.steps->note_listing(ctx_.execution.version.load(std::memory_order_acquire));
    if (!written && written.error().code() == attempt_replaced) return false;
    state_->noted_listing = written.has_value();
    if (written) written = add_standing_entry(*ctx_.engine, *ctx_.operation, ctx_.execution, deadline);
    if (!written)
        return Error(ErrorKind::unavailable, "the request cannot end until its standing effects are listed",
                     written.error().text());
    state_->listed = true;
    return true;
}

void ResumePart::complete(FinishRequest& request, bool handler_ran) {
    if (!state_ || is_terminal(request.status)) return;
    request.from_unknown = false;  // a retry may have read the record, and reserved it
    if (resumed() && !handler_ran) request.status = RecordStatus::unknown;
    if (request.status != RecordStatus::unknown) return;
    if (state_->final_mark.empty()) {
        const StepRun& run = *ctx_.execution.steps;
        state_->final_journal = run.journal_response();
        const bool unchanged = (!handler_ran || abandoned_record(ctx_.request)) && !run.has_acted();
        const std::string& earlier = state_->record.outcome_ref;
        state_->final_mark = unchanged && !earlier.empty() ? earlier : run.mark().text();
    }
    request.outcome_ref = state_->final_mark;
    request.response = state_->final_journal ? &*state_->final_journal : nullptr;
}

}  // namespace nebis::runtime
