// SPDX-License-Identifier: Apache-2.0
#include "errors.hpp"

#include "nebis/split.hpp"
#include "sql/server_errors.hpp"

#include <algorithm>
#include <initializer_list>
#include <utility>

namespace nebis::mysql {
namespace {

const driver::ServerError* rule_of(unsigned number) {
    return driver::find_error_by_number(driver::ErrorReader::native_mysql, static_cast<int>(number));
}

Error made(const driver::ServerError& rule, unsigned number, std::string_view message) {
    return rule.to_error(driver::ErrorReader::native_mysql, "MySQL", "mysql-",
                         rule.names_only ? std::string(message) : "error " + std::to_string(number));
}

bool has_code(const Error& error, std::initializer_list<std::string_view> codes) {
    return std::find(codes.begin(), codes.end(), error.code()) != codes.end();
}

constexpr unsigned tls_failed = 2026, wrong_value_for_variable = 1231, error_during_commit = 1180, deadlock = 1213;

}  // namespace

Error error_of(unsigned number, std::string_view message) {
    const auto mentions = [&](std::string_view text) { return message.find(text) != std::string_view::npos; };
    // See `only_if_writable`.
    if (number == wrong_value_for_variable && mentions("'unique_checks'")) return read_only("read_only is ON");
    // A cluster's applier has rolled the transaction back during its COMMIT; 149 is the storage engine's deadlock.
    if (number == error_during_commit && mentions(" 149 ")) number = deadlock;
    if (const auto* const rule = rule_of(number)) return made(*rule, number, message);
    return Error(ErrorKind::internal, "MySQL returned an unexpected error", "error " + std::to_string(number))
        .with_code("mysql-" + std::to_string(number));
}

Error connect_error(unsigned number, std::string message) {
    if (number == tls_failed)
        return Error(ErrorKind::misconfigured, "TLS with MySQL failed", std::move(message),
                     "the server must offer TLS, `tls-ca-file` must hold the authority of its certificate, and the "
                     "certificate must name the host of `address` or `tls-server-name`; `ssl-mode: verify-ca` skips "
                     "the name; check `tls-cert-file` and `tls-key-file` as well")
            .with_code("mysql-tls");
    if (const auto* const rule = rule_of(number)) return made(*rule, number, message);
    return Error(ErrorKind::unavailable, "MySQL cannot be reached", std::move(message),
                 "check that the server is running and that `address` is correct")
        .with_code("mysql-connection");
}

Error lost(std::string message) {
    return Error(ErrorKind::maybe_applied, "the reply from MySQL was lost", std::move(message)).with_code("mysql-lost");
}

Error too_late() {
    return Error(ErrorKind::unavailable, "MySQL did not reply before the caller's deadline").with_code("mysql-slow");
}

Error too_big() { return made(*rule_of(1153), 1153, {}); }

Error read_only(std::string reason) {
    const Error refusal = error_of(1290, {});
    return Error(refusal.kind(), refusal.message(), std::move(reason), refusal.hint()).with_code(refusal.code());
}

Error node_not_ready() { return error_of(1047, {}); }

Error rolled_back_by_server() { return error_of(1402, {}); }

bool is_too_big(const Error& error) noexcept { return has_code(error, {"mysql-toobig"}); }

bool is_farewell(unsigned number) noexcept {
    const auto* const rule = rule_of(number);
    return rule && rule->code == "shutdown";
}

bool is_guard(const Error& error) noexcept { return has_code(error, {"mysql-guard"}); }

bool is_lock_fault(const Error& error) noexcept {
    return has_code(error, {"mysql-lock-timeout", "mysql-deadlock", "mysql-serialization", "mysql-certification"});
}

bool is_duplicate(const Error& error) noexcept { return has_code(error, {"mysql-duplicate"}); }

bool perhaps_one_row(const Error& error) noexcept {
    return is_lock_fault(error) || is_duplicate(error) || is_guard(error) ||
           has_code(error, {shard_moved, shard_closed, "mysql-constraint", "mysql-data", "mysql-toobig"});
}

bool connection_is_spent(const Error& error) noexcept { return has_code(error, {"mysql-readonly", "mysql-cluster"}); }

}  // namespace nebis::mysql
