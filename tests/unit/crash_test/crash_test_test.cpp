// SPDX-License-Identifier: Apache-2.0
#include "nebis/crash_test.hpp"

#include "nebis/fallible.hpp"
#include "nebis/http.hpp"
#include "nebis/http_route.hpp"
#include "nebis/later.hpp"
#include "nebis/nebis.hpp"
#include "nebis/sqlite.hpp"
#include "nebis/testing.hpp"
#include "support/eventually.hpp"
#include "support/http_client.hpp"
#include "support/sqlite_bench.hpp"

#include <gmock/gmock.h>

#include <future>
#include <mutex>
#include <set>

namespace nebis::test {
namespace {

using testing::Contains;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::Not;
using Verdict = CrashReport::Verdict;

std::vector<std::string> scenarios(const CrashReport& report, Verdict verdict) {
    std::vector<std::string> found;
    for (const CrashReport::Row& row : report.rows)
        if (row.verdict == verdict) found.push_back(row.scenario);
    return found;
}

class CrashTests : public SqliteTest {
protected:
    template <class Fn>
    auto protect(Fn fn, Policy policy = {}) const {
        policy.operation = "pay";
        policy.key = "#order";
        return engine_.idempotent(std::move(policy), args("order"), std::move(fn));
    }
    CrashTest of(CrashTest::Send request) {
        CrashTest test(engine_, std::move(request));
        test.effect("charges", [this] { return charges_.load(); });
        return test;
    }
    auto charge() {
        return [this](const std::string&) { ++charges_; };
    }
    static void insert(sqlite3* transaction, const std::string& order) {
        text_of(transaction, "INSERT INTO orders (id) VALUES ('" + order + "')");
    }
    std::string log() const {
        const std::lock_guard lock(mutex_);
        return log_;
    }

    mutable std::mutex mutex_;
    std::string log_;
    std::atomic<int> charges_{0};
    const std::shared_ptr<fakes::FaultPlan> faults_ = std::make_shared<fakes::FaultPlan>();
    const Engine engine_ =
        Engine::make({.store = std::make_shared<fakes::FaultyStore>(store_, faults_),
                      .options = {.sets = {"budget-millis=20s", "lock-expire-millis=60s"}, .use_environment = false},
                      .log =
                          [this](const std::string& line) {
                              const std::lock_guard lock(mutex_);
                              log_ += line;
                          }})
            .value();
};

TEST_F(CrashTests, a_charge_in_an_atomic_body_is_doubled) {
    const auto body = [this](const std::string& order, sqlite3* transaction) {
        insert(transaction, order);
        ++charges_;
    };
    CrashTest test = of(protect(sqlite::atomic(database_, body)));
    const CrashReport report = test.effect("rows", [this] { return orders(); }).run();
    EXPECT_THAT(scenarios(report, Verdict::doubled),
                ElementsAre("die before the commit of pay", "fail before the commit of pay"));
    EXPECT_THAT(report.text(), HasSubstr("charges=2 rows=1"));
    EXPECT_THAT(report.text(), HasSubstr("A rollback of pay does not undo 'charges'"));
    EXPECT_THROW(test.verify(), CrashTestFailure);
}

TEST_F(CrashTests, rows_in_an_atomic_body_need_no_operator) {
    for (const Claim claim : {Claim::before, Claim::inside}) {
        const auto pay = engine_.idempotent(
            {.operation = claim == Claim::inside ? "inside" : "before", .key = "#order", .claim = claim}, args("order"),
            sqlite::atomic(database_, [](const std::string& order, sqlite3* tx) { insert(tx, order); }));
        const CrashReport report = CrashTest(engine_, pay).effect("rows", [this] { return orders(); }).run();
        EXPECT_EQ(scenarios(report, Verdict::ok).size(), 6U) << report.text();
    }
}

TEST_F(CrashTests, an_outside_effect_waits_for_an_operator) {
    CrashTest test = of(protect(charge()));
    const CrashReport report = test.run();
    EXPECT_TRUE(report.passed) << report.text();
    EXPECT_THAT(scenarios(report, Verdict::needs_operator),
                ElementsAre("die at the start of pay", "die at the return of pay", "lose the result of pay"));
    EXPECT_THAT(report.notes, Contains(HasSubstr("Not tried")));
    EXPECT_FALSE(test.forbid_operator().run().passed);
}

TEST_F(CrashTests, a_retry_of_an_unknown_outcome_needs_the_providers_key) {
    std::set<std::string> keys;
    const auto pay = protect(
        [&](const std::string&, Execution& execution) {
            ++charges_;
            keys.emplace(execution.trace_id());
        },
        {.on_unknown = OnUnknown::retry});
    EXPECT_THAT(of(pay).run().text(), HasSubstr("outcome is unknown. Send execution.trace_id() to a provider"));
    CrashTest(engine_, pay).effect("charges", [&] { return keys.size(); }).forbid_operator().verify();
    CrashTest(engine_, pay).repeatable_effect("notices", [&] { return charges_.load(); }).verify();
}

TEST_F(CrashTests, an_effect_after_the_record_is_lost_unless_it_is_optional) {
    const auto pay = protect([](const std::string&) {}, {.on_unknown = OnUnknown::retry});
    const auto request = [&](const std::string& key) {
        if (const Answer answer = pay.call(key).answer; answer.outcome == Outcome::fresh && !answer.failure) ++charges_;
    };
    const CrashReport report = of(request).run();
    EXPECT_THAT(scenarios(report, Verdict::lost), ElementsAre("die after recording pay"));
    EXPECT_THAT(report.text(), HasSubstr("'charges' changes after the result is recorded"));
    CrashTest(engine_, request).optional_effect("mails", [&] { return charges_.load(); }).verify();
}

TEST_F(CrashTests, a_charge_in_the_handlers_own_transaction_is_doubled) {
    sqlite3* opened = nullptr;
    sqlite3_open(path().c_str(), &opened);
    const std::unique_ptr<sqlite3, decltype(&sqlite3_close)> connection(opened, sqlite3_close);
    sqlite3_busy_timeout(opened, 20'000);
    const auto pay = protect([&](const std::string& order, Execution& execution) {
        text_of(opened, "BEGIN IMMEDIATE");
        insert(opened, order);
        ++charges_;
        const auto finished = sqlite::finish_in(execution, opened, {200, {}, {}});
        text_of(opened, finished ? "COMMIT" : "ROLLBACK");
        if (!finished) throw NotExecuted(finished.error().text());
    });
    const CrashReport report = of(pay).run();
    EXPECT_THAT(scenarios(report, Verdict::doubled), ElementsAre("fail before the commit of pay"));
    EXPECT_THAT(report.text(), HasSubstr("A rollback of pay does not undo 'charges'"));
    CrashTest(engine_, pay).effect("rows", [this] { return orders(); }).verify();
}

TEST_F(CrashTests, it_removes_its_own_unknown_records_and_no_others) {
    const auto pay = protect([this](const std::string& order) {
        if (order == "real") throw OutcomeUnknown("no reply");
        ++charges_;
    });
    EXPECT_THROW(pay("real"), OutcomeUnknown);
    std::vector<std::string> keys;
    const CrashReport report = of(pay).given([&](const std::string& key) { keys.push_back(key); }).run();
    ASSERT_THAT(scenarios(report, Verdict::needs_operator), Not(IsEmpty()));
    for (const std::string& key : keys) {
        const auto record = engine_.inspect(pay.operation(), pay.request(key)).value();
        EXPECT_TRUE(!record || record->status == RecordStatus::success) << key;
    }
    EXPECT_EQ(engine_.inspect(pay.operation(), pay.request("real")).value()->status, RecordStatus::unknown);
}

TEST_F(CrashTests, a_set_in_memory_hides_a_double_charge_until_a_death_clears_it) {
    std::set<std::string> charged;
    CrashTest test = of(protect(sqlite::atomic(database_, [&](const std::string& order, sqlite3*) {
        if (charged.insert(order).second) ++charges_;
    })));
    const CrashReport blind = test.run();
    EXPECT_TRUE(blind.passed) << blind.text();
    EXPECT_THAT(blind.text(), HasSubstr("Your variables survive, unless on_death() resets them"));
    const CrashReport report = test.on_death([&] { charged.clear(); }).run();
    EXPECT_THAT(scenarios(report, Verdict::doubled), ElementsAre("die before the commit of pay"));
    EXPECT_THAT(report.text(), Not(HasSubstr("Your variables survive")));
}

TEST_F(CrashTests, an_effect_that_a_worker_has_yet_to_make_gets_a_note) {
    std::atomic<int> queued = 0;
    const auto pay = protect([&](const std::string&) { ++queued; });
    std::atomic<bool> is_in_call = false;
    const auto request = [&](const std::string& key) {
        is_in_call = true;
        (void)pay.call(key);
        is_in_call = false;
    };
    // The worker gets to the queue once the call has returned, or its thread has stopped.
    const auto sent = [&] { return is_in_call ? charges_.load() : charges_ += queued.exchange(0); };
    const auto report = CrashTest(engine_, request).effect("mails", sent).on_death([&] { is_in_call = false; }).run();
    EXPECT_TRUE(report.passed) << report.text();
    EXPECT_THAT(report.notes, Contains(testing::AllOf(HasSubstr("'mails' changes after"), HasSubstr("nebis::later"))));
    EXPECT_THAT(CrashTest(engine_, pay).effect("queued", [&] { return queued.load(); }).run().text(),
                Not(HasSubstr("nebis::later")));
}

TEST_F(CrashTests, a_mark_outside_the_transaction_is_named_as_the_cause_of_a_loss) {
    std::set<std::string> seen;
    const auto book = protect(sqlite::atomic(database_, [&](const std::string& order, sqlite3* transaction) {
        if (seen.insert(order).second) insert(transaction, order);
    }));
    const CrashReport report = CrashTest(engine_, book).effect("rows", [this] { return orders(); }).run();
    EXPECT_THAT(scenarios(report, Verdict::lost),
                ElementsAre("die before the commit of pay", "fail before the commit of pay"));
    EXPECT_THAT(report.text(), HasSubstr("something outside the transaction remembers the first attempt"));
    EXPECT_THAT(report.text(), Not(HasSubstr("undo all steps")));
}

TEST_F(CrashTests, a_resolver_may_refuse_only_what_did_not_happen) {
    struct Refuses : OutcomeResolver {
        Resolution resolve(const Record&, Deadline) override { return {Resolution::Kind::refused, {422, {}, "no"}}; }
    };
    const CrashReport report =
        of(protect(charge(), {.on_unknown = OnUnknown::ask, .outcome_resolver = std::make_shared<Refuses>()})).run();
    EXPECT_THAT(scenarios(report, Verdict::undone), ElementsAre("die at the start of pay"));
    EXPECT_THAT(scenarios(report, Verdict::stuck), ElementsAre("die at the return of pay", "lose the result of pay"));
    EXPECT_THAT(report.text(), HasSubstr("Every effect is done, but the client is told of a failure"));
}

TEST_F(CrashTests, a_result_that_the_retry_cannot_read_is_stuck) {
    struct Empty : OutcomeResolver {
        Resolution resolve(const Record&, Deadline) override { return {Resolution::Kind::happened, {}}; }
    };
    const auto pay = protect([this](const std::string&) { return ++charges_; },
                             {.on_unknown = OnUnknown::ask, .outcome_resolver = std::make_shared<Empty>()});
    EXPECT_THAT(scenarios(of(pay).run(), Verdict::stuck), Contains("die at the return of pay"));
}

TEST_F(CrashTests, a_check_that_refuses_the_retry_is_stuck) {
    const auto pay = protect(charge());
    std::set<std::string> paid;
    const CrashReport report = of([&](const std::string& key) {
                                   if (!paid.insert(key).second) throw std::runtime_error("already paid");
                                   pay(key);
                               }).run();
    EXPECT_THAT(scenarios(report, Verdict::stuck), ElementsAre("repeat"));
    EXPECT_THAT(report.text(), HasSubstr("Move that check into the handler. The error: already paid"));
}

TEST_F(CrashTests, an_operation_that_refuses_repeats_is_not_stuck) {
    of(protect(charge(), {.on_finished = OnFinished::refuse})).verify();
}

TEST_F(CrashTests, mistakes_in_the_key_are_found_without_a_crash) {
    const auto pay = protect(charge());
    int clock = 0;
    EXPECT_THAT(
        scenarios(of([&](const std::string& key) { pay(key + std::to_string(++clock)); }).run(), Verdict::doubled),
        ElementsAre("repeat"));
    EXPECT_THAT(scenarios(of([&](const std::string&) { pay("fixed"); }).run(), Verdict::lost),
                ElementsAre("another request"));
}

TEST_F(CrashTests, it_says_why_it_cannot_judge) {
    const auto error_of = [](const CrashTest& test) -> std::string {
        try {
            return test.run().text();
        } catch (const CrashTestFailure& failure) {
            return failure.what();
        }
    };
    const auto pay = protect([](const std::string&) {});
    EXPECT_THAT(error_of(CrashTest(engine_, pay)), HasSubstr("needs a counter"));
    EXPECT_THAT(error_of(of(pay)), HasSubstr("'charges' did not change in the clean run"));
    EXPECT_THAT(error_of(of([](const std::string&) { throw std::runtime_error("no route"); })),
                testing::AllOf(HasSubstr("no protected handler"), HasSubstr("no route")));
    EXPECT_THAT(error_of(of(pay).effect("rows", []() -> int { throw std::runtime_error("no table"); })),
                HasSubstr("cannot read 'rows': no table"));
}

TEST_F(CrashTests, a_refused_request_leaves_its_counter_unchanged) {
    const auto body = [](const std::string& order, sqlite3* transaction) {
        insert(transaction, order);
        throw Rejected("declined");
    };
    const CrashReport report =
        CrashTest(engine_, protect(sqlite::atomic(database_, body))).unchanged("rows", [&] { return orders(); }).run();
    EXPECT_TRUE(report.passed) << report.text();
    EXPECT_THAT(scenarios(report, Verdict::ok), Contains("die before the commit of pay"));
}

TEST_F(CrashTests, a_call_inside_a_handler_is_interrupted_too) {
    const auto inner = protect(charge());
    const auto outer = engine_.idempotent({.operation = "order", .key = "#order", .on_unknown = OnUnknown::retry},
                                          args("order"), [&](const std::string& order) { inner(order); });
    const CrashReport report = of(outer).run();
    EXPECT_TRUE(report.passed) << report.text();
    EXPECT_THAT(scenarios(report, Verdict::needs_operator), Contains("die at the return of pay"));
    EXPECT_THAT(scenarios(report, Verdict::ok), Contains("die after recording pay"));
}

TEST_F(CrashTests, a_function_with_a_callback_is_interrupted_without_a_thread) {
    const auto pool = thread_pool();
    const auto pay = protect(
        later([&](const std::string&, const Done<int>& done) { pool->post([this, done] { done(++charges_); }); }),
        {.on_unknown = OnUnknown::retry});
    const auto request = [&](const std::string& key) {
        const auto answered = std::make_shared<std::promise<void>>();
        const auto future = answered->get_future();
        pay.async(
            *pool, [answered](const Called<int>&) { answered->set_value(); }, key);
        future.wait();
    };
    EXPECT_THAT(scenarios(of(request).run(), Verdict::doubled),
                ElementsAre("die at the return of pay", "lose the result of pay"));
    EXPECT_TRUE(engine_.drain(std::chrono::seconds(20)));
}

TEST_F(CrashTests, a_route_is_interrupted_behind_its_server) {
    http::Server web(engine_, {.listen = "127.0.0.1:0"});
    web.post("/orders", {.operation = "pay", .key = header("Idempotency-Key")},
             sqlite::atomic(database_, [this](const Request&, sqlite3*) {
                 return http::Reply{201, std::to_string(++charges_)};
             }));
    require(web.start());
    const auto request = [&](const std::string& key) {
        HttpClient("127.0.0.1", web.port(), std::chrono::minutes(2)).post("/orders", "tea", {{"Idempotency-Key", key}});
    };
    EXPECT_THAT(scenarios(of(request).run(), Verdict::doubled),
                ElementsAre("die before the commit of pay", "fail before the commit of pay"));
}

TEST_F(CrashTests, a_route_without_its_runner_logs_the_remedy) {
    const http::Route route(engine_, {.operation = "pay", .key = header("Idempotency-Key")});
    const auto request = http::request_from("POST", "/orders", 11, {{"Host", "shop"}, {"Idempotency-Key", "k"}}, "tea");
    const auto body = sqlite::atomic(database_, [](const Request&, sqlite3*) { return http::Reply{201, "made"}; });
    EXPECT_EQ(route.answer(request, body).response.status, 500);
    EXPECT_TRUE(
        eventually([&] { return log().find("pass the handler's runner to http::Route") != std::string::npos; }));
}

TEST_F(CrashTests, a_faulty_store_fails_the_claim_of_an_atomic_body) {
    const auto pay =
        protect(sqlite::atomic(database_, [](const std::string& order, sqlite3* tx) { insert(tx, order); }));
    pay("1");
    faults_->add({.call = fakes::StoreCall::begin, .for_ever = true, .error = ErrorKind::misconfigured});
    EXPECT_THROW(pay("2"), IdempotentException);
    EXPECT_EQ(orders(), 1);
}

class CrashTestsWithSteps : public CrashTests {
protected:
    template <class Fn>
    auto step(const char* name, Fn fn, Policy policy = {}) const {
        policy.operation = name;
        return engine_.step(policy_, std::move(policy), std::move(fn));
    }
    template <class Fn>
    CrashTest checkout(Fn handler) {
        return of(engine_.idempotent(policy_, args("order"), std::move(handler)));
    }

    const Policy policy_{.operation = "checkout", .key = "#order", .steps = {"charge", "ship", "refund"}};
};

TEST_F(CrashTestsWithSteps, a_charge_between_two_steps_is_doubled) {
    const auto first = step("charge", [] {});
    const auto second = step("ship", [] {});
    const CrashReport report = checkout([&](const std::string&, Execution& request) {
                                   first(request);
                                   ++charges_;
                                   second(request);
                               }).run();
    EXPECT_THAT(scenarios(report, Verdict::doubled), Contains("die before checkout.ship"));
    EXPECT_THAT(report.text(), HasSubstr("'charges' changes outside the steps of its request"));
}

TEST_F(CrashTestsWithSteps, a_request_that_is_stopped_for_good_is_stuck) {
    const auto pay = step("charge", charge());
    const auto ship = step("ship", [] {});
    int clock = 0;
    const CrashReport report = checkout([&](const std::string&, Execution& request) {
                                   pay(request, std::to_string(++clock));
                                   ship(request);
                               }).run();
    EXPECT_THAT(scenarios(report, Verdict::stuck), Contains("die before checkout.ship"));
    EXPECT_THAT(report.text(), HasSubstr("The request is stopped, because"));
}

TEST_F(CrashTestsWithSteps, a_new_id_for_a_step_gets_its_remedy) {
    const auto pay = step("charge", charge());
    int ids = 0;
    const CrashReport report =
        checkout([&](const std::string&, Execution& request) { pay(request, std::to_string(++ids)); }).run();
    EXPECT_THAT(scenarios(report, Verdict::stuck), Contains("die after recording checkout.charge"));
    EXPECT_THAT(report.text(), HasSubstr("Make that value in a lookup step"));
}

TEST_F(CrashTestsWithSteps, a_charge_in_a_lookup_is_doubled) {
    const auto pay = step("charge", charge(), {.step_kind = StepKind::lookup});
    const auto handler = [&](const std::string& order, Execution& request) { pay(request, order); };
    EXPECT_THAT(checkout(handler).run().text(), HasSubstr("DOUBLED: checkout.charge is a lookup"));
}

TEST_F(CrashTestsWithSteps, a_refund_outside_a_step_is_repeated) {
    const auto pay = step("charge", charge());
    const auto ship = step("ship", [] {}, {.on_unknown = OnUnknown::retry});
    const CrashReport report = checkout([&](const std::string& order, Execution& request) {
                                   pay(request, order);
                                   try {
                                       ship(request);
                                   } catch (const NotExecuted&) {
                                       charges_ -= 2;
                                       throw;
                                   }
                               }).run();
    EXPECT_THAT(report.text(), HasSubstr("'charges' is undone more often than it is done"));
}

TEST_F(CrashTestsWithSteps, undo_steps_are_interrupted_after_a_failure) {
    const auto pay = step("charge", charge());
    const auto ship = step("ship", [] {});
    const auto refund = step("refund", [&] { --charges_; }, {.undoes = {"charge"}});
    const CrashReport report = checkout([&](const std::string& order, Execution& request) {
                                   pay(request, order);
                                   try {
                                       ship(request);
                                   } catch (const NotExecuted&) {
                                       refund(request);
                                       throw;
                                   }
                               }).run();
    EXPECT_TRUE(report.passed) << report.text();
    EXPECT_THAT(scenarios(report, Verdict::undone),
                Contains("fail at the start of checkout.ship, then die after recording checkout.refund"));
}

TEST_F(CrashTestsWithSteps, no_catch_block_runs_before_a_death_is_judged) {
    const auto pay = step("charge", charge());
    const auto ship = step("ship", [] {}, {.on_unknown = OnUnknown::retry});
    const CrashReport report = checkout([&](const std::string& order, Execution& request) {
                                   pay(request, order);
                                   try {
                                       ship(request);
                                   } catch (...) {
                                       --charges_;
                                       throw;
                                   }
                               }).run();
    EXPECT_THAT(scenarios(report, Verdict::lost),
                ElementsAre("fail at the start of checkout.ship", "lose the result of checkout.ship"));
}

TEST_F(CrashTestsWithSteps, parallel_steps_stop_with_their_request) {
    const auto pay = step("charge", charge(), {.step_kind = StepKind::independent});
    const CrashReport report = checkout([&](const std::string& order, Execution& request) {
                                   auto other = std::async(std::launch::async, [&] { pay.of(request, "b")(order); });
                                   pay.of(request, "a")(order);
                                   other.get();
                               }).run();
    EXPECT_TRUE(report.passed) << report.text();
    EXPECT_THAT(scenarios(report, Verdict::needs_operator), Contains("die at the return of checkout.charge #2"));
}

TEST_F(CrashTestsWithSteps, a_parallel_step_that_begins_after_the_death_does_not_block_the_retry) {
    const auto pay = step("charge", charge(), {.step_kind = StepKind::independent});
    const auto handler = [&](const std::string& order, Execution& request) {
        std::atomic<bool> has_ended = false;
        auto other = std::async(std::launch::async, [&] {
            eventually([&] { return has_ended || !request.holds_lease(); });
            pay.of(request, "b")(order);
        });
        try {
            pay.of(request, "a")(order);
        } catch (...) {
            has_ended = true;
            throw;
        }
        has_ended = true;
        other.get();
    };
    const CrashReport report = checkout(handler).run();
    EXPECT_TRUE(report.passed) << report.text();
}

TEST_F(CrashTestsWithSteps, the_middle_of_a_loop_is_named_as_not_tried) {
    const auto pay = step("charge", charge());
    const CrashReport report = checkout([&](const std::string& order, Execution& request) {
                                   for (const char* item : {"a", "b", "c", "d"}) pay.of(request, item)(order);
                               }).run();
    EXPECT_THAT(scenarios(report, Verdict::ok), Contains("die before checkout.charge #4"));
    EXPECT_THAT(scenarios(report, Verdict::ok), Not(Contains("die before checkout.charge #3")));
    EXPECT_THAT(report.notes, Contains(HasSubstr("between its second and its last")));
}

TEST_F(CrashTests, a_lock_around_the_request_is_reported) {
    std::mutex shop;
    const auto pay = protect(charge());
    const auto request = [&](const std::string& key) {
        const std::lock_guard lock(shop);
        pay(key);
    };
    const CrashReport report = of(request).timeout(std::chrono::seconds(10)).run();
    EXPECT_FALSE(report.passed);
    EXPECT_EQ(scenarios(report, Verdict::locked).size(), 3U) << report.text();
    EXPECT_THAT(scenarios(report, Verdict::doubled), IsEmpty());
}

}  // namespace
}  // namespace nebis::test
