// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "setup/route.hpp"

namespace nebis::gateway {

/// If the route's section has `webhook`, sets its provider, its caller and the defaults of its policy.
void read_webhook(const Section& section, Route& route);

/// Only the provider's form of success is final. Any other response of the service asks for a redelivery.
Certainty webhook_certainty(const callers::WebhookProvider& provider, const http::Reply& reply, bool has_receipts);

}  // namespace nebis::gateway
