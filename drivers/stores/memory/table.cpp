// SPDX-License-Identifier: Apache-2.0
#include "table.hpp"

#include "payload/record_details.hpp"
#include "payload/response_format.hpp"
#include "payload/response_head.hpp"
#include "toolkit/backlog.hpp"
#include "toolkit/record_query.hpp"

#include <chrono>
#include <limits>
#include <map>
#include <utility>
#include <vector>

namespace nebis::memory {

using protocol::BeginVerdict;
using protocol::StoreTime;

StoreTime Table::now() const {
    if (clock_) {
        const StoreMillis millis = clock_();
        return {millis, static_cast<std::uint64_t>(millis) * 1000};
    }
    const auto since_epoch = std::chrono::system_clock::now().time_since_epoch();
    const auto micros = std::chrono::duration_cast<std::chrono::microseconds>(since_epoch).count();
    return {micros / 1000, static_cast<std::uint64_t>(micros)};
}

Table::Shard& Table::shard_of(const Key& key) noexcept {
    // Use bits of the hash that the set uses neither for the bucket nor for the tag.
    return shards_[(key.hash >> 24) % shard_count];
}

const Table::Origin* Table::origin_of(const BeginRequest& request, Shard& shard) {
    const Origin*& last = shard.last_origin;
    if (last && last->operation == request.operation && last->instance == request.instance) return last;
    Origin origin{std::string(request.operation), std::string(request.instance)};
    const std::lock_guard lock(origins_mutex_);
    return last = &*origins_.insert(std::move(origin)).first;
}

Record Table::record_without_bodies(const Row& row, StoreMillis now) {
    Record record;
    record.trace_id = row.trace_id;
    record.operation = row.origin->operation;
    record.status = row.head.status;
    record.version = row.head.version;
    record.owner = row.head.owner;
    record.attempts = row.head.attempts;
    record.request_hash = row.head.request_hash;
    record.lease_expire_time = row.head.lease_expire_time;
    record.expire_time = row.head.expire_time;
    record.create_time = row.create_time;
    record.update_time = row.head.update_time;
    record.instance = row.origin->instance;
    if (row.extras) record.outcome_ref = row.extras->outcome_ref;
    record.now = now;
    return record;
}

Result<Record> Table::record_of(const Row& row, StoreMillis now) {
    Record record = record_without_bodies(row, now);
    if (row.extras) record.request_body = row.extras->request_body;
    if (!row.response.empty()) {
        auto response = payload::decode_response(row.response);
        if (!response) return std::move(response).error();
        record.response = *std::move(response);
    }
    return record;
}

Table::Row& Table::insert(Shard& shard, const Key& key) {
    auto made = std::make_unique_for_overwrite<Row>();
    Row& row = *made;
    row.trace_id = key.text;
    shard.rows.insert(Place{key.hash, std::move(made)});
    return row;
}

Table::Rows::iterator Table::erase(Shard& shard, Rows::iterator at) {
    shard.version_floor = std::max(shard.version_floor, at->row->head.version);
    const auto next = std::next(at);
    shard.rows.erase(at);
    return next;
}

Result<BeginOutcome> Table::begin(const BeginRequest& request) {
    const Key key(request.trace_id);
    Shard& shard = shard_of(key);
    const std::lock_guard lock(shard.mutex);
    const StoreTime now = this->now();
    BeginOutcome out;
    out.now = now.millis;
    if (protocol::late(request, now.millis)) return out;

    const auto at = shard.rows.find(key);
    const bool fresh = at == shard.rows.end();
    BeginVerdict verdict = BeginVerdict::counts_as_new;
    if (!fresh) {
        Row& row = *at->row;
        verdict = protocol::judge_begin(row.head, request, now.millis);
        if (!protocol::acquires(verdict)) {
            if (verdict == BeginVerdict::lapse) protocol::lapse_row(row.head, now);
            out = protocol::refused_begin(row.head, verdict, now.millis);
            if (out.kind != BeginOutcome::Kind::in_progress && out.kind != BeginOutcome::Kind::mismatch) {
                auto record = record_of(row, now.millis);
                if (!record) return std::move(record).error();
                out.record = *std::move(record);
            }
            return out;
        }
    }
    // Allocate first, so that running out of memory leaves the row unchanged.
    std::unique_ptr<Extras> extras;
    if (!request.request_snapshot.empty())
        extras = std::make_unique<Extras>(Extras{std::string(request.request_snapshot), {}});
    const Origin* const origin = origin_of(request, shard);
    Row& row = fresh ? insert(shard, key) : *at->row;
    const bool counts_as_new = verdict == BeginVerdict::counts_as_new;
    row.head = protocol::begun_row(fresh ? nullptr : &row.head, verdict, request, shard.version_floor, now);
    if (counts_as_new) row.create_time = now.millis;
    row.origin = origin;
    row.extras = std::move(extras);
    row.response.clear();

    out.kind = BeginOutcome::Kind::acquired;
    out.version = row.head.version;
    out.attempts = row.head.attempts;
    out.owner = row.head.owner;
    out.took_over = verdict == BeginVerdict::take_over;
    out.counts_as_new = counts_as_new && !fresh;
    return out;
}

Result<FinishOutcome> Table::finish(const FinishRequest& request) {
    const Key key(request.trace_id);
    Shard& shard = shard_of(key);
    FinishOutcome out;
    {
        const std::lock_guard lock(shard.mutex);
        const StoreTime now = this->now();
        out.now = now.millis;
        const auto at = shard.rows.find(key);
        if (at == shard.rows.end()) return out;
        Row& row = *at->row;
        if (!protocol::may_finish(row.head, request)) {
            auto current = record_of(row, now.millis);
            if (!current) return std::move(current).error();
            out.current = *std::move(current);
            return out;
        }
        // Allocate first, so that running out of memory leaves the row unchanged.
        std::string response = request.response ? payload::encode_response(*request.response) : std::string();
        if (!request.outcome_ref.empty()) {
            if (!row.extras) row.extras = std::make_unique<Extras>();
            row.extras->outcome_ref = request.outcome_ref;
        }
        protocol::finish_row(row.head, request, now);
        row.response = std::move(response);
        out.applied = true;
    }
    changed();
    return out;
}

Result<RenewOutcome> Table::renew(const RenewRequest& request) {
    const Key key(request.trace_id);
    Shard& shard = shard_of(key);
    const std::lock_guard lock(shard.mutex);
    const StoreTime now = this->now();
    const auto at = shard.rows.find(key);
    RenewOutcome out;
    out.now = now.millis;
    if (at == shard.rows.end() || !protocol::may_renew(at->row->head, request, now.millis)) return out;
    protocol::renew_row(at->row->head, request, now);
    out.kind = RenewOutcome::Kind::renewed;
    return out;
}

Result<FindOutcome> Table::find(const FindRequest& request) {
    const Key key(request.trace_id);
    Shard& shard = shard_of(key);
    const std::lock_guard lock(shard.mutex);
    FindOutcome out;
    out.now = now().millis;
    if (const auto at = shard.rows.find(key); at != shard.rows.end()) {
        auto record = record_of(*at->row, out.now);
        if (!record) return std::move(record).error();
        out.record = *std::move(record);
    }
    return out;
}

Result<std::vector<Record>> Table::recover(const RecoverRequest& request) {
    std::vector<Record> moved;
    for (Shard& shard : shards_) {
        const std::lock_guard lock(shard.mutex);
        const StoreTime now = this->now();
        for (const Place& place : shard.rows) {
            Row& row = *place.row;
            if (moved.size() >= request.limit) break;
            if (!protocol::may_recover(row.head, request, now.millis)) continue;
            if (!request.own_instance.empty() && row.origin->instance != request.own_instance) continue;
            protocol::lapse_row(row.head, now);
            auto record = record_of(row, now.millis);
            if (!record) return std::move(record).error();
            moved.push_back(*std::move(record));
        }
    }
    if (!moved.empty()) changed();
    return moved;
}

std::size_t Table::clean(const CleanRequest& request) {
    // Each call resumes at the shard where the last one stopped, so small batches do not rescan cleaned shards.
    std::size_t deleted = 0;
    for (std::size_t step = 0; step < shard_count && deleted < request.limit; ++step) {
        Shard& shard = shards_[next_to_clean_.load() % shard_count];
        const std::lock_guard lock(shard.mutex);
        const StoreMillis now = this->now().millis;
        for (auto at = shard.rows.begin(); at != shard.rows.end() && deleted < request.limit;) {
            const bool over = protocol::may_clean(at->row->head, now);
            deleted += over ? 1 : 0;
            at = over ? erase(shard, at) : std::next(at);
        }
        if (deleted < request.limit) ++next_to_clean_;
    }
    return deleted;
}

/// Scans every row. That is acceptable because it is called as rarely as `recover`.
Backlog Table::backlog() {
    struct Count {
        std::int64_t records = 0;
        std::int64_t oldest = std::numeric_limits<std::int64_t>::max();
    };
    std::map<std::pair<std::string_view, RecordStatus>, Count> counts;
    Backlog backlog;
    for (Shard& shard : shards_) {
        const std::lock_guard lock(shard.mutex);
        const StoreMillis now = this->now().millis;
        for (const Place& place : shard.rows) {
            const Row& row = *place.row;
            if (protocol::may_clean(row.head, now))
                backlog.cleanup_lag_millis = std::max(backlog.cleanup_lag_millis, now - row.head.expire_time);
            if (is_final(row.head.status)) continue;
            Count& count = counts[{row.origin->operation, row.head.status}];
            ++count.records;
            count.oldest = std::min(count.oldest, static_cast<std::int64_t>(row.head.version));
        }
    }
    const StoreMillis now = this->now().millis;
    for (const auto& [group, count] : counts)
        backlog.open.push_back(
            driver::open_rows(group.first, static_cast<std::int64_t>(group.second), count.records, count.oldest, now));
    return backlog;
}

bool Table::purge(std::string_view trace_id, std::uint64_t version) {
    {
        const Key key(trace_id);
        Shard& shard = shard_of(key);
        const std::lock_guard lock(shard.mutex);
        const auto at = shard.rows.find(key);
        if (at == shard.rows.end() || at->row->head.version != version) return false;
        erase(shard, at);
    }
    changed();
    return true;
}

bool Table::replace(const Record& seen, const Record& record) {
    std::string response = record.response ? payload::encode_response(*record.response) : std::string();
    auto extras = std::make_unique<Extras>(Extras{record.request_body, record.outcome_ref});
    {
        const Key key(seen.trace_id);
        Shard& shard = shard_of(key);
        const std::lock_guard lock(shard.mutex);
        const auto at = shard.rows.find(key);
        if (at == shard.rows.end()) return false;
        Row& row = *at->row;
        if (row.head.version != seen.version || row.head.status != seen.status ||
            row.head.update_time != seen.update_time)
            return false;
        row.head = {record.status,       record.version,           record.owner,       record.attempts,
                    record.request_hash, record.lease_expire_time, record.expire_time, record.update_time};
        row.create_time = record.create_time;
        row.response = std::move(response);
        row.extras = std::move(extras);
    }
    changed();
    return true;
}

std::string Table::key_rule(std::string_view operation, std::string_view digest, bool accept) {
    const std::lock_guard lock(rules_mutex_);
    const auto [at, fresh] = rules_.try_emplace(std::string(operation), digest);
    if (!fresh && accept) at->second = digest;
    return at->second;
}

std::optional<std::string> Table::stored_key_rule(std::string_view operation) {
    const std::lock_guard lock(rules_mutex_);
    const auto at = rules_.find(operation);
    return at == rules_.end() ? std::nullopt : std::optional(at->second);
}

Result<std::vector<Record>> Table::list(const RecordQuery& query, Deadline deadline) {
    std::vector<Record> page;
    if (query.archive || query.limit == 0) return page;
    const auto position = [](const Row* row) { return driver::PositionView(row->create_time, row->trace_id); };
    const StoreMillis now = this->now().millis;
    std::vector<const Row*> candidates;
    for (Shard& shard : shards_) {
        if (std::chrono::steady_clock::now() >= deadline)
            return Error(ErrorKind::unavailable, "listing the records took too long");
        const bool full = page.size() == query.limit;
        std::unique_lock lock(shard.mutex);
        candidates.clear();
        for (const Place& place : shard.rows) {
            const Row* const row = place.row.get();
            if (full && !driver::listed_before(query, position(row), driver::position_of(page.back()))) continue;
            if (driver::matches(query, row->origin->operation, row->head.status, position(row)))
                candidates.push_back(row);
        }
        driver::keep_first_page(candidates, query, position);
        for (const Row* const row : candidates) {
            Record& record = page.emplace_back(record_without_bodies(*row, now));
            if (!query.details) continue;
            if (row->extras) record.request_body = row->extras->request_body.substr(0, payload::listed_bytes);
            record.response =
                payload::decode_response_head(std::string_view(row->response).substr(0, payload::listed_bytes));
        }
        lock.unlock();
        driver::keep_first_page(page, query);
    }
    return page;
}

void Table::changed() {
    ++changes_;
    if (waiting_.load() == 0) return;
    const std::lock_guard lock(change_mutex_);
    change_.notify_all();
}

bool Table::wait_for_change(Deadline deadline) {
    std::unique_lock lock(change_mutex_);
    ++waiting_;
    const bool came = change_.wait_until(lock, deadline, [this] { return changes_.load() != seen_; });
    --waiting_;
    seen_ = changes_.load();
    return came;
}

}  // namespace nebis::memory
