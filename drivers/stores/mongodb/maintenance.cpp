// SPDX-License-Identifier: Apache-2.0
#include "maintenance.hpp"

#include "nebis/record_rules.hpp"
#include "table.hpp"
#include "toolkit/backlog.hpp"

namespace nebis::mongodb {
namespace {

/// A record without a lease is held until its retention ends.
Doc lease_end() {
    return {{"$cond", Array{Doc{{"$gt", Array{"$lease_expire_time", Date{0}}}}, "$lease_expire_time", "$expire_time"}}};
}

Doc expired_at(StoreMillis now) {
    using enum RecordStatus;
    return {{"status", Doc{{"$in", Array{code_of(success), code_of(fail), code_of(rejected), code_of(marked)}}}},
            {"expire_time", Doc{{"$lte", Date{now}}}}};
}

Result<Docs> group_by(Connection& connection, RecordStatus status, std::optional<std::size_t> limit, const Doc& group,
                      Deadline deadline) {
    Array pipeline{Doc{{"$match", Doc{{"status", code_of(status)}}}}};
    if (limit) pipeline.add(Doc{{"$limit", int64(*limit)}});
    pipeline.add(Doc{{"$group", group}});
    return connection.query({{"aggregate", connection.table()}, {"pipeline", pipeline}, {"cursor", Doc()}}, deadline);
}

}  // namespace

Result<std::vector<Record>> recover_records(Connection& connection, const RecoverRequest& request, StoreMillis horizon,
                                            Deadline deadline) {
    Doc due{{"status", code_of(RecordStatus::processing)},
            {"update_time", Doc{{"$lte", Date{horizon - request.min_age_millis}}}},
            {"$expr", Doc{{"$lte", Array{lease_end(), Doc{{"$min", Array{Date{horizon}, "$$NOW"}}}}}}}};
    if (!request.own_instance.empty()) due.add("instance", ByteText{request.own_instance});
    auto found = connection.find(connection.table(), due, {}, request.limit, deadline);
    if (!found) return found.error();
    std::vector<Record> candidates, moved;
    if (found->empty()) return moved;
    const auto now = connection.now(deadline);
    if (!now) return now.error();

    Snapshot seen{.now = *now};
    Docs statements;
    for (Doc& document : *found) {
        auto current = decode_record(document.view(), *now);
        auto unknown = current ? record_rules::recover(*std::move(current), request, *now) : std::nullopt;
        if (!unknown) continue;
        seen.documents.insert_or_assign(unknown->trace_id, std::move(document));
        statements.push_back(swap_statement(seen, *unknown));
        candidates.push_back(*std::move(unknown));
    }
    const auto swapped = run_swaps(connection, statements, deadline);
    for (std::size_t i = 0; i < swapped.size(); ++i) {
        if (!swapped[i]) return swapped[i].error();
        if (*swapped[i]) moved.push_back(std::move(candidates[i]));
    }
    return moved;
}

Result<std::size_t> clean_records(Connection& connection, std::size_t limit, Deadline deadline) {
    const auto now = connection.now(deadline);
    if (!now) return now.error();
    const auto found =
        connection.find(connection.table(), expired_at(*now), {}, limit, deadline, fields_for(Bodies::none));
    if (!found) return found.error();
    // Only these fields are read, so that damage to the others does not keep a record forever.
    std::vector<Record> expired;
    for (const Doc& document : *found) {
        const View view = document.view();
        Record& record = expired.emplace_back();
        record.trace_id = view.byte_text("_id");
        record.status = static_cast<RecordStatus>(view.number("status"));
        record.version = static_cast<std::uint64_t>(std::max<std::int64_t>(0, view.number("version")));
        record.create_time = view.number("create_time");
        record.update_time = view.number("update_time");
    }
    return delete_records(connection, expired, &unchanged, deadline);
}

Result<Backlog> count_backlog(Connection& connection, Deadline deadline) {
    const auto now = connection.now(deadline);
    if (!now) return now.error();
    Backlog backlog;
    const Doc by_operation{{"_id", "$operation"}, {"records", Doc{{"$sum", 1}}}, {"oldest", Doc{{"$min", "$version"}}}};
    for (const RecordStatus status : {RecordStatus::processing, RecordStatus::unknown}) {
        const auto groups = group_by(connection, status, BacklogCensus::most_rows, by_operation, deadline);
        if (!groups) return groups.error();
        for (const Doc& group : *groups) {
            const View view = group.view();
            backlog.open.push_back(driver::open_rows(view.byte_text("_id"), code_of(status), view.number("records"),
                                                     view.number("oldest"), *now));
        }
    }
    const auto oldest = connection.find(connection.table(), expired_at(*now), {{"expire_time", 1}}, 1, deadline,
                                        {{"expire_time", true}});
    if (!oldest) return oldest.error();
    if (!oldest->empty()) backlog.cleanup_lag_millis = *now - oldest->front().view().number("expire_time");
    return backlog;
}

Result<Leases> count_leases(Connection& connection, Deadline deadline) {
    const Array end_and_now{lease_end(), "$$NOW"};
    const Doc by_liveness{{"_id", Doc{{"$gt", end_and_now}}},
                          {"records", Doc{{"$sum", 1}}},
                          {"longest", Doc{{"$max", Doc{{"$subtract", end_and_now}}}}}};
    const auto groups = group_by(connection, RecordStatus::processing, std::nullopt, by_liveness, deadline);
    if (!groups) return groups.error();
    Leases leases;
    for (const Doc& group : *groups) {
        const View view = group.view();
        (view.number("_id") != 0 ? leases.live : leases.overdue) = static_cast<std::size_t>(view.number("records"));
        leases.longest_millis = std::max(leases.longest_millis, view.number("longest"));
    }
    return leases;
}

}  // namespace nebis::mongodb
