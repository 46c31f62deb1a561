// SPDX-License-Identifier: Apache-2.0
#include "cases.hpp"

#include "support/servers.hpp"

namespace nebis::bench {

std::span<const Case> cases() {
    test::use_lenient_servers("the peers and the floors send no password");
    static constexpr Case all[] = {
        {"request-cost", "time, rate, commits and bytes of a request, on Redis and PostgreSQL and on SQLite",
         request_cost},
        {"redis-postgres-fresh", "fresh requests, Redis and PostgreSQL with durable commits, 64 in flight",
         redis_postgres_fresh},
        {"redis-mariadb-fresh", "the same with MariaDB", redis_mariadb_fresh},
        {"redis-postgres-lone", "one fresh request at a time, Redis and PostgreSQL", redis_postgres_lone},
        {"redis-duplicates", "finished duplicates answered from Redis, 128 in flight; two rivals", redis_duplicates},
        {"repeats", "PostgreSQL and MariaDB without Redis, with 0, 10 and 100 % duplicates, 64 threads", repeats},
        {"redis-store-fresh", "fresh requests with Redis as the only store, 64 in flight; two rivals",
         redis_store_fresh},
        {"redis-store-cpu", "Redis's CPU time for one caller's fresh request; Powertools", redis_store_cpu},
        {"redis-dies", "requests while Redis dies or hangs in front of PostgreSQL", redis_dies},
        {"opensearch-store-fresh", "fresh requests with OpenSearch as the store, 64 in flight", opensearch_store_fresh},
#ifdef NEBIS_WITH_MONGODB
        {"mongodb-store-fresh", "fresh requests with MongoDB as the only store, 64 in flight", mongodb_store_fresh},
#endif
        {"postgres-claims", "`atomic` with one business insert, 8 connections to PostgreSQL", postgres_claims},
        {"mariadb-claims", "the same with MariaDB", mariadb_claims},
        {"postgres-steps", "three steps beside three separate protected calls, one caller", postgres_steps},
        {"postgres-payment", "a step inside a transaction beside an `execute` handler, one caller", postgres_payment},
        {"postgres-clean-up", "begins while 5 million expired rows are cleaned from PostgreSQL", postgres_clean_up},
        {"mariadb-clean-up", "the same with MariaDB", mariadb_clean_up},
        {"postgres-growth-small", "begins with 10,000 and 5 million rows in PostgreSQL", postgres_growth_small},
        {"postgres-growth", "begins with 1 million and 20 million rows in PostgreSQL", postgres_growth},
        {"mariadb-growth", "the same with MariaDB", mariadb_growth},
    };
    return all;
}

}  // namespace nebis::bench
