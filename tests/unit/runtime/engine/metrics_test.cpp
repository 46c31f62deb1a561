// SPDX-License-Identifier: Apache-2.0
#include "telemetry/metrics.hpp"

#include "identify/request_forms.hpp"
#include "nebis/admin.hpp"
#include "nebis/admin_store.hpp"
#include "nebis/messaging_source.hpp"
#include "nebis/step.hpp"
#include "nebis/testing.hpp"
#include "support/eventually.hpp"
#include "support/planted.hpp"
#include "unit/runtime/faulty_store.hpp"
#include "unit/runtime/scrape.hpp"
#include "unit/runtime/support.hpp"

#include <algorithm>
#include <atomic>
#include <condition_variable>
#include <mutex>
#include <stdexcept>
#include <thread>
#include <vector>

// What an operator reads when something happens to an engine. Each of these drives one, looks at its scrape, and gives
// it to the last test, which finds metrics that nothing writes.
namespace nebis {
namespace {

using namespace testkit;
using nebis::test::eventually;
using std::chrono::milliseconds;
using Scrapes = std::vector<Scrape>;

std::string settings(const std::string& more) { return "nebis: {idempotent: {local-cache-millis: 0, " + more + "}}"; }
Scrape scrape(const Engine& engine) { return Scrape(engine.metrics()); }

/// Calls that nobody waits for.
class Calls {
public:
    void send(const Engine& engine, const Operation& operation, const std::string& key) {
        ++open_;
        engine.run_async(operation, request_with(key), Counting().handler(), inline_executor(),
                         [this](const Answer&) { --open_; });
    }
    ~Calls() {
        EXPECT_TRUE(eventually([this] { return open_ == 0; }));
    }

private:
    std::atomic<int> open_{0};
};

/// A lock service in memory that can be away.
struct Service : Lock {
    std::atomic<bool> away{false};
    std::shared_ptr<Lock> inner = local::lock();
    std::string_view name() const noexcept override { return "service"; }
    Result<std::int64_t> acquire(std::string_view n, const Owner& o, std::int64_t l, Deadline d) override {
        if (away) return Error(ErrorKind::unavailable, "away");
        return inner->acquire(n, o, l, d);
    }
    Result<bool> renew(std::string_view n, const Owner& o, std::int64_t l, Deadline d) override {
        return inner->renew(n, o, l, d);
    }
    Result<bool> release(std::string_view n, const Owner& o, Deadline d) override { return inner->release(n, o, d); }
};

Engine engine_behind(std::shared_ptr<Gate> gate, const std::string& configuration) {
    Engine::Parts parts;
    parts.store = std::make_shared<FaultyStore>(memory::store());
    parts.gate = std::move(gate);
    parts.configuration = configuration;
    parts.options.use_environment = false;
    parts.log = test::quiet_log;
    return Engine::make(std::move(parts)).value();
}

Scrapes lock_service_away() {
    const auto lock = std::make_shared<Service>();
    const Engine engine = engine_behind(
        compose(lock), settings("breaker: {failures: 3, open-millis: 50}, limits: {flood-filter-keys: 1000}"));
    const Operation order = engine.operation(policy_of("order")).value();
    const Counting counting;
    const auto run = [&](const std::string& key) {
        EXPECT_EQ(engine.run(order, request_with(key), counting.handler()).outcome, Outcome::fresh);
    };
    run("before");
    Scrapes seen{scrape(engine)};
    EXPECT_EQ(seen[0][R"(nebis_fail_open_total{operation="order"})"], 0);
    lock->away = true;
    // A key that was met asks the lock service; a new one needn't.
    for (int i = 0; i < 5; ++i) engine.run(order, request_with("before"), counting.handler());
    seen.push_back(scrape(engine));
    EXPECT_EQ(seen[1][R"(nebis_fail_open_total{operation="order"})"], 5);
    EXPECT_EQ(seen[1][R"(nebis_requests_total{operation="order",outcome="replayed"})"], 5);
    EXPECT_EQ(seen[1][R"(nebis_breaker_state{store="lock"})"], 2);
    EXPECT_EQ(seen[1][R"(nebis_breaker_state{store="primary"})"], 0);
    EXPECT_GE(seen[1]["nebis_lock_wait_seconds_count"], 3);
    lock->away = false;
    EXPECT_TRUE(eventually([&] {
        engine.run(order, request_with("before"), counting.handler());
        return scrape(engine)[R"(nebis_breaker_state{store="lock"})"] == 0;
    }));
    seen.push_back(scrape(engine));
    return seen;
}
TEST(EngineMetrics, a_lock_service_that_is_away_is_counted_as_fail_open_and_opens_its_breaker) { lock_service_away(); }

Scrapes store_away() {
    const auto store = std::make_shared<FaultyStore>(memory::store());
    const Engine engine = engine_on(store, settings("breaker: {failures: 3, open-millis: 50}"));
    Policy allowing = policy_of("allowing");
    allowing.on_store_failure = OnStoreFailure::allow;
    const Operation order = engine.operation(policy_of("order")).value(), risky = engine.operation(allowing).value();
    const Counting counting;
    store->away(true);
    for (int i = 0; i < 4; ++i) engine.run(order, request_with("k"), counting.handler());
    for (int i = 0; i < 2; ++i) engine.run(risky, request_with("k"), counting.handler());
    EXPECT_EQ(counting.count(), 2);
    Scrapes seen{scrape(engine)};
    EXPECT_EQ(seen[0][R"(nebis_breaker_state{store="primary"})"], 2);
    EXPECT_EQ(seen[0][R"(nebis_requests_total{operation="order",outcome="unavailable"})"], 4);
    EXPECT_EQ(seen[0][R"(nebis_requests_total{operation="allowing",outcome="unprotected"})"], 2);
    EXPECT_EQ(seen[0][R"(nebis_requests_total{operation="order",outcome="unprotected"})"], 0);
    // One request tries; while it does, nobody knows yet.
    store->away(false);
    store->next("begin", Fault::hang);
    std::this_thread::sleep_for(milliseconds(60));
    Calls calls;
    calls.send(engine, order, "tries");
    EXPECT_TRUE(store->wait_hanging(1));
    seen.push_back(scrape(engine));
    EXPECT_EQ(seen[1][R"(nebis_breaker_state{store="primary"})"], 1);
    EXPECT_EQ(seen[1][R"(nebis_pool_connections{store="primary",state="busy"})"], 1);
    store->release();
    EXPECT_TRUE(eventually([&] { return scrape(engine)[R"(nebis_breaker_state{store="primary"})"] == 0; }));
    return seen;
}
TEST(EngineMetrics, a_store_that_is_away_opens_its_breaker_and_what_runs_without_it_is_counted) { store_away(); }

Scrapes overload() {
    const auto store = std::make_shared<FaultyStore>(memory::store());
    const Engine engine = engine_on(store, settings("limits: {queue-max: 2}"));
    const Operation order = engine.operation(policy_of("order")).value();
    store->next("begin", Fault::hang);
    Scrapes seen;
    {
        Calls calls;
        calls.send(engine, order, "first");
        EXPECT_TRUE(store->wait_hanging(1));
        for (int i = 0; i < 5; ++i) calls.send(engine, order, "k" + std::to_string(i));
        seen.push_back(scrape(engine));
        EXPECT_EQ(seen[0][R"(nebis_overloaded_total{store="primary"})"], 3);
        EXPECT_EQ(seen[0][R"(nebis_queue_depth{store="primary"})"], 2);
        std::this_thread::sleep_for(milliseconds(20));
        store->release();
    }
    // Its callers are told before the connection is back.
    constexpr const char* busy = R"(nebis_pool_connections{store="primary",state="busy"})";
    EXPECT_TRUE(eventually([&] { return scrape(engine)[busy] == 0; }));
    seen.push_back(scrape(engine));
    EXPECT_EQ(seen[1][R"(nebis_queue_depth{store="primary"})"], 0);
    EXPECT_EQ(seen[1][busy], 0);
    EXPECT_EQ(seen[1][R"(nebis_pool_connections{store="primary",state="idle"})"], 1);
    EXPECT_GE(seen[1][R"(nebis_pool_wait_seconds_sum{store="primary"})"], 0.04) << "two, 20 ms each";
    EXPECT_EQ(seen[1][R"(nebis_request_duration_seconds_count{operation="order",outcome="fresh"})"], 3);
    return seen;
}
TEST(EngineMetrics, a_full_queue_is_counted_and_seen) { overload(); }

Scrapes lost_replies() {
    const auto inner = memory::store();
    const auto store = std::make_shared<FaultyStore>(inner);
    const Engine engine = engine_on(store, settings("budget-millis: 400, lock-expire-millis: 2000"));
    const Operation order = engine.operation(policy_of("order")).value();
    const auto resolved = [&](const char* how) {
        return scrape(engine)[std::string(R"(nebis_ambiguous_writes_total{store="primary",resolved=")") + how + "\"}"];
    };
    int key = 0;
    const auto run = [&](const char* operation, Fault fault) {
        store->next(operation, fault);
        EXPECT_EQ(engine.run(order, request_with("k" + std::to_string(++key)), Counting().handler()).outcome,
                  Outcome::fresh);
    };
    run("begin", Fault::lose_reply);
    EXPECT_EQ(resolved("applied"), 1);
    run("begin", Fault::lose);
    EXPECT_EQ(resolved("not_applied"), 1);
    run("finish", Fault::lose_reply);
    EXPECT_EQ(resolved("applied"), 2);
    run("finish", Fault::lose);
    EXPECT_EQ(resolved("not_applied"), 2);
    // An operator removes the record before it can be read back.
    std::string trace_id;
    std::uint64_t version = 0;
    int finishes = 0;
    store->script([&](const std::string& operation) {
        if (operation != "finish" || ++finishes > 2) return Fault::none;
        if (finishes == 1) return Fault::lose_reply;
        const Deadline soon = std::chrono::steady_clock::now() + std::chrono::seconds(5);
        EXPECT_TRUE(inner->open(soon).value()->purge(trace_id, version, soon).value());
        return Fault::none;
    });
    engine.run(order, request_with("purged"), Handler([&](const Request&, Execution& execution) {
                   trace_id = execution.trace_id();
                   version = execution.fencing_token();
                   return Response{};
               }));
    store->script({});
    EXPECT_EQ(resolved("unresolved"), 1);
    EXPECT_EQ(resolved("applied") + resolved("not_applied"), 4);
    return {scrape(engine)};
}
TEST(EngineMetrics, writes_whose_reply_was_lost_are_counted_by_what_became_of_them) { lost_replies(); }

Scrapes renewals() {
    const auto inner = memory::store();
    const auto store = std::make_shared<FaultyStore>(inner);
    const Engine engine = engine_on(store, settings("budget-millis: 200, lock-expire-millis: 3000"));
    const Operation order = engine.operation(policy_of("order")).value();
    const auto renewed = [&](const std::string& how) {
        return scrape(engine)["nebis_lease_renewals_total{result=\"" + how + "\"}"];
    };
    engine.run(order, request_with("k"), Handler([&](const Request&, Execution& execution) {
                   // Both in one scrape: the next renewal may be under way.
                   double count = 0, sum = 0;
                   EXPECT_TRUE(eventually([&] {
                       const auto seen = scrape(engine);
                       count = seen["nebis_lease_margin_seconds_count"];
                       sum = seen["nebis_lease_margin_seconds_sum"];
                       return count >= 1 && count == seen["nebis_lease_renewals_total{result=\"renewed\"}"];
                   }));
                   // A third of the lease has passed, and a tenth is kept back.
                   EXPECT_GT(sum, 0);
                   EXPECT_LE(sum, 1.7 * count);
                   store->next("renew", Fault::locked);
                   EXPECT_TRUE(eventually([&] { return renewed("locked") == 1; }));
                   store->next("renew", Fault::refuse);
                   EXPECT_TRUE(eventually([&] { return renewed("failed") == 1; }));
                   const Deadline soon = std::chrono::steady_clock::now() + std::chrono::seconds(5);
                   inner->open(soon).value()->purge(execution.trace_id(), execution.fencing_token(), soon).value();
                   EXPECT_TRUE(eventually([&] { return renewed("lost") == 1; }));
                   return Response{};
               }));
    return {scrape(engine)};
}
TEST(EngineMetrics, renewals_tell_how_much_of_the_lease_was_left) { renewals(); }

Scrapes released_keys() {
    std::atomic<std::int64_t> ahead{0};
    const auto store = memory::store({.clock = [&] {
        const auto now = std::chrono::system_clock::now().time_since_epoch();
        return std::chrono::duration_cast<milliseconds>(now).count() + ahead;
    }});
    const Engine engine = engine_on(
        store, settings("lock-expire-millis: 100, budget-millis: 50, record-expire-hours: 1, scheduler-enabled: false, "
                        "operations: {upload: {unknown-retention-hours: 1}, charge: {on-unknown: retry}}"));
    const Handler failing([](const Request&, Execution&) -> Response { throw std::runtime_error("no reply"); });
    const auto leave_unknown = [&](const char* name, const char* key) {
        const Operation operation = engine.operation(policy_of(name)).value();
        EXPECT_TRUE(eventually([&] { return engine.run(operation, request_with(key), failing).failure != nullptr; }));
    };
    for (const char* name : {"order", "upload", "charge"}) leave_unknown(name, "old");
    ahead = 10'800'000;  // three hours
    leave_unknown("upload", "new");
    const auto counts = [&](const char* gauge) {
        const Scrape seen = scrape(engine);
        std::vector<double> values;
        for (const std::string name : {"order", "upload", "charge"}) {
            const std::string series = gauge + ("{operation=\"" + name + "\"}");
            values.push_back(seen.has(series) ? seen[series] : -1);
        }
        return values;
    };
    EXPECT_TRUE(eventually([&] {
        return engine.recover_now() && counts("nebis_unknown_records") == std::vector<double>{1, 1, 0};
    }));
    EXPECT_EQ(counts("nebis_released_records"), (std::vector<double>{0, 1, 1}));
    std::map<std::string, std::size_t> held;
    for (const Backlog::Open& open : Admin(engine).status().held) held[open.operation] = open.records;
    EXPECT_EQ(held, (std::map<std::string, std::size_t>{{"order", 1}, {"upload", 1}, {"charge", 0}}));
    return {scrape(engine)};
}
TEST(EngineMetrics, an_unknown_record_that_holds_no_key_is_counted_apart) { released_keys(); }

/// A store whose clock the test moves, with records of long ago in it.
Scrapes backlog() {
    std::atomic<std::int64_t> ahead{0};
    const auto store = memory::store({.clock = [&] {
        const auto now = std::chrono::system_clock::now().time_since_epoch();
        return std::chrono::duration_cast<milliseconds>(now).count() + ahead;
    }});
    const Engine engine =
        engine_on(store, settings("lock-expire-millis: 100, budget-millis: 50, processing-timeout-millis: 5m, "
                                  "record-expire-hours: 1, scheduler-enabled: false"));
    const Operation order = engine.operation(policy_of("order")).value();
    const Deadline soon = std::chrono::steady_clock::now() + std::chrono::seconds(20);
    const auto session = store->open(soon).value();
    const auto begin = [&](std::string_view key, std::int64_t lease) {
        BeginRequest request;
        request.trace_id = key;
        request.operation = "order";
        request.lease_millis = lease;
        request.retention_millis = 60'000;
        Result<BeginOutcome> begun = BeginOutcome{};
        session->begin({&request, 1}, {&begun, 1}, soon);
        EXPECT_EQ(begun->kind, BeginOutcome::Kind::acquired);
        return begun->version;
    };
    engine.run(order, request_with("done"), Counting().handler());
    EXPECT_FALSE(scrape(engine).has(R"(nebis_unknown_records{operation="order"})")) << "nobody has counted yet";
    begin("dead", 1'000);
    begin("alive", 100'000'000);
    ahead = 7'200'000;  // two hours
    EXPECT_TRUE(eventually([&] { return engine.recover_now().value() == 1; })) << "after a lease of grace";
    Scrapes seen{scrape(engine)};
    EXPECT_EQ(seen[0][R"(nebis_abandoned_records{operation="order"})"], 0);
    EXPECT_EQ(seen[0][R"(nebis_processing_records{operation="order"})"], 1);
    EXPECT_EQ(seen[0][R"(nebis_unknown_records{operation="order"})"], 1);
    EXPECT_NEAR(seen[0][R"(nebis_oldest_processing_age_seconds{operation="order"})"], 7'200, 30);
    EXPECT_NEAR(seen[0][R"(nebis_oldest_unknown_age_seconds{operation="order"})"], 7'200, 30);
    EXPECT_NEAR(seen[0][R"(nebis_cleanup_lag_seconds{store="primary"})"], 3'600, 30);
    EXPECT_EQ(seen[0][R"(nebis_recoveries_total{operation="order",to="unknown"})"], 1);
    engine.inspect(order, request_with("done")).value();  // hears the store's clock
    seen.push_back(scrape(engine));
    EXPECT_NEAR(seen[1][R"(nebis_clock_skew_seconds{store="primary"})"], -7'200, 30);
    EXPECT_EQ(engine.clean_now().value(), 1U);
    engine.recover_now().value();
    seen.push_back(scrape(engine));
    EXPECT_EQ(seen[2][R"(nebis_cleanup_lag_seconds{store="primary"})"], 0);
    EXPECT_EQ(seen[2][R"(nebis_cleanup_deleted_total{store="primary"})"], 1);
    begin("crashed", 1'000);
    ahead += 30'000;  // beyond the lease, but too early for recovery
    EXPECT_EQ(engine.recover_now().value(), 0U);
    seen.push_back(scrape(engine));
    EXPECT_EQ(seen[3][R"(nebis_abandoned_records{operation="order"})"], 1);
    FinishRequest mark;
    mark.trace_id = "committed";
    mark.version = begin(mark.trace_id, 1'000);
    mark.status = RecordStatus::processing;
    mark.outcome_ref = "nebis:committed";
    Result<FinishOutcome> marked = FinishOutcome{};
    session->finish({&mark, 1}, {&marked, 1}, soon);
    ahead += 7'200'000;
    EXPECT_TRUE(eventually([&] {
        return engine.recover_now() && scrape(engine)[R"(nebis_recoveries_total{operation="order",to="done"})"] == 1;
    }));
    seen.push_back(scrape(engine));
    return seen;
}
TEST(EngineMetrics, what_has_not_ended_is_counted_at_the_pace_of_upkeep) { backlog(); }

TEST(EngineMetrics, a_store_that_cannot_count_shows_no_numbers_rather_than_false_ones) {
    const Engine engine = engine_on(std::make_shared<FaultyStore>(memory::store()));
    const Operation order = engine.operation(policy_of("order")).value();
    engine.recover_now().value();
    const auto seen = scrape(engine);
    EXPECT_TRUE(seen.has(R"(nebis_requests_total{operation="order",outcome="fresh"})"));
    EXPECT_FALSE(seen.has(R"(nebis_unknown_records{operation="order"})"));
    EXPECT_FALSE(seen.has(R"(nebis_cleanup_lag_seconds{store="primary"})"));
}

/// Every way a record and a handler can end, and its duplicates.
Scrapes every_day() {
    const auto inner = memory::store();
    const auto store = std::make_shared<FaultyStore>(inner);
    const Engine engine = engine_on(store, settings("store-request: true, store-details: never"));
    const Engine other = engine_on(inner, settings("on-unknown: retry, scheduler-enabled: false"));
    const Operation order = engine.operation(policy_of("order")).value();
    const Operation elsewhere = other.operation(policy_of("order")).value();
    const Counting counting;
    for (int i = 0; i < 120; ++i) engine.run(order, request_with("k" + std::to_string(i)), counting.handler());
    const auto twice = [&](const Operation& operation, const std::string& key, const Handler& first) {
        engine.run(operation, request_with(key), first);
        engine.run(operation, request_with(key), counting.handler());
    };
    twice(order, "k", counting.handler());
    twice(order, "rejected", throwing(Rejected("no")));
    twice(order, "failed", throwing(NotExecuted("no")));
    twice(order, "unknown", throwing(OutcomeUnknown("?")));
    engine.run(order, request_with("k", "{}"), counting.handler());
    engine.run(order, Request{}, counting.handler());
    other.run(elsewhere, request_with("busy"), Handler([&](const Request&, Execution&) {
                  engine.run(order, request_with("busy"), counting.handler());
                  return Response{};
              }));

    Policy mark = policy_of("mark"), small = policy_of("small"), keyless = policy_of("keyless");
    mark.mode = Mode::mark;
    small.max_response_bytes = 2;
    keyless.key_required = false;
    // What this instance marked, its own lock knows; the record is for the others.
    other.run(other.operation(mark).value(), request_with("k"), counting.handler());
    engine.run(engine.operation(mark).value(), request_with("k"), counting.handler());
    engine.run(engine.operation(small).value(), request_with("k"), counting.handler());
    engine.run(engine.operation(keyless).value(), Request{}, counting.handler());

    struct Full final : Executor {
        void post(std::function<void()>) override { throw std::runtime_error("full"); }
    } full;
    std::atomic<bool> answered{false};
    engine.run_async(order, request_with("never"), counting.handler(), full, {.answers = &inline_executor()},
                     [&](const Answer&) { answered = true; });
    EXPECT_TRUE(eventually([&] { return answered.load(); }));
    store->next("begin", Fault::damage);
    engine.run(order, request_with("damaged"), counting.handler());
    engine.purge(order, request_with("k"), "a test").value();
    return {scrape(engine)};
}
TEST(EngineMetrics, what_happens_every_day_is_counted) {
    const auto seen = every_day().front();
    const auto count = [&](const std::string& sample) { return seen["nebis_" + sample]; };
    EXPECT_EQ(count(R"(record_conflicts_total{operation="order",state="rejected"})"), 1);
    EXPECT_EQ(count(R"(record_conflicts_total{operation="order",state="processing"})"), 1);
    EXPECT_EQ(count(R"(record_conflicts_total{operation="mark",state="marked"})"), 1);
    EXPECT_EQ(count(R"(stored_bytes_total{operation="mark",part="response"})"), 0);
    EXPECT_EQ(count(R"(stored_bytes_total{operation="small",part="response"})"), 0) << "a tombstone";
    EXPECT_EQ(count(R"(stored_bytes_total{operation="small",part="request"})"), test::order_body().size());
    EXPECT_EQ(count(R"(damaged_records_total{operation="order"})"), 1);
    EXPECT_GE(count(R"(lease_advised_seconds{operation="order"})"), 5);
}

/// An attempt whose lease ran out is taken over, and told when it comes back; others wait for it.
Scrapes taken_over() {
    const auto shared = memory::store();
    const std::string quick = settings(
        "lock-expire-millis: 200, budget-millis: 150, on-unknown: retry, duplicate-handler: wait, wait-millis: 20000, "
        "lock-renew: {enabled: false}");
    const Engine a = engine_on(shared, quick), b = engine_on(shared, quick);
    const Operation at_a = a.operation(policy_of("order")).value(), at_b = b.operation(policy_of("order")).value();
    Scrapes seen;
    Calls calls;
    a.run(at_a, request_with("k"), Handler([&](const Request&, Execution&) {
              calls.send(a, at_a, "k");
              seen.push_back(scrape(a));
              EXPECT_EQ(seen[0][R"(nebis_waiting_duplicates{operation="order"})"], 1);
              EXPECT_EQ(seen[0][R"(nebis_attempts_in_flight{operation="order"})"], 1);
              EXPECT_EQ(b.run(at_b, request_with("k"), Counting().handler()).outcome, Outcome::fresh);
              return Response{};
          }));
    for (const Engine& engine : {a, b}) seen.push_back(scrape(engine));
    EXPECT_EQ(seen[1][R"(nebis_fenced_off_total{operation="order"})"], 1);
    EXPECT_EQ(seen[2][R"(nebis_takeovers_total{operation="order"})"], 1);
    EXPECT_EQ(seen[2][R"(nebis_recoveries_total{operation="order",to="retry"})"], 1);
    return seen;
}
TEST(EngineMetrics, a_take_over_is_counted_by_both) { taken_over(); }

/// A gate whose word the test chooses.
struct Scripted final : Gate, std::enable_shared_from_this<Scripted> {
    std::atomic<int> entered{0};
    struct Session final : GateSession {
        std::shared_ptr<Scripted> of;
        explicit Session(std::shared_ptr<Scripted> scripted) : of(std::move(scripted)) {}
        void enter(std::span<const EnterRequest> in, std::span<Result<EnterOutcome>> out, Deadline) override {
            for (std::size_t i = 0; i < in.size(); ++i) {
                EnterOutcome outcome;
                const int turn = of->entered++;
                outcome.unreadable_result = turn == 1;
                if (turn == 2 || turn == 3) {
                    outcome.kind = EnterOutcome::Kind::finished;
                    outcome.result.emplace();
                    outcome.result->trace_id = in[i].trace_id;
                    if (turn == 3) outcome.result->request_hash = in[i].request_hash;
                }
                out[i] = std::move(outcome);
            }
        }
        void leave(std::span<const LeaveRequest>, std::span<Result<bool>> out, Deadline) override {
            std::ranges::fill(out, Result<bool>(true));
        }
        void renew(std::span<const LockRenewRequest>, std::span<Result<bool>> out, Deadline) override {
            std::ranges::fill(out, Result<bool>(true));
        }
        Result<void> evict(std::string_view, const Owner*, std::int64_t, Deadline) override { return {}; }
    };
    std::string_view name() const noexcept override { return "scripted"; }
    GateTraits traits() const noexcept override { return {}; }
    Result<std::unique_ptr<GateSession>> open(Deadline) override {
        return std::unique_ptr<GateSession>(std::make_unique<Session>(shared_from_this()));
    }
};

Scrapes caches() {
    const Engine engine = engine_behind(std::make_shared<Scripted>(), {});
    const Operation order = engine.operation(policy_of("order")).value();
    const Counting counting;
    for (const char* const key : {"a", "b", "c", "d", "d"}) engine.run(order, request_with(key), counting.handler());
    const auto seen = scrape(engine);
    for (const char* const result : {"miss", "unreadable", "other_request", "hit"})
        EXPECT_EQ(seen[std::string(R"(nebis_result_cache_total{cache="gate",result=")") + result + "\"}"], 1) << result;
    EXPECT_EQ(seen[R"(nebis_result_cache_total{cache="local",result="hit"})"], 1);
    EXPECT_EQ(seen[R"(nebis_joined_total{operation="order"})"], 1);
    return {seen};
}
TEST(EngineMetrics, looks_into_the_caches_are_counted_by_what_they_found) { caches(); }

Scrape observed_refusals() {
    struct Unavailable final : KeyGenerator {
        Result<std::string> generate(const Request&) const override { return Error(ErrorKind::unavailable, "away"); }
    };
    const Engine engine = engine_on(std::make_shared<FaultyStore>(memory::store()),
                                    settings("enforcement: observe, operations: {private: {caller-required: true}}"));
    const Counting counting;
    Policy small = policy_of("small"), generated = policy_of("generated");
    small.max_request_bytes = 1024;
    generated.key = {};
    generated.key_generator = std::make_shared<Unavailable>();
    const Operation look = engine.operation(small).value();
    engine.run(look, request_with("unknown"), throwing(OutcomeUnknown("?")));
    engine.run(look, request_with("unknown"), counting.handler());
    engine.run(look, request_with("large", std::string(2048, 'x')), counting.handler());
    for (const unsigned char credential : std::initializer_list<unsigned char>{1, 2}) {
        Request bound = request_with("bound");
        bound.forms =
            std::make_shared<identify::RequestForms>(identify::RequestForms{.proxied = {{.binding = {credential}}}});
        engine.run(look, bound, counting.handler());
    }
    Request anonymous = request_with("k");
    anonymous.principal.clear();
    engine.run(engine.operation(policy_of("private")).value(), anonymous, counting.handler());
    engine.run(engine.operation(generated).value(), request_with("k"), counting.handler());
    return scrape(engine);
}

Scrapes observed_and_limited() {
    const Engine engine = engine_on(std::make_shared<FaultyStore>(memory::store()),
                                    settings("quota: {new-keys: 1, window-millis: 3600000}"));
    const Counting counting;
    Policy watched = policy_of("watched"), marked = policy_of("marked");
    watched.enforcement = marked.enforcement = Enforcement::observe;
    marked.mode = Mode::mark;
    const Operation look = engine.operation(watched).value(), mark = engine.operation(marked).value();
    engine.run(look, request_with("k"), Handler([&](const Request&, Execution&) {
                   engine.run(look, request_with("k"), counting.handler());
                   return Response{};
               }));
    engine.run(look, request_with("k"), counting.handler());
    engine.run(look, request_with("k", "{}"), counting.handler());
    engine.run(look, request_with("unknown"), throwing(OutcomeUnknown("?")));
    engine.run(look, request_with("unknown"), counting.handler());
    engine.run(look, Request{}, counting.handler());
    for (int i = 0; i < 2; ++i) engine.run(mark, request_with("k"), counting.handler());

    const Operation order = engine.operation(policy_of("order")).value();
    for (const char* const key : {"a", "a", "b"}) engine.run(order, request_with(key), counting.handler());
    const auto seen = scrape(engine);
    for (const char* const decision : {"counted", "known", "refused"})
        EXPECT_EQ(seen[std::string(R"(nebis_quota_total{operation="order",decision=")") + decision + "\"}"], 1);
    return {seen, observed_refusals()};
}
TEST(EngineMetrics, observe_mode_and_quotas_are_counted) { observed_and_limited(); }

Scrapes unfinished() {
    const Engine engine = engine_on(memory::store(), settings("scheduler-enabled: false, lock-expire-millis: 3s"));
    Policy policy = policy_of("checkout");
    policy.steps = {"charge"};
    const auto charge = engine.step(policy, {.operation = "charge"}, [] {});
    const Operation checkout = engine.operation(policy).value();
    const Handler stopping([&](const Request&, Execution& request) -> Response {
        charge(request);
        throw NotExecuted("stopped");
    });
    engine.run(checkout, request_with("kept"), Handler([&](const Request&, Execution& request) -> Response {
                   charge(request);
                   throw Rejected("sold out");
               }));
    for (int i = 0; i < 2; ++i) engine.run(checkout, request_with("k"), stopping);
    EXPECT_TRUE(eventually([&] {
        (void)engine.recover_now();
        return scrape(engine).words(true).contains("nebis_oldest_unfinished_age_seconds");
    }));
    const auto seen = scrape(engine);
    EXPECT_EQ(seen[R"(nebis_unfinished_records{operation="checkout"})"], 1);
    EXPECT_EQ(seen[R"(nebis_standing_records{operation="checkout"})"], 1);
    EXPECT_EQ(seen[R"(nebis_unknown_records{operation="checkout"})"], 0);
    return {seen};
}
TEST(EngineMetrics, an_unfinished_request_is_not_counted_as_unknown) { unfinished(); }

Scrapes deaf_log() {
    Engine::Parts parts;
    parts.store = memory::store();
    parts.options.use_environment = false;
    parts.log = [](const std::string&) { throw std::runtime_error("nobody reads"); };
    const Engine engine = Engine::make(std::move(parts)).value();
    const Operation order = engine.operation(policy_of("order")).value();
    engine.run(order, request_with("k"), Counting().handler());
    engine.purge(order, request_with("k"), "a test").value();
    // The start-up line and the purge.
    EXPECT_TRUE(eventually([&] { return scrape(engine)["nebis_log_dropped_total"] == 2; }));
    return {scrape(engine)};
}
TEST(EngineMetrics, lines_that_the_log_lost_are_counted) { deaf_log(); }

Scrapes used_again() {
    const fakes::VirtualClock clock;
    const Engine engine = engine_on(memory::store({.clock = clock}), settings(""));
    Policy policy = policy_of("order");
    policy.retention = std::chrono::hours(1);
    const Operation order = engine.operation(policy).value();
    const Counting counting;
    engine.run(order, request_with("k"), counting.handler());
    clock.advance(std::chrono::hours(1) + milliseconds(1));
    EXPECT_EQ(engine.run(order, request_with("k"), counting.handler()).outcome, Outcome::fresh);
    const auto seen = scrape(engine);
    EXPECT_EQ(seen[R"(nebis_record_conflicts_total{operation="order",state="expired"})"], 1);
    return {seen};
}
TEST(EngineMetrics, a_key_used_again_after_its_retention_is_counted) { used_again(); }

/// Serves requests, but refuses every admin connection.
class StoreWithoutReports final : public Store, public AdminStore {
public:
    std::string_view name() const noexcept override { return inner_->name(); }
    StoreTraits traits() const noexcept override { return inner_->traits(); }
    Result<void> verify(Deadline) override { return {}; }
    Result<void> create_schema(Deadline) override { return {}; }
    Result<std::unique_ptr<StoreSession>> open(Deadline deadline) override { return inner_->open(deadline); }
    Result<std::unique_ptr<AdminSession>> open_admin(Deadline) override {
        return Error(ErrorKind::unavailable, "too many connections");
    }

private:
    const std::shared_ptr<Store> inner_ = memory::store();
};

Scrapes failing_reports() {
    // With the guard, the start would need the notes.
    const Engine engine =
        engine_on(std::make_shared<StoreWithoutReports>(), settings("canary: {enabled: true}, key-rule-guard: false"));
    const Operation order = engine.operation(policy_of("order")).value();
    const Counting counting;
    for (int i = 0; i < 15'000; ++i)  // more than the buffer for search entries holds
        EXPECT_EQ(
            engine.run(order, request_with(std::string(240, 'k') + std::to_string(i)), counting.handler()).outcome,
            Outcome::fresh);
    EXPECT_TRUE(eventually([&] {
        engine.tick();
        return scrape(engine)["nebis_report_failures_total"] > 0;
    }));
    EXPECT_GT(scrape(engine)["nebis_search_skipped_total"], 0);
    EXPECT_TRUE(eventually([&] { return scrape(engine)["nebis_canary_age_seconds"] > 0; }));
    return {scrape(engine)};
}
TEST(EngineMetrics, requests_are_served_while_reports_fail) { failing_reports(); }
TEST(EarlierRecords, an_operation_is_not_served_while_its_notes_are_unavailable) {
    const Engine engine =
        engine_on(std::make_shared<StoreWithoutReports>(), settings("limits: {start-timeout-millis: 200}"));
    const Error refusal = engine.operation(policy_of("order")).error();
    EXPECT_EQ(refusal.kind(), ErrorKind::unavailable);
    EXPECT_NE(refusal.message().find("notes about earlier configurations"), std::string::npos) << refusal.text();
}

/// Reports one error and delivers `count` messages.
class FewMessages final : public messaging::Source {
public:
    explicit FewMessages(std::uint64_t count) : count_(count) {}
    Result<void> connect() override { return {}; }
    Result<void> poll(messaging::Inbox& inbox, milliseconds) override {
        if (!std::exchange(delivered_, true)) {
            inbox.report(Error(ErrorKind::unavailable, "the broker is busy"));
            for (std::uint64_t tag = 1; tag <= count_; ++tag) inbox.add({{.id = std::to_string(tag)}, tag});
        }
        std::this_thread::sleep_for(milliseconds(1));
        return {};
    }
    void wake() noexcept override {}
    Result<void> acknowledge(std::span<const messaging::Delivery* const>) override { return {}; }
    Result<void> park(const messaging::Delivery&, const std::vector<Header>&) override { return {}; }
    Result<void> review_parked(const std::function<bool(const messaging::Message&)>&) override { return {}; }

private:
    std::uint64_t count_;
    bool delivered_ = false;
};

Scrapes consumed() {
    const Engine engine = engine_on(memory::store());
    Scrapes seen;
    const auto handler = [&](const messaging::Message&) {
        EXPECT_TRUE(eventually([&] { return scrape(engine)[R"(nebis_messages_held{operation="order"})"] == 1; }));
        seen.push_back(scrape(engine));
    };
    const messaging::Consumer consumer(messaging::Processor::make(engine, "g", {.operation = "order"}, handler).value(),
                                       messaging::Settings{}, [] { return std::make_unique<FewMessages>(1); });
    std::thread running([&] { EXPECT_TRUE(consumer.run_until_stopped()); });
    EXPECT_TRUE(eventually(
        [&] { return scrape(engine)[R"(nebis_messages_total{operation="order",action="acknowledged"})"] == 1; }));
    consumer.stop();
    running.join();
    seen.push_back(scrape(engine));
    return seen;
}

Scrapes paused_consumer() {
    const Engine engine = engine_on(memory::store());
    const Policy policy{.operation = "order"};
    const auto handler = [](const messaging::Message&) { throw NotExecuted("the ledger is unavailable"); };
    const messaging::Consumer consumer(messaging::Processor::make(engine, "g", policy, handler).value(),
                                       messaging::Settings{}, [] { return std::make_unique<FewMessages>(3); });
    std::thread running([&] { EXPECT_TRUE(consumer.run_until_stopped()); });
    EXPECT_TRUE(eventually([&] { return scrape(engine)[R"(nebis_consumers_paused{operation="order"})"] == 1; }));
    Scrapes seen{scrape(engine)};
    consumer.stop();
    running.join();
    return seen;
}

/// A metric, or a word of a label, that no engine ever writes tells an operator that all is well.
TEST(EngineMetrics, every_metric_and_every_word_of_its_labels_is_written_by_an_engine) {
    std::set<std::string> moved;
    for (const auto drive : {lock_service_away, store_away, overload, lost_replies, renewals, backlog, released_keys,
                             every_day, taken_over, caches, observed_and_limited, deaf_log, used_again, failing_reports,
                             consumed, paused_consumer, unfinished})
        for (const Scrape& seen : drive()) moved.merge(seen.words(true));

    telemetry::Metrics all;
    all.operation("order");
    all.store("primary");
    std::set<std::string> known = Scrape(all.text()).words(false);
    for (const auto& row : telemetry::metric_table()) known.emplace(row.name);
    std::vector<std::string> dead;
    std::ranges::set_difference(known, moved, std::back_inserter(dead));
    EXPECT_EQ(dead, std::vector<std::string>{});
}

}  // namespace
}  // namespace nebis
