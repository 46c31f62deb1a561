// SPDX-License-Identifier: Apache-2.0
#include "identify/identify.hpp"
#include "support.hpp"

#include <zlib.h>

#include <functional>

/// Requests as browsers, curl and payment providers send them.
namespace nebis::identify_test {
namespace {

using identify::Identifier;
using identify::IdentifyRules;
using identify::Identity;
using testing::AllOf;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::Not;

Identifier rules_with(KeyRule key, const std::function<void(IdentifyRules&)>& change = {}) {
    IdentifyRules rules{.operation = "order", .key = std::move(key)};
    if (change) change(rules);
    return Identifier::make(std::move(rules)).value();
}
Identity identity_of(const Request& request, const Identifier& identifier = rules_with({})) {
    return value_of(identifier.identify(request));
}
bool same(const Request& one, const Request& other, const Identifier& identifier = rules_with({})) {
    const Identity a = identity_of(one, identifier), b = identity_of(other, identifier);
    return a.trace_id == b.trace_id && a.hash == b.hash;
}
std::string key_of(const Request& request, const char* expression) {
    return identity_of(request, rules_with(expression)).key;
}
Request posted(std::string type, std::string body, std::vector<Header> headers = {}, std::string query = {}) {
    return {.method = "POST",
            .path = "/orders",
            .query = std::move(query),
            .content_type = std::move(type),
            .body = std::move(body),
            .headers = std::move(headers)};
}

TEST(DefaultNoise, only_the_client_request_time_is_left_out) {
    const auto long_list = rules_with({}, [](IdentifyRules& r) { r.default_noise = identify::DefaultNoise::all; });
    for (const std::string name : {"requestId", "timestamp", "nonce", "traceId", "requestTime", "clientRequestTime"}) {
        const auto body = [&](const char* value) { return "{\"account\":5,\"" + name + "\":" + value + "}"; };
        const auto form = [&](const char* value) {
            return posted("application/x-www-form-urlencoded", "a=1&" + name + "=" + value);
        };
        const bool noise = name == "clientRequestTime";
        EXPECT_EQ(same(json_request(body("1")), json_request(body("2"))), noise) << name;
        EXPECT_EQ(same(call("{\"r\":" + body("1") + "}"), call("{\"r\":" + body("2") + "}")), noise) << name;
        EXPECT_EQ(same(form("1"), form("2")), noise) << name;
        EXPECT_TRUE(same(json_request(body("1")), json_request(body("2")), long_list)) << name;
        EXPECT_EQ(same(posted("", "x", {}, name + "=1"), posted("", "x", {}, name + "=2"), long_list), noise) << name;
    }
}

TEST(DefaultNoise, a_field_that_looks_like_noise_is_reported_once) {
    const Identifier identifier = rules_with({});
    identify::NoiseWatch watch;
    const auto report = [&](const Request& request) {
        identify::Identification work(identifier, request);
        return work.look_for_noise(watch, value_of(work.key()));
    };
    EXPECT_THAT(report(json_request(R"({"a":1,"nonce":1,"ts":1})")), IsEmpty());
    EXPECT_THAT(report(json_request(R"({"a":2,"nonce":2,"ts":1})")), IsEmpty()) << "another request";
    EXPECT_THAT(report(json_request(R"({"a":2,"nonce":3,"ts":1})")), ElementsAre("/nonce"));
    EXPECT_THAT(report(json_request(R"({"a":2,"nonce":4,"ts":1})")), IsEmpty());
    EXPECT_THAT(report(call(R"({"r":{"a":1,"request_id":"A"}})")), IsEmpty());
    EXPECT_THAT(report(call(R"({"r":{"a":1,"request_id":"B"}})")), ElementsAre("/*/request_id"));
    const auto signed_with = [](const char* key, const char* query) {
        return posted("text/xml", "<a/>", {{"Idempotency-Key", key}}, query);
    };
    EXPECT_THAT(report(signed_with("k1", "signature=1")), IsEmpty());
    EXPECT_THAT(report(signed_with("k2", "signature=2")), IsEmpty()) << "another key";
    EXPECT_THAT(report(signed_with("k2", "signature=3")), ElementsAre("/signature"));
}

TEST(DefaultNoise, fewer_large_requests_than_small_ones_are_examined_in_a_second) {
    identify::NoiseWatch watch;
    const auto examined = [&](int second, std::size_t body_bytes) {
        const std::chrono::steady_clock::time_point now{std::chrono::seconds(second)};
        int count = 0;
        for (int i = 0; i < 1000; ++i) count += watch.due(now, body_bytes) ? 1 : 0;
        return count;
    };
    EXPECT_EQ(examined(1, 1 << 20), 4);
    EXPECT_EQ(examined(2, 64 << 20), 1);
    EXPECT_EQ(examined(3, 10'000), 200);
}

struct Upload {
    std::string boundary = "------------------------d74496d66958873e";
    std::string field = "1";
    std::string file_name = "a.txt";
    std::string type = "text/plain";
    std::string content = "line\r\n--\r\n\xff";

    Request request() const {
        return posted("multipart/form-data; boundary=\"" + boundary + "\"",
                      "--" + boundary + "\r\nContent-Disposition: form-data; name=\"a\"\r\n\r\n" + field + "\r\n--" +
                          boundary + "\r\nContent-Disposition: form-data; name=\"f\"; filename=\"" + file_name +
                          "\"\r\nContent-Type: " + type + "\r\n\r\n" + content + "\r\n--" + boundary + "--\r\n");
    }
};

TEST(Multipart, the_parts_count_and_the_boundary_does_not) {
    const Request first = Upload().request();
    EXPECT_TRUE(same(first, Upload{.boundary = "other"}.request()));
    EXPECT_FALSE(same(first, Upload{.field = "2"}.request()));
    EXPECT_FALSE(same(first, Upload{.file_name = "b;name=x.txt"}.request()));
    EXPECT_FALSE(same(first, Upload{.type = "image/png"}.request()));
    EXPECT_FALSE(same(first, Upload{.content = "other"}.request()));
    EXPECT_TRUE(
        same(first, Upload{.field = "2"}.request(), rules_with({}, [](IdentifyRules& r) { r.noise = {"/a"}; })));
}

TEST(Multipart, key_rules_and_tokens_read_its_fields) {
    EXPECT_EQ(key_of(Upload{.field = "A-7"}.request(), "#request.a"), "A-7");
    const auto tokens =
        TokenService::make({"t", {{"t", "a-secret-for-tests-Qm7vX2kP9wL4zR8nT5yB3cD6fH1jS0aE"}}}).value();
    const Request with_token = Upload{.field = tokens->create("order", "", "").value()}.request();
    EXPECT_TRUE(
        rules_with(one_time_token("X-Token", "/a"), [&](IdentifyRules& r) { r.tokens = tokens; }).identify(with_token));
}

TEST(Multipart, a_body_cut_anywhere_is_hashed_as_bytes) {
    const Request whole = Upload().request();
    for (std::size_t size = 1; size < whole.body.size() - 2; ++size) {
        const Request cut = posted(whole.content_type, whole.body.substr(0, size));
        EXPECT_FALSE(same(cut, whole)) << size;
        EXPECT_THAT(rules_with("#request.a").identify(cut), Refuses("body-invalid")) << size;
    }
}

Request compressed(const std::string& json, unsigned long time, const char* encoding = "gzip",
                   int format = MAX_WBITS + 16) {
    z_stream stream{};
    EXPECT_EQ(deflateInit2(&stream, Z_DEFAULT_COMPRESSION, Z_DEFLATED, format, 8, Z_DEFAULT_STRATEGY), Z_OK);
    gz_header head{};
    head.time = time;
    deflateSetHeader(&stream, &head);
    std::string in = json, out(json.size() + 128, '\0');
    stream.next_in = reinterpret_cast<Bytef*>(in.data());
    stream.avail_in = static_cast<uInt>(in.size());
    stream.next_out = reinterpret_cast<Bytef*>(out.data());
    stream.avail_out = static_cast<uInt>(out.size());
    EXPECT_EQ(deflate(&stream, Z_FINISH), Z_STREAM_END);
    out.resize(stream.total_out);
    deflateEnd(&stream);
    return posted("application/json", out, {{"Content-Encoding", encoding}});
}

TEST(CompressedBodies, are_hashed_and_read_decompressed) {
    const Request first = compressed(R"({"a":1,"b":2})", 1);
    EXPECT_TRUE(same(first, compressed(R"({"b":2, "a":1})", 2)));
    EXPECT_TRUE(same(first, json_request(R"({"a":1,"b":2})")));
    EXPECT_TRUE(same(first, compressed(R"({"a":1,"b":2})", 0, "deflate", MAX_WBITS)));
    EXPECT_TRUE(same(first, compressed(R"({"a":1,"b":2})", 0, "deflate", -MAX_WBITS)));
    EXPECT_FALSE(same(first, compressed(R"({"a":1,"b":3})", 1)));
    Request two_members = compressed(R"({"a":1,)", 1);
    two_members.body += compressed(R"("b":2})", 1).body;
    EXPECT_TRUE(same(first, two_members));
    EXPECT_EQ(key_of(first, "#request.b"), "2");
}

TEST(CompressedBodies, beyond_the_limit_or_damaged_are_hashed_as_sent) {
    const std::string large = R"({"a":")" + std::string(2 << 20, 'x') + "\"}";
    EXPECT_TRUE(same(compressed(large, 1), compressed(large, 1)));
    EXPECT_FALSE(same(compressed(large, 1), compressed(large, 2)));
    EXPECT_THAT(error_of(rules_with("#request.a").identify(compressed(large, 1))).message(),
                HasSubstr("at most 1048576 bytes"));
    Request cut = compressed(R"({"a":1})", 1);
    cut.body.pop_back();
    EXPECT_FALSE(same(cut, compressed(R"({"a":1})", 1)));
}

Request callback(const std::string& query, const std::string& text = "hello") {
    return posted("text/xml",
                  "<?xml version=\"1.0\"?><xml><Content><![CDATA[" + text + "]]></Content><MsgId>1234</MsgId></xml>",
                  {}, query);
}

TEST(Callbacks, noise_reaches_the_query_and_the_key_comes_from_xml) {
    const auto identifier = rules_with("#request.MsgId", [](IdentifyRules& r) {
        r.noise = {"/timestamp", "/nonce", "/signature"};
    });
    const Request first = callback("timestamp=1&nonce=2&signature=3&openid=u");
    EXPECT_EQ(identity_of(first, identifier).key, "1234");
    EXPECT_TRUE(same(first, callback("openid=u&signature=4&non%63e=5&timestamp=6"), identifier));
    EXPECT_FALSE(same(first, callback("timestamp=1&nonce=2&signature=3&openid=v"), identifier));
}

TEST(Callbacks, xml_has_elements_and_attributes_but_no_doctype) {
    const Request soap =
        posted("application/soap+xml",
               "<s:Envelope xmlns:s='urn:s'><s:Body><Pay id='7&amp;8'/><Note>caf&#233;</Note></s:Body></s:Envelope>");
    EXPECT_EQ(key_of(soap, "#request.Body.Pay['@id'] + '/' + #request.Body.Note"), "7&8/café");
    const auto refusal = [](std::string xml) {
        return error_of(rules_with("#request.a").identify(posted("text/xml", std::move(xml)))).message();
    };
    EXPECT_THAT(refusal("<!DOCTYPE x [<!ENTITY e 'e'>]><x><a>&e;</a></x>"), HasSubstr("DOCTYPE"));
    EXPECT_THAT(refusal("<x>\n<a>1</x>"), HasSubstr("line 2"));
    EXPECT_THAT(refusal("<x><a>1</a><a>2</a></x>"), HasSubstr("occurs twice"));
    std::string deep;
    for (int i = 0; i < 100'000; ++i) deep += "<a>";
    EXPECT_THAT(refusal(deep), HasSubstr("nested"));
}

TEST(Callbacks, can_be_compared_by_key_alone_or_with_chosen_headers) {
    EXPECT_TRUE(same(callback("a=1", "x"), callback("a=2", "y"),
                     rules_with("#request.MsgId", [](IdentifyRules& r) { r.compare = Compare::key; })));
    const auto by_account = rules_with({}, [](IdentifyRules& r) { r.hash_headers = {"X-Account"}; });
    const auto from = [](const char* name, const char* account) { return posted("", "x", {{name, account}}); };
    EXPECT_TRUE(same(from("X-Account", "1"), from("x-account", "1"), by_account));
    EXPECT_FALSE(same(from("X-Account", "1"), from("X-Account", "2"), by_account));
    EXPECT_NE(identify::Identification(by_account, from("X-Account", "1")).verbatim(),
              identify::Identification(by_account, from("X-Account", "2")).verbatim());
}

TEST(ScopeHeader, keeps_callers_apart_without_storing_the_credential) {
    const auto identifier = rules_with({}, [](IdentifyRules& r) {
        r.scope_header = "Authorization";
        r.caller_required = true;
    });
    const auto from = [](const char* credential) {
        return posted("", "x", {{"Idempotency-Key", "k"}, {"Authorization", credential}});
    };
    EXPECT_TRUE(same(from("Bearer a"), from("Bearer a"), identifier));
    EXPECT_NE(identity_of(from("Bearer a"), identifier).trace_id, identity_of(from("Bearer b"), identifier).trace_id);
    EXPECT_THAT(identity_of(from("Bearer a"), identifier).trace_id, Not(HasSubstr("Bearer")));
    EXPECT_THAT(identifier.identify(posted("", "x")), Refuses("caller-missing"));
}

TEST(OtherEncodings, run_with_a_key_in_a_header_and_name_the_cause_when_the_key_is_inside) {
    const std::pair<std::string, const char*> bodies[] = {
        {"{\"id\":1,\"n\":\"\xd6\xd0\x81\x5c\"}", "byte 14 it has text in another encoding"},
        {"{\"id\":1,\"n\":\"M\xfcller\"}", "byte 15 it has text in another encoding"},
        {R"({"id":1,"n":"\ud83d"})", "unpaired surrogate"},
        {R"({"id":1,"n":"\udc00"})", "unpaired surrogate"}};
    for (const auto& [body, cause] : bodies) {
        const Request request = posted("application/json; charset=GBK", body, {{"Idempotency-Key", "k"}});
        EXPECT_TRUE(same(request, request));
        EXPECT_FALSE(same(request, posted(request.content_type, "{\"id\":2" + body.substr(7), request.headers)));
        EXPECT_THAT(error_of(rules_with("#request.id").identify(request)).message(),
                    AllOf(HasSubstr("at byte "), HasSubstr(cause)));
    }
    EXPECT_EQ(key_of(json_request("\xef\xbb\xbf{\"id\":1}"), "#request.id"), "1");
    for (const char* twice : {"\xef\xbb\xbf{\"a\":1,\"a\":2}", "{\"a\":\"\xfc\",\"a\":2}"})
        EXPECT_THAT(rules_with({}).identify(json_request(twice)), Refuses("body-invalid"));
}

TEST(KeySpellings, positions_and_templates) {
    const Request pay = call(R"({"order":{"id":7},"user":"u"})");
    for (const char* expression :
         {"#p0.id", "#a0.id", "#root.args[0].id", "#{#order.id}", "#{order.id}", "#{args[0].id}"})
        EXPECT_EQ(key_of(pay, expression), "7") << expression;
    EXPECT_EQ(key_of(pay, "pay-#{#p0.id}:#{#p1}"), "pay-7:u");
    EXPECT_EQ(key_of(pay, "'#{' + #user"), "#{u");
    EXPECT_EQ(key_of(json_request(R"({"id":7})"), "#p0.id"), "7");
    const std::vector<std::string> names{"order", "user"};
    EXPECT_FALSE(identify::check_roots(rules_with("#p1"), &names));
    EXPECT_TRUE(identify::check_roots(rules_with("#p2"), &names));
    for (const char* broken : {"#{#order.id", "#{}", "#root.args", "#root.args[x]", "#order}"})
        EXPECT_FALSE(Identifier::make({.operation = "order", .key = broken})) << broken;
}

TEST(KeySpellings, a_whole_object_means_its_hash) {
    const std::string key = key_of(call(R"({"order":{"a":1,"b":[2],"clientRequestTime":1},"n":1})"), "#order");
    EXPECT_EQ(key.size(), 64U);
    EXPECT_EQ(key, key_of(call(R"({"order":{"b":[2.0],"a":1,"clientRequestTime":2},"n":2})"), "#order"));
    EXPECT_NE(key, key_of(call(R"({"order":{"a":1,"b":[3]}})"), "#order"));
    EXPECT_THAT(rules_with("#order").identify(call(R"({"order":{}})")), Refuses("key-missing"));
}

TEST(KeySpellings, a_strict_header_may_have_parameters) {
    const auto strict = rules_with({}, [](IdentifyRules& r) { r.strict_key_header = true; });
    const auto sent = [](const std::string& parameters) {
        return posted("", "x", {{"Idempotency-Key", "\"k\"" + parameters}});
    };
    for (const char* valid :
         {";p=1", ";p", "; p=-1.5;q=?1", ";p=\"a;b\"", ";p=:aGk=:", ";p=a/b", ";p=@17", ";p=%\"a\""})
        EXPECT_EQ(identity_of(sent(valid), strict).key, "k") << valid;
    for (const char* invalid : {";", ";P=1", ";p=", ";p=1.2345", ";p=?2", ";p=(a)", " ;p=1", ";p=1, \"l\""})
        EXPECT_THAT(strict.identify(sent(invalid)), Refuses("key-invalid")) << invalid;
}

}  // namespace
}  // namespace nebis::identify_test
