// SPDX-License-Identifier: Apache-2.0
// Compares the records of two tables page by page, and writes the differences.
#include "admin/copy/copy_job.hpp"
#include "identify/body/canonical.hpp"
#include "payload/record_details.hpp"
#include "payload/spill_files.hpp"
#include "protocol/record_rules.hpp"
#include "runtime/reporting/canary.hpp"
#include "runtime/reporting/record_notes.hpp"
#include "telemetry/log.hpp"

#include <algorithm>
#include <cstdlib>
#include <tuple>

namespace nebis::admin {
namespace {

constexpr std::size_t max_named_failures = 10;
constexpr StoreMillis tolerated_clock_difference = 60'000;

bool retention_has_ended(const Record& record) { return is_final(record.status) && record.expire_time <= record.now; }

bool answers_retries(const Record& record) {
    return is_final(record.status) && record.status != RecordStatus::fail && !retention_has_ended(record);
}

auto stored_columns(const Record& r) {
    return std::tie(r.operation, r.status, r.version, r.owner, r.attempts, r.request_hash, r.lease_expire_time,
                    r.expire_time, r.create_time, r.update_time, r.instance, r.request_body, r.response, r.outcome_ref);
}

/// Grows with each change of a key's record. The status precedes the time, because a clock can step back.
auto stage_of(const Record& r) {
    return std::tuple(r.version, is_final(r.status), r.status == RecordStatus::unknown, r.update_time);
}

/// True if overwriting or deleting the target's record could lose an outcome. `source` may be null.
bool is_extra(const Record& target, const Record* source) {
    if (retention_has_ended(target) || target.operation == runtime::canary_operation) return false;
    if (target.status == RecordStatus::fail && (!source || answers_retries(*source))) return false;
    if (!source) return true;
    return stage_of(target) > stage_of(*source) || (target.version != source->version && answers_retries(target));
}

/// The rows that the other store has for the keys of one page.
struct Counterparts {
    static Result<Counterparts> read(runtime::AdminClient& store, RecordArea area, const std::vector<Record>& page) {
        std::set<std::string> unique;
        for (const Record& record : page) unique.insert(record.trace_id);
        auto rows = transfer(store, &TransferSession::get_records, area, std::vector(unique.begin(), unique.end()));
        if (!rows) return std::move(rows).error();
        std::ranges::sort(*rows, {}, &Record::trace_id);
        return Counterparts{area, *std::move(rows)};
    }

    const Record* of(const Record& record) const {
        auto row = std::ranges::lower_bound(rows, record.trace_id, {}, &Record::trace_id);
        for (; row != rows.end() && row->trace_id == record.trace_id; ++row)
            if (area == RecordArea::table || row->version == record.version) return &*row;
        return nullptr;
    }

    RecordArea area;
    std::vector<Record> rows;
};

/// One scan of a source table.
class CopyPass {
public:
    CopyPass(CopyJob& job, TablePair& table, RecordArea area, bool writes)
        : part{table.label() + (area == RecordArea::archive ? "_archive" : "")},
          job_(job),
          table_(table),
          area_(area),
          writes_(writes) {}

    Result<void> run() {
        const auto floor = transfer(*table_.to, &TransferSession::version_floor);
        if (!floor) return floor.error();
        floor_ = *floor;
        for (const TablePair& table : job_.tables)
            if (auto listed = add_open_requests(*table.from); !listed) return listed;
        auto scanned = scan_records(*table_.from, area_, [&](ScanPage<Record>& page) { return compare(page); });
        if (!scanned || !writes_) return scanned;
        const auto deleted = transfer(*table_.from, &TransferSession::version_floor);
        return deleted ? raise_floor(*deleted) : deleted.error();
    }

    /// Adds what this pass has noticed to the result.
    void report() const {
        const auto note = [&](std::vector<std::string>& list, std::size_t count, const char* what, const char* remedy) {
            if (count > 0) list.push_back(part.name + ": " + what + ": " + std::to_string(count) + "; " + remedy);
        };
        auto &problems = job_.result.problems, &warnings = job_.result.warnings;
        note(problems, running_, "requests in progress", "stop all instances, let their leases end, and copy again");
        note(problems, damaged_, "damaged records that cannot be copied", "repair or delete them in the source");
        note(problems, held_, "unknown outcomes that the new store would run again", "settle them, and copy again");
        note(warnings, unopened_, "records that the new configuration cannot decrypt",
             "give it the same `seal` settings, or their retries get an error");
        if (job_.target.spill.folder.empty() || job_.target.spill.folder != job_.source.spill.folder)
            note(warnings, spilled_, "responses in files", "the new `spill.folder` needs the files of the old one");
        if (clocks_differ_)
            warnings.push_back(part.name + ": the stores' clocks differ by over a minute, which shifts every expiry");
    }

    CopiedPart part;

private:
    Result<void> compare(ScanPage<Record>& page) {
        damaged_ += page.damaged;
        const auto stored = Counterparts::read(*table_.to, area_, page.items);
        if (!stored) return stored.error();
        std::vector<Record> missing;
        for (Record& record : page.items) {
            const Record* const old = stored->of(record);
            highest_ = std::max({highest_, record.version, old && !is_extra(*old, &record) ? old->version : 0});
            if (!is_needed(record, old) || !prepare(record)) continue;
            ++part.total;
            if (old && std::abs(old->now - record.now) > tolerated_clock_difference) clocks_differ_ = true;
            if (old && stored_columns(*old) == stored_columns(record)) continue;
            const bool extra = old && is_extra(*old, &record);
            if (extra && job_.options.keep_extra) continue;
            ++part.differing;
            if (!writes_ || extra) continue;
            if (!old)
                missing.push_back(std::move(record));
            else if (auto replaced = replace(*old, record); !replaced)
                return replaced;
        }
        job_.advance("records of " + part.name + (writes_ ? " copied" : " verified"), page.items.size());
        if (missing.empty()) return {};
        if (auto indexed = index(missing); !indexed) return indexed;
        return insert(missing);
    }

    Result<void> add_open_requests(runtime::AdminClient& table) {
        RecordQuery query{.statuses = {RecordStatus::processing, RecordStatus::unknown}, .limit = 1'000};
        for (;;) {
            const auto page =
                table.run([&](AdminSession& session, Deadline deadline) { return session.list(query, deadline); },
                          transfer_deadline());
            if (!page) return page.error();
            for (const Record& record : *page)
                if (identify::has_steps_flag(record.request_hash.scheme)) open_requests_.insert(record.trace_id);
            if (page->size() < query.limit) return {};
            query.after = {page->back().create_time, page->back().trace_id};
        }
    }

    bool is_step_of_open_request(const Record& record) const {
        if (open_requests_.empty()) return false;
        Record opened = record;
        return job_.target_sealer.open(opened) &&
               open_requests_.contains(payload::read_details(opened).parent.trace_id);
    }

    /// An expired record is copied only for the archive, for an open request, or to replace an earlier state of itself.
    bool is_needed(const Record& record, const Record* old) const {
        if (record.operation == runtime::canary_operation) return false;
        if (!retention_has_ended(record) || table_.to_traits.archive) return true;
        return (old && !retention_has_ended(*old)) || is_step_of_open_request(record);
    }

    /// Counts what the operator must know, and gives the record the target's hold mark. False if it has none.
    bool prepare(Record& record) {
        table_.operations.insert(record.operation);
        if (record.status == RecordStatus::processing && record.lease_expire_time > record.now) ++running_;
        if (Record opened = record; !job_.target_sealer.open(opened))
            ++unopened_;
        else if (area_ == RecordArea::table && opened.response && payload::is_spilled(*opened.response))
            ++spilled_;
        if (is_final(record.status) || record.outcome_ref.empty() ||
            !protocol::forbids_take_over(record.outcome_ref, table_.from->store().hold_mark()))
            return true;
        const std::string_view hold_mark = table_.to->store().hold_mark();
        if (record.outcome_ref != protocol::completion_mark) record.outcome_ref = hold_mark;
        if (hold_mark.empty()) ++held_;
        return !hold_mark.empty();
    }

    Result<void> raise_floor(std::uint64_t deleted) const {
        const std::uint64_t floor = std::max(deleted, highest_);
        return floor > floor_ ? transfer(*table_.to, &TransferSession::raise_version_floor, floor) : Result<void>();
    }

    /// The entries are written before their records, so that an interruption leaves no record without one.
    Result<void> index(std::span<const Record> records) const {
        if (!job_.search_index) return {};
        std::vector<SearchEntry> entries;
        for (Record record : records) {
            (void)job_.target_sealer.open(record);  // otherwise it is found only by what its trace id shows
            const std::int64_t left =
                is_final(record.status) ? record.expire_time - record.now : runtime::cause_retention.count();
            runtime::append_entries(entries, runtime::view_of(std::move(record)), left, job_.target_sealer.on());
        }
        return job_.search_index->run(
            [&](AdminSession& session, Deadline deadline) {
                return runtime::add_all_entries(session, entries, deadline);
            },
            transfer_deadline());
    }

    /// A record that the target refuses, for example for its size, does not stop the others.
    Result<void> refused(const Record& record, const Error& error) {
        if (error.kind() != ErrorKind::rejected_input) return error;
        if (++failures_ <= max_named_failures)
            job_.result.problems.push_back("record " + telemetry::key_hash(record.trace_id) + ": " + error.text());
        return {};
    }

    Result<void> insert(std::span<const Record> records) {
        auto inserted = transfer(*table_.to, &TransferSession::insert_records, area_, records);
        if (inserted) part.written += records.size();
        if (inserted || inserted.error().kind() != ErrorKind::rejected_input) return inserted;
        if (records.size() == 1) return refused(records.front(), inserted.error());
        const std::size_t half = records.size() / 2;
        if (auto first = insert(records.first(half)); !first) return first;
        return insert(records.subspan(half));
    }

    Result<void> replace(const Record& old, const Record& record) {
        if (area_ == RecordArea::archive) {
            const auto removed = transfer(*table_.to, &TransferSession::remove_records, area_, std::span(&old, 1));
            return removed ? insert({&record, 1}) : removed.error();
        }
        if (old.version != record.version)
            if (auto indexed = index({&record, 1}); !indexed) return indexed;
        const auto replaced = transfer(*table_.to, &TransferSession::replace_record, old, record);
        if (!replaced) return refused(record, replaced.error());
        if (*replaced) ++part.written;
        return {};
    }

    CopyJob& job_;
    TablePair& table_;
    const RecordArea area_;
    const bool writes_;
    std::set<std::string> open_requests_;  ///< the trace ids of those with steps
    std::uint64_t floor_ = 0, highest_ = 0;
    std::size_t running_ = 0, damaged_ = 0, held_ = 0, unopened_ = 0, spilled_ = 0, failures_ = 0;
    bool clocks_differ_ = false;
};

}  // namespace

Result<std::size_t> find_extra_records(const CopyJob& job, const TablePair& table, std::size_t to_delete) {
    std::size_t count = 0;
    auto scanned = scan_records(*table.to, RecordArea::table, [&](ScanPage<Record>& page) -> Result<void> {
        const auto source = Counterparts::read(*table.from, RecordArea::table, page.items);
        if (!source) return source.error();
        std::vector<Record> deleting;
        for (Record& record : page.items)
            if (is_extra(record, source->of(record)) && ++count <= to_delete) deleting.push_back(std::move(record));
        job.advance("records of the new " + table.label() + " checked", page.items.size());
        const auto removed = transfer(*table.to, &TransferSession::remove_records, RecordArea::table, deleting);
        return removed ? Result<void>() : removed.error();
    });
    if (!scanned) return std::move(scanned).error();
    return count;
}

Result<void> copy_records(CopyJob& job, TablePair& table, RecordArea area) {
    CopyPass first(job, table, area, job.writes()), second(job, table, area, false);
    if (auto done = first.run(); !done) return done;
    const bool changed = job.writes() && first.part.differing > 0;
    if (changed)
        if (auto done = second.run(); !done) return done;
    CopyPass& last = changed ? second : first;
    last.part.written = first.part.written;
    if (area == RecordArea::table) last.part.extra = table.extra;
    last.report();
    job.add(last.part);
    return {};
}

}  // namespace nebis::admin
