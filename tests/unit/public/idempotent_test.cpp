// SPDX-License-Identifier: Apache-2.0
#include "unit/runtime/support.hpp"

#include <gtest/gtest.h>

#include <future>
#include <thread>

namespace nebis {
namespace {

using namespace testkit;

TEST(Mutation, C08_a_handler_that_changes_its_arguments_changes_neither_key_nor_hash_nor_row) {
    Engine engine = memory_engine("nebis: {idempotent: {local-cache-millis: 0}}");
    int runs = 0;
    const auto process =
        engine.idempotent({.operation = "process", .key = all_parameters()}, args("order"), [&](std::string& order) {
            order += ", processed";
            if (++runs == 1) throw NotExecuted("after the change");
            return order;
        });
    std::string order = "tea";
    EXPECT_THROW(process(order), NotExecuted);
    EXPECT_EQ(order, "tea, processed");
    std::string again = "tea";  // the failure has freed the row of "tea", the one it began
    EXPECT_EQ(process(again), "tea, processed");
    std::string replay = "tea";
    EXPECT_EQ(process(replay), "tea, processed");
    EXPECT_EQ(replay, "tea, processed") << "a replay gets the output parameter too";
    EXPECT_EQ(runs, 2);
    EXPECT_EQ(engine.inspect(process.operation(), process.request("tea")).value()->status, RecordStatus::success);
    EXPECT_FALSE(engine.inspect(process.operation(), process.request("tea, processed")).value());
}

template <class R, class Make>
std::optional<R> duplicate_gets(Make make) {
    Engine engine = memory_engine();
    std::promise<void> started, go;
    auto until = go.get_future().share();
    auto slow = engine.idempotent({.operation = "slow", .key = "#id", .on_duplicate = OnDuplicate::give}, args("id"),
                                  [&, until](long) {
                                      started.set_value();
                                      until.wait();
                                      return make();
                                  });
    std::thread first([&] { slow(1); });
    started.get_future().wait();
    std::optional<R> got;
    EXPECT_NO_THROW(got.emplace(slow(1)));
    go.set_value();
    first.join();
    return got;
}

TEST(DefaultAnswers, S26_are_what_their_type_says_and_a_type_without_one_is_told_at_registration) {
    const auto text = duplicate_gets<std::string>([] { return std::string("done"); });
    ASSERT_TRUE(text);
    EXPECT_NE(*text, "done");
    EXPECT_FALSE(text->empty());  // the catalogue's sentence
    EXPECT_EQ(duplicate_gets<bool>([] { return true; }), std::optional<bool>(false));
    const auto nothing = duplicate_gets<std::optional<long>>([] { return std::optional<long>(7); });
    ASSERT_TRUE(nothing);
    EXPECT_FALSE(*nothing);
    Engine engine = memory_engine();
    EXPECT_THROW((void)engine.idempotent({.operation = "n", .key = "#id", .on_duplicate = OnDuplicate::give},
                                         args("id"), [](long id) { return id; }),
                 IdempotentException);
}

}  // namespace
}  // namespace nebis
