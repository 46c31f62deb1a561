// SPDX-License-Identifier: Apache-2.0
// A checkout with a second bank, a declined card and a refund. A retry continues where an attempt has stopped.
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/io_context.hpp>

#include <nebis/asio.hpp>
#include <nebis/nebis.hpp>

#include <iostream>
#include <string>

namespace {

long look_up_price(long /*order*/) { return 100; }
void reserve_stock(long order) { std::cout << "reserving order " << order << '\n'; }
void release_stock(long order) { std::cout << "releasing order " << order << '\n'; }
void refund_payment(const std::string& payment) { std::cout << "refunding " << payment << '\n'; }

std::string charge_at_a(long order, long amount) {
    if (order == 1) {
        std::cout << "bank A is down\n";
        throw nebis::NotExecuted("no connection");
    }
    if (order == 2) {
        std::cout << "the card is declined\n";
        throw nebis::Rejected("declined", 402);
    }
    std::cout << "bank A charges " << amount << '\n';
    return "payment A";
}

std::string charge_at_b(long /*order*/, long amount) {
    std::cout << "bank B charges " << amount << '\n';
    return "payment B";
}

void ship_order(long order) {
    if (order == 3) {
        std::cout << "the shipper is down\n";
        throw nebis::NotExecuted("no shipper");
    }
    std::cout << "shipping order " << order << '\n';
}

std::string charge_card(long order, nebis::Execution& step) {
    std::cout << "charging order " << order << " with a key of " << step.provider_key().size() << " digits\n";
    return "receipt " + std::to_string(order);
}

void check_out_blocking(const nebis::Engine& engine) {
    const nebis::Policy policy{.operation = "checkout",
                               .key = "#order",
                               .steps = {"price", "reserve", "bankA", "bankB", "ship", "refund", "release"}};
    const auto price =
        engine.step(policy, {.operation = "price", .step_kind = nebis::StepKind::lookup}, &look_up_price);
    const auto reserve = engine.step(policy, {.operation = "reserve"}, &reserve_stock);
    const auto bank_a = engine.step(policy, {.operation = "bankA"}, &charge_at_a);
    const auto bank_b = engine.step(policy, {.operation = "bankB"}, &charge_at_b);
    const auto ship = engine.step(policy, {.operation = "ship"}, &ship_order);
    const auto refund = engine.step(policy, {.operation = "refund", .undoes = {"bankA", "bankB"}}, &refund_payment);
    const auto release = engine.step(policy, {.operation = "release", .undoes = {"reserve"}}, &release_stock);

    const auto pay = [=](nebis::Execution& request, long order, long amount) {
        try {
            return bank_a(request, order, amount);
        } catch (const nebis::NotExecuted&) {
            return bank_b(request, order, amount);
        }
    };
    const auto checkout = engine.idempotent(policy, nebis::args("order"), [=](long order, nebis::Execution& request) {
        const long amount = price(request, order);
        reserve(request, order);
        std::string payment;
        try {
            payment = pay(request, order, amount);
        } catch (const nebis::Rejected&) {
            release(request, order);
            throw;
        }
        try {
            ship(request, order);
        } catch (const nebis::NotExecuted&) {
            refund(request, payment);
            release(request, order);
            throw;
        }
        return payment;
    });

    const auto watch = nebis::on_abandoned(checkout, [=](const nebis::AbandonedRequest& request) {
        if (request.age < std::chrono::hours(1) || request.is_done("ship"))
            return request.can_resume ? nebis::AbandonedAction::resume : nebis::AbandonedAction::wait;
        for (const char* bank : {"bankA", "bankB"})
            if (request.is_done(bank)) refund(request.undo(), request.find(bank)->value<std::string>());
        if (request.is_done("reserve")) release(request.undo(), std::stol(request.request.text("/order").value()));
        return nebis::AbandonedAction::end;
    });

    nebis::fakes::fail_step(engine, "checkout.bankB", nebis::fakes::StepFault::after).value();
    if (!checkout.call(1).value) std::cout << "interrupted\n";
    const std::string payment = checkout(1);  // only ships
    std::cout << payment << '\n';

    for (const long order : {2, 3})
        if (const nebis::Answer answer = checkout.call(order).answer; answer.rejected)
            std::cout << "refused: " << answer.response.body << '\n';
}

template <class Charge>
boost::asio::awaitable<std::string> renew(Charge charge, nebis::Execution request, nebis::Executor& handlers) {
    const std::string receipt = co_await nebis::awaitable_call(charge.of(request), handlers, 8L);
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
