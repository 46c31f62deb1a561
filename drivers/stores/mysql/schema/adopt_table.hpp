// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "schema/introspection.hpp"
#include "sql/adoption_checks.hpp"
#include "sql/migrator.hpp"

#include <string>
#include <string_view>
#include <vector>

/// Adopts a record table that does not match schema.sql: one created from the DDL of the original design, or an
/// incomplete one.
///
/// A missing index is added in place. Any other difference needs a new table, `<table>_nebis`. Triggers copy concurrent
/// writes into it and batches copy the existing rows. One statement then renames both tables, and the old one stays as
/// `<table>_before`. DDL commits implicitly, so the next run discards an interrupted adoption and starts again; the old
/// table is unchanged.
namespace nebis::mysql {

using driver::PlannedStep;

PlannedStep step_of(std::string about, std::vector<std::string> statements,
                    PlannedStep::Kind kind = PlannedStep::Kind::quick);

class TableAdoption {
public:
    TableAdoption(const Catalogue& catalogue, std::string table, std::string time_zone);

    /// One sentence for each difference that the steps remove.
    std::vector<std::string> missing() const;
    std::vector<PlannedStep> steps() const;
    bool rebuilds() const noexcept { return anew_; }
    /// Reads all rows if the table must be rebuilt.
    Result<std::vector<SchemaObstacle>> obstacles(Connection& connection, Deadline deadline) const;

private:
    std::vector<SchemaObstacle> obstacles_of_the_table() const;
    std::vector<driver::RowCheck> checks_of_the_rows() const;
    bool interrupted() const { return catalogue_.copy || !catalogue_.triggers.empty(); }
    std::string millis(std::string_view row, std::string_view name) const;
    std::string bytes(std::string_view row, std::string_view name) const;
    std::string key(std::string_view row) const;
    std::string value_of(std::string_view row, std::string_view name) const;
    std::string values(std::string_view row) const;
    std::string assignments(std::string_view row) const;

    const Catalogue& catalogue_;
    std::string table_, time_zone_;
    std::vector<SchemaFault> faults_;
    bool ours_ = false;  ///< trace_id is binary: the table already has the Nebis format
    bool anew_ = false;  ///< the table must be rebuilt
};

}  // namespace nebis::mysql
