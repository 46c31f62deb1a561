// SPDX-License-Identifier: Apache-2.0
#include "runtime/call/parts/provider_key_part.hpp"

#include "base/digest.hpp"
#include "identify/request_forms.hpp"
#include "payload/record_details.hpp"
#include "runtime/attempt/provider_key.hpp"

#include <utility>

namespace nebis::runtime {

void ProviderKeyPart::adopt(KeyRule::Kind source) noexcept {
    const Request& request = *ctx_.request;
    ExecutionState& execution = ctx_.execution;
    const bool is_content =
        source == KeyRule::Kind::all_parameters || ctx_.operation->has_window.load(std::memory_order_relaxed);
    const bool is_atomic = ctx_.settings().mode == Mode::atomic;
    execution.is_step = request.step != nullptr;
    // Such a record does not show whether the same content is a retry or a new request.
    execution.lacks_provider_key = is_atomic && is_content && !execution.is_step;
    // In observe mode the provider must not drop a repeat either.
    const ProviderKeyKind kind = is_content || !ctx_.enforced() ? ProviderKeyKind::of_claim
                                 : is_atomic                    ? ProviderKeyKind::constant
                                                                : ProviderKeyKind::named;
    set_provider_key_kind(execution.owner, kind);
    // The service behind a gateway gets the client's own key.
    applies_ = !is_atomic && !execution.is_step && !execution.steps && !identify::proxied_form(request);
}

void ProviderKeyPart::complete(BeginRequest& request) noexcept {
    // After `unknown-retention`, the same content is a new request.
    const bool keeps_expired_key =
        request.unknown_retention_millis > 0 && provider_key_kind(ctx_.execution.owner) == ProviderKeyKind::named;
    asked_first_ = applies_ && !has_read_record_ && (request.take_over_unknown || keeps_expired_key);
    if (!asked_first_) return;
    if (std::exchange(request.take_over_lease, false)) request.lapse = true;
    request.take_over_unknown = false;
    request.unknown_retention_millis = 0;
}

bool ProviderKeyPart::prepare_take_over(const BeginOutcome& outcome) {
    has_read_record_ = false;
    if (!asked_first_ || outcome.kind != BeginOutcome::Kind::unknown || !outcome.record) return false;
    const Record& record = *outcome.record;
    const config::OperationSettings& settings = ctx_.settings();
    const bool has_expired =
        settings.unknown_retention && record.expire_time + settings.unknown_retention->count() <= outcome.now;
    const bool repeats = settings.mode == Mode::execute && settings.on_unknown == OnUnknown::retry;
    if (!has_expired && !repeats) return false;
    if (!has_expired || provider_key_kind(ctx_.execution.owner) == ProviderKeyKind::named)
        ctx_.execution.claimed_provider_key = provider_key_of(record, payload::read_details(record));
    repeats_unknown_attempt_ = !has_expired;
    return has_read_record_ = true;
}

void ProviderKeyPart::claimed(std::uint32_t attempts, bool took_over) noexcept {
    if (!took_over) repeats_unknown_attempt_ = false;
    if (attempts != 0) ctx_.execution.claimed_attempts.store(attempts, std::memory_order_release);
}

void ProviderKeyPart::renew() {
    ExecutionState& execution = ctx_.execution;
    if (applies_ && provider_key_kind(execution.owner) == ProviderKeyKind::named)
        execution.claimed_provider_key = make_provider_key(execution.trace_id, base::to_hex(execution.owner.bytes));
}

RecordStatus ProviderKeyPart::recorded_status(RecordStatus status) const noexcept {
    return repeats_unknown_attempt_ && status == RecordStatus::fail ? RecordStatus::unknown : status;
}

}  // namespace nebis::runtime
