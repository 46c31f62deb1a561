// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

namespace nebis::driver {

/// An INSERT that expects some of its rows to exist. The names in each list are separated by ", ".
struct Upsert {
    std::string table, columns;
    std::string rows;          ///< what follows VALUES
    std::string key;           ///< the columns that identify an existing row
    std::string updated = {};  ///< the columns that are set in an existing row

    std::string on_conflict() const;       ///< for PostgreSQL and SQLite
    std::string on_duplicate_key() const;  ///< for MySQL, whose INSERT IGNORE would truncate long values
    std::string merge() const;             ///< standard SQL
};

}  // namespace nebis::driver
