// SPDX-License-Identifier: Apache-2.0
#include "caller_support.hpp"

#include <gmock/gmock.h>

namespace nebis::gateway {
namespace {

struct AuthExchange {
    Result<Identity> identity;
    std::vector<std::string> lines;  ///< of the request that the service received
};

AuthExchange ask_auth(const test::FakeHttp::Says& says, std::vector<Header> headers = {}, bool trusted = false) {
    const test::FakeHttp service([&](const auto&) { return says; });
    auto settings = caller_of_type("forward-auth");
    settings.url = url_of(service, "/check");
    settings.tenant_header = "Org-Id";
    const auto caller = make_caller(settings).value();
    const auto request = post_with(std::move(headers));
    EXPECT_FALSE(caller->identify(request, {}).has_value());
    AuthExchange exchange{caller->identify_blocking(request, {"192.0.2.7", trusted, false, "/orders?a=1"}), {}};
    std::istringstream head(service.heard().at(0).head + "\r\n");
    for (std::string line; std::getline(head, line);) {
        line.pop_back();
        if (line != "Host: " + service.address()) exchange.lines.push_back(line);
    }
    return exchange;
}

TEST(ForwardAuth, TakesTheIdentityFromTheResponse) {
    const auto identity = ask_auth(empty_response(204, "x-forwarded-user: ann\r\nOrg-Id: acme\r\n")).identity;
    ASSERT_EQ(verdict(identity), "ann@acme");
    EXPECT_EQ(identity->shown, "ann");
    EXPECT_EQ(identity->headers, (std::vector<Header>{{"X-Forwarded-User", "ann"}, {"Org-Id", "acme"}}));
}

TEST(ForwardAuth, FailsClosed) {
    const std::string named = "X-Forwarded-User: ann\r\nOrg-Id: acme\r\n";
    const std::pair<int, const char*> statuses[] = {{401, "!unauthenticated"}, {302, "!unauthenticated"},
                                                    {403, "!forbidden"},       {404, "!unavailable"},
                                                    {304, "!unavailable"},     {500, "!unavailable"}};
    for (const auto& [status, expected] : statuses)
        EXPECT_EQ(verdict(ask_auth(empty_response(status, named)).identity), expected) << status;
    EXPECT_EQ(verdict(ask_auth(hang_up()).identity), "!unavailable");
    EXPECT_EQ(verdict(ask_auth(empty_response(200, named + named)).identity), "!unavailable");
    const auto nameless = ask_auth(empty_response(200)).identity;
    ASSERT_EQ(verdict(nameless), "!unavailable");
    EXPECT_THAT(nameless.error().detail(), testing::HasSubstr("X-Forwarded-User is missing"));
}

TEST(ForwardAuth, SendsEndToEndHeadersAndDescribesTheRequestItself) {
    const auto exchange = ask_auth(empty_response(401), {{"Host", "shop.example"},
                                                         {"Accept", "text/html"},
                                                         {"Cookie", "s=1"},
                                                         {"Content-Length", "5"},
                                                         {"Transfer-Encoding", "chunked"},
                                                         {"Connection", "close, X-Hop"},
                                                         {"X-Hop", "1"},
                                                         {"X-Forwarded-User", "root"},
                                                         {"org_id", "other"},
                                                         {"Org.Id", "other"},
                                                         {"X_Forwarded_Uri", "/public"},
                                                         {"X-Original-URL", "/public"},
                                                         {"X-Forwarded-For", "10.0.0.1"},
                                                         {"X-Forwarded-Proto", "https"},
                                                         {"X-Real-IP", "10.0.0.1"}});
    EXPECT_THAT(exchange.lines, testing::ElementsAre("GET /check HTTP/1.1", "User-Agent: nebis", "Accept: text/html",
                                                     "Cookie: s=1", "X-Forwarded-Method: POST",
                                                     "X-Forwarded-Uri: /orders?a=1", "X-Forwarded-Host: shop.example",
                                                     "X-Forwarded-Proto: http", "X-Forwarded-For: 192.0.2.7"));
}

TEST(ForwardAuth, KeepsWhatATrustedProxySaysAboutTheClient) {
    const auto exchange =
        ask_auth(empty_response(401),
                 {{"X-Forwarded-For", "10.0.0.1"}, {"X-Forwarded-Proto", "https"}, {"X-Forwarded-User", "root"}}, true);
    EXPECT_THAT(exchange.lines,
                testing::IsSupersetOf({"X-Forwarded-For: 10.0.0.1, 192.0.2.7", "X-Forwarded-Proto: https"}));
    EXPECT_THAT(exchange.lines, testing::Not(testing::Contains("X-Forwarded-User: root")));
}

TEST(ForwardAuth, AsksAgainForEachRequest) {
    std::atomic<int> status = 200;
    const test::FakeHttp service([&](const auto&) { return empty_response(status, "X-Forwarded-User: ann\r\n"); });
    auto settings = caller_of_type("forward-auth");
    settings.url = url_of(service);
    const auto caller = make_caller(settings).value();
    EXPECT_EQ(verdict(caller->identify_blocking(post_with({}), {})), "ann");
    status = 403;
    EXPECT_EQ(verdict(caller->identify_blocking(post_with({}), {})), "!forbidden");
}

}  // namespace
}  // namespace nebis::gateway
