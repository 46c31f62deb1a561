// SPDX-License-Identifier: Apache-2.0
#include "admin/step_records.hpp"

#include "admin/listing.hpp"
#include "identify/trace_id.hpp"
#include "payload/step_journal.hpp"
#include "runtime/backend/parallel.hpp"
#include "runtime/maintenance/record_actions.hpp"

#include <algorithm>

namespace nebis::admin {
namespace {

/// The items of a loop have no index. They are looked for among this many records of their step.
constexpr std::size_t max_item_pages = 5, item_page_size = 1'000;
constexpr StoreMillis item_time_margin = 60'000;

StepView step_view(const std::string& name, const RecordView& view) {
    const Record& record = view.record;
    const bool is_refusal = view.response_status.value_or(0) / 100 == 4 ||
                            (record.response && payload::returned_by(*record.response) == protocol::Returned::refusal);
    return {.name = name,
            .item = view.parent ? view.parent->item : "",
            .record_id = view.id,
            .status = record.status,
            .awaits_outcome = view.awaits_outcome,
            .attempts = record.attempts,
            .create_time = record.create_time,
            .update_time = record.update_time,
            .may_have_effect = !is_final(record.status) || (record.status == RecordStatus::success && !is_refusal)};
}

/// Returns false if items may be missing.
Result<bool> add_items(Admin::State& state, const Fleet& fleet, const RecordView& request, const std::string& name,
                       std::vector<StepView>& steps) {
    const Record& record = request.record;
    std::string operation = record.operation;
    operation.insert(config::without_service(operation).size(), "." + name);
    const bool running = record.status == RecordStatus::processing;
    RecordFilter filter{.operation = operation,
                        .from = record.create_time,
                        .to = (running ? record.lease_expire_time : record.update_time) + item_time_margin,
                        .oldest_first = true,
                        .archive = request.archived,
                        .limit = item_page_size};
    for (std::size_t pages = 0; pages < max_item_pages; ++pages) {
        auto page = list_page(state, fleet, filter, Statuses::skipped);
        if (!page) return std::move(page).error();
        for (const RecordView& view : page->records) {
            if (!view.parent || view.parent->run != request.progress->run) continue;
            state.remember(view);
            steps.push_back(step_view(name, view));
        }
        if (page->next.empty()) return true;
        filter.cursor = std::move(page->next);
    }
    return false;
}

/// For a request without a complete journal: one that has ended, or that release 0.4.0 started.
Result<std::vector<StepView>> search_steps(Admin::State& state, const Fleet& fleet, RecordView& view) {
    std::vector<StepView> steps;
    for (const StepView& declared : view.progress->steps) {
        const auto single = state.locate(fleet, identify::make_step_trace_id(view.progress->run, declared.name, {}));
        if (!single) return single.error();
        const std::size_t before = steps.size();
        if (*single) {
            steps.push_back(step_view(declared.name, (*single)->view));
            continue;
        }
        const auto complete = add_items(state, fleet, view, declared.name, steps);
        if (!complete) return complete.error();
        if (!*complete) view.progress->truncated = true;
        if (steps.size() == before) steps.push_back(declared);
    }
    return steps;
}

Result<StepView> journalled_step(Admin::State& state, const Fleet& fleet, const RequestProgress& progress,
                                 const payload::JournalEntry& entry) {
    using Entry = payload::JournalEntry;
    const auto found = find_live(fleet, identify::make_step_trace_id(progress.run, entry.name, entry.item));
    if (!found) return found.error();
    if (*found) state.remember((*found)->view);
    StepView step = *found ? step_view(entry.name, (*found)->view) : StepView{.name = entry.name};
    step.item = entry.item;
    step.started = true;
    if (!*found) step.may_have_effect = entry.state == Entry::State::started || entry.state == Entry::State::finished;
    if (entry.wrote_nothing || entry.kind == StepKind::lookup || entry.kind == StepKind::optional)
        step.may_have_effect = false;
    step.failure_is_final = entry.state == Entry::State::failed_for_good;
    if (progress.stopped && entry.difference != Entry::Difference::none)
        step.difference = entry.difference == Entry::Difference::skipped ? "skipped" : "arguments";
    return step;
}

/// Returns the started steps in their order, and then the others.
Result<std::vector<StepView>> journalled_steps(Admin::State& state, const Fleet& fleet, const RequestProgress& progress,
                                               const payload::StepJournal& journal) {
    std::vector<Result<StepView>> found(journal.entries.size(), StepView{});
    runtime::for_each_in_parallel(found.size(), runtime::batch_threads, [&](std::size_t i) {
        found[i] = journalled_step(state, fleet, progress, journal.entries[i]);
    });
    std::vector<StepView> steps;
    for (auto& step : found) {
        if (!step) return std::move(step).error();
        steps.push_back(*std::move(step));
    }
    for (const StepView& declared : progress.steps)
        if (std::ranges::count(steps, declared.name, &StepView::name) == 0) steps.push_back(declared);
    return steps;
}

}  // namespace

Result<void> add_steps(Admin::State& state, const Fleet& fleet, RecordView& view) {
    if (!view.progress) return {};
    payload::StepJournal journal{.complete = false};
    if (!is_final(view.record.status)) {
        const auto whole = runtime::find_record(*fleet.table_of(view)->shard.store, view.record.trace_id);
        if (!whole) return whole.error();
        if (*whole && !is_final((*whole)->status)) journal = payload::read_journal(**whole);
    }
    auto steps =
        journal.complete ? journalled_steps(state, fleet, *view.progress, journal) : search_steps(state, fleet, view);
    if (!steps) return std::move(steps).error();
    view.progress->steps = *std::move(steps);
    return {};
}

Result<std::optional<Located>> unfinished_request_of(const Fleet& fleet, const RecordView& step) {
    auto found = find_live(fleet, step.parent->trace_id);
    if (!found || !*found) return found;
    const RecordView& request = (*found)->view;
    if (!request.is_unfinished() || request.progress->run != step.parent->run) found->reset();
    return found;
}

Result<bool> was_settled_by_hand(Admin::State& state, const RecordView& step) {
    const auto entries = state.notes().client().run([&](AdminSession& session, Deadline deadline) {
        return session.audit({.record_id = step.id, .limit = 1'000}, deadline);
    });
    if (!entries) return lacks_admin_tables(entries.error()) ? Result(false) : entries.error();
    return std::ranges::any_of(*entries, [&](const AuditEntry& entry) {
        const bool settles =
            entry.action == "happened" || entry.action == "refused" || entry.action == "did-not-happen";
        // Each correction has an entry, and raises the version by one. A new attempt raises it to the time in µs.
        const bool is_of_attempt =
            entry.version <= step.record.version && step.record.version - entry.version <= entries->size();
        return settles && is_of_attempt && entry.result == "done";
    });
}

bool is_refused_undo(const RecordView& request, const RecordView& step) {
    return request.progress && std::ranges::count(request.progress->refused_undos, step.id) > 0;
}

Result<bool> is_correctable(Admin::State& state, const Fleet& fleet, const RecordView& step) {
    if (step.archived || !is_final(step.record.status)) return false;
    const auto request = unfinished_request_of(fleet, step);
    if (!request) return request.error();
    if (!*request) return false;
    if (is_refused_undo((*request)->view, step)) return true;
    const RequestProgress& progress = *(*request)->view.progress;
    const bool lacks_value = !step.record.response || step.record.response->tombstone;
    const bool stopped_by_a_value = progress.stopped && !progress.has_difference && progress.refused_undos.empty();
    if (is_terminal(step.record.status) && (lacks_value || stopped_by_a_value)) return true;
    return was_settled_by_hand(state, step);
}

Result<bool> is_needed_by_request(const Fleet& fleet, const RecordView& view) {
    if (!view.parent) return false;
    const auto found = find_live(fleet, view.parent->trace_id);
    if (!found) return found.error();
    if (!*found || is_final((*found)->view.record.status)) return false;
    const RecordView& request = (*found)->view;
    return request.progress ? request.progress->run == view.parent->run : !request.bodies_error.empty();
}

}  // namespace nebis::admin
