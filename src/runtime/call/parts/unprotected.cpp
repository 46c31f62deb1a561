// SPDX-License-Identifier: Apache-2.0
#include "runtime/call/parts/unprotected.hpp"

namespace nebis::runtime {

protocol::Action UnprotectedMachine::on(const protocol::Event& event) {
    using protocol::Action;
    using protocol::Event;
    const config::OperationSettings& settings = ctx_.settings();
    Action action;
    action.unprotected = true;
    action.recorded = false;
    switch (event.kind) {
        case Event::Kind::start:
            if (!ctx_.keyed && !ctx_.request->step && settings.enforcement != Enforcement::off &&
                !observer_.has_verdict())
                ctx_.metrics().keyless.add();
            if (ctx_.keyed && settings.enforcement == Enforcement::observe && observer_.start()) {
                // Another instance may already enforce, so the store may have a record.
                action.kind = Action::Kind::find;
                action.until = event.now + settings.budget.count();
                return action;
            }
            action.kind = Action::Kind::run;
            return action;
        case Event::Kind::found:
        case Event::Kind::find_failed:
            observer_.looked_up(event);
            action.kind = Action::Kind::run;
            return action;
        case Event::Kind::handled:
            observer_.handled(event.result);
            action.kind = Action::Kind::answer;
            action.verdict = event.not_started ? protocol::Verdict::unavailable : protocol::Verdict::fresh;
            action.status = event.result;
            return action;
        case Event::Kind::proceed: action.kind = Action::Kind::done; return action;
        default: return action;  // the caller has left; there is nothing to cancel
    }
}

}  // namespace nebis::runtime
