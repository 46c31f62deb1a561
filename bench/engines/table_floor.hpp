// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <memory>
#include <span>
#include <string>

namespace nebis::bench {

/// What a batch costs at the database, without Nebis: one connection, one round trip and one commit for each call.
class TableFloor {
public:
    virtual ~TableFloor() = default;
    virtual void insert(std::span<const std::string> keys) = 0;
    /// Of the rows that were inserted last.
    virtual void update(std::span<const std::string> keys) = 0;
};

/// The statements of `drivers/stores/postgres` on the table of its `schema.sql`, prepared with the same settings, every
/// column as wide as the product's. No conflict is looked for, no outcome is made of the rows.
std::unique_ptr<TableFloor> postgres_floor();
/// The same with those of `drivers/stores/mysql`, by the client library alone.
std::unique_ptr<TableFloor> mariadb_floor();

}  // namespace nebis::bench
