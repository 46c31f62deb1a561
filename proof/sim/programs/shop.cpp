// SPDX-License-Identifier: Apache-2.0
#include "shop.hpp"

#include "generator.hpp"
#include "model_store.hpp"

#include <stdexcept>

namespace nebis::sim::programs {
namespace {

constexpr Nanos remote_timeout = 300 * milli;

bool is_lasting(const StepResult& result) { return result.exit == Exit::value || result.exit == Exit::refused; }

Response response_of(const StepResult& result) { return {200, {}, std::to_string(result.value)}; }

Response padded(Response response) {
    response.body.append(max_step_bytes, ' ');
    return response;
}

}  // namespace

RequestLog& Shop::request(const std::string& trace_id) {
    const auto [found, added] = requests_.try_emplace(trace_id);
    RequestLog& log = found->second;
    if (added) {
        const Plan& plan = world_.plan;
        const Dice dice(plan.seed, trace_id);
        const int size = static_cast<int>(plan.program_size);
        log.has_rows = plan.in_transaction != 0;
        log.has_undos = plan.undo_steps != 0;
        log.program = log.has_undos ? generate_with_undos(dice, size, plan.undo_steps == 2)
                                    : generate(dice, size, plan.flag_changes > 0);
        trace([&] { return "PROGRAM of " + trace_id + ": " + describe(log.program); });
    }
    return log;
}

Handler Shop::step_handler(const Execution& parent, const std::string& logical, const Invocation& invocation) {
    const Try call{parent.trace_id(), logical, parent.fencing_token(), invocation};
    if (step_type(invocation.step).recovery != Recovery::atomic)
        return {[this, call](const Request&, Execution& execution) { return run(call, nullptr, execution); }};
    return Handler::atomic(model_runner(world_.to_store, world_.records),
                           [this, call](const Request&, void* transaction, Execution& execution) {
                               return run(call, transaction, execution);
                           });
}

Response Shop::run(Try call, void* transaction, const Execution& execution) {
    if (execution.fencing_token() == 0) return run_again(call.invocation.label(), execution.key());
    const AtWork here(world_.evidence, execution);
    call.trace_id = execution.trace_id();
    call.key = execution.key();
    call.attempt = execution.fencing_token();
    world_.evidence.steps.at(call.trace_id).tokens[call.attempt] = call.request_attempt;
    request(call.request)
        .starts.push_back({call.request_attempt, world_.evidence.of(call.request).rows.size(),
                           std::string(call.invocation.step), call.invocation.item});
    if (fails(30)) take_time(world_);
    const bool local = transaction || step_type(call.invocation.step).kind == StepKind::lookup;
    const StepResult result = local ? run_locally(call, transaction) : run_remotely(call);
    const std::string label = call.invocation.label();
    switch (result.exit) {
        case Exit::value: return has_large_value(call.invocation) ? padded(response_of(result)) : response_of(result);
        case Exit::not_executed: throw NotExecuted(label + " is down");
        case Exit::refused: throw Rejected(label + " is declined");
        case Exit::invalid: throw std::out_of_range(label + " is invalid");
        default: throw OutcomeUnknown(label + " timed out");
    }
}

bool Shop::has_large_value(const Invocation& invocation) {
    const StepType& type = step_type(invocation.step);
    return type.recovery == Recovery::repeated && type.kind != StepKind::lookup && fails(world_.plan.large_values);
}

/// The second run of a step whose value was not stored. Its failures are in no ledger, so no program may act on them.
Response Shop::run_again(const std::string& label, const std::string& key) {
    if (fails(world_.plan.step_failures)) throw NotExecuted(label + " is down");
    if (fails(world_.plan.step_failures / 2)) throw Rejected(label + " is declined");
    return response_of(results_by_key_.at(key));
}

StepResult Shop::run_locally(const Try& call, void* transaction) {
    StepResult result = fails(world_.plan.step_failures / 2) ? StepResult{Exit::invalid} : draw_result(call);
    if (!transaction || result.exit != Exit::value) return log(call, result);
    static_cast<Business*>(transaction)->also([this, call, result] { log(call, result); });
    return result;
}

StepResult Shop::run_remotely(const Try& call) {
    const Nanos asked = Schedule::the().now();
    const auto delivery = world_.to_bank.ask<StepResult>([this, call](const auto& answer) { answer(serve(call)); },
                                                         asked + remote_timeout, Wire::Way::once);
    if (delivery.reply && !fails(world_.plan.step_failures / 2)) return *delivery.reply;
    world_.evidence.befell(call.trace_id, asked, Schedule::the().now());
    return log(call, {Exit::other});
}

StepResult Shop::serve(const Try& call) {
    if (call.attempt <= accounts_[call.trace_id].closed_up_to) return log(call, {Exit::not_executed});
    const StepResult result = draw_result(call);
    if (is_lasting(result) && step_type(call.invocation.step).recovery == Recovery::repeated) {
        const auto [first, added] = results_by_key_.try_emplace(call.key, result);
        if (!added) return first->second;
    }
    return log(call, result);
}

StepResult Shop::draw_result(const Try& call) {
    if (fails(world_.plan.step_failures)) return {Exit::not_executed};
    if (call.invocation.step != undo_step && fails(world_.plan.step_failures / 3)) return {Exit::refused};
    last_value_ += static_cast<int>(dice_.between(1, 2));
    return {Exit::value, last_value_};
}

StepResult Shop::log(const Try& call, StepResult result) {
    const LedgerEntry entry{call.invocation, result.exit, result.value};
    trace([&] { return (entry.is_effect() ? "EFFECT " : "step ") + describe(Ledger{entry}) + "of " + call.request; });
    request(call.request).entries.emplace_back(call.request_attempt, entry);
    if (is_lasting(result)) accounts_[call.trace_id].results[call.attempt] = result;
    if (entry.is_effect())
        world_.evidence.effect(call.trace_id, call.logical, call.attempt);
    else if (result.exit == Exit::value)  // a lookup counts for its own record, but not for its request
        world_.evidence.of(call.trace_id)
            .effects.push_back({call.logical, call.attempt, Evidence::wall_micros(Schedule::the().now())});
    return result;
}

bool Shop::fails(std::int64_t percent) { return !world_.healed && dice_.percent(static_cast<std::uint64_t>(percent)); }

Resolution Shop::outcome_of(const Record& step) {
    Account& account = accounts_[step.trace_id];
    account.closed_up_to = std::max(account.closed_up_to, step.version);
    if (account.results.empty()) return {Resolution::Kind::did_not_happen, {}};
    const StepResult& result = account.results.rbegin()->second;
    if (result.exit == Exit::refused) return {Resolution::Kind::refused, {422, {}, "declined"}};
    return {Resolution::Kind::happened, response_of(result)};
}

}  // namespace nebis::sim::programs
