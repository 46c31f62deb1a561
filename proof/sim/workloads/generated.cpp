// SPDX-License-Identifier: Apache-2.0
// Requests with steps, each with its own generated program. See ../programs.
#include "generated.hpp"

#include "payload/step_marks.hpp"
#include "programs/handlers.hpp"
#include "programs/shop.hpp"
#include "runtime/engine/core.hpp"
#include "runtime/maintenance/abandoned_requests.hpp"
#include "runtime/maintenance/record_actions.hpp"
#include "step_evidence.hpp"

#include <algorithm>

namespace nebis::sim {
namespace {

/// Longer than a simulation, because `unknown-retention` lets an effect happen twice on purpose.
constexpr std::chrono::milliseconds kept_unknown = std::chrono::hours(24);

class ShopResolver final : public OutcomeResolver {
public:
    explicit ShopResolver(World& world) : world_(world) {}

    Resolution resolve(const Record& record, Deadline deadline) override {
        const Nanos until = std::min(deadline.time_since_epoch().count(), Schedule::the().now() + 300 * milli);
        const auto serve = [&shop = *world_.shop, record](const auto& answer) { answer(shop.outcome_of(record)); };
        return world_.to_bank.ask<Resolution>(serve, until).reply.value_or(Resolution{});
    }

private:
    World& world_;
};

std::vector<std::string> program_step_names() {
    std::vector<std::string> names;
    names.reserve(programs::step_types.size());
    for (const programs::StepType& type : programs::step_types) names.emplace_back(type.name);
    return names;
}

void set_program_policy(World& world, Policy& policy) {
    const Plan& plan = world.plan;
    if (!world.shop) world.shop = std::make_shared<programs::Shop>(world);
    policy.steps = program_step_names();
    policy.retention = std::chrono::milliseconds(std::max(plan.retention, 8 * plan.lease));
    policy.unknown_retention = kept_unknown;
    policy.on_store_failure = OnStoreFailure::deny;
    policy.redactor = nullptr;
    // An attempt must have the time to replay all finished steps and to run one more.
    if (plan.lease * milli < 400 * plan.latency_micros * micro) policy.renew = true;
}

void set_program_step_policy(World& world, Policy& policy) {
    const programs::StepType type = programs::step_type(policy.operation.substr(policy.operation.find('.') + 1));
    policy.step_kind = type.kind;
    const bool has_coupons = world.plan.undo_steps == 2;
    const bool is_coupon = has_coupons && type.name == programs::coupon_step;
    if (world.plan.undo_steps != 0)
        for (const programs::StepType& other : programs::step_types)
            if (other.undone_by == (is_coupon ? "refund" : type.name)) policy.undoes.emplace_back(other.name);
    if (has_coupons && !policy.undoes.empty()) policy.undo_extent = is_coupon ? UndoExtent::part : UndoExtent::whole;
    policy.unknown_retention = kept_unknown;
    policy.max_response_bytes = programs::max_step_bytes;
    if (type.kind == StepKind::lookup) return;
    switch (type.recovery) {
        case programs::Recovery::atomic: policy.mode = Mode::atomic; break;
        case programs::Recovery::held: policy.on_unknown = OnUnknown::hold; break;
        case programs::Recovery::repeated: policy.on_unknown = OnUnknown::retry; break;
        case programs::Recovery::resolved:
            policy.on_unknown = OnUnknown::ask;
            policy.outcome_resolver = std::make_shared<ShopResolver>(world);
            break;
    }
}

std::shared_ptr<void> watch_abandoned(World& world, const Engine& engine, const Operation& operation) {
    if (!world.plan.has_callback()) return nullptr;
    return std::make_shared<AbandonedWatch>(on_abandoned(engine, operation, programs::request_handler(world, engine),
                                                         programs::abandoned_callback(world, engine)));
}

void settle_step(World& world, const Engine& engine, const std::string& name, const std::string& trace_id) {
    const Operation step = engine.operation({.operation = name}).value();
    const auto target = runtime::RecordTarget::of(*engine.core()->context(), *step.state(), trace_id);
    const auto record = runtime::find_record(*target.store, trace_id);
    if (!record || !*record || (*record)->status != RecordStatus::unknown) return;
    const auto settled = runtime::settle_record(target, **record, world.shop->outcome_of(**record), "the shop says so");
    if (settled && *settled) world.evidence.struck(Trouble::settled);
}

/// The operator does only what the record asks for, so a request that hides its need never ends.
void attend_to_request(World& world, const Engine& engine, const Operation& operation, const Record& record) {
    using Mark = payload::StepMark;
    const Mark mark = Mark::read(record.outcome_ref).value_or(Mark{});
    trace([&] { return "an operator sees " + record.trace_id + " as " + record.outcome_ref; });
    if (mark.kind == Mark::Kind::held || mark.kind == Mark::Kind::asked)
        settle_step(world, engine, record.operation + "." + mark.step, mark.trace_id);
    if (mark.kind == Mark::Kind::stopped) {
        bool& flag = world.shop->request(record.trace_id).flag;
        flag = !flag;
    }
    if (!world.plan.has_callback()) return;
    ++world.evidence.abandoned_questions[Schedule::the().node()];
    (void)runtime::ask_about_abandoned(*engine.core()->context(), *operation.state(), record.trace_id, record.version);
}

/// The model store cannot list records, so nothing keeps the steps of an open request beyond their retention.
bool has_deleted_step(Evidence& evidence, const std::string& request) {
    return std::ranges::any_of(evidence.steps, [&](const auto& step) {
        const auto& rows = evidence.of(step.first).rows;
        return step.second.request == request && !rows.empty() && !rows.back().after;
    });
}

bool has_unknown_step(Evidence& evidence, const std::string& request) {
    return std::ranges::any_of(evidence.steps, [&](const auto& step) {
        const auto& rows = evidence.of(step.first).rows;
        return step.second.request == request && !rows.empty() &&
               (!rows.back().after || !is_final(rows.back().after->status));
    });
}

/// A request is ended by hand only if a failover has lost writes, if its program keeps throwing, or if its undo is
/// stopped: at a deleted step, or as `may_need_operator` allows.
std::optional<Resolution> cancel_if_damaged(World& world, const Record& record) {
    if (!world.healed) return std::nullopt;
    const bool stopped = record.outcome_ref == payload::StepMark{payload::StepMark::Kind::stopped}.text();
    const bool cannot_undo =
        stopped &&
        ((world.plan.abandoned == 2 && has_deleted_step(world.evidence, record.trace_id)) ||
         programs::may_need_operator(world.shop->request(record.trace_id), world.evidence.of(record.trace_id),
                                     has_unknown_step(world.evidence, record.trace_id)));
    const bool keeps_throwing =
        !stopped && programs::keeps_throwing(world.shop->request(record.trace_id), world.evidence.of(record.trace_id));
    if (!cannot_undo && !keeps_throwing && !has_lost_writes(world.evidence, record.trace_id)) return std::nullopt;
    world.shop->request(record.trace_id).cancelled.insert(record.version);
    return Resolution{Resolution::Kind::refused, {422, {}, "cancelled"}};
}

}  // namespace

const Workload generated_programs{.name = "generated programs",
                                  .policy = set_program_policy,
                                  .handler = nullptr,
                                  .promise =
                                      [](proof::KeyHistory& history) {
                                          history.steps = program_step_names();
                                          history.has_branches = true;
                                      },
                                  .truth = cancel_if_damaged,
                                  .trips = 5,
                                  .step_policy = set_program_step_policy,
                                  .handler_with_steps = programs::request_handler,
                                  .watch = watch_abandoned,
                                  .attend = attend_to_request};

}  // namespace nebis::sim
