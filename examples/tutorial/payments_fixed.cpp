#include <nebis/crash_test.hpp>
#include <nebis/nebis.hpp>

#include <iostream>

int main() {
    auto engine = nebis::Engine::open("nebis.yaml").value();
    int charges = 0;  // stands in for a bank

    // [fix]
    auto charge = [&](const std::string& order) {
        ++charges;
        return "paid " + order;
    };
    auto pay = engine.idempotent({.operation = "pay", .key = "#order"}, nebis::args("order"), charge);
    // [/fix]

    auto report = nebis::CrashTest(engine, pay).effect("charges", [&] { return charges; }).run();
    std::cout << report.text();
    return report.passed ? 0 : 1;
}
