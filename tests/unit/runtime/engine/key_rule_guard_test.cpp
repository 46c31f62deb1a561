// SPDX-License-Identifier: Apache-2.0
#include "unit/runtime/support.hpp"

#include <gtest/gtest.h>

namespace nebis {
namespace {

using namespace testkit;

TEST(KeyRuleGuard, S64_once_a_changed_rule_is_accepted_it_is_served_and_the_old_one_is_not) {
    const auto store = memory::store();
    ASSERT_TRUE(engine_on(store).operation(policy_of("a")));
    Policy changed = policy_of("a");
    changed.key = fields({"/amount"});
    const auto refused = engine_on(store).operation(changed);
    ASSERT_FALSE(refused);
    // What the hint says to write is what moves the fleet; another digest moves nothing.
    const std::string hint = refused.error().hint();
    const std::string line = hint.substr(hint.find("accept-key-rule"));
    const auto accepting = [](const std::string& what) {
        return "nebis: {idempotent: {operations: {a: {" + what + "}}}}";
    };
    EXPECT_FALSE(engine_on(store, accepting("accept-key-rule: 00000000000000ff")).operation(changed));
    EXPECT_TRUE(engine_on(store, accepting(line)).operation(changed)) << line;
    EXPECT_TRUE(engine_on(store).operation(changed));
    const auto old = engine_on(store).operation(policy_of("a"));
    ASSERT_FALSE(old);
    EXPECT_EQ(old.error().code(), "key-rule-changed");
}

}  // namespace
}  // namespace nebis
