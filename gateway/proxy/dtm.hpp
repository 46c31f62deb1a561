// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/answer.hpp"

namespace nebis::gateway {

/// Rewrites one of our problem responses for dtm, which takes 409 for a final refusal and 425 for "call again".
void to_dtm_answer(Response& problem);

}  // namespace nebis::gateway
