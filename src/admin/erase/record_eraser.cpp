// SPDX-License-Identifier: Apache-2.0
#include "admin/erase/record_eraser.hpp"

#include "admin/step_records.hpp"
#include "identify/trace_id.hpp"
#include "payload/spill_files.hpp"
#include "runtime/engine/fleet_checks.hpp"
#include "runtime/reporting/record_notes.hpp"
#include "telemetry/log.hpp"

#include <algorithm>

namespace nebis::admin {

Result<void> RecordEraser::run() {
    for (const Table& table : fleet_.tables) {
        const auto traits = transfer_traits(*table.shard.admin);
        if (!traits) return traits.error();
        // The archive comes second, so that a row which clean-up archives meanwhile is not missed.
        for (const RecordArea area : {RecordArea::table, RecordArea::archive}) {
            if (area == RecordArea::archive && !traits->archive) continue;
            auto done = scan_records(*table.shard.admin, area, [&](ScanPage<Record>& page) {
                if (request_.progress) request_.progress("records read", page.items.size());
                unreadable_ += page.damaged;
                std::vector<Match> matches;
                for (Record& record : page.items)
                    if (auto one = match(std::move(record))) matches.push_back(*std::move(one));
                return erase_page(table, area, matches);
            });
            if (!done) return done;
        }
    }
    for (const std::string& id : open_) erased_.erase(id);  // an archived record of a key that is open again
    report();
    return {};
}

bool RecordEraser::erases_entry(const std::string& trace_id) const {
    Record record;
    record.trace_id = trace_id;
    const RecordView view = runtime::view_of(std::move(record));
    return erased(view.id) ||
           (view.caller == request_.caller && view.tenant == request_.tenant && !open_.contains(view.id));
}

std::optional<RecordEraser::Match> RecordEraser::match(Record stored) {
    Record copy = stored;
    const bool opened = core_.context()->sealing->open(copy).has_value();
    RecordView view = runtime::view_of(std::move(copy));
    unused_causes_.erase(view.id);
    const auto& response = view.record.response;
    if (!view.readable) {
        const bool has_data = !view.record.request_body.empty() || !view.fields.empty() || !view.path.empty() ||
                              (response && !response->body.empty());
        if (has_data) ++(opened ? anonymous_ : unreadable_);
        return std::nullopt;
    }
    if (view.caller != request_.caller) return std::nullopt;
    if (view.tenant != request_.tenant)
        ++other_tenants_;
    else if (const auto needed = is_needed_by_request(fleet_, view); !is_final(stored.status) || !needed || *needed)
        open_.insert(view.id);
    else if (!opened)  // its response may name a file
        ++unreadable_;
    else {
        erased_.insert(view.id);
        return Match{std::move(stored), std::move(view.record.response)};
    }
    return std::nullopt;
}

// A record goes after its file and its cached response, so that a second run finds what an interrupted one has left.
Result<void> RecordEraser::erase_page(const Table& table, RecordArea area, const std::vector<Match>& matches) {
    const bool live = area == RecordArea::table, cached = live && !request_.dry_run;
    if (cached)
        if (auto evicted = evict(table, matches); !evicted) return evicted;
    std::vector<Record> deleting;
    for (const Match& one : matches) {
        const Record& record = one.stored;
        if (one.response && payload::is_spilled(*one.response)) {
            const runtime::EngineContext& context = *core_.context();
            if (request_.dry_run ? context.settings.spill.folder.empty() : !context.answer_files.drop(*one.response)) {
                ++files_left_;
                continue;
            }
            if (live) ++result_.files;  // an archived record's file has normally expired
        }
        if (!live || !request_.keep_keys || record.status == RecordStatus::fail || record.expire_time <= record.now)
            deleting.push_back(record);
        else if (auto kept = keep_key(table, one); !kept)
            return kept;
    }
    const auto removed = request_.dry_run
                             ? deleting.size()
                             : transfer(*table.shard.admin, &TransferSession::remove_records, area, deleting);
    if (!removed) return removed.error();
    (live ? result_.deleted : result_.archived) += *removed;
    changed_ += deleting.size() - *removed;
    return cached ? evict(table, matches) : Result<void>();  // a retry may have cached a response again
}

Result<void> RecordEraser::keep_key(const Table& table, const Match& match) {
    Result<Record> bare = match.stored;
    bare->request_body.clear();
    bare->update_time = std::max(bare->now, bare->update_time + 1);
    if (match.response) bare->response = Response{match.response->status, {}, {}, true};
    if (const payload::Sealer& sealer = *core_.context()->sealing; sealer.on()) bare = sealer.resealed(*bare);
    if (!bare) return bare.error();
    const auto replaced = request_.dry_run
                              ? Result(true)
                              : transfer(*table.shard.admin, &TransferSession::replace_record, match.stored, *bare);
    if (!replaced) return replaced.error();
    ++(*replaced ? result_.keys_kept : changed_);
    if (*replaced) result_.kept_until = std::max(result_.kept_until, match.stored.expire_time);
    return {};
}

Result<std::string> RecordEraser::lock_table_id(const Table& table, const runtime::OperationNote& operation) {
    const auto label = [](const Table& one) { return one.name.data_source + "/" + one.name.table; };
    const Table* first = &table;
    if (const auto& tables = operation.info.tables; std::ranges::count(tables, label(table)) > 0)
        if (const auto found = std::ranges::find(fleet_.tables, tables.front(), label); found != fleet_.tables.end())
            first = &*found;
    if (const auto known = table_ids_.find(first); known != table_ids_.end()) return known->second;
    auto id = runtime::stored_table_id(*first->shard.admin, first->name.table);
    if (id) table_ids_[first] = *id;
    return id;
}

Result<void> RecordEraser::evict(const Table& table, const std::vector<Match>& matches) {
    const config::Settings& settings = core_.context()->settings;
    for (const Match& one : matches) {
        const std::string& trace_id = one.stored.trace_id;
        const auto known = fleet_.operations.find(one.stored.operation);
        const auto operation =
            known != fleet_.operations.end() ? known->second : runtime::OperationNote::of(settings, settings.defaults);
        cached_for_ = std::max(cached_for_, operation.local_cache);
        const auto gate = core_.registry().open_gate(operation.lock);
        if (!gate) return gate.error();
        if (!*gate) continue;
        const auto id = lock_table_id(table, operation);
        if (!id) return id.error();
        const std::string name = identify::make_lock_name(*id, trace_id);
        if (auto evicted = (*gate)->evict(name, nullptr, operation.info.lease.lease.count(), runtime::admin_deadline());
            !evicted)
            return evicted;
    }
    return {};
}

void RecordEraser::report() const {
    const auto note = [](std::vector<std::string>& list, std::size_t count, const std::string& what,
                         const char* remedy) {
        if (count > 0) list.push_back(what + ": " + std::to_string(count) + "; " + remedy);
    };
    auto &problems = result_.problems, &warnings = result_.warnings;
    note(problems, open_.size(), "records that stay because they are in progress or unknown",
         "find them with `nebis records list --caller`, settle them, and erase again");
    note(problems, changed_, "records that changed meanwhile", "erase again");
    note(problems, files_left_, "records that stay because their response file cannot be deleted",
         "set `spill.folder`, and run this as a user who may write there");
    note(problems, unreadable_, "records that are damaged or cannot be decrypted",
         "use the service's `seal` settings, or purge them");
    note(warnings, other_tenants_, "records of this caller's name under another tenant",
         "to erase them, pass that --tenant");
    note(warnings, anonymous_, "records that have only a digest of their caller", "they stay until they expire");
    for (const auto& [name, error] : fleet_.failed)
        (is_missing_table(error) ? warnings : problems)
            .push_back("an instance has used " + name.data_source + "/" + name.table +
                       ", which cannot be read: " + error.text());
}

}  // namespace nebis::admin
