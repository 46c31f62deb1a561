// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "identify/identify.hpp"
#include "runtime/context/engine_context.hpp"
#include "runtime/context/shard_map.hpp"
#include "runtime/reporting/note_store.hpp"

#include <map>
#include <string>
#include <utility>
#include <vector>

/// Checks that this instance derives and shards keys like the other instances, by comparing with what the store has
/// recorded. An instance that differs would run requests a second time.
namespace nebis::runtime {

/// What one registration has found out about a record table, so that the next ones need not ask.
struct TableFacts {
    std::string id;
    std::string share;  ///< of the keys, once it agrees with the configuration
};
using KnownTables = std::map<std::pair<const StoreClient*, std::string>, TableFacts>;

/// Checks that each table holds the configured share of the keys. Returns, for each table of the first half, whether
/// it has been split.
Result<std::vector<bool>> check_shards(const EngineContext& context, const config::OperationSettings& settings,
                                       const std::vector<Shard>& shards, KnownTables& known);

/// Checks the key rule. Returns the configured identifier, adjusted to the rule that the store has recorded.
Result<identify::Identifier> check_key_rule(const EngineContext& context, const config::OperationSettings& settings,
                                            identify::Identifier configured, StoreClient& store, const NoteStore& notes,
                                            bool has_request_forms, std::vector<std::string>& warnings);

/// Returns the random id of a record table, which the first instance stores. Unlike the table's address, it is the same
/// for all instances and differs between databases.
Result<std::string> agree_on_table_id(const EngineContext& context, StoreClient& store, const std::string& table);
/// The same without storing one; empty if the table has none yet.
Result<std::string> stored_table_id(AdminClient& admin, const std::string& table);

/// Returns the digest of the operation's first origin, which is `digest` if the store has none yet.
Result<std::string> agree_on_first_origin(const EngineContext& context, StoreClient& store,
                                          const std::string& stored_operation, std::string digest);
/// The name under which a store records it. It is not a valid operation name.
inline std::string first_origin_name(const std::string& stored_operation) { return "#origin " + stored_operation; }
/// The name under which a store records a table's id. It is not a valid operation name.
inline std::string table_id_name(const std::string& table) { return "#id " + table; }

}  // namespace nebis::runtime
