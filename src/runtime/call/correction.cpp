// SPDX-License-Identifier: Apache-2.0
// `corrected-requests`: a different request takes over a FAIL record. After a mismatch the record is read, and if it is
// FAIL it is purged by version; then the call begins again. A FAIL record has no live attempt and changes only with a
// new version, and every store keeps fencing tokens growing across a purge. The request machine sees the last begin.
#include "base/coverage_point.hpp"
#include "runtime/call/call.hpp"

#include <utility>

namespace nebis::runtime {
namespace {

/// Other requests may fail under the same key between a purge and the next begin.
constexpr std::uint8_t most_corrections = 3;

/// True if the key is free for a request with this hash.
Result<bool> purge_if_failed(StoreSession& session, std::string_view trace_id, const RequestHash& hash,
                             Deadline deadline) {
    const FindRequest request{trace_id};
    Result<FindOutcome> found = Error(ErrorKind::internal, "no result set");
    session.find({&request, 1}, {&found, 1}, deadline);
    if (!found) return found.error().kind() == ErrorKind::corrupt ? Result<bool>(false) : std::move(found).error();
    const std::optional<Record>& record = found->record;
    if (!record || record->request_hash == hash) return true;
    if (record->status != RecordStatus::fail) return false;
    auto purged = session.purge(trace_id, record->version, deadline);
    if (!purged) return purged;
    return true;  // if another call was faster, the next begin finds its record
}

}  // namespace

bool Call::allows_correction() const {
    const config::OperationSettings& settings = operation_->settings;
    if (!request_) return false;
    if (settings.corrected_requests != CorrectedRequests::automatic)
        return settings.corrected_requests == CorrectedRequests::allow;
    return key_source_ == KeyRule::Kind::expression || key_source_ == KeyRule::Kind::fields;
}

bool Call::may_correct(const BeginOutcome& outcome) const {
    return outcome.kind == BeginOutcome::Kind::mismatch && corrections_ < most_corrections && allows_correction();
}

Call::Next Call::correct() {
    NEBIS_COVER("looked for a failed record behind a mismatch");
    ++corrections_;
    // The job has its own result: a driver that misses the deadline may still write it while this call goes on.
    correction_ = std::make_shared<Result<bool>>(false);
    StoreJob::Other work = [result = correction_, trace_id = execution_.trace_id, hash = hash_](
                               StoreSession* session, const Error* error, Deadline deadline) {
        *result = session ? purge_if_failed(*session, trace_id, hash, deadline) : Result<bool>(*error);
        return result->has_value() || !is_outage(result->error());
    };
    const Deadline deadline{std::chrono::milliseconds(action_.until)};
    return to_store(std::make_shared<StoreJob>(telemetry::StoreOp::other, std::move(work), deadline, nullptr));
}

Call::Next Call::corrected() {
    Result<bool> free = std::move(*std::exchange(correction_, nullptr));
    if (!free) return correction_failed(std::move(free).error());
    const bool inside = action_.kind == Action::Kind::run_atomic;
    if (!*free) {
        BeginOutcome mismatch;
        mismatch.kind = BeginOutcome::Kind::mismatch;
        corrections_ = most_corrections;
        if (!inside) return begun(std::move(mismatch));
        AtomicReport report;
        report.kind = AtomicReport::Kind::found;
        report.begun = std::move(mismatch);
        return atomic_ended(std::move(report));
    }
    // The new record gets the hash of new records, whatever the old one was compared with.
    auto hash = identify::Identification(operation_->identifier, *request_).hash();
    if (!hash) return correction_failed(std::move(hash).error());
    hash_ = *hash;
    rehashed_ = 0;
    return inside ? run_atomic(action_) : begin(action_);
}

/// Nothing was claimed, even if the purge may have been applied.
protocol::Event Call::correction_failed(Error error) {
    correction_ = nullptr;
    if (error.kind() == ErrorKind::maybe_applied)
        error = Error(ErrorKind::unavailable, error.message(), error.detail(), error.hint());
    if (action_.kind != Action::Kind::run_atomic) return not_begun(std::move(error), false);
    AtomicReport report;
    report.error = std::move(error);
    return atomic_ended(std::move(report));
}

}  // namespace nebis::runtime
