// SPDX-License-Identifier: Apache-2.0
#include "nebis/redis.hpp"
#include "nebis/redis_store.hpp"
#include "support/crowd.hpp"
#include "support/redis_users.hpp"
#include "support/sql_server.hpp"

#include <gtest/gtest.h>

#include <chrono>
#include <string>
#include <thread>

// Wall clocks of servers that are wrong, jump, or pass a moment at which programs have failed before. Two instances,
// Redis in front, PostgreSQL or MariaDB behind.
namespace {

using namespace nebis;
using namespace nebis::test;
using std::chrono::milliseconds;
using std::chrono::seconds;

class Clocks : public testing::TestWithParam<const char*> {
protected:
    void join(Crowd& crowd, const std::string& table, milliseconds takes) const {
        for (int instance = 0; instance < 2; ++instance) {
            redis::Options front;
            front.addresses = {redis.address()};
            front.credentials = redis_lock_user();
            crowd.join(database->store(database->server().address(), table), redis::gate(front).value(), {},
                       [&crowd, takes](const std::string& name, std::size_t key) {
                           return Handler([&crowd, takes, name, key](const Request&, Execution& execution) {
                               std::this_thread::sleep_for(takes);
                               return crowd.witness().effect(name, key, execution);
                           });
                       });
        }
    }
    /// Of both servers.
    void set_clocks(const std::string& shown) {
        database->server().clock(shown);
        redis.clock(shown);
    }
    /// They will pass that second of Unix time in a moment.
    void set_clocks_before(std::int64_t second) {
        const auto here = std::chrono::duration_cast<seconds>(std::chrono::system_clock::now().time_since_epoch());
        const std::int64_t ahead = second - 1 - here.count();
        set_clocks((ahead < 0 ? "" : "+") + std::to_string(ahead));
    }

    std::unique_ptr<SqlServer> database = SqlServer::start(GetParam(), /*clocks=*/true);
    Server redis{"redis", /*quick=*/true, /*clocks=*/true};
};

TEST_P(Clocks, fault_45_a_server_s_clock_that_is_an_hour_off_and_back_ends_leases_early_or_late_and_doubles_nothing) {
    Crowd crowd(600);
    join(crowd, "jumping", milliseconds(20));
    int jumps = 0;
    crowd.run([&] {
        for (; crowd.busy(); ++jumps) {
            Server& one = jumps % 4 < 2 ? database->server() : redis;
            one.clock(jumps % 2 == 1 ? "+0" : jumps % 8 < 4 ? "+3600" : "-3600");
            std::this_thread::sleep_for(milliseconds(60));
        }
    });
    EXPECT_GT(jumps, 8);
    crowd.expect_one_effect_and_its_answer_for_each_client();
}

TEST_P(Clocks, C46_fault_46_summer_time_a_leap_second_and_2038_change_nothing) {
    // The changes of New York in 2026 and 2027, where the server lives; and the end of 32 bits.
    const auto session = database->session();
    const bool postgres = std::string(GetParam()) == "postgres";
    if (postgres) session->run("ALTER ROLE app SET TimeZone = 'America/New_York'");
    constexpr std::int64_t to_winter = 1'793'512'800, to_summer = 1'805'007'600, end_of_32_bits = 2'147'483'648;
    int number = 0;
    for (const std::int64_t moment : {to_winter, to_summer, end_of_32_bits}) {
        // MariaDB before 11.5 ends by itself when it is 2038.
        if (moment == end_of_32_bits && !postgres) continue;
        set_clocks_before(moment);
        if (!postgres)
            session->run("SET GLOBAL time_zone = '" + std::string(moment == to_winter ? "-04:00'" : "-05:00'"));
        Crowd crowd(300);
        join(crowd, "moment_" + std::to_string(++number), milliseconds(60));
        crowd.run([&] {
            std::this_thread::sleep_for(milliseconds(1'100));
            if (!postgres)
                session->run("SET GLOBAL time_zone = '" + std::string(moment == to_winter ? "-05:00'" : "-04:00'"));
            // A leap second, as many systems have it: the last one comes twice.
            set_clocks_before(moment);
        });
        crowd.expect_one_effect_and_its_answer_for_each_client();
        for (std::size_t key = 0; key < 300; key += 10)
            EXPECT_EQ(crowd.ask(key % 2, key).outcome, Outcome::replayed) << key << " after " << moment;
    }
}

TEST_P(Clocks, a_server_whose_clock_was_never_set_is_refused_at_the_start) {
    redis::StoreOptions alone{.require_durable_commits = false};
    alone.servers.addresses = {redis.address()};
    alone.servers.credentials = redis_store_user();
    const std::shared_ptr<Store> stores[] = {database->store(database->server().address(), "idempotent_record"),
                                             redis::store(alone).value()};
    const auto verified = [](Store& store) { return store.verify(std::chrono::steady_clock::now() + seconds(20)); };
    set_clocks("-" + std::to_string(20 * 365 * 86'400));
    for (const auto& store : stores) {
        const auto refused = verified(*store);
        ASSERT_FALSE(refused) << store->name();
        EXPECT_EQ(refused.error().kind(), ErrorKind::misconfigured);
        EXPECT_EQ(refused.error().code(), std::string(store->name()) + "-clock") << refused.error().text();
        EXPECT_EQ(refused.error().hint(), "correct the clock and enable NTP");
    }
    set_clocks("+0");
    for (const auto& store : stores) EXPECT_TRUE(verified(*store)) << store->name();
}

INSTANTIATE_TEST_SUITE_P(On, Clocks, testing::Values("postgres", "mariadb"),
                         [](const auto& about) { return about.param; });

}  // namespace
