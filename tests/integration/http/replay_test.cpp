// SPDX-License-Identifier: Apache-2.0
#include "shop.hpp"

#include <boost/beast/zlib/inflate_stream.hpp>
#include <gmock/gmock.h>

/// Which headers a replay carries, over real connections (C30, C33).
namespace nebis::http {
namespace {

using namespace std::string_view_literals;

class HttpReplay : public ShopTest {
protected:
    /// All that a handler may answer, what isn't its business included.
    static Reply talkative(int run) {
        return {201,
                "{\"id\":" + std::to_string(run) + "}",
                {{"Location", "/orders/1"},
                 {"ETag", "\"v1\""},
                 {"Link", "</a>; rel=\"next\""},
                 {"X-Shop", "1"},
                 {"Link", "</b>; rel=\"prev\""},
                 {"Content-Type", "application/json; charset=utf-8"},
                 {"Last-Modified", "Wed, 09 Jun 2027 10:18:14 GMT"},
                 {"Content-Length", "7777"},
                 {"Transfer-Encoding", "chunked"},
                 {"Connection", "close, X-Hop"},
                 {"X-Hop", "1"},
                 {"Keep-Alive", "timeout=5"},
                 {"Date", "Thu, 01 Jan 1970 00:00:00 GMT"},
                 {"Vary", "Accept"},
                 {"X-RateLimit-Remaining", "3"},
                 {"Set-Cookie", "session=s1; Expires=Wed, 09 Jun 2027 10:18:14 GMT; HttpOnly"},
                 {"Set-Cookie", "csrf=c1"},
                 {"WWW-Authenticate", "Bearer realm=\"shop\""},
                 {"Authorization", "Bearer s1"},
                 {"Authentication-Info", "nextnonce=\"n1\""},
                 {"Proxy-Authenticate", "Basic"}}};
    }
    void serve_talkative(const std::string& configuration, ServerOptions options = {}) {
        options.listen = "127.0.0.1:0";
        shop.emplace(engine(configuration));
        web.emplace(*shop, std::move(options));
        web->post("/orders", by_header("createOrder"), [this](const Request&) { return talkative(++runs); });
        serve();
    }
    static std::vector<std::string> all(const test::HttpReply& reply, std::string_view name) {
        std::vector<std::string> values;
        for (const auto& [header, value] : reply.headers)
            if (header == name) values.push_back(value);
        return values;
    }

    std::optional<Engine> shop;
};

TEST_F(HttpReplay, C30_B071_allowed_headers_come_back_in_order_and_framing_is_made_anew) {
    serve_talkative("nebis: {idempotent: {http: {replay-headers: [X-Shop]}}}");
    auto one = client();  // one connection for all of it
    const auto first = one.post("/orders", "tea", {{"Idempotency-Key", "k"}});
    ASSERT_TRUE(first) << one.error();
    const auto again = one.post("/orders", "tea", {{"Idempotency-Key", "k"}});
    ASSERT_TRUE(again) << one.error();
    EXPECT_TRUE(replayed(*again));
    for (const auto* reply : {&*first, &*again}) {
        EXPECT_EQ(reply->status, 201);
        EXPECT_EQ(reply->body, "{\"id\":1}");
        EXPECT_EQ(reply->header("Location"), "/orders/1");
        EXPECT_EQ(reply->header("ETag"), "\"v1\"");
        EXPECT_EQ(reply->header("Last-Modified"), "Wed, 09 Jun 2027 10:18:14 GMT");
        EXPECT_EQ(reply->header("Content-Type"), "application/json; charset=utf-8");
        EXPECT_EQ(reply->header("X-Shop"), "1");
        EXPECT_EQ(reply->header("Vary"), "Accept");
        EXPECT_EQ(all(*reply, "Link"), (std::vector<std::string>{"</a>; rel=\"next\"", "</b>; rel=\"prev\""}));
        // The transport's own: one each, and true.
        EXPECT_EQ(all(*reply, "Content-Length"), std::vector<std::string>{"8"});
        EXPECT_EQ(reply->count("Date"), 1u);
        EXPECT_EQ(reply->header("Date").find("1970"), std::string::npos);
        for (const auto* hop : {"Transfer-Encoding", "Connection", "Keep-Alive", "X-Hop"})
            EXPECT_EQ(reply->count(hop), 0u) << hop;
    }
    // Not configured, so the first caller's alone.
    EXPECT_EQ(first->count("X-RateLimit-Remaining"), 1u);
    EXPECT_EQ(again->count("X-RateLimit-Remaining"), 0u);
    // The order among the kept ones is the handler's; this client's parser puts repeats of a name side by side.
    std::vector<std::string> order;
    for (const auto& [name, value] : again->headers)
        if (name == "Location" || name == "ETag" || name == "Link" || name == "X-Shop") order.push_back(name);
    EXPECT_EQ(order, (std::vector<std::string>{"Location", "ETag", "Link", "Link", "X-Shop"}));
    EXPECT_EQ(one.get("/nowhere")->status, 404) << "and the connection is in order";
    EXPECT_TRUE(one.connected());
    EXPECT_EQ(runs, 1);
}

TEST_F(HttpReplay, C33_B074_cookies_and_challenges_reach_the_first_caller_and_are_never_stored_or_replayed) {
    // Whoever lists them wins nothing: the deny list stands above.
    ServerOptions options;
    options.principal = [](const Request& request) -> Result<std::optional<Principal>> {
        return std::optional<Principal>(Principal{**request.header("X-User"), ""});
    };
    serve_talkative(
        "nebis: {idempotent: {http: {replay-headers: [Set-Cookie, WWW-Authenticate, Authorization, "
        "Authentication-Info, Proxy-Authenticate, Connection, Content-Length, Date]}}}",
        std::move(options));
    const auto as = [&](const std::string& user, const std::string& session) {
        return post("k", "tea", "/orders", {{"X-User", user}, {"Cookie", "session=" + session}});
    };
    const auto first = as("alice", "s0");
    EXPECT_EQ(all(first, "Set-Cookie"),
              (std::vector<std::string>{"session=s1; Expires=Wed, 09 Jun 2027 10:18:14 GMT; HttpOnly", "csrf=c1"}));
    EXPECT_EQ(first.header("WWW-Authenticate"), "Bearer realm=\"shop\"");
    const auto expect_bare = [](const test::HttpReply& reply) {
        EXPECT_TRUE(replayed(reply));
        EXPECT_EQ(reply.body, "{\"id\":1}");
        for (const auto* secret :
             {"Set-Cookie", "WWW-Authenticate", "Authorization", "Authentication-Info", "Proxy-Authenticate"})
            EXPECT_EQ(reply.count(secret), 0u) << secret;
    };
    expect_bare(as("alice", "s1"));
    expect_bare(as("alice", "rotated"));  // another session of the same caller
    EXPECT_EQ(as("bob", "s1").body, "{\"id\":2}") << "another caller's key is another record (C54)";
    // Nothing of it lies in the store either.
    nebis::Request alices;
    alices.headers = {{"Idempotency-Key", "k"}};
    alices.principal = "alice";
    const auto row = shop->inspect(shop->operation(by_header("createOrder")).value(), alices).value();
    ASSERT_TRUE(row && row->response);
    for (const auto& [name, value] : row->response->headers)
        for (const auto* part : {"session=", "csrf=", "Bearer", "nonce", "Basic"})
            EXPECT_EQ(value.find(part), std::string::npos) << name;
    std::vector<std::string> names;
    for (const auto& [name, value] : row->response->headers) names.push_back(name);
    EXPECT_THAT(names, testing::UnorderedElementsAre("Location", "ETag", "Link", "X-Shop", "Link", "Content-Type",
                                                     "Last-Modified", "Vary", "Nebis-Sender"));
}

/// What a client does with `Content-Encoding: gzip`.
std::string gunzip(const std::string& packed) {
    constexpr std::size_t head = 10, tail = 8;  // of a file without a name
    if (packed.size() < head + tail) return "no gzip: " + packed;
    std::string text(1'000, '\0');
    boost::beast::zlib::inflate_stream stream;
    boost::beast::zlib::z_params z{};
    z.next_in = packed.data() + head;
    z.avail_in = packed.size() - head - tail;
    z.next_out = text.data();
    z.avail_out = text.size();
    boost::system::error_code code;
    stream.write(z, boost::beast::zlib::Flush::finish, code);
    text.resize(z.total_out);
    return text;
}

TEST_F(HttpReplay, C34_an_answer_that_the_handler_compressed_can_be_read_by_its_duplicate) {
    // {"id":1,"item":"tea"}
    constexpr std::string_view packed =
        "\x1f\x8b\x08\x00\x00\x00\x00\x00\x02\x03\xab\x56\xca\x4c\x51\xb2\x32\xd4\x51\xca\x2c\x49\xcd\x55\xb2\x52\x2a"
        "\x49\x4d"
        "\x54\xaa\x05\x00\xc6\x74\x1f\x5c\x15\x00\x00\x00"sv;
    open().post("/orders", by_header(), [&](const Request&) {
        ++runs;
        return Reply{201,
                     std::string(packed),
                     {{"Content-Type", "application/json"}, {"Content-Encoding", "gzip"}, {"Vary", "Accept-Encoding"}}};
    });
    serve();
    for (const bool again : {false, true}) {
        const auto reply = post("k", "tea", "/orders", {{"Accept-Encoding", "gzip"}});
        EXPECT_EQ(replayed(reply), again);
        EXPECT_EQ(reply.body, packed);
        ASSERT_EQ(reply.header("Content-Encoding"), "gzip") << "else nobody knows how to read it";
        EXPECT_EQ(gunzip(reply.body), R"({"id":1,"item":"tea"})");
        EXPECT_EQ(reply.header("Vary"), "Accept-Encoding");
    }
    EXPECT_EQ(runs, 1);
}

TEST_F(HttpReplay, C34_a_part_says_in_its_replay_too_which_part_it_is) {
    open().post("/report", by_header(), [&](const Request&) {
        ++runs;
        return Reply{206, "3456", {{"Content-Type", "text/plain"}, {"Content-Range", "bytes 3-6/10"}}};
    });
    serve();
    for (const bool again : {false, true}) {
        const auto reply = post("k", "tea", "/report", {{"Range", "bytes=3-6"}});
        EXPECT_EQ(replayed(reply), again);
        EXPECT_EQ(reply.status, 206);
        EXPECT_EQ(reply.body, "3456");
        EXPECT_EQ(reply.header("Content-Range"), "bytes 3-6/10");
    }
    EXPECT_EQ(post("k", "tea", "/report", {{"Range", "bytes=0-2"}}).status, 422) << "another part is another request";
    EXPECT_EQ(runs, 1);
}

TEST_F(HttpReplay, a_retryable_refusal_releases_the_key_and_all_safe_headers_are_replayed) {
    web.emplace(engine(), ServerOptions{.listen = "127.0.0.1:0"});
    web->post("/orders", by_header(), [this](const Request&) {
        if (++runs == 1) return Reply{409, "", {{"Retry-After", "1"}}};
        if (runs == 2) return Reply{200, "", {{"Idempotency-Outcome", "not-executed"}}};
        return talkative(runs);
    });
    serve();
    for (const int status : {409, 200, 201}) EXPECT_EQ(post("k1").status, status);
    const auto again = post("k1");
    EXPECT_TRUE(replayed(again));
    EXPECT_EQ(again.header("X-Shop"), "1");
    EXPECT_NE(again.header("X-Hop"), "1");
    EXPECT_NE(again.header("X-RateLimit-Remaining"), "3");
}

}  // namespace
}  // namespace nebis::http
