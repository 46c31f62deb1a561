// SPDX-License-Identifier: Apache-2.0
#include "failures.hpp"

#include "nebis/split.hpp"
#include "sql/server_errors.hpp"

#include <algorithm>

namespace nebis::plain_sql {
namespace {

constexpr auto reader = driver::ErrorReader::plain_sql;
constexpr int packet_too_large = 1153, lock_wait_timeout = 1205, option_prevents_statement = 1290;

Error refusal(const Dialect& dialect, const driver::ServerError& rule, std::string detail) {
    return rule.to_error(reader, dialect.title(), dialect.code(""), std::move(detail));
}

/// The error that MySQL gives this number, as one of any server.
Error refusal_like(const Dialect& dialect, int number, std::string detail = {}) {
    return refusal(dialect, *driver::find_error_by_number(reader, number), std::move(detail));
}

bool code_ends_with(const Error& error, std::initializer_list<std::string_view> suffixes) noexcept {
    return std::ranges::any_of(suffixes, [&](std::string_view suffix) { return error.code().ends_with(suffix); });
}

}  // namespace

Error error_of(const Dialect& dialect, const Failure& failure) {
    // H2 and some JDBC drivers append the statement to the message.
    const std::string message = failure.message.substr(0, failure.message.find_first_of(";\n"));
    const std::string numbers = "error " + std::to_string(failure.vendor_code) + ", SQLSTATE " + failure.sqlstate;
    const auto* const rule = dialect.mysql_family() ? driver::find_error_by_number(reader, failure.vendor_code)
                                                    : driver::find_error_by_state(reader, failure.sqlstate);
    if (rule) return refusal(dialect, *rule, rule->names_only ? message : numbers);
    if (failure.sqlstate.empty() || failure.sqlstate.starts_with("08"))
        return Error(ErrorKind::maybe_applied, "the connection to " + dialect.title() + " failed or timed out", message)
            .with_code(dialect.code("lost"));
    return Error(ErrorKind::maybe_applied, dialect.title() + " did not complete a statement", numbers,
                 "check the server's log")
        .with_code(dialect.code("lost"));
}

Error unproven_commit(const Dialect& dialect) {
    return Error(ErrorKind::maybe_applied,
                 "the connection to " + dialect.title() + " failed or changed during a commit")
        .with_code(dialect.code("lost"));
}

Error unsynced_commit(const Dialect& dialect, const Failure& failure) {
    return Error(ErrorKind::maybe_applied, dialect.title() + " did not confirm that a commit is on disk",
                 "SQLSTATE " + failure.sqlstate, "check the disk, and that the user still has admin rights")
        .with_code(dialect.code("lost"));
}

Error too_big(const Dialect& dialect) {
    return refusal_like(dialect, packet_too_large, "it exceeds max_allowed_packet");
}
Error read_only_server(const Dialect& dialect) { return refusal_like(dialect, option_prevents_statement); }
Error locked_row(const Dialect& dialect) { return refusal_like(dialect, lock_wait_timeout); }

bool is_locked(const Error& error) noexcept { return code_ends_with(error, {"-lock-timeout"}); }
bool lost_race(const Error& error) noexcept { return code_ends_with(error, {"-deadlock", "-duplicate", "-guard"}); }
bool is_too_big(const Error& error) noexcept { return code_ends_with(error, {"-toobig"}); }

bool perhaps_one_row(const Error& error) noexcept {
    return is_locked(error) || lost_race(error) || is_too_big(error) ||
           code_ends_with(error, {shard_moved, shard_closed, "-constraint", "-data"});
}

}  // namespace nebis::plain_sql
