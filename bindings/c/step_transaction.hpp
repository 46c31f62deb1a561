// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "call_handle.hpp"

/// The program's side of a request with steps that commits its result in the program's transaction. Both functions
/// return the call's next stage.
namespace nebis::c {

BlockingCall::Stage prepare_with_steps(nebis_call& call, Response value, const nebis_statement*& statement);
/// `value` counts only after a rollback without a failure.
BlockingCall::Stage end_with_steps(nebis_call& call, const BlockingCall::End& end, Response value = {});

}  // namespace nebis::c
