// SPDX-License-Identifier: Apache-2.0
// `execute`: the effect lies with a bank that can't be rolled back.
#include "payments.hpp"

namespace nebis::sim {
namespace {

template <Bank::Care care>
Handler pay(World& world) {
    return Handler([&world](const Request& request, Execution& execution) {
        const AtWork here(world.evidence, execution);
        take_time(world);
        if (!execution.holds_lease()) ++world.evidence.lost_leases;
        execution.check();
        return world.bank.pay(execution, logical_of(request), care);
    });
}

void at_most_once(proof::KeyHistory&) {}

}  // namespace

/// Nobody knows? The bank does.
const Workload payments_ask{"payments, ask",
                            [](World& world, Policy& policy) {
                                policy.mode = Mode::execute;
                                policy.on_unknown = OnUnknown::ask;
                                policy.outcome_resolver = world.bank.resolver();
                            },
                            pay<Bank::Care::none>, at_most_once};

/// Nobody knows? Wait for an operator.
const Workload payments_hold{"payments, hold",
                             [](World&, Policy& policy) {
                                 policy.mode = Mode::execute;
                                 policy.on_unknown = OnUnknown::hold;
                             },
                             pay<Bank::Care::none>, at_most_once};

/// Nobody knows? Pay again.
const Workload payments_retry{"payments, retry",
                              [](World&, Policy& policy) {
                                  policy.mode = Mode::execute;
                                  policy.on_unknown = OnUnknown::retry;
                              },
                              pay<Bank::Care::none>, [](proof::KeyHistory& history) { history.at_least_once = true; }};

/// Nobody knows? Pay again, at a bank that honours the fencing token.
const Workload payments_fenced{"payments, fenced",
                               [](World&, Policy& policy) {
                                   policy.mode = Mode::execute;
                                   policy.on_unknown = OnUnknown::retry;
                               },
                               pay<Bank::Care::tokens>,
                               [](proof::KeyHistory& history) { history.at_least_once = history.fenced = true; }};

}  // namespace nebis::sim
