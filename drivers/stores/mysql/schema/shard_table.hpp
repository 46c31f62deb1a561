// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/mysql.hpp"
#include "nebis/split.hpp"

#include <memory>
#include <string>

namespace nebis::mysql {

/// One record table on its way to more shards.
std::shared_ptr<ShardTable> shard_table(Options options, const std::string& table);

}  // namespace nebis::mysql
