// SPDX-License-Identifier: Apache-2.0
// What a record says about its request: business fields, path, key and caller.
#include "nebis/admin.hpp"
#include "nebis/configuration.hpp"
#include "nebis/idempotent.hpp"
#include "nebis/messaging.hpp"
#include "nebis/sqlite.hpp"
#include "nebis/starter.hpp"
#include "payload/record_details.hpp"
#include "support/old_record.hpp"
#include "support/temporary_folder.hpp"

#include <gmock/gmock.h>

#include <fstream>
#include <set>
#include <sstream>

namespace nebis {
namespace {

using ::testing::HasSubstr;
using ::testing::Not;

class RecordDetailsTest : public ::testing::Test {
protected:
    using Fields = std::vector<Header>;

    Engine open(std::vector<std::string> sets = {}) {
        sets.insert(sets.end(), {"datasources.primary.path=" + folder_.file("records.db"), "key-from-header=Key"});
        return Engine::open(Configuration::load("", standard_drivers(), {.sets = sets}).value(), standard_drivers())
            .value();
    }
    static Request payment(std::string body, std::string key = "k1") {
        return {.method = "POST",
                .path = "/pay",
                .content_type = "application/json",
                .body = std::move(body),
                .headers = {{"Key", std::move(key)}},
                .principal = "auth0|ada"};
    }
    static Handler paid() {
        return Handler([](const Request&, Execution&) { return Response{201, {}, "paid"}; });
    }
    static Handler lost() {
        return Handler([](const Request&, Execution&) -> Response { throw OutcomeUnknown("no reply"); });
    }
    static RecordView listed(const Engine& engine, const std::string& operation = "pay") {
        return Admin(engine).list({.operation = operation}).value().records.at(0);
    }
    static RecordView run(const Engine& engine, const Request& request, const Policy& policy = {.operation = "pay"}) {
        EXPECT_EQ(engine.run(engine.operation(policy).value(), request, paid()).outcome, Outcome::fresh);
        return listed(engine, policy.operation);
    }
    /// Call it after the engine has closed: closing a file drops this process's locks on it.
    std::string stored_bytes() const {
        std::ostringstream bytes;
        for (const char* name : {"records.db", "records.db-wal"}) bytes << std::ifstream(folder_.file(name)).rdbuf();
        return bytes.str();
    }

    test::TemporaryFolder folder_;
};

TEST_F(RecordDetailsTest, OddFieldsNeverFailARequest) {
    const Engine engine = open({"business-fields.order=#body.order.id"});
    int number = 0;
    const auto fields_of = [&](const std::string& body) {
        return run(engine, payment(body), {.operation = "pay" + std::to_string(++number)}).fields;
    };
    for (const char* body :
         {"", "{", "[]", "{}", R"({"order":1})", R"({"order":{"id":[1]}})", R"({"order":{"id":" "}})"})
        EXPECT_EQ(fields_of(body), Fields()) << body;
    EXPECT_EQ(fields_of(R"({"order":{"id":"a\n\tkey=\\n\u0000"}})"),
              (Fields{{"order", std::string("a\n\tkey=\\n") + '\0'}}));
    EXPECT_EQ(fields_of(R"({"order":{"id":")" + std::string(300, 'x') + "\"}}"),
              (Fields{{"order", std::string(256, 'x') + "…"}}));
}

TEST_F(RecordDetailsTest, InvalidFieldsAreRefusedAtStart) {
    const Engine engine = open();
    const auto error_of = [&](const std::vector<BusinessField>& fields) {
        return engine.operation({.operation = "pay", .business_fields = fields}, paid()).error().text();
    };
    EXPECT_THAT(error_of({{"order no", "#body.a"}}), HasSubstr("not a valid name"));
    EXPECT_THAT(error_of({{"order", "#body."}}), HasSubstr("business-fields.order"));
    EXPECT_THAT(error_of({{"order", "#bdy.a"}}), HasSubstr("did you mean #body"));
    EXPECT_THAT(error_of({{"a", "#body.a"}, {"a", "#body.b"}}), HasSubstr("set twice"));
    std::vector<BusinessField> many(9);
    for (std::size_t i = 0; i < many.size(); ++i) many[i] = {std::to_string(i), "#path"};
    EXPECT_THAT(error_of(many), HasSubstr("at most 8"));
}

TEST_F(RecordDetailsTest, NeverStoresOnlyDigestsAndBusinessFields) {
    {
        const Engine engine = open({"store-details=never", "operations.b.business-fields.n=#body.n"});
        EXPECT_FALSE(run(engine, payment("{}")).readable);
        EXPECT_EQ(run(engine, payment(R"({"n":"SO-1"})"), {.operation = "b"}).fields, (Fields{{"n", "SO-1"}}));
    }
    EXPECT_THAT(stored_bytes(), testing::AllOf(HasSubstr("SO-1"), Not(HasSubstr("auth0")), Not(HasSubstr("path="))));
    EXPECT_EQ(run(open(), payment("{}"), {.operation = "c"}).caller, "auth0|ada");
}

TEST_F(RecordDetailsTest, CredentialsAndRedactedValuesAreNotStored) {
    struct Replacing final : Redactor {
        std::string redact(std::string_view, std::string_view) const override { return R"({"name":"A."})"; }
    };
    {
        const Engine engine = open({"scope-header=Session", "redact=/card", "business-fields.a=#headers['session']",
                                    "business-fields.b='card ' + #body.card", "business-fields.c=#body.name",
                                    "business-fields.d=#headers['Authorization']"});
        Request request = payment(R"({"card":"secret-1","name":"Ada"})");
        request.principal.clear();
        request.headers.push_back({"Session", "secret-2"});
        request.headers.push_back({"Authorization", "Bearer secret-|3"});
        const RecordView view = run(engine, request);
        EXPECT_EQ(view.fields, (Fields{{"a", "***"}, {"b", "card ***"}, {"c", "Ada"}, {"d", "***"}}));
        EXPECT_EQ(view.key, "k1");
        EXPECT_FALSE(view.readable);
        request.principal = "secret-|3";
        EXPECT_THAT(run(engine, request, {.operation = "b", .redactor = std::make_shared<Replacing>()}).fields,
                    testing::Contains(Header{"c", "A."}));
    }
    EXPECT_THAT(stored_bytes(), Not(HasSubstr("secret-")));
}

TEST_F(RecordDetailsTest, ResolversAndInspectGetOnlyTheBody) {
    struct Echo final : OutcomeResolver {
        Resolution resolve(const Record& record, Deadline) override {
            return {Resolution::Kind::happened, {200, {}, record.request_body}};
        }
    };
    const Engine engine = open({"store-request=true", "business-fields.n=#body.n", "on-unknown=ask"});
    const Operation operation =
        engine.operation({.operation = "pay", .outcome_resolver = std::make_shared<Echo>()}).value();
    const Request request = payment(R"({"n":1})");
    (void)engine.run(operation, request, lost());
    EXPECT_EQ(engine.run(operation, request, lost()).response.body, request.body);
    EXPECT_EQ(engine.inspect(operation, request).value()->request_body, request.body);
    const RecordView view = Admin(engine).show(listed(engine).id).value();
    EXPECT_EQ(view.record.request_body, request.body);
    EXPECT_EQ(view.fields, (Fields{{"n", "1"}}));
}

TEST_F(RecordDetailsTest, ABodyIsNotTakenForDetails) {
    const std::string line = "nebis1:0000000000000000\t.order=SO-1\tlater=1\n";
    const Engine engine = open({"store-request=true", "compare=key"});
    const RecordView view = run(engine, payment(line));
    EXPECT_EQ(view.fields, Fields());
    EXPECT_EQ(Admin(engine).show(view.id).value().record.request_body, line);

    Record record;  // as release 0.2.0 stores that body
    record.request_body = line;
    record.request_hash.digest[0] = 1;
    EXPECT_EQ(payload::take_details(record).fields, Fields());
    record.request_hash = {};
    EXPECT_EQ(payload::take_details(record).fields, (Fields{{"order", "SO-1"}}));
}

TEST_F(RecordDetailsTest, ATakeOverUnderAnOlderHashSchemeKeepsTheFields) {
    const auto store = sqlite::store({.path = folder_.file("records.db"), .create_schema = true});
    const Engine engine = open({"business-fields.n=#body.n"});
    ASSERT_TRUE(engine.operation({.operation = "pay"}));
    test::insert(*store, {.trace_id = "sha256:f3921e94d4419a61feb86bf4916510f27a4dd87bddda206a776a60018e85f1fd",
                          .operation = "pay",
                          .status = RecordStatus::fail,
                          .request_hash = test::recorded_hash(
                              2, "d2364c8aa547b1d222d35a57d7802d10475ebf4ad179d97e04784cce5d678b99")});
    const RecordView taken_over = run(engine, payment(R"({"n":1})"));
    EXPECT_EQ(taken_over.record.attempts, 2U);
    EXPECT_EQ(taken_over.fields, (Fields{{"n", "1"}}));
}

TEST_F(RecordDetailsTest, AKeyLongerThanAListsBytesIsShown) {
    const std::string key(4090, 'k');
    EXPECT_EQ(run(open(), payment('"' + key + '"'), {.operation = "pay", .key = "#body"}).key, key);
}

TEST_F(RecordDetailsTest, AtomicFunctionsSealTheirFields) {
    for (const Claim claim : {Claim::before, Claim::inside}) {
        const std::string name = claim == Claim::before ? "before" : "inside";
        const Engine engine = open({"seal.keys.a.secret=" + std::string(40, 's')});
        const auto database = sqlite::Database::open(engine).value();
        auto charge = engine.idempotent(
            {.operation = name,
             .key = "#id",
             .claim = claim,
             .business_fields = std::vector<BusinessField>{{"order", "#order"}}},
            args("id", "order"), sqlite::atomic(database, [](int id, const std::string&, sqlite3*) { return id; }));
        EXPECT_EQ(charge(1, "ORDER-1042"), 1);
        EXPECT_EQ(listed(engine, name).fields, (Fields{{"order", "ORDER-1042"}}));
    }
    EXPECT_THAT(stored_bytes(), Not(HasSubstr("ORDER-1042")));
    const Engine without_key = open();
    EXPECT_THAT(listed(without_key, "inside").bodies_error, HasSubstr("not configured"));
    EXPECT_EQ(Admin(without_key).list({.contains = "ORDER"}).error().code(), "snapshot-key-missing");
}

TEST_F(RecordDetailsTest, MessagesHaveFields) {
    const Engine engine = open({"operations.pay.business-fields.order=#body.order"});
    const auto processor =
        messaging::Processor::make(engine, "billing", {.operation = "pay"}, [](const messaging::Message&) {}).value();
    messaging::Message message{.id = "m1", .body = R"({"order":"SO-1"})"};
    message.headers = {{"Key", "m1"}};
    (void)processor.process(message);
    EXPECT_EQ(listed(engine).fields, (Fields{{"order", "SO-1"}}));
}

TEST_F(RecordDetailsTest, FilteredPagesHaveEachMatchOfABatchOnce) {
    const OpenOptions options{.sets = {"datasources.primary.driver=memory", "business-fields.n=#body"}};
    const Engine engine =
        Engine::open(Configuration::load("", standard_drivers(), options).value(), standard_drivers()).value();
    const Operation operation = engine.operation({.operation = "pay", .key = header("Key")}).value();
    for (int batch = 0; batch < 25; ++batch) {
        std::vector<BatchItem> items;
        items.reserve(60);
        for (int i = 0; i < 60; ++i) items.push_back({payment(std::to_string(i), std::to_string(batch * 60 + i))});
        (void)engine.run_batch(operation, items, [](std::size_t) { return paid(); });
    }
    std::set<std::string> keys;
    RecordFilter filter{.limit = 20, .fields = {{"n", "7"}}, .response_status = "2xx"};
    do {
        const RecordPage page = Admin(engine).list(filter).value();
        for (const RecordView& view : page.records) EXPECT_TRUE(keys.insert(view.key).second);
        filter.cursor = page.next;
    } while (!filter.cursor.empty());
    EXPECT_EQ(keys.size(), 25U);
}

}  // namespace
}  // namespace nebis
