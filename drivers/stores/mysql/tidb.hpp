// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/migrate.hpp"
#include "nebis/mysql.hpp"

/// TiDB speaks MySQL's protocol but locks differently, so the plain SQL store serves it, over this driver's
/// connections.
namespace nebis::mysql {

std::shared_ptr<Store> tidb_store(const Options& options, const std::string& table);

/// Uses `native`, unless that fails with `unsupported_on_tidb`.
std::shared_ptr<Migrations> or_tidb_migrations(std::shared_ptr<Migrations> native, const Options& options,
                                               const std::string& table);

Error unsupported_on_tidb(const std::string& feature, std::string hint = {});

}  // namespace nebis::mysql
