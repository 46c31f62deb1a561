// SPDX-License-Identifier: Apache-2.0
#include "nebis/record_rules.hpp"

#include "protocol/record_rules.hpp"
#include "toolkit/begin_outcomes.hpp"

#include <utility>

namespace nebis::record_rules {
namespace {

using protocol::BeginVerdict;
using protocol::RowHead;

protocol::StoreTime time_at(StoreMillis now) { return {now, static_cast<std::uint64_t>(now) * 1000}; }

void copy_head(const auto& from, auto& to) {
    to.status = from.status;
    to.version = from.version;
    to.owner = from.owner;
    to.attempts = from.attempts;
    to.request_hash = from.request_hash;
    to.lease_expire_time = from.lease_expire_time;
    to.expire_time = from.expire_time;
    to.update_time = from.update_time;
}

RowHead head_of(const Record& record) {
    RowHead head;
    copy_head(record, head);
    return head;
}

Record with_head(Record record, const RowHead& head, StoreMillis now) {
    copy_head(head, record);
    record.now = now;
    return record;
}

Decision<BeginOutcome> refuse_begin(Record current, BeginVerdict verdict, StoreMillis now) {
    RowHead head = head_of(current);
    if (verdict == BeginVerdict::lapse) protocol::lapse_row(head, time_at(now));
    Decision<BeginOutcome> decision{protocol::refused_begin(head, verdict, now)};
    if (verdict != BeginVerdict::in_progress && verdict != BeginVerdict::mismatch)
        decision.outcome.record = with_head(std::move(current), head, now);
    if (verdict == BeginVerdict::lapse) decision.write = decision.outcome.record;
    return decision;
}

}  // namespace

Decision<BeginOutcome> begin(std::optional<Record> current, const BeginRequest& request, std::uint64_t version_floor,
                             StoreMillis now) {
    if (protocol::late(request, now)) return {driver::late_at(now)};
    const RowHead old = current ? head_of(*current) : RowHead{};
    const BeginVerdict verdict = current ? protocol::judge_begin(old, request, now) : BeginVerdict::counts_as_new;
    if (current && !protocol::acquires(verdict)) return refuse_begin(*std::move(current), verdict, now);

    Record record = with_head(
        {}, protocol::begun_row(current ? &old : nullptr, verdict, request, version_floor, time_at(now)), now);
    record.trace_id = request.trace_id;
    record.operation = request.operation;
    record.instance = request.instance;
    record.request_body = request.request_snapshot;
    record.create_time = current && verdict != BeginVerdict::counts_as_new ? current->create_time : now;
    BeginOutcome outcome = driver::acquired(record.version, record.attempts, record.owner, now);
    outcome.took_over = verdict == BeginVerdict::take_over;
    outcome.counts_as_new = current && verdict == BeginVerdict::counts_as_new;
    return {std::move(outcome), std::move(record)};
}

Decision<FinishOutcome> finish(std::optional<Record> current, const FinishRequest& request, StoreMillis now) {
    if (!current) return {{false, std::nullopt, now}};
    RowHead head = head_of(*current);
    if (!protocol::may_finish(head, request)) return {{false, with_head(*std::move(current), head, now), now}};
    protocol::finish_row(head, request, time_at(now));
    current->response.reset();
    if (request.response) current->response = *request.response;
    if (!request.outcome_ref.empty()) current->outcome_ref = request.outcome_ref;
    return {{true, std::nullopt, now}, with_head(*std::move(current), head, now)};
}

Decision<RenewOutcome> renew(std::optional<Record> current, const RenewRequest& request, StoreMillis now) {
    if (!current || !protocol::may_renew(head_of(*current), request, now)) return {{RenewOutcome::Kind::lost, now}};
    RowHead head = head_of(*current);
    protocol::renew_row(head, request, time_at(now));
    return {{RenewOutcome::Kind::renewed, now}, with_head(*std::move(current), head, now)};
}

std::optional<Record> recover(Record current, const RecoverRequest& request, StoreMillis now) {
    RowHead head = head_of(current);
    if (!protocol::may_recover(head, request, now)) return std::nullopt;
    if (!request.own_instance.empty() && current.instance != request.own_instance) return std::nullopt;
    protocol::lapse_row(head, time_at(now));
    return with_head(std::move(current), head, now);
}

bool may_clean(const Record& current, StoreMillis now) noexcept { return protocol::may_clean(head_of(current), now); }

}  // namespace nebis::record_rules
