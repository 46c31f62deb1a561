// SPDX-License-Identifier: Apache-2.0
// A request that calls a step in its transaction is killed at every point, and retried.
#include "base/failpoint.hpp"
#include "order_shop.hpp"
#include "support/eventually.hpp"

#include <gmock/gmock.h>

#include <sys/wait.h>
#include <unistd.h>

#include <atomic>
#include <csignal>
#include <map>

namespace nebis::test {
namespace {

class StepsInTransactionKills : public OnSql {
protected:
    StepsInTransactionKills() { OrderShop::create_orders(database(), table_); }

    OrderShop::Options options(bool accepts_keys) const {
        return {.table = table_, .accepts_keys = accepts_keys, .lease = "5s"};
    }

    /// Runs in a child process, and kills it at the point with this number.
    void place_and_die(const std::string& order, int fatal, bool accepts_keys) {
        std::atomic<int> passed = 0;
        std::atomic<const char*> part = "the start";
        std::atomic<bool> is_armed = false;
        const auto reach = [&](std::string_view point) {
            if (!is_armed || ++passed != fatal) return;
            std::ofstream(folder_.file(order)) << part << ": " << point;
            (void)std::raise(SIGKILL);
        };
        base::set_failpoint_handler(reach);
        OrderShop shop(database(), provider_, options(accepts_keys));
        shop.before_charge = [&] { reach("before the effect"); };
        shop.after_charge = [&] { reach("after the effect"); };
        is_armed = true;
        shop.place(order, [&](void* transaction, Execution& execution) {
            shop.save(transaction, execution);
            reach("saved");
            part = "the call";
            const std::string payment = shop.charge(execution);
            part = "the end";
            reach("charged");
            return Response{201, {}, payment, false};
        });
        reach("answered");
        _exit(0);
    }

    /// Returns the point at which each order was killed.
    std::map<std::string, std::string> kill_at_every_point(bool accepts_keys) {
        std::map<std::string, std::string> points;
        for (int fatal = 1;; ++fatal) {
            const std::string order = "order" + std::to_string(fatal);
            const pid_t child = fork();
            if (child == 0) place_and_die(order, fatal, accepts_keys);
            int status = 0;
            EXPECT_EQ(waitpid(child, &status, 0), child);
            if (!WIFSIGNALED(status) || WTERMSIG(status) != SIGKILL) break;
            std::getline(std::ifstream(folder_.file(order)), points[order]);
        }
        EXPECT_THAT(points, testing::Contains(testing::Pair(testing::_, "the end: answered")));
        return points;
    }

    static std::string retry(const OrderShop& shop, const std::string& order) {
        std::string word;
        const auto has_ended = [&] {
            return (word = word_of(shop.place(order))) == "paid" || word == "outcome-unknown";
        };
        eventually(has_ended, std::chrono::seconds(60));
        return word;
    }

    const std::string table_ = RecordTable::fresh_name();
    TemporaryFolder folder_;
    Provider provider_;
};

TEST_P(StepsInTransactionKills, need_no_operator_if_the_provider_accepts_keys) {
    const auto points = kill_at_every_point(true);
    const OrderShop shop(database(), provider_, options(true));
    for (const auto& [order, point] : points) {
        EXPECT_EQ(retry(shop, order), "paid") << point;
        EXPECT_EQ(shop.state(order), "1 paid, 1 booked") << point;
    }
}

TEST_P(StepsInTransactionKills, need_one_only_inside_the_call_of_a_provider_without_keys) {
    const auto points = kill_at_every_point(false);
    const OrderShop shop(database(), provider_, options(false));
    for (const auto& [order, point] : points) {
        const std::string word = retry(shop, order);
        if (point.ends_with("the effect")) {
            EXPECT_EQ(word, "outcome-unknown") << point;
            EXPECT_THAT(shop.state(order), testing::EndsWith("0 booked")) << point;
        } else if (!point.starts_with("the call")) {
            EXPECT_EQ(word, "paid") << point;
        }
    }
    shop.settle_steps();
    for (const auto& [order, point] : points) {
        EXPECT_EQ(retry(shop, order), "paid") << point;
        EXPECT_EQ(shop.state(order), "1 paid, 1 booked") << point;
    }
}

NEBIS_ON_SQL(StepsInTransactionKills);

}  // namespace
}  // namespace nebis::test
