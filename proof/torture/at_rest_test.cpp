// SPDX-License-Identifier: Apache-2.0
#include "at_rest.hpp"

#include "order_services.hpp"
#include "support/eventually.hpp"
#include "support/tcp_client.hpp"

#include <gmock/gmock.h>

#include <fstream>

// What a run as a whole leaves behind: healthy services are acquitted, and each thing that is wrong is found.
namespace nebis::torture {
namespace {

using namespace std::chrono_literals;
using testing::ElementsAre;
using testing::IsEmpty;

class AtRest : public OrderServices {
protected:
    AtRest() {
        start(0);
        start(1);
        for (const char* const key : {"order", "payment"}) {
            histories[key].key = key;
            histories[key].atomic = key == std::string("order");
            EXPECT_EQ(ask(histories[key], 0), proof::Said::success);
        }
    }

    std::vector<int> wrong(std::chrono::milliseconds patience = 0ms) {
        std::vector<int> invariants;
        const proof::Remains remains = look_at_rest(target, engines, *evidence, patience);
        for (const auto& one : remains.violations()) invariants.push_back(one.invariant);
        return invariants;
    }
};

TEST_P(AtRest, I15_counters_and_gauges_say_what_was_counted_outside) {
    EXPECT_THAT(wrong(20s), IsEmpty());
    HttpTarget nobody_counts;
    nobody_counts.moved(0, target.asked(0).at);
    Ask one;
    one.key = "stray";
    one.logical = proof::logical_id(1);
    EXPECT_EQ(nobody_counts.ask(one).said, proof::Said::success);
    EXPECT_THAT(wrong(500ms), ElementsAre(15));
}

TEST_P(AtRest, I15_a_checkout_that_is_refused_after_its_deposit_is_counted) {
    Ask checkout{.key = "checkout", .order = false, .logical = proof::logical_id(2), .patience = 30s, .steps = true};
    const auto ends_as = [&](proof::Said said) {
        return test::eventually([&] { return target.ask(checkout).said == said; }, 30s);
    };
    start(0, "before", "in-handler:1");  // between the two steps
    ASSERT_TRUE(ends_as(proof::Said::lost));
    start(0);
    checkout.bank_mode = "refuse";
    ASSERT_TRUE(ends_as(proof::Said::rejected));
    EXPECT_EQ(evidence->count(RecordStatus::unknown), 1) << "the entry for the deposit";
    EXPECT_THAT(wrong(20s), IsEmpty());
}

TEST_P(AtRest, I16_connections_and_locks_that_stay_are_found) {
    EXPECT_THAT(wrong(20s), IsEmpty());
    const std::uint16_t redis = engines.ports().front();
    shop::redis_says(redis, "SET stray lock");
    EXPECT_THAT(wrong(500ms), ElementsAre(16));
    shop::redis_says(redis, "DEL stray");
    EXPECT_THAT(wrong(20s), IsEmpty());
    const test::TcpClient stays(target.asked(1).at.port);
    EXPECT_THAT(wrong(500ms), ElementsAre(16));
}

TEST_P(AtRest, I14_secrets_are_found_in_what_services_wrote) {
    services.end();
    Secrets& secrets = target.secrets();
    secrets.search_logs(folder.path());
    EXPECT_THAT(secrets.found(), IsEmpty());
    std::ofstream(folder / "instance1.log", std::ios::app) << "well\nthe key '" << secrets.key("o-1") << "' is odd\n";
    std::ofstream(folder / "bank.log", std::ios::app) << "Bearer " << secrets.in_header;
    secrets.search_logs(folder.path());
    EXPECT_THAT(secrets.found(), ElementsAre("the header's secret in bank.log", "the key's secret in instance1.log"));
}

INSTANTIATE_TEST_SUITE_P(On, AtRest, testing::Values("sqlite"), name_of);

}  // namespace
}  // namespace nebis::torture
