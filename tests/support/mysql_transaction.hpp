// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "mariadb_server.hpp"

#include <mysql.h>

#include <string>

/// Acts on the connection that an `atomic` body receives.
namespace nebis::test {

/// The error's number, 0 when it went well.
inline unsigned sql_error(void* transaction, const std::string& sql) {
    auto* const connection = static_cast<MYSQL*>(transaction);
    if (mysql_real_query(connection, sql.data(), sql.size()) != 0) return mysql_errno(connection);
    for (;;) {
        mysql_free_result(mysql_store_result(connection));
        if (mysql_errno(connection) != 0) return mysql_errno(connection);
        const int more = mysql_next_result(connection);
        if (more < 0) return 0;
        if (more > 0) return mysql_errno(connection);
    }
}

/// Ends the transaction's connection from another session.
inline void kill_connection(const std::string& address, void* transaction) {
    const auto number = std::to_string(mysql_thread_id(static_cast<MYSQL*>(transaction)));
    ForeignMysql foreign(address);
    foreign.run("KILL " + number);
    eventually(
        [&] { return foreign.run("SELECT count(*) FROM information_schema.processlist WHERE id=" + number) == "0"; });
}

}  // namespace nebis::test
