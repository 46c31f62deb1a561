// SPDX-License-Identifier: Apache-2.0
#include "elasticsearch/record_index.hpp"
#include "nebis/migrate.hpp"
#include "search_node.hpp"
#include "support/fake_http.hpp"

#include <gmock/gmock.h>

#include <future>

namespace nebis::test {
namespace {

using testing::HasSubstr;

struct SearchSetup : testing::Test {
    elasticsearch::Json rest(const char* method, const std::string& path, const std::string& body = {}) const {
        return cluster->write({method, path, body}, search_deadline()).value();
    }
    std::string verify() const { return verdict_of(store->verify(search_deadline())); }
    Result<FindOutcome> find(std::string_view key) const {
        const FindRequest request{key};
        Result<FindOutcome> outcome = FindOutcome{};
        session->find({&request, 1}, {&outcome, 1}, search_deadline());
        return outcome;
    }
    void edit(std::string_view key, const std::string& fields) const {
        rest("POST", index + "/_update/" + elasticsearch::document_id(key), R"({"doc":)" + fields + "}");
    }
    std::unique_ptr<AdminSession> admin() const {
        return dynamic_cast<AdminStore&>(*store).open_admin(search_deadline()).value();
    }

    elasticsearch::Options options = new_search_table();
    const std::string alias = "/nebis-" + options.table, index = alias + "-v1";
    const std::shared_ptr<elasticsearch::Cluster> cluster = elasticsearch::Cluster::make(options).value();
    const std::shared_ptr<Store> store = created_search_store(options);
    const std::unique_ptr<StoreSession> session = store->open(search_deadline()).value();
};

TEST_F(SearchSetup, unsafe_settings_are_refused_and_the_remedy_works) {
    EXPECT_THAT(store->cautions(), testing::ElementsAre(HasSubstr("no active replica")));
    for (const char* const setting :
         {R"({"translog.durability":"async"})", R"({"default_pipeline":"p"})", R"({"final_pipeline":"p"})"}) {
        rest("PUT", index + "/_settings", setting);
        const auto refused = store->verify(search_deadline());
        ASSERT_THAT(verdict_of(refused), HasSubstr("misconfigured elasticsearch-unsafe-index"));
        const std::string& hint = refused.error().hint();
        rest("PUT", index + "/_settings", hint.substr(hint.find('{')));
        EXPECT_EQ(verify(), "ok");
    }
    rest("PUT", index + "/_settings", R"({"blocks.write":true})");
    EXPECT_THAT(verdict_of(claim_key(*session, "k")), HasSubstr("unavailable elasticsearch-blocked"));
}

TEST_F(SearchSetup, no_key_is_acquired_again_after_a_rollover) {
    claim_key(*session, "k").value();
    rest("POST", alias + "/_rollover" + alias + "-000002");
    EXPECT_THAT(verdict_of(find("k")), HasSubstr("rollover"));
    EXPECT_THAT(verdict_of(claim_key(*session, "k")), HasSubstr("rollover"));
    EXPECT_THAT(verify(), HasSubstr("rollover"));
    rest("PUT", index + "/_alias" + alias, R"({"is_write_index":true})");
    EXPECT_THAT(verify(), HasSubstr("rollover"));
    rest("DELETE", alias + "-000002");
    EXPECT_EQ(claim_key(*session, "k").value().kind, BeginOutcome::Kind::in_progress);
}

TEST_F(SearchSetup, a_request_does_not_recreate_a_deleted_index) {
    claim_key(*session, "k").value();
    const auto migrations = elasticsearch::migrations(options).value();
    EXPECT_THAT(verdict_of(migrations->down(0, {}, search_deadline())), HasSubstr("1 of them in progress"));
    EXPECT_EQ(migrations->down(1, {}, search_deadline()).value(), 1);
    EXPECT_THAT(verdict_of(claim_key(*session, "k")), HasSubstr("elasticsearch-no-table"));
    EXPECT_THAT(verify(), HasSubstr("nebis migrate up"));
    EXPECT_EQ(migrations->status({}, search_deadline()).value().state, SchemaState::missing);

    rest("PUT", "/_template/lossy",
         R"({"mappings":{"_source":{"excludes":["response"]}},"index_patterns":")" + index.substr(1) + "\"}");
    store->create_schema(search_deadline()).value();
    EXPECT_THAT(verify(), HasSubstr("whole _source"));
}

TEST_F(SearchSetup, a_node_of_another_cluster_is_refused) {
    const FakeHttp other(
        [](const auto&) { return http_says(R"({"error":{"type":"index_not_found_exception"}})", "404 Not Found"); });
    options.url += "," + other.address();
    EXPECT_THAT(verdict_of(elasticsearch::store(options).value()->verify(search_deadline())),
                HasSubstr("another cluster"));
}

TEST_F(SearchSetup, a_record_is_reported_only_by_an_acknowledged_write) {
    const auto writes = [&] {
        return rest("GET", index + "/_doc/" + elasticsearch::document_id("k")).at("_version").as_int64();
    };
    claim_key(*session, "k").value();
    claim_key(*session, "k").value();
    EXPECT_EQ(writes(), 2);
    find("k").value();
    EXPECT_EQ(writes(), 3);
}

TEST_F(SearchSetup, one_of_many_concurrent_callers_takes_over) {
    claim_key(*session, "k").value();
    edit("k", R"({"status":2})");
    std::vector<std::future<int>> callers(12);
    for (auto& caller : callers)
        caller = std::async(std::launch::async, [&] {
            const auto own = store->open(search_deadline()).value();
            int acquired = 0;
            for (int i = 0; i < 10; ++i) acquired += claim_key(*own, "k").value().kind == BeginOutcome::Kind::acquired;
            return acquired;
        });
    int acquired = 0;
    for (auto& caller : callers) acquired += caller.get();
    EXPECT_EQ(acquired, 1);
}

TEST_F(SearchSetup, a_damaged_record_fails_only_its_own_key) {
    for (const char* const damage :
         {R"({"status":9})", R"({"status":null})", R"({"owner":"x"})", R"({"response":"AAAA"})"}) {
        const auto version = claim_key(*session, damage).value().version;
        edit(damage, damage);
        EXPECT_THAT(verdict_of(claim_key(*session, damage)), HasSubstr("corrupt record-damaged"));
        EXPECT_TRUE(session->purge(damage, version, search_deadline()).value());
    }
    for (const char* const key : {"bad", "good"}) claim_key(*session, key).value();
    edit("bad", R"({"owner":1})");
    EXPECT_EQ(admin()->list({.oldest_first = true, .limit = 1}, search_deadline()).value().at(0).trace_id, "good");
}

TEST_F(SearchSetup, tombstones_keep_versions_growing_and_then_expire) {
    const auto other = elasticsearch::store(options).value()->open(search_deadline()).value();
    const auto ahead = claim_key(*session, "k").value().version + 1'800'000'000;  // as if the clock had stepped back
    edit("k", R"({"version":)" + std::to_string(ahead) + "}");
    session->purge("k", ahead, search_deadline()).value();
    EXPECT_EQ(claim_key(*other, "k").value().version, ahead + 1);

    session->purge("k", ahead + 1, search_deadline()).value();
    edit("k", R"({"version":1,"expire_time":1})");
    EXPECT_EQ(session->clean({}, search_deadline()).value(), 0U);
    rest("GET", index + "/_refresh");
    EXPECT_EQ(rest("GET", index + "/_count").at("count").as_int64(), 1);  // the floor
}

TEST_F(SearchSetup, the_largest_responses_are_stored_and_listed_by_their_start) {
    options.max_request_bytes = 4 << 20;
    const auto limited = elasticsearch::store(options).value();
    const Response response{201, {}, std::string(limited->response_limit().value().bytes - 64, '\xFE'), false};
    std::vector<FinishRequest> finishes(2);
    for (std::size_t i = 0; i < finishes.size(); ++i) {
        finishes[i].trace_id = i == 0 ? "a" : "b";
        finishes[i].version = claim_key(*session, finishes[i].trace_id).value().version;
        finishes[i].response = &response;
    }
    std::vector<Result<FinishOutcome>> outcomes(2, FinishOutcome{});
    limited->open(search_deadline()).value()->finish(finishes, outcomes, search_deadline());
    EXPECT_TRUE(outcomes[0].value().applied && outcomes[1].value().applied);
    EXPECT_TRUE(find("b").value().record.value().response == response);
    const Response listed = admin()->list({.details = true}, search_deadline()).value().at(0).response.value();
    EXPECT_EQ(listed.status, 201);
    EXPECT_LE(listed.body.size(), 4096U);
}

}  // namespace
}  // namespace nebis::test
