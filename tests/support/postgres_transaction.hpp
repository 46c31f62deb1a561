// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "postgres_server.hpp"

#include <libpq-fe.h>

#include <string>

/// Acts on the connection that an `atomic` body receives.
namespace nebis::test {

/// The SQLSTATE, empty when it went well.
inline std::string sql_state(void* transaction, const std::string& sql) {
    PGresult* const result = PQexec(static_cast<PGconn*>(transaction), sql.c_str());
    const char* const state = PQresultErrorField(result, PG_DIAG_SQLSTATE);
    const auto status = PQresultStatus(result);
    std::string text = state ? state : "";
    if (text.empty() && status != PGRES_COMMAND_OK && status != PGRES_TUPLES_OK) text = "lost";
    PQclear(result);
    return text;
}

/// Ends the transaction's connection from another session.
inline void terminate_backend(const std::string& address, void* transaction) {
    ForeignSession(address).run("SELECT pg_terminate_backend(" +
                                std::to_string(PQbackendPID(static_cast<PGconn*>(transaction))) + ", 10000)");
}

}  // namespace nebis::test
