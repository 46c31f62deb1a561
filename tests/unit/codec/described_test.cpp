// SPDX-License-Identifier: Apache-2.0
#include "support.hpp"

#include <boost/describe/enum.hpp>

#include <chrono>
#include <cmath>
#include <limits>
#include <map>
#include <set>
#include <tuple>
#include <variant>
#include <vector>

/// Described structs as arguments and results, also when their types change between deploys.
namespace nebis::codec_test {
namespace {

using testing::HasSubstr;
using testing::Not;

struct Reading {
    double value = 0;
    std::string text;
};
BOOST_DESCRIBE_STRUCT(Reading, (), (value, text))

struct PayBefore {
    long id = 0;
    std::string amount;
};
BOOST_DESCRIBE_STRUCT(PayBefore, (), (id, amount))
struct PayAfter {
    long id = 0;
    std::string amount;
    std::optional<std::string> note = "a default that the stored result never had";
};
BOOST_DESCRIBE_STRUCT(PayAfter, (), (id, amount, note))
struct IdOnly {
    long id = 0;
};
BOOST_DESCRIBE_STRUCT(IdOnly, (), (id))

TEST(DescribedArguments, private_members_count) {
    const auto send =
        make_engine().idempotent({.operation = "send", .key = all_parameters()}, args("money"),
                                 [](const Money& money) { return "sent " + std::to_string(money.cents()); });
    EXPECT_EQ(send(Money(500)), "sent 500");
    EXPECT_EQ(send(Money(90000)), "sent 90000");
    EXPECT_EQ(send.call(Money(500)).answer.outcome, Outcome::replayed);
}

class Wallet : private IdOnly {
public:
    Wallet() = default;
    Wallet(long inherited, long own) : IdOnly{inherited}, id(own) {}
    std::pair<long, long> ids() const { return {IdOnly::id, id}; }
    long id = 0;
    BOOST_DESCRIBE_CLASS(Wallet, (IdOnly), (id), (), ())
};

TEST(DescribedArguments, hidden_members_of_a_private_base_count_and_are_replayed) {
    const auto copy = make_engine().idempotent({.operation = "copy", .key = all_parameters()}, args("wallet"),
                                               [](Wallet wallet) { return wallet; });
    EXPECT_EQ(copy.call(Wallet(1, 7)).answer.outcome, Outcome::fresh);
    EXPECT_EQ(copy.call(Wallet(2, 7)).answer.outcome, Outcome::fresh);
    const auto again = copy.call(Wallet(2, 7));
    EXPECT_EQ(again.answer.outcome, Outcome::replayed);
    EXPECT_EQ(again.value.value().ids(), std::pair(2L, 7L));
}

TEST(DescribedArguments, a_new_empty_optional_does_not_change_the_request) {
    for (const KeyRule& key : {all_parameters(), KeyRule("#pay.id"), KeyRule("#pay")}) {
        const Engine engine = make_engine();
        int runs = 0;
        const Policy policy{.operation = "pay", .key = key};
        const auto before = engine.idempotent(policy, args("pay"), [&](const PayBefore&) { return ++runs; });
        const auto after = engine.idempotent(policy, args("pay", "coupon"),
                                             [&](const PayAfter&, std::optional<int>) { return ++runs; });
        EXPECT_EQ(before({7, "9.90"}), 1);
        EXPECT_EQ(after({7, "9.90", std::nullopt}, std::nullopt), 1) << key.text();
        EXPECT_NE(after.call({7, "9.90", ""}, std::nullopt).answer.outcome, Outcome::replayed);
        EXPECT_NE(after.call({7, "9.90", std::nullopt}, 0).answer.outcome, Outcome::replayed);
    }
}

struct Payment {
    virtual ~Payment() = default;
    long id = 1;
};
BOOST_DESCRIBE_STRUCT(Payment, (), (id))
struct CardPayment : Payment {
    std::string card;
};

TEST(DescribedArguments, a_derived_object_is_never_keyed_by_the_members_of_its_base) {
    const Engine engine = make_engine();
    const auto run = [](const Payment&) { return 1; };
    for (const char* operation : {"all", "whole"}) {
        const KeyRule key = operation == std::string("all") ? all_parameters() : KeyRule("#payment");
        const auto pay = engine.idempotent({.operation = operation, .key = key}, args("payment"), run);
        EXPECT_EQ(pay(Payment()), 1);
        EXPECT_THAT(pay.call(CardPayment()).answer.error.value().text(), HasSubstr("derived class"));
    }
    const auto by_id = engine.idempotent({.operation = "id", .key = "#payment.id"}, args("payment"), run);
    EXPECT_EQ(by_id(CardPayment()), 1);
    EXPECT_EQ(by_id.call(Payment()).answer.outcome, Outcome::mismatch);
}

TEST(DescribedResults, any_number_and_any_bytes_reach_the_first_caller_and_the_duplicate) {
    const std::vector<Reading> readings{{0.01 * 1.19, "M\xfcller"},
                                        {std::numeric_limits<double>::infinity(), std::string("\0\xed\xa0\x80", 4)},
                                        {-0.0, "\"\\"},
                                        {std::nan(""), ""}};
    const auto read = make_engine().idempotent({.operation = "read", .key = all_parameters()}, args("i"),
                                               [&](std::size_t i) { return readings[i]; });
    for (std::size_t i = 0; i < 2 * readings.size(); ++i) {
        const Reading &expected = readings[i / 2], got = read(i / 2);
        EXPECT_EQ(Codec<double>::encode(got.value), Codec<double>::encode(expected.value));
        EXPECT_EQ(got.text, expected.text);
    }
}

struct WithHandle {
    long id = 0;
    const void* handle = nullptr;
};
BOOST_DESCRIBE_STRUCT(WithHandle, (), (id))
NEBIS_OMIT(WithHandle, handle)

TEST(DescribedResults, the_first_caller_gets_the_handlers_own_object) {
    const int resource = 0;
    const auto open =
        make_engine().idempotent({.operation = "open", .key = all_parameters()}, args("id"), [&](long id) {
            return WithHandle{id, &resource};
        });
    EXPECT_EQ(open(1).handle, &resource);
    EXPECT_EQ(open(1).handle, nullptr);
}

struct Tag {};
struct Price {
    explicit Price(long amount) : cents(amount) {}
    long cents;
};
struct Tagged : Tag {
    std::optional<IdOnly> id;
    std::vector<Tagged> parts;
};
BOOST_DESCRIBE_STRUCT(Tagged, (), (id, parts))
struct WithoutPayee {
    std::optional<std::string> to;
    long cents;
};
BOOST_DESCRIBE_STRUCT(WithoutPayee, (), (cents))
struct WithoutBase : IdOnly {
    long cents;
};
BOOST_DESCRIBE_STRUCT(WithoutBase, (), (cents))
struct WithBase : IdOnly {
    long cents;
};
BOOST_DESCRIBE_STRUCT(WithBase, (IdOnly), (cents))
struct WithoutPrices {
    long id;
    Price net, gross;
};
BOOST_DESCRIBE_STRUCT(WithoutPrices, (), (id))
struct Named {
    long id;
    char buffer[2][3];
    long& counter;
    unsigned flag : 1;
    std::unique_ptr<long> cache;
};
BOOST_DESCRIBE_STRUCT(Named, (), (id))
NEBIS_OMIT(Named, buffer, counter, flag, cache)
struct PartlyNamed {
    long id;
    long& counter;
    std::string to;
};
BOOST_DESCRIBE_STRUCT(PartlyNamed, (), (id))
NEBIS_OMIT(PartlyNamed, counter)

TEST(DescribedMembers, one_that_is_neither_described_nor_named_is_found) {
    EXPECT_TRUE(detail::omits_member<WithoutPayee>());
    EXPECT_TRUE(detail::omits_member<WithoutBase>());
    EXPECT_TRUE(detail::omits_member<WithoutPrices>());
    EXPECT_TRUE(detail::omits_member<PartlyNamed>());
    EXPECT_FALSE(detail::omits_member<Tagged>());
    EXPECT_FALSE(detail::omits_member<WithBase>());
    EXPECT_FALSE(detail::omits_member<Named>());
}

TEST(DescribedResults, unknown_members_are_ignored_and_a_missing_optional_is_empty) {
    const std::string stored = Codec<PayBefore>::encode({7, "9.90"});
    EXPECT_EQ(stored, R"({"id":7,"amount":"9.90"})");
    EXPECT_EQ(Codec<IdOnly>::decode(stored).value().id, 7);
    const PayAfter after = Codec<PayAfter>::decode(stored).value();
    EXPECT_EQ(after.amount, "9.90");
    EXPECT_EQ(after.note, std::nullopt);

    const Error error = Codec<PayBefore>::decode(R"({"id":7})").error();
    EXPECT_EQ(error.kind(), ErrorKind::corrupt);
    EXPECT_THAT(error.text(), HasSubstr("'amount'"));
    EXPECT_THAT(error.text(), Not(HasSubstr("new name")));
}

TEST(DescribedResults, a_time_in_another_unit_is_not_misread) {
    const std::string stored = Codec<std::chrono::seconds>::encode(std::chrono::seconds(5));
    EXPECT_FALSE(Codec<std::chrono::milliseconds>::decode(stored));
}

TEST(DescribedResults, wide_numbers_are_exact) {
    for (const long double value :
         {1.0L / 3, std::numeric_limits<long double>::max(), std::numeric_limits<long double>::denorm_min()})
        EXPECT_EQ(Codec<long double>::decode(Codec<long double>::encode(value)).value(), value);
    const auto lowest = static_cast<detail::Int128>(detail::Uint128(1) << 127);
    EXPECT_EQ(detail::number_text(lowest), "-170141183460469231731687303715884105728");
    detail::Int128 read = 0;
    EXPECT_TRUE(detail::read_number(detail::number_text(lowest), read) && read == lowest);
    EXPECT_FALSE(detail::read_number("170141183460469231731687303715884105728", read));
}

BOOST_DEFINE_ENUM_CLASS(State, open, paid)

/// Converted by its own Boost.JSON overloads.
struct Percent {
    explicit Percent(double given = 0) : value(given) {}
    double value;
};
void tag_invoke(boost::json::value_from_tag, boost::json::value& json, const Percent& percent) {
    json = {percent.value, "%"};
}
Percent tag_invoke(boost::json::value_to_tag<Percent>, const boost::json::value& json) {
    return Percent(json.at(0).as_double());
}

struct Tree {
    State state = State::open;
    float weight = 0;
    Percent tax;
    boost::json::value extra;
    std::map<int, std::string> names;
    std::set<int> tags;
    std::tuple<int, std::string> pair;
    std::variant<IdOnly, PayBefore> origin;
    std::vector<Tree> children;
};
BOOST_DESCRIBE_STRUCT(Tree, (), (state, weight, tax, extra, names, tags, pair, origin, children))

TEST(DescribedResults, what_boost_json_wrote_is_read) {
    Tree tree{State::paid,          0.1F, Percent(0.01 * 1.19), {{"a", true}}, {{1, "one"}}, {2, 3}, {4, "x"},
              PayBefore{7, "9.90"}, {}};
    tree.children.push_back(tree);
    // Release 0.1.0 stored exactly this.
    const std::string by_boost = boost::json::serialize(boost::json::value_from(tree));
    for (const std::string& stored : {by_boost, Codec<Tree>::encode(tree)}) {
        const Tree read = Codec<Tree>::decode(stored).value();
        EXPECT_EQ(boost::json::serialize(boost::json::value_from(read)), by_boost);
        EXPECT_EQ(read.children.at(0).origin.index(), 1U);
    }
}

}  // namespace
}  // namespace nebis::codec_test
