// SPDX-License-Identifier: Apache-2.0
#include "identify/trace_id.hpp"
#include "unit/runtime/support.hpp"

#include <gtest/gtest.h>

#include <map>
#include <mutex>
#include <thread>

namespace nebis {
namespace {

using namespace testkit;

std::string with_settings(const std::string& settings) {
    return "nebis: {idempotent: {local-cache-millis: 0, " + settings + "}}";
}

Answer run_once(const Engine& engine, const Policy& policy, const Handler& handler, const std::string& key = "k1") {
    return engine.run(engine.operation(policy).value(), request_with(key), handler);
}

/// A lock and a cache that several engines share, like one Redis.
class SharedLockService final : public Lock, public ResultCache {
public:
    std::string_view name() const noexcept override { return "shared"; }
    Result<std::int64_t> acquire(std::string_view name, const Owner& owner, std::int64_t lease, Deadline) override {
        const std::lock_guard lock(mutex_);
        return owners_.try_emplace(std::string(name), owner).first->second == owner ? 0 : lease;
    }
    Result<bool> renew(std::string_view, const Owner&, std::int64_t, Deadline) override { return true; }
    Result<bool> release(std::string_view name, const Owner&, Deadline) override {
        const std::lock_guard lock(mutex_);
        return owners_.erase(std::string(name)) > 0;
    }
    Result<std::optional<CachedResult>> get(std::string_view name, Deadline) override {
        const std::lock_guard lock(mutex_);
        const auto found = results_.find(std::string(name));
        return found == results_.end() ? std::nullopt : std::optional(found->second);
    }
    Result<void> put(const CachedResult& result, std::int64_t, Deadline) override {
        const std::lock_guard lock(mutex_);
        results_.insert_or_assign(result.trace_id, result);
        return {};
    }
    Result<void> evict(std::string_view name, Deadline) override {
        const std::lock_guard lock(mutex_);
        results_.erase(std::string(name));
        return {};
    }
    /// The cached results, once no lock is held.
    std::map<std::string, CachedResult> results() {
        for (;; std::this_thread::yield()) {
            const std::lock_guard lock(mutex_);
            if (owners_.empty()) return results_;
        }
    }

private:
    std::mutex mutex_;
    std::map<std::string, Owner> owners_;
    std::map<std::string, CachedResult> results_;
};

Engine engine_behind(const std::shared_ptr<SharedLockService>& service, std::shared_ptr<Store> store) {
    Engine::Parts parts;
    parts.store = std::move(store);
    parts.gate = compose(service, service);
    parts.configuration = with_settings("fail-open: false");
    parts.options.use_environment = false;
    return Engine::make(std::move(parts)).value();
}

TEST(SharedLock, a_lock_belongs_to_its_table) {
    const auto service = std::make_shared<SharedLockService>();
    const Engine first = engine_behind(service, memory::store()), second = engine_behind(service, memory::store());
    const Counting work;
    const Handler nested([&](const Request&, Execution&) {
        EXPECT_EQ(run_once(second, policy_of("pay"), work.handler()).outcome, Outcome::fresh);
        return Response{201, {}, "first", false};
    });
    EXPECT_EQ(run_once(first, policy_of("pay"), nested).outcome, Outcome::fresh);
    EXPECT_EQ(service->results().size(), 2U);
    EXPECT_EQ(run_once(first, policy_of("pay"), nested).response.body, "first");
    EXPECT_EQ(run_once(second, policy_of("pay"), work.handler()).response.body, "run 1");
}

TEST(SharedLock, a_response_cached_by_release_0_2_is_never_replayed) {
    const auto service = std::make_shared<SharedLockService>();
    const Counting work;
    const Engine other = engine_behind(service, memory::store());
    run_once(other, policy_of("pay"), work.handler());
    CachedResult old = service->results().begin()->second;
    old.trace_id = identify::make_trace_id({}, {}, "pay", "k1");
    ASSERT_TRUE(service->put(old, 60'000, {}));

    const Engine engine = engine_behind(service, memory::store());
    EXPECT_EQ(run_once(engine, policy_of("pay"), work.handler()).response.body, "run 2");
}

TEST(EarlierRecords, a_renamed_operation_replays_and_inspects_its_old_records) {
    const auto store = memory::store();
    const Counting work;
    run_once(engine_on(store), policy_of("pay"), work.handler());
    Policy renamed = policy_of("charge");
    renamed.previous_names = std::vector<std::string>{"pay"};
    const Engine engine = engine_on(store);
    EXPECT_EQ(run_once(engine, renamed, work.handler()).outcome, Outcome::replayed);
    EXPECT_EQ(run_once(engine, renamed, work.handler(), "k2").outcome, Outcome::fresh);
    const Operation operation = engine.operation(renamed).value();
    EXPECT_EQ(engine.inspect(operation, request_with("k1")).value()->operation, "pay");
    EXPECT_EQ(engine.inspect(operation, request_with("k2")).value()->operation, "charge");
}

TEST(EarlierRecords, a_failure_under_the_old_name_is_taken_over_there) {
    const auto store = memory::store();
    const Handler fails([](const Request&, Execution&) -> Response { throw NotExecuted("no"); });
    const Engine old = engine_on(store, with_settings(""));
    run_once(old, policy_of("pay"), fails);
    const Counting work;
    const Engine renamed = engine_on(store, with_settings("operations: {charge: {previous-names: [pay]}}"));
    EXPECT_EQ(run_once(renamed, policy_of("charge"), work.handler()).outcome, Outcome::fresh);
    EXPECT_EQ(run_once(old, policy_of("pay"), work.handler()).outcome, Outcome::replayed);
}

Policy policy_in(std::string application, std::string program) {
    Policy policy = policy_of("pay");
    policy.application = std::move(application);
    policy.program = std::move(program);
    return policy;
}

TEST(EarlierRecords, another_application_without_a_service_is_refused) {
    const auto store = memory::store();
    ASSERT_TRUE(engine_on(store).operation(policy_of("pay")));  // its note names no application
    ASSERT_TRUE(engine_on(store).operation(policy_in("points", "Main")));
    for (const Policy& other : {policy_in("shipping", "Main"), policy_in("", "Shipping")}) {
        const auto refused = engine_on(store).operation(other);
        ASSERT_FALSE(refused);
        EXPECT_EQ(refused.error().code(), "other-application");
    }
    EXPECT_TRUE(engine_on(store).operation(policy_in("points", "Renamed")));
    EXPECT_TRUE(engine_on(store).operation(policy_in("", "Main")));
    EXPECT_TRUE(engine_on(store, with_settings("service: shipping")).operation(policy_in("shipping", "Main")));
}

TEST(EarlierRecords, a_renamed_application_keeps_its_records_once_it_has_said_so) {
    const auto store = memory::store();
    const Counting work;
    const Policy old = policy_in("points", "Main"), renamed = policy_in("rewards", "Main");
    run_once(engine_on(store), old, work.handler());
    EXPECT_EQ(run_once(engine_on(store, with_settings("previous-service: unnamed")), renamed, work.handler()).outcome,
              Outcome::replayed);
    for (const Policy& policy : {old, renamed})
        EXPECT_EQ(run_once(engine_on(store), policy, work.handler()).outcome, Outcome::replayed);
}

TEST(EarlierRecords, all_parameters_is_the_automatic_rule_only_without_client_keys) {
    const auto store = memory::store();
    const Counting work;
    Policy policy = policy_of("pay");
    policy.key = KeyRule{};
    Request request = request_with("unused");
    request.headers.clear();
    const Engine before = engine_on(store);
    EXPECT_EQ(before.run(before.operation(policy).value(), request, work.handler()).outcome, Outcome::fresh);

    policy.key = all_parameters();
    EXPECT_EQ(engine_on(store).operation(policy).error().code(), "key-rule-changed");
    policy.has_only_arguments = true;
    const Engine after = engine_on(store);
    EXPECT_EQ(after.run(after.operation(policy).value(), request, work.handler()).outcome, Outcome::replayed);
}

TEST(EarlierRecords, a_previous_name_with_another_key_rule_is_refused) {
    const auto store = memory::store();
    run_once(engine_on(store), policy_of("pay"), Counting().handler());
    Policy renamed = policy_of("charge");
    renamed.key = header("X-Key");
    renamed.previous_names = std::vector<std::string>{"pay"};
    EXPECT_EQ(engine_on(store).operation(renamed).error().code(), "records-hidden");
}

TEST(EarlierRecords, named_services_have_their_own_records_and_key_rules) {
    const auto store = memory::store();
    const Counting work;
    Policy other_rule = policy_of("pay");
    other_rule.scope = Scope::shared;
    EXPECT_EQ(run_once(engine_on(store, with_settings("service: a")), policy_of("pay"), work.handler()).outcome,
              Outcome::fresh);
    EXPECT_EQ(run_once(engine_on(store, with_settings("service: b")), other_rule, work.handler()).outcome,
              Outcome::fresh);
    EXPECT_EQ(run_once(engine_on(store, with_settings("service: a")), policy_of("pay"), work.handler()).response.body,
              "run 1");
}

TEST(EarlierRecords, a_renamed_service_is_warned_and_can_keep_its_records) {
    const auto store = memory::store();
    const Counting work;
    run_once(engine_on(store, with_settings("service: a")), policy_of("pay"), work.handler());
    const Engine forgetful = engine_on(store, with_settings("service: b"));
    ASSERT_TRUE(forgetful.operation(policy_of("pay")));
    ASSERT_EQ(forgetful.warnings().size(), 1U);
    EXPECT_NE(forgetful.warnings().front().find("previous-service: a"), std::string::npos);
    const Engine renamed = engine_on(store, with_settings("service: c, previous-service: a"));
    EXPECT_EQ(run_once(renamed, policy_of("pay"), work.handler()).outcome, Outcome::replayed);
    EXPECT_EQ(engine_on(store, with_settings("")).operation(policy_of("pay")).error().code(), "records-hidden");
}

TEST(EarlierRecords, a_purge_with_the_seen_status_spares_a_settled_record) {
    const Engine engine = memory_engine();
    const Operation operation = engine.operation(policy_of("pay")).value();
    const Request request = request_with("k1");
    engine.run(operation, request,
               Handler([](const Request&, Execution&) -> Response { throw OutcomeUnknown("lost"); }));
    const Record seen = *engine.inspect(operation, request).value();
    ASSERT_TRUE(engine.settle(operation, request, {Resolution::Kind::happened, {}}, "paid").value());
    EXPECT_FALSE(engine.purge(operation, request, "stale", seen.version, seen.status).value());
    EXPECT_TRUE(engine.purge(operation, request, "current", seen.version, RecordStatus::success).value());
}

}  // namespace
}  // namespace nebis
