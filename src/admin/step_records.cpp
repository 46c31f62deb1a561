// SPDX-License-Identifier: Apache-2.0
#include "admin/step_records.hpp"

#include "admin/listing.hpp"
#include "identify/trace_id.hpp"

namespace nebis::admin {
namespace {

/// The items of a loop have no index. They are looked for among this many records of their step.
constexpr std::size_t max_item_pages = 5, item_page_size = 1'000;
constexpr StoreMillis item_time_margin = 60'000;

StepView step_view(const std::string& name, const RecordView& view) {
    const Record& record = view.record;
    return {name,
            view.parent ? view.parent->item : "",
            view.id,
            record.status,
            view.awaits_outcome,
            record.attempts,
            record.create_time,
            record.update_time};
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

}  // namespace

Result<void> add_steps(Admin::State& state, const Fleet& fleet, RecordView& view) {
    if (!view.progress) return {};
    std::vector<StepView> steps;
    for (const StepView& declared : view.progress->steps) {
        const auto single = state.locate(fleet, identify::make_step_trace_id(view.progress->run, declared.name, {}));
        if (!single) return single.error();
        const std::size_t before = steps.size();
        if (*single) {
            state.remember((*single)->view);
            steps.push_back(step_view(declared.name, (*single)->view));
            continue;
        }
        const auto complete = add_items(state, fleet, view, declared.name, steps);
        if (!complete) return complete.error();
        if (!*complete) view.progress->truncated = true;
        if (steps.size() == before) steps.push_back(declared);
    }
    view.progress->steps = std::move(steps);
    return {};
}

Result<bool> is_needed_by_request(const Fleet& fleet, const RecordView& view) {
    if (!view.parent || !is_terminal(view.record.status)) return false;
    const auto found = find_live(fleet, view.parent->trace_id);
    if (!found) return found.error();
    if (!*found || is_final((*found)->view.record.status)) return false;
    const RecordView& request = (*found)->view;
    return request.progress ? request.progress->run == view.parent->run : !request.bodies_error.empty();
}

}  // namespace nebis::admin
