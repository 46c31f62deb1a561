// SPDX-License-Identifier: Apache-2.0
// Instances on different platforms share one table, so they must compute the same bytes as the full library.
#include "base/digest.hpp"
#include "cases.hpp"
#include "identify/identify.hpp"
#include "nebis/codec.hpp"
#include "payload/aead.hpp"
#include "payload/response_format.hpp"

namespace nebis::platform_test {
namespace {

std::string short_digest(std::string_view bytes) { return base::to_hex(base::sha256(bytes)).substr(0, 16); }

/// Covers the trace id, whose key is derived from the content, and the request hash.
std::string identity_of(std::string type, std::string body, std::vector<Header> headers = {}) {
    Request request;
    request.method = "POST";
    request.path = "/订单";
    request.query = "%FF=1&z=2&é=3";
    request.principal = "用户";
    request.content_type = std::move(type);
    request.body = std::move(body);
    request.headers = std::move(headers);
    const auto identity = identify::Identifier::make({.operation = "pay"}).value().identify(request).value();
    return short_digest(identity.trace_id + base::to_hex(identity.hash.digest));
}

CASE(request_hashes_are_the_same_everywhere) {
    std::string form;
    for (int i = 0; i < 100; ++i)
        form += (i % 3 == 0 ? "%E9=" : "e=") + std::to_string(i) + "&";  // needs a stable sort
    EXPECT_TEXT(identity_of("application/json",
                            R"({"é":1.50,"z":[1e-7,-0.0,9007199254740993,1E300],"\ud83d\ude00":"\u0080"})") +
                    " " + identity_of("application/x-www-form-urlencoded", form) + " " +
                    identity_of("application/xml", "<a é='1'><b>订单</b></a>"),
                "95b499e9445a59d9 3f00c4c6e747b929 a411c90bf4ba1a21");
    std::string gzip;
    EXPECT(base::from_base64url("H4sIAAAAAAAAA6tWSlSyUjCsBQCXjqH7CAAAAA", gzip));
    EXPECT_TEXT(identity_of("application/json", gzip, {{"Content-Encoding", "gzip"}}),
                identity_of("application/json", R"({"a":1})"));
}

CASE(stored_responses_are_the_same_everywhere) {
    EXPECT_TEXT(short_digest(payload::encode_response({201, {{"X-Name", "é"}}, std::string(1001, '\xfe'), false})),
                "a71dd3b63aff9699");
}

CASE(ciphers_are_the_same_everywhere) {
    const std::string plain(1001, '\xfe');
    std::string sealed, opened;
    EXPECT(payload::aead_seal({1, 2, 3}, "twelve bytes", "bound", plain, sealed));
    EXPECT_TEXT(short_digest(sealed), "2ddb4dfdca51b8da");
    EXPECT(payload::aead_open({1, 2, 3}, "twelve bytes", "bound", sealed, opened) && opened == plain);
    EXPECT(!payload::aead_open({1, 2, 3}, "twelve bytes", "other", sealed, opened));
    EXPECT_TEXT(base::to_hex(base::hmac_sha256("secret", plain)).substr(0, 16), "185b832ec08fb3f5");
}

CASE(numbers_are_the_same_everywhere) {
    for (const char* text : {"0.1", "0.30000000000000004", "1e+21", "-1e-07", "5e-324", "1.7976931348623157e+308"}) {
        double number = 0;
        EXPECT(detail::read_number(text, number));
        EXPECT_TEXT(detail::number_text(number), text);
    }
}

}  // namespace
}  // namespace nebis::platform_test
