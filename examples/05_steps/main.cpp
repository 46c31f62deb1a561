// SPDX-License-Identifier: Apache-2.0
// A checkout with three effects. The first attempt stops after the charge, and the retry continues there.
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/io_context.hpp>

#include <nebis/asio.hpp>
#include <nebis/nebis.hpp>

#include <iostream>
#include <string>
#include <vector>

namespace {

void reserve_stock(const std::string& product) { std::cout << "reserving " << product << '\n'; }
void grant_points(long order) { std::cout << "granting points for order " << order << '\n'; }

std::string charge_card(long order, nebis::Execution& step) {
    std::cout << "charging order " << order << " with a key of " << step.key().size() << " digits\n";
    return "receipt " + std::to_string(order);
}

void check_out_blocking(const nebis::Engine& engine) {
    // [blocking]
    const nebis::Policy policy{.operation = "checkout", .key = "#order", .steps = {"reserve", "charge", "points"}};
    const auto reserve = engine.step(policy, {.operation = "reserve"}, &reserve_stock);
    const auto charge = engine.step(policy, {.operation = "charge"}, &charge_card);
    const auto points = engine.step(policy, {.operation = "points"}, &grant_points);
    const auto checkout =
        engine.idempotent(policy, nebis::args("order", "products"),
                          [=](long order, const std::vector<std::string>& products, nebis::Execution& request) {
                              for (const std::string& product : products)
                                  reserve.of(request, product)(product);  // one item each
                              std::string receipt = charge(request, order);
                              points(request, order);
                              return receipt;
                          });
    // [/blocking]

    // [test]
    nebis::fakes::fail_step(engine, "checkout.charge", nebis::fakes::StepFault::after).value();
    if (!checkout.call(7, {"tea", "cake"}).value) std::cout << "interrupted\n";
    std::cout << checkout(7, {"tea", "cake"}) << '\n';  // only grants the points
    // [/test]
}

template <class Charge>
boost::asio::awaitable<std::string> renew(Charge charge, nebis::Execution request, nebis::Executor& handlers) {
    // [coroutine]
    const std::string receipt = co_await nebis::awaitable_call(charge.of(request), handlers, 8L);
    // [/coroutine]
    co_return receipt;
}

void renew_in_coroutine(const nebis::Engine& engine) {
    boost::asio::io_context io;
    auto work = boost::asio::make_work_guard(io);
    nebis::AsioExecutor handlers(io.get_executor());
    const nebis::Policy policy{.operation = "renewal", .key = nebis::header("Idempotency-Key"), .steps = {"charge"}};
    const auto charge = engine.step(policy, {.operation = "charge"}, &charge_card);
    const auto handler =
        nebis::Handler::later([&](const nebis::Request&, nebis::Execution request, const nebis::Completion& done) {
            boost::asio::co_spawn(io, renew(charge, std::move(request), handlers),
                                  [done](const std::exception_ptr& failure, const std::string& receipt) {
                                      failure ? done.fail(failure) : done.answer({200, {}, receipt});
                                  });
        });
    const nebis::Operation renewal = engine.operation(policy).value();
    const auto send = [&](std::function<void(nebis::Answer)> answered) {
        engine.run_async(renewal, {.headers = {{"Idempotency-Key", "8"}}}, handler, handlers, std::move(answered));
    };
    nebis::fakes::fail_step(engine, "renewal.charge", nebis::fakes::StepFault::after).value();
    send([&](const nebis::Answer&) {
        std::cout << "interrupted\n";
        send([&](const nebis::Answer& retry) {
            std::cout << retry.response.body << '\n';
            work.reset();
        });
    });
    io.run();
    engine.drain(std::chrono::seconds(5));
}

}  // namespace

int main() {
    const auto engine = nebis::Engine::open("nebis.yaml").value();
    check_out_blocking(engine);
    renew_in_coroutine(engine);
}
