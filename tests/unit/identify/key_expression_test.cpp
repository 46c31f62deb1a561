// SPDX-License-Identifier: Apache-2.0
#include "identify/expression/key_expression.hpp"

#include "base/digest.hpp"
#include "support.hpp"

#include <map>

namespace nebis::identify_test {
namespace {

using namespace identify;
using testing::HasSubstr;
using testing::Not;

Result<std::string> evaluate(std::string_view text, const Request& request) {
    ParseError error;
    const auto expression = KeyExpression::parse(text, error);
    if (!expression)
        return Error(ErrorKind::misconfigured,
                     text.data() + (": " + error.message) + " at " + std::to_string(error.offset));
    Body body(request, limits);
    return expression->evaluate(request, body, limits);
}

const char* const order =
    R"({"request":{"orderId":7,"userId":3,"name":"  Ann B  ","vip":true,"amount":9.90,"none":null,"blank":"  ","empty":"",
    "items":[{"sku":"A"},{"sku":"B"}],"tags":{"the key":"v","a'b":"q"},"nested":{"deep":{"id":"x"}},"umlaut":"Größe","zero":0,"list":[]},"count":5})";

std::string on_order(std::string_view text) { return value_of(evaluate(text, call(order))); }
auto fails_on_order(std::string_view text) { return evaluate(text, call(order)); }

TEST(KeyExpression, S3_the_articles_own) { EXPECT_EQ(on_order("#request.orderId + ':' + #request.userId"), "7:3"); }

TEST(KeyExpression, a_group_in_a_large_body_is_not_taken_for_empty) {
    const auto padded = [](std::size_t size) {
        return Request{.content_type = "application/json",
                       .body = R"({"items":[1,2],"tags":{"a":1},"none":[ ],"id":"abc"})" + std::string(size, ' ')};
    };
    const Request small = padded(0), large = padded(JsonTape::max_unfolded_bytes);
    for (const char* text : {"#body.items.size()", "length(#body.tags)", "#body.items.isEmpty() ? 'a' : #body.id"}) {
        EXPECT_TRUE(evaluate(text, small)) << text;
        const Error error = error_of(evaluate(text, large));
        EXPECT_EQ(error.code(), "key-invalid");
        EXPECT_THAT(error.message(), HasSubstr("above 256 KiB"));
    }
    EXPECT_EQ(value_of(evaluate("#body.none.size()", large)), "0");
    EXPECT_EQ(value_of(evaluate("#body.id.length()", large)), "3");
    EXPECT_EQ(value_of(evaluate("#body.items[1]", large)), "2");
}

TEST(KeyExpression, S3_access) {
    EXPECT_EQ(on_order("#count"), "5");
    EXPECT_EQ(on_order("#request.nested.deep.id"), "x");
    EXPECT_EQ(on_order("#request['orderId']"), "7");
    EXPECT_EQ(on_order("#request.tags['the key']"), "v");
    EXPECT_EQ(on_order("#request.tags[\"a'b\"] + '-' + #request.tags['a''b']"), "q-q");
    EXPECT_EQ(on_order("#request.items[1].sku"), "B");
    EXPECT_EQ(on_order("#request.getOrderId()"), "7");
    EXPECT_EQ(on_order("#request?.nested?.deep?.id"), "x");
    EXPECT_EQ(on_order("#request.amount"), "9.9");
    EXPECT_EQ(on_order("#request.vip"), "true");
    EXPECT_EQ(on_order("(#request).orderId"), "7");
}

TEST(KeyExpression, S3_null_safe_access_and_elvis) {
    EXPECT_EQ(on_order("#request.none?.id ?: #request.orderId"), "7");
    EXPECT_EQ(on_order("#request.absent?.a?.b ?: #request.orderId"), "7");
    EXPECT_EQ(on_order("#request.none?.[0] ?: #request.orderId"), "7");
    EXPECT_EQ(on_order("#request.none?.trim() ?: #request.orderId"), "7");
    EXPECT_EQ(on_order("#request.empty ?: #request.orderId"), "7") << "empty text counts as nothing, as in SpEL";
    EXPECT_EQ(on_order("#request.zero ?: #request.orderId"), "0");
    EXPECT_EQ(on_order("#request.items[7]?.sku ?: #request.orderId"), "7");
    EXPECT_EQ(on_order("(#request.absent ?: 'none') + ':' + #request.orderId"), "none:7");
}

TEST(KeyExpression, S3_B024_null_and_blank_are_errors_never_a_key) {
    for (const char* text : {"#request.none",
                             "#request.absent",
                             "#request.blank",
                             "#request.empty",
                             "#request.none?.id",
                             "#request.none + ':' + #request.orderId",
                             "#request.orderId + #request.absent",
                             "#request.orderId + ':' + #request.blank",
                             "#request.absent.id",
                             "#request.none[0]",
                             "#request.items[2]",
                             "#request.none.trim()",
                             "lower(#request.none)",
                             "sha256(#request.empty)",
                             "#request.vip ? null : #request.orderId",
                             "#request.blank.trim()",
                             "#request.blank.trim() + 'x'",
                             "#request.vip ? 'a' : #request.orderId",
                             "#request.absent ?: 'constant'",
                             "format('%s-%s', #request.orderId, #request.none)",
                             "#request.none.toString()"}) {
        EXPECT_THAT(fails_on_order(text), Refuses("key-missing")) << text;
    }
    EXPECT_THAT(evaluate("#request.id", json_request("")), Refuses("key-missing"));
    EXPECT_THAT(evaluate("#request", json_request("null")), Refuses("key-missing"));
}

TEST(KeyExpression, S3_what_is_no_single_value_is_an_error) {
    for (const char* text : {"#request.orderId.x", "#request.items.sku", "#request[0]", "#request.orderId[0]",
                             "#request == 1", "#request.items < 1", "1 < '1' + #count", "#request.orderId ? 1 : #count",
                             "!#count", "#request.vip and #count", "#count or #request.vip", "#request.vip < true",
                             "lower(#request.items)", "trim(#request)", "#request.name.substring(99)",
                             "#request.name.substring(0, 99)", "#nobody", "#headers", "#path"}) {
        EXPECT_THAT(fails_on_order(text), Refuses("key-invalid")) << text;
    }
    for (const char* text : {"#headers", "#headers == 1", "lower(#headers)", "#nobody"})
        EXPECT_THAT(evaluate(text, json_request("{}")), Refuses("key-invalid")) << text;
}

TEST(KeyExpression, C56_errors_name_the_part_by_its_source_never_by_its_value) {
    const auto error = error_of(
        evaluate("#request.card.number + ':' + #request.gone", json_request(R"({"card":{"number":"4111-secret"}})")));
    EXPECT_THAT(error.message(), HasSubstr("#request.gone"));
    EXPECT_THAT(error.text(), Not(HasSubstr("4111")));
    EXPECT_THAT(error_of(fails_on_order("#request.orderId + #request.none.x")).message(),
                HasSubstr("#request.none is null"));
}

TEST(KeyExpression, S3_decisions) {
    EXPECT_EQ(on_order("#request.vip ? 'v' + #count : 'n' + #count"), "v5");
    EXPECT_EQ(on_order("#request.none != null ? #request.none : #count"), "5");
    for (const char* condition : {"#count == 5",
                                  "#count == 5.0",
                                  "5 eq #count",
                                  "#count != 4",
                                  "#count ne '5'",
                                  "#count < 6",
                                  "#count lt 10",
                                  "#count <= 5",
                                  "#count LE 5",
                                  "#count > 4.999",
                                  "#count gt -1",
                                  "#count >= 5",
                                  "#count ge 5",
                                  "#request.none == null",
                                  "null == #request.absent",
                                  "#request.orderId != null",
                                  "'a' < 'b'",
                                  "'a' <= 'a'",
                                  "#request.vip",
                                  "#request.vip == true",
                                  "!false",
                                  "not false",
                                  "NOT (1 > 2)",
                                  "true and #request.vip",
                                  "false || true",
                                  "true && true",
                                  "false or #request.vip",
                                  "true or #request",
                                  "!(false and #request)",
                                  "'10' != 10",
                                  "#request.vip != 'true'",
                                  "#request.nested.deep.id == 'x'",
                                  "#request.name.trim().equals('Ann B')",
                                  "#request.empty.isEmpty()",
                                  "!#request.name.isEmpty()",
                                  "#request.list.isEmpty()",
                                  "#request.items.size() == 2",
                                  "#request.tags.size() == 2",
                                  "length('äö') == 2",
                                  "'1' + #count == '15'",
                                  "\"q\" == 'q'",
                                  "#request.umlaut.length() == 5",
                                  "0.1 + '' == '0.1'",
                                  "9007199254740993 > 9007199254740992",
                                  "-1 < 0"}) {
        EXPECT_EQ(on_order(std::string(condition) + " ? #count : #request.orderId"), "5") << condition;
    }
    for (const char* condition :
         {"#count == '5'", "#request.none == 0", "#request.empty == null", "#request.vip == 1", "false and true",
          "'b' < 'a'", "#count > 5", "#count < 5", "#count >= 5.1", "!true"}) {
        EXPECT_EQ(on_order(std::string(condition) + " ? #count : #request.orderId"), "7") << condition;
    }
}

TEST(KeyExpression, S3_functions) {
    EXPECT_EQ(on_order("#request.name.trim().toLowerCase()"), "ann b");
    EXPECT_EQ(on_order("lower(trim(#request.name))"), "ann b");
    EXPECT_EQ(on_order("#upper(#request.nested.deep.id)"), "X");
    EXPECT_EQ(on_order("#request.nested.deep.id.toUpperCase()"), "X");
    EXPECT_EQ(on_order("#request.name.trim().substring(0, 3)"), "Ann");
    EXPECT_EQ(on_order("substring(trim(#request.name), 4)"), "B");
    EXPECT_EQ(on_order("#request.umlaut.substring(2, 4)"), "öß") << "characters, not bytes";
    EXPECT_EQ(on_order("#request.umlaut.substring(0, 5)"), "Größe");
    EXPECT_EQ(on_order("sha256(#request.orderId)"), base::to_hex(base::sha256("7")));
    EXPECT_EQ(on_order("format('%s-%d%%', #request.orderId, #count)"), "7-5%");
    EXPECT_EQ(on_order("format('%s', #count)"), "5");
    EXPECT_EQ(on_order("#request.nested.deep.id.concat('-y')"), "x-y");
    EXPECT_EQ(on_order("#count.toString()"), "5");
    EXPECT_EQ(on_order("#request.name.length()"), "9");
    EXPECT_EQ(on_order("lower(#request.vip) + ':' + trim(#count)"), "true:5");
    EXPECT_EQ(on_order("trim(' ' + #count + ':' + #request.orderId + ' ')"), "5:7");
    EXPECT_THAT(fails_on_order("format('') + #request.none"), Refuses("key-missing"));
    EXPECT_EQ(on_order("format('') + #count"), "5");
    EXPECT_EQ(on_order("trim(format('')) + #count"), "5");
}

TEST(KeyExpression, plus_always_joins) {
    EXPECT_NE(value_of(evaluate("#a + #b", call(R"({"a":1,"b":2})"))), "3");
    EXPECT_NE(value_of(evaluate("#a + #b", call(R"({"a":1,"b":2})"))),
              value_of(evaluate("#a + #b", call(R"({"a":2,"b":1})"))));
}

TEST(KeyExpression, S3_variables_of_requests) {
    Request request = json_request(R"({"id":1})");
    request.query = "a=1%2B&b=2&b=3";
    request.headers = {{"X-Biz", " b1 "}, {"X-Two", "1"}, {"X-Two", "2"}};
    request.principal = "u1";
    const auto on = [&](std::string_view text) { return evaluate(text, request); };
    EXPECT_EQ(value_of(on("#request.id + '/' + #body.id")), "1/1");
    EXPECT_EQ(value_of(on("#headers['x-biz']")), "b1");
    EXPECT_EQ(value_of(on("#query['a']")), "1+");
    EXPECT_EQ(value_of(on("#query.a")), "1+");
    EXPECT_EQ(value_of(on("#method + ' ' + #path")), "POST /orders");
    EXPECT_EQ(value_of(on("#principal")), "u1");
    EXPECT_THAT(on("#tenant"), Refuses("key-missing"));
    EXPECT_THAT(on("#headers['absent']"), Refuses("key-missing"));
    EXPECT_THAT(on("#headers['x-two']"), Refuses("key-invalid"));
    EXPECT_THAT(on("#query['absent']"), Refuses("key-missing"));
    EXPECT_THAT(on("#query.b"), Refuses("body-invalid"));
    EXPECT_THAT(on("#unknown"), Refuses("key-invalid"));
    request.query = "a=%zz";
    EXPECT_THAT(on("#query.a"), Refuses("key-invalid"));
    request.body = "{";
    EXPECT_THAT(on("#request.id"), Refuses("body-invalid"));
    EXPECT_EQ(value_of(evaluate("#request.a", {.content_type = "application/x-www-form-urlencoded", .body = "a=x+y"})),
              "x y");
    EXPECT_EQ(value_of(evaluate("#request['k']", {.body = R"({"k":"v"})"})), "v") << "a message needs no content type";
    EXPECT_THAT(evaluate("#method + #path", {}), Refuses("key-missing"));
}

TEST(KeyExpression, S3_variables_of_calls_are_the_arguments) {
    EXPECT_EQ(
        value_of(evaluate("#path + #principal", {.body = R"({"path":"p"})", .principal = "u", .arguments = true})),
        "~1:p1:u");
    EXPECT_EQ(value_of(evaluate("#tenant", {.tenant = "t", .arguments = true})), "t");
    EXPECT_EQ(value_of(evaluate("#tenant", {.body = R"({"tenant":"mine"})", .tenant = "t", .arguments = true})),
              "mine");
    EXPECT_THAT(evaluate("#request", call("{}")), Refuses("key-invalid"));
    EXPECT_THAT(evaluate("#request", call("")), Refuses("key-invalid"));
    EXPECT_THAT(evaluate("#a", call("[1")), Refuses("body-invalid"));
    EXPECT_THAT(evaluate("#a", call(R"({"a":1,"a":2})")), Refuses("body-invalid"));
}

TEST(KeyExpression, Z21_joined_parts_cant_collide) {
    const auto key = [](std::string_view text, std::string a, std::string b) {
        return value_of(evaluate(text, call("{\"a\":\"" + a + "\",\"b\":\"" + b + "\"}")));
    };
    for (const char* rule : {"#a + ':' + #b", "#a + #b", "format('%s:%s', #a, #b)", "lower(#a + ':' + #b)",
                             "sha256(#a + ':' + #b)", "(#a + ':') + #b", "#a.concat(':').concat(#b)",
                             "(#a ?: 'none') + ':' + #b", "trim(#a + ':' + #b)", "'x' + sha256(#a + #b)"}) {
        EXPECT_NE(key(rule, "1:2", "3"), key(rule, "1", "2:3")) << rule;
        EXPECT_NE(key(rule, "1", "23"), key(rule, "12", "3")) << rule;
    }
    const char* branches = "#b == '-' ? #a : #a + ':' + #b";
    EXPECT_NE(key(branches, "1:2", "-"), key(branches, "1", "2"));
    const char* prefixes = "#b == '-' ? #a : 'x' + #b";
    EXPECT_NE(key(prefixes, "x1", "-"), key(prefixes, "-", "1"));
    const char* inner = "(#b == '-' ? #a : #a + ':' + #b) + '.' + #a";
    EXPECT_NE(key(inner, "1:2", "-"), key(inner, "1:2", "2"));
    const char* raised = "#b == '-' ? #a : upper('x') + #b";
    EXPECT_NE(key(raised, "X1", "-"), key(raised, "-", "1"));
}

TEST(KeyExpression, Z21_property_random_values_never_meet) {
    ParseError error;
    std::mt19937_64 random(33);
    for (const char* rule : {"#a + ':' + #b", "#a + #b", "'k' + #a + '::' + #b + 'k'", "format('%s~%s', #a, #b)",
                             "#a == '1' ? #b : #a + ':' + #b"}) {
        const auto expression = KeyExpression::parse(rule, error);
        ASSERT_TRUE(expression);
        std::map<std::string, std::pair<std::string, std::string>> seen;
        for (int round = 0; round < 3000; ++round) {
            const auto a = random_text(random, "1:~k", 3) + "1", b = random_text(random, "1:~k", 3) + "1";
            const Request request = call("{\"a\":\"" + a + "\",\"b\":\"" + b + "\"}");
            Body body(request, limits);
            const auto key = value_of(expression->evaluate(request, body, limits));
            // In the last rule a branch drops `a` on purpose when it is "1".
            const auto [place, fresh] = seen.emplace(key, std::pair(a, b));
            ASSERT_TRUE(fresh || place->second == std::pair(a, b)) << rule << " " << key;
        }
    }
}

TEST(KeyExpression, texts_beyond_any_key_are_refused) {
    const std::string large(70000, 'x');
    EXPECT_THAT(evaluate("#a", call("{\"a\":\"" + large + "\"}")), Refuses("key-invalid"));
    EXPECT_THAT(evaluate("sha256(#a)", call("{\"a\":\"" + large + "\"}")), Refuses("key-invalid"));
    EXPECT_THAT(evaluate("#a", call("{\"a\":\"" + large.substr(0, 5000) + "\"}")), Refuses("key-invalid"));
    EXPECT_THAT(evaluate("#a", call("{\"a\":1e5000}")), Refuses("key-invalid"));
}

}  // namespace
}  // namespace nebis::identify_test
