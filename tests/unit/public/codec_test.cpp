// SPDX-License-Identifier: Apache-2.0
#include "nebis/describe.hpp"
#include "unit/runtime/support.hpp"

#include <cmath>
#include <limits>
#include <map>
#include <optional>
#include <stdexcept>
#include <string>
#include <vector>

/// Results of every kind, kept in the record and given again; and kept ones that are damaged.
namespace nebis {
namespace {

using namespace testkit;

enum class Colour : std::uint8_t { red = 1, blue = 200 };
enum Shift : int { back = -7, forth = 7 };

struct Line {
    std::string item;
    int count = 0;
    bool operator==(const Line&) const = default;
};
BOOST_DESCRIBE_STRUCT(Line, (), (item, count))
struct Order {
    long id = 0;
    double weight = 0;
    std::optional<std::string> note;
    std::vector<Line> lines;
    bool operator==(const Order&) const = default;
};
BOOST_DESCRIBE_STRUCT(Order, (), (id, weight, note, lines))

/// A type whose codec its user has written.
struct Money {
    long cents = 0;
    bool operator==(const Money&) const = default;
};

/// One whose codec throws when it reads.
struct Vase {
    int cracks = 0;
};

}  // namespace

template <>
struct Codec<Vase> {
    static std::string encode(const Vase&) { return "vase"; }
    static Result<Vase> decode(std::string_view) { throw std::runtime_error("broken"); }
};

template <>
struct Codec<Money> {
    static std::string encode(const Money& money) { return std::to_string(money.cents) + " cents"; }
    static Result<Money> decode(std::string_view bytes) {
        if (!bytes.ends_with(" cents")) return Error(ErrorKind::corrupt, "no money");
        auto cents = Codec<long>::decode(bytes.substr(0, bytes.size() - 6));
        if (!cents) return std::move(cents).error();
        return Money{*cents};
    }
};

namespace {

/// Every duplicate reads the store: nothing is kept in the process.
Engine reading_engine() { return memory_engine("nebis: {idempotent: {local-cache-millis: 0}}"); }

/// The first call's value, and the one that its duplicate gets.
template <class T>
T replayed(const T& value) {
    Engine engine = reading_engine();
    int runs = 0;
    const auto make = engine.idempotent({.operation = "make", .key = "#id"}, args("id"), [&](long) {
        ++runs;
        return value;
    });
    (void)make(1);
    const auto again = make.call(1);
    EXPECT_EQ(again.answer.outcome, Outcome::replayed);
    EXPECT_EQ(runs, 1);
    return again.value.value();
}
template <class T>
void round_trips(std::initializer_list<T> values) {
    for (const T& value : values) EXPECT_EQ(replayed(value), value);
}

TEST(CodecReplay, a_codec_that_throws_on_reading_is_an_answer_in_every_shape) {
    const Engine engine = reading_engine();
    const auto make = engine.idempotent({.operation = "make", .key = "#id"}, args("id"), [](long) { return Vase(); });
    const auto expect_told = [](const Called<Vase>& called) {
        EXPECT_FALSE(called.value);
        ASSERT_TRUE(called.answer.error);
        EXPECT_EQ(called.answer.error->message(), "the codec threw");
    };
    EXPECT_TRUE(make.call(1).value) << "the first caller's value is not decoded";
    expect_told(make.call(1));
    int told = 0;
    make.async(
        inline_executor(),
        [&](const Called<Vase>& called) {
            ++told;
            expect_told(called);
        },
        1);
    EXPECT_EQ(told, 1);
    EXPECT_THROW((void)make(1), IdempotentException);
}

TEST(CodecReplay, S8_numbers_flags_and_enumerations) {
    round_trips<bool>({true, false});
    round_trips<char>({'a', '\0'});
    round_trips<std::int8_t>({-128, 127});
    round_trips<long long>({std::numeric_limits<long long>::min(), std::numeric_limits<long long>::max()});
    round_trips<unsigned long long>({0, std::numeric_limits<unsigned long long>::max()});
    round_trips<float>({0.1F, std::numeric_limits<float>::denorm_min(), std::numeric_limits<float>::infinity()});
    round_trips<double>({0.1, -1e300, std::numeric_limits<double>::denorm_min(), 1.0 / 3});
    EXPECT_TRUE(std::signbit(replayed(-0.0)));
    EXPECT_TRUE(std::isnan(replayed(std::nan(""))));
    round_trips<Colour>({Colour::red, Colour::blue});
    round_trips<Shift>({back, forth});
}

TEST(CodecReplay, S8_texts_bytes_and_what_is_made_of_others) {
    round_trips<std::string>({"", std::string("a\0b\xff", 4), "Grüße"});
    round_trips<std::vector<std::byte>>({{}, {std::byte{0}, std::byte{255}}});
    round_trips<std::optional<std::string>>({std::nullopt, "", "1"});
    round_trips<std::optional<std::optional<int>>>({std::nullopt, std::optional<int>(), 7});
    round_trips<std::vector<std::string>>({{}, {""}, {"tea", "3:x", ""}});
    round_trips<std::vector<bool>>({{true, false}});
    round_trips<std::vector<std::vector<int>>>({{{}, {1, 2}}, {}});
    round_trips<std::map<std::string, double>>({{}, {{"", 0.5}, {"a:b", -1}}});
}

TEST(CodecReplay, S8_described_structs_and_types_with_a_codec_of_their_own) {
    round_trips<Order>({{}, {.id = 7, .weight = 0.1, .note = "fragile \"x\"", .lines = {{"tea", 2}, {"cup", 1}}}});
    round_trips<std::vector<Line>>({{{"tea", 2}, {"cup", 1}}});
    round_trips<Money>({{990}, {-1}});
    round_trips<std::optional<Money>>({Money{5}});
}

/// The kept text of an earlier result, read as a T: the kind of the error that the duplicate gets.
template <class T>
std::optional<ErrorKind> read_as(const std::string& kept) {
    Engine engine = reading_engine();
    const auto make = engine.idempotent({.operation = "make", .key = "#id"}, args("id"), [](long) { return T{}; });
    engine.run(make.operation(), make.request(1), Handler([&](const Request&, Execution&) {
                   return Response{200, {}, kept, false};
               }));
    const auto called = make.call(1);
    EXPECT_NE(called.value.has_value(), called.answer.error.has_value()) << kept;
    if (called.value) return std::nullopt;
    EXPECT_THROW((void)make(1), IdempotentException) << kept;
    return called.answer.error->kind();
}

TEST(CodecReplay, damaged_and_out_of_range_results_are_errors) {
    const auto corrupt = ErrorKind::corrupt;
    for (const char* kept : {"", " 1", "1 ", "0x1", "1.5", "9223372036854775808", "true"})
        EXPECT_EQ(read_as<long>(kept), corrupt) << kept;
    EXPECT_EQ(read_as<std::int8_t>("128"), corrupt);
    EXPECT_EQ(read_as<std::uint16_t>("-1"), corrupt);
    EXPECT_EQ(read_as<float>("1e39"), corrupt);
    EXPECT_EQ(read_as<double>("1,5"), corrupt);
    EXPECT_EQ(read_as<bool>("1"), corrupt);
    EXPECT_EQ(read_as<Colour>("256"), corrupt);
    EXPECT_EQ(read_as<Colour>("red"), corrupt);
    for (const char* kept : {"", "2", "1x", "01"}) EXPECT_EQ(read_as<std::optional<int>>(kept), corrupt) << kept;
    for (const char* kept : {"x", "1", "2:1", "1:", "1:x", ":1", "-1:1", "99999999999999999999:1", "1:11:", "1:1,1:2"})
        EXPECT_EQ(read_as<std::vector<int>>(kept), corrupt) << kept;
    for (const char* kept : {"1:a", "1:a1:x", "1:a1:11:a1:2"})
        EXPECT_EQ((read_as<std::map<std::string, int>>(kept)), corrupt) << kept;
    for (const char* kept :
         {"", "{", "[]", R"({"item":"tea"})", R"({"item":"tea","count":"2"})", R"({"item":"tea","count":99999999999})"})
        EXPECT_EQ(read_as<Line>(kept), corrupt) << kept;
    EXPECT_EQ(read_as<Money>("9 euros"), corrupt);
    EXPECT_EQ(read_as<Money>("9 cents"), std::nullopt);
}

}  // namespace
}  // namespace nebis
