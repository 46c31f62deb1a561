// SPDX-License-Identifier: Apache-2.0
#include "crash_test/judge.hpp"

#include <algorithm>
#include <cmath>
#include <sstream>

namespace nebis::crash_test {
namespace {

using Expected = Plan::Expected;
using runtime::CallStage;

/// Finer differences are the rounding errors of a counter that adds fractions.
int sign_of(double change) { return std::abs(change) < 1e-6 ? 0 : change > 0 ? 1 : -1; }

[[noreturn]] void cannot_judge(const std::string& reason, const Reply& reply) {
    throw CrashTestFailure("The crash test cannot judge this request: " + reason + "." +
                           (reply.detail.empty() ? "" : " The request failed with: " + reply.detail));
}

std::string remedy_for_stuck(const Reply& last) {
    std::string cause = "Every effect is done, but the client is told of a failure.";
    if (last.kind < Reply::Kind::ran) cause = "The retries keep failing.";
    if (last.kind == Reply::Kind::no_call)
        cause = "The retry never reaches its record, because other code refuses it. Move that check into the handler.";
    if (last.kind == Reply::Kind::stopped && last.detail.find("with other arguments") != std::string::npos)
        cause =
            "An argument of a step changes between attempts, as a new id, a time or a price does. Make that value in a "
            "lookup step. To name the call to a provider, send execution.provider_key() in place of an id.";
    return last.detail.empty() ? cause : cause + " The error: " + last.detail;
}

}  // namespace

Judge::Judge(const Plan& plan, const Observation& clean)
    : plan_(plan),
      clean_(clean.before_retry.value_or(Counts())),
      clean_run_fails_(clean.first.kind == Reply::Kind::failed),
      clean_run_is_refused_(clean.first.is_refusal) {
    if (std::ranges::none_of(clean.points, [](const Point& point) { return point.stage == CallStage::start; }))
        cannot_judge(
            "no protected handler of this engine ran. Send a new request for each key, and wait for its answer",
            clean.first);
    for (std::size_t at = 0; at < clean_.size(); ++at) {
        const Plan::Counter& counter = plan.counters[at];
        const bool has_changed = sign_of(clean_[at]) != 0;
        if (has_changed == (counter.expected == Expected::unchanged))
            cannot_judge("'" + counter.name + (has_changed ? "' changed" : "' did not change") + " in the clean run",
                         clean.first);
        if (has_changed && clean_run_fails_) cannot_judge("the clean run did not succeed", clean.first);
    }
}

void Judge::learn_from(const Observation& seen) {
    if (seen.dies_on_clean_path() && seen.before_retry) path_.emplace_back(seen.faults[0].point, *seen.before_retry);
}

CrashReport::Row Judge::repeat(const Observation& clean) const {
    CrashReport::Row made = row("repeat", clean, verdict_of(clean));
    const Reply& reply = clean.retries.front();
    if (reply.kind == Reply::Kind::mismatch)
        made.remedy = "A repeat has other content. Send the same content, or declare the changing field as noise.";
    else if (made.verdict == Verdict::stuck)
        made.remedy = remedy_for_stuck(clean.retries.back());
    const auto counter = doubled(clean.effects, false);
    if (!counter) return made;
    if (reply.is_unprotected)
        made.remedy = "The request runs without a record. Give it a key, and enforce its operation.";
    else if (reply.kind == Reply::Kind::ran)
        made.remedy = "A repeat runs again. Take times and random values out of the key, and check the retention.";
    else if (reply.kind == Reply::Kind::replayed)
        made.remedy = "'" + plan_.counters[*counter].name + "' also changes in a replay. Move it into the handler.";
    return made;
}

CrashReport::Row Judge::another_request(const Observation& seen) const {
    const bool shares_key = seen.first.kind == Reply::Kind::replayed || seen.first.kind == Reply::Kind::mismatch;
    const Counts effects = seen.before_retry.value_or(Counts());
    if (!shares_key && !std::ranges::equal(effects, clean_, [](double a, double b) { return sign_of(a - b) == 0; }))
        cannot_judge("the first request had " + text_of(clean_) + ", and the second " + text_of(effects) +
                         ". Prepare each request in given()",
                     seen.first);
    return {"another request", std::string(seen.first.name()), text_of(effects),
            shares_key ? Verdict::lost : Verdict::ok,
            shares_key ? "Two different requests have one key. Make the key depend on the test's key." : ""};
}

CrashReport::Row Judge::interrupted(const Observation& seen) const {
    std::string scenario;
    for (const Fault& fault : seen.faults) scenario += (scenario.empty() ? "" : ", then ") + fault.text();
    CrashReport::Row made = row(std::move(scenario), seen, verdict_of(seen));
    switch (made.verdict) {
        case Verdict::doubled: made.remedy = remedy_for_double(doubled(seen.effects, false).value_or(0), seen); break;
        case Verdict::lost: made.remedy = remedy_for_loss(missing(seen.effects).value_or(0), seen); break;
        case Verdict::stuck: made.remedy = remedy_for_stuck(seen.retries.back()); break;
        case Verdict::locked:
            made.remedy =
                "The dead attempt held a lock or a thread that the retry or a counter needed. A real kill "
                "frees it. Hold no lock around a protected call or a step, or add allow_locks().";
            break;
        case Verdict::needs_operator:
            made.remedy = "The outcome stays unknown until an operator or an outcome resolver settles it.";
            break;
        case Verdict::undone:
            made.remedy = "The request was refused, and nothing of it remains. The client needs a new key.";
            break;
        case Verdict::ok: break;
    }
    const Reply& last = seen.retries.back();
    if (made.remedy.empty() && made.verdict < Verdict::stuck && !last.detail.empty())
        made.remedy = "The last retry failed with: " + last.detail;
    return made;
}

std::vector<std::string> Judge::late_changes(const Observation& seen) const {
    std::vector<std::string> notes;
    for (std::size_t at = 0; seen.at_result && at < clean_.size(); ++at) {
        const Plan::Counter& counter = plan_.counters[at];
        if (counter.expected == Expected::at_most_once || sign_of((*seen.at_result)[at] - clean_[at]) == 0) continue;
        notes.push_back("'" + counter.name +
                        "' changes after the result is recorded, so a real kill can lose it, unless an outbox has it. "
                        "If a thread of the handler changes it, wrap the handler with nebis::later.");
    }
    return notes;
}

Judge::Verdict Judge::verdict_of(const Observation& seen) const {
    using Kind = Reply::Kind;
    if (seen.was_locked) return Verdict::locked;
    const Reply& last = seen.retries.back();
    if (doubled(seen.effects, last.kind <= Kind::stopped)) return Verdict::doubled;
    if (last.kind == Kind::held) return Verdict::needs_operator;
    const bool fails_as_intended = last.kind == Kind::failed && clean_run_fails_;
    if (last.kind < Kind::ran && !fails_as_intended) return Verdict::stuck;
    if (!missing(seen.effects)) {
        const bool misleads = last.is_refusal && !last.has_no_result && !clean_run_is_refused_;
        return misleads && has_effect(seen.effects) ? Verdict::stuck : Verdict::ok;
    }
    const bool may_refuse =
        !seen.faults.empty() && (!seen.faults.front().dies || seen.faults.front().point.kind.has_resolver);
    return may_refuse && last.is_refusal && !has_effect(seen.effects) ? Verdict::undone : Verdict::lost;
}

/// An open request may stand anywhere on its path, even where a net counter is beyond its final value.
std::optional<std::size_t> Judge::doubled(const Counts& effects, bool is_open) const {
    for (std::size_t at = 0; at < effects.size(); ++at) {
        const int excess = sign_of(effects[at] - clean_[at]);
        if (excess == 0 || excess == -sign_of(clean_[at]) || plan_.counters[at].expected == Expected::at_least_once)
            continue;
        const auto leaves_the_same = [&](const auto& death) { return sign_of(death.second[at] - effects[at]) == 0; };
        if (!is_open || std::ranges::none_of(path_, leaves_the_same)) return at;
    }
    return std::nullopt;
}

std::optional<std::size_t> Judge::missing(const Counts& effects) const {
    for (std::size_t at = 0; at < effects.size(); ++at) {
        const int direction = sign_of(clean_[at]);
        const bool may_be_lost = plan_.counters[at].expected == Expected::at_most_once;
        const double least = may_be_lost ? 0 : clean_[at];
        if (direction != 0 && sign_of(effects[at] - least) == -direction) return at;
    }
    return std::nullopt;
}

/// An optional or repeatable effect may remain after a refusal.
bool Judge::has_effect(const Counts& effects) const {
    for (std::size_t at = 0; at < effects.size(); ++at)
        if (plan_.counters[at].expected == Expected::once && sign_of(effects[at]) != 0) return true;
    return false;
}

/// Returns the one point just before which a counter changes for good.
std::optional<Point> Judge::cause_of(std::size_t counter) const {
    std::optional<Point> cause;
    double before = 0;
    for (const auto& [point, left] : path_) {
        if (sign_of(left[counter] - std::exchange(before, left[counter])) == 0) continue;
        if (cause) return std::nullopt;
        cause = point;
    }
    return cause;
}

std::string Judge::remedy_for_double(std::size_t counter, const Observation& seen) const {
    const auto cause = cause_of(counter);
    const std::string name = "'" + plan_.counters[counter].name + "'";
    if (seen.faults.size() == 1 && seen.faults.front().point.stage == CallStage::own_commit)
        return "A rollback of " + seen.faults.front().point.operation + " does not undo " + name +
               ". Give it a step, or throw OutcomeUnknown in place of NotExecuted once it has changed.";
    if (!cause || !seen.dies_on_clean_path()) return {};
    const bool is_between_steps =
        cause->stage == CallStage::before_claim ? !cause->kind.is_outermost : cause->kind.has_steps;
    if (is_between_steps) return name + " changes outside the steps of its request. Give it a step.";
    if (cause->stage != CallStage::end) return {};
    if (cause->kind.is_atomic)
        return "A rollback of " + cause->operation + " does not undo " + name + ". Remove atomic, or give it a step.";
    if (cause->kind.is_lookup)
        return cause->operation + " is a lookup, which runs again after a crash. Give " + name + " another step.";
    if (cause->kind.repeats_unknown)
        return cause->operation + " runs again if its outcome is unknown. Send execution." +
               (cause->kind.is_step ? "key()" : "trace_id()") + " to a provider that deduplicates " + name +
               ", or remove on-unknown: retry.";
    if (cause->kind.has_resolver)
        return "The resolver of " + cause->operation + " reports \"not executed\" although " + name + " has changed.";
    return {};
}

std::string Judge::remedy_for_loss(std::size_t counter, const Observation& seen) const {
    const std::string name = "'" + plan_.counters[counter].name + "'";
    if (sign_of(seen.effects[counter]) == -sign_of(clean_[counter]))
        return name + " is undone more often than it is done. Undo it in a step that declares undoes.";
    const Fault& fault = seen.faults.front();
    const bool has_steps = std::ranges::any_of(seen.points, [](const Point& point) { return point.kind.has_steps; });
    if (!has_steps && fault.point.kind.is_atomic && fault.point.stage == CallStage::end &&
        seen.retries.back().kind == Reply::Kind::ran)
        return "After a rollback of " + fault.point.operation + ", its retry runs without " + name +
               ", so something outside the transaction remembers the first attempt. Write that in the transaction too.";
    if (!fault.dies)
        return "After the failure, the request ends without " + name + ". Let the exception out" +
               (has_steps ? ", or undo all steps and throw Rejected." : ".");
    const bool is_after_record =
        std::ranges::all_of(path_, [&](const auto& at) { return sign_of(at.second[counter]) == 0; });
    if (!is_after_record) return {};
    return name + " changes after the result is recorded. Give it a step, or use optional_effect() if it may be lost.";
}

std::string Judge::text_of(const Counts& effects) const {
    std::ostringstream text;
    text.precision(12);
    for (std::size_t at = 0; at < effects.size(); ++at)
        text << (at == 0 ? "" : " ") << plan_.counters[at].name << '=' << (sign_of(effects[at]) == 0 ? 0 : effects[at]);
    return text.str();
}

CrashReport::Row Judge::row(std::string scenario, const Observation& seen, Verdict verdict) const {
    std::string retries;
    for (const Reply& reply : seen.retries)
        if (!retries.ends_with(reply.name())) retries.append(retries.empty() ? "" : ", then ").append(reply.name());
    return {std::move(scenario), std::move(retries), text_of(seen.effects), verdict};
}

}  // namespace nebis::crash_test
