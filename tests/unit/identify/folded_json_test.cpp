// SPDX-License-Identifier: Apache-2.0
#include "identify/body/canonical.hpp"

#include <gtest/gtest.h>

#include <array>
#include <random>

namespace nebis::identify {
namespace {

std::string random_json_text(std::mt19937& random, unsigned depth) {
    constexpr std::array scalars{"null",        "true",      "false",   "0",          "-0",
                                 "17",          "1.50",      "-1E+2",   "1e99999",    "18446744073709551616",
                                 R"("")",       R"("]},:")", R"("\\")", R"("a\"\n")", R"("\ud83d\ude00")",
                                 "\"\xc3\xa9\""};
    constexpr std::array names{R"("a")",           R"("\u0061")",      R"("b")",     R"("")",
                               R"("a\u0000")",     R"("\"")",          R"("noise")", "\"\xc3\xa9\"",
                               R"("long name 1")", R"("long name\t2")"};
    constexpr std::array blanks{"", "", " ", "\r\n\t"};
    const auto any = [&](const auto& texts) { return std::string(texts[random() % texts.size()]); };
    if (depth > 3 || (depth > 0 && random() % 2 == 0)) return any(scalars);
    const bool is_object = random() % 2 == 0;
    std::string text = any(blanks) + (is_object ? "{" : "[");
    for (auto left = random() % 4; left > 0; --left) {
        if (is_object) text += any(names) + any(blanks) + ":";
        text += any(blanks) + random_json_text(random, depth + 1) + any(blanks) + (left > 1 ? "," : "");
    }
    return text + any(blanks) + (is_object ? "}" : "]");
}

/// The digests of a node and of the descendants that a key rule could name, or their errors.
std::string describe_subtree(const JsonTape& tape, std::uint32_t index, const NoiseFilter& noise, bool may_repeat) {
    const auto digest = subtree_digest({&tape, index, noise.root(), 0, may_repeat}, noise, {}, {});
    std::string text = digest ? base::to_hex(*digest) : digest.error().message();
    text += tape[index].name_view();
    for (const char* segment : {"a", "", "\"", "0", "2"}) {
        const auto child = tape.child(index, segment);
        text += !child        ? child.error().message()
                : *child == 0 ? "-"
                              : describe_subtree(tape, *child, noise, may_repeat);
    }
    return text;
}

TEST(FoldedJson, has_the_same_hashes_and_keys_as_a_tape) {
    const std::vector<std::string> pointers{"/noise", "/*/b", "/1/0"};
    const NoiseFilter noise = NoiseFilter::make(pointers).value();
    std::mt19937 random(1);
    JsonTape whole, folded;
    for (int round = 0; round < 3000; ++round) {
        std::string text = random_json_text(random, 0);
        if (round % 5 == 0) text.erase(random() % text.size(), 1);
        SCOPED_TRACE(text);
        text.append(JsonTape::max_unfolded_bytes, ' ');
        const bool valid = whole.parse_json(text, {}).has_value();
        ASSERT_EQ(folded.parse_or_fold_json(text, {}).has_value(), valid);
        if (!valid) continue;
        ASSERT_TRUE(folded.folded());
        ASSERT_EQ(folded.nodes().size(), 1u);
        for (const bool may_repeat : {false, true})
            ASSERT_EQ(describe_subtree(folded, 0, noise, may_repeat), describe_subtree(whole, 0, noise, may_repeat));
    }
}

std::string repeated(std::string_view text, std::size_t times) {
    std::string all;
    while (times-- > 0) all += text;
    return all;
}

/// Texts and containers of each size at which a packed item gets a longer header.
std::string items_of_many_sizes() {
    std::string text = "{";
    for (const std::size_t size : {29u, 30u, 31u, 65'532u, 65'533u, 65'535u, 65'536u}) {
        const std::string plain(size, 'x');
        text.append("\"" + plain + "\":[\"" + plain + "\"],");
        text.append("\"\\u00e9" + plain.substr(2) + "\":\"" + plain.substr(1) + "\\n\",");
    }
    return text + "\"a\":[" + std::string(29, '1') + ",0." + std::string(28, '1') + "]}";
}

std::string many_members() {
    std::string text = "{";
    for (int i = 30'000; i > 0; --i) text += "\"name" + std::to_string(i) + R"(":{"b":1e20,"a":{"noise":[]}},)";
    return text + R"("noise":1,"n":null})";
}

TEST(FoldedJson, a_large_object_is_refused_if_it_repeats_a_name_of_any_length) {
    const std::string others = many_members().substr(1);
    for (const std::string name : {"", "a", "name7", "a name that is longer than all of its prefixes"}) {
        const std::string member = '"' + name + "\":1,";
        const Request request{
            .content_type = "application/json",
            .body = "{" + others.substr(0, others.size() - 1) + "," + repeated(member, 30) + "\"z\":1}"};
        const auto hash = hash_request(request, {}, {.max_bytes = request.body.size()});
        ASSERT_FALSE(hash) << name;
        EXPECT_EQ(hash.error().message(), "an object in the body has a duplicate member");
    }
}

TEST(FoldedJson, has_the_hashes_that_earlier_releases_have_stored) {
    const NoiseFilter noise = NoiseFilter::make(std::vector<std::string>{"/noise", "/*/a/noise"}).value();
    const auto hash = [&](std::string body) {
        const Request request{.content_type = "application/json", .body = std::move(body)};
        const auto made = hash_request(request, noise, {.max_bytes = 4 << 20});
        return made ? base::to_hex(made->digest).substr(0, 16) : made.error().message();
    };
    const auto large = [](const std::string& last) { return "[" + repeated("\"\xc3\xa9\",", 60'000) + last + "]"; };
    const std::string nested = repeated("[", 63) + repeated("]", 63);
    const std::vector<std::string> hashes{
        hash(items_of_many_sizes()),
        hash(many_members()),
        hash("[" + repeated(nested + ",", 3'000) + "0]"),
        hash(large(R"("\ud83d\ude00")")),
        hash(large(R"("\ud83d")")),
        hash(large("[" + nested + "]")),
        hash(large("1e99999")),
        hash(large(R"({"a":1,"\u0061":2})")),
        hash(large("{\"a\":\"\xff\",\"a\":2}")),
    };
    const std::string duplicate = "an object in the body has a duplicate member";
    EXPECT_EQ(hashes, (std::vector<std::string>{"24f274f8356f4586", "41e8acc56daf4b92", "6df98c254dcbc11a",
                                                "7b1b5b55ab82c4b1", "5cd4924e5a3a32b6", "159e33b359741a2b",
                                                "57d56c51ca9f8337", duplicate, duplicate}));
}

}  // namespace
}  // namespace nebis::identify
