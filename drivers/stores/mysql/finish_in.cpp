// SPDX-License-Identifier: Apache-2.0
#include "client/connection.hpp"
#include "client/errors.hpp"
#include "mysql_store.hpp"
#include "requests.hpp"
#include "schema/schema.hpp"
#include "sql/atomic_reports.hpp"
#include "sql/finish_statement.hpp"

#include <utility>

namespace nebis::mysql {
namespace {

/// Runs one statement on the caller's connection, which may not allow several at once.
Result<Answer> ask(MYSQL* connection, const Script& one) {
    const auto fault = [&] {
        const unsigned number = mysql_errno(connection);
        return is_clients(number) ? surely_not_applied(lost(mysql_error(connection)))
                                  : error_of(number, mysql_error(connection));
    };
    if (mysql_real_query(connection, one.sql().data(), one.sql().size()) != 0) return fault();
    if (MYSQL_RES* const rows = mysql_store_result(connection)) return Answer(rows);
    if (mysql_errno(connection) != 0) return fault();
    return Answer(mysql_affected_rows(connection));
}

Script waiting(std::string_view seconds) {
    Script script;
    script.open("SET innodb_lock_wait_timeout=").sql(seconds).close();
    return script;
}

}  // namespace

std::string_view MysqlStore::hold_mark() const noexcept { return incomplete_rollback_mark; }

std::optional<SqlStatement> MysqlStore::finish_statement(const FinishRequest& request) const {
    return driver::finish_update(request, "`" + table() + "`", "(" + std::string(server_micros) + " DIV 1000)");
}

Result<void> finish_in(const Execution& execution, st_mysql* transaction, const Response& response,
                       const FinishIn& options) {
    const auto how = driver::resolve(options, execution);
    if (!how) return how.error();
    const std::string table(how->table);
    if (!good_table_name(table)) return bad_table_name();
    // With autocommit off, the first statement opens a transaction.
    if ((transaction->server_status & SERVER_STATUS_IN_TRANS) == 0 &&
        (transaction->server_status & SERVER_STATUS_AUTOCOMMIT) != 0)
        return driver::no_transaction("START TRANSACTION");
    Script looking;
    looking.statement(
        "SHOW SESSION VARIABLES WHERE Variable_name IN ('tx_isolation','transaction_isolation',"
        "'innodb_lock_wait_timeout','max_allowed_packet','read_only')");
    auto settings = ask(transaction, looking);
    if (!settings) return std::move(settings).error();
    std::string before;
    std::size_t max_packet = 0;
    for (std::size_t row = 0; row < settings->size(); ++row) {
        const std::string_view name = settings->bytes(row, 0), value = settings->bytes(row, 1);
        if (name == "innodb_lock_wait_timeout")
            before = value;
        else if (name == "max_allowed_packet")
            max_packet = static_cast<std::size_t>(settings->number(row, 1));
        else if (name == "read_only" && value != "OFF")
            return read_only("read_only is " + std::string(value));
        else if (name.ends_with("_isolation") && value != "READ-COMMITTED")
            return driver::not_read_committed();
    }

    const auto stored = driver::response_to_store(execution, *how, response, largest_body(max_packet));
    if (!stored) return stored.error();
    const FinishRequest request = driver::end_of(execution, *how, *stored);
    Script clock, update;
    write_clock(clock);
    write_finish(update, "`" + table + "`", request);
    if (auto bounded = ask(transaction, waiting("1")); !bounded) return std::move(bounded).error();
    auto timed = ask(transaction, clock);
    auto written = timed ? ask(transaction, update) : std::move(timed);
    auto restored = ask(transaction, waiting(before));
    if (!written) return std::move(written).error();
    if (!restored) return std::move(restored).error();
    if (written->affected() == 0) return driver::taken_over();
    return {};
}

}  // namespace nebis::mysql
