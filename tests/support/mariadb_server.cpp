// SPDX-License-Identifier: Apache-2.0
#include "mariadb_server.hpp"

#include <mysql.h>

#include <memory>
#include <stdexcept>

namespace nebis::test {

ForeignMysql::ForeignMysql(const std::string& address, unsigned long flags) : connection_(mysql_init(nullptr)) {
    const auto colon = address.rfind(':');
    if (mysql_real_connect(connection_, address.substr(0, colon).c_str(), "admin", "admin-secret", "app",
                           static_cast<unsigned>(std::stoul(address.substr(colon + 1))), nullptr, flags))
        return;
    const std::string why = mysql_error(connection_);
    mysql_close(connection_);
    throw std::runtime_error(why);
}
ForeignMysql::~ForeignMysql() { mysql_close(connection_); }

std::string ForeignMysql::run(const std::string& sql, unsigned column) {
    if (mysql_real_query(connection_, sql.data(), sql.size()) != 0) throw std::runtime_error(mysql_error(connection_));
    MYSQL_RES* const result = mysql_store_result(connection_);
    if (!result) return {};
    std::string text;
    MYSQL_ROW row = mysql_fetch_row(result);
    if (row && row[column]) text.assign(row[column], mysql_fetch_lengths(result)[column]);
    mysql_free_result(result);
    return text;
}

long ForeignMysql::status(const std::string& like) {
    const std::string sql = "SHOW GLOBAL STATUS LIKE '" + like + "'";
    if (mysql_real_query(connection_, sql.data(), sql.size()) != 0) throw std::runtime_error(mysql_error(connection_));
    const std::unique_ptr<MYSQL_RES, void (*)(MYSQL_RES*)> result(mysql_store_result(connection_), mysql_free_result);
    if (!result || mysql_num_rows(result.get()) == 0) throw std::runtime_error("no counter is like " + like);
    long sum = 0;
    while (MYSQL_ROW row = mysql_fetch_row(result.get())) sum += std::stol(row[1]);
    return sum;
}

mysql::Options MariadbServer::options() const {
    mysql::Options options;
    options.addresses = {address()};
    options.database = "app";
    options.username = "nebis";
    options.password = "app-secret";
    options.connect_timeout = std::chrono::seconds(10);
    options.require_durable_commits = false;
    options.create_schema = true;
    options.tls.mode = mysql::SslMode::disabled;  // MySQL always offers TLS, and a fault proxy reads the statements
    return options;
}

}  // namespace nebis::test
