// SPDX-License-Identifier: Apache-2.0
// A search only proposes records here. Each write checks that the record is still as the search saw it.
#include "errors.hpp"
#include "nebis/record_rules.hpp"
#include "session.hpp"
#include "toolkit/backlog.hpp"
#include "toolkit/recovery_cutoff.hpp"

#include <algorithm>

namespace nebis::elasticsearch {
namespace {

constexpr std::string_view open_groups = R"({"statuses": {"terms": {"field": "status"}, "aggs": {
    "operations": {"terms": {"field": "operation", "size": 5000}, "aggs": {"oldest": {"min": {"field": "version"}}}}}}})";

Search expired_records(StoreMillis now) {
    using enum RecordStatus;
    return record_search(Bodies::none, {success, fail, rejected, marked}).compare("expire_time", "lte", now);
}

Result<std::size_t> remove_matching(RecordIndex& table, Search search, std::size_t limit, Deadline deadline) {
    search.order = {"expire_time", "version"};  // the next pass finds a tie that falls between two pages
    std::vector<Removal> removals;
    const auto visit = [&](const Json& hit) {
        const Json& document = member(hit, "_source");
        const auto version = static_cast<std::uint64_t>(std::max<std::int64_t>(0, number_at(document, "version")));
        removals.push_back({std::string(text_at(hit, "_id")), version, unchanged(document)});
        return true;
    };
    if (auto searched = table.index().search(std::move(search), limit, visit, deadline); !searched)
        return searched.error();
    const auto removed = table.remove(removals, deadline);
    if (!removed) return removed.error();
    return static_cast<std::size_t>(std::count(removed->begin(), removed->end(), true));
}

}  // namespace

Result<std::vector<Record>> Session::recover(const RecoverRequest& request, Deadline deadline) {
    // The horizon allows for latency, so it can be later than the clock.
    const auto horizon = driver::recovery_horizon(*this, deadline);
    const auto time = horizon ? now(deadline) : horizon;
    if (!time) return time.error();
    Search search = record_search(Bodies::none, {RecordStatus::processing});
    search.compare("lease_expire_time", "lte", std::min(*horizon, *time));
    search.compare("update_time", "lte", *time - request.min_age_millis);
    if (!request.own_instance.empty()) search.equal("instance", request.own_instance);

    const Change change;
    std::vector<Action> actions;
    const auto visit = [&](const Json& hit) {
        const Json& document = member(hit, "_source");
        auto record = read_record(document, Bodies::none);
        const auto unknown = record ? record_rules::recover(*std::move(record), request, *time) : std::nullopt;
        if (unknown)
            actions.push_back(change.compare_and_set(unknown->trace_id, unchanged(document), seen_fields(*unknown)));
        return unknown.has_value();
    };
    if (auto searched = table_->index().search(std::move(search), request.limit, visit, deadline); !searched)
        return searched.error();

    std::vector<Record> moved;
    std::optional<Error> failure;
    for (const auto& written : table_->index().write(actions, deadline)) {
        if (!written) failure = written.error();
        if (!written || !change.applied(*written)) continue;
        if (auto record = read_record(written->document)) moved.push_back(*std::move(record));
    }
    if (failure && moved.empty()) return *failure;
    return moved;
}

Result<std::size_t> Session::clean(const CleanRequest& request, Deadline deadline) {
    const auto time = now(deadline);
    if (!time) return time.error();
    // Twice the limit, so that tombstones go faster than they come.
    const Search tombstones = Search().equal("deleted", "true").compare("expire_time", "lte", *time);
    if (auto swept = remove_matching(*table_, tombstones, request.limit * 2, deadline); !swept) return swept;
    return remove_matching(*table_, expired_records(*time), request.limit, deadline);
}

Result<std::vector<bool>> Session::purge_batch(std::span<const PurgeRequest> in, Deadline deadline) {
    std::vector<Removal> removals;
    removals.reserve(in.size());
    for (const auto& [trace_id, version] : in)
        removals.push_back({document_id(trace_id), version, JsonObject().number("version", version).null("deleted")});
    return table_->remove(removals, deadline);
}

Result<Backlog> Session::backlog(Deadline deadline) {
    const auto time = now(deadline);
    if (!time) return time.error();
    const Index& index = table_->index();
    const auto open = index.aggregate(record_search(Bodies::none, {RecordStatus::processing, RecordStatus::unknown}),
                                      open_groups, deadline);
    if (!open) return open.error();
    Backlog backlog;
    for (const Json& status : items_at(*open, "statuses", "buckets"))
        for (const Json& group : items_at(status, "operations", "buckets"))
            backlog.open.push_back(driver::open_rows(text_at(group, "key"), number_at(status, "key"),
                                                     number_at(group, "doc_count"), number_at(group, "oldest", "value"),
                                                     *time));

    Search oldest = expired_records(*time);
    oldest.order = {"expire_time"};
    const auto visit = [&](const Json& hit) {
        backlog.cleanup_lag_millis = *time - number_at(hit, "_source", "expire_time");
        return true;
    };
    if (auto searched = index.search(std::move(oldest), 1, visit, deadline); !searched) return searched.error();
    return backlog;
}

Result<RowPage> Session::page(std::string_view after, std::size_t limit, Deadline deadline) {
    auto scanned = table_->scan(after, limit, deadline);
    if (!scanned) return scanned.error();
    return RowPage{std::move(scanned->items), scanned->damaged, std::move(scanned->next)};
}

void Session::rewrite(std::span<const RewriteRequest> in, std::span<Result<bool>> out, Deadline deadline) {
    const Change change;
    const auto action = [&](const RewriteRequest& request) {
        JsonObject bodies;
        add_request_body(bodies, request.request_body);
        add_response(bodies, request.response);
        const Record& seen = *request.seen;
        return change.compare_and_set(seen.trace_id, seen_fields(seen).text("owner", base::to_hex(seen.owner.bytes)),
                                      std::move(bodies));
    };
    const auto results = table_->index().write(actions_for(in, action), deadline);
    for (std::size_t i = 0; i < in.size(); ++i)
        out[i] = results[i] ? Result<bool>(change.applied(*results[i])) : results[i].error();
}

}  // namespace nebis::elasticsearch
