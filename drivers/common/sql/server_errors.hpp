// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/error.hpp"

#include <string>
#include <string_view>

/// What the errors of MySQL, MariaDB, TiDB, PostgreSQL and H2 mean. The SQL stores, `claim: inside` and the Spring
/// starter all read this one table.
namespace nebis::driver {

/// What an error says about a statement of the application. The values are those of `nebis_sql_error_traits`.
namespace sql_trait {
inline constexpr unsigned refusal = 1;        ///< the server did not apply the statement
inline constexpr unsigned transient = 2;      ///< the same statement may succeed later
inline constexpr unsigned session_fault = 4;  ///< PostgreSQL or a pooler can also send it after a commit
inline constexpr unsigned conflict = 8;       ///< the statement lost against another transaction, or was cancelled
}  // namespace sql_trait

/// Each store has released its own error codes.
enum class ErrorReader : std::uint8_t { native_mysql, native_postgres, plain_sql };

struct ServerError {
    std::string_view numbers = {};  ///< of MySQL, MariaDB and TiDB, separated by spaces
    std::string_view states = {};   ///< SQLSTATEs or their first characters, separated by spaces
    unsigned traits = 0;
    /// Follows the driver's prefix, as in "mysql-deadlock". The stores skip a row that has no code for them.
    std::string_view code = {};
    std::string_view postgres_code = code;
    std::string_view plain_code = code;
    ErrorKind kind = ErrorKind::unavailable;
    const char* reason = "";
    const char* hint = "";
    /// It can strike any statement, also one that follows COMMIT in the same message.
    bool interrupts = false;
    bool names_only = false;  ///< the server's message names objects but no values, so it may be shown

    std::string_view code_for(ErrorReader reader) const noexcept;
    /// `server` is a name such as "MySQL", and `prefix` starts the code.
    Error to_error(ErrorReader reader, std::string_view server, std::string_view prefix, std::string detail) const;
};

/// These return the first row that applies, or null.
const ServerError* find_error_by_number(ErrorReader reader, int number) noexcept;
const ServerError* find_error_by_state(ErrorReader reader, std::string_view sqlstate) noexcept;

/// The traits of all rows that have this state or this number. Pass 0 for the number of another server.
unsigned sql_error_traits(std::string_view sqlstate, int mysql_number) noexcept;

}  // namespace nebis::driver
