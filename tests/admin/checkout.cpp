// SPDX-License-Identifier: Apache-2.0
// checkout CONFIG ORDER CALLER POINT: runs a request with the steps reserve (two items), charge and points through the
// C API, and prints each effect and the end. It kills itself at POINT, such as "in charge" or "after charge".
#include "../c_api/program.hpp"

#include <csignal>
#include <iostream>

namespace nebis::test::c {
namespace {

struct Checkout {
    nebis_engine* engine = nullptr;
    std::string fatal_point;

    nebis_operation* operation(const std::string& name, std::vector<const char*> settings) const {
        settings.push_back(nullptr);
        nebis_operation* registered = nullptr;
        must(nebis_register(engine, name.c_str(), settings.data(), &registered));
        return registered;
    }

    void pass(const std::string& point) const {
        if (point == fatal_point) (void)std::raise(SIGKILL);
    }

    /// Returns whether the step has a result.
    bool run_step(const Call& parent, const std::string& step, std::string_view item = {}) const {
        nebis_request request = request_for({});
        request.parent = parent.get();
        request.item = bytes(item);
        const Call call = begin(operation("checkout." + step, {"step-of=checkout"}), request);
        if (runs(call)) {
            std::cout << step << item << '\n' << std::flush;
            pass("in " + step);
            finish(call, result(""));
        }
        pass("after " + step);
        return answer(call).problem.size == 0;
    }

    void run(std::string_view order, std::string_view caller) const {
        const nebis_header field{bytes("order"), bytes(order)};
        nebis_request request = request_for(order);
        request.principal = bytes(caller);
        request.fields = &field;
        request.field_count = 1;
        const Call call = begin(operation("checkout", {"own-key=order", "steps=reserve,charge,points"}), request);
        if (runs(call)) {
            const bool done = run_step(call, "reserve", "-tea") && run_step(call, "reserve", "-cake") &&
                              run_step(call, "charge") && run_step(call, "points");
            finish(call, result("", done ? NEBIS_DONE : NEBIS_UNLISTED));
        }
        std::cout << '=' << (answer(call).problem.size > 0 ? text(answer(call).problem) : "done") << '\n';
    }
};

}  // namespace
}  // namespace nebis::test::c

int main(int count, char** arguments) try {
    if (count != 5) return 2;
    nebis::test::c::Checkout checkout{.fatal_point = arguments[4]};
    const nebis_options options{sizeof options, arguments[1], nullptr, nullptr, 0};
    nebis::test::c::must(nebis_open(&options, &checkout.engine));
    checkout.run(arguments[2], arguments[3]);
    nebis_close(checkout.engine);
} catch (const std::exception& failure) {
    std::cerr << failure.what() << '\n';
    return 1;
}
