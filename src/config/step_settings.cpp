// SPDX-License-Identifier: Apache-2.0
#include "config/step_settings.hpp"

#include "base/ascii.hpp"

#include <algorithm>

namespace nebis::config {
namespace {

constexpr std::size_t max_steps = 64, max_step_name = 32;
/// A request cannot resume without the values of its steps, so their default limit is higher than that of a response.
constexpr std::size_t default_max_value_bytes = std::size_t{1024} * 1024;

bool is_step_name(std::string_view name) {
    return !name.empty() && name.size() <= max_step_name && std::ranges::all_of(name, [](char c) {
        return base::is_alpha(c) || base::is_digit(c) || c == '_' || c == '-';
    });
}

class StepRules {
public:
    StepRules(OperationSettings& operation, const std::function<Layer(std::string_view)>& layer)
        : op_(operation), layer_(layer) {}

    std::vector<Contradiction> for_request() && {
        check_names();
        require(op_.mode, Mode::execute, "mode", "a request with steps has the mode execute",
                "remove the setting; a handler that is bound to a database still commits with its record");
        require(op_.claim, Claim::before, "claim", "a request with steps is claimed before its first step");
        require(op_.on_unknown, OnUnknown::hold, "on-unknown", "a request with steps resumes by itself",
                "set on-unknown on the step that needs it");
        if (is_own("outcome-resolver") || op_.outcome_resolver.object)
            refuse("outcome-resolver", "a request with steps has no resolver", "give it to the step that needs it");
        op_.outcome_resolver = {};
        if (resume_time(op_) < op_.lease)
            refuse("record-expire-millis", "a request with steps needs a retention of at least three leases",
                   "raise the retention, or lower lock-expire-millis");
        return std::move(found_);
    }

    std::vector<Contradiction> for_step(const OperationSettings& parent) && {
        if (std::ranges::count(parent.steps, op_.step) == 0)
            refuse({}, "it is not among the steps of operation '" + parent.operation + "'",
                   "add its name to them; the name of a step's operation is <parent>.<step>");
        if (!op_.steps.empty()) refuse({}, "a step has no steps of its own", "list them all in its request");
        if (op_.retention < parent.retention)
            refuse("record-expire-millis", "a step must be kept at least as long as its request",
                   "remove its retention");
        if (op_.mode == Mode::mark) require(op_.mode, Mode::execute, "mode", "a step needs its result", "use execute");
        if (op_.on_duplicate == OnDuplicate::give)
            require(op_.on_duplicate, OnDuplicate::refuse, "duplicate-handler",
                    "a made-up value would pass for the step's result", "use throw or wait");
        require(op_.on_finished, OnFinished::replay, "on-finished", "a finished step is replayed");
        require(op_.claim, Claim::before, "claim", "a step is claimed before its transaction");
        require(op_.on_store_failure, OnStoreFailure::deny, "on-store-failure", "a step never runs without its record");
        require(op_.enforcement, parent.enforcement, "enforcement", "a step has the enforcement of its request");
        if (op_.step_kind == StepKind::lookup)
            require(op_.on_unknown, OnUnknown::retry, "on-unknown", "a lookup has no effect, so it runs again");
        if (!op_.undoes.empty()) check_undoes(parent);
        if (op_.undoes.empty() && op_.undo_extent != UndoExtent::unstated)
            refuse({}, "it says how much it undoes, but undoes no step", "name that step in `undoes`");
        if (layer_("max-response-bytes") == Layer::built_in) op_.max_response_bytes = default_max_value_bytes;
        op_.enabled = parent.enforcement == Enforcement::enforce;
        take_key_from_request();
        return std::move(found_);
    }

private:
    bool is_own(std::string_view key) const { return layer_(key) > Layer::general; }

    void refuse(std::string_view key, std::string what, std::string hint) {
        found_.push_back({{key}, {std::move(what), std::move(hint)}});
    }

    template <class T>
    void require(T& value, T needed, std::string_view key, const char* why, const char* hint = "remove the setting") {
        if (value != needed && is_own(key)) refuse(key, std::string(key) + ": " + why, hint);
        value = needed;
    }

    void check_names() {
        if (op_.steps.size() > max_steps) refuse({}, "it has more than 64 steps", "give a step an item in a loop");
        for (auto name = op_.steps.begin(); name != op_.steps.end(); ++name) {
            if (!is_step_name(*name))
                refuse({}, "'" + name->substr(0, 80) + "' is not a valid name for a step",
                       "use 1 to 32 ASCII letters, digits, _ and -");
            if (std::find(op_.steps.begin(), name, *name) != name)
                refuse({}, "the step '" + *name + "' is listed twice", "list it once, and call it with items");
        }
    }

    void check_undoes(const OperationSettings& parent) {
        for (const std::string& name : op_.undoes)
            if (name == op_.step || std::ranges::count(parent.steps, name) == 0)
                refuse(
                    {},
                    "it undoes '" + name.substr(0, 80) + "', which is not another step of '" + parent.operation + "'",
                    "name the steps whose effects it reverses");
        if (op_.step_kind != StepKind::ordered)
            refuse({}, "a step that undoes another one must be ordered", "remove its kind");
    }

    /// The request has been identified, compared and counted, so none of that applies to its steps.
    void take_key_from_request() {
        for (const std::string_view key : {"key-expression", "key-from-header", "key-from-token", "key-fields",
                                           "key-generator", "key-rule", "scope"})
            if (is_own(key))
                refuse(key, std::string(key) + ": a step has the key of its request", "remove the setting");
        op_.key = header("Nebis-Step");
        op_.key_generator = nullptr;
        op_.key_required = true;
        op_.compare = Compare::key;
        op_.scope = Scope::shared;
        op_.caller_required = op_.check_previous_keys = op_.default_noise = op_.store_request = false;
        op_.noise.clear();
        op_.hash_headers.clear();
        op_.scope_header.clear();
        op_.quota_new_keys = 0;
        op_.local_cache = {};
    }

    OperationSettings& op_;
    const std::function<Layer(std::string_view)>& layer_;
    std::vector<Contradiction> found_;
};

using Steps = std::span<const OperationSettings* const>;

bool undoes(const OperationSettings& undo, const std::string& step) {
    return std::ranges::count(undo.undoes, step) > 0;
}

/// The refusal of an undo step stops its request, and that of an optional step decides nothing.
bool can_end_request_by_refusal(const OperationSettings& step) {
    const bool can_be_refused =
        step.can_be_refused || !step.final_exceptions.empty() || step.exception_classifier.given();
    return can_be_refused && step.undoes.empty() && step.step_kind != StepKind::optional;
}

void find_unstated_extents(Steps steps, std::vector<Complaint>& found) {
    for (const OperationSettings* one : steps) {
        if (!one || one->undo_extent != UndoExtent::unstated) continue;
        for (const std::string& effect : one->undoes) {
            const auto other = std::ranges::find_if(
                steps, [&](const OperationSettings* step) { return step && step != one && undoes(*step, effect); });
            if (other == steps.end()) continue;
            found.push_back({"the steps '" + one->step + "' and '" + (*other)->step + "' both undo '" + effect +
                                 "', and '" + one->step + "' does not say how much of it",
                             "set its extent to `whole` if it reverses all of that effect, as a refund or its "
                             "fallback does, and to `part` if it is due beside the other step"});
            break;
        }
    }
}

void find_open_database_steps(Steps steps, std::vector<Complaint>& found) {
    if (std::ranges::count(steps, nullptr) > 0) return;  // one of those may undo it
    for (auto at = steps.begin(); at != steps.end(); ++at) {
        const OperationSettings& step = **at;
        const bool has_effect =
            step.undoes.empty() && step.step_kind != StepKind::optional && step.step_kind != StepKind::lookup;
        const auto clears_it = [&](const OperationSettings* other) {
            return undoes(*other, step.step) && other->undo_extent != UndoExtent::part;
        };
        if (!is_database_step(step) || !has_effect || step.stays || std::ranges::any_of(steps, clears_it)) continue;
        const auto refusable =
            std::find_if(at + 1, steps.end(), [](const auto* later) { return can_end_request_by_refusal(*later); });
        if (refusable != steps.end())
            found.push_back({"the database step '" + step.step + "' is listed before '" + (*refusable)->step +
                                 "', which can be refused, and nothing says what then becomes of its rows",
                             "list a step that `undoes` '" + step.step + "', or set `stays` on '" + step.step +
                                 "' if its rows are meant to remain, or make it a lookup if it only reads"});
    }
}

}  // namespace

std::optional<Complaint> find_undeclared_undo(std::span<const OperationSettings* const> steps) {
    std::vector<Complaint> found;
    find_unstated_extents(steps, found);
    find_open_database_steps(steps, found);
    if (found.empty()) return std::nullopt;
    Complaint all;
    for (const Complaint& one : found) {
        all.what.append(all.what.empty() ? "" : "; ").append(one.what);
        if (all.hint.find(one.hint) == std::string::npos)
            all.hint.append(all.hint.empty() ? "" : "; ").append(one.hint);
    }
    return all;
}

void inherit_from_parent(OperationSettings& step, const OperationSettings& parent) {
    step.parent = parent.operation;
    if (step.operation.starts_with(parent.operation + ".")) step.step = step.operation.substr(step.parent.size() + 1);
    step.enforcement = parent.enforcement;
    step.retention = parent.retention;
    step.lease = parent.lease;
    step.service = parent.service;
    step.previous_service = parent.previous_service;
    step.data_source = parent.data_source;
    step.table = parent.table;
    step.shards = parent.shards;
}

std::vector<Contradiction> apply_step_rules(OperationSettings& operation, const OperationSettings* parent,
                                            const std::function<Layer(std::string_view)>& layer) {
    if (parent) return StepRules(operation, layer).for_step(*parent);
    if (!operation.undoes.empty() || operation.stays)
        return {{{std::string_view()}, {"only a step can have `undoes` or `stays`", "set it on a step"}}};
    return operation.steps.empty() ? std::vector<Contradiction>() : StepRules(operation, layer).for_request();
}

}  // namespace nebis::config
