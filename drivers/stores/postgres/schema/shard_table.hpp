// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/postgres.hpp"
#include "nebis/split.hpp"

#include <memory>
#include <string>

namespace nebis::postgres {

/// One record table on its way to more shards.
std::shared_ptr<ShardTable> shard_table(Options options, const std::string& table);

}  // namespace nebis::postgres
