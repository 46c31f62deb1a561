// SPDX-License-Identifier: Apache-2.0
// Admin against embedded engines. The operator's tool has only the configuration file, as in production.
#include "nebis/admin.hpp"

#include "nebis/configuration.hpp"
#include "nebis/starter.hpp"
#include "runtime/engine/core.hpp"
#include "runtime/reporting/summary.hpp"
#include "support/eventually.hpp"
#include "support/metric.hpp"
#include "support/temporary_folder.hpp"
#include "telemetry/duplicate_counter.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <set>

namespace nebis {
namespace {

using namespace std::chrono_literals;
using test::eventually;
using ::testing::HasSubstr;
using ::testing::Not;
using Kind = ActionResult::Kind;

Request keyed(const std::string& key, const std::string& caller = "alice", const std::string& request_id = {}) {
    return {.body = "order", .headers = {{"Idempotency-Key", key}}, .principal = caller, .request_id = request_id};
}

const Handler succeeds([](const Request&, Execution&) { return Response{201, {}, "receipt", false}; });
const Handler times_out([](const Request&, Execution& execution) -> Response {
    throw std::runtime_error("no reply from the bank for " + execution.key());
});

class AdminTest : public ::testing::Test {
protected:
    Configuration configuration(const std::vector<std::string>& sets) {
        OpenOptions options;
        options.sets = {"datasources.primary.driver=sqlite", "datasources.primary.path=" + folder_.file("records.db"),
                        "datasources.primary.create-schema=true", "analysis.interval-millis=100"};
        options.sets.insert(options.sets.end(), sets.begin(), sets.end());
        return Configuration::load("", standard_drivers(), options).value();
    }
    Engine service(const std::vector<std::string>& sets = {}) {
        return Engine::open(configuration(sets), standard_drivers()).value();
    }
    Admin tool(const std::vector<std::string>& sets = {}) {
        return Admin::open(configuration(sets), standard_drivers()).value();
    }
    static Operation pay(const Engine& engine, Policy policy = {}) {
        policy.operation = "pay";
        if (policy.key == KeyRule()) policy.key = header("Idempotency-Key");
        return engine.operation(policy).value();
    }
    /// Runs the requests on an instance that then stops, so that all its reports are written.
    void serve(const std::vector<Request>& requests, const Handler& handler,
               const std::vector<std::string>& sets = {}) {
        const Engine engine = service(sets);
        for (const Request& request : requests) (void)engine.run(pay(engine), request, handler);
    }
    static RecordView only(const Result<RecordPage>& page) {
        EXPECT_EQ(page.value().records.size(), 1U);
        return page->records.at(0);
    }
    static Action on(const RecordView& view) {
        return {view.id, view.record.version, view.record.status, "operator", "test", "checked the ledger"};
    }

    test::TemporaryFolder folder_;
};

TEST_F(AdminTest, KeepsOnlyTheTypeOfAnException) {
    serve({keyed("k")}, times_out);
    const RecordView view = only(tool().list({.statuses = {RecordStatus::unknown}}));
    ASSERT_TRUE(view.cause);
    EXPECT_EQ(view.cause->exception_type, "std::runtime_error");
    EXPECT_EQ(view.cause->detail, "");
}

TEST_F(AdminTest, ShowsTheExceptionWithoutTheKey) {
    {
        const Engine engine = service({"log.exception-text=true"});
        engine.run(pay(engine), keyed("secret-key-1", "alice", "req-1"), times_out);
    }
    const RecordView view = only(tool().list({.statuses = {RecordStatus::unknown}}));
    ASSERT_TRUE(view.cause);
    EXPECT_EQ(view.cause->kind, "exception");
    EXPECT_EQ(view.cause->exception_type, "std::runtime_error");
    EXPECT_EQ(view.cause->detail, "no reply from the bank for [key]");
    EXPECT_EQ(view.cause->request_id, "req-1");
    EXPECT_EQ(view.key, "secret-key-1");
}

TEST_F(AdminTest, SettlesARecordWhoseTokenHasExpired) {
    const std::vector<std::string> sets{"token.keys.a.secret=" + std::string(40, 's'), "token.lifetime-millis=1000"};
    const Engine engine = service(sets);
    const Operation operation = pay(engine, {.key = one_time_token()});
    Request request{.principal = "alice"};
    ASSERT_TRUE(eventually([&] {
        request.headers = {{"X-Idempotent-Token", engine.create_token(operation, "alice").value()}};
        return engine.run(operation, request, times_out).handler_ran;
    }));
    ASSERT_TRUE(eventually([&] { return !engine.inspect(operation, request); }));

    const Admin admin = tool(sets);
    const auto result = admin.settle(on(only(admin.list({}))), {Resolution::Kind::happened, {200, {}, "paid"}});
    EXPECT_EQ(result.value().kind, Kind::done);
    EXPECT_EQ(result->current.value().record.status, RecordStatus::success);
}

TEST_F(AdminTest, OnlyTheFirstOfTwoOperatorsChangesTheRecord) {
    serve({keyed("k1")}, times_out);
    const Admin first = tool(), second = tool();
    const RecordView seen = only(first.list({}));
    EXPECT_EQ(first.settle(on(seen), {Resolution::Kind::happened, {200, {}, "paid"}}).value().kind, Kind::done);
    EXPECT_EQ(second.settle(on(seen), {Resolution::Kind::did_not_happen, {}}).value().kind, Kind::stale);
    EXPECT_EQ(second.purge(on(seen)).value().kind, Kind::stale);

    const Engine engine = service();
    EXPECT_EQ(engine.run(pay(engine), keyed("k1"), times_out).response.body, "paid");
    std::vector<std::string> trail;
    const auto entries = first.audit({.record_id = seen.id}).value();
    trail.reserve(entries.size());
    for (const AuditEntry& entry : entries) trail.push_back(entry.action + " " + entry.result);
    EXPECT_THAT(trail, ::testing::ElementsAre("purge stale", "did-not-happen stale", "happened done"));
}

TEST_F(AdminTest, ALaterAttemptIsNotSettledByMistake) {
    serve({keyed("k1")}, times_out);
    const Admin admin = tool();
    const RecordView seen = only(admin.list({}));
    ASSERT_EQ(admin.settle(on(seen), {Resolution::Kind::did_not_happen, {}}).value().kind, Kind::done);
    serve({keyed("k1")}, times_out);
    const ActionResult result = admin.settle(on(seen), {Resolution::Kind::did_not_happen, {}}).value();
    EXPECT_EQ(result.kind, Kind::stale);
    EXPECT_EQ(result.current.value().record.status, RecordStatus::unknown);
}

TEST_F(AdminTest, PagesThroughShardsThatOnlyTheInstancesName) {
    std::vector<Request> requests;
    requests.reserve(25);
    for (int i = 0; i < 25; ++i) requests.push_back(keyed("key-" + std::to_string(i)));
    serve(requests, succeeds, {"operations.pay.shards=[part_a, part_b]"});
    for (const bool oldest_first : {false, true}) {
        RecordFilter filter{.oldest_first = oldest_first, .limit = 7};
        std::vector<std::string> keys;
        std::set<std::string> tables;
        do {
            const RecordPage page = tool().list(filter).value();  // a new tool, which remembers no record
            for (const RecordView& view : page.records) {
                keys.push_back(view.key);
                tables.insert(view.table);
            }
            filter.cursor = page.next;
        } while (!filter.cursor.empty());
        EXPECT_EQ(keys.size(), 25U);
        EXPECT_EQ(std::set(keys.begin(), keys.end()).size(), 25U);
        EXPECT_THAT(tables, ::testing::ElementsAre("part_a", "part_b"));
    }
}

TEST_F(AdminTest, FindsARecordByWhatSupportIsGiven) {
    const std::string long_key(200, 'k');
    std::string problem_id;
    {
        const Engine engine = service({"store-details=never"});
        (void)engine.run(pay(engine), keyed(long_key, "alice", "first-try"), succeeds);
        (void)engine.run(pay(engine), keyed(long_key, "alice", "second-try"), succeeds);
        Request changed = keyed(long_key);
        changed.body = "another order";
        problem_id = engine.run(pay(engine), changed, succeeds).request_id;
    }
    const RecordView view = only(tool().list({}));
    EXPECT_FALSE(view.readable);
    for (const std::string& text : {long_key, '"' + long_key + '"', std::string("first-try"),
                                    std::string(" second-try\n"), "urn:nebis:request:" + problem_id, view.id})
        EXPECT_EQ(only(tool().search(text)).id, view.id) << text;
    EXPECT_TRUE(tool().search("third-try").value().records.empty());
}

TEST_F(AdminTest, ReadsTheTableForRecordsThatTheIndexLacks) {
    {
        const Engine engine = service({"search.enabled=false"});
        (void)engine.run(pay(engine), keyed("oldest"), succeeds);
        const auto started = std::chrono::system_clock::now();
        ASSERT_TRUE(eventually([&] { return std::chrono::system_clock::now() > started + 2ms; }));
        std::vector<BatchItem> items;
        items.reserve(600);
        for (int i = 0; i < 600; ++i) items.push_back({keyed("key-" + std::to_string(i))});
        (void)engine.run_batch(pay(engine), items, [](std::size_t) { return succeeds; });
    }
    const RecordPage first = tool().search("oldest").value();
    ASSERT_TRUE(first.records.empty());
    const RecordView view = only(tool().search("oldest", first.next));
    EXPECT_EQ(tool().show(view.id).error().code(), "record-not-found");

    EXPECT_EQ(tool().reindex({}).value().scanned, 601U);
    EXPECT_EQ(only(tool().search("oldest")).id, view.id);
    EXPECT_EQ(tool().show(view.id).value().record.response.value().body, "receipt");
}

TEST_F(AdminTest, FindsABusinessFieldByTheIndexUnlessItIsSealed) {
    const std::string field = "operations.pay.business-fields.order=#body.order";
    const std::string seal = "seal.keys.a.secret=" + std::string(40, 's');
    const auto order = [](const std::string& key, const std::string& number) {
        Request request = keyed(key);
        request.body = R"({"order": ")" + number + R"("})";
        return request;
    };
    const auto indexed_keys = [&](const std::string& text) {
        const RecordPage page = tool({seal}).search(text).value();
        std::vector<std::string> keys;
        if (page.scanned == 0)
            for (const RecordView& view : page.records) keys.push_back(view.key);
        return keys;
    };
    serve({order("SO-7", "other"), order("refund", "SO-7")}, succeeds, {field});
    serve({order("sealed", "SO-8")}, succeeds, {field, seal});
    serve({order("older", "SO-9")}, succeeds, {field, "search.enabled=false"});
    EXPECT_THAT(indexed_keys("SO-7"), ::testing::UnorderedElementsAre("SO-7", "refund"));
    EXPECT_NE(tool().search("SO-7").value().next, "");
    EXPECT_THAT(indexed_keys("SO-9"), ::testing::IsEmpty());

    ASSERT_TRUE(tool().reindex({}));
    EXPECT_THAT(indexed_keys("so-9"), ::testing::ElementsAre("older"));
    ASSERT_TRUE(tool({seal}).reindex({}));
    EXPECT_THAT(indexed_keys("SO-8"), ::testing::IsEmpty());
    EXPECT_EQ(only(tool({seal}).search("SO-8")).key, "sealed");
}

TEST_F(AdminTest, WithoutTheSealKeyItShowsTheRecordButStoresNoResponse) {
    const std::vector<std::string> sealed{"seal.keys.a.secret=" + std::string(40, 's')};
    serve({keyed("done")}, succeeds, sealed);
    serve({keyed("open")}, times_out, sealed);
    const Admin admin = tool();
    const RecordView done = admin.show(only(admin.search("done")).id).value();
    EXPECT_FALSE(done.record.response);
    EXPECT_NE(done.bodies_error, "");
    const Action action = on(only(admin.search("open")));
    const Resolution paid{Resolution::Kind::happened, {200, {}, "paid"}};
    EXPECT_THAT(admin.settle(action, paid).error().text(), HasSubstr("seal.keys"));
    EXPECT_EQ(tool(sealed).settle(action, paid).value().kind, Kind::done);
}

TEST_F(AdminTest, AnInstanceAnswersTheToolsQuestion) {
    struct Ledger : OutcomeResolver {
        Resolution resolve(const Record&, Deadline) override {
            return knows ? Resolution{Resolution::Kind::happened, {200, {}, "from the ledger"}} : Resolution{};
        }
        std::atomic<bool> knows{false};
    };
    const auto ledger = std::make_shared<Ledger>();
    const Engine engine = service();
    const Operation operation = pay(engine, {.on_unknown = OnUnknown::ask, .outcome_resolver = ledger});
    (void)engine.run(operation, keyed("k1"), times_out);
    const Admin admin = tool();
    ASSERT_TRUE(eventually([&] { return only(admin.list({})).has_resolver; }));
    const Action action = on(only(admin.list({})));
    ASSERT_TRUE(eventually([&] { return admin.ask_again(action).value().kind == Kind::undecided; }));

    ledger->knows = true;
    EXPECT_NE(admin.ask_again(action).value().kind, Kind::undecided);
    ASSERT_TRUE(eventually([&] { return only(admin.list({})).record.status == RecordStatus::success; }));
    EXPECT_EQ(engine.run(operation, keyed("k1"), times_out).response.body, "from the ledger");
}

TEST_F(AdminTest, AcceptsTheRuleOfARefusedInstance) {
    serve({keyed("k1")}, succeeds);
    const Action action{.record_id = {}, .reason = "new client"};
    EXPECT_THAT(tool().accept_key_rule("pay", nullptr, action).error().text(), HasSubstr("start one instance"));
    const Policy changed{.operation = "pay", .key = "#request.order"};
    EXPECT_THAT(service().operation(changed).error().hint(), HasSubstr("nebis config accept"));
    EXPECT_THAT(tool().accept_key_rule("pay", nullptr, action).value().rule, HasSubstr("#request.order"));
    EXPECT_TRUE(service().operation(changed));
    EXPECT_EQ(tool().audit({}).value().at(0).action, "accept-key-rule");
}

TEST_F(AdminTest, FiguresAddUpOverInstancesAndRestarts) {
    Request changed = keyed("k1");
    changed.body = "another order";
    serve({keyed("k1"), keyed("k1"), keyed("k1"), changed, keyed("k2", "bob")}, succeeds);
    serve({keyed("k1"), keyed("k2", "bob"), keyed("k3"), keyed("k3")}, times_out);
    serve({keyed("k1")}, succeeds, {"analysis.enabled=false"});
    for (const std::chrono::milliseconds range : {1h, 24h, 720h}) {
        const Stats stats = tool().stats(range).value();
        EXPECT_EQ(stats.totals, (RequestCounts{.fresh = 2, .replays = 4, .mismatches = 1, .unknown = 2}));
        EXPECT_EQ(stats.callers.at(0).caller, "alice");
        EXPECT_EQ(stats.callers.at(1).duplicates, 1U);
        EXPECT_EQ(stats.keys.at(0).key, "k1");
        EXPECT_EQ(stats.keys.at(0).duplicates, 4U);
    }
    EXPECT_EQ(tool().stats(1h, "refund").value().totals.requests(), 0U);
    EXPECT_EQ(tool().operations().value().at(0).lease.attempts, 3U);
}

TEST_F(AdminTest, ReportsDuplicateRatesThatJumpOrVanish) {
    const Engine engine = service();
    const auto summary = [](std::uint64_t steady, std::uint64_t storm, std::uint64_t broken, std::uint64_t scale) {
        runtime::Summary all;
        for (const auto& [name, replays] : {std::pair{"steady", steady}, {"storm", storm}, {"broken", broken}})
            all[name].counts = {.fresh = (100 - replays) * scale, .replays = replays * scale};
        return all;
    };
    const auto& [minute, hour, day] = runtime::summary_periods;
    const StoreMillis now = runtime::wall_clock();
    const runtime::Summary recent = summary(11, 60, 0, 5);
    ASSERT_TRUE(engine.core()->notes().put(
        {write_summary(hour, hour.start(now - 7'200'000), "a", summary(10, 5, 10, 50)),
         write_summary(hour, hour.start(now), "a", recent), write_summary(minute, minute.start(now), "a", recent)}));
    const auto anomalies = tool().stats(1h).value().anomalies;
    ASSERT_EQ(anomalies.size(), 2U);
    EXPECT_EQ(anomalies[0].operation, "broken");
    EXPECT_EQ(anomalies[0].kind, Anomaly::Kind::vanished);
    EXPECT_EQ(anomalies[1].operation, "storm");
    EXPECT_EQ(anomalies[1].kind, Anomaly::Kind::jumped);
}

TEST_F(AdminTest, TheCanaryReportsReplaysAndLeavesNoRecord) {
    EXPECT_THAT(service().metrics(), Not(HasSubstr("\nnebis_canary_replay_success ")));
    {
        const Engine engine = service({"canary.enabled=true", "key-expression=#request.order", "caller-required=true"});
        ASSERT_TRUE(
            eventually([&] { return engine.metrics().find("\nnebis_canary_age_seconds ") != std::string::npos; }));
        EXPECT_EQ(test::metric(engine.metrics(), "nebis_canary_replay_success"), 1);
    }
    EXPECT_TRUE(tool().list({}).value().records.empty());
    EXPECT_EQ(tool().stats(1h).value().totals.requests(), 0U);
}

/// Hides the optional interfaces of the memory store.
class PlainStore : public Store {
public:
    std::string_view name() const noexcept override { return "plain"; }
    StoreTraits traits() const noexcept override { return inner_->traits(); }
    Result<void> verify(Deadline) override { return {}; }
    Result<void> create_schema(Deadline) override { return {}; }
    Result<std::unique_ptr<StoreSession>> open(Deadline deadline) override { return inner_->open(deadline); }

private:
    const std::shared_ptr<Store> inner_ = standard_drivers().stores.at("memory")({}).value();
};

TEST_F(AdminTest, AStoreWithoutTheInterfaceServesAndSaysWhyItCannotList) {
    const Engine engine = Engine::make({.store = std::make_shared<PlainStore>()}).value();
    (void)engine.run(pay(engine), keyed("k1"), times_out);
    EXPECT_THAT(Admin(engine).list({}).error().text(), HasSubstr("AdminStore"));
    EXPECT_TRUE(engine.settle(pay(engine), keyed("k1"), {Resolution::Kind::did_not_happen, {}}, "not paid").value());
}

TEST(DuplicateCounter, EstimatesAFloodInBoundedMemory) {
    telemetry::DuplicateCounter counter;
    for (int i = 0; i < 2'000'000; ++i) counter.add(i % 2 == 0 ? "hot" : std::to_string(i), {}, std::string(80, 't'));
    const auto counts = counter.take();
    EXPECT_LE(counts.size(), 2'000U);
    EXPECT_NEAR(static_cast<double>(counts.at("hot").duplicates), 1e6, 1e5);
    EXPECT_THAT(counts.at("hot").caller, Not(HasSubstr("ttt")));
}

TEST(DuplicateCounter, NamesACallerByTheAccountsInItsHeaders) {
    EXPECT_EQ(telemetry::caller_label("\nx-user-id=7", ""), "x-user-id=7");
    EXPECT_EQ(telemetry::caller_label("north\nx-org-id=2\nx-user-id=7", "ann"), "north/x-org-id=2/x-user-id=7/ann");
    EXPECT_EQ(telemetry::caller_label("north", ""), "north/");
    EXPECT_THAT(telemetry::caller_label("\nx-user-id=" + std::string(80, 't'), ""), Not(HasSubstr("ttt")));
}

TEST(AdminInputs, ReadsDurationsAsTheConfigurationDoes) {
    for (const char* text : {"90m", " 90 m ", "5400s", "1h30m", "1.5h", "90min"})
        EXPECT_EQ(parse_time_range(text).value(), std::chrono::minutes(90)) << text;
    EXPECT_EQ(parse_time_range("2w").value(), std::chrono::days(14));
    for (const char* text : {"", "0s", "1M", "1.000s", "h"}) EXPECT_FALSE(parse_time_range(text)) << text;
}

TEST(AdminInputs, WritesTimesWithMilliseconds) {
    EXPECT_EQ(format_time(-1), "1970-01-01T00:00:00.000Z");
    EXPECT_EQ(format_time(1'769'851'805'007), "2026-01-31T09:30:05.007Z");
    EXPECT_EQ(format_time(INT64_MAX), "9999-12-31T23:59:59.999Z");
}

TEST(AdminInputs, ReadsTimesAsPeopleWriteThem) {
    for (const char* text :
         {"2026-01-31T09:30:00Z", "2026-01-31 09:30", "2026-01-31T17:30+08:00", "2026-01-31T04:30:00.000-0500"})
        EXPECT_EQ(format_time(parse_time(text).value()), "2026-01-31T09:30:00.000Z") << text;
    for (const char* text : {"", "yesterday", "2026-02-30", "2026-01-31T25:00", "15", "-5m", "99999999999d"})
        EXPECT_FALSE(parse_time(text)) << text;
}

}  // namespace
}  // namespace nebis
