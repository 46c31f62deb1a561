// SPDX-License-Identifier: Apache-2.0
#include "audit.hpp"

#include <libpq-fe.h>
#include <mysql.h>

#include <fstream>
#include <memory>
#include <set>
#include <stdexcept>

namespace shop {
namespace {

/// The result of a query that selects a text and a number.
using Numbers = std::map<std::string, std::int64_t>;

Numbers query_postgres(const std::string& address, const char* question) {
    const auto colon = address.rfind(':');
    const std::string where = "host=" + address.substr(0, colon) + " port=" + address.substr(colon + 1) +
                              " user=app password=app-secret dbname=postgres";
    const std::unique_ptr<PGconn, void (*)(PGconn*)> connection(PQconnectdb(where.c_str()), PQfinish);
    const std::unique_ptr<PGresult, void (*)(PGresult*)> rows(PQexec(connection.get(), question), PQclear);
    if (PQresultStatus(rows.get()) != PGRES_TUPLES_OK) throw std::runtime_error(PQerrorMessage(connection.get()));
    Numbers numbers;
    for (int row = 0; row < PQntuples(rows.get()); ++row)
        numbers[PQgetvalue(rows.get(), row, 0)] = std::stoll(PQgetvalue(rows.get(), row, 1));
    return numbers;
}

Numbers query_mysql(const std::string& address, const char* question) {
    const auto colon = address.rfind(':');
    const std::unique_ptr<MYSQL, void (*)(MYSQL*)> connection(mysql_init(nullptr), mysql_close);
    if (!mysql_real_connect(connection.get(), address.substr(0, colon).c_str(), "app", "app-secret", "app",
                            static_cast<unsigned>(std::stoul(address.substr(colon + 1))), nullptr, 0) ||
        mysql_query(connection.get(), question) != 0)
        throw std::runtime_error(mysql_error(connection.get()));
    const std::unique_ptr<MYSQL_RES, void (*)(MYSQL_RES*)> rows(mysql_store_result(connection.get()),
                                                                mysql_free_result);
    if (!rows) throw std::runtime_error(mysql_error(connection.get()));
    Numbers numbers;
    while (MYSQL_ROW row = mysql_fetch_row(rows.get())) numbers[row[0]] = std::stoll(row[1]);
    return numbers;
}

Numbers query(const std::string& store, const std::string& address, const std::string& question) {
    if (store == "postgres") return query_postgres(address, question.c_str());
    if (store == "mysql") return query_mysql(address, question.c_str());
    throw std::invalid_argument("no store is named " + store);
}

}  // namespace

std::map<std::string, std::int64_t> count_orders(const std::string& store, const std::string& address) {
    return query(store, address, "SELECT note, count(*) FROM orders GROUP BY note");
}

UnknownRecords count_unknown(const std::string& store, const std::string& address, const std::string& start_ledger) {
    std::set<std::string> starts;
    std::ifstream ledger(start_ledger);
    if (!ledger) throw std::runtime_error("cannot read " + start_ledger);
    for (std::string line; std::getline(ledger, line);) starts.insert(line.substr(line.rfind('\t') + 1));
    const std::string column = store == "postgres" ? "convert_from(trace_id, 'UTF8')" : "trace_id";
    const std::string question = "SELECT " + column + ", version FROM idempotent_record WHERE status = 4";  // UNKNOWN
    UnknownRecords counts;
    for (const auto& [trace_id, version] : query(store, address, question)) {
        ++counts.unknown;
        counts.never_started += starts.contains(std::to_string(version) + " " + trace_id) ? 0 : 1;
    }
    return counts;
}

}  // namespace shop
