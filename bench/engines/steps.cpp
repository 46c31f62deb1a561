// SPDX-License-Identifier: Apache-2.0
// A request with three steps beside three separate protected calls, from one caller on PostgreSQL.
#include "cases.hpp"
#include "engines.hpp"
#include "nebis/step.hpp"
#include "workload.hpp"

#include <sstream>

namespace nebis::bench {
namespace {

/// With one caller, each begin and each finish is a commit of its own.
double commits_of(const Engine& engine) {
    double commits = 0;
    std::istringstream lines(engine.metrics());
    for (std::string line; std::getline(lines, line);)
        if (line.starts_with("nebis_store_batched_requests_total{store=\"primary\"") &&
            line.find("op=\"renew\"") == std::string::npos && line.find("op=\"find\"") == std::string::npos)
            commits += std::stod(line.substr(line.rfind(' ')));
    return commits;
}

}  // namespace

void postgres_steps(Context& context) {
    const Engine engine = open_engine(postgres_table("steps_record"));
    const Operation single = engine.operation(order_policy()).value();
    Policy policy = order_policy();
    policy.operation = "checkout";
    policy.steps = {"reserve", "charge", "points"};
    const Operation checkout = engine.operation(policy).value();
    std::vector<Operation> steps;
    steps.reserve(policy.steps.size());
    for (const std::string& name : policy.steps)
        steps.push_back(
            engine.operation({.operation = "checkout." + name, .step_of = std::make_shared<Policy>(policy)}).value());
    const Handler effect([](const Request&, Execution&) { return order_answer(); });
    const Handler all_steps([&](const Request&, Execution& execution) {
        for (const Operation& step : steps) expect(engine.run(step, step_request(execution), effect), Outcome::fresh);
        return order_answer();
    });

    Keys keys(900);
    const std::size_t total = context.count(300);
    const auto rate_of = [&](const Operation& operation, const Handler& handler, std::size_t calls_each) {
        const auto start = Clock::now();
        for (std::size_t n = 0; n < total * calls_each; ++n)
            expect(engine.run(operation, order_request(keys.next()), handler), Outcome::fresh);
        return static_cast<double>(total) / seconds_since(start);
    };
    const auto figures = context.interleave({
        {"a request with three steps", "req/s", [&] { return rate_of(checkout, all_steps, 1); }},
        {"three separate protected calls", "req/s", [&] { return rate_of(single, effect, 3); }},
    });
    context.at_least("steps-to-separate-calls", ratio(figures[0], figures[1]), {.guarded = true, .aim = 1});
    const double before = commits_of(engine);
    (void)rate_of(checkout, all_steps, 1);
    context.at_most("steps-commits", (commits_of(engine) - before) / static_cast<double>(total),
                    {.count = 8, .aim = 8});
}

}  // namespace nebis::bench
