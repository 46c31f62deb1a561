// SPDX-License-Identifier: Apache-2.0
// Settings that once chose the rules of an earlier release. To ignore one would change those rules in silence.
#include "loading.hpp"

#include <gmock/gmock.h>

namespace nebis::config {
namespace {

auto is_unknown(const std::string& key) { return testing::ContainsRegex("unknown .*" + key); }

TEST(RemovedSettings, are_unknown_keys_in_every_source) {
    for (const std::string setting : {"defaults: 0.7", "request-hash-scheme: 4"}) {
        const std::string key = setting.substr(0, setting.find(':'));
        EXPECT_THAT(refusal(setting), is_unknown(key));
        EXPECT_THAT(refusal("operations: {pay: {" + setting + "}}"), is_unknown(key));
        EXPECT_THAT(refusal("", {.sets = {key + "=4"}}), testing::HasSubstr(key + ": no setting has this name"));
    }
    for (const std::string name : {"NEBIS__IDEMPOTENT__DEFAULTS", "NEBIS__IDEMPOTENT__REQUEST_HASH_SCHEME"})
        EXPECT_THAT(refusal("", {.environment = {{name, "4"}}}), testing::HasSubstr(name));
}

TEST(RemovedSettings, the_short_form_is_an_unknown_key) {
    for (const char* file : {"nebis: {defaults: 0.7}", "nebis.defaults: 0.7"})
        EXPECT_THAT(refusal_of(load_text(file, "nebis.yaml", {})), is_unknown("defaults")) << file;
}

}  // namespace
}  // namespace nebis::config
