// SPDX-License-Identifier: Apache-2.0
#include "table.hpp"

#include "client/errors.hpp"

#include <algorithm>

namespace nebis::mongodb {
namespace {

/// The server refuses a swap whose snapshot is older than this.
constexpr StoreMillis snapshot_life_millis = 60'000;

bool is_conflict(View failure) {
    // A concurrent insert, or a $switch without a true case, when it runs or when it is optimised.
    const std::int64_t code = failure.number("code");
    return code == 11000 || code == 40066 || code == 40069;
}

/// For a write that only serves a read, and so has changed no record.
Error as_read_error(const Error& error) {
    if (error.kind() != ErrorKind::maybe_applied) return error;
    return Error(ErrorKind::unavailable, error.message(), error.detail(), error.hint()).with_code(error.code());
}

Result<Doc> read_concern(Connection& connection, Freshness freshness, Deadline deadline) {
    if (connection.server_kind() == ServerKind::standalone) return Doc{{"level", "local"}};
    Doc concern{{"level", "majority"}};
    if (freshness == Freshness::recent) return concern;
    if (connection.server_kind() == ServerKind::router) return Doc{{"level", "linearizable"}};
    // A linearizable read can wait 100 ms for the primary's periodic journal flush. Within one replica set, a read that
    // follows a write of our own is as fresh, and that write flushes at once.
    const auto barrier = connection.change({{"findAndModify", connection.table()},
                                            {"query", Doc{{"_id", table_id()}}},
                                            {"update", Doc{{"$inc", Doc{{"barriers", 1}}}}}},
                                           deadline);
    if (!barrier) return as_read_error(barrier.error());
    concern.add_from(barrier->view(), "operationTime", "afterClusterTime");
    return concern;
}

}  // namespace

Error table_missing(const Connection& connection) {
    return setup_error("no-table",
                       "the MongoDB collection " + connection.cluster().target().database + "." + connection.table() +
                           " is missing or incomplete",
                       "run `nebis migrate up`, or set `create-schema: true`");
}

Result<std::optional<Record>> Snapshot::record(std::string_view trace_id) const {
    const auto found = documents.find(trace_id);
    if (found == documents.end() || is_tombstone(found->second.view())) return std::optional<Record>();
    auto decoded = decode_record(found->second.view(), now);
    if (!decoded) return decoded.error();
    return std::optional(*std::move(decoded));
}

Result<Snapshot> read_snapshot(Connection& connection, std::span<const std::string_view> trace_ids, Freshness freshness,
                               Deadline deadline) {
    if (auto selected = connection.select_server(deadline); !selected) return selected.error();
    const bool standalone = connection.server_kind() == ServerKind::standalone;
    const auto concern = read_concern(connection, freshness, deadline);
    if (!concern) return concern.error();
    Array ids{table_id()};
    for (const std::string_view trace_id : trace_ids) ids.add(ByteText{trace_id});
    Doc command{
        {"aggregate", connection.table()},
        {"pipeline", Array{Doc{{"$match", Doc{{"_id", Doc{{"$in", ids}}}}}}, Doc{{"$set", Doc{{"now", "$$NOW"}}}}}},
        {"cursor", Doc{{"batchSize", int64(trace_ids.size() + 2)}}}};
    command.add("readConcern", *concern);
    auto found = connection.query(std::move(command), deadline);
    if (!found) return found.error();

    Snapshot snapshot{.durable = !standalone || freshness == Freshness::latest, .freshness = freshness};
    for (Doc& document : *found) {
        const View view = document.view();
        if (view.type("_id") == BSON_TYPE_UTF8) {
            snapshot.documents.emplace(view.byte_text("_id"), std::move(document));
        } else {
            snapshot.now = view.number("now");
            snapshot.floor = static_cast<std::uint64_t>(view.number("floor"));
        }
    }
    // Without this check, the next write would create a dropped collection again, and every retry would run.
    if (snapshot.now == 0) return table_missing(connection);
    // A standalone server shows writes before they are in its journal. A write that changes nothing waits for them.
    if (standalone && freshness == Freshness::latest)
        if (const auto synced = raise_floor(connection, 0, deadline); !synced) return as_read_error(synced.error());
    return snapshot;
}

// A reply counts matches only for the whole command, but names each statement that failed. So the condition is not in
// the filter: it is the only case of a $switch, which fails if that is false.
Doc swap_statement(const Snapshot& seen, const Record& record, StoreMillis not_after) {
    const auto found = seen.documents.find(record.trace_id);
    const Value stamp = found == seen.documents.end() ? Value(false) : Binary{found->second.view().text("stamp")};
    const StoreMillis stale_at = seen.now + snapshot_life_millis;
    const Doc same{{"$eq", Array{Doc{{"$ifNull", Array{"$stamp", false}}}, stamp}}};
    const Doc in_time{{"$lte", Array{"$$NOW", Date{not_after == 0 ? stale_at : std::min(not_after, stale_at)}}}};
    const Doc branch{{"case", Doc{{"$and", Array{same, in_time}}}}, {"then", Doc{{"$literal", encode_record(record)}}}};
    return {{"q", Doc{{"_id", ByteText{record.trace_id}}}},
            {"u", Array{Doc{{"$replaceWith", Doc{{"$switch", Doc{{"branches", Array{branch}}}}}}}}},
            {"upsert", true}};
}

std::vector<Result<bool>> run_swaps(Connection& connection, std::span<const Doc> statements, Deadline deadline) {
    auto written = connection.write_each(Write::update, connection.table(), statements, deadline);
    if (written && written->matched + written->failures.size() != statements.size())
        written = Error(ErrorKind::maybe_applied, "MongoDB ran only a part of a batch").with_code("mongodb-command");
    std::vector<Result<bool>> results(statements.size(), written ? Result<bool>(true) : written.error());
    if (!written) return results;
    for (const auto& [index, failure] : written->failures)
        results[index] = is_conflict(failure.view()) ? Result<bool>(false) : server_error(failure.view(), true);
    return results;
}

Result<void> try_swap(Connection& connection, Deadline deadline) {
    const auto explained = [](const Error& error) {
        if (error.code() != "mongodb-command") return error;
        return setup_error("unsupported", "the server cannot run an update with a pipeline and $$NOW",
                           "use MongoDB itself; Amazon DocumentDB is not supported", error.detail());
    };
    const auto seen = read_snapshot(connection, {}, Freshness::recent, deadline);
    if (!seen) return explained(seen.error());
    Record record;
    record.trace_id = "#start-up check";
    constexpr StoreMillis long_ago = 1;
    const Doc statement = swap_statement(*seen, record, long_ago);
    const auto swapped = run_swaps(connection, {&statement, 1}, deadline).front();
    return swapped ? Result<void>() : explained(as_read_error(swapped.error()));
}

Result<std::size_t> delete_records(Connection& connection, std::span<const Record> seen, Doc (*filter)(const Record&),
                                   Deadline deadline) {
    if (seen.empty()) return std::size_t{0};
    const auto now = connection.now(deadline);
    if (!now) return now.error();
    Docs deletes, tombstones;
    std::uint64_t floor = 0;
    for (const Record& record : seen) {
        floor = std::max(floor, record.version);
        // A snapshot from before a young record's insert may still be in use. If its swap found the key absent again,
        // it would write an older version.
        if (const StoreMillis safe_at = record.create_time + 2 * snapshot_life_millis; *now <= safe_at)
            tombstones.push_back({{"q", filter(record)}, {"u", encode_tombstone(record.trace_id, safe_at)}});
        else
            deletes.push_back({{"q", filter(record)}, {"limit", 1}});
    }
    if (auto raised = raise_floor(connection, floor, deadline); !raised) return raised.error();
    const auto deleted = connection.write(Write::remove, connection.table(), deletes, deadline);
    if (!deleted) return deleted.error();
    const auto replaced = connection.write(Write::update, connection.table(), tombstones, deadline);
    if (!replaced) return replaced.error();
    return *deleted + *replaced;
}

Result<void> raise_floor(Connection& connection, std::uint64_t floor, Deadline deadline) {
    const Doc statement{{"q", Doc{{"_id", table_id()}}}, {"u", Doc{{"$max", Doc{{"floor", int64(floor)}}}}}};
    const auto matched = connection.write(Write::update, connection.table(), statement, deadline);
    if (matched && *matched == 0) return table_missing(connection);
    return without_value(matched);
}

Result<ScanPage<Record>> scan_table(Connection& connection, std::string_view after, std::size_t limit,
                                    Deadline deadline) {
    const auto now = connection.now(deadline);
    if (!now) return now.error();
    const auto found = connection.find(connection.table(),
                                       {{"_id", Doc{{"$gt", ByteText{after}}}}, {"remove_at", Doc{{"$exists", false}}}},
                                       {{"_id", 1}}, limit, deadline);
    if (!found) return found.error();
    ScanPage<Record> page;
    page.items = decode_records(*found, *now);
    page.damaged = found->size() - page.items.size();
    if (!found->empty() && found->size() == limit) page.next = found->back().view().byte_text("_id");
    return page;
}

}  // namespace nebis::mongodb
