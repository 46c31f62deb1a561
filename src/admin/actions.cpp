// SPDX-License-Identifier: Apache-2.0
// The operator actions that change data. Each is written to the audit table before it starts.
#include "admin/action_rules.hpp"
#include "admin/actions_on_steps.hpp"
#include "admin/audit/details.hpp"
#include "admin/audit/earlier_try.hpp"
#include "admin/server_errors/correction.hpp"
#include "admin/server_errors/settle.hpp"
#include "admin/step_records.hpp"
#include "admin/steps/standing_effects.hpp"
#include "base/ascii.hpp"
#include "base/json_writer.hpp"
#include "identify/upgrade.hpp"
#include "runtime/context/own_rows.hpp"
#include "runtime/engine/fleet_checks.hpp"
#include "runtime/reporting/place_note.hpp"
#include "runtime/reporting/questions.hpp"

#include <array>
#include <thread>
#include <utility>

namespace nebis {
namespace admin {
namespace {

using Kind = ActionResult::Kind;

/// The audit entry of one action.
class AuditTrail {
public:
    AuditTrail(const runtime::NoteStore& notes, std::string_view verb, const Action& action, std::string operation)
        : entry(runtime::new_audit_entry(verb, action.actor, action.source, action.reason)),
          notes_(notes),
          dry_run_(action.dry_run) {
        entry.operation = base::valid_text(operation, 255);
    }

    /// A dry run only checks that the table can be read.
    Result<void> start() const {
        if (!dry_run_) return notes_.put_audit(entry);
        const auto read = notes_.client().run(
            [](AdminSession& session, Deadline deadline) { return session.audit({.limit = 1}, deadline); });
        return read ? Result<void>() : read.error();
    }
    /// If this write fails, the entry stays "started", and the log has the result.
    void end(std::string result, std::string_view detail = {}) {
        entry.result = std::move(result);
        if (!detail.empty()) entry.detail = base::valid_text(detail, 2'000);
        if (!dry_run_) (void)notes_.put_audit(entry);
    }
    Error fail(Error error) {
        end(audit_result(error), error.text());
        return error;
    }

    AuditEntry entry;

private:
    const runtime::NoteStore& notes_;
    const bool dry_run_;
};

/// One action on one record.
class Change {
public:
    static Result<Change> prepare(Admin::State& state, const Action& action, bool acknowledges = false) {
        if (auto checked = check_reason(action.reason); !checked) return std::move(checked).error();
        auto fleet = state.fleet();
        if (!fleet) return std::move(fleet).error();
        auto found = state.locate_id(*fleet, action.record_id);
        if (!found) return std::move(found).error();
        if (found->view.archived)
            return invalid("the record is in the archive, so its key is free already", "no action is needed");
        if (!acknowledges && found->view.awaits_acknowledgement())
            return invalid("the record lists the standing effects of a failed request",
                           "undo them by hand, and then use `nebis records acknowledge`");
        auto operation = operation_of(state, *fleet, found->view.record.operation);
        return Change{state, action, *std::move(fleet), *std::move(found), std::move(operation)};
    }

    const Record& record() const noexcept { return found.view.record; }

    runtime::RecordTarget target() const { return target_of(state, operation, found.table, record()); }

    /// `run` for a record that awaits its outcome. `work` gets it as UNKNOWN.
    Result<ActionResult> decide(std::string_view verb,
                                const std::function<Result<Kind>(const Record&, AuditTrail&)>& work) const {
        return run(verb, found.view.awaits_outcome || found.view.is_unfinished(),
                   [&](AuditTrail& trail) -> Result<Kind> {
                       Record unknown = record();
                       const auto ready = ensure_unknown(target(), unknown);
                       if (!ready) return ready.error();
                       if (!*ready) return Kind::stale;
                       if (record().status != unknown.status) (void)state.notes().put({lost_owner_note(unknown)});
                       return work(unknown, trail);
                   });
    }

    /// Runs `work` if the record is `eligible` and still as the operator saw it. For results other than `done` and
    /// `stale`, `work` must end the audit trail itself.
    Result<ActionResult> run(std::string_view verb, bool eligible,
                             const std::function<Result<Kind>(AuditTrail&)>& work) const {
        const RecordStatus status = record().status;
        const bool as_seen =
            eligible && record().version == action.seen_version && action.seen_status.value_or(status) == status;
        AuditTrail trail(state.notes(), verb, action, record().operation);
        trail.entry.record_id = found.view.id;
        trail.entry.version = std::min<std::uint64_t>(action.seen_version, INT64_MAX);
        trail.entry.detail = "the record was " + std::string(to_string(status)) + remark;
        if (auto started = trail.start(); !started) return std::move(started).error();
        const Result<Kind> kind = !as_seen ? Kind::stale : action.dry_run ? Kind::done : work(trail);
        if (!kind) return trail.fail(kind.error());
        if (trail.entry.result == "started") trail.end(*kind == Kind::done ? "done" : "stale");

        ActionResult result{*kind, std::nullopt, {}};
        auto now = state.locate(fleet, record().trace_id);
        if (*kind == Kind::stale) {
            if (!now) return std::move(now).error();  // without a record, the result would say that it is gone
            if (!given || !*now || has_given_response((*now)->view, action, *given))
                result.earlier_try = find_earlier_try(state, action, found.view.id, verb, trail.entry.id);
        }
        if (now && *now && !(*now)->view.archived) {
            result.current = std::move((*now)->view);
            result.current->record.response.reset();
            result.current->record.request_body.clear();
        }
        return result;
    }

    /// True if the record may have had another status when the operator saw only its version.
    bool needs_seen_status() const {
        return !action.seen_status && is_final(record().status) && record().status != RecordStatus::marked;
    }

    void index() const { index_settled(state, operation, std::array{&found.view}); }

    Admin::State& state;
    const Action& action;
    Fleet fleet;
    Located found;
    runtime::OperationNote operation;
    std::string remark = {};            ///< for the audit entry
    const Resolution* given = nullptr;  ///< set for a settlement
};

Result<Kind> kind_of(const Result<bool>& applied) {
    if (!applied) return applied.error();
    return *applied ? Kind::done : Kind::stale;
}

Result<ActionResult> settle_step_again(const Change& change, const Resolution& resolution) {
    const RecordView& step = change.found.view;
    const auto request = unfinished_request_of(change.fleet, step);
    if (!request) return request.error();
    if (*request && !is_refused_undo((*request)->view, step))
        if (auto allowed = check_correction(change.state, step, resolution); !allowed)
            return std::move(allowed).error();
    return change.run("correct", request->has_value(), [&](AuditTrail& trail) {
        trail.entry.detail += corrected_outcome_detail(resolution.kind);
        const auto corrected = correct_step(change.state, change.fleet, **request, change.found, resolution);
        if (corrected && *corrected) change.index();
        return kind_of(corrected);
    });
}

/// `replaced` describes the old response for the audit log.
Result<ActionResult> replace_response(const Change& change, const Resolution& resolution, std::string_view replaced) {
    const auto& [view, table] = change.found;
    if (view.progress && resolution.kind == Resolution::Kind::did_not_happen) return runtime::steps_would_run_again();
    runtime::RecordTarget target = change.target();
    if (auto added = add_lock_service(change.state, change.fleet, change.operation, table, target); !added)
        return std::move(added).error();
    auto result = change.run(runtime::audit_action(resolution.kind), true, [&](AuditTrail& trail) {
        trail.entry.detail += replaced;
        const auto settled = settle_server_error(change.state, target, change.found.table, change.record(), resolution,
                                                 change.action.reason);
        if (settled && *settled) change.index();
        return kind_of(settled);
    });
    if (result && result->kind == Kind::done) result->cached_for = change.operation.local_cache;
    return result;
}

/// True if the action is about a response that an operator may replace, and gives the outcome that the record has.
Result<bool> is_correction(const Change& change, const Resolution& resolution) {
    const RecordView& view = change.found.view;
    const RecordStatus status = view.record.status;
    if (!is_terminal(status) || change.action.seen_status != status ||
        change.action.seen_version != view.record.version)
        return false;
    const bool keeps_outcome = runtime::settled_status(resolution.kind) == status;
    if (view.parent || view.has_server_error()) return view.parent && keeps_outcome;
    auto correctable = has_settled_response(change.state, view);
    if (correctable && *correctable && !keeps_outcome)
        return invalid("the record is settled, and only its response can be corrected",
                       "give the same outcome; to let the request run again, purge the record");
    return correctable;
}

/// Returns the outcome as it will be stored.
Result<Resolution> checked_outcome(const Change& change, const Resolution& given, bool corrects) {
    auto outcome = corrects ? complete_correction(change.found.view, change.action, given) : given;
    if (!outcome) return outcome;
    if (given.kind != Resolution::Kind::did_not_happen)
        if (auto fits = check_response(change.state, change.operation, change.found.table, outcome->response); !fits)
            return std::move(fits).error();
    return fit_to_program(change.state, change.operation, change.found.view, *std::move(outcome));
}

Result<Kind> await_answer(Admin::State& state, const runtime::Question& question, AuditTrail& trail) {
    const runtime::NoteStore& notes = state.notes();
    if (auto posted = runtime::post_questions(notes, {&question, 1}); !posted) return std::move(posted).error();
    for (const Deadline deadline = runtime::admin_deadline(); std::chrono::steady_clock::now() < deadline;) {
        const auto here = state.core.registry().find_stored(question.operation);
        if (here && here->answers_questions())
            (void)runtime::answer_questions(*state.core.context(), notes, [&](std::string_view name) {
                return name == here->stored_name ? here : nullptr;
            });
        const auto answer = runtime::answer_to(notes, question);
        if (answer && *answer == "stale") return Kind::stale;
        if (answer && !answer->empty()) {
            trail.end("done", "the resolver's answer: " + *answer);
            return *answer == "undecided" ? Kind::undecided : Kind::done;
        }
        std::this_thread::sleep_for(std::chrono::milliseconds(100));
    }
    trail.end("uncertain", "no instance answered in time; one may still do so within a minute");
    return Kind::queued;
}

Result<KeyRuleChange> configured_rule(runtime::Core& core, config::OperationSettings settings, std::string stored) {
    const runtime::EngineContext& context = *core.context();
    const auto identifier = runtime::make_identifier(context.settings, settings, core.drivers(), context.tokens);
    if (!identifier) return identifier.error();
    auto agreed = identify::rules_for_known_operation(identifier->rules(), settings.default_noise_chosen, stored);
    return KeyRuleChange{std::move(stored), std::move(agreed.digest), runtime::describe_key_rule(settings)};
}

Result<KeyRuleChange> accept_hiding_change(const runtime::NoteStore& notes, const runtime::HidingChange& change,
                                           const std::string& operation, const Action& action) {
    AuditTrail trail(notes, "accept-key-rule", action, operation);
    trail.entry.detail = base::valid_text(change.digest.substr(0, 16) + ": " + change.description, 2'000);
    if (auto started = trail.start(); !started) return std::move(started).error();
    if (!action.dry_run)
        if (auto accepted = change.accept(notes); !accepted) return trail.fail(std::move(accepted).error());
    trail.end("done");
    return KeyRuleChange{{}, change.digest, change.description};
}

}  // namespace
}  // namespace admin

Result<ActionResult> Admin::settle(const Action& action, const Resolution& resolution) const {
    if (resolution.kind == Resolution::Kind::dont_know) return admin::invalid("an outcome is required");
    auto change = admin::Change::prepare(*state_, action);
    if (!change) return change.error();
    if (resolution.kind == Resolution::Kind::did_not_happen && change->found.view.is_unfinished())
        return runtime::steps_would_run_again();
    change->given = &resolution;
    const auto corrects = admin::is_correction(*change, resolution);
    if (!corrects) return corrects.error();
    const auto outcome = admin::checked_outcome(*change, resolution, *corrects);
    if (!outcome) return outcome.error();
    const RecordStatus status = change->record().status;
    // An action on a record that has changed is reported as stale.
    if (action.seen_version == change->record().version && (!is_final(status) || action.seen_status == status))
        if (auto rows = runtime::check_rows(change->found.view.rows_missing, resolution); !rows)
            return std::move(rows).error();
    change->remark = admin::repaired_rows_detail(change->found.view, resolution);
    if (change->found.view.parent && is_final(status) && action.seen_status == status)
        return admin::settle_step_again(*change, *outcome);
    if (change->found.view.has_server_error() && action.seen_status == status)
        return admin::replace_response(*change, *outcome, admin::replaced_error_detail(change->found.view));
    if (*corrects) return admin::replace_response(*change, *outcome, admin::replaced_response_detail);
    return change->decide(runtime::audit_action(resolution.kind), [&](const Record& record, admin::AuditTrail&) {
        const auto settle = [&] { return runtime::settle_record(change->target(), record, *outcome, action.reason); };
        const auto settled = admin::is_failure(*outcome)
                                 ? admin::end_with_effects_listed(*state_, change->fleet, change->found.view, settle)
                                 : settle();
        if (settled && *settled) change->index();
        return admin::kind_of(settled);
    });
}

Result<ActionResult> Admin::accept_difference(const Action& action) const {
    const auto change = admin::Change::prepare(*state_, action);
    if (!change) return change.error();
    const auto& progress = change->found.view.progress;
    if (!progress)
        return admin::invalid("the record is not a request with steps", "give the id of the stopped request");
    if (progress->stopped && !progress->has_difference)
        return admin::invalid("there is no difference to accept: " + progress->stop_reason,
                              progress->refused_undos.empty()
                                  ? "if a step's value is unusable, settle that step again with the right one"
                                  : "settle the refused step, " + progress->refused_undos.front());
    return change->run("accept-difference", progress->stopped, [&](admin::AuditTrail& trail) {
        trail.entry.detail = base::valid_text(progress->stop_reason, 2'000);
        return admin::kind_of(admin::accept_step_difference(*state_, change->fleet, change->found));
    });
}

Result<ActionResult> Admin::acknowledge(const Action& action) const {
    const auto change = admin::Change::prepare(*state_, action, true);
    if (!change) return change.error();
    const RecordView& view = change->found.view;
    if (!view.standing)
        return admin::invalid("the record lists no standing effects",
                              "take the id from `nebis records list --standing`");
    return change->run("acknowledge", view.awaits_acknowledgement(), [&](admin::AuditTrail& trail) {
        trail.entry.detail = base::valid_text("the standing effects of request " + view.standing->record_id, 2'000);
        const auto closed = admin::close_standing_entry(change->target(), view.record);
        if (closed && *closed) change->index();
        return admin::kind_of(closed);
    });
}

Result<ActionResult> Admin::purge(const Action& action) const {
    const auto change = admin::Change::prepare(*state_, action);
    if (!change && change.error().code() == "record-not-found")
        if (const auto earlier = admin::find_earlier_try(*state_, action, action.record_id, "purge");
            earlier != ActionResult::EarlierTry::none)
            return ActionResult{ActionResult::Kind::stale, std::nullopt, {}, earlier};
    if (!change) return change.error();
    const auto needed = admin::is_needed_by_request(change->fleet, change->found.view);
    if (!needed) return needed.error();
    if (*needed)
        return admin::invalid(
            admin::step_is_needed,
            "to change its outcome or value, settle the step; to end the request, settle the request");
    runtime::RecordTarget target = change->target();
    if (auto added = admin::add_lock_service(*state_, change->fleet, change->operation, change->found.table, target);
        !added)
        return std::move(added).error();
    auto result = change->run("purge", !change->needs_seen_status(), [&](admin::AuditTrail&) {
        return admin::kind_of(admin::end_with_effects_listed(*state_, change->fleet, change->found.view, [&] {
            return runtime::purge_record(target, state_->core.scheduler(), action.reason, action.seen_version,
                                         change->record().status);
        }));
    });
    if (!result && result.error().code() == "lock-left")  // this engine might not run maintenance
        return std::move(result).error().with_hint("the lock expires after one lease");
    if (result && result->kind == ActionResult::Kind::done && is_terminal(change->record().status))
        result->cached_for = change->operation.local_cache;
    return result;
}

Result<ActionResult> Admin::ask_again(const Action& action) const {
    const auto change = admin::Change::prepare(*state_, action);
    if (!change) return change.error();
    const RecordView& view = change->found.view;
    if (view.progress && !change->operation.info.has_resolver)
        return Error(ErrorKind::rejected_input, "this operation has no callback for abandoned requests", {},
                     "ask about its unknown step, if it has one, and retry the request with the same key")
            .with_code("no-resolver");
    if (!change->operation.info.has_resolver)
        return Error(ErrorKind::rejected_input, "this operation has no resolver", {},
                     "find the outcome in your own data, and settle the record")
            .with_code("no-resolver");
    const auto ask = [&](const Record& record, admin::AuditTrail& trail) {
        return admin::await_answer(
            *state_, {trail.entry.id, record.operation, record.trace_id, record.version, trail.entry.reason}, trail);
    };
    if (!view.progress) return change->decide("ask", ask);
    // Making it UNKNOWN here could overwrite an entry that a late attempt adds to its journal.
    return change->run("ask", view.is_unfinished(), [&](admin::AuditTrail& trail) { return ask(view.record, trail); });
}

Result<KeyRuleChange> Admin::accept_key_rule(const std::string& name, const Policy* policy,
                                             const Action& action) const {
    if (auto checked = admin::check_reason(action.reason); !checked) return std::move(checked).error();
    runtime::Core& core = state_->core;
    const config::Settings& global = core.context()->settings;
    const auto fleet = state_->fleet();
    if (!fleet) return fleet.error();
    const std::string own_name(config::without_service(name));
    auto settings = policy ? config::resolve(global, *policy) : config::resolve_written(global, own_name);
    if (!settings) return std::move(settings).error();
    const std::string operation = name == own_name ? config::stored_name(*settings) : name;

    const auto hiding = runtime::HidingChange::refused(core.notes(), operation);
    if (!hiding && !runtime::lacks_admin_tables(hiding.error())) return hiding.error();
    if (hiding && !hiding->digest.empty()) {
        const auto accepted = hiding->accepted(core.notes());
        if (!accepted) return accepted.error();
        if (!*accepted) return admin::accept_hiding_change(core.notes(), *hiding, operation, action);
    }

    // The rule is stored in the operation's first table.
    config::TableName first = config::record_tables_of(*settings).front();
    if (const auto known = fleet->operations.find(operation);
        !policy && known != fleet->operations.end() && !known->second.info.tables.empty()) {
        std::string_view table = known->second.info.tables.front();
        first.data_source = base::next_piece(table, '/');
        first.table = table;
    }
    const auto table = core.registry().open_table(first);
    if (!table) return table.error();
    const auto stored = table->admin->run(
        [&](AdminSession& session, Deadline deadline) { return session.key_rule(operation, deadline); });
    if (!stored) return stored.error();
    if (!*stored)
        return admin::invalid("the store has no key rule for this operation",
                              "check its name; the first instance that registers an operation stores its rule");

    const auto refused = policy ? std::string() : core.notes().text(runtime::refused_rule_topic, operation);
    if (!refused) return refused.error();
    Result<KeyRuleChange> change = runtime::read_refused_rule(*refused);
    if (change->accepted == **stored) change->stored = **stored;
    if (change->stored != **stored) {
        const auto section = global.operations.find(own_name);
        const auto sets_key = [](const auto& entry) {
            return entry.first.starts_with("key-") && entry.first != "key-required";
        };
        if (!policy && (section == global.operations.end() || std::ranges::none_of(section->second, sets_key)))
            return admin::invalid(
                "the new key rule is not known, because the configuration does not have it",
                "start one instance with the new rule; it is refused and leaves the rule for this command");
        change = admin::configured_rule(core, *std::move(settings), **stored);
    }
    if (!change || change->accepted == change->stored) return change;

    admin::AuditTrail trail(core.notes(), "accept-key-rule", action, operation);
    trail.entry.detail = base::valid_text(
        change->stored.substr(0, 16) + " to " + change->accepted.substr(0, 16) + ": " + change->rule, 2'000);
    if (auto started = trail.start(); !started) return std::move(started).error();
    if (action.dry_run) return change;
    auto shared = std::make_shared<Result<std::string>>(change->accepted);
    auto lost = table->store->with_session(runtime::admin_deadline(), [shared, operation, digest = change->accepted](
                                                                          StoreSession& session, Deadline deadline) {
        *shared = session.key_rule(operation, digest, true, deadline);
        return shared->has_value() || !runtime::is_outage(shared->error());
    });
    if (lost || !*shared) return trail.fail(lost ? *std::move(lost) : shared->error());
    trail.end("done");
    return change;
}

}  // namespace nebis
