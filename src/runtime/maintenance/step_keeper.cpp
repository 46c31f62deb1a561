// SPDX-License-Identifier: Apache-2.0
#include "runtime/maintenance/step_keeper.hpp"

#include "identify/body/canonical.hpp"
#include "identify/trace_id.hpp"
#include "payload/record_details.hpp"
#include "payload/step_journal.hpp"
#include "runtime/maintenance/stored_records.hpp"

#include <algorithm>
#include <set>
#include <utility>

namespace nebis::runtime {
namespace {

constexpr std::size_t open_requests_per_page = 500, steps_per_read = 32;
constexpr std::chrono::milliseconds max_keeper_interval = std::chrono::hours(1);
constexpr std::chrono::milliseconds keeper_outage_pause = std::chrono::seconds(5);
/// Another service may share the table, with a retention that this engine does not know.
constexpr std::chrono::milliseconds max_pass_age = std::chrono::minutes(1);

std::vector<std::string> step_ids_of(const Record& request) {
    const payload::StoredSteps steps = payload::read_details(request).steps;
    const payload::StepJournal journal = payload::read_journal(request);
    std::set<std::string> ids;
    for (const payload::JournalEntry& entry : journal.entries)
        ids.insert(identify::make_step_trace_id(steps.run, entry.name, entry.item));
    if (!journal.complete)
        for (const std::string& name : steps.names) ids.insert(identify::make_step_trace_id(steps.run, name, {}));
    return {ids.begin(), ids.end()};
}

}  // namespace

void StepKeeper::set_operations(const std::vector<std::shared_ptr<OperationState>>& operations) {
    retentions_.clear();
    for (const auto& operation : operations)
        if (!operation->settings.steps.empty()) retentions_[operation->stored_name] = operation->settings.retention;
}

std::chrono::milliseconds StepKeeper::interval() const {
    auto shortest = outages_.empty() ? max_keeper_interval : keeper_outage_pause;
    for (const auto& [name, retention] : retentions_) shortest = std::min(shortest, retention / 4);
    return shortest;
}

StepKeeper::Clock::time_point StepKeeper::next() const {
    if (is_running()) return {};
    if (retentions_.empty()) return Clock::time_point::max();
    return ended_ ? *ended_ + interval() : Clock::time_point();
}

bool StepKeeper::is_recent() const { return ended_ && Clock::now() < *ended_ + std::min(interval(), max_pass_age); }

std::optional<Error> StepKeeper::obstacle(const StoreClient& store) const {
    // A step may be in another table than its request.
    const auto outage = found_steps_ || !retentions_.empty() ? outages_.begin() : outages_.find(&store);
    return outage == outages_.end() ? std::nullopt : std::optional(outage->second);
}

void StepKeeper::start(std::vector<Shard> tables) {
    expiring_.clear();
    step_ids_.clear();
    requests_.clear();
    outages_.clear();
    after_.reset();
    ended_.reset();
    listed_all_ = false;
    table_ = 0;
    tables_ = std::move(tables);
}

void StepKeeper::run(Clock::time_point until) try {
    while (is_running() && Clock::now() < until) advance();
} catch (...) {
    tables_.clear();  // a step may have been missed, so the pass must start again
    throw;
}

/// Returns false if `work` failed. Only an outage holds up clean-up, because any other error would do so for ever.
template <class Work>
bool StepKeeper::on_table(const Shard& table, const Work& work) {
    if (outages_.contains(table.store.get())) return false;
    const auto sent = Clock::now();
    const Result<void> done = work();
    table.store->waited(sent, Clock::now());
    if (done) return true;
    const Error& error = done.error();
    if ((is_outage(error) || error.kind() == ErrorKind::overloaded) && !is_denied(error)) {
        outages_.emplace(table.store.get(), error);
    } else if ((found_steps_ || !retentions_.empty()) && !std::exchange(warned_, true)) {
        engine_.telemetry->log->write({.level = telemetry::Level::warn,
                                       .message = "the steps of an open request cannot be kept beyond their retention",
                                       .store = table.store->data_source(),
                                       .detail = error.text(),
                                       .hint = error.hint()});
    }
    return false;
}

void StepKeeper::advance() {
    const Shard& table = tables_[table_];
    if (!expiring_.empty()) {
        const auto& step = expiring_.back();
        on_table(*step.first, [&] { return extend(*step.first, step.second); });
        expiring_.pop_back();
    } else if (!step_ids_.empty()) {
        read_steps();
    } else if (!requests_.empty()) {
        on_table(table, [&] { return find_steps(table, requests_.back()); });
        requests_.pop_back();
    } else if (!listed_all_) {
        if (!on_table(table, [&] { return list_requests(table); })) listed_all_ = true;
    } else if (++table_ < tables_.size()) {
        after_.reset();
        listed_all_ = false;
    } else {
        tables_.clear();
        ended_ = Clock::now();
    }
}

Result<void> StepKeeper::list_requests(const Shard& table) {
    const RecordQuery query{.statuses = {RecordStatus::processing, RecordStatus::unknown},
                            .oldest_first = true,
                            .after = after_,
                            .limit = open_requests_per_page};
    auto page =
        table.admin->run([&](AdminSession& session, Deadline deadline) { return session.list(query, deadline); });
    if (!page) return std::move(page).error();
    listed_all_ = page->size() < query.limit;
    if (!page->empty()) after_ = {page->back().create_time, page->back().trace_id};
    for (Record& record : *page)
        if (identify::has_steps_flag(record.request_hash.scheme)) requests_.push_back(std::move(record));
    found_steps_ = found_steps_ || !requests_.empty();
    return {};
}

Result<void> StepKeeper::find_steps(const Shard& table, const Record& listed) {
    const auto own = retentions_.find(listed.operation);
    retention_ = own != retentions_.end() ? own->second : 4 * max_keeper_interval;
    // Each step is kept at least as long as the first claim of its request.
    const bool first_attempt_runs = listed.status == RecordStatus::processing && listed.attempts == 1;
    const StoreMillis claim_expiry = listed.create_time + (listed.expire_time - listed.update_time);
    if (first_attempt_runs && claim_expiry - listed.now > retention_.count() / 2) return {};

    auto found = get_stored_records(*table.admin, {&listed.trace_id, 1});
    if (!found) return std::move(found).error();
    if (found->empty() || is_final(found->front().status)) return {};
    if (auto opened = engine_.sealing->open(found->front()); !opened) return opened;
    step_ids_ = step_ids_of(found->front());
    return {};
}

/// It looks in every table, because the step may belong to another service, or a split may be moving it.
void StepKeeper::read_steps() {
    const auto ids = std::span(step_ids_).last(std::min(step_ids_.size(), steps_per_read));
    for (const Shard& table : tables_) {
        on_table(table, [&]() -> Result<void> {
            auto steps = get_stored_records(*table.admin, ids);
            if (!steps) return std::move(steps).error();
            for (Record& step : *steps)
                if (is_final(step.status) && step.expire_time - step.now < retention_.count() / 2)
                    expiring_.emplace_back(&table, std::move(step));
            return {};
        });
    }
    step_ids_.resize(step_ids_.size() - ids.size());
}

/// A spill file has its expiry in its name, so `step` gets a copy. Returns the reference to the old file, if any.
Result<std::optional<Response>> StepKeeper::copy_spill_file(Record& step) {
    const std::optional<Response> none;
    const payload::Sealer& sealer = *engine_.sealing;
    std::optional<Response> old = step.response;
    if (!old || !sealer.open(*old, step.trace_id, step.version) || !payload::is_spilled(*old)) return none;
    const Response value = engine_.answer_files.whole(*old);
    if (value.tombstone) return none;
    Response copy = engine_.answer_files.keep(value, retention_);
    if (!payload::is_spilled(copy)) return none;
    copy.headers = old->headers;
    auto stored = payload::is_sealed(*step.response) ? sealer.seal(copy, step.trace_id, step.version) : Result(copy);
    if (!stored) return std::move(stored).error();
    step.response = *std::move(stored);
    return old;
}

Result<void> StepKeeper::extend(const Shard& table, const Record& step) {
    Record kept = step;
    kept.expire_time = step.now + retention_.count();
    const auto old_file = copy_spill_file(kept);
    if (!old_file) return old_file.error();
    if (*old_file) ++kept.update_time;  // so that another instance cannot write the old reference back
    const auto replaced = replace_stored_record(*table.admin, step, kept);
    if (!replaced) return replaced.error();
    if (*replaced && *old_file) engine_.answer_files.drop(**old_file);
    return {};
}

}  // namespace nebis::runtime
