// SPDX-License-Identifier: Apache-2.0
#include "filled.hpp"

#include "cases.hpp"
#include "engines.hpp"
#include "links.hpp"

#include <unistd.h>

#include <algorithm>
#include <memory>
#include <string>
#include <vector>

/// Large tables in PostgreSQL and MariaDB. Rows come by INSERT … SELECT in the order of their keys, nothing is flushed
/// before they are there, and they hold no bodies: 20 million take minutes and some gigabytes.
namespace nebis::bench {
namespace {

const std::string columns =
    " (trace_id, biz_type, status, version, owner, attempts, request_hash, lease_expire_time, expire_time, "
    "create_time, update_time, instance) ";

/// The values behind the key, of row `i`: done in December 2025, a hundred in a millisecond; over at once or in 2099.
std::string values(const std::string& i, const std::string& owner, const std::string& hash, bool over) {
    const std::string then = "1764600000000 + " + i + " / 100";
    return "'createOrder', 1, 1764600000000000 + " + i + ", " + owner + ", 1, " + hash + ", " + then + ", " +
           (over ? "1 + " + then : "4102444800000 + " + i + " / 100") + ", " + then + ", " + then +
           ", 'bench-host-1-4242'";
}

std::string table_of(std::size_t rows, bool over) {
    return (over ? "over_" : "filled_") + std::to_string(rows / 1'000) + "k";
}

/// As MariaDB gets below; PostgreSQL's default is 128 MB.
void give_postgres_memory() {
    postgres_link()->run("ALTER SYSTEM SET shared_buffers = '4GB'");
    postgres_server().stop();
    postgres_server().start();
}

std::unique_ptr<Filled> in_postgres(std::size_t rows, bool over) {
    [[maybe_unused]] static const bool roomy = (give_postgres_memory(), true);
    const std::string table = table_of(rows, over);
    auto store = postgres_table(table);
    store->create_schema(in_a_while()).value();
    const auto link = postgres_link();
    const auto run = [&](const std::string& sql) { link->run(sql.c_str()); };
    const auto flushes = [&](const char* fsync) {
        run(std::string("ALTER SYSTEM SET fsync = ") + fsync);
        run("SELECT pg_reload_conf()");
    };
    run("ALTER SYSTEM SET max_wal_size = '16GB'");
    flushes("off");
    run("INSERT INTO " + table + columns + "SELECT convert_to('shop-7/createOrder/' || lpad(to_hex(i * " +
        std::to_string(distance(rows)) + "), 16, '0'), 'UTF8'), " +
        values("i", "'0123456789abcdef'::bytea", "'\\x01' || '0123456789abcdef0123456789abcdef'::bytea", over) +
        " FROM generate_series(0::bigint, " + std::to_string(rows - 1) + ") AS i");
    // Now, so that no autovacuum comes between.
    run("VACUUM (FREEZE, ANALYZE) " + table);
    flushes("on");
    ::sync();
    run("CHECKPOINT");
    return std::make_unique<Filled>(std::move(store), rows);
}

std::unique_ptr<Filled> in_mariadb(std::size_t rows, bool over) {
    const std::string table = table_of(rows, over);
    auto store = mariadb_table(table);
    store->create_schema(in_a_while()).value();
    const auto link = mariadb_link();
    const auto run = [&](const std::string& sql) { link->run(sql.c_str()); };
    // Who has such a table gives its indexes the memory they need.
    run("SET GLOBAL innodb_buffer_pool_size = 4 * 1024 * 1024 * 1024");
    run("SET GLOBAL innodb_flush_log_at_trx_commit = 0");
    constexpr std::size_t step = 500'000;
    for (std::size_t from = 0; from < rows; from += step)
        run("INSERT INTO " + table + columns + "SELECT CONCAT('shop-7/createOrder/', LPAD(LOWER(HEX(seq * " +
            std::to_string(distance(rows)) + ")), 16, '0')), " +
            values("seq", "'0123456789abcdef'", "CONCAT(X'01', '0123456789abcdef0123456789abcdef')", over) +
            " FROM seq_" + std::to_string(from) + "_to_" + std::to_string(std::min(rows, from + step) - 1));
    run("ANALYZE TABLE " + table);
    run("SET GLOBAL innodb_flush_log_at_trx_commit = 1");
    ::sync();
    return std::make_unique<Filled>(std::move(store), rows);
}

void growth_of(Context& context, const std::string& name, const Fill& fill) {
    begins_that_grow(context, name + "-begin-growth", {context.count(1'000'000), context.count(20'000'000)}, fill);
}
void clean_up_of(Context& context, const std::string& name, const Fill& fill) {
    begins_beside_clean_up(context, name + "-begin-during-clean-up", context.count(5'000'000), fill);
}

}  // namespace

void postgres_growth(Context& context) { growth_of(context, "postgres", in_postgres); }
void postgres_growth_small(Context& context) {
    begins_that_grow(context, "postgres-begin-growth-small", {context.count(10'000), context.count(5'000'000)},
                     in_postgres, {.aim = 1.5});
}
void mariadb_growth(Context& context) { growth_of(context, "mariadb", in_mariadb); }
void postgres_clean_up(Context& context) { clean_up_of(context, "postgres", in_postgres); }
void mariadb_clean_up(Context& context) { clean_up_of(context, "mariadb", in_mariadb); }

}  // namespace nebis::bench
