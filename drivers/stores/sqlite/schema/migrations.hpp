// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/migrate.hpp"
#include "nebis/sqlite.hpp"

#include <memory>
#include <string>

namespace nebis::sqlite {

/// Migrates one record table. `up` makes all its changes in one transaction.
std::shared_ptr<Migrations> migrations(Options options, std::string table);

}  // namespace nebis::sqlite
