// SPDX-License-Identifier: Apache-2.0
#include "links.hpp"

#include "engines.hpp"
#include "harness.hpp"

#include <libpq-fe.h>
#include <mysql.h>

#include <string>

namespace nebis::bench {
namespace {

class PostgresLink final : public Link {
public:
    PostgresLink() {
        const std::string words = "host=127.0.0.1 user=admin dbname=postgres sslmode=disable port=" +
                                  std::to_string(postgres_server().port());
        connection_.reset(PQconnectdb(words.c_str()));
    }
    void run(const char* sql) override { run_on_postgres(connection_.get(), sql); }

private:
    struct Close {
        void operator()(PGconn* connection) const { PQfinish(connection); }
    };
    std::unique_ptr<PGconn, Close> connection_;
};

class MariadbLink final : public Link {
public:
    MariadbLink() : connection_(mysql_init(nullptr)) {
        if (!mysql_real_connect(connection_.get(), "127.0.0.1", "admin", "admin-secret", "app", mariadb_server().port(),
                                nullptr, CLIENT_MULTI_STATEMENTS))
            give_up(mysql_error(connection_.get()));
    }
    void run(const char* sql) override { run_on_mariadb(connection_.get(), sql); }

private:
    struct Close {
        void operator()(MYSQL* connection) const { mysql_close(connection); }
    };
    std::unique_ptr<MYSQL, Close> connection_;
};

}  // namespace

std::unique_ptr<Link> postgres_link() { return std::make_unique<PostgresLink>(); }
std::unique_ptr<Link> mariadb_link() { return std::make_unique<MariadbLink>(); }

void run_on_postgres(void* connection, const char* sql) {
    auto* const link = static_cast<PGconn*>(connection);
    PGresult* const result = PQexec(link, sql);
    const auto status = PQresultStatus(result);
    PQclear(result);
    if (status != PGRES_COMMAND_OK && status != PGRES_TUPLES_OK) give_up(PQerrorMessage(link));
}

void run_on_mariadb(void* connection, const char* sql) {
    auto* const link = static_cast<MYSQL*>(connection);
    int more = mysql_query(link, sql);
    for (; more == 0; more = mysql_next_result(link)) mysql_free_result(mysql_store_result(link));
    if (more > 0) give_up(mysql_error(link));
}

}  // namespace nebis::bench
