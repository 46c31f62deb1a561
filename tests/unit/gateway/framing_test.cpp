// SPDX-License-Identifier: Apache-2.0
// The gateway and the library's server judge Host, Content-Length and Transfer-Encoding alike.
#include "net/head.hpp"
#include "net/message.hpp"

#include <gtest/gtest.h>

namespace nebis::gateway {
namespace {

struct FramingCase {
    std::vector<Header> headers;
    std::string expected;  ///< the word of the fault, or how the body ends
    unsigned version = 11;
};

std::string body_end(bool chunked, std::optional<std::uint64_t> length) {
    return chunked ? "chunked" : length ? std::to_string(*length) : "no body";
}

std::string in_gateway(const FramingCase& one) {
    std::string text = one.version == 11 ? "POST / HTTP/1.1\r\n" : "POST / HTTP/1.0\r\n";
    for (const Header& header : one.headers) text += header.name + ": " + header.value + "\r\n";
    Head head;
    if (const auto fault = parse_request(text + "\r\n", head)) return std::string(fault->word);
    return body_end(head.framing == Framing::chunked, head.content_length);
}

std::string in_library(const FramingCase& one) {
    const auto checked = http::check_head({"POST", "/", one.version, &one.headers});
    if (const auto* fault = std::get_if<http::Fault>(&checked)) return std::string(fault->word);
    const auto& facts = std::get<http::HeadFacts>(checked);
    return body_end(facts.chunked, facts.content_length);
}

TEST(FramingRules, are_the_same_in_both_servers) {
    const Header host{"Host", "a"}, five{"Content-Length", "5"}, chunked{"Transfer-Encoding", "chunked"};
    std::vector<FramingCase> cases{{{host}, "no body"},
                                   {{}, "bad-request"},
                                   {{}, "no body", 10},
                                   {{host, host}, "bad-request"},
                                   {{{"Host", "a/b"}}, "bad-request"},
                                   {{{"host", "[::1]:80"}, {"content-length", "007"}}, "7"},
                                   {{host, five, five}, "bad-request"},
                                   {{host, five, chunked}, "bad-request"},
                                   {{host, chunked, five}, "bad-request"},
                                   {{host, {"Transfer-Encoding", "Chunked"}}, "chunked"},
                                   {{host, chunked, chunked}, "bad-request"},
                                   {{host, chunked}, "bad-request", 10},
                                   {{host, {"Transfer-Encoding", "gzip, chunked"}}, "not-implemented"}};
    for (const char* value : {"", "+5", "-1", "0x5", "5, 5", "1234567890123456789"})
        cases.push_back({{host, {"Content-Length", value}}, "bad-request"});
    for (const char* value : {"", "identity", "chunked, gzip", "chunked, chunked", ",chunked"})
        cases.push_back({{host, {"Transfer-Encoding", value}}, "bad-request"});
    for (std::size_t i = 0; i < cases.size(); ++i) {
        EXPECT_EQ(in_gateway(cases[i]), cases[i].expected) << "case " << i;
        EXPECT_EQ(in_library(cases[i]), cases[i].expected) << "case " << i;
    }
}

TEST(FramingRules, only_the_gateway_leaves_an_empty_host_to_its_service) {
    const FramingCase empty{{{"Host", ""}}, {}};
    EXPECT_EQ(in_gateway(empty), "no body");
    EXPECT_EQ(in_library(empty), "bad-request");
}

}  // namespace
}  // namespace nebis::gateway
