// SPDX-License-Identifier: Apache-2.0
#include "unit/runtime/logged_engine.hpp"

namespace nebis::testkit {
namespace {

using IdleSettingsTest = LoggedEngine;

TEST_F(IdleSettingsTest, are_named_only_in_an_operations_own_section) {
    {
        const Engine engine = engine_with(
            "wait-millis: 9s, operations: {pay: {wait-millis: 2s, effects: database, failure-expression: '#result'},"
            " ship: {duplicate-handler: wait, wait-millis: 2s}, bean: {effects: database}}");
        for (const char* name : {"pay", "ship", "order"}) ASSERT_TRUE(engine.operation({.operation = name}));
        ASSERT_TRUE(engine.operation({.operation = "bean", .has_spring_settings = true}));
    }
    using testing::HasSubstr;
    EXPECT_THAT(lines_with("has no effect"),
                testing::ElementsAre(HasSubstr("operations.pay.effects"), HasSubstr("pay.failure-expression"),
                                     HasSubstr("pay.wait-millis has no effect: it needs `duplicate-handler: wait`")));
}

}  // namespace
}  // namespace nebis::testkit
