// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/migrate.hpp"
#include "nebis/mysql.hpp"
#include "nebis/split.hpp"

#include <memory>
#include <string>

namespace nebis::mysql {

/// Migrates one record table online. A step that needs a table lock waits for it one second at a time and holds it
/// briefly; long steps let other sessions read and write.
std::shared_ptr<Migrations> migrations(Options options, std::string table);

/// The operations of `nebis split` on one record table.
std::shared_ptr<ShardTable> shard_table(Options options, std::string table);

}  // namespace nebis::mysql
