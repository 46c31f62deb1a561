// SPDX-License-Identifier: Apache-2.0
// URLs, and replies that the test node cannot be made to send.
#include "elasticsearch/nodes.hpp"
#include "search_node.hpp"
#include "support/fake_http.hpp"

#include <gmock/gmock.h>

namespace nebis::test {
namespace {

TEST(SearchUrl, takes_the_usual_spellings) {
    const auto parsed = [](std::string_view url) {
        const auto nodes = elasticsearch::parse_nodes(url, false).value();
        std::string text = (nodes.tls ? "tls " : "") + nodes.username + "|" + nodes.password + "|" + nodes.path;
        for (const std::string& address : nodes.addresses) text += " " + address;
        return text;
    };
    EXPECT_EQ(parsed("HTTPS://a/"), "tls || a:443");
    EXPECT_EQ(parsed("opensearch://a,[::1]:9201"), "|| a:9200 [::1]:9201");
    EXPECT_EQ(parsed(" http://u:p@a:1/es/, http://u:p@b:2/es"), "u|p|/es a:1 b:2");
    EXPECT_EQ(parsed("https://u:p%2C@:/#+@a:1,b:2"), "tls u|p,@:/#+| a:1 b:2");
    EXPECT_EQ(parsed("a:9201"), "|| a:9201");
}

TEST(SearchUrl, errors_quote_no_password) {
    for (const char* const url :
         {"", "ftp://u:4711@a", "http://u:4711,x@a", "http://u:4711@", "http://u:4711@a:0", "http://a?password=4711",
          "https://u:4711@a,http://b", "http://:4711@a", "http://u:4711@a b"})
        EXPECT_THAT(verdict_of(elasticsearch::store({.url = url})),
                    testing::AllOf(testing::StartsWith("misconfigured"), testing::Not(testing::HasSubstr("4711"))))
            << url;
}

FakeHttp::Says bulk_item(const std::string& members) {
    return http_says(R"({"items":[{"update":{"_index":"nebis-t-v1",)" + members + "}}]}");
}

TEST(SearchReply, an_uncertain_claim_is_maybe_applied_and_not_sent_again) {
    for (const FakeHttp::Says& reply :
         {FakeHttp::Says{"", true}, http_says("<html>"), http_says(R"({"items":[]})"),
          http_says("", "504 Gateway Timeout"), bulk_item(R"("result":"created")"),
          bulk_item(R"("status":503,"error":{"type":"unavailable_shards_exception","reason":"source[key-4711]"})"),
          bulk_item(R"("status":404,"error":{"type":"shard_not_found_exception"})")}) {
        const FakeHttp node([&](const FakeHttp::Heard& request) {
            return request.body.find("\"state\"") == std::string::npos ? reply
                                                                       : bulk_item(R"("get":{"_source":{"now":1}})");
        });
        const auto store = elasticsearch::store({.url = node.address() + "," + node.address(),
                                                 .table = "t",
                                                 .credentials = {.api_key = "a2V5"},
                                                 .connect_timeout = std::chrono::seconds(20)})
                               .value();
        EXPECT_THAT(verdict_of(claim_key(*store->open(search_deadline()).value(), "key-4711")),
                    testing::AllOf(testing::StartsWith("maybe_applied"), testing::Not(testing::HasSubstr("key-4711"))))
            << reply.bytes;
        ASSERT_EQ(node.heard().size(), 2U);
        EXPECT_THAT(node.heard()[1].head, testing::HasSubstr("Authorization: ApiKey a2V5"));
    }
}

TEST(SearchReply, lifecycle_policies_are_refused) {
    const auto verify = [](const std::string& members) {
        const FakeHttp node([&](const auto&) {
            return http_says(R"({"nebis-t-v1":{"aliases":{"nebis-t":{}},"mappings":{"_meta":{"nebis_schema":1}},)" +
                             members + "}}");
        });
        return verdict_of(
            elasticsearch::store({.url = node.address(), .table = "t", .connect_timeout = std::chrono::seconds(20)})
                .value()
                ->verify(search_deadline()));
    };
    EXPECT_THAT(verify(R"("settings":{"index.lifecycle.name":"logs"})"), testing::HasSubstr(R"(lifecycle.name":null)"));
    EXPECT_THAT(verify(R"("index.plugins.index_state_management.policy_id":"logs")"),
                testing::HasSubstr("_ism/remove"));
}

}  // namespace
}  // namespace nebis::test
