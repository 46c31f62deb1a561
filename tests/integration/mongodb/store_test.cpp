// SPDX-License-Identifier: Apache-2.0
#include "fixture.hpp"
#include "nebis/record_rules.hpp"
#include "support/temporary_folder.hpp"
#include "table.hpp"

#include <gmock/gmock.h>

#include <fstream>

namespace nebis::test::mongo {
namespace {

using ::testing::AllOf;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::Not;
using Kind = BeginOutcome::Kind;

Server& server() { return Server::shared("mongodb"); }

Client& admin() {
    static Client client(admin_url(server()));
    return client;
}

std::string url_of_new_user(const std::string& name, const std::string& roles) {
    admin().apply(R"({"createUser": ")" + name + R"(", "pwd": "p@ss/hunter2", "roles": [)" + roles + "]}");
    return url(name + ":p%40ss%2Fhunter2@" + server().address());
}

/// Has the roles that docs/stores.md lists.
std::string app_url() {
    static const std::string made =
        url_of_new_user("app", R"("readWrite", {"role": "clusterMonitor", "db": "admin"})") + "&appName=app";
    return made;
}

[[maybe_unused]] const bool registered = register_suites<app_url>("mongodb");

Store& shared_store() {
    static const auto store = created(app_url(), "faults");
    return *store;
}

Result<void> verified(const mongodb::Options& options) { return mongodb::store(options).value()->verify(soon()); }

void fail_next(const std::string& command, const std::string& how) {
    admin().administer(R"({"configureFailPoint": "failCommand", "mode": {"times": 1}, "data": {"appName": "app", )"
                       R"("failCommands": [")" +
                       command + "\"], " + how + "}}");
}

TEST(MongoUrl, errors_have_a_remedy_and_no_password) {
    const std::pair<const char*, const char*> cases[] = {
        {"mongodb://app:hunter2@127.0.0.1/shop?w=1", "w=majority"},
        {"mongodb://app:hunter2@127.0.0.1/shop?w=0", "w=majority"},
        {"mongodb://app:hunter2@127.0.0.1/shop?journal=false", "w=majority"},
        {"mongodb://app:hunter2@127.0.0.1", "set `database`"},
        {"mongodb://app:hunter2@127.0.0.1/local", "set `database`"},
        {"mongodb://app:a@hunter2@127.0.0.1/shop", "%40"},
        {"mongodb://app:1/hunter2@127.0.0.1", "%2F"},
        {"mongodb://app:hunter2%zz@127.0.0.1/shop", "%25"},
        {"mongodb://app:hunter2", "mongodb://user"},
        {"app:hunter2@127.0.0.1", "mongodb://user"},
        {"", "mongodb://user"}};
    for (const auto& [text, remedy] : cases) {
        ::testing::internal::CaptureStderr();
        EXPECT_THAT(error_text(mongodb::store({.url = text})), AllOf(HasSubstr(remedy), Not(HasSubstr("hunter2"))))
            << text;
        EXPECT_EQ(::testing::internal::GetCapturedStderr(), "");
    }
    EXPECT_TRUE(mongodb::store({.url = " mongodb://127.0.0.1?retryWrites=true&w=majority\n", .database = "shop"}));
}

TEST(MongoSetup, rights_are_checked) {
    shared_store().verify(soon()).value();
    EXPECT_THAT(shared_store().cautions(), IsEmpty());
    EXPECT_THAT(error_text(verified({.url = url_of_new_user("reader", R"("read")"), .table = "faults"})),
                HasSubstr("readWrite"));
    const auto writer = created(url_of_new_user("writer", R"("readWrite")"), "faults");
    writer->verify(soon()).value();
    EXPECT_THAT(writer->cautions(), ElementsAre(HasSubstr("clusterMonitor")));
}

TEST(MongoSetup, password_file_is_read_again) {
    shared_store();
    const TemporaryFolder folder;
    const std::string file = folder.path() / "password";
    std::ofstream(file) << "old-hunter2\n";
    const auto store = mongodb::store({.url = url(server().address(), "&authSource=shop"),
                                       .username = "app",
                                       .password_file = file,
                                       .table = "faults"})
                           .value();
    EXPECT_THAT(error_text(store->verify(soon())), AllOf(HasSubstr("refused the login"), Not(HasSubstr("hunter2"))));
    std::ofstream(file) << "p@ss/hunter2\n";
    EXPECT_EQ(error_text(store->verify(soon())), "no error");
}

TEST(MongoSetup, the_default_login_mechanism_may_be_named) {
    shared_store();
    for (const char* options : {"&authMechanism=DEFAULT&authSource=shop", "&authSource=shop&authmechanism=default"}) {
        const auto store = mongodb::store({.url = url(server().address(), options),
                                           .username = "app",
                                           .password = "p@ss/hunter2",
                                           .table = "faults"});
        EXPECT_EQ(error_text(store.value()->verify(soon())), "no error") << options;
    }
}

TEST(MongoSetup, unsafe_collections_are_refused) {
    const auto store = mongodb::store({.url = app_url(), .table = "unsafe"}).value();
    EXPECT_THAT(error_text(store->verify(soon())), HasSubstr("nebis migrate up"));
    const std::pair<const char*, const char*> cases[] = {
        {R"({"create": "unsafe", "capped": true, "size": 4096})", "is capped"},
        {R"({"create": "unsafe", "collation": {"locale": "en", "strength": 1}})", "collation"},
        {R"({"createIndexes": "unsafe", "indexes": [{"name": "t", "key": {"expire_time": 1}, )"
         R"("expireAfterSeconds": 0}]})",
         "TTL index"},
        {R"({"insert": "unsafe", "documents": [{"status": 1}]})", "another program"}};
    for (const auto& [command, reason] : cases) {
        admin().apply(command);
        EXPECT_THAT(error_text(store->create_schema(soon())), HasSubstr(reason));
        EXPECT_THAT(error_text(store->verify(soon())), HasSubstr(reason));
        admin().apply(R"({"drop": "unsafe"})");
    }
}

TEST(MongoSetup, unjournaled_majority_is_refused) {
    Store& store = shared_store();
    const auto set_journal = [](const std::string& value) {
        const auto version = admin().administer(R"({"hello": 1})").view().number("setVersion") + 1;
        admin().administer(R"({"replSetReconfig": {"_id": "nebis", "version": )" + std::to_string(version) +
                           R"(, "members": [{"_id": 0, "host": ")" + server().address() +
                           R"("}], "writeConcernMajorityJournalDefault": )" + value + "}}");
        admin().apply(R"({"insert": "writes", "documents": [{}]})");  // majority waits resume with the next write
    };
    set_journal("false");
    EXPECT_THAT(error_text(store.verify(soon())), HasSubstr("set writeConcernMajorityJournalDefault to true"));
    set_journal("true");
    EXPECT_EQ(error_text(store.verify(soon())), "no error");
}

TEST(MongoFaults, dropped_collection_stops_requests) {
    const auto session = created(app_url(), "dropped")->open(soon()).value();
    claim(*session, "k").value();
    admin().apply(R"({"drop": "dropped"})");
    EXPECT_THAT(error_text(claim(*session, "k")), HasSubstr("shop.dropped is missing"));
}

TEST(MongoFaults, only_a_sent_write_is_maybe_applied) {
    const auto session = shared_store().open(soon()).value();
    fail_next("update", R"("writeConcernError": {"code": 64, "errmsg": "timed out"})");
    EXPECT_EQ(error_kind(claim(*session, "unconfirmed")), to_string(ErrorKind::maybe_applied));
    EXPECT_EQ(claim(*session, "unconfirmed").value().kind, Kind::in_progress);
    fail_next("update", R"("closeConnection": true)");
    EXPECT_EQ(error_kind(claim(*session, "cut")), to_string(ErrorKind::maybe_applied));
    fail_next("aggregate", R"("errorCode": 50)");
    EXPECT_EQ(error_kind(claim(*session, "cut")), "unavailable");
    fail_next("aggregate", R"("closeConnection": true)");
    EXPECT_EQ(claim(*session, "cut").value().kind, Kind::acquired);
}

TEST(MongoFaults, deadline_ends_a_call_to_a_hung_server) {
    const auto session = shared_store().open(soon()).value();
    session->now(soon()).value();
    server().pause();
    const auto start = std::chrono::steady_clock::now();
    for (const char* connection : {"open", "new"})
        EXPECT_EQ(
            error_kind(claim(*session, "hung", 1, std::chrono::steady_clock::now() + std::chrono::milliseconds(200))),
            "unavailable")
            << connection;
    EXPECT_LT(std::chrono::steady_clock::now() - start, std::chrono::seconds(25));  // below libmongoc's own limits
    server().resume();
    EXPECT_EQ(claim(*session, "hung").value().kind, Kind::acquired);
}

TEST(MongoFaults, delayed_write_changes_nothing) {
    const auto session = shared_store().open(soon()).value();
    Client client(app_url(), "faults");
    BeginRequest request;
    request.trace_id = "delayed";
    const auto absent = read_snapshot(client, {&request.trace_id, 1}, mongodb::Freshness::recent, soon()).value();
    const Record record = record_rules::begin({}, request, absent.floor, absent.now).write.value();
    const auto arrives = [&](StoreMillis not_after) {
        const mongodb::Doc statement = swap_statement(absent, record, not_after);
        return run_swaps(client, {&statement, 1}, soon()).front().value();
    };
    EXPECT_FALSE(arrives(absent.now - 1));
    const auto version = claim(*session, "delayed").value().version;
    EXPECT_FALSE(arrives(0));
    ASSERT_TRUE(session->purge("delayed", version, soon()).value());
    EXPECT_FALSE(arrives(0));
}

TEST(MongoRecords, damaged_record_harms_no_other) {
    const auto store = created(app_url(), "damaged");
    const auto session = store->open(soon()).value();
    for (const char* key : {"a", "b", "c"}) complete(*session, key, claim(*session, key).value()).value();
    admin().apply(R"({"update": "damaged", "updates": [{"q": {"_id": "c"}, "u": {"$set": {"owner": 1}}}]})");
    EXPECT_EQ(error_kind(claim(*session, "c")), "corrupt");
    const auto lists = dynamic_cast<AdminStore&>(*store).open_admin(soon()).value();
    const auto page = lists->list({.limit = 2, .details = true}, soon()).value();
    ASSERT_EQ(page.size(), 2U);
    EXPECT_EQ(page[1].response.value().status, 201);

    // Old records are deleted without a tombstone.
    admin().apply(R"({"update": "damaged", "updates": [{"q": {"status": 1}, "multi": true, "u": {"$set": {
        "create_time": {"$date": "2020-01-01T00:00:00Z"}, "expire_time": {"$date": "2020-01-02T00:00:00Z"}}}}]})");
    EXPECT_EQ(session->clean({}, soon()).value(), 3U);
    EXPECT_EQ(admin().find("damaged", {}, {}, 10, soon()).value().size(), 1U);
}

TEST(MongoRecords, batch_can_exceed_one_command) {
    const auto session = shared_store().open(soon()).value();
    const Response large{200, {}, std::string(6 << 20, 'x'), false};
    std::vector<FinishRequest> finishes;
    std::vector<FindRequest> finds;
    for (const char* key : {"large-1", "large-2", "large-3"}) {
        finishes.push_back(success(key, claim(*session, key).value(), large));
        finds.push_back({key});
    }
    std::vector<Result<FinishOutcome>> finished(3, FinishOutcome{});
    session->finish(finishes, finished, soon());
    for (const auto& one : finished) EXPECT_TRUE(one.value().applied);
    std::vector<Result<FindOutcome>> found(3, FindOutcome{});
    session->find(finds, found, soon());
    for (const auto& one : found) EXPECT_TRUE(one.value().record.value().response == large);
}

}  // namespace
}  // namespace nebis::test::mongo
