// SPDX-License-Identifier: Apache-2.0
// A program as it was written against Nebis 0.3.0. It uses what that release added to the C++ API.
//
//   user write|verify CONFIG [a.b=c ...]
#include <nebis/admin.hpp>
#include <nebis/bulk.hpp>
#include <nebis/erase.hpp>
#include <nebis/nebis.hpp>
#include <nebis/record_lookup.hpp>
#include <nebis/starter.hpp>

#include <cstdio>
#include <string>
#include <vector>

namespace compat {

int checks = 0, broken = 0, runs = 0;

bool expect(bool holds, const char* what) {
    ++checks;
    if (!holds) {
        ++broken;
        std::printf("broken: %s\n", what);
    }
    return holds;
}

nebis::Response respond(const nebis::Request& request, nebis::Execution&) {
    ++runs;
    if (request.text("/order").value() == "SO-13") throw nebis::OutcomeUnknown("lost");
    return {201, {}, "invoiced"};
}

nebis::Request invoice(const std::string& order) {
    return {.method = "POST",
            .path = "/invoices",
            .content_type = "application/json",
            .body = R"({"order": ")" + order + R"("})",
            .headers = {{"Idempotency-Key", "invoice-" + order}}};
}

void find_by_field(const nebis::Admin& admin) {
    const auto page = admin.list({.fields = {{"order", "SO-1"}}}).value();
    if (!expect(page.records.size() == 1, "a record is listed by its business field")) return;
    const nebis::RecordView& view = page.records[0];
    expect(view.method == "POST" && view.path == "/invoices" && view.response_status == 201, "it has its details");
    expect(nebis::is_name_of(view, "invoice-SO-1"), "it has its key");
    expect(nebis::check_operation_exists(admin, "invoice@billing").has_value(), "its operation has the service's name");
}

void settle_from_file(const nebis::Admin& admin) {
    const auto plan = nebis::bulk::plan(admin, {.file = nebis::bulk::File{"order,total\nSO-13,5\n", {"order"}},
                                                .outcome = nebis::bulk::Outcome::happened,
                                                .response = {.status = "201", .body = "paid {{total}}"}})
                          .value();
    const auto summary = nebis::bulk::apply(admin, plan, {"operator", "script", "bank statement"}).value();
    expect(plan.count == 1 && summary.done == 1, "an unknown outcome is settled from a file");
}

void send_requests(nebis::Engine& engine, bool write) {
    const nebis::Handler handler(&respond);
    const auto invoices = engine.operation({.operation = "invoice"}).value();
    expect(invoices.defaults() == nebis::DefaultsVersion::v0_3, "an operation has the engine's defaults");
    expect(engine.run(invoices, invoice("SO-1"), handler).response.body == "invoiced", "a request is answered");
    expect(engine.run(invoices, invoice("SO-13"), handler).outcome != nebis::Outcome::replayed, "one is unknown");

    const nebis::Admin admin(engine);
    find_by_field(admin);
    expect(nebis::erase_caller(admin, {.caller = "absent", .dry_run = true}).value().deleted == 0,
           "an erasure finds no other caller's records");
    if (write) return;
    settle_from_file(admin);
    expect(engine.run(invoices, invoice("SO-13"), handler).response.body == "paid 5", "a settled record is replayed");
}

void call_function(nebis::Engine& engine) {
    auto ship = engine.idempotent({.operation = "ship",
                                   .key = "#order",
                                   .defaults = nebis::DefaultsVersion::v0_3,
                                   .business_fields = std::vector<nebis::BusinessField>{{"parcel", "#parcel"}}},
                                  nebis::args("order", "parcel"), [](long, const std::string& parcel) {
                                      ++runs;
                                      return "shipped " + parcel;
                                  });
    expect(ship(7, "P-1") == "shipped P-1", "a function's result is returned");
}

}  // namespace compat

int main(int argc, char** argv) {
    if (argc < 3) return 2;
    const bool write = std::string(argv[1]) == "write";
    try {
        const nebis::OpenOptions options{.sets = {argv + 3, argv + argc}, .use_environment = false};
        auto engine = nebis::Engine::open(argv[2], nebis::standard_drivers(), options).value();
        compat::send_requests(engine, write);
        compat::call_function(engine);
        compat::expect(compat::runs == (write ? 3 : 0), "no handler runs a second time");
    } catch (const std::exception& error) {
        compat::expect(false, error.what());
    }
    std::printf("checks=%d broken=%d\n", compat::checks, compat::broken);
    return compat::broken == 0 ? 0 : 1;
}
