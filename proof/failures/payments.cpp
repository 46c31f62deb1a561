// SPDX-License-Identifier: Apache-2.0
#include "payments.hpp"

#include "support/planted.hpp"

#include <utility>

namespace nebis::proof {

Engine payments_engine(std::shared_ptr<Store> store, std::shared_ptr<Gate> gate, const std::string& more) {
    Engine::Parts parts;
    parts.store = std::move(store);
    parts.gate = std::move(gate);
    parts.configuration =
        "nebis: {idempotent: {scheduler-enabled: false, breaker: {failures: 1000}, local-cache-millis: 0,"
        " key-rule-guard: false, processing-timeout-millis: 0" +
        more + "}}";
    parts.options.use_environment = false;
    parts.log = test::quiet_log;
    return Engine::make(std::move(parts)).value();
}

Policy payments_policy() {
    Policy policy;
    policy.operation = "pay";
    policy.key = fields({"/key"});
    policy.lease = payments_lease;
    policy.lease_max = payments_lease;  // nobody in a batch waits longer for another
    policy.budget = std::chrono::milliseconds(15);
    policy.on_duplicate = OnDuplicate::wait;
    policy.wait = payments_lease;
    return policy;
}

}  // namespace nebis::proof
