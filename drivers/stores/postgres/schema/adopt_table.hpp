// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "schema.hpp"
#include "schema/introspection.hpp"
#include "sql/migrator.hpp"

#include <string>
#include <string_view>
#include <vector>

/// Adopts a record table that does not match schema.sql: one created from the DDL of the original design, or an
/// incomplete one.
///
/// A column of another type gets a new column, `nebis_<name>`. A trigger fills it for concurrent writes and batches
/// fill it for the existing rows. One transaction then renames both columns, and the old one stays as `<name>_before`.
/// The steps are derived from the catalogue, so an interrupted adoption resumes where it stopped.
namespace nebis::postgres {

using driver::PlannedStep;

class TableAdoption {
public:
    TableAdoption(const Catalogue& catalogue, std::string table, std::string time_zone);

    const std::vector<std::string>& missing() const noexcept { return missing_; }
    std::vector<std::string> left_over() const;
    std::vector<PlannedStep> steps() const;
    /// Returns what prevents the adoption. Scans the whole table if rows must be converted.
    Result<std::vector<SchemaObstacle>> obstacles(Connection& connection, Deadline deadline) const;

private:
    enum class Need : std::uint8_t { nothing, add, widen, fill, require };
    struct Column {
        const ColumnRule* rule;
        const Catalogue::Column* found;  ///< null: missing
        Need need = Need::nothing;
    };
    void look();
    bool filled(std::string_view name) const;
    bool any(Need need) const;
    /// The current name of the column that will have `name` after the adoption.
    std::string live(std::string_view name) const;
    std::string millis(std::string_view row, std::string_view name) const;
    std::string bytes(std::string_view row, std::string_view name) const;
    std::string key(std::string_view row) const;
    std::string value_of(std::string_view row, std::string_view name) const;
    std::string quoted() const { return "\"" + table_ + "\""; }
    void add_columns(std::vector<PlannedStep>& steps) const;
    void fill_columns(std::vector<PlannedStep>& steps) const;
    void require_values(std::vector<PlannedStep>& steps) const;
    void make_indexes(std::vector<PlannedStep>& steps) const;
    void change_names(std::vector<PlannedStep>& steps) const;

    const Catalogue& catalogue_;
    std::string table_, time_zone_;
    bool ours_ = false;  ///< trace_id is bytea: the table already has the Nebis format
    std::vector<Column> columns_;
    std::vector<std::string> missing_;
};

}  // namespace nebis::postgres
