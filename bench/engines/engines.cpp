// SPDX-License-Identifier: Apache-2.0
#include "engines.hpp"

#include "harness.hpp"
#include "links.hpp"
#include "workload.hpp"

#include <hiredis/hiredis.h>
#include <mysql.h>

#include <utility>

namespace nebis::bench {
namespace {

Engine open(std::shared_ptr<Store> store, const std::string& configuration, const test::Server& server) {
    redis::Options redis;
    redis.addresses = {server.address()};
    Engine::Parts parts;
    parts.store = std::move(store);
    parts.gate = redis::gate(std::move(redis)).value();
    parts.configuration = "nebis:\n  idempotent:\n" + configuration;
    parts.options.use_environment = false;
    parts.log = [](const std::string&) {};
    return Engine::make(std::move(parts)).value();
}

/// InnoDB's log is a new file, in which the file system must book every block at its first write: commits take three
/// times as long until all of it was written once, as in any server that has been up for a day.
void write_whole_log(const test::Server& server) {
    const std::unique_ptr<MYSQL, void (*)(MYSQL*)> link(mysql_init(nullptr), mysql_close);
    if (!mysql_real_connect(link.get(), "127.0.0.1", "admin", "admin-secret", "app", server.port(), nullptr, 0))
        give_up(mysql_error(link.get()));
    const auto run = [&](const char* sql) { run_on_mariadb(link.get(), sql); };
    run("SET GLOBAL innodb_flush_log_at_trx_commit = 0");
    run("CREATE TABLE filler (page MEDIUMBLOB)");
    for (int i = 0; i < 10; ++i) run("INSERT INTO filler SELECT REPEAT('x', 1000000) FROM seq_1_to_30");
    run("DROP TABLE filler");
    run("SET GLOBAL innodb_flush_log_at_trx_commit = 1");
}

}  // namespace

test::Server& redis_server() {
    // A lock is a hint: nobody needs it on a disk.
    static test::Server one("redis", /*quick=*/true);
    static const bool in_memory = [] {
        redisContext* const context = redisConnect("127.0.0.1", static_cast<int>(one.port()));
        void* const reply = redisCommand(context, "CONFIG SET appendonly no");
        const bool done = reply && static_cast<redisReply*>(reply)->type == REDIS_REPLY_STATUS;
        freeReplyObject(reply);
        redisFree(context);
        return done;
    }();
    if (!in_memory) give_up("Redis keeps its append-only file");
    return one;
}
test::Server& redis_store_server() { return test::Server::shared("redis"); }
test::Server& postgres_server() { return test::Server::shared("postgres"); }

postgres::Options postgres_options() {
    postgres::Options options;
    options.addresses = {postgres_server().address()};
    options.username = "app";
    return options;
}

test::Server& mariadb_server() {
    static test::Server& one = test::Server::shared("mariadb");
    static const bool aged = (write_whole_log(one), true);
    (void)aged;
    return one;
}

mysql::Options mariadb_options() {
    mysql::Options options;
    options.addresses = {mariadb_server().address()};
    options.database = "app";
    options.username = "app";
    options.password = "app-secret";
    return options;
}

std::shared_ptr<Store> postgres_table(const std::string& table) {
    auto options = postgres_options();
    options.create_schema = true;
    return postgres::store(std::move(options), table);
}

std::shared_ptr<Store> mariadb_table(const std::string& table) {
    auto options = mariadb_options();
    options.create_schema = true;
    return mysql::store(std::move(options), table);
}

Insured::Insured(std::shared_ptr<Store> store, const std::string& configuration, const test::Server& redis)
    : engine(open(std::move(store), configuration, redis)), operation(engine.operation(order_policy()).value()) {}

}  // namespace nebis::bench
