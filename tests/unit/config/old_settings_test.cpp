// SPDX-License-Identifier: Apache-2.0
// Settings with which a configuration of release 0.8.0 chose the rules of an earlier release.
#include "loading.hpp"

#include <gmock/gmock.h>

namespace nebis::config {
namespace {

using testing::AllOf;
using testing::HasSubstr;

auto names_the_upgrade_at(const std::string& place) {
    return AllOf(HasSubstr(place), HasSubstr("docs/operate/upgrade.md"));
}

LoadOptions with_variable(const std::string& name, const std::string& value) {
    return {.environment = {{"NEBIS__IDEMPOTENT__" + name, value}}};
}

TEST(DefaultsSetting, may_be_left_out) { EXPECT_TRUE(resolve(loaded(""), {.operation = "pay"})); }

TEST(DefaultsSetting, accepts_every_spelling_of_0_7) {
    for (const std::string text :
         {"\"0.7\"", "'0.7'", "0.7", "0.70", "0.7.0", "0.7.12", "v0.7", "V0.7.0", "${V:0.7}"}) {
        EXPECT_TRUE(load_keys("defaults: " + text)) << text;
        EXPECT_TRUE(resolve(loaded("operations.pay.defaults: " + text), {.operation = "pay"})) << text;
    }
}

TEST(DefaultsSetting, accepts_0_7_in_every_place) {
    for (const char* file : {R"({"nebis": {"idempotent": {"defaults": 0.7}}})", "nebis: {defaults: 0.7}",
                             "nebis.defaults: 0.7", "forgeadmin.idempotent.defaults: 0.7"})
        EXPECT_TRUE(load_text(file, "nebis.yaml", {})) << file;
    for (const char* text : {"0.7", "\"0.7\"", "0.7 "})
        EXPECT_TRUE(load_keys("", with_variable("DEFAULTS", text))) << text;
    EXPECT_TRUE(load_keys("", {.sets = {"defaults=0.7", "operations.pay.defaults=0.7"}}));
    EXPECT_TRUE(resolve(loaded(""), {.operation = "pay", .defaults = DefaultsVersion::v0_7}));
}

TEST(DefaultsSetting, refuses_a_lower_value_in_every_spelling) {
    for (const std::string text : {"0.2", "0.3", "0.4", "0.5", "0.6", "\"0.6\"", "0.60", "0.6.1", "v0.6", "${V:0.6}"})
        EXPECT_THAT(refusal("defaults: " + text), names_the_upgrade_at("nebis.yaml:3:15: defaults")) << text;
}

TEST(DefaultsSetting, refuses_a_lower_value_in_every_place) {
    EXPECT_THAT(refusal("defaults: 0.7\noperations: {pay: {defaults: 0.6}}"),
                names_the_upgrade_at("nebis.yaml:4:34: operations.pay.defaults"));
    EXPECT_THAT(refusal("defaults: 0.7", with_variable("DEFAULTS", "0.6")),
                names_the_upgrade_at("NEBIS__IDEMPOTENT__DEFAULTS"));
    EXPECT_THAT(refusal("", {.sets = {"defaults=0.6"}}), names_the_upgrade_at("--set defaults"));
}

TEST(DefaultsSetting, refuses_any_other_value) {
    for (const std::string text : {"0.8", "0.1", "7", "0.70.0", "0.7.x", "0.7.", "0,7", "latest", "true"})
        EXPECT_THAT(refusal("defaults: " + text), HasSubstr("nebis.yaml:3:15: defaults: '" + text + "'"));
    EXPECT_THAT(refusal("operations: {pay: {defaults: 0.8}}"), HasSubstr("operations.pay.defaults: '0.8'"));
}

TEST(HashSchemeSetting, accepts_4_and_refuses_a_lower_value) {
    EXPECT_TRUE(load_keys("request-hash-scheme: 4"));
    for (const std::string scheme : {"1", "2", "3"}) {
        EXPECT_THAT(refusal("request-hash-scheme: " + scheme),
                    names_the_upgrade_at("nebis.yaml:3:26: request-hash-scheme"));
        EXPECT_THAT(refusal("", with_variable("REQUEST_HASH_SCHEME", scheme)),
                    names_the_upgrade_at("NEBIS__IDEMPOTENT__REQUEST_HASH_SCHEME"));
    }
}

}  // namespace
}  // namespace nebis::config
