// SPDX-License-Identifier: Apache-2.0
#include "admin/bulk/planner.hpp"

#include "admin/action_rules.hpp"
#include "admin/audit/details.hpp"
#include "admin/server_errors/settle.hpp"
#include "admin/sheets/cells.hpp"
#include "admin/step_records.hpp"
#include "base/digest.hpp"
#include "runtime/context/own_rows.hpp"

#include <algorithm>
#include <tuple>
#include <utility>

namespace nebis::bulk {
namespace {

constexpr std::size_t max_planned_response_bytes = std::size_t{256} << 20;

std::string bytes_of(const Resolution& resolution) {
    const Response& response = resolution.response;
    std::string bytes = std::to_string(static_cast<int>(resolution.kind)) + (response.tombstone ? "-" : "+") +
                        std::to_string(response.status);
    for (const Header& header : response.headers) base::append_framed(bytes, header.name + ":" + header.value);
    base::append_framed(bytes, response.body);
    return bytes;
}

/// Whether a finished record is consistent with the operator's finding.
bool agrees(const RecordView& view, Outcome outcome) {
    const RecordStatus status = view.record.status;
    const bool succeeded = status == RecordStatus::success || status == RecordStatus::marked;
    if (outcome == Outcome::happened) return succeeded;
    const bool ran_again = outcome == Outcome::did_not_happen && view.record.attempts > 1;
    return !succeeded || view.response_status.value_or(0) >= 400 || ran_again;
}

/// A repeated command must not act on the retries that its first run allowed, and no command may undo a colleague's
/// decision. An entry of an earlier version counts whatever its result, because a retry has run since in any case.
bool speaks_against(const AuditEntry& entry, const Record& record, Verb verb) {
    if (!admin::is_about_current_attempt(entry, record)) return admin::frees_key(entry);
    if (!is_terminal(record.status) || entry.action == "purge") return false;
    return verb == Verb::purge ? entry.result != "stale" : entry.result == "done";
}

std::string describe_earlier(const AuditEntry& entry, const Record& record) {
    return (admin::is_about_current_attempt(entry, record) ? "the record was settled with "
                                                           : "the request ran again after ") +
           ("'" + entry.action + "' by ") + entry.actor + " at " + format_time(entry.time);
}

}  // namespace

RecordFilter Planner::filter() const {
    RecordFilter limited = request.filter.value_or(RecordFilter{});
    if (request.verb == Verb::purge) return limited;
    if (errors.replaces_unknown()) {
        std::erase_if(limited.statuses, std::not_fn(is_terminal));
        if (limited.statuses.empty()) limited.statuses = {RecordStatus::success, RecordStatus::rejected};
        return limited;
    }
    std::erase_if(limited.statuses, is_final);
    if (limited.statuses.empty()) limited.statuses = {RecordStatus::processing, RecordStatus::unknown};
    return limited;
}

const runtime::OperationNote& Planner::operation(const RecordView& view) {
    const std::string& name = view.record.operation;
    if (!operations_.contains(name)) operations_.emplace(name, admin::operation_of(state_, fleet_, name));
    return operations_.at(name);
}

void Planner::add_unmentioned(const RecordView& view, const Row& row) {
    unmentioned_.emplace(view.id,
                         with_state(row, Row::State::unchanged, "not-mentioned", "the file does not mention it"));
    if (!request.free_unmentioned) return;
    const Row freed = with_state(row, Row::State::ready, "did-not-happen", {});
    steps_.emplace(view.id, Step{view, freed, {Resolution::Kind::did_not_happen, {}}, true});
}

bool Planner::settles_as_happened(const RecordView& view) const {
    const auto step = steps_.find(view.id);
    return step != steps_.end() && step->second.resolution.kind == Resolution::Kind::happened;
}

bool Planner::settles_as_unpaid(const RecordView& view) const {
    const auto step = steps_.find(view.id);
    return step != steps_.end() && !step->second.unmentioned && !settles_as_happened(view);
}

void Planner::withhold(const RecordView& view, std::string code, std::string message) {
    Row& row = steps_.at(view.id).row;
    row = as_problem(row, std::move(code), std::move(message));
}

Result<void> Planner::prepare_responses(const Sheet* sheet) {
    if (request.verb != Verb::settle) return {};
    for (const Outcome outcome : {Outcome::happened, Outcome::refused}) {
        if (request.outcome.value_or(outcome) != outcome) continue;
        const auto& source = outcome == Outcome::refused && !request.outcome ? request.refusal : request.response;
        auto builder =
            ResponseBuilder::make(source, outcome, sheet, candidates.seen() > 0 ? &candidates.fields() : nullptr);
        if (!builder) return std::move(builder).error();
        builders_.emplace(outcome, *std::move(builder));
    }
    return {};
}

std::optional<Row> Planner::obstacle(const Row& row, const RecordView& view, Outcome outcome) {
    const Record& record = view.record;
    const std::string status = "the record's status is '" + folded_name(nebis::to_string(record.status)) + "'";
    if (view.awaits_acknowledgement())
        return with_state(row, Row::State::unchanged, "has-steps",
                          "the record lists standing effects; acknowledge it instead");
    if (request.verb == Verb::purge) {
        if (is_final(record.status) || std::ranges::contains(filter().statuses, record.status)) return std::nullopt;
        return as_problem(
            row, "open",
            status + ", so it may have had its effect; settle it, purge it alone, or filter by that status");
    }
    if (errors.may_settle(view, outcome)) return std::nullopt;
    if (request.verb == Verb::settle && view.has_server_error() && view.progress && !request.file)
        return as_problem(row, "has-steps", "the request has steps; settle it by its id, as happened or refused");
    if (errors.replaces_unknown() && !is_final(record.status))
        return with_state(row, Row::State::unchanged, "skipped", "the filter takes only stored server errors");
    if (is_final(record.status)) {
        if (request.verb == Verb::ask || agrees(view, outcome))
            return with_state(row, Row::State::unchanged, "already-done", status + " already");
        return as_problem(row, "conflict", status + ", which contradicts '" + std::string(to_string(outcome)) + "'");
    }
    const bool asks_callback = request.verb == Verb::ask && operation(view).info.has_resolver;
    if (view.progress && !asks_callback)
        return as_problem(row, "has-steps", "the request has steps; settle its unknown step instead");
    if (!view.awaits_outcome && !view.is_unfinished())
        return as_problem(row, "still-running",
                          record.lease_expire_time < record.now
                              ? "the request may still be running; a retry or recovery decides that"
                              : "the request is still running; if its instance has died, try again in " +
                                    std::to_string((record.lease_expire_time - record.now) / 1000 + 1) + " s");
    if (request.verb == Verb::ask && !operation(view).info.has_resolver)
        return as_problem(row, "no-resolver", "its operation has no resolver; find the outcome, and settle the record");
    return std::nullopt;
}

Result<Resolution> Planner::resolve(const RecordView& view, Outcome outcome, const CsvRow* cells) {
    if (request.verb != Verb::settle) return Resolution{};
    if (outcome == Outcome::did_not_happen) return Resolution{Resolution::Kind::did_not_happen, {}};
    auto response = builders_.at(outcome).build(view, cells);
    if (!response) return std::move(response).error();
    if (auto fits = admin::check_response(state_, operation(view), *fleet_.table_of(view), *response); !fits)
        return std::move(fits).error();
    Resolution resolution{outcome == Outcome::happened ? Resolution::Kind::happened : Resolution::Kind::refused,
                          *std::move(response), request.rows_repaired};
    if (auto rows = runtime::check_rows(view.rows_missing, resolution); !rows) return std::move(rows).error();
    return admin::fit_to_program(state_, operation(view), view, std::move(resolution));
}

Result<void> Planner::consider(Row row, const RecordView& view, Outcome outcome, const CsvRow* cells) {
    row.record_id = view.id;
    if (auto ruled_out = obstacle(row, view, outcome)) {
        plan.rows.push_back(*std::move(ruled_out));
        return {};
    }
    const auto needed = request.verb == Verb::purge ? admin::is_needed_by_request(fleet_, view) : Result(false);
    if (!needed) return needed.error();
    if (*needed) {
        plan.rows.push_back(as_problem(row, "open", admin::step_is_needed));
        return {};
    }
    auto resolution = resolve(view, outcome, cells);
    if (!resolution && resolution.error().kind() != ErrorKind::rejected_input) return std::move(resolution).error();
    const auto earlier = steps_.find(view.id);
    if (!resolution) {
        dispute(view, row.line);
        const bool lacks_rows = resolution.error().code() == "rows-missing";
        plan.rows.push_back(as_problem(row, lacks_rows ? "rows-missing" : "bad-response", resolution.error().text()));
    } else if (earlier == steps_.end()) {
        response_bytes_ += bytes_of(*resolution).size();
        if (response_bytes_ > max_planned_response_bytes)
            return admin::invalid("the responses have more than 256 MiB together", "settle fewer records at a time");
        row.code = request.verb == Verb::settle ? to_string(outcome) : to_string(request.verb);
        steps_.emplace(view.id, Step{view, std::move(row), *std::move(resolution)});
    } else if (const std::string line = std::to_string(earlier->second.row.line);
               bytes_of(earlier->second.resolution) == bytes_of(*resolution)) {
        plan.rows.push_back(with_state(row, Row::State::unchanged, "repeated-row",
                                       cells ? "the same as line " + line : "it was selected twice"));
    } else {
        dispute(view, row.line);
        plan.rows.push_back(
            as_problem(row, "conflict", "line " + line + " gives this record another outcome or response"));
    }
    return {};
}

Result<std::unordered_map<std::string, AuditEntry>> Planner::earlier_actions() const {
    constexpr std::size_t page_size = 1'000;
    std::unordered_map<std::string, AuditEntry> found;
    // Returns the cursor of the next page.
    const auto read = [&](const AuditQuery& query) -> Result<std::string> {
        if (auto checked = candidates.checkpoint(); !checked) return std::move(checked).error();
        const auto entries = state_.notes().client().run(
            [&](AdminSession& session, Deadline deadline) { return session.audit(query, deadline); });
        if (!entries) return entries.error();
        if (request.again || request.verb == Verb::ask) return std::string();  // the table exists
        for (const AuditEntry& entry : *entries) {
            const auto step = steps_.find(entry.record_id);
            if (step != steps_.end() && !trusted_.contains(entry.record_id) &&
                speaks_against(entry, step->second.view.record, request.verb))
                found.emplace(entry.record_id, entry);
        }
        return entries->size() < page_size ? std::string() : entries->back().id;
    };
    // Reading the whole log is faster than a query for each record, unless the log is long.
    Result<std::string> cursor = std::string();
    for (std::size_t page = 0; page <= steps_.size() / 100; ++page) {
        cursor = read({.before = *cursor, .limit = page_size});
        if (!cursor) return std::move(cursor).error();
        if (cursor->empty()) return found;
    }
    for (const auto& step : steps_)
        if (auto one = read({.record_id = step.first, .limit = page_size}); !one) return std::move(one).error();
    return found;
}

void Planner::summarize(const Plan::Steps& steps) {
    base::Sha256 digest;
    std::map<Resolution::Kind, const Step*> first;
    std::size_t without_response = 0;
    for (const Step& step : steps.all) {
        const Record& record = step.view.record;
        digest.update(step.view.id + step.row.code + std::to_string(record.version));
        digest.update(request.verb == Verb::purge ? nebis::to_string(record.status) : " ");
        digest.update(bytes_of(step.resolution));
        if (step.unmentioned) {
            ++plan.to_free;
            continue;
        }
        const Resolution::Kind kind = step.resolution.kind;
        if (kind == Resolution::Kind::did_not_happen) ++plan.did_not_happen;
        if (kind != Resolution::Kind::happened && kind != Resolution::Kind::refused) continue;
        ++(kind == Resolution::Kind::happened ? plan.happened : plan.refused);
        if (step.resolution.response.tombstone) ++without_response;
        if (!first[kind] || step.row.line < first[kind]->row.line) first[kind] = &step;
    }
    plan.digest = base::to_hex(digest.finish()).substr(0, 32);
    for (const auto& [kind, step] : first) plan.examples.push_back({step->row, step->resolution.response});
    const auto changes_keys = [](const Step& step) {
        return step.view.progress && step.view.progress->purge_changes_keys;
    };
    if (request.verb == Verb::purge && std::ranges::any_of(steps.all, changes_keys))
        plan.warnings.emplace_back(
            "a purged request runs all its steps again with new keys, so other systems cannot drop them as repeats");
    const auto replaced = static_cast<std::size_t>(
        std::ranges::count_if(steps.all, [](const Step& step) { return step.view.has_server_error(); }));
    if (unselected_errors > replaced)
        plan.warnings.push_back(
            "stored server errors that this plan leaves: " + std::to_string(unselected_errors - replaced) +
            "; to settle them, use the file again and filter by the response status 5xx");
    if (without_response > 0)
        plan.warnings.emplace_back("no response is given, so retries learn only that the request is done");

    std::stable_sort(plan.rows.begin(), plan.rows.end(), [](const Row& a, const Row& b) { return a.line < b.line; });
    const auto count = [&](Row::State state) {
        return static_cast<std::size_t>(std::ranges::count(plan.rows, state, &Row::state));
    };
    plan.count = steps.all.size() - plan.to_free;
    plan.unchanged = count(Row::State::unchanged);
    plan.unmatched = count(Row::State::unmatched);
    plan.problems = count(Row::State::problem);
}

void Planner::place(const RecordView& view, const AuditEntry* earlier, Plan::Steps& steps) {
    const bool grouped = request.file && request.verb != Verb::purge && view.awaits_outcome;
    auto node = steps_.extract(view.id);
    if (!node) {
        if (const auto row = unmentioned_.find(view.id); row != unmentioned_.end())
            plan.unmentioned.push_back(row->second);
        else if (grouped)
            plan.doubtful.push_back(doubts_[view.id]);
        return;
    }
    Step& step = node.mapped();
    if (const auto other = disputed_.find(view.id); other != disputed_.end())
        step.row =
            as_problem(step.row, "conflict", "line " + std::to_string(other->second) + " may contradict this row");
    else if (earlier)
        step.row = as_problem(step.row, "handled-before", describe_earlier(*earlier, view.record));
    const bool ready = step.row.state == Row::State::ready;
    (ready && step.unmentioned ? plan.unmentioned : plan.rows).push_back(step.row);
    if (ready)
        steps.all.push_back(std::move(step));
    else if (grouped)
        plan.doubtful.push_back(step.row);
}

Result<Plan> Planner::finish() && {
    const auto unreadable = [](const RecordView& view) { return !view.bodies_error.empty(); };
    if (request.file && std::ranges::any_of(candidates.records(), unreadable))
        plan.warnings.emplace_back("the business fields of some records cannot be read; are the seal keys configured?");
    const auto earlier = earlier_actions();
    if (!earlier) return earlier.error();
    const auto steps = std::make_shared<Plan::Steps>();
    plan.verb = steps->verb = request.verb;
    steps->all.reserve(steps_.size());
    for (const Row& row : plan.rows)
        if (row.state == Row::State::problem && row.code != "mentioned") doubts_.insert_or_assign(row.record_id, row);
    for (const RecordView& view : candidates.records()) {
        const auto entry = earlier->find(view.id);
        place(view, entry == earlier->end() ? nullptr : &entry->second, *steps);
    }
    plan.from = filter().from;
    plan.to = filter().to;
    std::ranges::sort(steps->all, {}, [](const Step& step) {
        return std::tie(step.view.data_source, step.view.table, step.view.record.operation, step.view.record.trace_id);
    });
    summarize(*steps);
    plan.steps = steps;
    return std::move(plan);
}

}  // namespace nebis::bulk
