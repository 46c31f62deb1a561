// SPDX-License-Identifier: Apache-2.0
#include "runtime/backend/refused_writes.hpp"

#include "protocol/record_rules.hpp"

#include <optional>
#include <utility>
#include <vector>

namespace nebis::runtime {
namespace {

/// A disk quota, and a full disk under some file systems, show as I/O errors.
bool may_still_read(const Error& error) noexcept {
    return error.kind() != ErrorKind::overloaded && (refuses_only_writes(error) || error.code().ends_with("-io"));
}

/// Returns nothing if the begin would have changed the record, or may have done so.
std::optional<BeginOutcome> outcome_without_write(const BeginRequest& request, FindOutcome found) {
    if (!found.record || found.record->owner == request.owner) return std::nullopt;
    const Record& record = *found.record;
    protocol::RowHead head;
    head.status = record.status;
    head.version = record.version;
    head.owner = record.owner;
    head.attempts = record.attempts;
    head.request_hash = record.request_hash;
    head.lease_expire_time = record.lease_expire_time;
    head.expire_time = record.expire_time;
    const protocol::BeginVerdict verdict = protocol::judge_begin(head, request, found.now);
    if (protocol::acquires(verdict) || verdict == protocol::BeginVerdict::lapse) return std::nullopt;
    BeginOutcome outcome = protocol::refused_begin(head, verdict, found.now);
    if (outcome.kind != BeginOutcome::Kind::in_progress && outcome.kind != BeginOutcome::Kind::mismatch)
        outcome.record = std::move(found.record);
    return outcome;
}

}  // namespace

bool refuses_only_writes(const Error& error) noexcept {
    const std::string_view code = error.code();
    return code.ends_with("-full") || code == "redis-misconf" || code == "redis-noreplicas";
}

void answer_by_reading(StoreSession& session, std::span<const BeginRequest> in, std::span<Result<BeginOutcome>> out,
                       Deadline deadline) {
    std::vector<std::size_t> refused;
    std::vector<FindRequest> finds;
    for (std::size_t i = 0; i < in.size(); ++i) {
        if (out[i] || !may_still_read(out[i].error())) continue;
        refused.push_back(i);
        finds.push_back({in[i].trace_id});
    }
    if (refused.empty()) return;
    std::vector<Result<FindOutcome>> found(finds.size(), FindOutcome{});
    session.find(finds, found, deadline);
    for (std::size_t i = 0; i < refused.size(); ++i)
        if (found[i])
            if (auto outcome = outcome_without_write(in[refused[i]], *std::move(found[i])))
                out[refused[i]] = *std::move(outcome);
}

}  // namespace nebis::runtime
