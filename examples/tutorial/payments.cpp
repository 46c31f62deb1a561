#include <nebis/crash_test.hpp>
#include <nebis/nebis.hpp>
#include <nebis/sqlite.hpp>

#include <iostream>

int main() {
    auto engine = nebis::Engine::open("nebis.yaml").value();
    auto db = nebis::sqlite::Database::open(engine).value();
    int charges = 0;  // stands in for a bank

    auto charge = [&](const std::string& order, sqlite3* /*transaction for your rows*/) {
        ++charges;  // the bug: a rollback does not undo a charge
        return "paid " + order;
    };
    auto pay = engine.idempotent({.operation = "pay", .key = "#order"}, nebis::args("order"),
                                 nebis::sqlite::atomic(db, charge));

    auto report = nebis::CrashTest(engine, pay).effect("charges", [&] { return charges; }).run();
    std::cout << report.text();
    return report.passed ? 0 : 1;
}
