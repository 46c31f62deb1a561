// SPDX-License-Identifier: Apache-2.0
// Chunked bodies, trailers, pipelined requests and refused bodies: every buffer of a connection has a bound.
#include "wire_fixture.hpp"

namespace nebis::http {
namespace {

class WireFraming : public WireTest {
protected:
    void SetUp() override { start(); }
    static std::string chunked(const std::string& body) {
        return "POST /echo HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: chunked\r\n\r\n" + body;
    }
    static std::string repeated(const std::string& text, int times) {
        std::string out;
        for (int i = 0; i < times; ++i) out += text;
        return out;
    }
};

// The lines never end, so a refusal shows that the server did not wait to buffer them.
TEST_F(WireFraming, an_endless_chunk_line_or_trailer_is_refused_at_its_limit) {
    EXPECT_EQ(status_of(chunked("1;x=" + std::string(5'000, 'a'))), 400);
    EXPECT_EQ(status_of(chunked("1\r\na\r\n0;x=" + std::string(5'000, 'a'))), 400);
    EXPECT_EQ(status_of(chunked(std::string(17, '0'))), 400);
    EXPECT_EQ(status_of(chunked("0\r\nX: " + std::string(9'000, 'a'))), 431);
    EXPECT_EQ(status_of(chunked("0\r\n" + repeated("X: 1\r\n", 51))), 431);
    EXPECT_EQ(status_of(chunked(repeated("1;x=" + std::string(4'000, 'a') + "\r\na\r\n", 3))), 400);
    EXPECT_EQ(status_of(chunked("1;x=" + std::string(32 << 20, 'a'))), 400);
    EXPECT_EQ(site->served, 0);
}

TEST_F(WireFraming, ambiguous_framing_is_400_and_closes) {
    for (const char* body :
         {"1;x=\"a\nb\"\r\na\r\n0\r\n\r\n", "1;x=\"a\\\nb\"\r\na\r\n0\r\n\r\n", "1;x=\"a\r\nb\"\r\na\r\n0\r\n\r\n",
          "1\r\na\r\n0;x=\"\n\"\r\n\r\n", "1\r\na\n0\r\n\r\n", "0\r\nX: a\r\n b\r\n\r\n", "0\r\nX: a\r\n\tb\r\n\r\n",
          "0\r\nX: a\nY: b\r\n\r\n", "0\r\nGET / HTTP/1.1\r\n\r\n", "0\r\n\n"})
        EXPECT_EQ(status_of(chunked(body)), 400) << body;
    EXPECT_EQ(status_of("POST /echo HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: chunked, gzip\r\n\r\n0\r\n\r\n"), 400);
    EXPECT_EQ(site->served, 0);
}

TEST_F(WireFraming, valid_chunks_are_read_wherever_the_packets_end) {
    const std::string request = chunked("4;a=\"q\\\";\";b\r\n\r\n\n0\r\n00A\r\n0123456789\r\n0;c=d\r\nX: 1\r\n\r\n");
    auto one = client();
    for (std::size_t cut = 1; cut < request.size(); ++cut) {
        // The first answer shows that the server has read up to the cut.
        ASSERT_TRUE(one.send("GET /echo HTTP/1.1\r\nHost: a\r\n\r\n" + request.substr(0, cut)));
        ASSERT_TRUE(one.read()) << one.error();
        ASSERT_TRUE(one.send(request.substr(cut)));
        const auto reply = one.read();
        ASSERT_TRUE(reply) << cut << ' ' << one.error();
        ASSERT_EQ(reply->body, "POST /echo [\r\n\n00123456789]") << cut;
    }
}

TEST_F(WireFraming, pipelined_requests_larger_than_the_buffer_are_all_served) {
    constexpr int count = 100;
    const std::string trailer = "X: " + std::string(8'000, 't') + "\r\n";
    auto one = client();
    ASSERT_TRUE(
        one.send(repeated(chunked("1\r\na\r\n0;x=" + std::string(4'000, 'e') + "\r\n" + trailer + "\r\n"), count)));
    for (int i = 0; i < count; ++i) {
        const auto reply = one.read();
        ASSERT_TRUE(reply) << one.error();
        ASSERT_EQ(reply->body, "POST /echo [a]");
    }
}

TEST_F(WireFraming, a_client_that_sends_its_whole_body_first_reads_the_refusal) {
    const std::string body(32 << 20, 'x');
    for (const auto& [target, status] : {std::pair("/echo", 413), std::pair("/none", 404)}) {
        auto one = client();
        ASSERT_TRUE(one.send("POST " + std::string(target) + " HTTP/1.1\r\nHost: a\r\nContent-Length: " +
                             std::to_string(body.size()) + "\r\n\r\n" + body))
            << one.error();
        const auto reply = one.read();
        ASSERT_TRUE(reply) << one.error();
        EXPECT_EQ(reply->status, status);
    }
}

TEST_F(WireFraming, a_refused_client_that_never_stops_sending_is_cut_off) {
    auto options = quick();
    options.read_timeout = std::chrono::milliseconds(200);
    start(options);
    auto one = client();
    ASSERT_TRUE(one.send("POST /echo HTTP/1.1\r\nHost: a\r\nContent-Length: 999999999999\r\n\r\n"));
    EXPECT_TRUE(eventually([&] { return !one.send(std::string(1'000, 'x')); }, std::chrono::seconds(20)));
}

TEST_F(WireFraming, a_header_too_long_for_the_parser_is_431) {
    auto options = quick();
    options.head.max_bytes = 1 << 20;
    start(options);
    const std::string head = "GET /echo HTTP/1.1\r\nHost: a\r\nX: ";
    EXPECT_EQ(status_of(head + std::string(70'000, 'a') + "\r\n\r\n"), 431);
    EXPECT_EQ(status_of(head + std::string(60'000, 'a') + "\r\n\r\n"), 200);
}

}  // namespace
}  // namespace nebis::http
