// SPDX-License-Identifier: Apache-2.0
// Two records order a branch's calls. The try's record belongs to whichever of try and cancel comes first, and the
// decision's record to whichever of confirm and cancel comes first. Two more make the confirm and the cancel run once.
#include "nebis/branch.hpp"

#include "branch/branch_request.hpp"
#include "branch/phase.hpp"

namespace nebis {
namespace {

using branch::Phase;
using branch::PhaseState;
using PhaseKind = PhaseState::Kind;

BranchAnswer branch_refusal(std::string code, std::string why) {
    return {BranchAnswer::Kind::refused, std::move(why), std::move(code)};
}

BranchAnswer branch_answer(PhaseState state) {
    switch (state.kind) {
        case PhaseKind::done: return {BranchAnswer::Kind::done, std::move(state.text)};
        case PhaseKind::cancelled: return branch_refusal("cancelled", "the branch is cancelled");
        case PhaseKind::rejected: return branch_refusal("rejected", std::move(state.text));
        case PhaseKind::invalid: return branch_refusal("invalid", std::move(state.text));
        case PhaseKind::in_progress: return {BranchAnswer::Kind::in_progress, std::move(state.text)};
        case PhaseKind::absent:
        case PhaseKind::unavailable: break;
    }
    return {BranchAnswer::Kind::unavailable, std::move(state.text)};
}

Handler empty_handler() {
    return {[](const Request&, Execution&) { return Response{200, {}, {}}; }};
}

/// The coordinator repeats a confirm or a cancel until it succeeds, so a refusal must not be stored.
Handler never_rejecting(const Handler& handler) {
    const auto wrap = [](auto body) {
        return [body = std::move(body)](auto&&... arguments) {
            try {
                return body(arguments...);
            } catch (const Rejected& refusal) {
                throw NotExecuted(refusal.what());
            }
        };
    };
    if (handler.runner()) return Handler::atomic(handler.runner(), wrap(handler.in_transaction()));
    return {wrap(handler.blocking())};
}

/// For a record without a body of the user's, which can always be written again.
Policy bookkeeping_policy(const Policy& policy) {
    return {.operation = policy.operation, .on_unknown = OnUnknown::retry, .budget = policy.budget};
}

Result<Phase> open_phase(const Engine& engine, const Policy& common, std::string_view suffix,
                         std::optional<Handler> handler) {
    Policy policy = handler ? common : bookkeeping_policy(common);
    policy.operation.append(suffix);
    policy.lease = common.lease;
    policy.retention = common.retention;
    if (!handler) return Phase::open(engine, std::move(policy), empty_handler(), true);
    if (suffix == ".try") return Phase::open(engine, std::move(policy), *std::move(handler), false);
    return Phase::open(engine, std::move(policy), never_rejecting(*handler), true);
}

}  // namespace

class Branch::Impl {
public:
    Impl(std::vector<std::string> business_key, Phase tried, Phase decided, Phase confirmed, Phase cancelled)
        : business_key_(std::move(business_key)),
          try_(std::move(tried)),
          decision_(std::move(decided)),
          confirm_(std::move(confirmed)),
          cancel_(std::move(cancelled)) {}

    BranchAnswer call(const BranchCall& call) const {
        if (call.transaction.empty()) return branch_refusal("invalid", "the call has no transaction id");
        if (call.branch.empty() && business_key_.empty()) return branch_refusal("invalid", "the call has no branch id");
        const auto request = branch::request_for(call, business_key_);
        if (!request) return without_business_key(call, request.error().message());
        if (call.phase == BranchPhase::try_) return run_try(*request);
        return call.phase == BranchPhase::confirm ? run_confirm(*request) : run_cancel(*request);
    }

private:
    BranchAnswer run_try(const Request& request) const {
        PhaseState tried = try_.run(request);
        if (tried.kind != PhaseKind::done) return branch_answer(std::move(tried));
        // A stored success is no longer true once a cancel has begun.
        PhaseState decided = decision_.read(request);
        const bool holds = decided.kind == PhaseKind::absent || decided.kind == PhaseKind::done;
        return branch_answer(holds ? std::move(tried) : std::move(decided));
    }

    BranchAnswer run_confirm(const Request& request) const {
        PhaseState tried = try_.read(request);
        if (tried.kind == PhaseKind::absent || tried.kind == PhaseKind::rejected)
            return branch_refusal("not-tried", "the branch has no try that succeeded");
        if (tried.kind != PhaseKind::done) return branch_answer(std::move(tried));
        PhaseState decided = decision_.run(branch::without_payload(request));
        return branch_answer(decided.kind == PhaseKind::done ? confirm_.run(request) : std::move(decided));
    }

    BranchAnswer run_cancel(const Request& request) const {
        PhaseState tried = try_.cancel(request);
        if (tried.kind == PhaseKind::cancelled || tried.kind == PhaseKind::rejected) return {BranchAnswer::Kind::done};
        if (tried.kind != PhaseKind::done) return branch_answer(std::move(tried));
        PhaseState decided = decision_.cancel(branch::without_payload(request));
        if (decided.kind == PhaseKind::done) return branch_refusal("confirmed", "the branch is confirmed");
        return branch_answer(decided.kind == PhaseKind::cancelled ? cancel_.run(request) : std::move(decided));
    }

    /// Such a try is refused and noted under its branch id, so that its cancel succeeds. Any other cancel is refused,
    /// because its try may have had the key and reserved something.
    BranchAnswer without_business_key(const BranchCall& call, const std::string& why) const {
        const Request request = branch::request_for(call, {}).value();
        if (call.phase == BranchPhase::try_) {
            if (PhaseState noted = try_.cancel(request); noted.kind != PhaseKind::cancelled)
                return {BranchAnswer::Kind::unavailable, std::move(noted.text)};
        } else if (call.phase == BranchPhase::cancel && try_.read(request).kind == PhaseKind::cancelled) {
            return {BranchAnswer::Kind::done};
        }
        return branch_refusal("invalid", why);
    }

    std::vector<std::string> business_key_;
    Phase try_;
    Phase decision_;
    Phase confirm_;
    Phase cancel_;
};

Result<Branch> Branch::open(const Engine& engine, const BranchDefinition& definition) {
    const Policy& policy = definition.policy;
    if (policy.operation.empty() || !definition.on_try.handler())
        return Error(ErrorKind::misconfigured, "a branch needs a name and a try", {},
                     "set `policy.operation` and `on_try`");
    for (const std::string& pointer : definition.business_key)
        if (!pointer.starts_with('/'))
            return Error(ErrorKind::misconfigured,
                         "the business key '" + pointer + "' of '" + policy.operation + "' is not a JSON pointer", {},
                         "write /" + pointer);
    auto tried = open_phase(engine, policy, ".try", definition.on_try.handler());
    auto decided = open_phase(engine, policy, ".decision", std::nullopt);
    auto confirmed = open_phase(engine, policy, ".confirm", definition.on_confirm.handler());
    auto cancelled = open_phase(engine, policy, ".cancel", definition.on_cancel.handler());
    for (const auto* phase : {&tried, &decided, &confirmed, &cancelled})
        if (!*phase) return phase->error();
    return Branch(std::make_shared<const Impl>(definition.business_key, *std::move(tried), *std::move(decided),
                                               *std::move(confirmed), *std::move(cancelled)));
}

BranchAnswer Branch::call(const BranchCall& call) const { return impl_->call(call); }

}  // namespace nebis
