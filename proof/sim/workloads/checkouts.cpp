// SPDX-License-Identifier: Apache-2.0
// Three steps: one `atomic`, and two payments whose outcome the bank can tell.
#include "checkouts.hpp"

#include "nebis/step.hpp"
#include "orders.hpp"
#include "payments.hpp"
#include "step_evidence.hpp"

#include <algorithm>

namespace nebis::sim {
namespace {

const std::vector<std::string> step_names{"deposit", "reserve", "balance"};

const Workload& workload_of_step(std::string_view name) {
    return name.ends_with("reserve") ? orders_before : payments_ask;
}

/// Leaves time to resume, although a rolling change doubles the lease.
std::int64_t retention_of_checkout(const Plan& plan) { return std::max(plan.retention, 8 * plan.lease); }

/// Tells the evidence which attempt of the request the step's attempt belongs to.
Handler witnessed(const Handler& handler, Evidence::Step& step, std::uint64_t parent_token) {
    if (handler.runner())
        return Handler::atomic(handler.runner(),
                               [=, &step](const Request& request, void* transaction, Execution& execution) {
                                   step.tokens[execution.fencing_token()] = parent_token;
                                   return handler.in_transaction()(request, transaction, execution);
                               });
    return {[=, &step](const Request& request, Execution& execution) {
        step.tokens[execution.fencing_token()] = parent_token;
        return handler.blocking()(request, execution);
    }};
}

void run_step(World& world, const Engine& engine, const Request& request, const Execution& parent,
              const std::string& name) {
    const Workload& workload = workload_of_step(name);
    proof::KeyHistory& history = add_step(world.evidence, parent, name);
    workload.promise(history);
    Evidence::Step& step = world.evidence.steps.at(history.key);

    Request asked = step_request(parent);
    asked.body = request.body;
    const Operation operation = engine.operation({.operation = parent.operation() + "." + name}).value();
    const Answer answer =
        engine.run(operation, asked, witnessed(workload.handler(world), step, parent.fencing_token()));
    throw_unless_value(answer);
}

Handler check_out(World& world, const Engine& engine) {
    return {[&world, &engine](const Request& request, Execution& execution) {
        const AtWork here(world.evidence, execution);
        world.evidence.standing_ids.insert(standing_id_of(execution));
        for (const std::string& name : step_names) run_step(world, engine, request, execution, name);
        return Response{201, {}, logical_of(request) + " checked out by " + std::to_string(execution.fencing_token())};
    }};
}

/// An operator gives up on a request that is too old to resume, or whose attempts never get through all steps.
std::optional<Resolution> cancel_if_old(World& world, const Record& record) {
    const std::int64_t patience = std::min<std::int64_t>(retention_of_checkout(world.plan) / 2, 90'000);
    if (record.now - record.create_time < patience) return std::nullopt;
    return Resolution{Resolution::Kind::refused, {422, {}, "cancelled"}};
}

}  // namespace

const Workload checkouts_in_steps{
    .name = "checkouts, in steps",
    .policy =
        [](World& world, Policy& policy) {
            policy.steps = step_names;
            policy.retention = std::chrono::milliseconds(retention_of_checkout(world.plan));
            policy.on_store_failure = OnStoreFailure::deny;
        },
    .handler = nullptr,
    .promise = [](proof::KeyHistory& history) { history.steps = step_names; },
    .truth = cancel_if_old,
    .trips = 5,
    .step_policy = [](World& world, Policy& policy) { workload_of_step(policy.operation).policy(world, policy); },
    .handler_with_steps = check_out};

}  // namespace nebis::sim
