// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/plain_sql.hpp"
#include "sql/activity/server_activity.hpp"
#include "sql/upsert.hpp"

#include <string>
#include <string_view>

namespace nebis::plain_sql {

enum class Product : std::uint8_t { mysql, mariadb, tidb, postgres, h2 };

enum class Persistence : std::uint8_t {
    by_server,  ///< the server's settings decide whether a commit is on disk
    by_store,   ///< H2 in a file: the store syncs the file after each commit
    delayed,    ///< H2 in a file, with a user who may not sync it
    none,       ///< H2 in memory
};

/// The kind of server, and the SQL fragments that depend only on it.
struct Dialect {
    Product product = Product::mysql;
    bool galera = false;
    std::size_t max_packet = 0;  ///< the longest statement; 0 if there is no limit
    /// For InnoDB: the unique index on trace_id. An adopted table may have another name for it.
    std::string key_index = "uk_trace_id";
    Persistence persistence = Persistence::by_server;
    /// For MySQL: the pool's isolation level lets a plain SELECT read only committed rows, and without locks.
    bool reads_without_settings = false;

    bool is(Product other) const noexcept { return product == other; }
    bool innodb() const noexcept { return is(Product::mysql) || is(Product::mariadb); }
    bool mysql_family() const noexcept { return innodb() || is(Product::tidb); }
    /// Whether the server can be asked what its sessions are doing.
    bool shows_activity() const noexcept { return innodb() || is(Product::postgres); }
    driver::ServerFamily family() const noexcept {
        return mysql_family() ? driver::ServerFamily::mysql : driver::ServerFamily::postgres;
    }

    std::string title() const;
    /// Returns an error code with the native driver's prefix, such as "mysql-no-table".
    std::string code(std::string_view suffix) const;
    std::string quoted(std::string_view name) const;
    /// Follows a table's name.
    std::string index_hint(std::string_view index) const;
    /// The server's clock at the start of the statement (H2: of the transaction), in any time zone.
    std::string micros() const;
    std::string millis() const;
    /// An expression that is 1 on a read-only server, and otherwise 0.
    std::string read_only() const;
    std::string_view hold_mark() const noexcept;
    std::optional<ResponseLimit> response_limit() const;

    std::string upsert(const driver::Upsert& rows) const;
    /// Deletes the `limit` rows with the lowest expire_time among those that meet `condition`.
    std::string delete_first(const std::string& table, const std::string& condition, std::size_t limit) const;
};

/// Asks the server what it is. **Errors**: `misconfigured` for an unsupported server or version.
Result<Dialect> detect_dialect(Connection& connection, Deadline deadline);

}  // namespace nebis::plain_sql
