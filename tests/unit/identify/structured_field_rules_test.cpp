// SPDX-License-Identifier: Apache-2.0
#include "identify/key_header.hpp"
#include "support.hpp"

#include <array>

/// The rules of RFC 8941 that an Idempotency-Key meets, stated again by themselves: what each byte means in each place
/// (§3.3.3 strings, §3.1.2 parameters), and whole fields.
namespace nebis::identify_test {
namespace {

using identify::parse_key_field;

bool taken(const std::string& value, bool strict) { return parse_key_field(value, strict).has_value(); }

template <class Rule>
void for_each_byte(Rule rule) {
    for (int code = 0; code < 256; ++code) {
        SCOPED_TRACE("byte " + std::to_string(code));
        rule(static_cast<char>(code));
    }
}

bool is_one_of(char c, std::string_view set) { return set.find(c) != std::string_view::npos; }
constexpr std::string_view small = "abcdefghijklmnopqrstuvwxyz";

TEST(KeyFieldRules, a_string_holds_visible_ascii_and_blanks) {
    for_each_byte([](char c) {
        const bool plain = c >= ' ' && c <= '~' && c != '"' && c != '\\';
        const std::string value{'"', 'a', c, 'b', '"'};
        EXPECT_EQ(taken(value, true), plain);
        EXPECT_EQ(taken(value, false), plain);
        if (plain) {
            EXPECT_EQ(value_of(parse_key_field(value, true)), (std::string{'a', c, 'b'}));
        }
    });
}

TEST(KeyFieldRules, two_characters_can_be_escaped) {
    for_each_byte([](char c) {
        const std::string value{'"', 'a', '\\', c, 'b', '"'};
        EXPECT_EQ(taken(value, true), c == '"' || c == '\\');
        EXPECT_EQ(taken(value, false), c == '"' || c == '\\');
    });
}

TEST(KeyFieldRules, a_parameter_has_a_name_in_small_letters) {
    for_each_byte([](char c) {
        const std::string first = std::string("\"k\";") + c + "z", later = std::string("\"k\";a") + c + "z";
        EXPECT_EQ(taken(first, false), is_one_of(c, small) || is_one_of(c, "* "));
        EXPECT_EQ(taken(later, false), is_one_of(c, small) || is_one_of(c, "0123456789_-.*=;"));
        EXPECT_EQ(taken(first, true), taken(first, false));
        EXPECT_EQ(taken(later, true), taken(later, false));
    });
}

TEST(KeyFieldRules, whole_fields) {
    struct Vector {
        const char* field;
        const char* key;     ///< null: refused
        const char* strict;  ///< the same where only strings are taken
    };
    constexpr std::array vectors{
        Vector{R"("8e03978e-40d5-43e8-bc93-6894a57f9324")", "8e03978e-40d5-43e8-bc93-6894a57f9324",
               "8e03978e-40d5-43e8-bc93-6894a57f9324"},
        Vector{R"(" a")", " a", " a"},
        Vector{"  \"a\"\t ", "a", "a"},
        Vector{R"("\"\\\"")", "\"\\\"", "\"\\\""},
        Vector{R"("a" "b")", nullptr, nullptr},
        Vector{R"("a""b")", nullptr, nullptr},
        Vector{R"('a')", "'a'", nullptr},
        Vector{R"(("a" "b"))", nullptr, nullptr},
        Vector{R"("a";q=1;q=2)", "a", "a"},
        Vector{R"("a";q="\"")", "a", "a"},
        Vector{R"("a";q="\x")", nullptr, nullptr},
        Vector{R"(;a)", ";a", nullptr},
        Vector{R"(%"f%c3%bc")", nullptr, nullptr},
        Vector{R"(a b)", "a b", nullptr},
    };
    for (const auto& [field, key, strict] : vectors) {
        SCOPED_TRACE(field);
        for (const bool strictly : {false, true}) {
            const auto seen = parse_key_field(field, strictly);
            const char* const wanted = strictly ? strict : key;
            EXPECT_EQ(seen.has_value(), wanted != nullptr);
            if (seen && wanted) {
                EXPECT_EQ(*seen, wanted);
            }
        }
    }
}

}  // namespace
}  // namespace nebis::identify_test
