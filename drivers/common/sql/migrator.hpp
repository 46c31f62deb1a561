// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/migrate.hpp"
#include "sql/schema_checks.hpp"

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

/// `Migrations` for the SQL stores. The migrator holds the control flow and the refusals; a `SchemaDialect` holds the
/// connection and the SQL.
namespace nebis::driver {

struct PlannedStep {
    enum class Kind : std::uint8_t {
        quick,       ///< locks the table briefly; retried until it gets the lock
        long_,       ///< lets other sessions read and write
        concurrent,  ///< like `long_`, but must run outside a transaction
        batches      ///< runs once for each range of rows, which replaces `$from` and `$to`
    };
    SchemaStep step;
    Kind kind = Kind::quick;
    std::vector<std::string> statements = {};  ///< `step.sql` in pieces, for a dialect that sends them one by one
};

/// The state of the schema, and the steps that bring it to the newest version.
struct SchemaPlan {
    SchemaStatus status;
    std::vector<PlannedStep> steps;
    std::size_t extras = 0;  ///< how many of `status.missing` no request needs

    /// Reports a missing object of admin.sql.
    void note_missing_extra(std::string sentence);
    void note_missing_table(const std::string& name);
    void note_missing_shared_tables(const SchemaFacts& facts);
    void note_missing_version(const std::string& table);
    /// `name` is the table in which an adoption left the original rows.
    void note_old_table(const std::string& name);
    /// Sets the state of an existing record table from `status.missing`.
    void set_state();
};

struct RecordCount {
    std::int64_t all = 0, in_progress = 0;
};

/// One call of `Migrations` on one database. Destroying it closes the connection and so releases every lock.
class SchemaDialect {
public:
    /// Keeps references to the arguments.
    SchemaDialect(const std::string& table, const MigrateOptions& options, Deadline deadline)
        : table_(table), migrate_(options), deadline_(deadline) {}
    virtual ~SchemaDialect() = default;

    /// Must not create or change anything.
    virtual Result<void> connect() = 0;
    /// Excludes other migrations of this database. `create` allows it to create the database file.
    virtual Result<void> lock(bool create) = 0;
    virtual Result<SchemaPlan> inspect() = 0;
    virtual Result<void> run(const PlannedStep& planned) = 0;

    /// True if `lock` begins a write transaction that contains all steps, and `commit` ends it.
    virtual bool transactional() const noexcept { return false; }
    virtual Result<void> commit() { return {}; }

    /// Drops the record table. It keeps the version floor, so that fencing tokens still grow, and the archive.
    virtual SchemaStep drop_step() const = 0;
    /// Locks the record table, so that no record is added before `drop`.
    virtual Result<RecordCount> lock_and_count() = 0;
    /// Runs and commits `drop_step`.
    virtual Result<void> drop() = 0;

protected:
    const std::string& table_;
    const MigrateOptions& migrate_;
    const Deadline deadline_;
};

using DialectFactory =
    std::function<std::unique_ptr<SchemaDialect>(const std::string& table, const MigrateOptions&, Deadline)>;

std::shared_ptr<Migrations> migrator(std::string table, DialectFactory make_dialect);

/// `Dialect` is constructed from the driver's options and the arguments of `SchemaDialect`.
template <class Dialect, class Options>
std::shared_ptr<Migrations> migrator_for(Options options, std::string table) {
    return migrator(std::move(table), [options = std::move(options)](const auto&... call) {
        return std::make_unique<Dialect>(options, call...);
    });
}

/// Replaces `$from` and `$to` in the SQL of a `batches` step.
std::string with_range(std::string sql, std::string_view from, std::string_view to);

/// Adds the name of the step to the error, and `hint` unless it has one.
Error step_failed(const PlannedStep& planned, const Error& error, const char* hint);

/// `overloaded` "schema-lock". `how_to_find` says where the server shows the holder of the lock.
Error schema_locked(const std::string& how_to_find);

/// A time zone becomes part of SQL text, so it may contain only letters, digits and `punctuation`.
Result<void> check_time_zone(std::string_view zone, std::string_view punctuation, const char* hint);
Error unknown_time_zone(const std::string& zone, const char* hint);

}  // namespace nebis::driver
