// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/context/engine_context.hpp"
#include "runtime/context/operation_state.hpp"

#include <vector>

/// Applies identify/senders/response_binding.hpp to a call. A request without a sender is left alone.
namespace nebis::runtime {

/// The headers to store with the request's claim and response.
std::vector<Header> binding_for(const EngineContext& engine, OperationState& operation, const Request& request,
                                const identify::Identity& identity);

/// Whether the request's sender may get this stored response.
bool is_for_sender(const EngineContext& engine, const OperationState& operation, const Request& request,
                   const Response& stored);
/// Turns a replay into a refusal if its response belongs to another sender.
void check_sender(EngineContext& engine, OperationState& operation, const Request& request, Answer& answer) noexcept;

}  // namespace nebis::runtime
