// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "proxy/client.hpp"

/// On a webhook route, the engine compares only keys, so that a delivery that has failed never blocks the next one. But
/// the user's key rule may give two events one key. So the stored response has digests of the delivery that has
/// succeeded.
namespace nebis::gateway {

void add_delivery_digests(Response& stored, const Client& client);
/// Removes the digests. A replay for a delivery that differs is logged and counted, and may become a mismatch.
void check_delivery_digests(Answer& answer, Client& client);
/// Logs the refusal of a delivery without an event id, and adds the remedy to it.
void explain_missing_event_id(Answer& answer, const Client& client);

/// Gives a finished event whose response is not stored the provider's form of success, which ends its redeliveries.
void acknowledge_finished_event(Answer& answer, const callers::WebhookProvider& provider);

}  // namespace nebis::gateway
