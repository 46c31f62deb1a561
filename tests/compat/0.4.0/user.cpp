// SPDX-License-Identifier: Apache-2.0
// A program as it was written against Nebis 0.4.0. It uses steps, which that release added.
//
//   user write|verify CONFIG [a.b=c ...]
#include <nebis/nebis.hpp>
#include <nebis/starter.hpp>

#include <cstdio>
#include <string>
#include <vector>

namespace compat {

int checks = 0, broken = 0;
std::string effects;

void expect(bool holds, const char* what) {
    ++checks;
    if (holds) return;
    ++broken;
    std::printf("broken: %s (effects: %s)\n", what, effects.c_str());
}

void reserve_stock(const std::string& product) { effects += product + " "; }
void grant_points(long order) { effects += "points" + std::to_string(order) + " "; }

std::string charge_card(long order) {
    effects += "charge" + std::to_string(order) + " ";
    return "receipt " + std::to_string(order);
}

void check_out(const nebis::Engine& engine, bool write) {
    using nebis::fakes::StepFault;
    const nebis::Policy policy{.operation = "checkout", .key = "#order", .steps = {"reserve", "charge", "points"}};
    const auto reserve = engine.step(policy, {.operation = "reserve"}, &reserve_stock);
    const auto charge = engine.step(policy, {.operation = "charge"}, &charge_card);
    const auto points = engine.step(policy, {.operation = "points"}, &grant_points);
    const auto checkout = engine.idempotent(policy, nebis::args("order"), [=](long order, nebis::Execution& request) {
        for (const std::string product : {"tea", "cake"}) reserve.of(request, product)(product);
        std::string receipt = charge(request, order);
        points(request, order);
        return receipt;
    });

    expect(checkout(1) == "receipt 1", "a finished request has its result");
    if (write) {
        nebis::fakes::fail_step(engine, "checkout.charge", StepFault::after).value();
        expect(!checkout.call(2).value, "a request stops after its charge");
        nebis::fakes::fail_step(engine, "checkout.charge", StepFault::in).value();
        expect(!checkout.call(3).value, "a request stops in its charge");
        expect(effects == "tea cake charge1 points1 tea cake charge2 tea cake charge3 ", "each step has run once");
        return;
    }
    expect(checkout(2) == "receipt 2", "an unfinished request resumes");
    expect(!checkout.call(3).value, "an unknown step blocks its request");
    expect(effects == "points2 ", "only the missing step runs");
}

}  // namespace compat

int main(int argc, char** argv) {
    if (argc < 3) return 2;
    try {
        const nebis::OpenOptions options{.sets = {argv + 3, argv + argc}, .use_environment = false};
        const auto engine = nebis::Engine::open(argv[2], nebis::standard_drivers(), options).value();
        compat::check_out(engine, std::string(argv[1]) == "write");
    } catch (const std::exception& error) {
        compat::expect(false, error.what());
    }
    std::printf("checks=%d broken=%d\n", compat::checks, compat::broken);
    return compat::broken == 0 ? 0 : 1;
}
