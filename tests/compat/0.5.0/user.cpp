// SPDX-License-Identifier: Apache-2.0
// A program as it was written against Nebis 0.5.0. It uses what that release added: replayed failures of
// steps, abandoned requests, errors as values and callbacks.
//
//   user write|verify CONFIG [a.b=c ...]
#include <nebis/fallible.hpp>
#include <nebis/later.hpp>
#include <nebis/nebis.hpp>
#include <nebis/starter.hpp>

#include <cstdio>
#include <string>
#include <variant>

namespace compat {

int checks = 0, broken = 0;
std::string effects;

void expect(bool holds, const char* what) {
    ++checks;
    if (holds) return;
    ++broken;
    std::printf("broken: %s (effects: %s)\n", what, effects.c_str());
}

void closed_bank(long order) {
    effects += "first" + std::to_string(order) + " ";
    throw nebis::NotExecuted("the bank is closed");
}

std::string open_bank(long order) {
    effects += "second" + std::to_string(order) + " ";
    return "receipt " + std::to_string(order);
}

void check_out(const nebis::Engine& engine, bool write) {
    using nebis::fakes::StepFault;
    const nebis::Policy policy{
        .operation = "checkoutWithFallback", .key = "#order", .steps = {"price", "first", "second"}};
    const auto price = engine.step(policy, {.operation = "price", .step_kind = nebis::StepKind::lookup},
                                   [write](long) { return write ? 100 : 120; });
    const auto first = engine.step(policy, {.operation = "first"}, &closed_bank);
    const auto second = engine.step(policy, {.operation = "second"}, &open_bank);
    const auto checkout = engine.idempotent(policy, nebis::args("order"), [=](long order, nebis::Execution& request) {
        expect(price(request, order) == 100, "a lookup keeps its value");
        try {
            first(request, order);
        } catch (const nebis::NotExecuted&) {
            return second(request, order);
        }
        return std::string("paid at the first bank");
    });
    const auto watch =
        nebis::on_abandoned(checkout, [](const nebis::AbandonedRequest&) { return nebis::AbandonedAction::wait; });

    expect(checkout(1) == "receipt 1", "a finished request has its result");
    if (write) {
        nebis::fakes::fail_step(engine, "checkoutWithFallback.second", StepFault::after).value();
        expect(!checkout.call(2).value, "a request stops after its fallback");
        nebis::fakes::fail_step(engine, "checkoutWithFallback.second", StepFault::in).value();
        expect(!checkout.call(3).value, "a request stops in its fallback");
        expect(effects == "first1 second1 first2 second2 first3 second3 ", "each step has run once");
        return;
    }
    expect(checkout(2) == "receipt 2", "an unfinished request resumes");
    expect(!checkout.call(3).value, "an unknown step blocks its request");
    expect(effects.empty(), "no step runs again, not even the one that failed");
}

void call_functions(const nebis::Engine& engine, bool write) {
    using Charged = std::variant<long, std::string>;
    int runs = 0;
    const auto decline = [&](long) -> Charged {
        ++runs;
        return "no funds";
    };
    const auto meaning = [](const std::string&) { return nebis::Certainty::rejected; };
    const auto charge = engine.idempotent({.operation = "declinedCharge", .key = "#order"}, nebis::args("order"),
                                          nebis::fallible(decline, meaning));
    expect(charge(1) == Charged("no funds"), "a returned error is replayed");
    const auto answer = [&](long order, const std::function<void(long)>& done) {
        ++runs;
        done(order + 1);
    };
    const auto send =
        engine.idempotent({.operation = "sendLater", .key = "#order"}, nebis::args("order"), nebis::later(answer));
    expect(send(1) == 2, "a callback's value is replayed");
    expect(runs == (write ? 2 : 0), "each function runs once");
}

}  // namespace compat

int main(int argc, char** argv) {
    if (argc < 3) return 2;
    try {
        const nebis::OpenOptions options{.sets = {argv + 3, argv + argc}, .use_environment = false};
        const auto engine = nebis::Engine::open(argv[2], nebis::standard_drivers(), options).value();
        compat::check_out(engine, std::string(argv[1]) == "write");
        compat::call_functions(engine, std::string(argv[1]) == "write");
    } catch (const std::exception& error) {
        compat::expect(false, error.what());
    }
    std::printf("checks=%d broken=%d\n", compat::checks, compat::broken);
    return compat::broken == 0 ? 0 : 1;
}
