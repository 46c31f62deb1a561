// SPDX-License-Identifier: Apache-2.0
#include "sql/finish_statement.hpp"

#include "nebis/transaction.hpp"
#include "payload/response_format.hpp"
#include "payload/sealed_store.hpp"
#include "runtime/attempt/execution_state.hpp"
#include "sql/atomic_reports.hpp"

#include <string>

namespace nebis::driver {

SqlStatement finish_update(const FinishRequest& request, std::string_view table, std::string_view now) {
    using Parameter = SqlStatement::Parameter;
    const auto integer = [](auto value) {
        return Parameter{.kind = Parameter::Kind::integer, .integer = static_cast<std::int64_t>(value)};
    };
    const auto bytes = [](std::string value) {
        return Parameter{.kind = Parameter::Kind::bytes, .bytes = std::move(value)};
    };
    SqlStatement statement;
    std::string& text = statement.text;
    text.append("UPDATE ").append(table).append(" SET status = ?, response_body = ?, lease_expire_time = ").append(now);
    text.append(", update_time = ").append(now).append(", expire_time = ").append(now).append(" + ?");
    // The `+ 0` keeps the planner from choosing an index on the status.
    text.append(" WHERE trace_id = ? AND version = ? AND owner = ? AND status + 0 IN ");
    text.append(request.from_unknown ? "(0, 4)" : "(0)");
    statement.parameters = {integer(request.status),
                            request.response ? bytes(payload::encode_response(*request.response)) : Parameter{},
                            integer(request.retention_millis),
                            bytes(std::string(request.trace_id)),
                            integer(request.version),
                            bytes({request.owner.bytes.begin(), request.owner.bytes.end()})};
    return statement;
}

}  // namespace nebis::driver

namespace nebis {

Result<std::optional<SqlStatement>> finish_statement(const Execution& execution, const Response& response,
                                                     RecordStatus status) {
    const auto how = driver::resolve({.status = status}, execution);
    if (!how) return how.error();
    if (execution.state()->unprotected) return std::optional<SqlStatement>();
    const auto stored = driver::response_to_store(execution, *how, response);
    if (!stored) return stored.error();
    const Store& store = payload::without_seals(*execution.state()->store);
    auto statement = store.finish_statement(driver::end_of(execution, *how, *stored));
    if (statement) return statement;
    return Error(ErrorKind::misconfigured,
                 "the records of operation '" + execution.operation() + "' are not in an SQL database", {},
                 "set datasource-name to the database of the transaction");
}

}  // namespace nebis
