// SPDX-License-Identifier: Apache-2.0
#include "handlers.hpp"

#include "model_store.hpp"
#include "shop.hpp"
#include "workloads/step_evidence.hpp"

#include <stdexcept>
#include <thread>

namespace nebis::sim::programs {
namespace {

StepResult result_of(const Answer& answer) try {
    throw_unless_value(answer);
    return {Exit::value, std::atoi(answer.response.body.c_str())};
} catch (const NotExecuted&) {
    return {Exit::not_executed, 0, std::current_exception()};
} catch (const Rejected&) {
    return {Exit::refused, 0, std::current_exception()};
} catch (const std::out_of_range&) {
    return {Exit::invalid, 0, std::current_exception()};
} catch (const std::exception&) {
    return {Exit::other, 0, std::current_exception()};
}

/// Runs the steps of one attempt on the engine.
class EngineRun final : public Environment {
public:
    EngineRun(World& world, const Engine& engine, const Request& request, const Execution& parent)
        : world_(world), engine_(engine), logical_(logical_of(request)), parent_(parent) {
        world.shop->request(parent.trace_id()).standing_ids[parent.fencing_token()] = standing_id_of(parent);
        if (world.healed) world.shop->request(parent.trace_id()).ran_at_rest = true;
    }

    bool meets_bug() override {
        if (world_.healed || !world_.dice.percent(25)) return false;
        trace([&] { return parent_.trace_id() + " meets a bug"; });
        return world_.shop->request(parent_.trace_id()).may_differ = true;
    }

    void catches_failed_undo() override { world_.shop->request(parent_.trace_id()).may_differ = true; }

    StepResult call(const Invocation& invocation) override {
        for (int tries = 1;; ++tries) {
            StepResult result = try_once(invocation);
            if (tries == invocation.tries || result.exit == Exit::value || result.exit == Exit::refused) return result;
        }
    }

    std::vector<StepResult> call_all(const std::vector<Invocation>& invocations) override {
        if (world_.dice.percent(50)) return Environment::call_all(invocations);
        std::vector<StepResult> results(invocations.size());
        std::vector<std::thread> threads;
        threads.reserve(invocations.size());
        for (std::size_t i = 0; i < invocations.size(); ++i)
            threads.emplace_back([&, i] { results[i] = call(invocations[i]); });
        for (std::thread& thread : threads) thread.join();
        return results;
    }

    /// True if a step that matters has ended without a certain outcome.
    bool has_doubt() const noexcept { return has_doubt_; }

private:
    StepResult try_once(const Invocation& invocation) {
        const StepType& type = step_type(invocation.step);
        const std::string name(type.name);
        if (type.name == coupon_step)
            world_.shop->request(parent_.trace_id()).coupons.emplace(parent_.fencing_token(), invocation.item);
        proof::KeyHistory& history = add_step(world_.evidence, parent_, name, invocation.item);
        history.atomic = type.recovery == Recovery::atomic;
        history.at_least_once = type.recovery == Recovery::repeated;
        history.fenced = history.at_least_once && type.kind != StepKind::lookup;

        Request request = step_request(parent_, invocation.item);
        request.body = invocation.arguments;
        const Operation operation = engine_.operation({.operation = parent_.operation() + "." + name}).value();
        const Answer answer = engine_.run(operation, request, world_.shop->step_handler(parent_, logical_, invocation));
        trace([&] {
            return parent_.trace_id() + " called " + invocation.label() + " as " + history.key + ": " +
                   std::string(to_string(answer.outcome)) + (answer.failure ? " failure " : " ") +
                   (answer.error ? answer.error->text() : answer.response.body);
        });
        StepResult result = result_of(answer);
        if (result.exit == Exit::other && type.kind != StepKind::optional) has_doubt_ = true;
        return result;
    }

    World& world_;
    const Engine& engine_;
    const std::string logical_;
    const Execution& parent_;
    bool has_doubt_ = false;
};

bool needs_undo(const StepState& step) {
    const StepKind kind = step_type(step.name).kind;
    const bool matters = kind == StepKind::ordered || kind == StepKind::independent;
    return matters && step.status == StepState::Status::done && step.name != undo_step && !is_declared_undo(step.name);
}

std::optional<Invocation> undo_of(const StepState& step, bool is_declared) {
    if (step.name == coupon_step && step.status != StepState::Status::done) return Invocation{coupon_step, step.item};
    if (!needs_undo(step)) return std::nullopt;
    if (!is_declared) return Invocation{undo_step, Invocation{step.name, step.item}.label()};
    const std::string_view undone_by = step_type(step.name).undone_by;
    return undone_by.empty() ? std::nullopt : std::optional(Invocation{undone_by, step.item});
}

AbandonedAction undo_request(World& world, const Engine& engine, const AbandonedRequest& abandoned) {
    EngineRun run(world, engine, abandoned.request, abandoned.undo());
    for (const StepState& step : abandoned.steps) {
        const std::optional<Invocation> undo = undo_of(step, world.plan.undo_steps != 0);
        if (!undo) continue;
        if (const StepResult result = run.call(*undo); result.exception) std::rethrow_exception(result.exception);
    }
    world.shop->request(abandoned.execution.trace_id()).undone_by.insert(abandoned.execution.fencing_token());
    return AbandonedAction::end;
}

Response run_program(World& world, const Engine& engine, const Request& request, Execution& execution) {
    const AtWork here(world.evidence, execution);
    RequestLog& log = world.shop->request(execution.trace_id());
    if (!world.healed && world.dice.percent(static_cast<std::uint64_t>(world.plan.flag_changes))) log.flag = !log.flag;
    trace([&] { return execution.trace_id() + " runs" + (log.flag ? " with the flag" : ""); });
    const bool began_at_rest = world.healed;
    EngineRun run(world, engine, request, execution);
    const auto [end, answer, declined] = interpret(log.program, log.flag, run);
    if (end.exception) std::rethrow_exception(end.exception);
    if (end.exit == Exit::refused) throw Rejected("the order is refused");
    if (end.exit != Exit::value) {
        if (began_at_rest && !run.has_doubt()) log.threw_at_rest = execution.fencing_token();
        throw std::runtime_error("the order has failed");
    }
    if (declined) log.declined.insert(execution.fencing_token());
    return Response{declined ? 402 : 201, {}, logical_of(request) + std::string(answer_prefix) + answer};
}

/// Until the faults end, it sometimes rolls a run back and repeats it, as after a deadlock.
class RepeatingRunner final : public TransactionRunner {
public:
    explicit RepeatingRunner(World& world) : world_(world), real_(model_runner(world.to_store, world.records)) {}

    AtomicReport run(const AtomicClaim& claim, Execution& execution, const Body& body, Deadline deadline) override {
        const Body repeating = [&](void* transaction) {
            if (!world_.healed && world_.dice.percent(15)) run_in_vain(body, execution);
            return body(transaction);
        };
        return real_->run(claim, execution, repeating, deadline);
    }
    bool serves(const Store& store) const noexcept override { return real_->serves(store); }
    Result<void> check_steps(const Store& store) const override { return real_->check_steps(store); }

private:
    static void run_in_vain(const Body& body, const Execution& execution) {
        Business rolled_back;
        try {
            body(&rolled_back);
        } catch (const std::exception& failure) {
            trace([&] { return execution.trace_id() + " has thrown " + failure.what(); });
        }
        trace([&] { return execution.trace_id() + " repeats its transaction"; });
    }

    World& world_;
    const std::shared_ptr<TransactionRunner> real_;
};

}  // namespace

Handler request_handler(World& world, const Engine& engine) {
    if (world.plan.in_transaction == 0)
        return {[&world, &engine](const Request& request, Execution& execution) {
            return run_program(world, engine, request, execution);
        }};
    return Handler::atomic(std::make_shared<RepeatingRunner>(world),
                           [&world, &engine](const Request& request, void* transaction, Execution& execution) {
                               RequestLog& log = world.shop->request(execution.trace_id());
                               static_cast<Business*>(transaction)->also([&log, attempt = execution.fencing_token()] {
                                   log.booked.push_back(attempt);
                               });
                               return run_program(world, engine, request, execution);
                           });
}

AbandonedCallback abandoned_callback(World& world, const Engine& engine) {
    return [&world, &engine](const AbandonedRequest& abandoned) {
        const AtWork here(world.evidence, abandoned.execution);
        trace([&] { return "CALLBACK for " + abandoned.execution.trace_id(); });
        if (world.dice.percent(15)) return AbandonedAction::wait;
        const bool undoes = !abandoned.can_resume || (world.plan.abandoned == 2 && world.dice.percent(50));
        return undoes ? undo_request(world, engine, abandoned) : AbandonedAction::resume;
    };
}

}  // namespace nebis::sim::programs
