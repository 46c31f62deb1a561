// SPDX-License-Identifier: Apache-2.0
// Pairs the tables of two configurations, and runs the steps of a copy.
#include "admin/configured_tables.hpp"
#include "admin/copy/copy_job.hpp"
#include "base/json_writer.hpp"
#include "runtime/engine/fleet_checks.hpp"

#include <algorithm>

namespace nebis {
namespace admin {
namespace {

Error cannot_copy(std::string message, std::string hint) {
    return {ErrorKind::misconfigured, std::move(message), {}, std::move(hint)};
}

Error same_store() {
    return cannot_copy("both configurations name the same store",
                       "change the data source in the new one; NEBIS__ variables apply to both");
}

Error in_new_store(const Error& error) {
    return Error(error.kind(), "the new store: " + error.message(), error.detail(), error.hint())
        .with_code(error.code());
}

/// Records in another table would not be found after the move.
Result<void> check_table_names(const CopyJob& job) {
    const std::string hint = "keep `datasource-name`, `table-name` and `shards`, and change only `datasources`";
    const auto &source = job.source.defaults, &target = job.target.defaults;
    if (source.data_source != target.data_source || source.table != target.table ||
        config::record_tables_of(source) != config::record_tables_of(target))
        return cannot_copy("the configurations have different default tables", hint);
    for (const auto& operation : job.fleet.operations) {
        const std::string_view name = config::without_service(operation.first);
        const auto before = config::resolve_written(job.source, name),
                   after = config::resolve_written(job.target, name);
        if (!before || !after || config::record_tables_of(*before) == config::record_tables_of(*after)) continue;
        if (runtime::OperationNote::of(job.target, *after).info.tables != operation.second.info.tables)
            return cannot_copy("the configurations give operation '" + operation.first + "' different tables", hint);
    }
    return {};
}

/// The driver and the settings that it gets.
auto store_settings(const config::Settings& settings, const std::string& name) {
    const config::DataSource& source = settings.data_sources.at(name);
    auto values = source.values;
    values.erase("create-schema");
    values.try_emplace("key-prefix", settings.key_prefix);
    return std::pair(source.driver, std::move(values));
}

Result<std::shared_ptr<Store>> open_new_table(const CopyJob& job, const config::TableName& name,
                                              const Drivers& drivers) {
    runtime::ConfiguredTables configured{job.target, {name.table}};
    config::DataSource& source = configured.settings.data_sources.at(name.data_source);
    source.values.erase("create-schema");
    const auto stores = runtime::stores_of(configured, drivers, name.data_source);
    if (!stores) return stores.error();
    const std::shared_ptr<Store>& store = stores->begin()->second;
    auto ready = source.create_schema && job.writes() ? store->create_schema(transfer_deadline()) : Result<void>();
    if (ready) ready = store->verify(transfer_deadline());
    if (!ready) return std::move(ready).error();
    return store;
}

/// Two spellings of one address give the same table id, but so does a restored backup. A note tells them apart.
Result<void> check_distinct(const TablePair& table) {
    if (auto assigned = assign_table_id(table); !assigned) return in_new_store(assigned.error());
    const auto before = runtime::stored_table_id(*table.from, table.name.table),
               after = runtime::stored_table_id(*table.to, table.name.table);
    if (!before || !after) return (before ? after : before).error();
    if (*before != *after) return {};
    const Note probe{"copy-probe", runtime::new_audit_entry({}, {}, {}, {}).id, "{}", 60'000};
    if (auto put = runtime::NoteStore(table.to, {}).put({probe}); !put) return put;
    const auto seen = runtime::NoteStore(table.from, {}).text(probe.topic, probe.name);
    if (!seen) return seen.error();
    return seen->empty() ? Result<void>() : same_store();
}

Result<void> pair_tables(CopyJob& job, const Drivers& drivers) {
    for (const Table& table : job.fleet.tables) {
        const std::string& data_source = table.name.data_source;
        if (!job.source.data_sources.contains(data_source) || !job.target.data_sources.contains(data_source))
            return cannot_copy("the data source '" + data_source + "' is not in both configurations",
                               "give the new store the name of the old one");
        if (store_settings(job.source, data_source) == store_settings(job.target, data_source)) continue;
        auto store = open_new_table(job, table.name, drivers);
        if (!store) return in_new_store(store.error());
        const auto to = std::make_shared<runtime::AdminClient>(*std::move(store));
        const auto before = transfer_traits(*table.shard.admin), after = transfer_traits(*to);
        if (!before || !after) return (before ? after : before).error();
        job.tables.push_back({table.name, table.shard.admin, to, *before, *after});
        if (job.writes())
            if (auto distinct = check_distinct(job.tables.back()); !distinct) return distinct;
    }
    if (job.tables.empty()) return same_store();
    for (const auto& [name, error] : job.fleet.failed)
        (is_missing_table(error) ? job.result.warnings : job.result.problems)
            .push_back("an instance has used " + name.data_source + "/" + name.table +
                       ", which cannot be read: " + error.text());
    if (const TablePair& first = job.tables.front(); first.name == job.fleet.tables.front().name) {
        job.notes = &first;
        if (job.target.reporting.search) job.search_index = first.to.get();
    }
    return {};
}

/// Returns false if the operator has not said what to do with the extra records.
Result<bool> check_extra_records(CopyJob& job) {
    std::size_t extra = 0;
    for (TablePair& table : job.tables) {
        const auto count = find_extra_records(job, table, 0);
        if (!count) return count.error();
        table.extra = *count;
        extra += *count;
    }
    if (job.options.keep_extra || extra <= (job.writes() ? job.options.delete_extra : 0)) return true;
    const std::string count = std::to_string(extra);
    job.result.problems.push_back("records in the new store that the old one lacks or would overwrite: " + count +
                                  "; if the new store has served requests, pass --keep-extra; if they were purged from "
                                  "the old one, pass --delete-extra " +
                                  count);
    return false;
}

Result<void> copy_all_parts(CopyJob& job) {
    for (TablePair& table : job.tables) {
        if (job.writes() && table.extra > 0 && !job.options.keep_extra)
            if (const auto deleted = find_extra_records(job, table, table.extra); !deleted) return deleted.error();
        if (auto copied = copy_records(job, table, RecordArea::table); !copied) return copied;
        if (!table.from_traits.archive) continue;
        if (!table.to_traits.archive)
            job.result.warnings.push_back(table.label() +
                                          ": its archive is not copied, because the new store has none");
        else if (auto copied = copy_records(job, table, RecordArea::archive); !copied)
            return copied;
    }
    if (auto copied = copy_key_rules(job); !copied) return copied;
    if (!job.fleet.has_notes) {
        job.result.warnings.emplace_back(
            "the old store's admin tables are missing or unreadable, so only the tables in the configuration are "
            "copied, without notes and audit log");
        return {};
    }
    if (auto copied = copy_notes(job); !copied || !job.notes) return copied;
    return copy_audit_log(job);
}

Result<void> copy_with_audit_entry(CopyJob& job, const runtime::NoteStore& log) {
    AuditEntry entry = runtime::new_audit_entry("copy", job.options.actor, job.options.source,
                                                "copy from " + std::string(job.tables.front().from->store().name()));
    if (auto started = log.put_audit(entry); !started) return in_new_store(started.error());
    auto copied = copy_all_parts(job);
    std::size_t written = 0, extra = 0;
    for (const CopiedPart& part : job.result.parts) written += part.written;
    for (const TablePair& table : job.tables) extra += table.extra;
    entry.result = copied ? "done" : "failed";
    entry.detail = "written: " + std::to_string(written) + ", extra records " +
                   (job.options.keep_extra ? "kept: " : "deleted: ") + std::to_string(extra) +
                   (copied && job.result.verified() ? ", verified" : ", not verified");
    const auto ended = log.put_audit(entry);  // it is durable, and so flushes the notes
    return copied ? ended : copied;
}

}  // namespace

void CopyJob::add(CopiedPart part) {
    if (part.differing > 0)
        result.problems.push_back(part.name + ": missing or different in the new store: " +
                                  std::to_string(part.differing) + "; stop all instances, and copy again");
    result.parts.push_back(std::move(part));
}

}  // namespace admin

Result<CopyResult> copy_store(const Admin& from, const Configuration& to, const CopyOptions& options) {
    const runtime::Core& core = from.state().core;
    const config::Settings& target = to.settings();
    const auto fleet = from.state().fleet();
    if (!fleet) return fleet.error();
    auto ring = payload::KeyRing::make(config::seal_keys(target.seal), target.seal.current);
    if (!ring) return std::move(ring).error();
    admin::CopyJob job{options, core.context()->settings, target, *fleet, {*std::move(ring), target.seal.required}};
    auto done = admin::check_table_names(job);
    if (done) done = admin::pair_tables(job, core.drivers());
    if (!done) return std::move(done).error();
    const auto decided = admin::check_extra_records(job);
    if (!decided) return decided.error();
    if (!job.writes())
        done = admin::copy_all_parts(job);
    else if (*decided)
        done = admin::copy_with_audit_entry(
            job, job.notes ? runtime::NoteStore(job.notes->to, target.defaults.table) : core.notes());
    if (!done) return std::move(done).error();
    return std::move(job.result);
}

std::string to_json(const CopyResult& result) {
    const auto part_json = [](const CopiedPart& part) {
        return base::JsonObject()
            .text("name", part.name)
            .number("total", part.total)
            .number("written", part.written)
            .number("differing", part.differing)
            .number("extra", part.extra)
            .str();
    };
    return base::JsonObject()
        .flag("verified", result.verified())
        .array("parts", result.parts, part_json)
        .array("problems", result.problems, base::json_string)
        .array("warnings", result.warnings, base::json_string)
        .str();
}

}  // namespace nebis
