// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/postgres.hpp"
#include "nebis/split.hpp"

#include <memory>
#include <string>

namespace nebis::postgres {

/// The operations of `nebis split` on one record table.
std::shared_ptr<ShardTable> shard_table(Options options, std::string table);

}  // namespace nebis::postgres
