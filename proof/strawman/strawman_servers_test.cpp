// SPDX-License-Identifier: Apache-2.0
// The article's component on a real Redis and a real database, convicted of a second effect by one cause at a time; and
// Nebis, on the same servers and under the same cause, acquitted by the same checker.
#include "checker.hpp"
#include "nebis/nebis.hpp"
#include "nebis/redis.hpp"
#include "on_servers.hpp"
#include "support/mariadb_server.hpp"
#include "support/order_request.hpp"
#include "support/postgres_server.hpp"
#include "support/redis_server.hpp"

#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <future>
#include <mutex>
#include <stdexcept>
#include <thread>

namespace nebis::strawman {
namespace {

using namespace std::chrono_literals;
using std::chrono::milliseconds;

const std::string key = "order-7";

/// What a handler does: gets the fencing token, if there is one, and makes the answer.
using Work = std::function<std::string(std::uint64_t token)>;

/// Two instances of a protected service.
class Service {
public:
    virtual ~Service() = default;
    virtual void ask(int instance, const std::string& logical, const Work& work, proof::Call& call) = 0;
    virtual void recover() = 0;  ///< runs its recovery, which finds the attempts under way old enough
};

class StrawMan final : public Service {
public:
    // With an id derived from the key every duplicate is let in, and no cause is needed (Z02).
    StrawMan(RecordTable& table, IdempotentLock& lock, milliseconds lease,
             Flaws flaws = Flaws::all().without({Flaw::Z02}))
        : table_(table), lock_(lock) {
        options_.flaws = flaws;
        options_.lock_expire = lease.count();
    }
    void ask(int, const std::string& logical, const Work& work, proof::Call& call) override {
        try {
            const Reply reply = Interceptor(table_, lock_, options_).run(key, {"", logical}, [&] { return work(0); });
            call.said = proof::Said::success;
            call.replayed = reply.replayed;
            call.answer = reply.body;
        } catch (const IdempotentException&) {
            call.said = proof::Said::in_progress;
        }
    }
    void recover() override {
        std::this_thread::sleep_for(50ms);
        recover_processing_records(table_, lock_, 20, options_.flaws);
    }

private:
    RecordTable& table_;
    IdempotentLock& lock_;
    Options options_;
};

class Nebis final : public Service {
public:
    Nebis(std::shared_ptr<Store> store, const std::string& redis, milliseconds lease) : store_(std::move(store)) {
        for (Instance& instance : instances_) {
            Engine::Parts parts;
            parts.store = store_;
            redis::Options with;
            with.addresses = {redis};
            with.credentials = test::redis_lock_user();
            parts.gate = redis::gate(with).value();
            parts.configuration = "nebis: {idempotent: {local-cache-millis: 0}}";
            parts.options.use_environment = false;
            parts.log = test::quiet_log;
            instance.engine.emplace(Engine::make(std::move(parts)).value());
            // An owner that doesn't renew is as one that stands still.
            Policy policy{.operation = "order", .key = header("Idempotency-Key"), .lease = lease, .renew = false};
            policy.budget = lease - 100ms;
            instance.operation.emplace(instance.engine->operation(policy).value());
        }
    }
    void ask(int instance, const std::string&, const Work& work, proof::Call& call) override {
        const Instance& asked = instances_.at(static_cast<std::size_t>(instance));
        const Answer answer = asked.engine->run(*asked.operation, test::order_request(key),
                                                Handler([&](const nebis::Request&, Execution& execution) {
                                                    return Response{201, {}, work(execution.fencing_token()), false};
                                                }));
        call.said = said(answer.outcome);
        call.replayed = answer.outcome == Outcome::replayed;
        call.recorded = answer.recorded;
        call.answer = answer.response.body;
    }
    void recover() override {
        const auto until = std::chrono::steady_clock::now() + 20s;
        EXPECT_TRUE(store_->open(until).value()->recover({}, until).value().empty());
    }

private:
    struct Instance {
        std::optional<Engine> engine;
        std::optional<Operation> operation;
    };
    static proof::Said said(Outcome outcome) {
        switch (outcome) {
            case Outcome::fresh:
            case Outcome::replayed: return proof::Said::success;
            case Outcome::in_progress: return proof::Said::in_progress;
            case Outcome::outcome_unknown: return proof::Said::unknown;
            case Outcome::unavailable: return proof::Said::unavailable;
            default: return proof::Said::surprise;
        }
    }
    std::shared_ptr<Store> store_;
    std::array<Instance, 2> instances_;
};

proof::Micros now_micros() {
    return std::chrono::duration_cast<std::chrono::microseconds>(std::chrono::system_clock::now().time_since_epoch())
        .count();
}

/// A client asks instance 0 and has no answer yet when the cause strikes; it asks instance 1, and goes on asking until
/// it has one.
proof::Verdict judge(Service& service, const std::function<void()>& cause) {
    proof::KeyHistory history;
    history.key = key;
    std::mutex mutex;
    const std::string logical = proof::logical_id(7);
    const auto ask = [&](int instance, const std::function<void()>& meanwhile) {
        proof::Call call;
        call.logical = logical;
        call.instance = instance;
        call.sent = now_micros();
        service.ask(
            instance, logical,
            [&](std::uint64_t token) {
                std::string answer;
                {
                    const std::lock_guard lock(mutex);
                    history.effects.push_back({logical, token, now_micros()});
                    answer = "order " + std::to_string(history.effects.size()) + " for " + logical;
                }
                meanwhile();
                return answer;
            },
            call);
        call.answered = now_micros();
        const std::lock_guard lock(mutex);
        history.calls.push_back(call);
        return call.said == proof::Said::success;
    };

    std::promise<void> working, enough;
    std::jthread owner([&] {
        ask(0, [&] {
            working.set_value();
            enough.get_future().wait();
        });
    });
    if (working.get_future().wait_for(20s) != std::future_status::ready) throw std::runtime_error("nobody began");
    cause();
    bool answered = ask(1, [] {});
    enough.set_value();
    owner.join();
    for (const auto until = std::chrono::steady_clock::now() + 20s;
         !answered && std::chrono::steady_clock::now() < until; std::this_thread::sleep_for(20ms))
        answered = ask(1, [] {});
    std::ranges::sort(history.calls, {}, &proof::Call::sent);
    proof::Verdict verdict;
    verdict.add(history, {.faults = {}, .at_rest = true, .has_trail = false});
    return verdict;
}

/// By the name of its database.
class StrawManOnServers : public testing::TestWithParam<const char*> {
protected:
    using Cause = std::function<void(Service&)>;

    /// Whether the straw man has a second effect by this cause; Nebis must come out of it without a blemish.
    bool convicts(const Cause& cause, milliseconds article_lease = 10s, milliseconds lease = 10s) {
        StrawMan straw_man(*table_, *lock_, article_lease);
        const auto theirs = judge(straw_man, [&] { cause(straw_man); });
        Nebis nebis(store_, redis_.address(), lease);
        const auto ours = judge(nebis, [&] { cause(nebis); });
        EXPECT_EQ(ours.answered, 1U);
        for (const auto& violation : ours.violations)
            ADD_FAILURE() << "Nebis breaks I" << violation.invariant << ": " << violation.what;
        return theirs.doubled == 1;
    }
    void SetUp() override {
        if (GetParam() == std::string("postgres")) {
            auto server = std::make_shared<test::PostgresServer>();
            table_ = postgres_table(server->address());
            store_ = postgres::store(server->options());
            server_ = server;
        } else {
            auto server = std::make_shared<test::MariadbServer>();
            table_ = mysql_table(server->address());
            store_ = mysql::store(server->options());
            server_ = server;
        }
        redis::Options options;
        options.addresses = {redis_.address()};
        options.credentials = test::redis_admin();
        lock_ = redis_lock(options);
    }

    test::RedisServer redis_;
    std::shared_ptr<test::Server> server_;
    std::unique_ptr<RecordTable> table_;
    std::unique_ptr<IdempotentLock> lock_;
    std::shared_ptr<Store> store_;
};

TEST_P(StrawManOnServers, does_well_when_nothing_happens) {
    EXPECT_FALSE(convicts([](Service&) {}));
}

TEST_P(StrawManOnServers, is_convicted_by_a_flush_of_Redis_and_Nebis_is_not) {
    EXPECT_TRUE(convicts([this](Service&) { redis_.ask({"FLUSHALL"}); }));
}

TEST_P(StrawManOnServers, is_convicted_by_the_recovery_task_and_Nebis_is_not) {
    EXPECT_TRUE(convicts([](Service& service) { service.recover(); }));
}

TEST_P(StrawManOnServers, is_convicted_by_a_slow_owner_and_Nebis_is_not) {
    EXPECT_TRUE(convicts([](Service&) { std::this_thread::sleep_for(1'600ms); }, 1'500ms, 1'500ms));
}

/// So it is the flaws that convict him, not his servers.
TEST_P(StrawManOnServers, is_acquitted_once_he_is_mended) {
    StrawMan mended(*table_, *lock_, 10s, {});
    const auto verdict = judge(mended, [&] {
        redis_.ask({"FLUSHALL"});
        mended.recover();
    });
    EXPECT_EQ(verdict.doubled, 0U);
    EXPECT_EQ(verdict.answered, 1U);
}

INSTANTIATE_TEST_SUITE_P(Servers, StrawManOnServers, testing::Values("postgres", "mariadb"),
                         [](const auto& name) { return std::string(name.param); });

}  // namespace
}  // namespace nebis::strawman
