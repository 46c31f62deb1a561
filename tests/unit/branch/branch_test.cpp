// SPDX-License-Identifier: Apache-2.0
#include "nebis/branch.hpp"

#include "nebis/memory.hpp"
#include "support/eventually.hpp"

#include <gmock/gmock.h>

#include <future>
#include <map>
#include <mutex>
#include <thread>

namespace nebis {
namespace {

using Kind = BranchAnswer::Kind;
using enum BranchPhase;
using testing::HasSubstr;

class Branches : public testing::Test {
protected:
    Engine engine(const std::string& settings = "") const {
        return Engine::make({.store = store,
                             .configuration = "nebis: {idempotent: {" + settings + "}}",
                             .log = [](const std::string&) {}})
            .value();
    }

    /// Each body appends its letter to the effects of its transaction.
    BranchDefinition definition(std::vector<std::string> business_key = {}) {
        const auto body = [this](char letter) {
            return [this, letter](const Request& request) {
                if (before_effect) before_effect(letter);
                const std::lock_guard lock(mutex);
                return effects[std::string(request.parameter("transaction"))] += letter;
            };
        };
        return {{.operation = "stock"}, std::move(business_key), body('T'), body('C'), body('X')};
    }

    Branch open(std::vector<std::string> business_key = {}) {
        return Branch::open(engine(), definition(std::move(business_key))).value();
    }

    std::shared_ptr<Store> store = memory::store();
    std::function<void(char letter)> before_effect;
    std::mutex mutex;
    std::map<std::string, std::string> effects;
};

/// The specification: applies a call to the effects so far, and returns whether it is done.
bool apply_to_model(BranchPhase phase, std::string& effects, bool& cancelled) {
    if (phase == cancel) {
        if (effects == "TC") return false;
        if (effects == "T") effects = "TX";
        return cancelled = true;
    }
    if (cancelled || (phase == confirm && effects.empty())) return false;
    if (phase == confirm || effects.empty()) effects = phase == confirm ? "TC" : "T";
    return true;
}

TEST_F(Branches, every_order_of_five_calls_on_two_instances_follows_the_rules) {
    const std::array instances{open(), open()};
    for (int order = 0; order < 3 * 3 * 3 * 3 * 3; ++order) {
        const std::string id = std::to_string(order);
        std::string expected;
        bool cancelled = false;
        for (std::size_t step = 0, rest = order; step < 5; ++step, rest /= 3) {
            const auto phase = static_cast<BranchPhase>(rest % 3);
            const Kind kind = apply_to_model(phase, expected, cancelled) ? Kind::done : Kind::refused;
            ASSERT_EQ(instances.at(step % 2).call({phase, id, "01"}).kind, kind) << id << " at " << step;
            ASSERT_EQ(effects[id], expected) << id << " at " << step;
        }
    }
}

TEST_F(Branches, racing_calls_never_both_confirm_and_cancel) {
    const std::array instances{open(), open()};
    for (int round = 0; round < 100; ++round) {
        const std::string id = std::to_string(round);
        std::vector<std::future<Kind>> calls;
        for (const Branch& instance : instances)
            for (const BranchPhase phase : {try_, confirm, cancel})
                calls.push_back(std::async(std::launch::async, [&instance, &id, phase] {
                    Kind kind = Kind::unavailable;
                    test::eventually([&] {
                        kind = instance.call({phase, id, "01"}).kind;
                        return kind == Kind::done || kind == Kind::refused;
                    });
                    return kind;
                }));
        std::vector<Kind> kinds;
        kinds.reserve(calls.size());
        for (auto& call : calls) kinds.push_back(call.get());
        ASSERT_THAT(effects[id], testing::AnyOf("", "TC", "TX"));
        EXPECT_EQ(kinds[1] == Kind::done || kinds[4] == Kind::done, effects[id] == "TC");
        EXPECT_EQ(kinds[2], effects[id] == "TC" ? Kind::refused : Kind::done);
        EXPECT_EQ(kinds[5], kinds[2]);
    }
}

TEST_F(Branches, a_call_while_the_try_runs_is_neither_success_nor_failure) {
    const Branch branch = open();
    const Branch other = open();
    before_effect = [&](char letter) {
        if (letter != 'T') return;
        std::thread([&] {
            for (const Branch* instance : {&branch, &other})
                for (const BranchPhase phase : {try_, confirm, cancel})
                    EXPECT_EQ(instance->call({phase, "g", "01"}).kind, Kind::in_progress);
        }).join();
    };
    EXPECT_EQ(branch.call({try_, "g", "01"}).text, "T");
    EXPECT_EQ(other.call({cancel, "g", "01"}).text, "TX");
}

TEST_F(Branches, a_refused_try_stays_refused_and_needs_no_cancel) {
    const Branch branch = open();
    before_effect = [](char) { throw Rejected("out of stock"); };
    EXPECT_EQ(branch.call({try_, "g", "01"}).code, "rejected");
    before_effect = nullptr;
    EXPECT_EQ(branch.call({try_, "g", "01"}).text, "out of stock");
    EXPECT_EQ(branch.call({confirm, "g", "01"}).code, "not-tried");
    EXPECT_EQ(branch.call({cancel, "g", "01"}).kind, Kind::done);
    EXPECT_EQ(effects["g"], "");
}

TEST_F(Branches, a_cancel_that_fails_is_repeated_and_already_excludes_the_confirm) {
    const Branch branch = open();
    ASSERT_EQ(branch.call({try_, "g", "01"}).kind, Kind::done);
    before_effect = [](char) { throw Rejected("not now"); };
    EXPECT_EQ(branch.call({cancel, "g", "01"}).kind, Kind::unavailable);
    before_effect = nullptr;
    EXPECT_EQ(branch.call({confirm, "g", "01"}).code, "cancelled");
    EXPECT_EQ(branch.call({try_, "g", "01"}).code, "cancelled");
    EXPECT_EQ(branch.call({cancel, "g", "01"}).text, "TX");
}

TEST_F(Branches, a_cancel_waits_for_a_try_with_an_unknown_outcome) {
    struct Resolver : OutcomeResolver {
        Resolution resolve(const Record&, Deadline) override { return {Resolution::Kind::happened, {}}; }
    };
    const Branch branch = open();
    before_effect = [](char) { throw std::runtime_error("a secret"); };
    EXPECT_THAT(branch.call({try_, "g", "01"}).text, testing::Not(HasSubstr("secret")));
    before_effect = nullptr;
    EXPECT_EQ(branch.call({cancel, "g", "01"}).kind, Kind::in_progress);

    BranchDefinition asking = definition();
    asking.policy.on_unknown = OnUnknown::ask;
    asking.policy.outcome_resolver = std::make_shared<Resolver>();
    const Branch resolving = Branch::open(engine(), asking).value();
    EXPECT_TRUE(test::eventually([&] { return resolving.call({cancel, "g", "01"}).kind == Kind::done; }));
    EXPECT_EQ(effects["g"], "X");
}

TEST_F(Branches, retries_with_new_branch_ids_share_their_business_key) {
    const Branch branch = open({"/order"});
    for (const BranchPhase phase : {try_, confirm})
        for (const std::string id : {"1", "2", "3"})
            EXPECT_EQ(branch.call({phase, "g", id, R"({"order": "茶/7", "sent": )" + id + "}"}).kind, Kind::done);
    EXPECT_EQ(effects["g"], "TC");
    EXPECT_EQ(branch.call({try_, "g", "4", R"({"order": 8})"}).text, "TCT");
    EXPECT_EQ(branch.call({try_, "other", "1", R"({"order": 8})"}).text, "T");
}

TEST_F(Branches, a_missing_business_key_never_hides_a_reservation) {
    const Branch branch = open({"/order"});
    EXPECT_THAT(branch.call({try_, "g", "1", "{}"}).text, HasSubstr("/order"));
    EXPECT_EQ(branch.call({cancel, "g", "1", "{}"}).kind, Kind::done);
    EXPECT_EQ(branch.call({try_, "g", "2", R"({"order": 7})"}).kind, Kind::done);
    EXPECT_EQ(branch.call({cancel, "g", "2", "{}"}).code, "invalid");
}

TEST_F(Branches, odd_ids_and_payloads_are_kept_apart_and_can_be_cancelled) {
    const Branch branch = open();
    EXPECT_EQ(branch.call({cancel, "a/b", "c"}).kind, Kind::done);
    EXPECT_EQ(branch.call({try_, "a", "b/c"}).kind, Kind::done);
    EXPECT_EQ(branch.call({try_, std::string(5000, '"'), "\n", "not JSON"}).kind, Kind::done);
    EXPECT_EQ(branch.call({try_, "", "1"}).code, "invalid");
    const std::string huge(std::size_t{2} << 20, ' ');
    EXPECT_EQ(branch.call({try_, "g", "1", huge}).code, "invalid");
    EXPECT_EQ(branch.call({cancel, "g", "1", huge}).kind, Kind::done);
}

TEST_F(Branches, the_order_holds_when_no_response_is_stored) {
    const Branch branch = Branch::open(engine("max-response-bytes: 0"), definition()).value();
    EXPECT_EQ(branch.call({cancel, "g", "1"}).kind, Kind::done);
    EXPECT_EQ(branch.call({try_, "g", "1"}).code, "cancelled");
    EXPECT_EQ(branch.call({confirm, "g", "1"}).code, "cancelled");
}

TEST_F(Branches, unsafe_settings_are_refused) {
    for (const char* settings :
         {"on-unknown: retry", "unknown-retention-hours: 1", "operations: {stock.try: {on-store-failure: allow}}",
          "operations: {stock.decision: {enforcement: observe}}"}) {
        const auto branch = Branch::open(engine(settings), definition());
        ASSERT_FALSE(branch) << settings;
        EXPECT_THAT(branch.error().text(), HasSubstr("is not safe for a branch"));
    }
    EXPECT_THAT(Branch::open(engine(), definition({"order"})).error().text(), HasSubstr("write /order"));
}

}  // namespace
}  // namespace nebis
