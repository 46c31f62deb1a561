// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "client/connection.hpp"
#include "nebis/transfer_store.hpp"
#include "record_document.hpp"

#include <map>

/// Reads, compare-and-set and deletes on the collection of records.
namespace nebis::mongodb {

/// The `_id` of the document with the schema version and the version floor. It sorts after every record.
inline Doc table_id() { return {{"meta", "table"}}; }
inline Doc key_rule_id(std::string_view operation) { return {{"key_rule", ByteText{operation}}}; }
Error table_missing(const Connection& connection);

/// A `recent` read can miss the last writes for a moment after a failover. A `latest` one cannot, and is always
/// durable, but costs as much as a write.
enum class Freshness : std::uint8_t { recent, latest };

struct Snapshot {
    StoreMillis now = 0;
    std::uint64_t floor = 0;
    bool durable = false;  ///< no crash or failover can undo what was read
    Freshness freshness = Freshness::recent;
    std::map<std::string, Doc, std::less<>> documents = {};  ///< by trace id, including tombstones

    Result<std::optional<Record>> record(std::string_view trace_id) const;
};

/// Reads the records, the floor and the server's clock with one command.
Result<Snapshot> read_snapshot(Connection& connection, std::span<const std::string_view> trace_ids, Freshness freshness,
                               Deadline deadline);

/// The statement that writes `record` if its document is still as in `seen`, and `not_after` (0: none) has not passed.
Doc swap_statement(const Snapshot& seen, const Record& record, StoreMillis not_after = 0);
/// Runs such statements, and returns for each whether its condition held.
std::vector<Result<bool>> run_swaps(Connection& connection, std::span<const Doc> statements, Deadline deadline);

/// Tries a snapshot and a swap that changes nothing. Servers that imitate MongoDB may lack what they need.
Result<void> try_swap(Connection& connection, Deadline deadline);

/// Deletes each record that still matches its `filter`, and returns their number.
Result<std::size_t> delete_records(Connection& connection, std::span<const Record> seen, Doc (*filter)(const Record&),
                                   Deadline deadline);
Result<void> raise_floor(Connection& connection, std::uint64_t floor, Deadline deadline);

/// Returns whole records in the order of their trace ids.
Result<ScanPage<Record>> scan_table(Connection& connection, std::string_view after, std::size_t limit,
                                    Deadline deadline);

}  // namespace nebis::mongodb
