// SPDX-License-Identifier: Apache-2.0
#include "runtime/call/parts/quota_ticket.hpp"

#include "base/coverage_point.hpp"
#include "identify/request_forms.hpp"

namespace nebis::runtime {

bool QuotaTicket::take() {
    if (terms().keys == 0) return true;
    const Request& request = *ctx_.request;
    // The gateway's `credential-bound` gives all users one principal, and tells them apart by their binding.
    const bool is_bound = identify::proxied_form(request) && !request.binding.empty();
    caller_ =
        CallerQuota::caller(*ctx_.operation->name, request.tenant, is_bound ? request.binding : request.principal);
    retry_after_ = ctx_.engine->quota.take(*caller_, terms(), ctx_.now);
    taken_ = retry_after_.count() == 0;
    return taken_;
}

void QuotaTicket::commit() {
    if (!caller_ || committed_) return;
    try {
        if (!taken_) {
            NEBIS_COVER("a key became new between the look and the begin");
            ctx_.engine->quota.count(*caller_, terms(), ctx_.now);
        }
    } catch (const std::bad_alloc&) {  // the quota is off by one key
    }
    committed_ = true;
    taken_ = false;
    ctx_.metrics().quota[telemetry::QuotaDecision::counted].add();
}

void QuotaTicket::release() {
    if (!taken_ || !caller_ || committed_) return;
    try {
        ctx_.engine->quota.give_back(*caller_, terms());
    } catch (const std::bad_alloc&) {  // the quota is off by one key
    }
    taken_ = false;
}

void QuotaTicket::count_verdict(protocol::Verdict verdict) const {
    if (retry_after_.count() == 0 || verdict == protocol::Verdict::unavailable) return;
    const bool refused = verdict == protocol::Verdict::over_quota;
    ctx_.metrics().quota[refused ? telemetry::QuotaDecision::refused : telemetry::QuotaDecision::known].add();
}

}  // namespace nebis::runtime
