// SPDX-License-Identifier: Apache-2.0
// Requests with steps: what a retry runs after each kind of interruption, and what is refused.
#include "nebis/sqlite.hpp"
#include "nebis/testing.hpp"
#include "runtime/attempt/execution_state.hpp"
#include "support/eventually.hpp"
#include "support/temporary_folder.hpp"
#include "unit/runtime/faulty_store.hpp"
#include "unit/runtime/support.hpp"

#include <gmock/gmock.h>

#include <sqlite3.h>

#include <functional>
#include <map>
#include <mutex>

namespace nebis::testkit {
namespace {

using fakes::StepFault;
using testing::ElementsAre;
using testing::HasSubstr;
using namespace std::chrono_literals;

class FoundCharges final : public OutcomeResolver {
public:
    Resolution resolve(const Record&, Deadline) override { return {}; }
    Resolution resolve_for(const Record& record, const Request&, std::string_view key, Deadline) override {
        EXPECT_EQ(record.provider_key, key);
        return {Resolution::Kind::happened, {200, {}, Codec<std::string>::encode("found " + std::string(key))}};
    }
};

class Steps : public testing::Test {
protected:
    using Body = std::function<std::string(const Execution&)>;
    using Effect = std::function<std::string(Execution&)>;

    /// One version of the service's code.
    struct Shop {
        Engine engine;
        Policy policy;
        std::map<std::string, Step<std::string()>> steps = {};

        std::string call(const std::string& name, const Execution& parent, std::string item = {}) const {
            return steps.at(name).of(parent, std::move(item))();
        }
        Answer run(const Body& body, const Request& request = request_with("k")) const {
            return engine.run(engine.operation(policy).value(), request,
                              Handler([&](const Request&, Execution& parent) {
                                  return Response{200, {}, body(parent)};
                              }));
        }
        Answer run_all() const {
            return run([this](const Execution& parent) {
                std::string text;
                for (const std::string& name : policy.steps) text += call(name, parent) + ";";
                return text;
            });
        }
        Record record() const {
            return engine.inspect(engine.operation(policy).value(), request_with("k")).value().value();
        }
    };

    Shop shop(std::vector<std::string> names = {"reserve", "charge", "points"}, const Policy& of_steps = {},
              const std::string& settings = {}) {
        Shop made{engine_on(store_, "nebis: {idempotent: {local-cache-millis: 0, " + settings + "}}", {}, false),
                  policy_of("checkout")};
        made.policy.steps = std::move(names);
        for (const std::string& name : made.policy.steps) {
            Policy policy = of_steps;
            policy.operation = name;
            made.steps.emplace(name, made.engine.step(made.policy, policy, Effect([this, name](Execution& execution) {
                                                          if (before_effect_) before_effect_(name);
                                                          const std::lock_guard lock(mutex_);
                                                          effects_.push_back(name);
                                                          keys_.push_back(execution.key());
                                                          EXPECT_EQ(execution.provider_key(), execution.key());
                                                          return name;
                                                      })));
        }
        return made;
    }

    static void interrupt(const Shop& shop, const std::string& step, StepFault fault) {
        fakes::fail_step(shop.engine, "checkout." + step, fault).value();
        ASSERT_TRUE(shop.run_all().failure);
    }

    static std::string error_of(const std::function<void()>& action) {
        try {
            action();
        } catch (const std::exception& failure) {
            return failure.what();
        }
        return "no error";
    }
    static std::string failure_of(const Answer& answer) {
        return error_of([&] { throw_for(answer); });
    }

    fakes::VirtualClock clock_;
    std::shared_ptr<Store> store_ = memory::store({.clock = clock_});
    std::function<void(const std::string&)> before_effect_;
    std::mutex mutex_;
    std::vector<std::string> effects_, keys_;
};

TEST_F(Steps, a_retry_continues_after_an_interruption_before_or_after_any_step) {
    for (const char* step : {"reserve", "charge", "points"})
        for (const StepFault fault : {StepFault::before, StepFault::after}) {
            store_ = memory::store();
            effects_.clear();
            interrupt(shop(), step, fault);
            EXPECT_EQ(shop().run_all().response.body, "reserve;charge;points;") << step;
            EXPECT_EQ(shop().run_all().outcome, Outcome::replayed);
            EXPECT_THAT(effects_, ElementsAre("reserve", "charge", "points"));
        }
}

TEST_F(Steps, an_unknown_step_is_held_and_nothing_after_it_runs) {
    const Shop held = shop();
    interrupt(held, "charge", StepFault::in);
    const Answer retry = held.run_all();
    EXPECT_THROW(throw_for(retry), OutcomeUnknown);
    EXPECT_EQ(retry.error.value().code(), "outcome-unknown");
    EXPECT_THAT(effects_, ElementsAre("reserve", "charge"));
    EXPECT_THAT(held.engine.metrics(), HasSubstr("nebis_resumes_total{operation=\"checkout\"} 1"));
    EXPECT_THAT(held.engine.metrics(), HasSubstr("nebis_takeovers_total{operation=\"checkout\"} 0"));
}

TEST_F(Steps, a_resolver_gets_the_key_that_the_step_has_offered) {
    const Shop asking =
        shop({"charge"}, {.on_unknown = OnUnknown::ask, .outcome_resolver = std::make_shared<FoundCharges>()});
    interrupt(asking, "charge", StepFault::in);
    EXPECT_EQ(asking.run_all().response.body, "found " + keys_.at(0) + ";");
    EXPECT_EQ(effects_.size(), 1U);
}

TEST_F(Steps, a_step_has_the_same_key_in_every_attempt_and_no_other_step_has_it) {
    const Shop repeating = shop({"reserve", "charge"}, {.on_unknown = OnUnknown::retry});
    interrupt(repeating, "charge", StepFault::in);
    repeating.run_all();
    ASSERT_THAT(effects_, ElementsAre("reserve", "charge", "charge"));
    EXPECT_EQ(keys_[1], keys_[2]);
    EXPECT_NE(keys_[0], keys_[1]);
    repeating.run([&](const Execution& parent) { return repeating.call("charge", parent); }, request_with("other"));
    EXPECT_NE(keys_.at(3), keys_[1]);
}

TEST_F(Steps, a_request_is_free_only_while_no_step_has_had_an_effect) {
    const Shop service = shop();
    std::string failing = "reserve";
    before_effect_ = [&](const std::string& name) {
        if (name == failing) throw NotExecuted("busy");
    };
    EXPECT_FALSE(service.run_all().error);
    EXPECT_EQ(service.record().status, RecordStatus::fail);
    failing = "charge";
    EXPECT_EQ(service.run_all().error.value().code(), "unfinished");
    service.run([](const Execution&) -> std::string { throw NotExecuted("before any step"); });
    EXPECT_EQ(service.record().status, RecordStatus::unknown);
    failing.clear();
    service.run_all();
    EXPECT_THAT(effects_, ElementsAre("reserve", "charge", "points"));
}

TEST_F(Steps, a_final_refusal_of_a_step_ends_its_request) {
    const Shop service =
        shop({"reserve", "charge"}, {.final_exceptions = std::vector<std::string>{"std::domain_error"}});
    before_effect_ = [](const std::string& name) {
        if (name == "charge") throw std::domain_error("no cover");
    };
    EXPECT_TRUE(service.run_all().rejected);
    const Answer replay = service.run_all();
    EXPECT_EQ(replay.outcome, Outcome::replayed);
    EXPECT_EQ(replay.response.body, "no cover");
}

TEST_F(Steps, a_broad_list_of_final_exceptions_does_not_end_a_request_whose_step_is_blocked) {
    const auto scripted = std::make_shared<FaultyStore>(store_);
    store_ = scripted;
    const Shop service = shop({"reserve", "charge"}, {}, "final-exceptions: [std::runtime_error]");
    before_effect_ = [&](const std::string& name) {
        if (name == "reserve") scripted->next("begin", Fault::damage);
    };
    EXPECT_FALSE(service.run_all().rejected);
    EXPECT_TRUE(test::eventually([&] { return service.run_all().response.body == "reserve;charge;"; }));
    EXPECT_THAT(effects_, ElementsAre("reserve", "charge"));
}

TEST_F(Steps, a_failed_step_can_be_called_again_with_or_without_an_item) {
    const Shop service = shop({"ship"});
    for (const std::string item : {"", "a"}) {
        const Body ship_twice = [&](const Execution& parent) {
            before_effect_ = [](const std::string&) { throw NotExecuted("busy"); };
            EXPECT_EQ(error_of([&] { service.call("ship", parent, item); }), "busy");
            before_effect_ = nullptr;
            return service.call("ship", parent, item);
        };
        EXPECT_EQ(service.run(ship_twice, request_with("k" + item)).response.body, "ship");
    }
    EXPECT_THAT(effects_, ElementsAre("ship", "ship"));
}

TEST_F(Steps, each_item_of_an_independent_step_runs_once_in_any_order) {
    const Shop service = shop({"ship"}, {.step_kind = StepKind::independent});
    const auto ship = [&](const std::vector<std::string>& items) {
        return service.run([&](const Execution& parent) -> std::string {
            for (const std::string& item : items) service.call("ship", parent, item);
            throw std::runtime_error("stopped");
        });
    };
    ship({"a", "b"});
    ship({"c", "b", "a"});
    EXPECT_EQ(effects_.size(), 3U);
    EXPECT_THAT(failure_of(ship({"a", "a"})), HasSubstr("called twice for one item"));
    const std::string long_item(300, 'x');
    for (int attempt = 0; attempt < 2; ++attempt) ship({"a", "b", "c", long_item + "1", long_item + "2"});
    EXPECT_EQ(effects_.size(), 5U);
}

TEST_F(Steps, a_request_resumes_after_the_retention_of_its_finished_steps) {
    const Shop service = shop();
    interrupt(service, "charge", StepFault::after);
    clock_.advance(23h);
    interrupt(service, "points", StepFault::before);
    clock_.advance(25h);
    EXPECT_EQ(service.run_all().response.body, "reserve;charge;points;");
    EXPECT_THAT(effects_, ElementsAre("reserve", "charge", "points"));
}

TEST_F(Steps, changed_code_resumes_only_if_it_calls_the_finished_steps_first) {
    interrupt(shop(), "charge", StepFault::after);
    EXPECT_EQ(shop({"reserve", "pay", "points"}).run_all().error.value().code(), "stopped");
    EXPECT_EQ(shop({}).run_all().outcome, Outcome::unavailable) << "code without steps";
    EXPECT_EQ(shop({"charge", "mail", "reserve", "points"}).run_all().error.value().code(), "stopped");
    EXPECT_EQ(shop({"charge", "reserve", "mail", "points"}).run_all().response.body, "charge;reserve;mail;points;");
    EXPECT_THAT(effects_, ElementsAre("reserve", "charge", "mail", "points"));
}

TEST_F(Steps, a_record_of_code_without_steps_is_held) {
    shop({}).run([](const Execution&) -> std::string { throw OutcomeUnknown("no reply"); });
    EXPECT_EQ(shop().run_all().outcome, Outcome::outcome_unknown);
    EXPECT_THAT(effects_, ElementsAre());
}

TEST_F(Steps, code_without_steps_never_takes_an_unfinished_request_over) {
    const Shop older = shop({}, {}, "on-unknown: retry"), newer = shop();
    older.run([](const Execution&) -> std::string { throw NotExecuted("closed"); });
    interrupt(newer, "charge", StepFault::after);
    EXPECT_EQ(newer.record().request_hash.scheme, 67) << "release 0.3.0 refuses any scheme above 4";
    EXPECT_EQ(older.run_all().outcome, Outcome::unavailable);
    EXPECT_EQ(newer.run_all().outcome, Outcome::fresh);
    EXPECT_EQ(older.run_all().outcome, Outcome::replayed);
    EXPECT_THAT(effects_, ElementsAre("reserve", "charge", "points"));
}

TEST_F(Steps, code_without_steps_runs_a_request_that_had_no_effect) {
    const Shop older = shop({}), newer = shop();
    interrupt(newer, "reserve", StepFault::before);
    EXPECT_EQ(older.run_all().outcome, Outcome::fresh);
    EXPECT_EQ(older.record().request_hash.scheme, 3);
    EXPECT_EQ(newer.run_all().outcome, Outcome::replayed);
    EXPECT_THAT(effects_, ElementsAre());
}

TEST_F(Steps, a_purged_request_runs_all_steps_again_but_is_never_settled_as_not_executed) {
    const Shop service = shop({"reserve", "charge"});
    interrupt(service, "charge", StepFault::before);
    const Operation checkout = service.engine.operation(service.policy).value();
    EXPECT_THAT(service.engine.settle(checkout, request_with("k"), {Resolution::Kind::did_not_happen, {}}, "checked")
                    .error()
                    .text(),
                HasSubstr("the finished ones would run again"));
    ASSERT_TRUE(service.engine.purge(checkout, request_with("k"), "a test").value());
    service.run_all();
    EXPECT_THAT(effects_, ElementsAre("reserve", "reserve", "charge"));
}

TEST_F(Steps, a_purge_during_a_resume_also_runs_all_steps_again) {
    const Shop admin = shop({"reserve", "charge"});
    interrupt(admin, "charge", StepFault::before);
    const auto scripted = std::make_shared<FaultyStore>(store_);
    store_ = scripted;
    std::atomic<int> begins{0};
    const Shop service = shop({"reserve", "charge"});
    scripted->script([&](const std::string& call) {
        if (call == "begin" && ++begins == 2)
            (void)admin.engine.purge(admin.engine.operation(admin.policy).value(), request_with("k"), "a test");
        return Fault::none;
    });
    EXPECT_EQ(service.run_all().outcome, Outcome::unavailable);
    EXPECT_TRUE(test::eventually([&] { return service.run_all().outcome == Outcome::fresh; }));
    EXPECT_THAT(effects_, ElementsAre("reserve", "reserve", "charge"));
}

TEST_F(Steps, an_owner_whose_lease_has_ended_starts_no_step) {
    const Shop service = shop({"charge"});
    const Answer late = service.run([&](const Execution& parent) {
        parent.state()->lose();
        return service.call("charge", parent);
    });
    EXPECT_THAT(failure_of(late), HasSubstr("the step did not start"));
    EXPECT_THAT(effects_, ElementsAre());
    EXPECT_EQ(service.run_all().response.body, "charge;");
}

TEST_F(Steps, misuse_is_an_error_before_any_effect) {
    const Shop service = shop({"charge"});
    std::optional<Execution> ended;
    const Answer twice = service.run([&](const Execution& parent) {
        ended = parent;
        return service.call("charge", parent) + service.call("charge", parent);
    });
    EXPECT_THAT(failure_of(twice), HasSubstr("the step 'checkout.charge' was called twice in one request"));
    EXPECT_THAT(failure_of(twice), HasSubstr("without an item"));
    EXPECT_THAT(error_of([&] { service.call("charge", *ended, "late"); }), HasSubstr("after its request had ended"));
    const Operation charge = service.steps.at("charge").operation();
    EXPECT_THAT(failure_of(service.engine.run(charge, request_with("k"), Counting().handler())),
                HasSubstr("outside its request"));
    Shop other = service;
    other.policy = policy_of("refund");
    EXPECT_THAT(failure_of(other.run([&](const Execution& parent) { return service.call("charge", parent); })),
                HasSubstr("outside its request"));
    EXPECT_EQ(effects_.size(), 1U);
}

TEST_F(Steps, contradictory_policies_are_refused_at_registration) {
    const Engine engine = memory_engine();
    const auto error = [&](Policy parent, const Policy& step) {
        parent.operation = "checkout";
        if (parent.steps.empty()) parent.steps = {"charge"};
        return error_of([&] { engine.step(parent, step, [] {}); });
    };
    EXPECT_THAT(error({}, {.operation = "refund"}), HasSubstr("not among the steps"));
    EXPECT_THAT(error({.steps = {"a.b"}}, {.operation = "a.b"}), HasSubstr("not a valid name"));
    EXPECT_THAT(error({.steps = {"a", "a"}}, {.operation = "a"}), HasSubstr("listed twice"));
    EXPECT_THAT(error({.mode = Mode::atomic}, {.operation = "charge"}), HasSubstr("has the mode execute"));
    EXPECT_THAT(error({.on_unknown = OnUnknown::retry}, {.operation = "charge"}), HasSubstr("resumes by itself"));
    EXPECT_THAT(error({}, {.operation = "charge", .retention = 1h}), HasSubstr("as long as its request"));
    EXPECT_THAT(error({}, {.operation = "charge", .key = header("Key")}), HasSubstr("the key of its request"));
}

TEST_F(Steps, general_settings_and_limits_do_not_break_a_step) {
    const Shop service =
        shop({"reserve", "charge"}, {},
             "on-finished: refuse, duplicate-handler: return, limits: {attempts-max: 1}, quota: {new-keys: 1}");
    interrupt(service, "charge", StepFault::before);
    const Answer drained = service.run([&](const Execution& parent) {
        service.engine.drain(0ms);
        const std::string first = service.call("reserve", parent);
        return first + service.call("charge", parent);
    });
    EXPECT_EQ(drained.response.body, "reservecharge");
}

TEST_F(Steps, the_steps_of_an_unprotected_request_run_each_time_with_new_keys) {
    const Shop service = shop({"charge"}, {}, "enforcement: observe");
    service.run_all();
    service.run_all();
    ASSERT_EQ(effects_.size(), 2U);
    EXPECT_NE(keys_[0], keys_[1]);
}

TEST_F(Steps, concurrent_retries_resume_once) {
    const Shop first = shop(), second = shop();
    interrupt(first, "charge", StepFault::before);
    std::vector<std::jthread> retries;
    retries.reserve(8);
    for (int i = 0; i < 8; ++i)
        retries.emplace_back([&service = i % 2 == 0 ? first : second] {
            const Outcome outcome = service.run_all().outcome;
            EXPECT_NE(outcome, Outcome::outcome_unknown);
        });
    retries.clear();
    EXPECT_THAT(effects_, ElementsAre("reserve", "charge", "points"));
}

TEST_F(Steps, a_step_in_a_transaction_runs_exactly_once) {
    const test::TemporaryFolder folder;
    const sqlite::Options options{.path = folder.file("shop.db"), .create_schema = true};
    const sqlite::Database database(options);
    store_ = sqlite::store(options);
    const Shop service = shop({});
    Shop with_steps{service.engine, policy_of("checkout")};
    with_steps.policy.steps = {"reserve"};
    const auto reserve =
        service.engine.step(with_steps.policy, {.operation = "reserve"}, sqlite::atomic(database, [](sqlite3* tx) {
                                sqlite3_exec(tx, "CREATE TABLE IF NOT EXISTS stock (n); INSERT INTO stock VALUES (1)",
                                             nullptr, nullptr, nullptr);
                                return std::to_string(sqlite3_last_insert_rowid(tx));
                            }));
    for (const StepFault fault : {StepFault::in, StepFault::after}) {
        fakes::fail_step(service.engine, "checkout.reserve", fault).value();
        EXPECT_TRUE(with_steps.run(reserve).failure);
    }
    EXPECT_EQ(with_steps.run(reserve).response.body, "1");
}

}  // namespace
}  // namespace nebis::testkit
