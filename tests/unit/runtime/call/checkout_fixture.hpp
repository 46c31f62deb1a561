// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/testing.hpp"
#include "unit/runtime/faulty_store.hpp"
#include "unit/runtime/logged_engine.hpp"

#include <map>
#include <mutex>

namespace nebis::testkit {

/// A checkout whose program each test writes. A step's effect is its name and its argument.
class CheckoutFixture : public testing::Test {
protected:
    using Program = std::function<std::string(const Execution&)>;
    using Effect = std::function<std::string(std::string, Execution&)>;
    using Names = std::vector<std::string>;

    CheckoutFixture() { deploy(); }

    /// Starts a new instance. `settings` are members of `idempotent`, in YAML flow style.
    void deploy(const std::string& settings = {}, const Names& without = {}) {
        steps_.clear();
        engine_ = Engine::make({.store = store_,
                                .configuration = "nebis: {idempotent: {local-cache-millis: 0, " + settings + "}}",
                                .options = {.sets = {}, .use_environment = false},
                                .log = log_.sink()})
                      .value();
        std::vector<Policy> all{{.operation = "reserve"},
                                {.operation = "bankA"},
                                {.operation = "bankB"},
                                {.operation = "ship"},
                                {.operation = "refund"},
                                {.operation = "repeated", .on_unknown = OnUnknown::retry},
                                {.operation = "parcel", .step_kind = StepKind::independent},
                                {.operation = "audit", .step_kind = StepKind::independent},
                                {.operation = "mail", .step_kind = StepKind::optional},
                                {.operation = "price", .step_kind = StepKind::lookup}};
        all.insert(all.end(), more_steps_.begin(), more_steps_.end());
        std::erase_if(all, [&](const Policy& step) { return std::ranges::count(without, step.operation) > 0; });
        policy_.steps.clear();
        for (const Policy& step : all) policy_.steps.push_back(step.operation);
        checkout_ = engine_.operation(policy_).value();
        for (const Policy& step : all) {
            const Effect effect = [this, name = step.operation](const std::string& argument, Execution& execution) {
                return perform(name + argument, execution);
            };
            steps_.emplace(step.operation, engine_.step(policy_, step, effect));
        }
    }

    std::string call(const std::string& name, const Execution& request, const std::string& argument = {}) const {
        return steps_.at(name).of(request, name == "parcel" ? argument : "")(argument);
    }
    bool succeeds(const std::string& name, const Execution& request, const std::string& argument = {}) const {
        return steps_.at(name).of(request, name == "parcel" ? argument : "").call(argument).value.has_value();
    }
    Program line(const Names& names) const {
        return [this, names](const Execution& request) {
            for (const std::string& name : names) call(name, request);
            return "done";
        };
    }
    static Handler handler_of(const Program& program) {
        return Handler([program](const Request&, Execution& request) { return Response{200, {}, program(request)}; });
    }
    /// Returns the body, "refused", the code of the error, or "failed".
    std::string run(const Program& program) const {
        const Answer answer = engine_.run(checkout_, request_, handler_of(program));
        if (answer.rejected) return "refused";
        if (answer.error) return answer.error->code();
        if (answer.outcome != Outcome::fresh && answer.outcome != Outcome::replayed)
            return std::string(to_string(answer.outcome));
        return answer.failure ? "failed" : answer.response.body;
    }
    void interrupt(const std::string& step, fakes::StepFault fault = fakes::StepFault::after) const {
        fakes::fail_step(engine_, "checkout." + step, fault).value();
    }
    template <class E = NotExecuted>
    void fail_once(const std::string& effect) {
        before_[effect] = [] { throw E("down"); };
    }
    Record record() const { return engine_.inspect(checkout_, request_).value().value(); }

    fakes::VirtualClock clock_;
    LogLines log_;
    std::shared_ptr<Store> store_ = memory::store({.clock = clock_});
    std::map<std::string, std::function<void()>> before_;  ///< each runs once, before that effect
    std::mutex mutex_;
    Names effects_, keys_;
    std::map<std::string, std::string> trace_ids_;
    Request request_ = request_with("k", R"({"card": "4242"})");
    Policy policy_ = policy_of("checkout");
    std::vector<Policy> more_steps_;  ///< for the next `deploy`
    Engine engine_{nullptr};
    Operation checkout_;
    std::map<std::string, Step<std::string(std::string)>> steps_;

private:
    std::string perform(const std::string& effect, const Execution& execution) {
        std::unique_lock lock(mutex_);
        keys_.push_back(execution.key());
        trace_ids_[effect] = execution.trace_id();
        const auto before = before_.extract(effect);
        lock.unlock();
        if (before) before.mapped()();
        lock.lock();
        effects_.push_back(effect);
        return effect;
    }
};

}  // namespace nebis::testkit
