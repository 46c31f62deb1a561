// SPDX-License-Identifier: Apache-2.0
#include "errors.hpp"

#include "nebis/split.hpp"
#include "sql/server_errors.hpp"

#include <algorithm>
#include <utility>

namespace nebis::postgres {
namespace {

const driver::ServerError* rule_of(std::string_view state) {
    return driver::find_error_by_state(driver::ErrorReader::native_postgres, state);
}

Error made(const driver::ServerError* rule, std::string detail) {
    return rule->to_error(driver::ErrorReader::native_postgres, "PostgreSQL", "postgres-", std::move(detail));
}

}  // namespace

Error error_of(std::string_view sqlstate, std::string message) {
    if (const auto* const rule = rule_of(sqlstate)) return made(rule, std::move(message));
    return Error(ErrorKind::internal, "PostgreSQL returned an unexpected error", std::move(message))
        .with_code("postgres-" + std::string(sqlstate));
}

Error connect_error(std::string message) {
    while (message.ends_with('\n')) message.pop_back();
    const auto says = [&](std::string_view words) { return message.find(words) != std::string::npos; };
    if (says("too many clients") || says("connection slots") || says("too many connections") ||
        says("no more connections allowed"))
        return made(rule_of("53300"), std::move(message));
    if (says("authentication") || says("no password") || says("pg_hba.conf") || says("role \""))
        return made(rule_of("28"), std::move(message));
    if ((says("database \"") && says("does not exist")) || says("no such database"))
        return made(rule_of("3D"), std::move(message));
    if (says("session is read-only") || says("hot standby")) return made(rule_of("25006"), std::move(message));
    if (says("certificate") || says("does not support SSL"))
        return Error(
                   ErrorKind::misconfigured, "TLS with PostgreSQL failed", std::move(message),
                   "the certificate must name the host of `address`, and `tls-ca-file` must hold its authority; check "
                   "`sslmode`, `tls-cert-file` and `tls-key-file` as well")
            .with_code("postgres-tls");
    return unreachable(std::move(message));
}

Error unreachable(std::string detail) {
    return Error(ErrorKind::unavailable, "PostgreSQL cannot be reached", std::move(detail),
                 "check that the server is running and that `address` is correct")
        .with_code("postgres-connection");
}

Error unreplicated() {
    return Error(ErrorKind::maybe_applied, "PostgreSQL committed, but its wait for a synchronous standby was canceled",
                 {}, "check the standby in pg_stat_replication; a failover before it catches up loses this commit")
        .with_code("postgres-unreplicated");
}

bool is_unreplicated(const Error& error) noexcept { return error.code() == "postgres-unreplicated"; }

Error lost(std::string message) {
    // After the first line, libpq may include the statement's parameters (`log_parameter_max_length_on_error`).
    message.resize(std::min(message.find('\n'), message.size()));
    return Error(ErrorKind::maybe_applied, "the reply from PostgreSQL was lost", std::move(message))
        .with_code("postgres-lost");
}

bool is_lock_fault(const Error& error) noexcept {
    const std::string_view code = error.code();
    return code == "postgres-lock-timeout" || code == "postgres-deadlock" || code == "postgres-serialization";
}

bool perhaps_one_row(const Error& error) noexcept {
    const std::string_view code = error.code();
    return is_lock_fault(error) || code == shard_moved || code == shard_closed || code == "postgres-constraint" ||
           code == "postgres-data" || code == "postgres-toobig";
}

bool connection_is_spent(const Error& error) noexcept {
    const std::string_view code = error.code();
    return code == "postgres-readonly" || code == "postgres-schema" || code == "postgres-no-table" ||
           code == "postgres-column" || code == "postgres-0A000" || code == "postgres-26000";
}

}  // namespace nebis::postgres
