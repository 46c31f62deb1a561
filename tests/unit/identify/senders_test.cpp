// SPDX-License-Identifier: Apache-2.0
// The stored forms of a response's binding. tests/bindings has the cases that show its rules.
#include "identify/senders/response_binding.hpp"
#include "identify/senders/sender.hpp"
#include "identify/senders/spring_owner.hpp"

#include <gmock/gmock.h>

namespace nebis::identify {
namespace {

using EntryPoint = Sender::EntryPoint;
const SharingRules pay{.operation = "pay"};
constexpr std::string_view random_key = "5f0c7a1e-93b4-4c1d";

Request sent_by(Sender sender) { return {.sender = std::make_shared<Sender>(std::move(sender))}; }

Request spring_request(const std::vector<Header>& headers) {
    Request request = sent_by({.entry_point = EntryPoint::spring, .headers = headers});
    request.tenant = with_spring_accounts({}, headers);
    return request;
}

Response stored_for(const Request& request, KeyRule::Kind source) {
    return {201, binding_of(request, source, random_key, pay), "paid", false};
}

// The expected values in these two tests come from the starter of release 0.3.0.
TEST(SpringOwner, reads_the_same_names_as_release_0_3) {
    for (const char* name :
         {"X-Tenant", "tenant_id", "X-Visit-Tenant-Code", "current_tenant", "X-Org-Id", "organizationid",
          "X-Organization-Id", "X-Company-Id", "shop_id", "merchantid", "X-User-Id", "X-Account-Id", "member-id",
          "X-Customer-Id", "X-User", "X-Forwarded-User", "Remote_User", "login-username", "X-User-Name"})
        EXPECT_NE(spring_request({{name, "v"}}).tenant, "") << name;
    for (const char* name : {"Authorization", "X-Token", "x_auth", "X-Authorized-By", "X-Api-Key", "apikey", "App_Key",
                             "X-Access-Key", "user-key", "X-Secret", "X-Session", "X-Jwt", "X-Credential", "X-Ticket",
                             "X-Login", "sid", "X-Sid", "X-Uid", "__token"})
        EXPECT_TRUE(spring_owner_of(spring_request({{name, "v"}}), pay).personal) << name;
    for (const char* name : {"X-Author", "x_sid", "X-Uuid", "X-Csrf-Token", "X-Token-Time", "_token", "X-Signature",
                             "X-Tenant-Name", "X-Id", "user-info", "X-Workspace-Id", "X-Org"}) {
        const Request request = spring_request({{name, "v"}});
        EXPECT_EQ(request.tenant, "") << name;
        EXPECT_FALSE(spring_owner_of(request, pay).personal) << name;
    }
}

TEST(SpringOwner, has_the_digests_of_release_0_3) {
    const std::vector<Header> headers{{"Authorization", "Bearer ann"},
                                      {"X-Tenant-Id", " 7 "},
                                      {"X-User", R"({"id":1})"},
                                      {"Cookie", "JSESSIONID=x; connect.sid=s1; theme=dark"}};
    Request request = sent_by(
        {.entry_point = EntryPoint::spring, .headers = headers, .query = "page=1&access_token=t1", .session = "S1"});
    request.tenant = with_spring_accounts({}, headers);
    EXPECT_EQ(request.tenant, "\nx-tenant-id=7");
    EXPECT_EQ(spring_owner_of(request, pay).digest, "ccfd8c74e2d94d099f37c9ad92482425");
    EXPECT_EQ(spring_owner_of(spring_request({}), pay).digest, "2f9db78f899ad36183b877fcf892e407");
    const Request outside_the_key = sent_by(
        {.entry_point = EntryPoint::spring, .headers = std::vector<Header>(), .principal = "ann", .tenant = ""});
    EXPECT_EQ(spring_owner_of(outside_the_key, pay).digest, "9780a532578640d929d7c94d447cc122");
}

TEST(ResponseBinding, a_record_of_release_0_3_answers_its_owner_alone) {
    const Request ann = spring_request({{"Authorization", "Bearer ann"}, {"X-Workspace-Id", "north"}});
    const Response stored{201, {{"Nebis-Owner", spring_owner_of(ann, pay).digest}}, "paid", false};
    EXPECT_TRUE(may_receive(stored, ann, pay));
    EXPECT_FALSE(may_receive(stored, spring_request({{"Authorization", "Bearer bob"}}), pay));
    EXPECT_THAT(stored_for(ann, KeyRule::Kind::header).headers, testing::Contains(stored.headers[0]));
}

TEST(ResponseBinding, the_record_decides_what_is_compared) {
    const auto from = [](const char* address, const char* badge = "7") {
        return sent_by(
            {.address = address,
             .headers = std::vector<Header>{{"X-Workspace-Id", "north"}, {"X-Badge", badge}, {"Cookie", "v=1"}}});
    };
    const Response strict = stored_for(from("192.0.2.1"), KeyRule::Kind::all_parameters);
    EXPECT_TRUE(may_receive(strict, from("192.0.2.1"), pay));
    EXPECT_FALSE(may_receive(strict, from("192.0.2.2"), pay));
    EXPECT_THAT(compared_names(strict, from("192.0.2.2"), pay), testing::HasSubstr("x-forwarded-for"));

    // Release 0.8.0 stored this with `defaults: "0.3"`. The part `u` does not cover the address.
    const Response lenient{201,
                           {{"Nebis-Sender", "a=92927853b6367631085a89c213631eeb,u=8df635604652282a865ac0b2dc0bcb69"}},
                           "paid",
                           false};
    EXPECT_TRUE(may_receive(lenient, from("192.0.2.2"), pay));
    EXPECT_FALSE(may_receive(lenient, from("192.0.2.1", "8"), pay));
}

TEST(ResponseBinding, keeps_its_stored_form) {
    const Request request = sent_by(
        {.address = "192.0.2.1",
         .headers = std::vector<Header>{
             {"Host", "north.shop.example:443"}, {"X-Workspace-Id", "north"}, {"X-Badge", "7"}, {"Cookie", "v=1"}}});
    const auto stored = [&](KeyRule::Kind source) { return binding_of(request, source, random_key, pay).at(0).value; };
    EXPECT_EQ(stored(KeyRule::Kind::header),
              "a=92927853b6367631085a89c213631eeb,h=200baf0a4b898592b33529e608464aee,"
              "c=8df635604652282a865ac0b2dc0bcb69");
    EXPECT_EQ(stored(KeyRule::Kind::expression),
              "a=92927853b6367631085a89c213631eeb,h=200baf0a4b898592b33529e608464aee,"
              "s=6e86cf64f44ea992c9490de80906b8bc");
}

TEST(ResponseBinding, a_short_key_with_a_token_adds_a_header_that_release_0_8_skips) {
    const Request request = sent_by({.headers = std::vector<Header>{{"Authorization", "Bearer ann"}}});
    const auto binding = binding_of(request, KeyRule::Kind::header, "checkout-1", pay);
    ASSERT_EQ(binding.size(), 3U);
    EXPECT_EQ(binding[0], binding_of(request, KeyRule::Kind::header, random_key, pay).at(0));
    EXPECT_EQ(binding[2].name, binding[0].name);
    EXPECT_THAT(binding[2].value, testing::StartsWith("w="));
}

std::string difference(const Response& stored, const std::vector<Header>& headers) {
    return describe_differences(differences_from(stored, sent_by({.headers = headers}), pay));
}

TEST(ResponseBinding, names_the_field_that_differs) {
    const std::vector<Header> first{{"X-Workspace-Id", "north"}, {"Cookie", "sid=1; theme=dark"}};
    Response stored = stored_for(sent_by({.headers = first}), KeyRule::Kind::expression);
    EXPECT_EQ(difference(stored, first), "");
    EXPECT_EQ(difference(stored, {{"x-workspace-id", "south"}, first[1]}), "the header x-workspace-id differs");
    EXPECT_EQ(difference(stored, {first[0], {"Cookie", "sid=1"}, {"Host", "b.test"}}),
              "the cookie theme is missing; the header Host differs");

    // Release 0.4.0 reads only the first header of this name, and writes no second one.
    ASSERT_EQ(stored.headers.size(), 2U);
    EXPECT_EQ(stored.headers[1].name, stored.headers[0].name);
    stored.headers.pop_back();
    EXPECT_TRUE(may_receive(stored, sent_by({.headers = first}), pay));
    EXPECT_EQ(difference(stored, {first[1]}), "");
}

TEST(ResponseBinding, marks_have_a_limit_and_blame_no_field_beyond_it) {
    std::vector<Header> headers;
    for (int i = 100; i < 400; ++i) headers.push_back({"X-Field-" + std::to_string(i), "1"});
    const Response stored = stored_for(sent_by({.headers = headers}), KeyRule::Kind::expression);
    EXPECT_LT(stored.headers.at(1).value.size(), 1100U);
    headers.erase(headers.begin());
    headers.front().value = "2";
    EXPECT_EQ(difference(stored, headers), "the header X-Field-101 differs");
}

TEST(ResponseBinding, a_resolved_response_goes_to_the_spring_sender_that_claimed_it) {
    const Request ann = spring_request({{"Authorization", "Bearer ann"}});
    Response resolved{201, {{"Nebis-Resolved", "true"}}, "paid", false};
    EXPECT_FALSE(may_receive(resolved, ann, pay)) << "the claim of release 0.4.0 has no sender";
    add_binding(resolved, binding_of(ann, KeyRule::Kind::header, random_key, pay));
    EXPECT_TRUE(may_receive(resolved, ann, pay));
    EXPECT_FALSE(may_receive(resolved, spring_request({{"Authorization", "Bearer bob"}}), pay));
    EXPECT_FALSE(may_receive(resolved, spring_request({}), pay));
}

TEST(ResponseBinding, a_proxy_s_port_and_an_instance_s_name_do_not_count) {
    const auto via = [](const char* name, const char* value, const char* host) {
        return sent_by({.address = host, .headers = std::vector<Header>{{name, value}, {"Host", host}}});
    };
    const Response stored =
        stored_for(via("X-Forwarded-For", "192.0.2.1:5000", "orders-1:8080"), KeyRule::Kind::fields);
    EXPECT_TRUE(may_receive(stored, via("X-Forwarded-For", "192.0.2.1:5001, 10.0.0.1", "orders-2"), pay));
    EXPECT_TRUE(may_receive(stored, via("Forwarded", "proto=https;for=192.0.2.1", "10.0.0.7"), pay));
    EXPECT_FALSE(may_receive(stored, via("X-Real-IP", "192.0.2.2", "orders-1"), pay));
}

}  // namespace
}  // namespace nebis::identify
