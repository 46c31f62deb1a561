// SPDX-License-Identifier: Apache-2.0
// checkout CONFIG ORDER CALLER POINT VARIANT: runs a request with the steps reserve (two items), charge and points
// through the C API, and prints each effect and the end. It kills itself at POINT, such as "in charge" or "after
// charge". A VARIANT that is not empty adds the step transfer, and a callback that resumes abandoned requests:
//
//     card        charge works
//     card-down   charge is not executed, and transfer is its fallback
//     transfer    transfer replaces charge
//     declined    undoes only the reservation of the tea, and returns a 402
//     own-rows    runs the operation book instead, which has rows and no steps, and prints its key for a provider
//     typed       the same, and book declares its return value
//     void, json  like card, and charge declares that it returns nothing, or JSON
//     serve       sends no request, and runs until its input ends
#include "../c_api/program.hpp"
#include "nebis/operators.h"

#include <array>
#include <csignal>
#include <iostream>

namespace nebis::test::c {
namespace {

struct Checkout {
    nebis_engine* engine = nullptr;
    std::string fatal_point, variant;

    nebis_operation* operation(const std::string& name, std::vector<const char*> settings) const {
        settings.push_back(nullptr);
        nebis_operation* registered = nullptr;
        must(nebis_register(engine, name.c_str(), settings.data(), &registered));
        return registered;
    }

    void pass(const std::string& point) const {
        if (point == fatal_point) (void)std::raise(SIGKILL);
    }

    Call call_step(const Call& parent, const std::string& step, std::string_view item = {}) const {
        nebis_request request = request_for({});
        request.parent = parent.get();
        request.item = bytes(item);
        Call call =
            begin(operation("checkout." + step, {"step-of=checkout", step == "release" ? "undoes=reserve" : "undoes="}),
                  request);
        if (runs(call) && step == "charge" && variant == "card-down") finish(call, result("down", NEBIS_NOT_EXECUTED));
        if (runs(call)) {
            std::cout << step << item << '\n' << std::flush;
            pass("in " + step);
            finish(call, result(""));
        }
        pass("after " + step);
        return call;
    }

    /// Returns whether the step has a result.
    bool run_step(const Call& parent, const std::string& step, std::string_view item = {}) const {
        return answer(call_step(parent, step, item)).problem.size == 0;
    }

    bool pay(const Call& parent) const {
        if (variant == "transfer") return run_step(parent, "transfer");
        const Call call = call_step(parent, "charge");
        const nebis_answer& charge = answer(call);
        if (charge.not_executed != 0 || text(charge.problem) == "not-executed") return run_step(parent, "transfer");
        if (text(charge.response.body) != "garbled") return charge.problem.size == 0;
        must(nebis_report_step(parent.get(), charge.step_id, NEBIS_STEP_UNREADABLE));
        return false;
    }

    void handle(const Call& call) const {
        const bool done = run_step(call, "reserve", "-tea") && run_step(call, "reserve", "-cake") && pay(call) &&
                          run_step(call, "points");
        if (done && variant == "declined" && run_step(call, "release", "-tea")) {
            nebis_result declined = result("");
            declined.response.status = 402;
            finish(call, declined);
            return;
        }
        finish(call, result("", done && variant != "declined" ? NEBIS_DONE : NEBIS_UNLISTED));
    }

    nebis_operation* register_all() {
        const char* const steps = variant.empty()         ? "steps=reserve,charge,points"
                                  : variant == "declined" ? "steps=reserve,charge,transfer,points,release"
                                                          : "steps=reserve,charge,transfer,points";
        nebis_operation* const checkout = operation("checkout", {"own-key=order", steps});
        for (const char* step : {"checkout.reserve", "checkout.charge", "checkout.points"})
            operation(step, {"step-of=checkout", "undoes="});
        nebis_operation* const charge = operation("checkout.charge", {"step-of=checkout", "undoes="});
        const std::array<const char*, 2> types{"com.shop.CardRefused", nullptr};
        must(nebis_declare_refusal_types(charge, types.data()));
        if (variant == "void" || variant == "json")
            must(nebis_declare_values(charge, variant == "void" ? NEBIS_NO_VALUE : NEBIS_JSON_VALUE, nullptr, nullptr));
        if (variant.empty()) return checkout;
        operation("checkout.transfer", {"step-of=checkout", "undoes="});
        const auto resume = [](void* self, const nebis_abandoned*, nebis_call* call) {
            static_cast<const Checkout*>(self)->handle({call, nebis_free_call});
        };
        must(nebis_on_abandoned(checkout, resume, this));
        return checkout;
    }

    nebis_operation* register_booking() const {
        nebis_operation* const booking = operation("book", {"own-key=order"});
        must(nebis_declare_traits(booking, NEBIS_OWN_ROWS));
        if (variant != "typed") return booking;
        must(nebis_declare_values(booking, NEBIS_JSON_VALUE, nullptr, nullptr));
        must(nebis_describe_values(booking, "Booking {number: String}", 0));
        return booking;
    }

    void book(const Call& call) const {
        char* key = nullptr;
        must(nebis_provider_key(call.get(), &key));
        std::cout << key << '\n' << std::flush;
        nebis_free(key);
        pass("in book");
        finish(call, result("the bank did not reply", NEBIS_UNKNOWN));
    }

    void run(std::string_view order, std::string_view caller) {
        const bool books = variant == "own-rows" || variant == "typed";
        nebis_operation* const checkout = books ? register_booking() : register_all();
        if (variant == "serve") {
            std::cin.get();
            return;
        }
        const nebis_header field{bytes("order"), bytes(order)};
        nebis_request request = request_for(order);
        request.principal = bytes(caller);
        request.fields = &field;
        request.field_count = 1;
        const Call call = begin(checkout, request);
        if (runs(call) && books) book(call);
        if (runs(call)) handle(call);
        std::cout << '=' << (answer(call).problem.size > 0 ? text(answer(call).problem) : "done") << '\n';
    }
};

}  // namespace
}  // namespace nebis::test::c

int main(int count, char** arguments) try {
    if (count != 6) return 2;
    nebis::test::c::Checkout checkout{.fatal_point = arguments[4], .variant = arguments[5]};
    const nebis_options options{sizeof options, arguments[1], nullptr, nullptr, 0};
    nebis::test::c::must(nebis_open(&options, &checkout.engine));
    checkout.run(arguments[2], arguments[3]);
    nebis_close(checkout.engine);
} catch (const std::exception& failure) {
    std::cerr << failure.what() << '\n';
    return 1;
}
