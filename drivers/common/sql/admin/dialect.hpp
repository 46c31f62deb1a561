// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/admin_store.hpp"
#include "sql/upsert.hpp"

#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

/// `AdminSession` for the SQL stores. The session writes the statements; an `AdminDialect` holds the connection and
/// the few SQL fragments in which the databases differ.
namespace nebis::driver {

/// One value of a result. The reader knows the column's type and uses either `bytes` or `number`.
struct SqlCell {
    std::string bytes;
    std::int64_t number = 0;
    bool null = false;
};
using SqlRow = std::vector<SqlCell>;

/// A record table or its archive.
struct ListedTable {
    std::string name;
    std::string index;  ///< the name of its list index
};

enum class Durability : std::uint8_t { relaxed, durable };

/// The default SQL fragments are those that PostgreSQL and SQLite share.
class AdminDialect {
public:
    virtual ~AdminDialect() = default;

    /// These return an SQL expression for the value. The next `read` or `write` may use it any number of times.
    virtual std::string bytes(std::string_view value) = 0;
    virtual std::string text(std::string_view value) = 0;

    virtual Result<std::vector<SqlRow>> read(const std::string& sql, Deadline deadline) = 0;
    /// Runs one statement as a transaction. Returns the number of changed rows.
    virtual Result<std::size_t> write(const std::string& sql, Durability durability, Deadline deadline) = 0;

    virtual Result<bool> has_admin_tables(Deadline deadline) = 0;
    virtual Result<bool> has_list_index(const ListedTable& table, Deadline deadline) = 0;

    /// The store's clock in milliseconds, as an expression that an index can use.
    virtual std::string now() const = 0;
    /// Deletes the `limit` rows of `table` with the lowest expire_time among those that meet `condition`.
    virtual std::string delete_first(std::string_view table, const std::string& condition, std::size_t limit) const = 0;

    virtual std::string quoted(const std::string& name) const { return '"' + name + '"'; }
    /// Follows the table's name and makes the planner use its list index.
    virtual std::string index_hint(const ListedTable&) const { return {}; }
    /// The condition of a partial list index, which omits PROCESSING rows; empty if the index has all rows. The `+ 0`
    /// keeps the planner from using the index for any statement that does not repeat the condition.
    virtual std::string index_condition() const { return "status + 0 <> 0"; }
    /// Returns the distinct operations in the list index, one in each row. It probes the index once for each.
    virtual Result<std::vector<SqlRow>> operations_in(const ListedTable& table, Deadline deadline);
    /// True if one LATERAL subquery can read many ranges. That saves planning each of them.
    virtual bool has_lateral() const { return false; }
    /// True if the server turns a comparison of rows into an index range.
    virtual bool has_row_ranges() const { return true; }
    /// Compares (create_time, trace_id) with two values. `relation` is "<" or ">".
    std::string beyond(std::string_view relation, const std::string& time, const std::string& trace_id) const;
    /// Selects the notes that follow this one in the order of their primary key.
    std::string notes_after(const std::string& topic, const std::string& name) const;
    virtual std::string upsert(const Upsert& rows) const { return rows.on_conflict(); }
    /// True if `read` takes PostgreSQL's WITH queries that write. They must be safe to repeat.
    virtual bool has_writing_queries() const noexcept { return false; }
    /// The maximum number of search entries in one commit.
    virtual std::size_t entries_per_commit() const { return 1000; }

protected:
    /// `operations_in` with one statement for each operation, for an index that has all rows.
    Result<std::vector<SqlRow>> operations_one_by_one(const ListedTable& table, Deadline deadline);
};

struct AdminTables {
    ListedTable records;
    std::optional<ListedTable> archive = {};
    std::chrono::milliseconds archive_keep{0};

    std::vector<ListedTable> all() const { return archive ? std::vector{records, *archive} : std::vector{records}; }
};

std::unique_ptr<AdminSession> admin_session(std::unique_ptr<AdminDialect> dialect, AdminTables tables);

/// Appends `item` to a list that `separator` divides.
inline void append_item(std::string& list, std::string_view item, std::string_view separator = ", ") {
    if (!list.empty()) list.append(separator);
    list.append(item);
}

/// Returns the statement timeout that makes the server give up at the caller's deadline.
std::chrono::milliseconds server_timeout(Deadline deadline);

/// A number for a LIMIT clause.
std::string sql_limit(std::size_t limit);

}  // namespace nebis::driver
