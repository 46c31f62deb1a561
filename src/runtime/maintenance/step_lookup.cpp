// SPDX-License-Identifier: Apache-2.0
#include "runtime/maintenance/step_lookup.hpp"

#include "identify/trace_id.hpp"
#include "nebis/split.hpp"
#include "runtime/maintenance/record_actions.hpp"

#include <algorithm>
#include <set>

namespace nebis::runtime {
namespace {

/// The items of a loop have no index. They are looked for among this many records of their step, in each table.
constexpr std::size_t max_scanned_pages = 100, scanned_page_size = 1'000;
/// For the difference between the clocks of two stores.
constexpr StoreMillis scan_time_margin = 60'000;

/// A list has only the start of a record's details, and has not opened them.
Result<payload::StoredParent> parent_of_listed(const EngineContext& engine, const Shard& shard, Record& listed) {
    listed.response.reset();
    if (engine.sealing->open(listed))
        if (auto details = payload::read_details(listed); !details.parent.run.empty()) return std::move(details.parent);
    const auto whole = find_record(*shard.store, listed.trace_id);
    if (!whole) return whole.error();
    return *whole ? payload::read_details(**whole).parent : payload::StoredParent();
}

/// Returns false if items may be missing.
Result<bool> scan_for_items(const EngineContext& engine, const Shard& shard, RecordQuery query, const std::string& run,
                            std::set<std::string>& items) {
    if (!shard.admin || !shard.admin->supported()) return false;
    for (std::size_t pages = 0; pages < max_scanned_pages; ++pages) {
        auto page =
            shard.admin->run([&](AdminSession& session, Deadline deadline) { return session.list(query, deadline); });
        if (!page) return std::move(page).error();
        for (Record& record : *page) {
            query.after = {record.create_time, record.trace_id};
            auto parent = parent_of_listed(engine, shard, record);
            if (!parent) return parent.error().kind() == ErrorKind::corrupt ? Result(false) : parent.error();
            if (parent->run == run) items.insert(std::move(parent->item));
        }
        if (page->size() < query.limit) return true;
    }
    return false;
}

}  // namespace

Result<std::optional<Record>> find_step_record(const OperationState& step, const std::string& trace_id,
                                               const StoreDeadline& deadline) {
    const auto key = std::make_shared<const std::string>(trace_id);
    const auto find_in = [&](const Shard& shard) -> Result<std::optional<Record>> {
        auto found = run_job<FindOutcome>(*shard.store, std::make_shared<StoreJob>(FindRequest{*key}, deadline, key));
        if (!found) return std::move(found).error();
        if (found->record) found->record->now = found->now;
        return std::move(found->record);
    };
    // Only a write learns that a key has moved, so its new table is asked too.
    const Shard& known = step.shards.of(trace_id);
    const Shard& after_split = step.shards.all()[shard_hash(trace_id) % step.shards.all().size()];
    auto found = find_in(known);
    return found && !*found && &after_split != &known ? find_in(after_split) : found;
}

Result<void> complete_journal(const EngineContext& engine, const OperationState& request, const Record& record,
                              payload::StepJournal& journal) {
    const payload::StoredSteps stored = payload::read_details(record).steps;
    bool complete = true;
    for (const std::string& name : stored.names) {
        const auto step = engine.find_operation(*request.name + "." + name);
        const OperationState& tables = step ? *step : request;
        RecordQuery query{.operation = record.operation,
                          .from = record.create_time - scan_time_margin,
                          .to = std::max(record.lease_expire_time, record.update_time) + scan_time_margin,
                          .oldest_first = true,
                          .limit = scanned_page_size,
                          .details = true};
        query.operation.insert(config::without_service(query.operation).size(), "." + name);
        const auto single =
            find_step_record(tables, identify::make_step_trace_id(stored.run, name, {}), admin_deadline());
        if (!single) return single.error();
        std::set<std::string> items;
        if (*single) items.emplace();
        for (const Shard& shard : tables.shards.all()) {
            const auto scanned = scan_for_items(engine, shard, query, stored.run, items);
            if (!scanned) return scanned.error();
            complete = complete && *scanned;
        }
        for (const payload::JournalEntry& entry : journal.entries)
            if (entry.name == name) items.erase(entry.item);
        for (const std::string& item : items)
            journal.entries.push_back({name, item, StepKind::ordered, payload::JournalEntry::State::started});
    }
    journal.complete = complete;
    return {};
}

Result<std::optional<StoreMillis>> reserve_request(StoreClient& store, const Record& seen,
                                                   std::chrono::milliseconds time, const StoreDeadline& deadline) {
    const auto key = std::make_shared<const std::string>(seen.trace_id);
    const RenewRequest reserve{*key, seen.version, seen.owner, time.count(), true};
    const auto reserved = run_job<RenewOutcome>(store, std::make_shared<StoreJob>(reserve, deadline, key));
    if (!reserved) return reserved.error();
    if (reserved->kind != RenewOutcome::Kind::renewed) return std::optional<StoreMillis>();
    return std::optional<StoreMillis>(reserved->now + time.count());
}

}  // namespace nebis::runtime
