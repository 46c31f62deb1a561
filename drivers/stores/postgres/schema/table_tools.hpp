// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/migrate.hpp"
#include "nebis/postgres.hpp"
#include "nebis/split.hpp"

#include <memory>
#include <string>

namespace nebis::postgres {

/// Migrates one record table online. A step that needs a table lock waits for it 100 ms at a time and holds it briefly;
/// long steps let other sessions read and write.
std::shared_ptr<Migrations> migrations(Options options, std::string table);

/// The operations of `nebis split` on one record table.
std::shared_ptr<ShardTable> shard_table(Options options, std::string table);

}  // namespace nebis::postgres
