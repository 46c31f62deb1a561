// SPDX-License-Identifier: Apache-2.0
#include "nebis/execution.hpp"

#include "base/digest.hpp"
#include "base/exception_info.hpp"
#include "nebis/error.hpp"
#include "runtime/attempt/execution_state.hpp"
#include "runtime/attempt/provider_key.hpp"
#include "runtime/attempt/step_run.hpp"

#include <new>

namespace nebis {
namespace {

/// Used when there is no memory for a handler's own stop source; the lease then counts as lost. Created at start-up.
const std::stop_source stopped_source = [] {
    std::stop_source source;
    source.request_stop();
    return source;
}();

}  // namespace

const std::string& Execution::key() const noexcept { return state_->key; }
const std::string& Execution::operation() const noexcept { return *state_->operation; }
const std::string& Execution::trace_id() const noexcept { return state_->trace_id; }
std::uint32_t Execution::attempt() const noexcept { return state_->attempt.load(std::memory_order_acquire); }
std::uint64_t Execution::fencing_token() const noexcept { return state_->version.load(std::memory_order_acquire); }
const std::string& Execution::request_id() const noexcept { return state_->request_id; }
const std::string& Execution::transaction_id() const noexcept { return state_->transaction_id; }
std::stop_token Execution::stop_token() const noexcept {
    try {
        return state_->stop_token();
    } catch (const std::bad_alloc&) {
        return stopped_source.get_token();
    }
}
bool Execution::holds_lease() const noexcept { return state_->holds_lease(); }

std::string Execution::provider_key() const {
    const runtime::ExecutionState& state = *state_;
    if (state.is_step) return state.key;
    if (state.steps) return runtime::make_provider_key(state.trace_id, state.steps->stored().run);
    if (state.lacks_provider_key)
        throw IdempotentException(
            Error(ErrorKind::misconfigured,
                  "operation '" + *state.operation +
                      "' has no key for a provider, because it commits with its record and its key is its content",
                  {}, "call the provider in a step, or give the request a key from a header or an expression")
                .with_code("provider-key"));
    if (!state.claimed_provider_key.empty()) return state.claimed_provider_key;
    return runtime::derived_provider_key(state.trace_id, state.owner,
                                         state.claimed_attempts.load(std::memory_order_acquire));
}

std::string Execution::owner() const { return base::to_hex(state_->owner.bytes); }

std::chrono::steady_clock::time_point Execution::deadline() const noexcept {
    using Clock = std::chrono::steady_clock;
    return Clock::time_point(Clock::duration(state_->lease_end.load(std::memory_order_acquire)));
}

void Execution::check() const {
    if (!holds_lease())
        throw base::Own<OutcomeUnknown>("the lease of this attempt is lost; another attempt may be running",
                                        OutcomeUnknown::Until::decided);
}

}  // namespace nebis
