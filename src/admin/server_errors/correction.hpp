// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "admin/admin_state.hpp"

/// Compares and combines the response that an operator gives with the one that is stored.
namespace nebis::admin {

/// Completes a correction with the parts of the stored response that the operator has left out.
/// **Errors**: `rejected_input` "invalid" if nothing is given, or a part that should stay cannot be read.
Result<Resolution> complete_correction(const RecordView& view, const Action& action, Resolution given);

/// False if the action would have stored another status or body than the record has.
bool has_given_response(const RecordView& view, const Action& action, const Resolution& given);

}  // namespace nebis::admin
