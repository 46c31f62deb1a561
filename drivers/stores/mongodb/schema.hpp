// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "client/connection.hpp"
#include "nebis/migrate.hpp"

namespace nebis::mongodb {

/// All record collections of a database share these.
inline constexpr std::string_view search_collection = "idempotent_search";
inline constexpr std::string_view note_collection = "idempotent_note";
inline constexpr std::string_view audit_collection = "idempotent_audit";

struct SchemaCommand {
    std::string about;
    std::string json;
};

struct Schema {
    SchemaStatus status;
    std::vector<SchemaCommand> commands;  ///< they add what is missing, and are safe to repeat or to run concurrently
    bool records_ready = false;
    bool admin_ready = false;
};

Result<Schema> inspect_schema(Connection& connection, Deadline deadline);

std::shared_ptr<Migrations> make_migrations(std::shared_ptr<Cluster> cluster);

}  // namespace nebis::mongodb
