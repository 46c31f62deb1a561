// SPDX-License-Identifier: Apache-2.0
// A program as it was written against Nebis 0.7.0. It uses what that release added: database steps that stand, undo
// steps with an extent, and an HTTP route that tells a double click from a late repeat.
//
//   user write|verify CONFIG [a.b=c ...]
#include <nebis/admin.hpp>
#include <nebis/http_route.hpp>
#include <nebis/nebis.hpp>
#include <nebis/starter.hpp>

#include <algorithm>
#include <cstdio>
#include <ctime>
#include <string>

namespace compat {

int checks = 0, broken = 0;
std::string effects;

void expect(bool holds, const char* what) {
    ++checks;
    if (holds) return;
    ++broken;
    std::printf("broken: %s (effects: %s)\n", what, effects.c_str());
}

// Every order fails after its charge. While the records are written, the undo step that the order names is postponed.
auto make_checkout(const nebis::Engine& engine, bool write) {
    const nebis::Policy policy{
        .operation = "checkoutInParts", .key = "#order", .steps = {"debit", "charge", "refund", "coupon"}};
    const auto step = [&](const nebis::Policy& declared) {
        return engine.step(policy, declared, [write, name = declared.operation](const std::string& order) {
            effects += name + ":" + order + " ";
            if (write && order.starts_with(name)) throw nebis::NotExecuted("the bank is closed");
        });
    };
    const auto debit = step({.operation = "debit", .is_local = true});
    const auto charge = step({.operation = "charge"});
    const auto refund = step({.operation = "refund", .undoes = {"charge"}, .undo_extent = nebis::UndoExtent::whole});
    const auto coupon = step({.operation = "coupon", .undoes = {"charge"}, .undo_extent = nebis::UndoExtent::part});
    return engine.idempotent(policy, nebis::args("order"), [=](const std::string& order, nebis::Execution& request) {
        debit(request, order);
        charge(request, order);
        try {
            if (order != "coupon-only") refund(request, order);
        } catch (const nebis::NotExecuted&) {
            coupon(request, order);
            throw;
        }
        coupon(request, order);
        throw nebis::Rejected("sold out");
    });
}

// Counts the failed orders for which an effect of this step is listed.
int count_standing(const nebis::Admin& admin, const std::string& step) {
    int count = 0;
    const auto entries = admin.list({.operation = "checkoutInParts!@travel", .standing = true}).value().records;
    for (const nebis::RecordView& entry : entries)
        for (const auto& effect : entry.standing.value().effects) count += effect.step == step ? 1 : 0;
    return count;
}

void check_out(const nebis::Engine& engine, bool write) {
    const auto checkout = make_checkout(engine, write);
    for (const std::string order : {"coupon-late", "coupon-only", "refund-late"})
        expect(checkout.call(order).answer.rejected == !write,
               "a request ends only when its undo steps have succeeded");
    if (write) return;
    expect(effects == "coupon:coupon-late coupon:coupon-only refund:refund-late ",
           "only the steps that have not succeeded run");
    const nebis::Admin admin(engine);
    expect(count_standing(admin, "debit") == 3, "a database step stands");
    expect(count_standing(admin, "charge") == 1, "a whole undo step clears the charge, and a part does not");
}

// Sends a request without a key. The handler reports the text "spam" as a failure, with the status 200.
nebis::Response post(const nebis::http::Route& route, const std::string& text) {
    auto request = nebis::http::request_from("POST", "/comments", 11, {{"Host", "shop.example"}}, text);
    nebis::http::set_caller(request.value(), "user-1");
    const nebis::Handler handler([&](const nebis::Request&, nebis::Execution&) {
        effects += "post:" + text + " ";
        nebis::Response response{200, {}, text};
        if (text == "spam") route.mark_as_failure(response);
        return response;
    });
    return route.answer(request, handler).response;
}

void repeat_without_key(const nebis::Engine& engine, bool write) {
    const nebis::http::Route route(engine, {.operation = "comment"});
    effects.clear();
    const nebis::Response failure = post(route, "spam");
    const nebis::Response success = post(route, "hello");
    expect(effects == (write ? "post:spam post:hello " : ""), "each comment is posted once");
    expect(failure.status == 200 && failure.body == "spam", "a failure is replayed at any time");
    const auto is_internal = [](const nebis::Header& header) { return header.name.starts_with("Nebis-"); };
    expect(std::ranges::none_of(failure.headers, is_internal), "the stored time, series and failure flag are not sent");

    // On a machine whose date is before the recording, the repeat counts as a double click.
    const auto records = nebis::Admin(engine).list({.operation = "comment@travel"}).value().records;
    if (write || std::time(nullptr) < records.at(0).record.create_time / 1000)
        expect(success.status == 200 && success.body == "hello", "a first request and a double click succeed");
    else
        expect(success.status == 409 && success.body.find("problem:duplicate") != std::string::npos,
               "a late repeat of a success is refused");
}

}  // namespace compat

int main(int argc, char** argv) {
    if (argc < 3) return 2;
    try {
        const nebis::OpenOptions options{.sets = {argv + 3, argv + argc}, .use_environment = false};
        const auto engine = nebis::Engine::open(argv[2], nebis::standard_drivers(), options).value();
        const bool write = std::string(argv[1]) == "write";
        compat::check_out(engine, write);
        compat::repeat_without_key(engine, write);
    } catch (const std::exception& error) {
        compat::expect(false, error.what());
    }
    std::printf("checks=%d broken=%d\n", compat::checks, compat::broken);
    return compat::broken == 0 ? 0 : 1;
}
