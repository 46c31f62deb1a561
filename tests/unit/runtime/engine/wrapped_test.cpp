// SPDX-License-Identifier: Apache-2.0
#include "unit/runtime/support.hpp"

#include <gmock/gmock.h>

#include <atomic>
#include <functional>
#include <future>
#include <optional>
#include <stdexcept>
#include <string>
#include <thread>
#include <type_traits>

/// What `Engine::idempotent` takes, and what it refuses while it wraps.
namespace nebis {
namespace {

using namespace testkit;
using testing::AllOf;
using testing::HasSubstr;

int runs = 0;
std::string charge(long order) { return "charged " + std::to_string(order) + " in run " + std::to_string(++runs); }
std::string charge_surely(long order) noexcept { return charge(order); }

/// Called twice with the same argument, it runs once; and it still is what it was.
template <class Fn>
void runs_once(const std::string& operation, Fn fn) {
    Engine engine = memory_engine();
    const auto wrapped = engine.idempotent({.operation = operation, .key = "#order"}, args("order"), fn);
    static_assert(std::is_same_v<decltype(wrapped(7L)), std::string>);
    runs = 0;
    EXPECT_EQ(wrapped(7), "charged 7 in run 1") << operation;
    EXPECT_EQ(wrapped(7), "charged 7 in run 1") << operation;
    EXPECT_EQ(runs, 1) << operation;
}

TEST(Wrapped, S8_every_kind_of_callable_keeps_its_signature) {
    struct Till {
        std::string operator()(long order) { return charge(order); }
    };
    runs_once("function pointer", &charge);
    runs_once("noexcept function pointer", &charge_surely);
    runs_once("std function", std::function<std::string(long)>(charge));
    runs_once("noexcept lambda", [](long order) noexcept { return charge(order); });
    runs_once("mutable lambda", [count = 0](long order) mutable { return charge(order + count++); });
    runs_once("object", Till{});
    runs_once("with a parameter to move from", [](long&& order) { return charge(order); });
    runs_once("with its execution", [](long order, Execution& execution) {
        EXPECT_EQ(execution.key(), "7");
        EXPECT_GT(execution.fencing_token(), 1U);
        return charge(order);
    });
    runs_once("std function with its execution",
              std::function<std::string(long, Execution&)>([](long order, Execution&) { return charge(order); }));
}

TEST(Wrapped, S8_a_function_without_a_result_is_done_once_in_every_shape) {
    Engine engine = memory_engine();
    std::atomic<int> sent{0};
    const auto send = engine.idempotent({.operation = "send", .key = "#to"}, args("to"),
                                        [&](const std::string& to, Execution& execution) {
                                            if (to == "nobody") throw Rejected("no such address");
                                            EXPECT_EQ(execution.attempt(), 1U);
                                            ++sent;
                                        });
    static_assert(std::is_void_v<decltype(send("a"))>);
    send("a");
    send("a");
    EXPECT_TRUE(send.call("a").done);
    EXPECT_THROW(send("nobody"), Rejected);
    std::promise<bool> later;
    send.async(
        inline_executor(), [&](Called<void> called) { later.set_value(called.done); }, "a");
    EXPECT_TRUE(later.get_future().get());
    const auto many = send.batch({{"a"}, {"b"}, {"nobody"}, {"b"}});
    EXPECT_TRUE(many[0].done && many[1].done && !many[2].done && many[3].done);
    EXPECT_EQ(sent.load(), 2);
}

/// What is said while a function of these arguments is wrapped.
template <class... Names>
std::string refusal(const Engine& engine, const Policy& policy, Names... names) {
    try {
        (void)engine.idempotent(policy, args(names...), [](long, long) { return 1; });
    } catch (const IdempotentException& refused) {
        EXPECT_EQ(refused.error().kind(), ErrorKind::misconfigured);
        return refused.what();
    }
    return "taken";
}

TEST(Wrapped, S3_an_unknown_argument_in_the_key_is_told_when_it_is_wrapped) {
    Engine engine =
        memory_engine("nebis:\n  idempotent:\n    operations:\n      refund:\n        key-expression: \"#ordre\"\n");
    EXPECT_THAT(refusal(engine, {.operation = "pay", .key = "#ordr + #tenant"}, "order", "cents"),
                AllOf(HasSubstr("operation 'pay': "), HasSubstr("names #ordr,"), HasSubstr("did you mean #order?"),
                      HasSubstr("available names: #order, #cents, #principal, #tenant")));
    // The fleet has not been told of the wrong rule, so the right one is taken.
    EXPECT_EQ(refusal(engine, {.operation = "pay", .key = "#order + #tenant"}, "order", "cents"), "taken");
    EXPECT_THAT(refusal(engine, {.operation = "pay", .key = "#order + #tenant"}, "id", "cents"), HasSubstr("#order"))
        << "another function under the same name";
    EXPECT_THAT(refusal(engine, {.operation = "refund", .key = "#order"}, "order", "cents"),
                AllOf(HasSubstr("configuration:5:25: "), HasSubstr("#ordre")));
    EXPECT_THAT(refusal(engine, {.operation = "x", .key = by_priority("#body.id")}, "order", "cents"),
                HasSubstr("#body"));
}

TEST(Wrapped, a_function_must_name_its_key) {
    const Engine engine = memory_engine("nebis: {idempotent: {operations: {pay: {key-expression: '#user'}}}}");
    EXPECT_THAT(refusal(engine, {.operation = "topUp"}, "user", "cents"),
                AllOf(HasSubstr("names no key"), HasSubstr("nebis::all_parameters()")));
    EXPECT_EQ(refusal(engine, {.operation = "topUp", .key = "#user"}, "user", "cents"), "taken");
    EXPECT_EQ(refusal(engine, {.operation = "pay"}, "user", "cents"), "taken");
}

TEST(Wrapped, all_parameters_shares_its_records_with_a_function_that_named_no_key) {
    const auto store = memory::store();
    const Engine old = engine_on(store);
    const Operation keyless = old.operation({.operation = "topUp"}).value();
    const Handler old_body([](const Request&, Execution&) { return Response{200, {}, Codec<long>::encode(1), false}; });
    const auto top_up = engine_on(store).idempotent({.operation = "topUp", .key = all_parameters()},
                                                    args("user", "cents"), [](long, long) { return 2L; });
    EXPECT_EQ(old.run(keyless, top_up.request(7, 1000), old_body).outcome, Outcome::fresh);
    EXPECT_EQ(top_up(7, 1000), 1);
    EXPECT_EQ(top_up(8, 1000), 2);
    const Engine rolled_back = engine_on(store);
    EXPECT_EQ(rolled_back.run(rolled_back.operation({.operation = "topUp"}).value(), top_up.request(8, 1000), old_body)
                  .outcome,
              Outcome::replayed);
}

TEST(Wrapped, S34_a_key_generator_given_in_code_makes_the_key) {
    struct ByOrder : KeyGenerator {
        Result<std::string> generate(const Request& request) const override { return request.text("/order"); }
    };
    Engine engine = memory_engine();
    int made = 0;
    const auto pay = engine.idempotent({.operation = "pay", .key_generator = std::make_shared<ByOrder>()},
                                       args("order", "cents"), [&](const std::string&, long) { return ++made; });
    EXPECT_EQ(pay("a", 1), 1);
    EXPECT_EQ(pay("a", 1), 1);
    EXPECT_EQ(pay("b", 1), 2);
    EXPECT_EQ(pay.call("a", 2).answer.outcome, Outcome::mismatch) << "the same key, another request";
    EXPECT_EQ(pay.call("", 1).answer.error->code(), "key-missing");
    EXPECT_EQ(made, 2);
}

TEST(Wrapped, any_callable_keeps_its_signature_and_its_exceptions) {
    Engine engine = memory_engine();
    std::atomic<int> runs{0};
    auto charge = engine.idempotent({.operation = "charge", .key = "#orderId"}, args("orderId", "amount"),
                                    [&](long order, std::string amount) {
                                        ++runs;
                                        if (amount == "0") throw Rejected("nothing to charge");
                                        return "charged " + std::to_string(order) + " " + amount;
                                    });
    EXPECT_EQ(charge(7, "9.90"), "charged 7 9.90");
    EXPECT_EQ(charge(7, "9.90"), "charged 7 9.90");
    EXPECT_THROW(charge(7, "9.91"), IdempotentException);
    EXPECT_THROW(charge(8, "0"), Rejected);
    EXPECT_THROW(charge(8, "0"), Rejected);
    EXPECT_EQ(runs.load(), 2);
}

/// A type whose codec refuses what it is given.
struct Receipt {
    long id = 0;
};

}  // namespace

template <>
struct Codec<Receipt> {
    static std::string encode(const Receipt&) { throw std::invalid_argument("can't be written"); }
    static Result<Receipt> decode(std::string_view) { return Receipt{}; }
};

namespace {

TEST(Wrapped, C23_a_result_that_cannot_be_written_reaches_its_caller_and_is_never_made_again) {
    // The lists of this profile would take the codec's exception for a failure without effect.
    Engine engine = memory_engine("nebis: {idempotent: {profile: article}}");
    int runs = 0;
    const auto pay = engine.idempotent({.operation = "pay", .key = "#id"}, args("id"), [&](long id) {
        ++runs;
        return Receipt{id};
    });
    EXPECT_EQ(pay(7).id, 7);
    const auto again = pay.call(7);
    EXPECT_FALSE(again.value);
    ASSERT_TRUE(again.answer.error);
    EXPECT_EQ(again.answer.error->code(), "done-not-stored");
    EXPECT_THROW(pay(7), IdempotentException);
    EXPECT_EQ(pay.call(8).value->id, 8);
    const auto many = pay.batch({{9}, {7}});
    EXPECT_EQ(many[0].value->id, 9);
    EXPECT_FALSE(many[1].value);
    std::promise<long> later;
    pay.async(
        inline_executor(), [&](Called<Receipt> called) { later.set_value(called.value->id); }, 10);
    EXPECT_EQ(later.get_future().get(), 10);
    EXPECT_EQ(runs, 4);
}

TEST(Wrapped, S63_what_is_thrown_to_duplicates_says_the_words_that_stand_once_for_all_operations) {
    Engine engine = memory_engine(
        "nebis: {idempotent: {max-response-bytes: 0, messages: {overrides: {in-progress: Busy., done-not-stored: "
        "Done.}}}}");
    for (const char* operation : {"pay", "refund"}) {
        std::function<void()> meanwhile = [] {};
        const auto wrapped = engine.idempotent({.operation = operation, .key = "#id"}, args("id"), [&](long id) {
            meanwhile();
            return id;
        });
        const auto said = [&]() -> std::string {
            try {
                return "returned " + std::to_string(wrapped(1));
            } catch (const RepeatSubmitException& busy) {
                return busy.what();
            } catch (const IdempotentException& done) {
                return done.error().message();
            }
        };
        std::string to_another;
        meanwhile = [&] { to_another = std::async(std::launch::async, said).get(); };
        EXPECT_EQ(said(), "returned 1");
        EXPECT_EQ(to_another, "Busy.");
        EXPECT_EQ(said(), "Done.");
    }
}

TEST(Wrapped, S26_a_default_answer_for_each_type_when_duplicates_are_to_get_one) {
    Engine engine = memory_engine();
    std::promise<void> started, go;
    auto until = go.get_future().share();
    auto slow = engine.idempotent({.operation = "slow", .key = "#id", .on_duplicate = OnDuplicate::give}, args("id"),
                                  [&](long) {
                                      started.set_value();
                                      until.wait();
                                      return std::string("done");
                                  });
    std::thread first([&] { EXPECT_EQ(slow(1), "done"); });
    started.get_future().wait();
    EXPECT_NO_THROW((void)slow(1));
    go.set_value();
    first.join();
}

}  // namespace
}  // namespace nebis
