// SPDX-License-Identifier: Apache-2.0
#include "sql/finish_statement.hpp"

#include "payload/response_format.hpp"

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
