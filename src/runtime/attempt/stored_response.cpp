// SPDX-License-Identifier: Apache-2.0
#include "runtime/attempt/stored_response.hpp"

#include "identify/senders/response_binding.hpp"
#include "payload/privacy/credentials.hpp"
#include "payload/privacy/secrets.hpp"
#include "payload/response_size.hpp"
#include "payload/spill_files.hpp"
#include "public/refusals.hpp"
#include "runtime/attempt/call_probe.hpp"
#include "runtime/attempt/execution_state.hpp"

namespace nebis::runtime {

bool is_sealed(const ExecutionState* state) noexcept { return state && state->sealing && state->sealing->on(); }

Result<Response> sealed_for(const ExecutionState* state, Response response, std::string_view trace_id,
                            std::uint64_t version) {
    payload::remove_credentials(response);
    if (state && !state->binding.empty()) identify::remove_binding(response);
    if (state && state->keeps_no_answer && !(response.body.empty() && response.headers.empty()))
        response = Response{response.status, {}, {}, true};
    if (state && !response.tombstone) {
        if (!state->keeps_no_answer && !state->refusal_headers.empty()) response.headers = state->refusal_headers;
        if (!state->keeps_no_answer) add_refusal_type(response, state->refusal_type);
    }
    if (auto safe = is_sealed(state) ? std::nullopt : payload::without_secrets(response)) response = *std::move(safe);
    if (state && !response.tombstone) {
        identify::add_binding(response, state->binding);
        if (!payload::fits_store(response, state->store_limit)) response = Response{response.status, {}, {}, true};
    }
    if (state && response.tombstone) identify::add_binding(response, state->binding);
    if (!is_sealed(state)) return response;
    return state->sealing->seal(response, trace_id, version);
}

Response in_place_of(ExecutionState* state, const Response& answer, std::chrono::milliseconds retention) {
    if (payload::is_spilled(answer)) return answer;
    if (!state || !state->answer_files || answer.tombstone || answer.body.size() > state->spilled_max)
        return Response{answer.status, {}, {}, true};
    if (const auto safe = is_sealed(state) ? std::nullopt : payload::without_secrets(answer))
        return in_place_of(state, *safe, retention);
    if (payload::has_credentials(answer))
        return state->spilled.emplace(state->answer_files->keep(payload::without_credentials(answer), retention));
    return state->spilled.emplace(state->answer_files->keep(answer, retention));
}

Result<void> reach_own_commit(const ExecutionState* state) {
    if (!state || !state->watch || state->watch->reach(CallStage::own_commit) == Interruption::none) return {};
    return Error(ErrorKind::unavailable, "the crash test has interrupted the transaction", {}, "roll it back");
}

}  // namespace nebis::runtime
