// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/call/parts/call_context.hpp"

namespace nebis::runtime {

/// Replaces the RequestMachine for a request that runs without protection: enforcement is off, the request has no key,
/// or it is only observed. Writes nothing to the store or the gate.
class UnprotectedMachine {
public:
    explicit UnprotectedMachine(const CallContext& context) noexcept : ctx_(context) {}

    protocol::Action on(const protocol::Event& event, const RequestHash& hash);

private:
    const CallContext& ctx_;
    telemetry::Would would_ = telemetry::Would::run;  ///< what enforcement would have done
};

}  // namespace nebis::runtime
