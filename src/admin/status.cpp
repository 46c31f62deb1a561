// SPDX-License-Identifier: Apache-2.0
#include "admin/listing.hpp"
#include "payload/standing_entry.hpp"
#include "runtime/maintenance/ended_leases.hpp"
#include "runtime/maintenance/held_keys.hpp"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

namespace nebis {
namespace admin {
namespace {

Result<Backlog> count_open(runtime::StoreClient& store) {
    auto counted = std::make_shared<Result<Backlog>>(Backlog{});
    auto lost = store.with_session(runtime::admin_deadline(), [counted](StoreSession& session, Deadline deadline) {
        if (auto* const census = dynamic_cast<BacklogCensus*>(&session)) *counted = census->backlog(deadline);
        return counted->has_value() || !runtime::is_outage(counted->error());
    });
    if (lost) return *std::move(lost);
    return *counted;
}

void add_open(std::vector<Backlog::Open>& all, const Backlog::Open& more) {
    const auto same = std::ranges::find_if(
        all, [&](const Backlog::Open& open) { return open.operation == more.operation && open.status == more.status; });
    if (same == all.end()) return all.push_back(more);
    same->records += more.records;
    same->oldest_millis = std::max(same->oldest_millis, more.oldest_millis);
}

void count_as_unfinished(FleetStatus& status, Backlog::Open ended) {
    for (Backlog::Open& open : status.open)
        if (open.operation == ended.operation) open.records -= std::min(open.records, ended.records);
    std::erase_if(status.open, [](const Backlog::Open& open) { return open.records == 0; });
    ended.status = RecordStatus::unknown;
    add_open(status.unfinished, ended);
}

template <class Probe>
auto timed(FleetStatus::Backend& backend, Probe probe) {
    const auto start = std::chrono::steady_clock::now();
    auto result = probe();
    backend.latency = std::chrono::ceil<std::chrono::microseconds>(std::chrono::steady_clock::now() - start);
    if (!result && result.error().kind() != ErrorKind::unsupported) backend.error = result.error().text();
    return result;
}

runtime::UnknownTerms unknown_terms(const Fleet& fleet, std::string_view operation) {
    const auto known = fleet.operations.find(operation);
    if (known == fleet.operations.end()) return {};
    return {known->second.info.on_unknown == "retry", known->second.unknown_retention};
}

FleetStatus::Backend probe_table(const Fleet& fleet, const Table& table, FleetStatus& status) {
    const bool is_default = &table == &fleet.tables.front();
    FleetStatus::Backend backend;
    backend.name = table.name.data_source + "/" + table.name.table;
    backend.driver = table.shard.store->store()->name();
    const auto backlog = timed(backend, [&] { return count_open(*table.shard.store); });
    if (!backend.error.empty()) return backend;
    const std::vector<Backlog::Open> open = backlog ? backlog->open : std::vector<Backlog::Open>();
    for (const Backlog::Open& more : open) {
        if (payload::is_standing_entry(more.operation)) {
            add_open(status.standing, {payload::request_operation(more.operation), RecordStatus::unknown, more.records,
                                       more.oldest_millis});
            continue;
        }
        const bool unfinished = more.status == RecordStatus::unknown && fleet.has_steps(more.operation);
        add_open(unfinished ? status.unfinished : status.open, more);
        if (more.status == RecordStatus::unknown && !unfinished)
            add_open(status.held,
                     runtime::count_held_keys(*table.shard.admin, more, unknown_terms(fleet, more.operation)));
    }
    if (std::ranges::count(open, RecordStatus::processing, &Backlog::Open::status) > 0) {
        const auto ended = table.shard.admin->run(runtime::count_ended_leases);
        if (!ended && ended.error().kind() != ErrorKind::unsupported) backend.error = ended.error().text();
        for (const Backlog::Open& more : ended ? *ended : std::vector<Backlog::Open>()) {
            if (fleet.has_steps(more.operation))
                count_as_unfinished(status, more);
            else if (!fleet.is_atomic(more.operation))
                add_open(status.abandoned, more);
        }
    }
    const auto schema =
        table.shard.admin->run([](AdminSession& session, Deadline deadline) { return session.schema(deadline); });
    backend.needs_migration = schema && (!schema->list_index || (is_default && !schema->tables));
    return backend;
}

/// Returns how many of each operation's unknown steps belong to a request that is counted already.
std::map<std::string, std::size_t> repeated_problems(Admin::State& state, const Fleet& fleet) {
    std::map<std::string, std::size_t> repeated;
    const RecordFilter open{
        .statuses = {RecordStatus::processing, RecordStatus::unknown}, .oldest_first = true, .limit = 1'000};
    const auto page = list_page(state, fleet, open, Statuses::skipped);
    if (!page) return repeated;
    std::set<std::string> requests;
    for (const RecordView& view : page->records)
        if (view.is_unfinished()) requests.insert(view.id);
    for (const RecordView& view : page->records)
        if (view.parent && view.awaits_outcome && !requests.insert(view.parent->record_id).second)
            ++repeated[view.parent->operation];
    return repeated;
}

void count_problems(Admin::State& state, const Fleet& fleet, FleetStatus& status) {
    bool has_step = false;
    for (const auto* list : {&status.open, &status.abandoned, &status.unfinished, &status.standing}) {
        for (const Backlog::Open& open : *list) {
            if (list == &status.open && open.status != RecordStatus::unknown) continue;
            const std::string request = fleet.request_of(open.operation);
            has_step = has_step || !request.empty();
            add_open(status.problems, {request.empty() ? open.operation : request, RecordStatus::unknown, open.records,
                                       open.oldest_millis});
        }
    }
    if (!has_step) return;
    auto repeated = repeated_problems(state, fleet);
    for (Backlog::Open& open : status.problems) open.records -= std::min(open.records - 1, repeated[open.operation]);
}

}  // namespace
}  // namespace admin

FleetStatus Admin::status() const {
    FleetStatus status;
    status.now = runtime::wall_clock();
    const auto fleet = state_->survey();
    if (!fleet) {
        status.backends.push_back({"engine", {}, false, fleet.error().text()});
        return status;
    }
    for (const admin::Table& table : fleet->tables)
        status.backends.push_back(admin::probe_table(*fleet, table, status));
    admin::count_problems(*state_, *fleet, status);
    for (const auto& [name, error] : fleet->failed)
        status.backends.push_back({name.data_source + "/" + name.table, {}, false, error.text()});

    std::vector<std::string> locks{{}};
    for (const auto& [name, service] : state_->core.context()->settings.locks) locks.push_back(name);
    for (const std::string& name : locks) {
        const auto gate = state_->core.registry().open_gate(name);
        if (gate && (!*gate || (*gate)->direct())) continue;
        FleetStatus::Backend& backend = status.backends.emplace_back();
        backend.name = name.empty() ? "lock" : "lock:" + name;
        backend.is_lock = true;
        if (gate) backend.driver = (*gate)->gate()->name();
        // No record has this trace id, so the eviction changes nothing.
        (void)admin::timed(backend, [&] {
            return gate ? (*gate)->evict("#probe", nullptr, 1'000, runtime::admin_deadline()) : gate.error();
        });
    }
    return status;
}

}  // namespace nebis
