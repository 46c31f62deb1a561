// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/error.hpp"
#include "nebis/extend.hpp"
#include "nebis/standard.hpp"
#include "nebis/store.hpp"

#include <chrono>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

/// Schema migrations of a store's tables, as run by `nebis migrate`. A store driver provides them through
/// `Drivers::migrations`.
namespace nebis {

/// The schema version that this release creates and needs. Version 0 means that there is no record table.
inline constexpr int newest_schema = 1;

enum class SchemaState : std::uint8_t {
    missing,  ///< there is no record table
    current,  ///< nothing to do
    older,    ///< the table needs `up`: it is hand-made, older, incomplete or partly migrated
    newer,    ///< created by a later release; this one must not change it
    altered,  ///< a version was applied from SQL that differs from this release's
};
std::string_view to_string(SchemaState state) noexcept;

/// A reason why `up` refuses to run. It may give a number of rows, but never a key.
struct SchemaObstacle {
    std::string what;
    std::string hint;  ///< the remedy
};

struct SchemaStatus {
    SchemaState state = SchemaState::missing;
    int version = 0;                        ///< the highest recorded version
    std::vector<std::string> missing;       ///< one sentence for each thing that `up` will add
    std::vector<SchemaObstacle> obstacles;  ///< if there are any, `up` refuses to run
    std::vector<std::string> notes;         ///< information that needs no migration
};

/// One step of a plan. It is applied completely or not at all.
struct SchemaStep {
    std::string about;
    std::string sql;
};

struct MigrateOptions {
    /// The longest wait for another migration of the same database.
    std::chrono::milliseconds lock_wait{30'000};
    /// The time zone of timestamps without one in a hand-made table. Empty: the server's setting for this role.
    std::string time_zone = {};
    /// Called after each step, on the calling thread.
    std::function<void(const SchemaStep&)> done = {};
};

/// Migrates one record table and the small tables that it shares with others.
/// **Threads**: one at a time. If two programs migrate the same database, the second waits for the first.
/// **Time**: every call returns by its deadline. Completed steps remain, and the next `up` continues after them, as it
/// does after a crash.
/// **Errors**: `misconfigured` with a code "schema-…" for a refusal (see `is_refusal`), `overloaded` "schema-lock" if
/// another migration took too long, or the store's error.
class Migrations {
public:
    virtual ~Migrations() = default;
    /// Inspects the schema without changing it.
    virtual Result<SchemaStatus> status(const MigrateOptions& options, Deadline deadline) = 0;
    /// Returns the steps that `up` (target `newest_schema`) or `down` (target 0) would run now. Changes nothing.
    virtual Result<std::vector<SchemaStep>> plan(int target, const MigrateOptions& options, Deadline deadline) = 0;
    /// Adds what is missing without losing data. Returns the steps that ran.
    virtual Result<std::vector<SchemaStep>> up(const MigrateOptions& options, Deadline deadline) = 0;
    /// Reverts the newest version if that deletes at most `may_lose` records. Returns the number deleted.
    virtual Result<std::int64_t> down(std::int64_t may_lose, const MigrateOptions& options, Deadline deadline) = 0;
};

/// The checks that all stores make before `up` and `down`.
Result<void> may_go_up(const SchemaStatus& status, std::string_view table);
Result<void> may_go_down(const SchemaStatus& status, std::string_view table);
Error would_lose(std::string_view table, std::int64_t records, std::int64_t in_progress, std::int64_t may_lose);
/// True if an operator must decide or repair something, so that retrying does not help.
bool is_refusal(const Error& error) noexcept;

struct OpenOptions;  // engine.hpp

/// A record table that a configuration file names.
struct RecordTable {
    std::string data_source;
    std::string driver;
    std::string table;
    std::shared_ptr<Migrations> migrations;  ///< null if the driver has no schema
};

/// Returns the tables that the file names for one data source, or only `table` if that is not empty. It reads the
/// configuration as `Engine::open` does, but opens no connection. **Errors**: `misconfigured`.
Result<std::vector<RecordTable>> record_tables(const std::string& file, const Drivers& drivers,
                                               const OpenOptions& options, const std::string& data_source,
                                               const std::string& table = {});

}  // namespace nebis
