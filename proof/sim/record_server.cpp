// SPDX-License-Identifier: Apache-2.0
#include "record_server.hpp"

#include "payload/response_format.hpp"
#include "payload/standing_entry.hpp"
#include "toolkit/backlog.hpp"
#include "toolkit/begin_outcomes.hpp"

#include <algorithm>
#include <utility>

namespace nebis::sim {

using protocol::BeginVerdict;

namespace {

/// No replica lags by more.
constexpr Nanos longest_lag = 2 * second;

}  // namespace

protocol::StoreTime RecordServer::time() const {
    const Nanos now = wall_start + Schedule::the().now() + ahead_;
    return {now / milli, static_cast<std::uint64_t>(now / micro)};
}

void RecordServer::jump(Nanos by) {
    // The checker reads a row's lease by the clock of its commit.
    while (!waiting_.empty()) complete(waiting_.begin()->first);
    ahead_ += by;
    auto& stray = evidence_.circumstances.clock_strays;
    stray = std::max(stray, std::abs(ahead_) / milli + 1);
}

proof::RowState RecordServer::state_of(const Row& row) {
    return {row.head.status,
            row.head.version,
            std::string(reinterpret_cast<const char*>(row.head.owner.bytes.data()), row.head.owner.bytes.size()),
            row.head.lease_expire_time,
            row.head.expire_time,
            row.response,
            row.node};
}

void RecordServer::changed(std::string_view trace_id, const Row* before, const Row* after, bool by_operator) {
    proof::RowChange change;
    change.at = now();
    if (before) change.before = state_of(*before);
    if (after) change.after = state_of(*after);
    change.by_operator = by_operator;
    change.seen = Evidence::wall_micros(Schedule::the().now());
    trace([&] {
        return "row " + std::string(trace_id) + ": " +
               (before ? std::string(to_string(before->head.status)) + " " + std::to_string(before->head.version)
                       : "none") +
               " → " +
               (after ? std::string(to_string(after->head.status)) + " " + std::to_string(after->head.version) +
                            ", lease " + std::to_string(after->head.lease_expire_time - now()) + " ms"
                      : "none");
    });
    evidence_.of(trace_id).rows.push_back(std::move(change));
    if (after && payload::is_standing_entry(after->operation)) evidence_.standing_ids.emplace(trace_id);
    if (after) evidence_.schemes.insert(after->head.request_hash.scheme);
    if (after && after->response.size() > 1) evidence_.formats.insert(after->response[1]);
    ++evidence_.commits;
    last_change_ = Schedule::the().now();
    const Nanos at = Schedule::the().now();
    while (!writes_.empty() && writes_.front().at < at - longest_lag) writes_.pop_front();
    writes_.push_back({at, std::string(trace_id), before ? std::optional(*before) : std::nullopt});
}

void RecordServer::keep(std::string_view trace_id, const Row* before, Row row, bool by_operator) {
    changed(trace_id, before, &row, by_operator);
    rows_.insert_or_assign(std::string(trace_id), std::move(row));
}

Result<Record> RecordServer::record_of(std::string_view trace_id, const Row& row) const {
    Record record;
    if (!row.response.empty()) {
        auto response = payload::decode_response(row.response);
        if (!response) return std::move(response).error();
        record.response = *std::move(response);
    }
    record.trace_id = trace_id;
    record.operation = row.operation;
    record.status = row.head.status;
    record.version = row.head.version;
    record.owner = row.head.owner;
    record.attempts = row.head.attempts;
    record.request_hash = row.head.request_hash;
    record.lease_expire_time = row.head.lease_expire_time;
    record.expire_time = row.head.expire_time;
    record.create_time = row.create_time;
    record.update_time = row.head.update_time;
    record.instance = row.instance;
    record.request_body = row.request_body;
    record.outcome_ref = row.outcome_ref;
    record.now = now();
    return record;
}

/// What store.hpp says about begin; the row that it would write goes to `claimed`.
Result<BeginOutcome> RecordServer::judge(const BeginRequest& request, Row* row, Row& claimed, bool& acquired) {
    const protocol::StoreTime now = time();
    BeginOutcome out;
    out.now = now.millis;
    if (protocol::late(request, now.millis)) return out;
    const auto verdict = row ? protocol::judge_begin(row->head, request, now.millis) : BeginVerdict::counts_as_new;
    if (!protocol::acquires(verdict)) {
        if (verdict == BeginVerdict::lapse) {
            Row lapsed = *row;
            protocol::lapse_row(lapsed.head, now);
            changed(request.trace_id, row, &lapsed);
            *row = std::move(lapsed);
        }
        out = protocol::refused_begin(row->head, verdict, now.millis);
        if (out.kind == BeginOutcome::Kind::in_progress || out.kind == BeginOutcome::Kind::mismatch) return out;
        auto record = record_of(request.trace_id, *row);
        if (!record) return std::move(record).error();
        out.record = *std::move(record);
        return out;
    }
    acquired = true;
    const bool counts_as_new = verdict == BeginVerdict::counts_as_new;
    claimed.head = protocol::begun_row(row ? &row->head : nullptr, verdict, request, 0, now);
    claimed.operation = request.operation;
    claimed.instance = request.instance;
    claimed.request_body = request.request_snapshot;
    claimed.create_time = counts_as_new ? now.millis : row->create_time;
    out.kind = BeginOutcome::Kind::acquired;
    out.version = claimed.head.version;
    out.attempts = claimed.head.attempts;
    out.owner = claimed.head.owner;
    out.took_over = verdict == BeginVerdict::take_over;
    out.counts_as_new = counts_as_new && row;
    return out;
}

Result<BeginOutcome> RecordServer::begin(const BeginRequest& request, Node node) {
    if (locked(request.trace_id)) {
        evidence_.struck(Trouble::row_was_locked);
        return driver::in_progress_at(now());
    }
    const auto at = rows_.find(request.trace_id);
    Row* const row = at == rows_.end() ? nullptr : &at->second;
    Row claimed;
    bool acquired = false;
    auto out = judge(request, row, claimed, acquired);
    claimed.node = node;
    if (acquired) write(request.trace_id, row, std::move(claimed));
    const bool has_inserted = acquired && !row;
    if (!request.journal || !writes_journals_ || !has_inserted || locked(request.journal->trace_id)) return out;
    const auto written = finish(*request.journal);
    if (out) out->wrote_journal = written && written->applied;
    return out;
}

Result<FinishOutcome> RecordServer::finish(const FinishRequest& request) {
    FinishOutcome out;
    out.now = now();
    const auto at = rows_.find(request.trace_id);
    if (at == rows_.end()) return out;
    if (!protocol::may_finish(at->second.head, request)) {
        auto current = record_of(request.trace_id, at->second);
        if (!current) return std::move(current).error();
        out.current = *std::move(current);
        return out;
    }
    Row row = at->second;
    protocol::finish_row(row.head, request, time());
    row.response = request.response ? payload::encode_response(*request.response) : std::string();
    if (!request.outcome_ref.empty()) row.outcome_ref = request.outcome_ref;
    write(request.trace_id, &at->second, std::move(row));
    out.applied = true;
    return out;
}

RenewOutcome RecordServer::renew(const RenewRequest& request) {
    RenewOutcome out;
    out.now = now();
    if (locked(request.trace_id)) {
        out.kind = RenewOutcome::Kind::locked;
        return out;
    }
    const auto at = rows_.find(request.trace_id);
    if (at == rows_.end() || !protocol::may_renew(at->second.head, request, out.now)) return out;
    Row row = at->second;
    protocol::renew_row(row.head, request, time());
    write(request.trace_id, &at->second, std::move(row));
    out.kind = RenewOutcome::Kind::renewed;
    return out;
}

Result<FindOutcome> RecordServer::find(std::string_view trace_id) {
    FindOutcome out;
    out.now = now();
    const auto at = rows_.find(trace_id);
    if (at == rows_.end()) return out;
    auto record = record_of(trace_id, at->second);
    if (!record) return std::move(record).error();
    out.record = *std::move(record);
    return out;
}

Result<std::vector<Record>> RecordServer::recover(const RecoverRequest& request) {
    std::vector<Record> moved;
    for (auto& [trace_id, row] : rows_) {
        if (moved.size() >= request.limit) break;
        if (locked(trace_id) || !protocol::may_recover(row.head, request, now())) continue;
        if (!request.own_instance.empty() && row.instance != request.own_instance) continue;
        Row lapsed = row;
        protocol::lapse_row(lapsed.head, time());
        changed(trace_id, &row, &lapsed);
        row = std::move(lapsed);
        auto record = record_of(trace_id, row);
        if (!record) return std::move(record).error();
        moved.push_back(*std::move(record));
    }
    return moved;
}

std::size_t RecordServer::clean(const CleanRequest& request) {
    std::size_t gone = 0;
    for (auto at = rows_.begin(); at != rows_.end() && gone < request.limit;) {
        const bool over = !locked(at->first) && protocol::may_clean(at->second.head, now());
        if (over) changed(at->first, &at->second, nullptr), ++gone;
        at = over ? rows_.erase(at) : std::next(at);
    }
    return gone;
}

std::optional<bool> RecordServer::purge(std::string_view trace_id, std::uint64_t version) {
    if (locked(trace_id)) return std::nullopt;
    const auto at = rows_.find(trace_id);
    if (at == rows_.end() || at->second.head.version != version) return false;
    changed(trace_id, &at->second, nullptr, true);
    rows_.erase(at);
    return true;
}

std::size_t RecordServer::count(RecordStatus status) const {
    return static_cast<std::size_t>(
        std::ranges::count_if(rows_, [&](const auto& one) { return one.second.head.status == status; }));
}

Backlog RecordServer::backlog() const {
    Backlog backlog;
    for (const auto& [trace_id, row] : rows_) {
        if (is_final(row.head.status)) continue;
        // A group for each row: whoever reads them has to add them up.
        backlog.open.push_back(driver::open_rows(row.operation, static_cast<std::int64_t>(row.head.status), 1,
                                                 static_cast<std::int64_t>(row.head.version), now()));
    }
    return backlog;
}

std::string RecordServer::key_rule(std::string_view operation, std::string_view digest, bool accept) {
    const auto [at, fresh] = rules_.try_emplace(std::string(operation), digest);
    if (!fresh && accept) at->second = digest;
    return at->second;
}

// ---- transactions

RecordServer::Transaction RecordServer::open(Nanos idle) {
    const Transaction transaction = ++last_;
    open_[transaction];
    Schedule::the().after(idle, [this, transaction] { end(transaction); });
    return transaction;
}

std::optional<bool> RecordServer::lock_mine(Transaction transaction, std::string_view trace_id, std::uint64_t version,
                                            const Owner& owner) {
    if (!is_open(transaction)) return false;
    if (locked(trace_id)) return std::nullopt;
    const auto at = rows_.find(trace_id);
    FinishRequest mine;
    mine.version = version;
    mine.owner = owner;
    mine.from_unknown = false;
    if (at == rows_.end() || !protocol::may_finish(at->second.head, mine)) return false;
    locks_.emplace(trace_id, transaction);
    open_[transaction].locked.emplace_back(trace_id);
    open_[transaction].since = Schedule::the().now();
    return true;
}

std::optional<Result<BeginOutcome>> RecordServer::claim(Transaction transaction, const BeginRequest& request) {
    if (!is_open(transaction)) return Error(ErrorKind::unavailable, "the transaction has ended");
    if (locked(request.trace_id)) return std::nullopt;
    const auto at = rows_.find(request.trace_id);
    Row claimed;
    bool acquired = false;
    auto out = judge(request, at == rows_.end() ? nullptr : &at->second, claimed, acquired);
    if (!acquired) return out;
    locks_.emplace(request.trace_id, transaction);
    Open& open = open_[transaction];
    open.locked.emplace_back(request.trace_id);
    open.claimed = std::move(claimed);
    return out;
}

Result<BeginOutcome> RecordServer::seen(const BeginRequest& request) {
    const auto at = rows_.find(request.trace_id);
    if (at == rows_.end()) return driver::in_progress_at(now());
    const auto verdict = protocol::judge_begin(at->second.head, request, now());
    if (protocol::acquires(verdict) || verdict == BeginVerdict::lapse) return driver::in_progress_at(now());
    auto out = protocol::refused_begin(at->second.head, verdict, now());
    auto record = record_of(request.trace_id, at->second);
    if (!record) return std::move(record).error();
    out.record = *std::move(record);
    return out;
}

bool RecordServer::commit(Transaction transaction, const FinishRequest& finish, const std::function<void()>& effects) {
    const auto open = open_.find(transaction);
    if (open == open_.end()) return false;
    const auto at = rows_.find(finish.trace_id);
    const Row* const before = at == rows_.end() ? nullptr : &at->second;
    if (!open->second.claimed && !before) return roll_back(transaction), false;
    std::optional<Row> claimed = open->second.claimed;
    Row row = claimed ? *claimed : *before;
    if (!protocol::may_finish(row.head, finish)) return roll_back(transaction), false;
    protocol::finish_row(row.head, finish, time());
    row.response = finish.response ? payload::encode_response(*finish.response) : std::string();
    effects();
    if (claimed && before) {  // two statements: the record was taken over, then ended
        changed(finish.trace_id, before, &*claimed);
        keep(finish.trace_id, &*claimed, std::move(row));
    } else {
        keep(finish.trace_id, before, std::move(row));
    }
    roll_back(transaction);  // nothing is left to take back: it gives the locks back
    return true;
}

bool RecordServer::commit(Transaction transaction, const std::function<void()>& effects) {
    if (!is_open(transaction)) return false;
    effects();
    roll_back(transaction);
    return true;
}

void RecordServer::roll_back(Transaction transaction) {
    const auto open = open_.find(transaction);
    if (open == open_.end()) return;
    for (const std::string& trace_id : open->second.locked) {
        locks_.erase(trace_id);
        if (open->second.since > 0)
            evidence_.of(trace_id).locked.push_back(
                {Evidence::wall_micros(open->second.since), Evidence::wall_micros(Schedule::the().now())});
    }
    open_.erase(open);
}

void RecordServer::end(Transaction transaction) {
    const auto open = open_.find(transaction);
    if (open == open_.end()) return;
    if (open->second.claimed) ended_[transaction] = {open->second.locked.front(), Schedule::the().now()};
    roll_back(transaction);
}

void RecordServer::roll_back_all() {
    const Nanos now = Schedule::the().now();
    for (const auto& [transaction, commit] : std::exchange(waiting_, {}))
        for (const auto& [trace_id, row] : commit.rows) locks_.erase(trace_id);
    while (!open_.empty()) {
        for (const std::string& trace_id : open_.begin()->second.locked) evidence_.befell(trace_id, now, now);
        end(open_.begin()->first);
    }
}

void RecordServer::left(Transaction transaction, Node node) {
    const auto ended = ended_.find(transaction);
    if (ended == ended_.end()) return;
    evidence_.of(ended->second.trace_id)
        .ended_unheard.push_back(
            {Evidence::wall_micros(ended->second.at), Evidence::wall_micros(Schedule::the().now()), node});
    ended_.erase(ended);
}

void RecordServer::forget(Nanos last) {
    roll_back_all();
    const Nanos now = last_change_ = Schedule::the().now();
    for (; !writes_.empty() && writes_.back().at > now - last; writes_.pop_back()) {
        Write& write = writes_.back();
        proof::KeyHistory& history = evidence_.of(write.trace_id);
        trace([&] {
            const auto& lost = history.rows.back().after;
            return "STORE forgets that " + write.trace_id + " became " +
                   (lost ? std::string(to_string(lost->status)) + " " + std::to_string(lost->version) : "none");
        });
        history.forget_last(Evidence::wall_micros(now));
        if (write.before)
            rows_.insert_or_assign(write.trace_id, *std::move(write.before));
        else
            rows_.erase(write.trace_id);
    }
}

}  // namespace nebis::sim
