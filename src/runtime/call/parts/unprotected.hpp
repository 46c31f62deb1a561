// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "protocol/request_machine.hpp"
#include "runtime/call/parts/observer.hpp"

namespace nebis::runtime {

/// Replaces the RequestMachine for a request that runs without protection: enforcement is off, the request has no key,
/// or it is only observed. Writes no record and takes no lock.
class UnprotectedMachine {
public:
    UnprotectedMachine(const CallContext& context, Observer& observer) noexcept : ctx_(context), observer_(observer) {}

    protocol::Action on(const protocol::Event& event);

private:
    const CallContext& ctx_;
    Observer& observer_;
};

}  // namespace nebis::runtime
