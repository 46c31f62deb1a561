// SPDX-License-Identifier: Apache-2.0
#include "postgres_server.hpp"

#include <libpq-fe.h>

#include <stdexcept>

namespace nebis::test {

ForeignSession::ForeignSession(const std::string& address, const std::string& user, const std::string& database) {
    const auto colon = address.rfind(':');
    const std::string words = "host=" + address.substr(0, colon) + " port=" + address.substr(colon + 1) +
                              " user=" + user + " password=" + user + "-secret dbname=" + database +
                              " sslmode=disable connect_timeout=10";
    connection_ = PQconnectdb(words.c_str());
    if (PQstatus(connection_) == CONNECTION_OK) return;
    const std::string why = PQerrorMessage(connection_);
    PQfinish(connection_);
    throw std::runtime_error(why);
}
ForeignSession::~ForeignSession() { PQfinish(connection_); }

std::string ForeignSession::run(const std::string& sql) {
    PGresult* const result = PQexec(connection_, sql.c_str());
    const auto status = PQresultStatus(result);
    std::string text;
    if (status == PGRES_TUPLES_OK && PQntuples(result) > 0) text = PQgetvalue(result, 0, 0);
    PQclear(result);
    if (status != PGRES_TUPLES_OK && status != PGRES_COMMAND_OK) throw std::runtime_error(PQerrorMessage(connection_));
    return text;
}

postgres::Options PostgresServer::options() const {
    postgres::Options options;
    options.addresses = {address()};
    log_in_as(options, "app");
    options.connect_timeout = std::chrono::seconds(10);
    options.create_schema = true;
    return options;
}

postgres::Options PostgresServer::worker_options(const std::string& table) const {
    postgres::Options worker = options();
    postgres::store(worker, table)->create_schema(std::chrono::steady_clock::now() + std::chrono::seconds(20)).value();
    ForeignSession admin(address());
    if (admin.run("SELECT to_regrole('worker')").empty()) admin.run(create_login("worker"));
    admin.run("GRANT SELECT, INSERT, UPDATE, DELETE ON " + table +
              " TO worker; GRANT SELECT, INSERT, UPDATE ON idempotent_meta, idempotent_key_rule TO worker");
    admin.run("GRANT SELECT, INSERT, UPDATE, DELETE ON idempotent_search, idempotent_note TO worker");
    log_in_as(worker, "worker");
    worker.create_schema = false;
    return worker;
}

}  // namespace nebis::test
