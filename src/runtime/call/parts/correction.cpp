// SPDX-License-Identifier: Apache-2.0
#include "runtime/call/parts/correction.hpp"

#include "base/coverage_point.hpp"
#include "identify/senders/sender.hpp"
#include "payload/step_journal.hpp"

namespace nebis::runtime {
namespace {

/// True if the key is free for a request with this hash.
Result<bool> purge_if_failed(StoreSession& session, std::string_view trace_id, const RequestHash& hash,
                             Deadline deadline) {
    const FindRequest request{trace_id};
    Result<FindOutcome> found = Error(ErrorKind::internal, "no result set");
    session.find({&request, 1}, {&found, 1}, deadline);
    if (!found) return found.error().kind() == ErrorKind::corrupt ? Result<bool>(false) : std::move(found).error();
    const std::optional<Record>& record = found->record;
    if (!record || record->request_hash == hash) return true;
    if (!Correction::may_replace(*record)) return false;
    auto purged = session.purge(trace_id, record->version, deadline);
    if (!purged) return purged;
    return true;  // if another call was faster, the next begin finds its record
}

}  // namespace

bool Correction::may_replace(const Record& record) noexcept {
    return record.status == RecordStatus::fail || (is_terminal(record.status) && record.response &&
                                                   payload::has_mark(*record.response, payload::declined_header));
}

bool Correction::allowed() const {
    const CorrectedRequests setting = ctx_.settings().corrected_requests;
    if (!ctx_.request) return false;
    if (setting != CorrectedRequests::automatic) return setting == CorrectedRequests::allow;
    const auto& sender = ctx_.request->sender;
    if (sender && sender->entry_point == identify::Sender::EntryPoint::http_library &&
        ctx_.settings().mode == Mode::atomic)
        return true;
    return key_source_ == KeyRule::Kind::expression || key_source_ == KeyRule::Kind::fields;
}

std::shared_ptr<StoreJob> Correction::start(const RequestHash& hash, const StoreDeadline& deadline,
                                            bool after_mismatch) {
    NEBIS_COVER("looked for a failed record behind a mismatch");
    ++tries_;
    result_ = std::make_shared<Result<bool>>(false);
    StoreJob::Other work = [result = result_, trace_id = ctx_.execution.trace_id, hash, after_mismatch](
                               StoreSession* session, const Error* error, Deadline until) {
        *result = session ? purge_if_failed(*session, trace_id, hash, until) : Result<bool>(*error);
        if (result->has_value() && !after_mismatch) *result = true;
        return result->has_value() || !is_outage(result->error());
    };
    return std::make_shared<StoreJob>(telemetry::StoreOp::other, std::move(work), deadline, nullptr);
}

Result<bool> Correction::take_result() {
    Result<bool> free = std::move(*std::exchange(result_, nullptr));
    if (free && !*free) tries_ = max_tries;
    return free;
}

}  // namespace nebis::runtime
