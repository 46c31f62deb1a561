// SPDX-License-Identifier: Apache-2.0
#include "support.hpp"

#include <functional>
#include <set>
#include <string_view>
#include <vector>

/// Output parameters, views and other shapes of a wrapped function's parameters.
namespace nebis::codec_test {
namespace {

/// An argument that cannot be a result.
struct Cursor {
    explicit Cursor(int start) : position(start) {}
    int position;
};
BOOST_DESCRIBE_STRUCT(Cursor, (), (position))

struct Tags {
    std::string text;
    bool operator<(const Tags& other) const { return text < other.text; }
};

}  // namespace
}  // namespace nebis::codec_test

// Users wrote their own specialisations for containers before Nebis had any.
template <class T>
requires std::is_same_v<T, nebis::codec_test::Tags>
struct nebis::JsonOf<std::set<T>> {
    static void write(std::string& out, const std::set<T>& tags) { out += std::to_string(tags.size()); }
};

namespace nebis::codec_test {
namespace {

TEST(OutputParameters, reach_the_duplicate) {
    int runs = 0;
    const auto pay =
        make_engine().idempotent({.operation = "pay", .key = "#id"}, args("id", "receipt", "unused", "change"),
                                 [&](long id, std::string& receipt, int&, Money& change) {
                                     receipt = "receipt " + std::to_string(id);
                                     change = Money(10);
                                     return ++runs;
                                 });
    for (int call = 0; call < 2; ++call) {
        std::string receipt;
        int unused = 5;
        Money change;
        EXPECT_EQ(pay(7, receipt, unused, change), 1);
        EXPECT_EQ(receipt, "receipt 7");
        EXPECT_EQ(unused, 5);
        EXPECT_EQ(change.cents(), 10);
    }
}

TEST(OutputParameters, are_stored_by_a_batch_and_for_a_function_without_a_result) {
    const auto fill = make_engine().idempotent({.operation = "fill", .key = all_parameters()}, args("id", "out"),
                                               [](int id, std::vector<int>& out) { out.push_back(id); });
    EXPECT_TRUE(fill.batch({{3, {}}}).at(0).done);
    std::vector<int> out;
    EXPECT_EQ(fill.call(3, out).answer.outcome, Outcome::replayed);
    EXPECT_EQ(out, std::vector{3});
}

TEST(OutputParameters, one_without_a_codec_works_unchanged_and_is_reported_when_changed) {
    int runs = 0;
    const auto move = make_engine().idempotent({.operation = "move", .key = "#steps"}, args("steps", "cursor"),
                                               [&](int steps, Cursor& cursor) {
                                                   cursor.position += steps;
                                                   ++runs;
                                               });
    Cursor first(0), second(0);
    move(0, first);
    EXPECT_TRUE(move.call(0, second).done);
    move(2, first);
    EXPECT_EQ(first.position, 2);
    const auto again = move.call(2, second);
    EXPECT_FALSE(again.done);
    EXPECT_EQ(again.answer.error.value().code(), "done-not-stored");
    EXPECT_EQ(runs, 2);
}

TEST(OutputParameters, too_large_to_store_is_reported_to_the_duplicate) {
    const auto fill =
        make_engine().idempotent({.operation = "fill", .key = all_parameters(), .max_response_bytes = 16U},
                                 args("id", "out"), [](int, std::string& out) { out.assign(100, 'x'); });
    std::string first, second;
    fill(1, first);
    EXPECT_EQ(first.size(), 100U);
    EXPECT_EQ(fill.call(1, second).answer.error.value().code(), "done-not-stored");
}

TEST(Parameters, text_in_any_encoding_and_null_pointers_are_arguments) {
    int runs = 0;
    const auto greet = make_engine().idempotent({.operation = "greet", .key = "#name"}, args("name", "title"),
                                                [&](const std::string&, const char*) { return ++runs; });
    EXPECT_EQ(greet("M\xfcller", nullptr), 1);
    EXPECT_EQ(greet("M\xf6ller", nullptr), 2);
    EXPECT_EQ(greet("M\xfcller", nullptr), 1);
    EXPECT_EQ(greet.call("M\xfcller", "").answer.outcome, Outcome::mismatch);
}

TEST(Parameters, the_callback_shape_copies_the_text_of_a_view) {
    struct Later : Executor {
        void post(std::function<void()> task) override { tasks.push_back(std::move(task)); }
        std::vector<std::function<void()>> tasks;
    } later;
    const auto join = make_engine().idempotent({.operation = "join", .key = all_parameters()}, args("a", "b"),
                                               [](std::string_view a, const char* b) { return std::string(a) + b; });
    std::string text = "kept", result;
    join.async(
        later, [&](Called<std::string> called) { result = called.value.value(); }, text, text.c_str());
    text = "lost";
    while (!later.tasks.empty())
        for (const auto& task : std::exchange(later.tasks, {})) task();
    EXPECT_EQ(result, "keptkept");
}

TEST(Parameters, a_users_specialisation_for_a_container_wins) {
    const auto count = make_engine().idempotent({.operation = "count", .key = all_parameters()}, args("tags"),
                                                [](const std::set<Tags>&) {});
    EXPECT_EQ(count.request({{"a"}, {"b"}}).body, R"({"tags":2})");
}

TEST(Parameters, a_name_may_be_used_once) {
    EXPECT_THROW(
        (void)make_engine().idempotent({.operation = "add", .key = all_parameters()}, args("n", "n"), [](int, int) {}),
        IdempotentException);
}

}  // namespace
}  // namespace nebis::codec_test
