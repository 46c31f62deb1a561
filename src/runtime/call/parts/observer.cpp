// SPDX-License-Identifier: Apache-2.0
#include "runtime/call/parts/observer.hpp"

#include "identify/request_forms.hpp"
#include "runtime/call/senders.hpp"

#include <algorithm>

namespace nebis::runtime {

using telemetry::Would;

bool Observer::start() noexcept try {
    would_ = Would::run;
    const auto now = std::chrono::system_clock::now().time_since_epoch();
    auto progress = std::make_unique<Progress>(
        Progress{{hash_.value(), RecordStatus::processing, std::chrono::floor<std::chrono::microseconds>(now).count(),
                  ctx_.execution.binding}});
    progress_ = std::move(progress);
    const Observation& own = progress_->own;
    would_ = ctx_.operation->observed.begin(
        ctx_.execution.trace_id, own, [&](const Observation& earlier) { return judge(earlier, own.hash); }, ctx_.now);
    if (would_ != Would::run) progress_.reset();
    return progress_ != nullptr;
} catch (const std::exception&) {
    progress_.reset();
    return false;
}

void Observer::looked_up(const protocol::Event& event) noexcept try {
    if (!progress_) return;
    if (event.kind == protocol::Event::Kind::find_failed)
        return decide(ctx_.rules().allow_unprotected ? Would::run : Would::refuse_unavailable);
    if (const Record* const record = answers_.record(); record && !event.row.expired) {
        const Observation stored{record->request_hash, event.row.lease_over ? RecordStatus::unknown : record->status,
                                 progress_->own.started_micros,
                                 record->response ? record->response->headers : std::vector<Header>()};
        if (const Would would = judge(stored, hash_.value()); would != Would::run) return decide(would);
    }
    auto& shared = ctx_.operation->shared_observations;
    must_share_ = shared && !ctx_.store().store()->waits_for_this_thread() && shared->try_enter();
    if (!must_share_) decide(Would::run);
} catch (const std::exception&) {  // the request counts as new
}

void Observer::share(Deadline deadline) noexcept try {
    must_share_ = false;
    SharedObservations& shared = *ctx_.operation->shared_observations;
    const Observation& own = progress_->own;
    if (progress_->ticket) return shared.finish(*progress_->ticket, own, deadline);
    decide(shared.begin(
        ctx_.execution.trace_id, own, [&](const Observation& earlier) { return judge(earlier, own.hash); },
        progress_->ticket, deadline));
} catch (const std::exception&) {  // the request counts as new
}

void Observer::decide(Would would) {
    would_ = would == Would::run && !quota_.take() ? Would::refuse_quota : would;
    if (would_ == Would::run) return quota_.commit();
    ctx_.operation->observed.finish(ctx_.execution.trace_id, RecordStatus::fail, CallContext::Clock::time_point::min());
}

void Observer::handled(RecordStatus result) noexcept {
    if (!progress_) return;
    const config::OperationSettings& settings = ctx_.settings();
    RecordStatus& status = progress_->own.status;
    status = would_ != Would::run ? RecordStatus::fail : settings.mode == Mode::mark ? RecordStatus::marked : result;
    if (would_ == Would::run)
        ctx_.operation->observed.finish(ctx_.execution.trace_id, status,
                                        CallContext::Clock::now() + settings.retention);
    must_share_ = progress_->ticket.has_value();
}

void Observer::report(Answer& answer) const noexcept {
    if (!would_) return;
    ctx_.metrics().observed[*would_].add();
    answer.would = telemetry::word_of(*would_);
    const bool is_duplicate = would_ == Would::replay || would_ == Would::refuse_duplicate ||
                              would_ == Would::refuse_in_progress || would_ == Would::refuse_mismatch;
    if (is_duplicate && ctx_.engine->settings.reporting.analysis)
        ctx_.metrics().duplicates.add(ctx_.execution.trace_id, ctx_.request->tenant, ctx_.request->principal);
}

Would Observer::judge(const Observation& earlier, const RequestHash& own_hash) const {
    const config::OperationSettings& settings = ctx_.settings();
    if (earlier.hash != own_hash) {
        if (earlier.status == RecordStatus::fail && correction_.allowed()) return Would::run;
        // The gateway puts the credential into the second half of the hash.
        const auto half = std::span(own_hash.digest).last(own_hash.digest.size() / 2);
        const bool other_credential = identify::proxied_form(*ctx_.request) != nullptr &&
                                      !std::ranges::equal(half, std::span(earlier.hash.digest).last(half.size()));
        return other_credential ? Would::refuse_credential : Would::refuse_mismatch;
    }
    const std::chrono::microseconds age(progress_->own.started_micros - earlier.started_micros);
    switch (earlier.status) {
        case RecordStatus::fail: return Would::run;
        case RecordStatus::marked: return Would::refuse_duplicate;
        case RecordStatus::success:
        case RecordStatus::rejected: return judge_finished(earlier);
        case RecordStatus::processing:
            if (age > settings.lease_max) break;
            return settings.on_duplicate == OnDuplicate::wait ? judge_finished(earlier) : Would::refuse_in_progress;
        case RecordStatus::unknown: break;
    }
    return settings.on_unknown == OnUnknown::retry ? Would::run : Would::refuse_unknown;
}

Would Observer::judge_finished(const Observation& earlier) const {
    if (ctx_.settings().on_finished == OnFinished::refuse) return Would::refuse_duplicate;
    return is_for_sender(*ctx_.engine, *ctx_.operation, *ctx_.request, {200, earlier.binding, {}})
               ? Would::replay
               : Would::refuse_credential;
}

}  // namespace nebis::runtime
