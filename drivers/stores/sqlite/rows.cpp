// SPDX-License-Identifier: Apache-2.0
#include "rows.hpp"

#include "errors.hpp"
#include "payload/response_format.hpp"
#include "sql/record_columns.hpp"
#include "toolkit/begin_outcomes.hpp"

#include <cstring>

namespace nebis::sqlite {

using driver::Column;
using driver::stored_hash;
using driver::StoredHash;
using protocol::BeginVerdict;
using protocol::RowHead;
using protocol::StoreTime;

namespace {

/// The current row of `select_`, which returns every column but the key.
struct SelectedRow {
    const Statement& select;
    std::string_view trace_id;

    Result<std::int64_t> status() const {
        const std::int64_t value = number(Column::status);
        return select.is_number(index(Column::status)) ? value : -1;
    }
    std::int64_t number(Column column) const { return select.number(index(column)); }
    std::string_view bytes(Column column) const {
        return column == Column::trace_id ? trace_id : select.bytes(index(column));
    }
    bool is_null(Column column) const { return select.is_null(index(column)); }
    static constexpr int index(Column column) { return static_cast<int>(column) - 1; }
};

BeginOutcome acquired(const RowHead& row, const StoreTime& now) {
    return driver::acquired(row.version, row.attempts, row.owner, now.millis);
}

}  // namespace

Rows::Place& Rows::place_of(const Owner& owner) {
    std::uint64_t number = 0;
    std::memcpy(&number, owner.bytes.data(), sizeof number);
    return places_[number % places_.size()];
}

Error Rows::failed(std::string_view doing) {
    code_ = sqlite3_extended_errcode(handle_);
    return error_of(handle_, doing);
}

int Rows::seek(std::string_view trace_id, const unsigned char* request_hash) {
    select_.bind_blob(1, trace_id);
    select_.bind_blob(2, std::span(request_hash, request_hash ? driver::hash_bytes : 0));
    return select_.step();
}

Result<driver::Judgement> Rows::judge(const BeginRequest& request, StoreMillis now) {
    auto row = driver::judge(SelectedRow{select_, request.trace_id}, request, now, outside_effect_mark);
    if (!row) code_ = SQLITE_OK;
    return row;
}

Result<Record> Rows::record(std::string_view trace_id, StoreMillis now) {
    auto row = driver::read_record(SelectedRow{select_, trace_id}, now);
    if (!row) code_ = SQLITE_OK;
    return row;
}

Result<void> Rows::read_floor() {
    const Resetting reset(read_floor_);
    read_floor_.bind_text(1, floor_name_);
    floor_ = 0;
    switch (read_floor_.step()) {
        case SQLITE_ROW: floor_ = static_cast<std::uint64_t>(read_floor_.number(0)); return {};
        case SQLITE_DONE: return {};
        default: return failed("read the version floor");
    }
}

void Rows::bind_new_row(Statement& statement, const BeginRequest& request, std::span<const unsigned char> hash,
                        const RowHead& row, StoreMillis create_time) {
    statement.bind_blob(1, request.trace_id);
    statement.bind_text(2, request.operation);
    statement.bind(3, static_cast<int>(row.status));
    statement.bind(4, signed_version(row.version));
    statement.bind_blob(5, row.owner.bytes);
    statement.bind_blob(6, hash);
    statement.bind(7, row.lease_expire_time);
    statement.bind(8, row.expire_time);
    statement.bind(9, create_time);
    statement.bind_text(10, request.instance);
    statement.bind_blob(11, request.request_snapshot);
}

Result<BeginOutcome> Rows::begin(const BeginRequest& request, const StoreTime& now, const Stalls& stalls) {
    BeginOutcome out;
    out.now = now.millis;
    if (protocol::late(request, now.millis)) return out;

    const StoredHash hash = stored_hash(request.request_hash);

    // Most keys are new, so try the insert first. It ignores only a conflict on `trace_id`.
    const RowHead row = protocol::begun_row(nullptr, BeginVerdict::counts_as_new, request, floor_, now);
    {
        const Resetting reset(insert_);
        bind_new_row(insert_, request, hash, row, now.millis);
        if (insert_.step() != SQLITE_DONE) return failed("begin a record");
        if (sqlite3_changes(handle_) == 1) {
            place_of(row.owner) = {row.owner, sqlite3_last_insert_rowid(handle_)};
            out = acquired(row, now);
            if (!request.journal) return out;
            const auto written = finish(*request.journal, now);
            if (!written && !(only_this_row(code_) && in_transaction())) return written.error();
            out.wrote_journal = written && written->applied;
            return out;
        }
    }
    auto outcome = begin_over(request, now, stalls);
    if (!outcome) return std::move(outcome).error();
    if (*outcome) return *std::move(*outcome);
    code_ = SQLITE_OK;
    return driver::damaged(request.trace_id, "the index lists the key, but its row is missing");
}

Result<BeginOutcome> Rows::claim(const BeginRequest& request, const StoreTime& now, const Stalls& stalls,
                                 bool& unwritten) {
    unwritten = false;
    BeginOutcome out;
    out.now = now.millis;
    if (protocol::late(request, now.millis)) return out;
    auto outcome = begin_over(request, now, stalls);
    if (!outcome) return std::move(outcome).error();
    if (*outcome) return *std::move(*outcome);
    unwritten = true;
    return acquired(protocol::begun_row(nullptr, BeginVerdict::counts_as_new, request, floor_, now), now);
}

Result<std::optional<BeginOutcome>> Rows::begin_over(const BeginRequest& request, const StoreTime& now,
                                                     const Stalls& stalls) {
    const StoredHash hash = stored_hash(request.request_hash);
    BeginOutcome out;
    RowHead found;
    BeginVerdict verdict{};
    {
        const Resetting reset(select_);
        const int code = seek(request.trace_id, hash.data());
        if (code == SQLITE_DONE) return std::optional<BeginOutcome>();
        if (code != SQLITE_ROW) return failed("read a record");
        auto judged = judge(request, now.millis);
        if (!judged) return std::move(judged).error();
        found = judged->head;
        verdict = judged->verdict;
        std::int64_t grace = 0;
        if (found.status == RecordStatus::processing && verdict != BeginVerdict::mismatch &&
            verdict != BeginVerdict::other_scheme && verdict != BeginVerdict::in_progress)
            grace = stalls.grace_left(found.lease_expire_time - found.update_time);
        if (grace > 0) verdict = BeginVerdict::in_progress;
        if (!protocol::acquires(verdict)) {
            out = protocol::refused_begin(found, verdict, now.millis);
            if (grace > 0) out.remaining_millis = grace;
            if (out.kind != BeginOutcome::Kind::in_progress && out.kind != BeginOutcome::Kind::mismatch) {
                auto whole = record(request.trace_id, now.millis);
                if (!whole) return std::move(whole).error();
                out.record = std::move(*whole);
            }
        }
    }
    if (verdict == BeginVerdict::lapse) {
        const Resetting reset(lapse_);
        lapse_.bind_blob(1, request.trace_id);
        lapse_.bind(2, now.millis);
        if (lapse_.step() != SQLITE_DONE) return failed("mark an abandoned attempt as UNKNOWN");
        out.record->status = RecordStatus::unknown;
        out.record->update_time = now.millis;
    }
    if (!protocol::acquires(verdict)) return std::optional(std::move(out));

    const RowHead row = protocol::begun_row(&found, verdict, request, floor_, now);
    const Resetting reset(take_);
    take_.bind_blob(1, request.trace_id);
    take_.bind_text(2, request.operation);
    take_.bind(3, static_cast<int>(row.status));
    take_.bind(4, signed_version(row.version));
    take_.bind_blob(5, row.owner.bytes);
    take_.bind(6, row.attempts);
    take_.bind_blob(7, hash);
    take_.bind(8, row.lease_expire_time);
    take_.bind(9, row.expire_time);
    take_.bind(10, now.millis);
    take_.bind_text(11, request.instance);
    take_.bind_blob(12, request.request_snapshot);
    if (take_.step() != SQLITE_DONE) return failed("take over a record");
    out = acquired(row, now);
    out.took_over = verdict == BeginVerdict::take_over;
    out.counts_as_new = verdict == BeginVerdict::counts_as_new;
    return std::optional(std::move(out));
}

Result<bool> Rows::insert_finished(const BeginRequest& begin, const BeginOutcome& begun, const FinishRequest& finish,
                                   const StoreTime& now) {
    const std::string response = finish.response ? payload::encode_response(*finish.response) : std::string();
    RowHead row;
    row.status = finish.status;
    row.version = begun.version;
    row.owner = begun.owner;
    row.lease_expire_time = now.millis;
    row.expire_time = now.millis + finish.retention_millis;
    const StoredHash hash = stored_hash(begin.request_hash);
    const Resetting reset(insert_finished_);
    bind_new_row(insert_finished_, begin, hash, row, begun.now);
    if (finish.response)
        insert_finished_.bind_blob(12, response);
    else
        insert_finished_.bind_null(12);
    if (insert_finished_.step() != SQLITE_DONE) return failed("write a record");
    return sqlite3_changes(handle_) == 1;
}

Result<std::optional<BeginOutcome>> Rows::peek(const BeginRequest& request, StoreMillis now, bool processing_counts) {
    BeginOutcome out;
    out.now = now;
    if (protocol::late(request, now)) return std::optional(out);
    const StoredHash hash = stored_hash(request.request_hash);
    const Resetting reset(select_);
    const int code = seek(request.trace_id, hash.data());
    if (code == SQLITE_DONE) return std::optional<BeginOutcome>();
    if (code != SQLITE_ROW) return failed("read a record");
    auto row = judge(request, now);
    if (!row) return std::move(row).error();
    BeginVerdict verdict = row->verdict;
    const bool would_write = protocol::acquires(verdict) || verdict == BeginVerdict::lapse;
    if (would_write) {
        if (!processing_counts || row->head.status != RecordStatus::processing) return std::optional<BeginOutcome>();
        verdict = BeginVerdict::in_progress;
    }
    out = protocol::refused_begin(row->head, verdict, now);
    if (out.kind != BeginOutcome::Kind::in_progress && out.kind != BeginOutcome::Kind::mismatch) {
        auto whole = record(request.trace_id, now);
        if (!whole) return std::move(whole).error();
        out.record = std::move(*whole);
    }
    return std::optional(std::move(out));
}

Result<FinishOutcome> Rows::finish(const FinishRequest& request, const StoreTime& now) {
    FinishOutcome out;
    out.now = now.millis;
    const std::string response = request.response ? payload::encode_response(*request.response) : std::string();
    const auto bit = [](RecordStatus status, bool set) {
        return set ? std::int64_t{1} << static_cast<int>(status) : 0;
    };
    const auto update = [&](Statement& statement, const auto& bind_more) {
        const Resetting reset(statement);
        statement.bind_blob(1, request.trace_id);
        statement.bind(2, signed_version(request.version));
        statement.bind_blob(3, request.owner.bytes);
        statement.bind(4, bit(RecordStatus::processing, request.from_processing) |
                              bit(RecordStatus::unknown, request.from_unknown) |
                              bit(RecordStatus::marked, request.from_marked));
        statement.bind(5, static_cast<int>(request.status));
        if (request.response)
            statement.bind_blob(6, response);
        else
            statement.bind_null(6);
        statement.bind(7, now.millis);
        statement.bind(8, now.millis + request.retention_millis);
        bind_more(statement);
        if (statement.step() != SQLITE_DONE) return false;
        out.applied = sqlite3_changes(handle_) == 1;
        return true;
    };
    // The common case has a simpler statement, which saves about 10 % of the time of a begin and a finish.
    if (request.status == RecordStatus::processing || request.new_owner || !request.outcome_ref.empty()) {
        if (!update(finish_more_, [&](Statement& statement) {
                statement.bind_blob(9, request.new_owner ? request.new_owner->bytes : request.owner.bytes);
                statement.bind_text(10, request.outcome_ref);
            }))
            return failed("finish a record");
    } else {
        // A row that this connection inserted most likely still has its rowid, which saves an index search.
        if (const Place* const place = places_.empty() ? nullptr : &place_of(request.owner);
            place && place->owner == request.owner &&
            !update(finish_there_, [&](Statement& statement) { statement.bind(9, place->rowid); }))
            return failed("finish a record");
        if (!out.applied && !update(finish_, [](Statement&) {})) return failed("finish a record");
    }
    if (out.applied) return out;
    auto current = find(request.trace_id, now.millis);
    if (!current) return std::move(current).error();
    out.current = std::move(current->record);
    return out;
}

Result<RenewOutcome> Rows::renew(const RenewRequest& request, const StoreTime& now) {
    Statement& statement = request.ask ? ask_ : renew_;
    const Resetting reset(statement);
    statement.bind_blob(1, request.trace_id);
    statement.bind(2, signed_version(request.version));
    statement.bind_blob(3, request.owner.bytes);
    statement.bind(4, now.millis + request.lease_millis);
    statement.bind(5, now.millis);
    if (statement.step() != SQLITE_DONE) return failed("renew a lease");
    RenewOutcome out;
    out.now = now.millis;
    if (sqlite3_changes(handle_) == 1) out.kind = RenewOutcome::Kind::renewed;
    return out;
}

Result<FindOutcome> Rows::find(std::string_view trace_id, StoreMillis now) {
    FindOutcome out;
    out.now = now;
    const Resetting reset(select_);
    switch (seek(trace_id)) {
        case SQLITE_DONE: return out;
        case SQLITE_ROW: break;
        default: return failed("read a record");
    }
    auto found = record(trace_id, now);
    if (!found) return std::move(found).error();
    out.record = std::move(*found);
    return out;
}

Result<bool> Rows::holds(std::string_view trace_id, std::uint64_t version, const Owner& owner) {
    const Resetting reset(holds_);
    holds_.bind_blob(1, trace_id);
    holds_.bind(2, signed_version(version));
    holds_.bind_blob(3, owner.bytes);
    switch (holds_.step()) {
        case SQLITE_ROW: return true;
        case SQLITE_DONE: return false;
        default: return failed("read a record");
    }
}

Result<std::optional<std::string>> Rows::known_key_rule(std::string_view operation) {
    const Resetting reset(read_rule_);
    read_rule_.bind_text(1, operation);
    switch (read_rule_.step()) {
        case SQLITE_ROW: return std::optional<std::string>(read_rule_.bytes(0));
        case SQLITE_DONE: return std::optional<std::string>();
        default: return failed("read a key rule");
    }
}

Result<std::string> Rows::key_rule(std::string_view operation, std::string_view digest, bool accept, StoreMillis now) {
    {
        const Resetting reset(keep_rule_);
        keep_rule_.bind_text(1, operation);
        keep_rule_.bind_blob(2, digest);
        keep_rule_.bind(3, now);
        keep_rule_.bind(4, accept ? 1 : 0);
        if (keep_rule_.step() != SQLITE_DONE) return failed("store a key rule");
    }
    auto known = known_key_rule(operation);
    if (!known) return std::move(known).error();
    return std::move(**known);
}

}  // namespace nebis::sqlite
