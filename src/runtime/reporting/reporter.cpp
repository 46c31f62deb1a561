// SPDX-License-Identifier: Apache-2.0
#include "runtime/reporting/reporter.hpp"

#include "base/this_thread.hpp"
#include "runtime/reporting/canary.hpp"
#include "runtime/reporting/erased_callers.hpp"
#include "runtime/reporting/old_key_review.hpp"
#include "runtime/reporting/operation_note.hpp"
#include "runtime/reporting/questions.hpp"
#include "runtime/reporting/record_notes.hpp"

#include <algorithm>
#include <utility>

namespace nebis::runtime {
namespace {

constexpr std::chrono::milliseconds round_time{1'000};
/// The search index gets at most one part in this many of the time.
constexpr int index_time_share = 20;
constexpr std::size_t expiry_batch = 1'000;
constexpr int summaries_per_review = 12;

}  // namespace

Reporter::Reporter(std::shared_ptr<EngineContext> context, const NoteStore& notes,
                   std::function<Operations()> operations, std::shared_ptr<OperationState> canary)
    : context_(std::move(context)),
      settings_(context_->settings.reporting),
      feed_(context_->telemetry->feed),
      notes_(notes),
      operations_(std::move(operations)),
      canary_(std::move(canary)) {
    const bool supported = notes_.client().supported();
    feed_.enable(supported && settings_.search, supported);
    const auto now = Clock::now();
    next_round_ = next_summary_ = now + std::min(round_time, settings_.interval);
    next_expiry_ = now + std::chrono::minutes(1);
}

void Reporter::collect(const Operations& operations) {
    if (!settings_.analysis) return;
    const StoreMillis now = wall_clock();
    for (const auto& operation : operations) summarizer_.collect(operation->stored_name, operation->metrics, now);
}

bool Reporter::is_announced(const std::shared_ptr<OperationState>& operation) {
    return announced_[*operation->name].lock() == operation;
}

/// An announcement overwrites what another instance has noted, so each follows a review; see old_key_review.hpp.
Result<void> Reporter::review_notes(const Operations& operations, Deadline deadline) {
    Operations reviewed;
    bool is_due = Clock::now() >= next_review_;
    for (const auto& operation : operations) {
        if (operation->note_is_outdated.exchange(false)) announced_.erase(*operation->name);
        if (!operation->old_keys.period()) continue;
        reviewed.push_back(operation);
        is_due = is_due || !is_announced(operation);
    }
    if (reviewed.empty() || !is_due) return {};
    constexpr std::size_t max_operations = 5'000;
    const auto notes = notes_.get(operation_topic, {}, "~", max_operations, deadline);
    if (!notes) return notes.error();
    std::map<std::string, OldKeyPeriod> noted;
    for (const Note& note : *notes) noted[note.name] = OperationNote::read(note).old_keys;
    for (const auto& operation : reviewed)
        if (review_old_keys(*operation, noted[operation->stored_name])) announced_.erase(*operation->name);
    next_review_ = Clock::now() + summaries_per_review * settings_.interval;
    return {};
}

Result<void> Reporter::write_notes(const Operations& operations, bool summaries, Deadline deadline) {
    if (unknowns_.empty()) unknowns_ = feed_.take_unknowns();
    if (!unknowns_.empty()) {
        std::map<std::string, Note> by_name;
        std::vector<SearchEntry> entries;
        for (const auto& unknown : unknowns_) {
            Note note = cause_note(unknown);
            by_name[note.name] = note;
            // Duplicates have the usual entries.
            if (!settings_.search || std::string_view(unknown.witness) == "duplicate") continue;
            Record record;
            record.trace_id = unknown.trace_id;
            const std::string key = unknown.key.empty() ? view_of(record).key : unknown.key;
            const std::string request_id = unknown.request_id.empty() ? derived_request_id(record) : unknown.request_id;
            entries.push_back(search_entry({unknown.trace_id, key, request_id, cause_retention.count()}));
        }
        std::vector<Note> causes;
        causes.reserve(by_name.size());
        for (auto& [name, note] : by_name) causes.push_back(std::move(note));
        if (auto written = notes_.put(std::move(causes), deadline); !written) return written;
        const auto add = [&](AdminSession& session, Deadline until) { return session.add_entries(entries, until); };
        if (auto added = entries.empty() ? Result<void>() : notes_.client().run(add, deadline); !added) return added;
        unknowns_.clear();
    }

    constexpr std::size_t max_notes = 1'000;
    std::vector<Note> notes = summaries ? summarizer_.unwritten() : std::vector<Note>();
    if (auto removed = remove_erased_callers(notes_, notes, deadline); !removed) return removed;
    if (auto reviewed = review_notes(operations, deadline); !reviewed) return reviewed;
    Operations announcing;
    for (const auto& operation : operations) {
        if (is_announced(operation) || notes.size() == max_notes) continue;
        OperationNote note = OperationNote::of(context_->settings, *operation);
        note.info.has_resolver = operation->answers_questions();
        note.old_keys = operation->old_keys.period().value_or(OldKeyPeriod());
        notes.push_back(note.write());
        announcing.push_back(operation);
    }
    if (auto written = notes_.put(std::move(notes), deadline); !written) return written;
    if (summaries) summarizer_.mark_written();
    for (const auto& operation : announcing) announced_[*operation->name] = operation;
    newly_announced_ = std::move(announcing);
    return {};
}

Result<void> Reporter::write_entries(Deadline deadline) {
    if (names_.empty()) names_ = feed_.take_names();
    std::vector<SearchEntry> entries;
    for (const auto& names : telemetry::RecordFeed::unpack(names_))
        append_entries(entries, names, context_->sealing->on());
    if (entries.empty()) return {};
    auto added = notes_.client().run(
        [&](AdminSession& session, Deadline until) { return add_all_entries(session, entries, until); }, deadline);
    if (added) names_.clear();
    return added;
}

/// Adds one batch of entries and deletes one batch of expired ones, if the index has time left.
Result<void> Reporter::maintain_index(Clock::time_point now) {
    if (now < index_ready_) return {};
    const auto start = Clock::now();
    if (auto written = write_entries(admin_deadline()); !written) return written;
    if (now >= next_expiry_) {
        const auto deleted = notes_.client().run(
            [](AdminSession& session, Deadline deadline) { return session.expire(expiry_batch, deadline); });
        if (!deleted) return deleted.error();
        if (*deleted < expiry_batch) next_expiry_ = now + std::chrono::minutes(1);
    }
    // The pause is capped, because a long step has mostly waited.
    index_ready_ =
        start + std::min<Clock::duration>((Clock::now() - start) * index_time_share, std::chrono::seconds(5));
    return {};
}

Result<void> Reporter::report(Clock::time_point now) {
    const Operations operations = operations_();
    const bool round = now >= next_round_, summaries = now >= next_summary_;
    if (round) next_round_ = now + std::min(round_time, settings_.interval);
    if (round || summaries) collect(operations);
    if (round) resolver_.run(operations);  // it works without the admin tables
    if (now < retry_) return {};
    if (summaries) next_summary_ = now + settings_.interval;
    if (now >= next_announcement_) {  // before the notes expire
        announced_.clear();
        next_announcement_ = now + std::chrono::hours(1);
    }
    if (auto written = write_notes(operations, summaries, admin_deadline()); !written) return written;
    for (const auto& operation : std::exchange(newly_announced_, {})) end_old_keys(*context_, *operation);
    if (auto maintained = maintain_index(now); !maintained) return maintained;
    if (!round || std::ranges::none_of(operations, [](const auto& one) { return one->answers_questions(); })) return {};
    return answer_questions(*context_, notes_, [&](std::string_view name) -> std::shared_ptr<OperationState> {
        const auto found = std::ranges::find_if(operations, [&](const auto& one) { return one->stored_name == name; });
        return found == operations.end() ? nullptr : *found;
    });
}

/// Logs the first of a run of failures.
void Reporter::handle_result(const Result<void>& result) {
    if (result) {
        failing_ = failing_ && Clock::now() < retry_;
        return;
    }
    const Error& error = result.error();
    const bool unmigrated = error.code() == admin_tables_missing;
    retry_ = Clock::now() + (error.kind() == ErrorKind::misconfigured ? 10 : 2) * settings_.interval;
    announced_.clear();  // so that the next round writes, and shows whether the store works again
    if (!unmigrated) context_->telemetry->metrics.instance().report_failures.add();
    if (std::exchange(failing_, true)) return;
    context_->telemetry->log->write(
        {.level = unmigrated ? telemetry::Level::info : telemetry::Level::warn,
         .message = "figures and search entries cannot be stored; requests are not affected",
         .error_kind = to_string(error.kind()),
         .detail = error.text()});
}

Reporter::Clock::time_point Reporter::tick() {
    const std::lock_guard one_at_a_time(working_);
    const auto now = Clock::now();
    Clock::time_point next = now + std::chrono::minutes(1);
    if (stopped_) return next;
    if (canary_) {
        if (now >= next_canary_) {
            next_canary_ = now + settings_.canary_interval;
            run_canary(context_, canary_);
        }
        next = next_canary_;
    }
    if (!notes_.client().supported()) return next;
    handle_result(report(now));
    next = std::min(next, next_round_);
    if (now < retry_ || failing_) return next;
    // Less than a batch of entries waits for the next round, so that light traffic causes few commits.
    const bool behind = feed_.has_full_batch() || now >= next_expiry_;
    return std::min({next, next_summary_, behind ? index_ready_ : next});
}

void Reporter::run_in_background() {
    if (!notes_.client().supported() && !canary_) return;
    thread_ = std::thread([this, next = canary_ ? Clock::now() : next_round_]() mutable {
        base::is_engine_thread = true;
        for (auto pause = std::chrono::milliseconds(0); feed_.wait(Clock::now() + pause, next);) {
            try {
                next = tick();
            } catch (const std::exception&) {  // for example out of memory; the work stays due
                next = Clock::now() + round_time;
            }
            pause = std::chrono::milliseconds(100);
        }
    });
}

void Reporter::stop() {
    feed_.stop();
    if (thread_.joinable()) thread_.join();
    const std::lock_guard one_at_a_time(working_);
    const Store& store = notes_.client().store();
    if (std::exchange(stopped_, true) || failing_ || !notes_.client().supported() || !store.traits().shared) return;
    try {
        const Operations operations = operations_();
        const auto troubled = [](const auto& one) { return one->shards.first().store->troubled(); };
        if (std::ranges::any_of(operations, troubled)) return;
        collect(operations);
        const Deadline deadline = Clock::now() + round_time;
        if (!write_notes(operations, true, deadline)) return;
        while ((feed_.has_names() || !names_.empty()) && Clock::now() < deadline)
            if (!write_entries(deadline)) return;
    } catch (const std::exception&) {  // the last figures are lost
    }
}

}  // namespace nebis::runtime
