// SPDX-License-Identifier: Apache-2.0
// Performs a plan in batches. The audit entries of a batch are written before it starts, and their results afterwards.
#include "admin/action_rules.hpp"
#include "admin/audit/details.hpp"
#include "admin/bulk/asking.hpp"
#include "admin/bulk/steps.hpp"
#include "admin/server_errors/settle.hpp"
#include "admin/steps/standing_effects.hpp"
#include "base/json_writer.hpp"
#include "runtime/backend/parallel.hpp"
#include "telemetry/audit_id.hpp"

#include <algorithm>
#include <set>
#include <span>
#include <tuple>
#include <utility>

namespace nebis::bulk {
namespace {

/// The next steps that share a table and an operation.
std::span<const Step> next_batch(std::span<const Step> steps, Verb verb) {
    // A batch of questions takes at least one round of the instances. Some room is left to other operators.
    const std::size_t limit = std::min(steps.size(), verb == Verb::ask ? runtime::max_open_questions * 9 / 10 : 100);
    const auto group = [](const Step& step) {
        return std::tie(step.view.data_source, step.view.table, step.view.record.operation);
    };
    std::size_t count = 1;
    while (count < limit && group(steps[count]) == group(steps.front())) ++count;
    return steps.first(count);
}

class Batch {
public:
    Batch(Admin::State& state, const admin::Fleet& fleet, std::span<const Step> steps, const Author& author,
          const std::string& action_id, Summary& summary)
        : state_(state),
          fleet_(fleet),
          steps_(steps),
          author_(author),
          action_id_(action_id),
          summary_(summary),
          table_(fleet.table_of(steps.front().view)),
          operation_(admin::operation_of(state, fleet, steps.front().view.record.operation)),
          results_(steps.size(), false) {}

    /// After an error, no record of this batch has been tried.
    Result<void> run(const Control& control) {
        if (!table_) return admin::invalid("the record tables have changed since the plan", "plan again");
        runtime::RecordTarget locks = target(0);
        if (summary_.verb == Verb::purge || has_server_errors())
            if (auto added = admin::add_lock_service(state_, fleet_, operation_, *table_, locks); !added) return added;
        for (const Step& step : steps_) entries_.push_back(new_entry(step));
        if (auto started = write_entries(); !started) return started;
        switch (summary_.verb) {
            case Verb::settle: settle(locks); break;
            case Verb::purge: purge(locks); break;
            case Verb::ask: ask(control); break;
        }
        for (std::size_t i = 0; i < steps_.size(); ++i) count(i);
        summary_.remaining -= steps_.size();
        if (auto ended = write_entries(); !ended && !summary_.error) summary_.error = ended.error();
        return {};
    }

private:
    const Record& seen(std::size_t i) const { return steps_[i].view.record; }
    runtime::RecordTarget target(std::size_t i) const { return admin::target_of(state_, operation_, *table_, seen(i)); }
    bool succeeded(std::size_t i) const { return results_[i] && *results_[i]; }
    bool has_server_errors() const {
        return std::ranges::any_of(steps_, [](const Step& step) { return step.view.has_server_error(); });
    }
    runtime::RecordTarget target(std::size_t i, const runtime::RecordTarget& locks) const {
        runtime::RecordTarget with_locks = target(i);
        with_locks.gate = locks.gate;
        with_locks.table_id = locks.table_id;
        return with_locks;
    }

    AuditEntry new_entry(const Step& step) const {
        const Record& record = step.view.record;
        AuditEntry entry = runtime::new_audit_entry(step.row.code, author_.actor, author_.source, author_.reason);
        entry.operation = base::valid_text(record.operation, 255);
        entry.record_id = step.view.id;
        entry.version = std::min<std::uint64_t>(record.version, INT64_MAX);
        entry.detail = "the record was " + std::string(nebis::to_string(record.status));
        if (summary_.verb == Verb::settle && step.view.has_server_error())
            entry.detail += admin::replaced_error_detail(step.view);
        entry.detail += admin::repaired_rows_detail(step.view, step.resolution);
        if (step.row.line > 0) entry.detail += "; line " + std::to_string(step.row.line) + " of a file";
        if (step.unmentioned) entry.detail += "; not mentioned in a file";
        telemetry::audit_id::put_in_action(entry.id, action_id_, entries_.size());
        return entry;
    }

    Result<void> write_entries() const {
        return state_.notes().client().run(
            [&](AdminSession& session, Deadline deadline) { return session.put_audits(entries_, deadline); });
    }

    /// Makes each open record UNKNOWN, and sets its result to that of `work`.
    void decide(const std::function<Result<bool>(std::size_t, const Record&)>& work) {
        runtime::for_each_in_parallel(steps_.size(), runtime::batch_threads, [&](std::size_t i) {
            if (is_final(seen(i).status)) return;
            Record record = seen(i);
            // A request with steps is only asked about, and its journal must not be rewritten.
            results_[i] = steps_[i].view.progress ? Result(true) : admin::ensure_unknown(target(i), record);
            if (succeeded(i)) results_[i] = work(i, record);
        });
        std::vector<Note> causes;
        for (std::size_t i = 0; i < steps_.size(); ++i)
            if (succeeded(i) && seen(i).status == RecordStatus::processing)
                causes.push_back(admin::lost_owner_note(seen(i)));
        (void)state_.notes().put(std::move(causes));
    }

    /// One at a time, because a store has few admin sessions. After an outage, the rest would only wait for it too.
    void settle_server_errors(const runtime::RecordTarget& locks) {
        std::optional<Error> outage;
        for (std::size_t i = 0; i < steps_.size(); ++i) {
            if (!steps_[i].view.has_server_error()) continue;
            results_[i] = outage ? Result<bool>(*outage)
                                 : admin::settle_server_error(state_, target(i, locks), *table_, seen(i),
                                                              steps_[i].resolution, author_.reason);
            if (!results_[i] && results_[i].error().kind() != ErrorKind::corrupt)
                outage = Error(ErrorKind::unavailable, "not tried, because an earlier record failed");
        }
    }

    void settle(const runtime::RecordTarget& locks) {
        settle_server_errors(locks);
        decide([&](std::size_t i, const Record& record) {
            return runtime::settle_record(target(i), record, steps_[i].resolution, author_.reason);
        });
        std::vector<const RecordView*> settled;
        for (std::size_t i = 0; i < steps_.size(); ++i)
            if (succeeded(i)) settled.push_back(&steps_[i].view);
        admin::index_settled(state_, operation_, settled);
    }

    void purge(const runtime::RecordTarget& locks) {
        std::vector<runtime::SeenRecord> records;
        records.reserve(steps_.size());
        for (std::size_t i = 0; i < steps_.size(); ++i)
            records.push_back({target(i, locks), seen(i).version, seen(i).status});
        const auto remove = [&](std::span<const runtime::SeenRecord> some) {
            return runtime::purge_records(some, state_.core.scheduler(), author_.reason);
        };
        if (std::ranges::none_of(steps_, admin::has_open_steps, &Step::view)) {
            results_ = remove(records);
            return;
        }
        for (std::size_t i = 0; i < steps_.size(); ++i)
            results_[i] = admin::end_with_effects_listed(state_, fleet_, steps_[i].view, [&] {
                return remove({&records[i], 1}).front();
            });
    }

    void ask(const Control& control) {
        decide([](std::size_t, const Record&) { return true; });
        std::vector<runtime::Question> questions;
        for (std::size_t i = 0; i < steps_.size(); ++i)
            if (succeeded(i))
                questions.push_back(
                    {entries_[i].id, seen(i).operation, seen(i).trace_id, seen(i).version, entries_[i].reason});
        const auto answers = ask_resolvers(state_, *table_, std::move(questions), [&](std::size_t answered) {
            if (control.progress) control.progress(summary_.count - summary_.remaining + answered, summary_.count);
            return !control.stop.stop_requested();
        });
        for (std::size_t i = 0; i < steps_.size(); ++i) {
            if (!succeeded(i)) continue;
            if (!answers) {
                results_[i] = answers.error();
            } else if (const auto answer = answers->find(entries_[i].id); answer == answers->end()) {
                summary_.stopped = control.stop.stop_requested();
                results_[i] = Error(ErrorKind::maybe_applied, "no instance with the resolver has answered")
                                  .with_code("unanswered");
            } else if (answer->second == "stale") {
                results_[i] = false;
            } else {
                entries_[i].detail = admin::resolver_answer_detail(answer->second);
                if (answer->second == "undecided") undecided_.insert(i);
            }
        }
    }

    /// Puts one result into its audit entry and into the summary.
    void count(std::size_t i) {
        const Result<bool>& result = results_[i];
        AuditEntry& entry = entries_[i];
        entry.result = !result ? admin::audit_result(result.error()) : *result ? "done" : "stale";
        if (!result) {
            Error error = result.error();
            if (error.code() == "lock-left") error = Error(error).with_hint("the lock expires after one lease");
            entry.detail = base::valid_text(error.text(), 2'000);
            // One damaged record says nothing about the next batch.
            if (!summary_.error && !summary_.stopped && error.kind() != ErrorKind::corrupt) summary_.error = error;
        }
        const auto report = [&](std::size_t& counter, const std::string& code, const std::string& message) {
            ++counter;
            summary_.rows.push_back(as_problem(steps_[i].row, code, message));
        };
        if (entry.result == "stale") return report(summary_.stale, "stale", "the record has changed meanwhile");
        if (entry.result != "done")
            return report(summary_.failed, result.error().code() == "unanswered" ? "unanswered" : entry.result,
                          entry.detail);
        if (undecided_.contains(i))
            return report(summary_.undecided, "undecided", "the resolver does not know the outcome");
        ++summary_.done;
        if (is_terminal(seen(i).status)) summary_.cached_for = std::max(summary_.cached_for, operation_.local_cache);
    }

    Admin::State& state_;
    const admin::Fleet& fleet_;
    const std::span<const Step> steps_;
    const Author& author_;
    const std::string& action_id_;
    Summary& summary_;
    const admin::Table* const table_;
    const runtime::OperationNote operation_;
    std::vector<AuditEntry> entries_;
    std::vector<Result<bool>> results_;  ///< false: stale
    std::set<std::size_t> undecided_;    ///< the steps whose resolver does not know the outcome
};

}  // namespace

Result<Summary> apply(const Admin& admin, const Plan& plan, const Author& author, const Control& control) {
    if (auto checked = admin::check_reason(author.reason); !checked) return std::move(checked).error();
    if (!plan.steps) return admin::invalid("the plan was not made by bulk::plan");
    const auto fleet = admin.state().fleet();
    if (!fleet) return fleet.error();
    const std::span<const Step> steps(plan.steps->all);
    Summary summary;
    summary.verb = plan.steps->verb;
    summary.count = summary.remaining = steps.size();
    const std::string action_id = telemetry::audit_id::new_action();
    while (summary.remaining > 0 && !summary.error) {
        summary.stopped = control.stop.stop_requested();
        if (summary.stopped) break;
        Batch batch(admin.state(), *fleet, next_batch(steps.last(summary.remaining), summary.verb), author, action_id,
                    summary);
        if (auto ran = batch.run(control); !ran) {
            if (summary.remaining == summary.count) return std::move(ran).error();
            summary.error = std::move(ran).error();
        }
        if (control.progress) control.progress(summary.count - summary.remaining, summary.count);
    }
    std::stable_sort(summary.rows.begin(), summary.rows.end(),
                     [](const Row& a, const Row& b) { return a.line < b.line; });
    return summary;
}

}  // namespace nebis::bulk
