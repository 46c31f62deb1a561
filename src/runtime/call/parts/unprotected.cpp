// SPDX-License-Identifier: Apache-2.0
#include "runtime/call/parts/unprotected.hpp"

namespace nebis::runtime {
namespace {

telemetry::Would enforcement_would(const protocol::RowView& row) {
    using telemetry::Would;
    if (!row.exists || row.expired || row.status == RecordStatus::fail) return Would::run;
    if (!row.fits) return Would::refuse_mismatch;
    switch (row.status) {
        case RecordStatus::success:
        case RecordStatus::rejected: return Would::replay;
        case RecordStatus::marked: return Would::refuse_duplicate;
        case RecordStatus::unknown: return Would::refuse_unknown;
        default: return Would::refuse_in_progress;
    }
}

}  // namespace

protocol::Action UnprotectedMachine::on(const protocol::Event& event, const RequestHash& hash) {
    using protocol::Action;
    using protocol::Event;
    using Clock = CallContext::Clock;
    const config::OperationSettings& settings = ctx_.settings();
    Action action;
    action.unprotected = true;
    action.recorded = false;
    const bool observed = ctx_.keyed && settings.enforcement == Enforcement::observe;
    switch (event.kind) {
        case Event::Kind::start:
            if (!ctx_.keyed && settings.enforcement == Enforcement::enforce) ctx_.metrics().keyless.add();
            if (observed) {
                try {
                    would_ = ctx_.operation->observed.begin(ctx_.execution.trace_id, hash, Clock::now());
                } catch (const std::bad_alloc&) {  // observing must not fail the request
                    would_ = telemetry::Would::run;
                }
                if (would_ == telemetry::Would::run) {
                    // Another instance may already enforce, so the store may have a record.
                    action.kind = Action::Kind::find;
                    action.until = event.now + settings.budget.count();
                    return action;
                }
                ctx_.metrics().observed[would_].add();
            }
            action.kind = Action::Kind::run;
            return action;
        case Event::Kind::found:
        case Event::Kind::find_failed:
            if (event.kind == Event::Kind::found) would_ = enforcement_would(event.row);
            ctx_.metrics().observed[would_].add();
            action.kind = Action::Kind::run;
            return action;
        case Event::Kind::handled:
            if (observed && would_ == telemetry::Would::run)
                ctx_.operation->observed.finish(ctx_.execution.trace_id,
                                                settings.mode == Mode::mark ? RecordStatus::marked : event.result,
                                                Clock::now() + settings.retention);
            action.kind = Action::Kind::answer;
            action.verdict = event.not_started ? protocol::Verdict::unavailable : protocol::Verdict::fresh;
            action.status = event.result;
            return action;
        case Event::Kind::proceed: action.kind = Action::Kind::done; return action;
        default: return action;  // the caller has left; there is nothing to cancel
    }
}

}  // namespace nebis::runtime
