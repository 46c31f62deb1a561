// SPDX-License-Identifier: Apache-2.0
#include "nebis/configuration.hpp"

#include "nebis/local.hpp"
#include "nebis/memory.hpp"
#include "support/old_record.hpp"
#include "support/temporary_folder.hpp"

#include <gmock/gmock.h>

#include <fstream>

namespace nebis {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::Not;

class Configured : public ::testing::Test {
protected:
    Configured() {
        using Kind = DriverKey::Kind;
        memory::add_to(drivers_);
        local::add_to(drivers_);
        drivers_.adapter_keys["mail"] = {
            {"timeout-millis", Kind::integer, "500", 1, 60'000, {}, ""},
            {"token", Kind::secret, "", 0, 0, {}, ""},
            {"boxes.<name>", Kind::operation, "", 0, 0, {}, ""},
            {"boxes.<name>.size", Kind::bytes, "1024", 1, 1 << 30, {}, ""},
            {"boxes.<name>.folders", Kind::list, "in, out", 0, 4, {}, ""},
        };
    }

    Result<Configuration> load(const std::string& keys, std::vector<std::string> sets = {}) {
        std::ofstream(folder_.file("nebis.yaml")) << "nebis.idempotent:\n  datasources.primary.driver: memory\n"
                                                  << keys;
        return Configuration::load(folder_.file("nebis.yaml"), drivers_,
                                   {.sets = std::move(sets), .use_environment = false});
    }

    static Request order(std::string binding = {}, std::string body = "{}") {
        return {.method = "POST",
                .path = "/",
                .content_type = "application/json",
                .body = std::move(body),
                .headers = {{"Idempotency-Key", "key-1"}},
                .binding = std::move(binding)};
    }

    Drivers drivers_;
    test::TemporaryFolder folder_;
    const std::vector<Policy> policies_{{.operation = "a", .key = header("Idempotency-Key")},
                                        {.operation = "b", .key = header("Idempotency-Key")}};
    int runs_ = 0;
    const Handler handler_{[this](const Request&, Execution&) { return Response{201, {}, std::to_string(++runs_)}; }};
};

TEST_F(Configured, an_adapter_reads_its_keys_with_units_names_and_defaults) {
    const auto settings = load("  mail:\n    timeout-millis: 2s\n    boxes:\n      a: {size: 1MiB, folders: spam}\n",
                               {"mail.boxes.b.c.folders=x,y"})
                              .value();
    EXPECT_EQ(settings.text("mail.timeout-millis"), "2000");
    EXPECT_THAT(settings.names("mail.boxes"), ElementsAre("a", "b.c"));
    EXPECT_EQ(settings.text("mail.boxes.a.size"), "1048576");
    EXPECT_EQ(settings.text("mail.boxes.b.c.size"), "1024");
    EXPECT_THAT(settings.list("mail.boxes.a.folders"), ElementsAre("spam"));
    EXPECT_THAT(settings.list("mail.boxes.b.c.folders"), ElementsAre("x", "y"));
    EXPECT_THAT(settings.list("mail.boxes.none.folders"), ElementsAre("in", "out"));
    EXPECT_TRUE(settings.has_section("mail"));
    EXPECT_FALSE(load("").value().has_section("mail"));
}

TEST_F(Configured, an_adapters_keys_are_checked_like_the_others) {
    EXPECT_THAT(load("  mail:\n    timeout-milis: 5\n").error().text(), HasSubstr("did you mean 'timeout-millis'"));
    EXPECT_THAT(load("  mail:\n    timeout-millis: 2h\n").error().text(),
                HasSubstr("nebis.yaml:4:21: mail.timeout-millis"));
    EXPECT_THAT(load("", {"mail.timeout-milis=5"}).error().text(), HasSubstr("did you mean 'mail.timeout-millis'"));
    drivers_.adapter_keys.clear();
    EXPECT_THAT(load("  mail:\n    timeout-millis: 5\n").error().text(), HasSubstr("unknown key 'mail'"));
}

TEST_F(Configured, an_operations_keys_may_stand_in_an_adapters_section) {
    const auto settings = load("  mail.boxes.a:\n    lock-renew: {enabled: false}\n").value();
    EXPECT_THAT(settings.names("mail.boxes"), ElementsAre("a"));
    EXPECT_EQ(settings.operation_text(policies_[0], "lock-renew.enabled").value(), "false");
    EXPECT_EQ(settings.operation_text(policies_[1], "lock-renew.enabled").value(), "true");
    EXPECT_THAT(load("  mail.boxes.a.wait-millis: 5\n  operations.a.wait-millis: 6\n").error().text(),
                HasSubstr("set twice"));
}

TEST_F(Configured, the_shown_settings_hide_secrets) {
    const std::string secret = "not-for-anyone-0123456789-0123456789";
    const auto text = load("  mail.token: " + secret + "\n  token.keys.k.secret: " + secret + "\n").value().yaml();
    EXPECT_THAT(text, Not(HasSubstr(secret)));
    EXPECT_THAT(text, HasSubstr("mail.token: \"********\""));
    EXPECT_THAT(text, HasSubstr("mail.timeout-millis: 500\n"));
    EXPECT_THAT(text, HasSubstr("lock-expire-millis: 10000\n"));
}

TEST_F(Configured, only_instance_settings_need_a_restart) {
    const auto running = load("  mail.token: one\n").value();
    EXPECT_THAT(load("  mail.token: two\n  wait-millis: 9\n  batch-max: 64\n").value().needs_restart(running),
                IsEmpty());
    EXPECT_THAT(load("  batch-max: 8\n").value().needs_restart(running), ElementsAre("batch-max"));
}

TEST_F(Configured, check_finds_a_mistyped_key_expression_without_a_store) {
    const auto checked = load("  operations.a.key-expression: '#reqest.id'\n").value().check(policies_[0], drivers_);
    ASSERT_FALSE(checked);
    EXPECT_THAT(checked.error().text(), HasSubstr("did you mean #request"));
}

TEST_F(Configured, a_reload_changes_operations_and_keeps_their_records) {
    const auto first = load("").value();
    const auto engine = Engine::open(first, drivers_).value();
    const auto before = engine.reload(first, policies_).value();
    EXPECT_EQ(engine.run(before[0], order(), handler_).outcome, Outcome::fresh);
    const auto after = engine.reload(load("  operations.a.duplicate-handler: wait\n").value(), policies_).value();
    EXPECT_EQ(before[0].on_duplicate(), OnDuplicate::refuse);
    EXPECT_EQ(after[0].on_duplicate(), OnDuplicate::wait);
    EXPECT_EQ(after[1].state(), before[1].state());
    EXPECT_EQ(engine.run(after[0], order(), handler_).outcome, Outcome::replayed);
    EXPECT_EQ(engine.run(before[0], order(), handler_).outcome, Outcome::replayed);
}

TEST_F(Configured, a_reload_that_changes_a_key_rule_replaces_nothing) {
    const auto first = load("").value();
    const auto engine = Engine::open(first, drivers_).value();
    const auto before = engine.reload(first, policies_).value();
    auto changed = policies_;
    changed[1].caller_rule = "jwt";
    const auto refused = engine.reload(load("  operations.a.duplicate-handler: wait\n").value(), changed);
    ASSERT_FALSE(refused);
    EXPECT_EQ(refused.error().code(), "key-rule-changed");
    EXPECT_EQ(engine.operation(policies_[0]).value().state(), before[0].state());
}

TEST_F(Configured, a_binding_is_part_of_the_hash_and_not_of_the_key) {
    const std::string alice(32, 'a'), bob(32, 'b');
    const auto of_scheme_2 = test::recorded_hash(2, "3db2db3197386d4a1b4a7a35ac8123be61616161616161616161616161616161");
    for (const bool has_old_record : {false, true}) {
        const auto store = memory::store();
        const auto engine = Engine::make({.store = store, .options = {.sets = {}, .use_environment = false}}).value();
        const auto operation = engine.operation(policies_[0]).value();
        EXPECT_EQ(engine.trace_id(operation, order(alice)).value(), engine.trace_id(operation, order(bob)).value());
        if (has_old_record)
            test::insert(*store, {.trace_id = "||a|key-1",
                                  .operation = "a",
                                  .request_hash = of_scheme_2,
                                  .response = Response{201, {}, "1"}});
        else
            EXPECT_EQ(engine.run(operation, order(alice), handler_).outcome, Outcome::fresh);
        for (int repeat = 0; repeat < 3; ++repeat) {  // the later ones meet the cached hash
            EXPECT_EQ(engine.run(operation, order(alice), handler_).outcome, Outcome::replayed);
            EXPECT_EQ(engine.run(operation, order(bob), handler_).outcome, Outcome::mismatch);
            EXPECT_EQ(engine.run(operation, order(), handler_).outcome, Outcome::mismatch);
            EXPECT_EQ(engine.run(operation, order(alice, "[1]"), handler_).outcome, Outcome::mismatch);
        }
    }
}

}  // namespace
}  // namespace nebis
