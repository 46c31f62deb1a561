// SPDX-License-Identifier: Apache-2.0
#include "callers/resolver.hpp"

#include "caller_support.hpp"

#include <gtest/gtest.h>

namespace nebis::gateway {
namespace {

Result<Resolution> ask_at(const test::FakeHttp& server) {
    return ask_resolver(
        {url_of(server, "/did"), "", "pay", "k\"1", "ann", "", "POST", "/orders", 18446744073709551615U},
        std::chrono::steady_clock::now() + ample_time);
}

Result<Resolution> resolved_by(const std::string& body, const std::string& status = "200 OK") {
    return ask_at(test::FakeHttp([&](const auto&) { return test::http_says(body, status); }));
}

TEST(Resolver, PostsTheQuestion) {
    const test::FakeHttp server([](const auto&) { return test::http_says(R"({"outcome":"did-not-happen"})"); });
    EXPECT_EQ(ask_at(server).value().kind, Resolution::Kind::did_not_happen);
    EXPECT_TRUE(server.heard().at(0).head.starts_with("POST /did "));
    EXPECT_EQ(server.heard().at(0).body,
              R"({"operation":"pay","key":"k\"1","caller":"ann","tenant":"","method":"POST","path":"/orders",)"
              R"("fencing_token":18446744073709551615})");
}

TEST(Resolver, AJsonBodyKeepsItsText) {
    for (const std::string body :
         {R"({"total": 19.99, "id": 123456789012345678901, "body": "}"})", "[]", "1.50", "true"}) {
        for (const auto& answer : {R"( {"a":{"body":1}, "body" : )" + body + R"( ,"outcome":"happened","status":201} )",
                                   R"({"outcome":"happened","status":201,"body":)" + body + "}"}) {
            const auto resolution = resolved_by(answer).value();
            EXPECT_EQ(resolution.kind, Resolution::Kind::happened);
            EXPECT_EQ(resolution.response, (Response{201, {{"Content-Type", "application/json"}}, body}));
        }
    }
}

TEST(Resolver, TakesHeadersExceptFraming) {
    EXPECT_EQ(resolved_by(R"({"outcome":"happened","status":402,"body":"a\nb",
                              "headers":{"Link":["x","y"],"content-length":9,"Connection":"close"}})")
                  .value()
                  .response,
              (Response{402, {{"Link", "x"}, {"Link", "y"}}, "a\nb"}));
    EXPECT_EQ(resolved_by(R"({"outcome":"happened","status":200,"body":{},"headers":{"content-type":"a/b"}})")
                  .value()
                  .response,
              (Response{200, {{"content-type", "a/b"}}, "{}"}));
}

TEST(Resolver, AnythingElseLeavesTheOutcomeUnknown) {
    for (const char* body : {"", "[]", "{}", R"({"outcome":"maybe"})", R"({"outcome":"did-not-happen"} x)"})
        EXPECT_FALSE(resolved_by(body)) << body;
    for (const std::string rest :
         {R"("a":1)", R"("status":"201")", R"("status":101)", R"("status":600)", R"("status":204,"body":"x")",
          R"("status":200,"headers":[])", R"("status":200,"headers":{"a b":"c"})", R"("status":200,"headers":{"a":1})",
          R"("status":200,"headers":{"a":"b\r\nc: d"})"})
        EXPECT_FALSE(resolved_by(R"({"outcome":"happened",)" + rest + "}")) << rest;
    EXPECT_FALSE(resolved_by(R"({"outcome":"did-not-happen"})", "404 Not Found"));
    const auto broken = ask_at(test::FakeHttp([](const auto&) { return hang_up(); }));
    ASSERT_FALSE(broken);
    EXPECT_EQ(broken.error().kind(), ErrorKind::unavailable);
}

}  // namespace
}  // namespace nebis::gateway
