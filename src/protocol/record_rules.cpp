// SPDX-License-Identifier: Apache-2.0
#include "protocol/record_rules.hpp"

#include <algorithm>
#include <limits>

namespace nebis::protocol {

StoreMillis lease_end(const RowHead& row) noexcept {
    if (row.lease_expire_time > 0) return row.lease_expire_time;
    return row.expire_time > 0 ? row.expire_time : std::numeric_limits<StoreMillis>::max();
}

bool lease_over(const RowHead& row, StoreMillis now) noexcept { return lease_end(row) <= now; }

bool retention_over(const RowHead& row, StoreMillis now) noexcept { return row.expire_time <= now; }

bool late(const BeginRequest& request, StoreMillis now) noexcept {
    return request.not_after != 0 && now > request.not_after;
}

BeginVerdict judge_begin(const RowHead& row, const BeginRequest& request, StoreMillis now) noexcept {
    if (is_final(row.status) && retention_over(row, now)) return BeginVerdict::counts_as_new;
    if (row.request_hash.scheme != request.request_hash.scheme) return BeginVerdict::other_scheme;
    if (row.request_hash != request.request_hash) return BeginVerdict::mismatch;
    switch (row.status) {
        case RecordStatus::processing:
            if (!lease_over(row, now)) return BeginVerdict::in_progress;
            if (request.take_over_lease) return BeginVerdict::take_over;
            return request.lapse ? BeginVerdict::lapse : BeginVerdict::in_progress;
        case RecordStatus::fail: return BeginVerdict::run_again;
        case RecordStatus::unknown: {
            const bool forgotten =
                request.unknown_retention_millis > 0 && row.expire_time + request.unknown_retention_millis <= now;
            return request.take_over_unknown || forgotten ? BeginVerdict::take_over : BeginVerdict::unknown;
        }
        case RecordStatus::success:
        case RecordStatus::rejected:
        case RecordStatus::marked: break;
    }
    return BeginVerdict::finished;
}

bool acquires(BeginVerdict verdict) noexcept { return verdict <= BeginVerdict::take_over; }

std::uint64_t next_version(std::uint64_t row_version, std::uint64_t floor, const StoreTime& now) noexcept {
    return std::max({row_version + 1, floor + 1, now.micros});
}

RowHead begun_row(const RowHead* existing, BeginVerdict verdict, const BeginRequest& request, std::uint64_t floor,
                  const StoreTime& now) noexcept {
    RowHead row;
    row.status = request.status;
    row.version = next_version(existing ? existing->version : 0, floor, now);
    row.owner = request.owner;
    row.attempts = existing && verdict != BeginVerdict::counts_as_new ? existing->attempts + 1 : 1;
    row.request_hash = request.request_hash;
    row.lease_expire_time = request.status == RecordStatus::marked ? 0 : now.millis + request.lease_millis;
    row.expire_time = std::max(now.millis + request.retention_millis, row.lease_expire_time);
    row.update_time = now.millis;
    return row;
}

BeginOutcome refused_begin(const RowHead& row, BeginVerdict verdict, StoreMillis now) {
    BeginOutcome out;
    out.now = now;
    out.version = row.version;
    out.attempts = row.attempts;
    switch (verdict) {
        case BeginVerdict::in_progress:
            out.kind = BeginOutcome::Kind::in_progress;
            out.owner = row.owner;
            out.remaining_millis = row.lease_expire_time > now ? row.lease_expire_time - now : 0;
            break;
        case BeginVerdict::finished: out.kind = BeginOutcome::Kind::finished; break;
        case BeginVerdict::lapse:
        case BeginVerdict::unknown: out.kind = BeginOutcome::Kind::unknown; break;
        case BeginVerdict::other_scheme: out.kind = BeginOutcome::Kind::other_scheme; break;
        default: out.kind = BeginOutcome::Kind::mismatch; break;
    }
    return out;
}

bool may_finish(const RowHead& row, const FinishRequest& request) noexcept {
    if (row.version != request.version || row.owner != request.owner) return false;
    switch (row.status) {
        case RecordStatus::processing: return request.from_processing;
        case RecordStatus::unknown: return request.from_unknown;
        case RecordStatus::marked: return request.from_marked;
        default: return false;
    }
}

void lapse_row(RowHead& row, const StoreTime& now) noexcept {
    row.status = RecordStatus::unknown;
    row.update_time = now.millis;
}

void finish_row(RowHead& row, const FinishRequest& request, const StoreTime& now) noexcept {
    row.status = request.status;
    if (request.status != RecordStatus::processing) row.lease_expire_time = now.millis;
    row.expire_time = std::max(now.millis + request.retention_millis, row.lease_expire_time);
    row.update_time = now.millis;
    if (request.new_owner) row.owner = *request.new_owner;
}

bool may_renew(const RowHead& row, const RenewRequest& request, StoreMillis now) noexcept {
    if (row.version != request.version || row.owner != request.owner) return false;
    if (!request.ask) return row.status == RecordStatus::processing;
    return row.status == RecordStatus::unknown && row.lease_expire_time <= now;
}

void renew_row(RowHead& row, const RenewRequest& request, const StoreTime& now) noexcept {
    row.lease_expire_time = now.millis + request.lease_millis;
    row.expire_time = std::max(row.expire_time, row.lease_expire_time);
    row.update_time = now.millis;
}

bool may_recover(const RowHead& row, const RecoverRequest& request, StoreMillis now) noexcept {
    return row.status == RecordStatus::processing && lease_over(row, now) &&
           row.update_time + request.min_age_millis <= now;
}

bool may_clean(const RowHead& row, StoreMillis now) noexcept {
    return is_final(row.status) && retention_over(row, now);
}

}  // namespace nebis::protocol
