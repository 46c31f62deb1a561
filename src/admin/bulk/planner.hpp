// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "admin/bulk/candidates.hpp"
#include "admin/bulk/response_builder.hpp"
#include "admin/bulk/steps.hpp"

#include <map>
#include <optional>
#include <string>
#include <unordered_map>
#include <unordered_set>

namespace nebis::bulk {

/// Builds a Plan. Its caller finds the records; this decides what may be done to each.
class Planner {
public:
    Planner(Admin::State& state, const admin::Fleet& known, const Request& wanted, const Control& control)
        : request(wanted), errors(wanted), candidates(state, known, control, errors), state_(state), fleet_(known) {}

    /// The request's filter. For `settle` and `ask`, it is limited to the records that they can take.
    RecordFilter filter() const;

    /// Call it after the candidates are read, and before `consider`.
    Result<void> prepare_responses(const Sheet* sheet);
    /// Adds a row about one record. `cells` is null without a file. **Errors**: those that concern the whole plan.
    Result<void> consider(Row row, const RecordView& view, Outcome outcome, const CsvRow* cells);
    /// Leaves the record alone, because the row in this line may contradict the others.
    void dispute(const RecordView& view, std::size_t line) { disputed_.emplace(view.id, line); }
    /// Notes why the record may stay unknown. The first reason counts.
    void doubt(const RecordView& view, const Row& row) {
        doubts_.emplace(view.id, row).first->second.record_id = view.id;
    }
    /// Adds a record that the file does not mention, and frees it if the request says so.
    void add_unmentioned(const RecordView& view, const Row& row);
    bool settles_as_happened(const RecordView& view) const;
    /// True if a row says that the record was refused or did not happen.
    bool settles_as_unpaid(const RecordView& view) const;
    /// Reports the record's row as a problem instead of applying it.
    void withhold(const RecordView& view, std::string code, std::string message);
    /// Accepts the record whatever operators did before, because this operator has seen it as it is.
    void trust(const RecordView& view) { trusted_.insert(view.id); }

    const runtime::OperationNote& operation(const RecordView& view);

    Result<Plan> finish() &&;

    const Request& request;
    const ErrorScope errors;
    Candidates candidates;
    Plan plan;
    std::size_t unselected_errors = 0;  ///< the stored server errors among the records that a file was compared with

private:
    /// Returns the row to report if the record's status rules the action out.
    std::optional<Row> obstacle(const Row& row, const RecordView& view, Outcome outcome);
    Result<Resolution> resolve(const RecordView& view, Outcome outcome, const CsvRow* cells);
    /// By record id: the audit entry that speaks against its step.
    Result<std::unordered_map<std::string, AuditEntry>> earlier_actions() const;
    /// Moves a record into its group, and its step into `steps` unless something speaks against it.
    void place(const RecordView& view, const AuditEntry* earlier, Plan::Steps& steps);
    void summarize(const Plan::Steps& steps);

    Admin::State& state_;
    const admin::Fleet& fleet_;
    std::map<std::string, runtime::OperationNote> operations_;
    std::map<Outcome, ResponseBuilder> builders_;
    std::unordered_map<std::string, Step> steps_;
    std::unordered_map<std::string, std::size_t> disputed_;
    std::unordered_map<std::string, Row> doubts_, unmentioned_;
    std::unordered_set<std::string> trusted_;
    std::size_t response_bytes_ = 0;
};

/// Gives the planner the rows of `Request::file`.
Result<void> plan_file(Planner& planner);

}  // namespace nebis::bulk
