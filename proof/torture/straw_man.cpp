// SPDX-License-Identifier: Apache-2.0
#include "straw_man.hpp"

#include "checker.hpp"
#include "load.hpp"
#include "on_servers.hpp"
#include "support/servers.hpp"
#include "target.hpp"
#include "trail_table.hpp"

#include <algorithm>
#include <iostream>
#include <map>
#include <memory>
#include <mutex>
#include <random>
#include <thread>
#include <utility>

namespace nebis::torture {
namespace {

using namespace std::chrono_literals;

// The article's times, divided by some hundreds.
constexpr strawman::Millis lock_expire = 40;
constexpr strawman::Millis recovery_threshold = 80;

/// The article's lock in a Redis of its own; an empty `server` is started.
std::unique_ptr<strawman::IdempotentLock> lock_behind(const std::string& gate, std::unique_ptr<test::Server>& server) {
    if (gate == "local") return std::make_unique<strawman::MemoryLock>();
    if (!gate.starts_with("redis")) throw std::invalid_argument("the article keeps its locks in Redis");
    server = std::make_unique<test::Server>(gate);
    redis::Options options;
    options.addresses.clear();
    for (const auto& member : server->members())
        if (!member.ends_with("-primary") && !member.ends_with("-replica"))
            options.addresses.push_back(server->address(member));
    options.master_name = "nebis";
    options.credentials.password = options.sentinel_credentials.password = "admin-secret";
    if (gate == "redis-sentinel") options.topology = redis::Topology::sentinel;
    if (gate == "redis-cluster") options.topology = redis::Topology::cluster;
    return strawman::redis_lock(options);
}

/// The article's table in a database of its own; an empty `server` is started.
std::unique_ptr<strawman::RecordTable> table_in(const std::string& store, std::unique_ptr<test::Server>& server) {
    if (store == "sqlite") return std::make_unique<strawman::MemoryTable>();
    if (store == "redis") throw std::invalid_argument("the article keeps its records in an SQL database");
    server = std::make_unique<test::Server>(store == "mysql" ? "mariadb" : store);
    return store == "mysql" ? strawman::mysql_table(server->address()) : strawman::postgres_table(server->address());
}

class StrawTarget : public Target {
public:
    StrawTarget(std::uint64_t seed, strawman::RecordTable& table, strawman::IdempotentLock& lock, bool shared_ids)
        : seed_(seed), table_(table), lock_(lock), shared_ids_(shared_ids) {}

    proof::Call ask(const Ask& ask) override {
        proof::Call call;
        call.logical = ask.logical;
        call.instance = ask.instance;
        call.sent = now_micros();
        try {
            strawman::Options options;
            options.lock_expire = lock_expire;
            if (!shared_ids_) options.flaws = strawman::Flaws::all().without({strawman::Flaw::Z02});
            options.at = [this](std::string_view) { mishap(); };
            const auto reply = strawman::Interceptor(table_, lock_, options).run(ask.key, {"", ask.logical}, [&] {
                return handler(ask);
            });
            call.said = proof::Said::success;
            call.replayed = reply.replayed;
            call.answer = reply.body;
        } catch (const strawman::ProcessDied&) {
            call.said = proof::Said::lost;
        } catch (const strawman::IdempotentException&) {
            call.said = proof::Said::in_progress;
        } catch (const std::exception&) {
            call.said = proof::Said::unavailable;
        }
        call.answered = now_micros();
        return call;
    }

    void recover() { strawman::recover_processing_records(table_, lock_, recovery_threshold); }

    void complete(proof::KeyHistory& history) {
        history.rows = table_.trail(history.key);
        const std::lock_guard lock(mutex_);
        history.effects = effects_[history.key];
    }

private:
    std::string handler(const Ask& ask) {
        if (ask.bank_mode == "busy") throw std::runtime_error("busy");
        {
            const std::lock_guard lock(mutex_);
            effects_[ask.key].push_back({ask.logical, 0, now_micros()});
        }
        if (ask.bank_mode == "hang-up") throw std::runtime_error("no answer");
        return "201 " + ask.logical;
    }

    /// An instance dies, or is stopped for longer than its lock lives.
    void mishap() {
        int dice = 0, millis = 0;
        {
            const std::lock_guard lock(mutex_);
            dice = std::uniform_int_distribution<int>(0, 199)(chance_);
            millis = std::uniform_int_distribution<int>(1, 3 * static_cast<int>(lock_expire))(chance_);
        }
        if (dice < 2) throw strawman::ProcessDied();
        // With ids of their own only a lock that ends too early lets a second one in: more of them, or it takes long.
        if (dice < (shared_ids_ ? 10 : 40)) std::this_thread::sleep_for(std::chrono::milliseconds(millis));
    }

    const std::uint64_t seed_;
    strawman::TrailTable table_;
    strawman::IdempotentLock& lock_;
    const bool shared_ids_;
    std::mutex mutex_;
    std::mt19937_64 chance_{seed_};
    std::map<std::string, std::vector<proof::Effect>> effects_;
};

bool convict(std::uint64_t seed, strawman::RecordTable& table, strawman::IdempotentLock& lock, bool shared_ids) {
    const auto began = std::chrono::steady_clock::now();
    StrawTarget target(seed, table, lock, shared_ids);
    Load load(target, {.seed = seed, .clients = 8, .orders = true, .payments = true});
    std::size_t doubled = 0, overwritten = 0, keys = 0;
    while ((doubled == 0 || overwritten == 0) && std::chrono::steady_clock::now() - began < 30s) {
        load.start();
        for (int i = 0; i < 20; ++i) {
            std::this_thread::sleep_for(25ms);
            target.recover();
        }
        load.finish(500ms);
        for (auto& [key, history] : load.take(std::chrono::seconds(60))) {
            proof::KeyHistory whole = history;
            target.complete(whole);
            const auto found = check(whole, {.faults = {}, .at_rest = false, .has_trail = true});
            ++keys;
            doubled += std::any_of(found.begin(), found.end(), [](const auto& v) { return v.invariant == 1; });
            overwritten += std::any_of(found.begin(), found.end(), [](const auto& v) {
                return v.invariant == 6 && v.what == "SUCCESS is overwritten by FAIL";
            });
        }
    }
    const auto millis =
        std::chrono::duration_cast<std::chrono::milliseconds>(std::chrono::steady_clock::now() - began).count();
    const bool convicted = doubled > 0 && overwritten > 0;
    std::cout << "straw man" << (shared_ids ? "" : ", each request with an id of its own,") << " "
              << (convicted ? "convicted" : "NOT CONVICTED") << " after " << millis << " ms: keys=" << keys
              << " doubled=" << doubled << " success_overwritten_by_fail=" << overwritten << std::endl;
    return convicted;
}

}  // namespace

bool convict_straw_man(std::uint64_t seed, const std::string& store, const std::string& gate) {
    std::unique_ptr<test::Server> database, redis;
    const auto table = table_in(store, database);
    const auto lock = lock_behind(gate, redis);
    // Seeds are part of the keys, so the second trial meets none of the first.
    const bool as_it_is = convict(seed, *table, *lock, true);
    return convict(seed + 1, *table, *lock, false) && as_it_is;
}

}  // namespace nebis::torture
