// SPDX-License-Identifier: Apache-2.0
#include "identify/body/canonical.hpp"
#include "support.hpp"

#include <rapidcheck.h>
#include <rapidcheck/detail/TestListenerAdapter.h>

#include <array>
#include <bit>
#include <chrono>
#include <cstdint>
#include <cstdlib>
#include <deque>
#include <list>
#include <map>
#include <set>
#include <sstream>
#include <tuple>
#include <unordered_map>
#include <unordered_set>
#include <variant>
#include <vector>

/// Generated values of many types: a replay is exact, and different arguments have different hashes.
namespace nebis::codec_test {

enum Grade : std::uint8_t { low, high };
using Alternatives = std::variant<std::monostate, int, long, std::string>;

struct Party {
    std::string name;
    bool operator==(const Party&) const = default;
};
BOOST_DESCRIBE_STRUCT(Party, (), (name))

struct Account : Party {
    Grade grade = low;
    Money balance;
    std::optional<std::optional<int>> limit;
    std::map<std::string, std::optional<double>> rates;
    Alternatives choice;
    bool operator==(const Account&) const = default;
};
BOOST_DESCRIBE_STRUCT(Account, (Party), (grade, balance, limit, rates, choice))

/// The same value as a member, which is stored in another form than on its own.
template <class T>
struct Holder {
    T held{};
    BOOST_DESCRIBE_CLASS(Holder, (), (held), (), ())
};

}  // namespace nebis::codec_test

namespace rc {

using namespace nebis::codec_test;

template <class T>
struct Arbitrary<std::optional<T>> {
    static Gen<std::optional<T>> arbitrary() {
        return gen::oneOf(gen::just(std::optional<T>()), gen::map(gen::arbitrary<T>(), [](T value) {
                              return std::optional<T>(std::in_place, std::move(value));
                          }));
    }
};
template <>
struct Arbitrary<Alternatives> {
    static Gen<Alternatives> arbitrary() {
        return gen::oneOf(gen::just(Alternatives()), gen::construct<Alternatives>(gen::arbitrary<int>()),
                          gen::construct<Alternatives>(gen::arbitrary<long>()),
                          gen::construct<Alternatives>(gen::arbitrary<std::string>()));
    }
};
template <>
struct Arbitrary<Account> {
    static Gen<Account> arbitrary() {
        return gen::exec([] {
            return Account{{*gen::arbitrary<std::string>()},
                           *gen::element(low, high),
                           Money(*gen::arbitrary<long>()),
                           *gen::arbitrary<decltype(Account::limit)>(),
                           *gen::arbitrary<decltype(Account::rates)>(),
                           *gen::arbitrary<Alternatives>()};
        });
    }
};

}  // namespace rc

namespace nebis::codec_test {
namespace {

/// The seed is fixed; NEBIS_SEED chooses another.
template <class Property>
void check_property(const Property& property) {
    const char* const seed = std::getenv("NEBIS_SEED");
    rc::detail::TestParams params;
    params.seed = seed != nullptr ? std::strtoull(seed, nullptr, 10) : 1;
    params.maxSuccess = 150;
    params.maxSize = 100;
    rc::detail::TestListenerAdapter quiet;
    const auto result = rc::detail::checkTestable(property, rc::detail::TestMetadata(), params, quiet);
    std::ostringstream report;
    rc::detail::printResultMessage(result, report);
    EXPECT_TRUE(result.template is<rc::detail::SuccessResult>()) << "seed " << params.seed << ": " << report.str();
}

template <class T>
T through_codec(const T& value) {
    return Codec<T>::decode(Codec<T>::encode(value)).value();
}

template <class T>
RequestHash hash_of(const T& value) {
    Request request{.body = "{", .arguments = true};
    detail::write_member(request.body, "argument", value);
    request.body += "}";
    return identify::hash_request(request, {}, {}).value();
}

template <class T>
void check_type() {
    check_property([] {
        const T value = *rc::gen::arbitrary<T>();
        const T replayed = through_codec(value);
        RC_ASSERT(bool(replayed == value));
        RC_ASSERT(bool(through_codec(Holder<T>{value}).held == value));
        RC_ASSERT(bool(hash_of(replayed) == hash_of(value)));

        // Small values are often equal or nearly so, which is where a collision would be.
        const auto small = *rc::gen::container<std::vector<Holder<T>>>(
            8, rc::gen::construct<Holder<T>>(rc::gen::resize(3, rc::gen::arbitrary<T>())));
        for (const auto& one : small) {
            RC_ASSERT((one.held == value) == (hash_of(one.held) == hash_of(value)));
            RC_ASSERT((one.held == small[0].held) == (hash_of(one.held) == hash_of(small[0].held)));
            RC_ASSERT((one.held == small[0].held) == (hash_of(one) == hash_of(small[0])));
        }
    });
}

TEST(CodecProperty, numbers_strings_and_times) {
    check_type<std::tuple<std::int8_t, std::uint64_t, bool, float, double, std::string>>();
    check_type<std::pair<std::chrono::milliseconds, std::chrono::system_clock::time_point>>();
}

TEST(CodecProperty, containers) {
    check_type<std::pair<std::array<std::string, 2>, std::set<int>>>();
    check_type<std::pair<std::unordered_map<std::string, int>, std::unordered_set<int>>>();
    check_type<std::multimap<int, std::deque<bool>>>();
}

TEST(CodecProperty, optionals_variants_and_described_types) {
    check_type<std::vector<std::optional<std::optional<int>>>>();
    check_type<Alternatives>();
    check_type<Account>();
}

TEST(CodecProperty, every_bit_pattern_of_a_double_or_float_is_replayed) {
    check_property([] {
        const auto random = *rc::gen::resize(100, rc::gen::arbitrary<std::uint64_t>());
        constexpr std::uint64_t exponent = 0x7ff0000000000000;
        for (const std::uint64_t bits : {random, random | exponent, random & ~exponent}) {
            const auto value = std::bit_cast<double>(bits);
            RC_ASSERT(std::bit_cast<std::uint64_t>(through_codec(value)) == bits);
            RC_ASSERT(std::bit_cast<std::uint64_t>(through_codec(Holder<double>{value}).held) == bits);
            const auto half = static_cast<std::uint32_t>(bits >> 32);
            RC_ASSERT(std::bit_cast<std::uint32_t>(through_codec(Holder<float>{std::bit_cast<float>(half)}).held) ==
                      half);
        }
    });
}

}  // namespace
}  // namespace nebis::codec_test
