// SPDX-License-Identifier: Apache-2.0
#include "identify/expression/expression_tree.hpp"
#include "identify/expression/key_expression.hpp"
#include "support.hpp"

namespace nebis::identify_test {
namespace {

using namespace identify;
using testing::ElementsAre;
using testing::HasSubstr;

ParseError parse_error(std::string_view text) {
    ParseError error{.offset = 9999, .message = {}, .hint = {}};
    EXPECT_FALSE(KeyExpression::parse(text, error)) << text;
    return error;
}

KeyExpression parsed(std::string_view text) {
    ParseError error;
    auto expression = KeyExpression::parse(text, error);
    EXPECT_TRUE(expression) << text << ": " << error.message << " at " << error.offset;
    return expression ? *expression : *KeyExpression::parse("#x", error);
}

TEST(ExpressionParser, S3_says_where_and_why) {
    struct Wrong {
        const char* text;
        std::size_t offset;
        const char* message;
    };
    for (const auto& [text, offset, message] : std::initializer_list<Wrong>{
             {"", 0, "empty"},
             {"   ", 0, "empty"},
             {"#a +", 4, "too early"},
             {"#a + + #b", 5, "\"+\""},
             {"#", 0, "expected a name after"},
             {"#1", 0, "expected a name after"},
             {"#a.", 3, "expected a name after"},
             {"#a.'x'", 3, "expected a name after"},
             {"#a[", 3, "a number or a quoted string"},
             {"#a[x]", 3, "a number or a quoted string"},
             {"#a[1.5]", 3, "non-negative integer"},
             {"#a[0", 4, "missing ]"},
             {"#a['x'", 6, "missing ]"},
             {"#a[99999999]", 3, "non-negative integer"},
             {"(#a", 3, "missing )"},
             {"#a)", 2, "after the end"},
             {"#a #b", 3, "after the end"},
             {"#a ? 1", 6, "missing :"},
             {"#a ? 1 : ", 9, "too early"},
             {"'abc", 0, "unterminated string"},
             {"#a + \"abc'", 5, "unterminated string"},
             {"#a = 1", 3, "unexpected ="},
             {"#a * 2", 3, "do not support arithmetic"},
             {"#a / 2", 3, "do not support arithmetic"},
             {"#a % 2", 3, "do not support arithmetic"},
             {"#a - 2", 3, "do not support arithmetic"},
             {"-#a", 0, "expected a number"},
             {"#a; #b", 2, "unexpected character"},
             {"#a & #b", 3, "unexpected character"},
             {"orderId", 0, "is not a value"},
             {"#a + orderId", 5, "is not a value"},
             {"#a == 1 == 2", 8, "cannot be chained"},
             {"007 + #a", 0, "leading zero"},
             {"7x + #a", 0, "followed by letters"},
             {"frob(#a)", 0, "unknown function frob"},
             {"#frob(#a)", 0, "unknown function frob"},
             {"#a.frob()", 3, "unknown method frob"},
             {"lower(#a, #b)", 0, "number of arguments"},
             {"lower()", 0, "number of arguments"},
             {"lower(#a", 8, "missing comma"},
             {"lower(#a #b)", 9, "missing comma"},
             {"lower(#a,)", 9, "\")\""},
             {"#a.substring(3, 1)", 3, "ends before"},
             {"#a.substring(#b)", 13, "non-negative integer"},
             {"#a.substring('1')", 13, "non-negative integer"},
             {"#a.substring(-1)", 13, "non-negative integer"},
             {"#a.getName(1)", 11, "getter takes no arguments"},
             {"format(#a)", 7, "must be a quoted string"},
             {"format('%s')", 7, "fewer arguments"},
             {"format('x', #a)", 7, "more arguments"},
             {"format('%x', #a)", 7, "%s, %d"},
             {"format('%', #a)", 7, "%s, %d"},
             {"T(java.lang.Math).random()", 0, "types are not"},
             {"#root.x", 0, "not supported here"},
             {"#this", 0, "not supported here"},
             {"'constant'", 0, "does not refer to the request"},
             {"1 + 2", 0, "does not refer to the request"},
             {"null ?: 'x'", 0, "does not refer to the request"},
         }) {
        const auto error = parse_error(text);
        EXPECT_EQ(error.offset, offset) << text << ": " << error.message;
        EXPECT_THAT(error.message, HasSubstr(message)) << text;
    }
}

TEST(ExpressionParser, is_bounded) {
    std::string deep(2000, '(');
    EXPECT_THAT(parse_error(deep).message, HasSubstr("deeply"));
    std::string bangs(2000, '!');
    EXPECT_THAT(parse_error(bangs + "#a").message, HasSubstr("deeply"));
    std::string chain = "#a";
    for (int i = 0; i < 400; ++i) chain += "+#a";
    EXPECT_THAT(parse_error(chain).message, HasSubstr("too many parts"));
    EXPECT_THAT(parse_error("#a + '" + std::string(3000, 'x') + "'").message, HasSubstr("2048"));
    std::string accepted = "#a";
    for (int i = 0; i < 60; ++i) accepted += " + #a";
    parsed(accepted);
    parsed(std::string(30, '(') + "#a" + std::string(30, ')'));
}

TEST(ExpressionParser, gives_hints) {
    EXPECT_THAT(parse_error("orderId").hint, HasSubstr("#"));
    EXPECT_THAT(parse_error("#a = 1").hint, HasSubstr("=="));
    EXPECT_THAT(parse_error("frob(#a)").hint, HasSubstr("sha256"));
    EXPECT_THAT(parse_error("#a.frob()").hint, HasSubstr("substring"));
    EXPECT_THAT(parse_error("'x'").hint, HasSubstr("#request"));
}

TEST(ExpressionParser, lists_roots_and_members) {
    const auto expression =
        parsed("#request.order?.id + ':' + (#user['name'] ?: #request.order.alias) + lower(#other[0].getNoun())");
    EXPECT_THAT(expression.roots(), ElementsAre("request", "user", "other"));
    EXPECT_THAT(expression.members(), ElementsAre("order", "id", "name", "alias", "noun"));
    EXPECT_EQ(expression.text().substr(0, 8), "#request");
}

TEST(ExpressionParser, keeps_the_place_of_each_part) {
    ParseError error;
    const auto tree = parse_expression("#a.b + lower( #c )", error);
    ASSERT_TRUE(tree);
    ASSERT_EQ(tree->children.size(), 2u);
    EXPECT_EQ(tree->children[0].begin, 0u);
    EXPECT_EQ(tree->children[0].end, 4u);
    EXPECT_EQ(tree->children[1].begin, 7u);
    EXPECT_EQ(tree->children[1].end, 18u);
}

}  // namespace
}  // namespace nebis::identify_test
