// SPDX-License-Identifier: Apache-2.0
// The code of the guide's pages for an existing service. `tools/snippets --fix` copies the marked regions into them.
#include "support/temporary_folder.hpp"

#include <gtest/gtest.h>

#include <nebis/crash_test.hpp>
#include <nebis/fallible.hpp>
#include <nebis/http_route.hpp>
#include <nebis/later.hpp>
#include <nebis/memory.hpp>
#include <nebis/sqlite.hpp>

#include <thread>

namespace {

class GuideService : public testing::Test {
protected:
    nebis::Engine engine = nebis::Engine::make({.store = nebis::memory::store()}).value();
    long receipts = 0;
};

TEST_F(GuideService, declares_what_errors_mean) {
    // [fallible]
    enum class PayError { no_funds, bank_closed, timeout };
    auto charge = [&](long /*order*/, long cents) -> std::variant<long, PayError> {
        if (cents > 100'000) return PayError::no_funds;
        return ++receipts;
    };
    auto meaning = [](PayError error) {
        if (error == PayError::no_funds) return nebis::Certainty::rejected;
        if (error == PayError::bank_closed) return nebis::Certainty::not_executed;
        return nebis::Certainty::unknown;
    };
    auto pay = engine.idempotent({.operation = "pay", .key = "#order"}, nebis::args("order", "cents"),
                                 nebis::fallible(charge, meaning));
    // [/fallible]
    EXPECT_EQ(pay(1, 990), pay(1, 990));
    EXPECT_EQ(std::get<PayError>(pay(2, 200'000)), PayError::no_funds);
    EXPECT_TRUE(pay.call(2, 200'000).answer.rejected);
}

TEST_F(GuideService, wraps_a_function_with_a_callback) {
    std::jthread bank;
    const auto call_bank = [&](long, auto reply) { bank = std::jthread([&, reply] { reply(++receipts); }); };
    // [later]
    auto charge = [&](long order, nebis::Done<long> done) {
        call_bank(order, [done](long receipt) { done(receipt); });
    };
    auto pay = engine.idempotent({.operation = "pay", .key = "#order"}, nebis::args("order"), nebis::later(charge));
    // [/later]
    EXPECT_EQ(pay(7), 1);
    EXPECT_EQ(pay(7), 1);
}

struct Incoming {
    std::string method, raw_target;
    std::vector<nebis::Header> headers;
    std::string body, address, user;
};

TEST_F(GuideService, adapts_another_server) {
    // [route]
    const nebis::http::Route route(engine, {.operation = "createOrder", .key = nebis::header("Idempotency-Key")});

    auto serve = [&](const Incoming& in) {
        auto request = nebis::http::request_from(in.method, in.raw_target, 11, in.headers, in.body);
        if (request) {
            nebis::http::set_client_address(*request, in.address);
            nebis::http::set_caller(*request, in.user);
        }
        const nebis::Handler handler([&](const nebis::Request&, nebis::Execution&) {
            return nebis::Response{201, {{"Content-Type", "text/plain"}}, std::to_string(++receipts)};
        });
        return route.answer(request, handler).response;
    };
    // [/route]
    for (const auto& [user, receipt] : {std::pair("ann", "1"), std::pair("bob", "2"), std::pair("ann", "1")})
        EXPECT_EQ(serve({"POST", "/orders", {{"Host", "shop"}, {"Idempotency-Key", "k"}}, "tea", "::1", user}).body,
                  receipt);
}

TEST_F(GuideService, adapts_a_route_with_a_transaction) {
    const nebis::test::TemporaryFolder folder;
    const nebis::sqlite::Database db(nebis::sqlite::Options{.path = folder.file("shop.db"), .create_schema = true});
    engine = nebis::Engine::make({.store = nebis::sqlite::store(db)}).value();
    const auto runner = nebis::sqlite::runner(db);
    using Transaction = sqlite3*;
    const auto request =
        nebis::http::request_from("POST", "/orders", 11, {{"Host", "shop"}, {"Idempotency-Key", "k"}}, "tea");
    // [atomic-route]
    const nebis::http::Route route(engine, {.operation = "createOrder", .key = nebis::header("Idempotency-Key")},
                                   runner);

    auto body = [&](const nebis::Request&, Transaction) { return nebis::http::Reply{201, std::to_string(++receipts)}; };
    auto serve = [&] {
        return route.answer(request, nebis::Atomic<Transaction, decltype(body)>{runner, body}).response;
    };
    // [/atomic-route]
    EXPECT_EQ(serve().body, "1");
    EXPECT_EQ(serve().body, "1");
}

TEST_F(GuideService, keeps_a_wrapped_function_in_a_class) {
    // [member]
    class Till {
    public:
        explicit Till(const nebis::Engine& engine)
            : pay_(engine.idempotent({.operation = "pay", .key = "#order"}, nebis::args("order"),
                                     [this](long) { return ++receipts_; })) {}
        long pay(long order) const { return pay_(order); }

    private:
        long receipts_ = 0;
        nebis::Idempotent<long(long)> pay_;
    };
    // [/member]
    Till till(engine);
    EXPECT_EQ(till.pay(7), till.pay(7));
}

TEST_F(GuideService, watches_the_abandoned_requests_of_a_route) {
    const nebis::Policy policy{.operation = "checkout", .key = nebis::header("Idempotency-Key"), .steps = {"charge"}};
    const auto place_order = [](const std::string& cart, nebis::Execution&) { return cart; };
    const auto callback = [](const nebis::AbandonedRequest&) { return nebis::AbandonedAction::resume; };
    auto resume = [&](const nebis::Request& request, nebis::Execution& execution) {
        return nebis::http::Reply{201, place_order(request.body, execution)};  // the route's handler calls it too
    };
    const auto watch = nebis::http::on_abandoned(engine, policy, resume, callback);
    EXPECT_THROW((void)nebis::http::on_abandoned(engine, policy, resume, callback), nebis::IdempotentException);
}

TEST_F(GuideService, survives_the_crash_test) {
    auto pay =
        engine.idempotent({.operation = "pay", .key = "#order"}, nebis::args("order"), [&](long) { ++receipts; });
    // [crash]
    auto send = [&](const std::string& key) { pay(std::stol(key)); };
    auto count = [&] { return receipts; };
    nebis::CrashTest(engine, send).effect("receipts", count).verify();
    // [/crash]
    EXPECT_GT(receipts, 0);
}

}  // namespace
