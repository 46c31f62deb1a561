// SPDX-License-Identifier: Apache-2.0
#include "launch.hpp"

#include <boost/json.hpp>
#include <gtest/gtest.h>

#include <chrono>
#include <string>
#include <thread>

/// The real service and the real pretend bank. The service waits 1.5 s for its bank; here the money moves later.
namespace shop {
namespace {

using namespace std::chrono_literals;
using Clock = std::chrono::steady_clock;

class Payments : public testing::Test {
protected:
    CallReply pay(const std::string& bank_mode = {}) const {
        Headers headers = {{"Idempotency-Key", "\"rent\""}, {"Content-Type", "application/json"}};
        if (!bank_mode.empty()) headers.emplace_back("X-Bank-Mode", bank_mode);
        const auto result =
            call(service.endpoint, "POST", "/payments", headers, R"({"amount":"900","to":"landlord"})", 20s);
        EXPECT_TRUE(result.reply) << result.why;
        return result.reply.value_or(CallReply{});
    }
    /// As a good client does: again while somebody is at it.
    CallReply retry() const {
        CallReply reply = pay();
        for (int i = 0; i < 400 && reply.status == 409; ++i, reply = pay()) std::this_thread::sleep_for(10ms);
        return reply;
    }
    /// As the bank itself tells them.
    std::size_t payments() const {
        const auto page = call(bank.endpoint, "GET", "/payments", {}, {}, 10s);
        return page.reply ? boost::json::parse(page.reply->body).as_array().size() : 999;
    }

    TemporaryFolder folder{"nebis-payments"};
    Running bank = launch({beside_me("nebis-flaky-bank"), "--port", "0"}, folder / "bank.log");
    Running service = launch({beside_me("nebis-order-service"), "--listen", "127.0.0.1:0", "--db", folder / "orders.db",
                              "--bank", "127.0.0.1:" + std::to_string(bank.endpoint.port), "--config",
                              std::string(NEBIS_SOURCE_DIR) + "/examples/order_service/order_service.yaml"},
                             folder / "service.log");
};

TEST_F(Payments, C27_paid_after_our_deadline_while_the_retry_already_asks_it_is_one_payment) {
    const auto start = Clock::now();
    const auto first = pay("late:2500");
    EXPECT_EQ(first.status, 503);
    EXPECT_NE(first.body.find("problem:unfinished"), std::string::npos) << first.body;
    // The bank has never heard of it yet. It is told to refuse that reference for ever, and only then it runs again.
    const auto again = retry();
    EXPECT_EQ(again.status, 201) << again.body;
    EXPECT_EQ(payments(), 1U);
    std::this_thread::sleep_until(start + 2'800ms);  // the first one has arrived
    EXPECT_EQ(payments(), 1U);
    const auto replay = pay();
    EXPECT_EQ(replay.header("Idempotency-Replayed"), "true");
    EXPECT_EQ(replay.body, again.body);
    EXPECT_EQ(payments(), 1U);
}

TEST_F(Payments, C27_paid_after_our_deadline_and_before_the_retry_it_is_found_and_not_made_again) {
    EXPECT_EQ(pay("late:1700").status, 503);
    for (int i = 0; i < 400 && payments() == 0; ++i) std::this_thread::sleep_for(25ms);
    ASSERT_EQ(payments(), 1U);
    EXPECT_EQ(retry().status, 201);
    EXPECT_EQ(payments(), 1U);
}

}  // namespace
}  // namespace shop
