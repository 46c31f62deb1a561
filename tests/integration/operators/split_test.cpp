// SPDX-License-Identifier: Apache-2.0
#include "nebis/split.hpp"

#include "nebis/nebis.hpp"
#include "nebis/starter.hpp"
#include "program.hpp"
#include "support/mariadb_server.hpp"
#include "support/order_request.hpp"
#include "support/postgres_server.hpp"
#include "support/record_table.hpp"
#include "support/temporary_folder.hpp"
#include "watched_shard_table.hpp"

#include <gmock/gmock.h>

#include <libpq-fe.h>
#include <mysql.h>

#include <atomic>
#include <fstream>
#include <map>
#include <mutex>
#include <optional>
#include <random>
#include <set>
#include <thread>

// S42: the shards of an operation, and the way from n of them to 2n, on PostgreSQL and on MariaDB, two servers each.
namespace nebis::test {
namespace {

using std::chrono::milliseconds;
using testing::HasSubstr;
using Names = std::vector<std::string>;

struct ShardWorld {
    std::string settings[2];  ///< of the data sources primary and second
    std::function<std::string(int source, const std::string& sql)> sql;
    std::string joined;                      ///< two trace ids, a's and b's, as one
    std::function<void()> kill_and_restart;  ///< the first server
    std::function<std::shared_ptr<TransactionRunner>()> runner;
    std::function<void(void* transaction, const std::string& sql)> in_transaction;
};

ShardWorld postgres_world() {
    static PostgresServer first, second;
    ShardWorld world;
    for (int i = 0; i < 2; ++i)
        world.settings[i] =
            "driver: postgres, username: app, password: app-secret, connect-timeout-millis: 10000, create-schema: "
            "true, address: '" +
            (i == 0 ? first : second).address() + "'";
    world.sql = [](int source, const std::string& sql) {
        return ForeignSession((source == 0 ? first : second).address()).run(sql);
    };
    world.joined = "a.trace_id || b.trace_id";
    world.kill_and_restart = [] {
        first.kill();
        first.start();
    };
    world.runner = [] { return postgres::runner(postgres::Database(first.options())); };
    world.in_transaction = [](void* transaction, const std::string& sql) {
        PGresult* const result = PQexec(static_cast<PGconn*>(transaction), sql.c_str());
        const bool well = PQresultStatus(result) == PGRES_COMMAND_OK;
        PQclear(result);
        if (!well) throw std::runtime_error("the business statement failed");
    };
    return world;
}

ShardWorld mysql_world() {
    static MariadbServer first("mariadb", false), second("mariadb", false);
    ShardWorld world;
    for (int i = 0; i < 2; ++i)
        world.settings[i] =
            "driver: mysql, username: app, password: app-secret, database: app, connect-timeout-millis: "
            "10000, require-durable-commits: false, create-schema: true, address: '" +
            (i == 0 ? first : second).address() + "'";
    world.sql = [](int source, const std::string& sql) {
        return ForeignMysql((source == 0 ? first : second).address()).run(sql);
    };
    world.joined = "CONCAT(a.trace_id, b.trace_id)";
    world.kill_and_restart = [] {
        first.kill();
        first.start();
    };
    world.runner = [] { return mysql::runner(mysql::Database(first.options())); };
    world.in_transaction = [](void* transaction, const std::string& sql) {
        if (mysql_real_query(static_cast<MYSQL*>(transaction), sql.data(), sql.size()) != 0)
            throw std::runtime_error("the business statement failed");
    };
    return world;
}

/// What the handlers did, and what their callers were told.
class Ledger {
public:
    Response effect(const std::string& key) {
        const std::lock_guard lock(mutex_);
        ++effects_[key];
        return {201, {}, key + "/" + std::to_string(++number_), false};
    }
    void heard(const std::string& key, const std::string& answer) {
        const std::lock_guard lock(mutex_);
        answers_[key].insert(answer);
    }
    void expect_once(std::size_t keys) {
        const std::lock_guard lock(mutex_);
        EXPECT_EQ(answers_.size(), keys);
        for (const auto& [key, count] : effects_) EXPECT_EQ(count, 1) << key;
        for (const auto& [key, answers] : answers_) EXPECT_EQ(answers.size(), 1U) << key;
        EXPECT_EQ(effects_.size(), keys);
    }

private:
    std::mutex mutex_;
    std::map<std::string, int> effects_;
    std::map<std::string, std::set<std::string>> answers_;
    int number_ = 0;
};

class Sharded : public testing::TestWithParam<ShardWorld (*)()> {
protected:
    Sharded() {
        static int number = 0;
        prefix_ = "s" + std::to_string(++number) + "_";
    }

    /// "a" is in the first data source, "second/b" in the other.
    std::string shards(const Names& names) const {
        std::string all;
        for (const auto& name : names) {
            const auto slash = name.find('/');
            const std::string table = slash == std::string::npos
                                          ? prefix_ + name
                                          : name.substr(0, slash + 1) + prefix_ + name.substr(slash + 1);
            all.append(all.empty() ? "" : ", ").append(table);
        }
        return "[" + all + "]";
    }
    std::string file(const Names& names, const std::string& more = {}) {
        const std::string path = folder_.file("nebis-" + std::to_string(++files_) + ".yaml");
        std::ofstream(path) << "nebis:\n  idempotent:\n    datasources:\n      primary: {" << world_.settings[0]
                            << "}\n      second: {" << world_.settings[1]
                            << "}\n    lock: {driver: none}\n    scope: public\n    local-cache-millis: 0\n"
                               "    scheduler-enabled: false\n    operations:\n      order: {key-from-header: "
                               "Idempotency-Key, budget-millis: 2000"
                            << (names.size() == 1 ? ", table-name: " + prefix_ + names.front()
                                                  : ", shards: " + shards(names))
                            << more << "}\n";
        return path;
    }
    static OpenOptions options() {
        OpenOptions options;
        options.use_environment = false;
        return options;
    }
    struct Instance {
        Engine engine;
        Operation operation;
    };
    Result<Instance> start(const Names& names, const std::string& more = {}) {
        auto engine = Engine::open(file(names, more), options());
        if (!engine) return std::move(engine).error();
        auto operation = engine->operation(Policy{.operation = "order"});
        if (!operation) return std::move(operation).error();
        return Instance{*std::move(engine), *std::move(operation)};
    }
    Instance must_start(const Names& names, const std::string& more = {}) { return start(names, more).value(); }

    Answer ask(const Instance& instance, const std::string& key, milliseconds takes = {}) {
        return instance.engine.run(instance.operation, order_request(key), Handler([&](const Request&, Execution&) {
                                       std::this_thread::sleep_for(takes);
                                       return ledger_.effect(key);
                                   }));
    }
    /// Until there is an answer, of whichever instance.
    bool insist(const std::vector<Instance*>& instances, const std::string& key, std::mt19937& chance) {
        return eventually([&] {
            const Answer answer = ask(*instances[chance() % instances.size()], key, milliseconds(chance() % 10));
            if (answer.outcome != Outcome::fresh && answer.outcome != Outcome::replayed) return false;
            ledger_.heard(key, answer.response.body);
            return true;
        });
    }
    static std::string key_of(std::size_t number) { return "order-" + std::to_string(number); }
    void prefill(Instance& instance, std::size_t keys) {
        std::mt19937 chance(1);
        for (std::size_t i = 0; i < keys; ++i) ASSERT_TRUE(insist({&instance}, key_of(i), chance));
    }
    void expect_replays(Instance& instance, std::size_t keys) {
        for (std::size_t i = 0; i < keys; ++i) {
            const Answer answer = ask(instance, key_of(i));
            ASSERT_EQ(answer.outcome, Outcome::replayed) << key_of(i);
            ledger_.heard(key_of(i), answer.response.body);
        }
    }

    std::shared_ptr<ShardTable> table(const std::string& name) {
        const auto slash = name.find('/');
        const bool first = slash == std::string::npos;
        DriverSettings settings;
        settings.data_source = first ? "primary" : "second";
        settings.table = prefix_ + (first ? name : name.substr(slash + 1));
        std::string driver;
        // The flow mapping of the file, taken apart.
        std::string rest = world_.settings[first ? 0 : 1] + ", ";
        for (std::size_t at = 0; (at = rest.find(", ")) != std::string::npos; rest.erase(0, at + 2)) {
            const auto colon = rest.find(": ");
            std::string value = rest.substr(colon + 2, at - colon - 2);
            std::erase(value, '\'');
            (rest.substr(0, colon) == "driver" ? driver : settings.values[rest.substr(0, colon)]) = value;
        }
        return standard_drivers().shard_tables.at(driver)(settings).value();
    }
    /// Every row lies in the table that its hash says, and there are so many.
    void expect_in_place(const Names& names, std::size_t rows) {
        std::size_t all = 0;
        for (std::uint32_t i = 0; i < names.size(); ++i) {
            const Share share{i, static_cast<std::uint32_t>(names.size())};
            const auto marks = table(names[i])->marks("", 100'000, soon()).value();
            for (const auto& mark : marks) EXPECT_TRUE(holds(share, mark.trace_id)) << names[i];
            EXPECT_GT(marks.size(), rows / names.size() / 3) << names[i];
            all += marks.size();
        }
        EXPECT_EQ(all, rows);
    }
    Result<std::vector<SplitPair>> split_to(const Names& names, SplitOptions how = {}) {
        return split(file(names), standard_drivers(), options(), "order", how, soon());
    }

    TemporaryFolder folder_;
    ShardWorld world_ = GetParam()();
    std::string prefix_;
    Ledger ledger_;
    int files_ = 0;
};

TEST_P(Sharded, S42_keys_lie_where_their_hash_says_over_two_data_sources) {
    const Names four{"a", "b", "second/a", "second/b"};
    auto one = must_start(four), other = must_start(four);
    prefill(one, 120);
    expect_replays(other, 120);
    ledger_.expect_once(120);
    expect_in_place(four, 120);
    // An operator finds a record in its shard, too.
    EXPECT_TRUE(other.engine.inspect(other.operation, order_request(key_of(7))).value().has_value());
    EXPECT_TRUE(other.engine.purge(other.operation, order_request(key_of(7)), "a test").value());
    EXPECT_FALSE(one.engine.inspect(one.operation, order_request(key_of(7))).value().has_value());
}

TEST_P(Sharded, S42_a_list_that_is_not_the_fleet_s_is_refused) {
    const auto fleet = must_start({"a", "b"});
    const auto refused = [&](const Names& names) {
        const auto started = start(names);
        EXPECT_FALSE(started);
        return started ? std::string() : started.error().code();
    };
    EXPECT_EQ(refused({"b", "a"}), "shards-differ");
    EXPECT_EQ(refused({"a"}), "shards-differ");
    EXPECT_EQ(refused({"a", "b", "c"}), "shards-differ");
    EXPECT_EQ(refused({"a", "c"}), "shards-differ");
    EXPECT_EQ(refused({"a", "second/b"}), "shards-differ");
    EXPECT_EQ(refused({"a", "c", "a2", "b2"}), "shards-differ");
    const auto doubled = start({"a", "b", "a2", "b2"});
    EXPECT_TRUE(doubled) << doubled.error().text();
    const auto twice = Engine::open(file({"a", "primary/a"}), options());
    ASSERT_FALSE(twice);
    EXPECT_THAT(twice.error().text(), HasSubstr("listed twice"));
}

TEST_P(Sharded, S42_from_n_to_2n_beside_the_traffic_loses_no_record_and_lets_no_duplicate_through) {
    const Names old{"a", "b"}, doubled{"a", "b", "second/a", "second/b"};
    constexpr std::size_t keys = 400, clients = 8;
    auto behind = must_start(old), one = must_start(doubled), other = must_start(doubled);
    prefill(behind, keys / 2);
    std::atomic<bool> is_split{false};
    std::atomic<std::size_t> lost{0}, after{0};
    std::vector<std::thread> all;
    for (std::size_t client = 0; client < clients; ++client)
        all.emplace_back([&, client] {
            std::mt19937 chance(static_cast<unsigned>(client));
            // Until the split is over, and then for as long again: everybody wants every key.
            for (std::size_t round = 0; round < 2 || (!is_split && round < 50); ++round)
                for (std::size_t i = 0; i < keys; ++i) {
                    const std::size_t number = (i * 7 + client * 53) % keys;
                    if (!insist({&behind, &one, &other}, key_of(number), chance)) ++lost;
                    if (is_split) ++after;
                }
        });
    std::this_thread::sleep_for(milliseconds(100));
    const auto pairs = split_to(doubled, {.batch = 30});
    is_split = true;
    for (auto& client : all) client.join();
    ASSERT_TRUE(pairs) << pairs.error().text();
    EXPECT_EQ(lost, 0U);
    EXPECT_EQ(pairs->size(), 2U);
    for (const auto& pair : *pairs) EXPECT_GT(pair.rows, 0U);
    ledger_.expect_once(keys);
    expect_in_place(doubled, keys);
    expect_replays(one, keys);
    auto fresh = must_start(doubled);
    expect_replays(fresh, keys);
    // Who hasn't heard of it can't begin what has moved, not even after all is over, and can't be started again.
    std::size_t refused = 0;
    for (std::size_t i = 0; i < 40; ++i) {
        const Answer answer = ask(behind, "late-" + std::to_string(i));
        if (answer.outcome == Outcome::fresh) continue;
        EXPECT_EQ(answer.outcome, Outcome::unavailable);
        EXPECT_EQ(answer.error->code(), shard_moved);
        ++refused;
    }
    EXPECT_GT(refused, 5U);
    EXPECT_LT(refused, 35U);
    EXPECT_EQ(start(old).error().code(), "shards-differ");
}

TEST_P(Sharded, S42_keys_wait_for_what_has_changed_and_not_for_the_size_of_their_table) {
    const Names doubled{"a", "second/a"};
    auto behind = must_start({"a"}), one = must_start(doubled);
    constexpr std::size_t keys = 60;
    prefill(behind, keys);
    const std::string
        table = prefix_ + "a",
        others =
            "biz_type, status, version, owner, attempts, request_hash, lease_expire_time, expire_time, create_time, "
            "update_time, instance, response_body";
    std::string theirs;
    for (std::size_t at = 0, end = 0; end != std::string::npos; at = end + 2) {
        end = others.find(", ", at);
        theirs += ", a." + others.substr(at, end == std::string::npos ? end : end - at);
    }
    world_.sql(0, "INSERT INTO " + table + " (trace_id, " + others + ") SELECT " + world_.joined + theirs + " FROM " +
                      table + " a CROSS JOIN " + table + " b");
    BehindFence seen;
    bool copied = false;
    SplitOptions how;
    how.progress = [&](const std::string& what) {
        if (copied || what.find("copied while serving") == std::string::npos) return;
        copied = true;
        // Behind the back of what was copied: some go, some come.
        for (std::size_t i = 0; i < keys; i += 3)
            EXPECT_TRUE(behind.engine.purge(behind.operation, order_request(key_of(i)), "it runs again").value());
        for (std::size_t i = keys; i < keys + 20; ++i) EXPECT_EQ(ask(behind, key_of(i)).outcome, Outcome::fresh);
    };
    const auto pairs = split(file(doubled), watched(standard_drivers(), seen), options(), "order", how, soon());
    ASSERT_TRUE(pairs) << pairs.error().text();
    EXPECT_TRUE(copied);
    EXPECT_GT(pairs->front().rows, keys * keys / 3);
    EXPECT_LT(seen.rows, 100U) << "of " << keys * keys;
    expect_in_place(doubled, keys * keys + keys + 20 - keys / 3);
    for (std::size_t i = 0; i < keys + 20; ++i)
        EXPECT_EQ(ask(one, key_of(i)).outcome, i < keys && i % 3 == 0 ? Outcome::fresh : Outcome::replayed) << i;
    // Nothing is noted any more.
    EXPECT_EQ(
        world_.sql(0, "SELECT count(*) FROM information_schema.tables WHERE table_name = '" + table + "-changes'"),
        "0");
}

TEST_P(Sharded, S42_claims_inside_transactions_follow_their_keys) {
    const Names old{"a", "b"}, doubled{"a", "b", "a2", "b2"};
    const std::string orders = prefix_ + "orders", inside = ", mode: atomic, claim: inside";
    world_.sql(0, "CREATE TABLE " + orders + " (id VARCHAR(50) NOT NULL)");
    constexpr std::size_t keys = 150, clients = 6;
    auto behind = must_start(old, inside), one = must_start(doubled, inside);
    const auto runner = world_.runner();
    const auto place = [&](const Instance& instance, const std::string& key) {
        return instance.engine.run(instance.operation, order_request(key),
                                   Handler::atomic(runner, [&](const Request&, void* transaction, Execution&) {
                                       world_.in_transaction(transaction,
                                                             "INSERT INTO " + orders + " VALUES ('" + key + "')");
                                       return Response{201, {}, key, false};
                                   }));
    };
    std::atomic<std::size_t> lost{0};
    std::vector<std::thread> all;
    for (std::size_t client = 0; client < clients; ++client)
        all.emplace_back([&, client] {
            for (std::size_t i = 0; i < keys; ++i) {
                const std::string key = key_of((i * 7 + client * 31) % keys);
                std::size_t tries = client;
                if (!eventually([&] {
                        const Answer answer = place(++tries % 3 == 0 ? behind : one, key);
                        return !answer.failure &&
                               (answer.outcome == Outcome::fresh || answer.outcome == Outcome::replayed);
                    }))
                    ++lost;
            }
        });
    const auto pairs = split_to(doubled, {.batch = 20});
    for (auto& client : all) client.join();
    ASSERT_TRUE(pairs) << pairs.error().text();
    EXPECT_EQ(lost, 0U);
    EXPECT_EQ(world_.sql(0, "SELECT count(*) FROM " + orders), std::to_string(keys));
    EXPECT_EQ(world_.sql(0, "SELECT count(DISTINCT id) FROM " + orders), std::to_string(keys));
    expect_in_place(doubled, keys);
}

TEST_P(Sharded, S42_killed_anywhere_the_next_one_finishes) {
    const Names old{"a"}, doubled{"a", "second/a"};
    constexpr std::size_t keys = 600;
    auto behind = must_start(old), one = must_start(doubled);
    prefill(behind, keys);
    std::atomic<bool> over{false};
    std::atomic<std::size_t> lost{0};
    std::vector<std::thread> all;
    for (unsigned client = 0; client < 2; ++client)
        all.emplace_back([&, client] {
            std::mt19937 chance(client);
            while (!over)
                if (!insist({&behind, &one}, key_of(chance() % (keys + 100)), chance)) ++lost;
        });
    const std::string path = file(doubled);
    int kills = 0;
    for (std::mt19937 chance(5);;) {
        Program program(folder_.path(), {"split", "--config", path, "--operation", "order", "--batch", "10"});
        const auto until = std::chrono::steady_clock::now() + milliseconds(20 + chance() % 120);
        while (kills < 12 && std::chrono::steady_clock::now() < until && !program.ended())
            std::this_thread::sleep_for(milliseconds(1));
        if (kills < 12 && !program.ended()) {
            program.kill();
            ++kills;
            if (kills == 6) world_.kill_and_restart();
            continue;
        }
        const Ended ended = program.wait();
        EXPECT_EQ(ended.code, 0) << ended.err;
        EXPECT_THAT(ended.out, HasSubstr(prefix_ + "a -> second/" + prefix_ + "a: "));
        break;
    }
    over = true;
    for (auto& client : all) client.join();
    EXPECT_GT(kills, 3);
    EXPECT_EQ(lost, 0U);
    std::mt19937 chance(9);
    for (std::size_t i = 0; i < keys + 100; ++i) EXPECT_TRUE(insist({&one}, key_of(i), chance));
    ledger_.expect_once(keys + 100);
    expect_in_place(doubled, keys + 100);
}

TEST_P(Sharded, S42_an_attempt_that_takes_too_long_leaves_everything_as_it_was) {
    const Names old{"a"}, doubled{"a", "a2"};
    auto behind = must_start(old), one = must_start(doubled);
    std::string moves;
    for (std::size_t i = 0; moves.empty(); ++i) {
        const auto answer = ask(behind, key_of(i));
        const auto row = behind.engine.inspect(behind.operation, order_request(key_of(i))).value();
        if (holds(Share{1, 2}, row->trace_id)) moves = key_of(i);
    }
    ASSERT_TRUE(behind.engine.purge(behind.operation, order_request(moves), "begun anew below").value());
    std::atomic<bool> runs{false}, may_end{false};
    std::thread slow([&] {
        const Answer answer =
            behind.engine.run(behind.operation, order_request(moves), Handler([&](const Request&, Execution&) {
                                  runs = true;
                                  EXPECT_TRUE(eventually([&] { return may_end.load(); }));
                                  return Response{201, {}, "slow", false};
                              }));
        EXPECT_EQ(answer.outcome, Outcome::fresh);
        EXPECT_TRUE(answer.recorded);
    });
    ASSERT_TRUE(eventually([&] { return runs.load(); }));
    const auto busy = split_to(doubled, {.longest_fence = milliseconds(300)});
    ASSERT_FALSE(busy);
    EXPECT_EQ(busy.error().code(), "split-busy");
    EXPECT_EQ(ask(behind, "another").outcome, Outcome::fresh);
    EXPECT_EQ(ask(one, "one-more").outcome, Outcome::fresh);
    // With more patience the attempt ends behind the fence, and its answer moves with it.
    std::thread later([&] {
        std::this_thread::sleep_for(milliseconds(1'500));  // the fence stands by then
        may_end = true;
    });
    const auto pairs = split_to(doubled);
    slow.join(), later.join();
    ASSERT_TRUE(pairs) << pairs.error().text();
    EXPECT_GE(pairs->front().behind_fence, 1U);
    const Answer replay = ask(one, moves);
    EXPECT_EQ(replay.outcome, Outcome::replayed);
    EXPECT_EQ(replay.response.body, "slow");
    EXPECT_TRUE(split_to(doubled).value().front().before);  // once more does nothing
}

TEST_P(Sharded, S42_dead_attempts_fencing_tokens_and_a_second_doubling) {
    auto behind = must_start({"a"});
    prefill(behind, 40);
    // Deleted with the greatest token of all: whoever has its key next gets a greater one.
    const std::uint64_t greatest = 4'000'000'000'000'000;
    world_.sql(0, "INSERT INTO idempotent_meta (name, value) VALUES ('" + prefix_ + "a/version_floor', " +
                      std::to_string(greatest) + ")");
    // Of an instance that has died: its lease is over, nobody knows whether it happened.
    world_.sql(0, "UPDATE " + prefix_ + "a SET status = 0, lease_expire_time = 1");
    const Names two{"a", "a2"}, four{"a", "a2", "second/a", "second/b"};
    ASSERT_TRUE(split_to(two));
    auto one = must_start(two);
    for (std::size_t i = 0; i < 40; ++i) {
        const Answer answer = ask(one, key_of(i));
        EXPECT_EQ(answer.outcome, Outcome::outcome_unknown) << key_of(i);
    }
    for (int i = 0; i < 8; ++i) EXPECT_GT(ask(one, "new-" + std::to_string(i)).fencing_token, greatest);
    expect_in_place(two, 48);
    // The list of the first doubling is the old one now, and whoever still has that of before stays out.
    const auto pairs = split_to(four);
    ASSERT_TRUE(pairs) << pairs.error().text();
    expect_in_place(four, 48);
    auto last = must_start(four);
    for (std::size_t i = 0; i < 40; ++i) EXPECT_EQ(ask(last, key_of(i)).outcome, Outcome::outcome_unknown);
    std::size_t begun = 0;
    for (int i = 0; i < 60; ++i) begun += ask(behind, "late-" + std::to_string(i)).outcome == Outcome::fresh;
    EXPECT_GT(begun, 3U);
    EXPECT_LT(begun, 30U);  // a quarter of the keys is left to it
    EXPECT_EQ(ask(one, "later").outcome == Outcome::refused, false);
}

TEST_P(Sharded, S42_what_cannot_be_split_is_refused_with_a_reason) {
    auto fleet = must_start({"a", "b"});
    EXPECT_EQ(split_to({"a", "b", "c"}).error().code(), "shards-odd");
    EXPECT_EQ(split_to({"b", "a", "a2", "b2"}).error().code(), "shards-differ");
    const auto unguarded =
        split(file({"a", "b", "a2", "b2"}), standard_drivers(),
              OpenOptions{.sets = {"key-rule-guard=false"}, .use_environment = false}, "order", {}, soon());
    EXPECT_EQ(unguarded.error().code(), "split-guard");
    const Ended ended =
        Program(folder_.path(), {"split", "--config", file({"b", "a", "a2", "b2"}), "--operation", "order"}).wait();
    EXPECT_EQ(ended.code, 5) << ended.err;
    EXPECT_THAT(ended.err, HasSubstr("holds share"));
    // Nothing was done.
    const Answer answer = ask(fleet, "order-x");
    EXPECT_EQ(answer.outcome, Outcome::fresh) << answer.message << (answer.error ? answer.error->text() : "");
    EXPECT_TRUE(split_to({"a", "b", "a2", "b2"}));
}

INSTANTIATE_TEST_SUITE_P(Postgres, Sharded, testing::Values(postgres_world), [](const auto&) { return "postgres"; });
INSTANTIATE_TEST_SUITE_P(Mysql, Sharded, testing::Values(mysql_world), [](const auto&) { return "mysql"; });

}  // namespace
}  // namespace nebis::test
