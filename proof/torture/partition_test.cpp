// SPDX-License-Identifier: Apache-2.0
#include "order_services.hpp"
#include "support/eventually.hpp"

#include <fstream>
#include <functional>
#include <iterator>

// An owner that its database is out of reach for, while its bank, its clients and the Redis in front are not.
namespace {

using namespace nebis;
using namespace nebis::torture;
using namespace std::chrono_literals;
using nebis::test::eventually;
using proof::Said;

class CutOff : public OrderServices {
protected:
    CutOff() : OrderServices({.lease = 1s}, {.islands = true}) {}

    /// `one` is asked of an instance that is cut off once `at_it`. Meanwhile another is asked until it is done; then
    /// the first is back.
    proof::Call taken_over(Ask one, const std::function<bool()>& at_it) {
        proof::KeyHistory& history = histories[one.key];
        history.key = one.key;
        history.atomic = one.order;
        faults.push_back({now_micros(), now_micros() + std::chrono::microseconds(60s).count()});
        one.logical = logical_of(one.key);
        one.patience = 60s;
        start(0);
        start(1);
        proof::Call owner;
        std::jthread client([&] { owner = target.ask(one); });
        EXPECT_TRUE(eventually(at_it));
        engines.cut_off(0);
        Ask other = one;
        other.instance = 1;
        other.bank_mode.clear();
        other.packing = {};
        const auto until = std::chrono::steady_clock::now() + 60s;
        do {
            std::this_thread::sleep_for(20ms);
            history.calls.push_back(target.ask(other));
        } while (history.calls.back().said != Said::success && std::chrono::steady_clock::now() < until);
        EXPECT_EQ(history.calls.back().said, Said::success) << "while the owner is still cut off";
        engines.reconnect(0);
        client.join();
        history.calls.insert(history.calls.begin(), owner);
        EXPECT_TRUE(eventually([&] { return ask(history, 0) == Said::success; }, 5s)) << "the owner is back";
        evidence->complete(histories, remember);
        EXPECT_EQ(history.effects.size(), 1U);
        expect_clean();
        return owner;
    }
    /// A visible PROCESSING record is not enough: the reply to that commit may still be on its way to the owner.
    bool handler_started() const { return std::ifstream(services.papers().starts).peek() != EOF; }
    bool packs() const {
        std::ifstream log(folder / "instance0.log");
        return std::string(std::istreambuf_iterator<char>(log), {}).find("packing slowly") != std::string::npos;
    }
};

TEST_P(CutOff, faults_42_43_it_pays_once_and_whoever_takes_over_finds_that_payment) {
    // Paid when the database is out of reach, and before its lease is over.
    const auto owner =
        taken_over({.key = "payment", .order = false, .bank_mode = "late:600"}, [&] { return handler_started(); });
    EXPECT_EQ(owner.said, Said::success) << "it has paid, and says so";
}

TEST_P(CutOff, faults_42_43_its_order_is_undone_once_the_server_gives_it_up_and_placed_by_another) {
    // For as long as the server believes in the transaction, nobody takes over.
    const auto owner = taken_over({.key = "order", .packing = 9s}, [&] { return packs(); });
    EXPECT_FALSE(owner.said == Said::success && !owner.replayed) << "it has placed nothing";
    const auto& locked = histories["order"].locked;
    ASSERT_FALSE(locked.empty());
    EXPECT_GT(locked.front().until - locked.front().from, std::chrono::microseconds(1s).count()) << "than its lease";
}

INSTANTIATE_TEST_SUITE_P(On, CutOff, testing::Values("postgres", "mysql"), name_of);

}  // namespace
