// SPDX-License-Identifier: Apache-2.0
// A program as it was written against Nebis 0.8.0. It uses what that release added: the crash test, and an `Atomic` on
// a route. Neither has a stored format of its own, so it keeps its records in a file that it makes anew.
#include <nebis/crash_test.hpp>
#include <nebis/http_route.hpp>
#include <nebis/nebis.hpp>
#include <nebis/sqlite.hpp>

#include <algorithm>
#include <cstdio>
#include <string>

namespace compat {

int checks = 0, broken = 0;

void expect(bool holds, const char* what) {
    ++checks;
    if (holds) return;
    ++broken;
    std::printf("broken: %s\n", what);
}

void find_double_charge() {
    const nebis::sqlite::Database db(nebis::sqlite::Options{.path = "crash-test.db", .create_schema = true});
    const nebis::OpenOptions options{.sets = {"budget-millis=15s", "lock-expire-millis=30s"}, .use_environment = false};
    const auto engine = nebis::Engine::make({.store = nebis::sqlite::store(db), .options = options}).value();
    int charges = 0;
    const auto pay = nebis::sqlite::atomic(db, [&](const nebis::Request&, sqlite3*) {
        return nebis::http::Reply{201, std::to_string(++charges)};
    });
    const nebis::http::Route route(engine, {.operation = "pay", .key = nebis::header("Idempotency-Key")}, pay.runner);
    const auto send = [&](const std::string& key) {
        route.answer(nebis::http::request_from("POST", "/", 11, {{"Host", "shop"}, {"Idempotency-Key", key}}, ""), pay);
    };
    const auto count = [&] { return charges; };

    const nebis::CrashReport report = nebis::CrashTest(engine, send).effect("charges", count).run();
    expect(!report.passed && report.text().starts_with("Crash test FAILED"),
           "a charge in a transaction fails the test");
    expect(std::ranges::count(report.rows, nebis::CrashReport::Verdict::doubled, &nebis::CrashReport::Row::verdict) > 0,
           "it is doubled");
    nebis::CrashTest(engine, send)
        .repeatable_effect("notices", count)
        .unchanged("nothing", [] { return 0; })
        .given([](const std::string&) {})
        .forbid_operator()
        .allow_locks()
        .timeout(std::chrono::minutes(1))
        .verify();
}

}  // namespace compat

int main() {
    try {
        compat::find_double_charge();
    } catch (const std::exception& error) {
        compat::expect(false, error.what());
    }
    std::printf("checks=%d broken=%d\n", compat::checks, compat::broken);
    return compat::broken == 0 ? 0 : 1;
}
