// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/answer.hpp"

namespace nebis::gateway {

/// Rewrites one of our problem responses as the error object that Stripe's client libraries expect.
void to_stripe_error(Response& problem);

}  // namespace nebis::gateway
