// SPDX-License-Identifier: Apache-2.0
#include "nebis/sqlite.hpp"
#include "payload/privacy/secrets.hpp"
#include "unit/runtime/logged_engine.hpp"

namespace nebis::testkit {
namespace {

class StoredSecrets : public LoggedEngine {
protected:
    static constexpr const char* login = R"({"user":"ann","access_token":"s3cret"})";

    static Handler answering(int status, const std::string& body) {
        return Handler([=](const Request&, Execution&) { return Response{status, {}, body, false}; });
    }
    static std::string masked(std::string text) {
        payload::mask_secrets(text);
        return text;
    }
    std::string rows_in_clear() const {
        return test::Sql(path()).text(
            "SELECT count(*) FROM idempotent_record WHERE instr(response_body, CAST('s3cret' AS BLOB)) > 0 OR "
            "instr(CAST(request_body AS BLOB), CAST('s3cret' AS BLOB)) > 0");
    }
};

TEST_F(StoredSecrets, a_login_runs_once_and_its_token_reaches_only_the_first_caller) {
    const Engine engine = engine_with();
    const Operation pay = engine.operation(policy_of("pay")).value();
    EXPECT_EQ(engine.run(pay, request_with("k"), answering(200, login)).response.body, login);
    const Answer repeat = engine.run(pay, request_with("k"), answering(200, login));
    EXPECT_EQ(repeat.outcome, Outcome::replayed);
    EXPECT_TRUE(repeat.response.tombstone);
    EXPECT_EQ(rows_in_clear(), "0");
    EXPECT_THAT(line_with("login token"), ::testing::HasSubstr("seal.keys"));
}

TEST_F(StoredSecrets, a_transaction_does_not_write_it_either) {
    sqlite::Options options;
    options.path = path();
    const sqlite::Database database(options);
    const Engine engine = engine_with({}, sqlite::store(database));
    Policy policy = policy_of("pay");
    policy.mode = Mode::atomic;
    const Operation pay = engine.operation(policy).value();
    const Handler handler = Handler::atomic(sqlite::runner(database), [](const Request&, void*, Execution&) {
        return Response{200, {}, login, false};
    });
    EXPECT_EQ(engine.run(pay, request_with("k"), handler).response.body, login);
    EXPECT_TRUE(engine.run(pay, request_with("k"), handler).response.tombstone);
    EXPECT_EQ(rows_in_clear(), "0");
}

TEST_F(StoredSecrets, a_settled_response_is_not_stored_with_it) {
    const Engine engine = engine_with();
    const Operation pay = engine.operation(policy_of("pay")).value();
    engine.run(pay, request_with("k"), throwing(OutcomeUnknown("no reply")));
    Resolution happened;
    happened.kind = Resolution::Kind::happened;
    happened.response = {200, {}, login, false};
    EXPECT_TRUE(engine.settle(pay, request_with("k"), happened, "asked the provider").value());
    EXPECT_TRUE(engine.run(pay, request_with("k"), answering(200, login)).response.tombstone);
    EXPECT_EQ(rows_in_clear(), "0");
}

TEST_F(StoredSecrets, with_sealing_it_is_replayed) {
    const Engine engine = engine_with("seal: {keys: {k1: {secret: Zq7vK1xW9mB3nD5tY8uH2jL4pR6sF0aCeG}}}");
    const Operation pay = engine.operation(policy_of("pay")).value();
    engine.run(pay, request_with("k"), answering(200, login));
    EXPECT_EQ(engine.run(pay, request_with("k"), answering(500, "")).response.body, login);
    EXPECT_EQ(rows_in_clear(), "0");
}

TEST_F(StoredSecrets, a_masked_failure_keeps_no_digest_of_its_body) {
    const Response failure{422, {{"etag", "W/1"}, {"Content-Digest", "sha-256=:AA==:"}, {"Link", "a"}}, login, false};
    const std::vector<Header> kept = payload::without_secrets(failure).value().headers;
    ASSERT_EQ(kept.size(), 1U);
    EXPECT_EQ(kept.front().name, "Link");
}

TEST_F(StoredSecrets, a_failure_that_quotes_a_password_stays_a_failure) {
    const Engine engine = engine_with("store-request: true");
    const Operation pay = engine.operation(policy_of("pay")).value();
    const std::string form = R"({"password":"s3cret"})";
    EXPECT_EQ(engine.run(pay, request_with("k", form), answering(422, form)).response.body, form);
    const Answer repeat = engine.run(pay, request_with("k", form), answering(200, ""));
    EXPECT_EQ(repeat.response.status, 422);
    EXPECT_EQ(repeat.response.body, R"({"password":"******"})");
    EXPECT_EQ(rows_in_clear(), "0");
}

TEST_F(StoredSecrets, only_a_text_under_a_listed_name_counts) {
    EXPECT_EQ(masked(R"([{"a":{"Refresh-Token" : "a\"b","n":"x"}}])"), R"([{"a":{"Refresh-Token" : "****","n":"x"}}])");
    EXPECT_EQ(masked(R"({"data":"{\"password\":\"a\\\"b\",\"n\":1}"})"),
              R"({"data":"{\"password\":\"******\",\"n\":1}"})");
    EXPECT_EQ(masked(R"(fields:{"@value":["accessToken","abc"]})"), R"(fields:{"@value":["accessToken","***"]})");
    EXPECT_EQ(masked("user=ann&password=abc&n=1"), "user=ann&password=***&n=1");
    EXPECT_EQ(masked(R"({"password":"cut\)"), R"({"password":"****)");
    for (const char* harmless :
         {R"({"password":"","passwd":null,"jwt":true,"newPassword":"***"})", R"({"client_secret":"a","token":"b"})",
          R"(["password","email"])", R"({"field":"password","pass":"a"})", R"({"password)", ""})
        EXPECT_FALSE(payload::without_secrets({200, {}, harmless, false})) << harmless;
    EXPECT_FALSE(payload::without_secrets(
        {200, {{"Content-Type", "text/html"}}, R"(<script>labels={"password":"Password"}</script>)", false}));
}

TEST_F(StoredSecrets, a_java_exception_loses_such_a_field) {
    const Header code{"Nebis-Field-code", "Mw=="};
    const auto kept = payload::without_secrets({422, {code, {"Nebis-Field-password", "Imki"}}, "too short", false});
    ASSERT_TRUE(kept);
    EXPECT_THAT(kept->headers, ::testing::ElementsAre(code));
    EXPECT_EQ(kept->body, "too short");
}

}  // namespace
}  // namespace nebis::testkit
