// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "atomic_call.hpp"
#include "blocking_call.hpp"
#include "errors.hpp"
#include "handles.hpp"
#include "inputs.hpp"
#include "outputs.hpp"
#include "queued_call.hpp"
#include "remote_call.hpp"
#include "runtime/engine/core.hpp"

struct nebis_call {
    using Stage = nebis::c::BlockingCall::Stage;

    nebis::Answer& engine_answer() const noexcept { return async ? async->answer() : blocking->answer(); }
    std::optional<nebis::Execution> execution() const { return async ? async->execution() : blocking->execution(); }
    bool has_transaction() const noexcept { return (has_steps && blocking) || (own_transaction && !held); }
    bool was_forked() const noexcept { return open->engine.core()->inherited(); }

    std::shared_ptr<nebis::c::OpenEngine> open;
    std::shared_ptr<const nebis::http::Presentation> presentation;  ///< its operation's
    std::shared_ptr<nebis::c::BlockingCall> blocking;               ///< for a blocking call
    std::shared_ptr<nebis::c::QueuedCall> async;                    ///< for a non-blocking call
    std::optional<nebis::c::AtomicCall> atomic;
    void* context = nullptr;
    bool own_transaction = false;
    bool held = false;  ///< after `nebis_leave_transaction`
    bool own_coordinator = false;
    bool has_steps = false;  ///< a blocking call may then commit its result in the program's transaction
    bool is_abandoned = false;
    Stage stage = Stage::claiming;  ///< of a blocking call
    nebis::c::FirstCaller first_caller;
    std::exception_ptr http_failure;  ///< why `nebis_prepare` did not accept an HTTP status

    // What the program has been shown, each after the storage that it points into.
    std::string key, trace_id, transaction_id, request_id;
    std::optional<nebis_attempt> attempt;
    nebis::SqlStatement mark, finish;
    std::vector<nebis_parameter> parameters;
    nebis_statement statement{};
    nebis::remote::Problem problem;
    std::string refusal_type;
    nebis::c::ResponseView response;
    std::optional<nebis_answer> answer;
    nebis::Response http;
    nebis::c::ResponseView http_view;
};

namespace nebis::c {

using OwnedCall = std::unique_ptr<nebis_call, void (*)(nebis_call*)>;
/// What `nebis_begin` does with a request.
OwnedCall begin_call(const nebis_operation& operation, Request request);

inline nebis_status forked() { return misuse("this call began before a fork(); only the parent process can end it"); }

}  // namespace nebis::c
