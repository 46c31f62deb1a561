// SPDX-License-Identifier: Apache-2.0
#include "proxy/deliveries.hpp"

#include "base/digest.hpp"
#include "headers.hpp"

namespace nebis::gateway {
namespace {

/// Its value has three digests: of the body, of the content without its noise, and of the query. Release 0.8.0 wrote
/// and reads only the first and the last.
constexpr std::string_view delivery_header = "Nebis-Delivery";
constexpr std::size_t delivery_digest_digits = 16;

std::string delivery_digest(std::string_view bytes) {
    return base::to_hex(base::sha256(bytes)).substr(0, delivery_digest_digits);
}

std::string content_part(const Client& client) {
    return client.content_digest.empty() ? std::string(delivery_digest_digits, '-')
                                         : client.content_digest.substr(0, delivery_digest_digits);
}

/// Returns nothing if the deliveries are equal.
const char* difference_from_delivery(std::string_view digests, const Client& client) {
    if (digests.size() == 3 * delivery_digest_digits && !client.content_digest.empty() &&
        digests.substr(delivery_digest_digits).starts_with(content_part(client)))
        return nullptr;
    if (!digests.starts_with(delivery_digest(client.body)))
        return "the delivery has the key of an earlier one, but its body differs; if it is another event, the key rule "
               "is too wide, so add the event's id to it; if a field changes with each redelivery, list it in `noise`";
    if (!digests.ends_with(delivery_digest(client.request.query)))
        return "the delivery has the key of an earlier one, but its query differs; if that selects another endpoint, "
               "add the parameter to the key rule, as in #query['for']; otherwise list it in `noise`";
    return nullptr;
}

}  // namespace

void add_delivery_digests(Response& stored, const Client& client) {
    // With a limit of 0, any header would make the response too large to replay.
    if (!client.route->compares_deliveries || client.route->max_recorded_bytes == 0) return;
    stored.headers.push_back({std::string(delivery_header), delivery_digest(client.body) + content_part(client) +
                                                                delivery_digest(client.request.query)});
}

void check_delivery_digests(Answer& answer, Client& client) {
    const Header* const stored = http::find_header(answer.response.headers, delivery_header);
    if (stored == nullptr) return;
    const bool is_replay = answer.outcome == Outcome::replayed;
    if (const char* difference = is_replay ? difference_from_delivery(stored->value, client) : nullptr) {
        Shared& shared = client.worker.shared;
        ++shared.differing_deliveries;
        shared.other_delivery_log.write(client.route->name, answer.request_id, difference);
        client.reason = "differing-delivery";
        // Without a digest of its content, a record cannot show that more than the noise differs.
        const bool may_be_noise = client.route->has_noise && stored->value.size() < 3 * delivery_digest_digits;
        if (client.route->refuses_other_deliveries && !may_be_noise) {
            client.outcome = to_string(answer.outcome = Outcome::mismatch);
            answer.message = difference;
            answer.response = {};
        }
    }
    std::erase_if(answer.response.headers,
                  [](const Header& one) { return http::same_name(one.name, delivery_header); });
}

void explain_missing_event_id(Answer& answer, const Client& client) {
    if (!answer.error || answer.error->code() != "key-missing") return;
    answer.message = answer.error->message() +
                     "; correct the route's key rule, or set `key-required: false` to pass on deliveries without an "
                     "event id, such as a handshake";
    answer.error = Error(ErrorKind::rejected_input, answer.message).with_code("key-missing");
    client.worker.shared.webhook_log.write(client.route->name, answer.request_id, answer.message);
}

void acknowledge_finished_event(Answer& answer, const callers::WebhookProvider& provider) {
    Response& stored = answer.response;
    if (answer.outcome != Outcome::replayed || answer.rejected || stored.status >= 300) return;
    if (!stored.tombstone && (!stored.body.empty() || provider.is_success(stored.status, {}))) return;
    stored = {200, {{"Content-Type", "text/plain"}}, provider.is_success(200, {}) ? "" : "success"};
    answer.failure = nullptr;
}

}  // namespace nebis::gateway
