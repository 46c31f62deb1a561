// SPDX-License-Identifier: Apache-2.0
#include "consumers/messages.hpp"

#include "admin/consumers/origins.hpp"
#include "base/ascii.hpp"
#include "base/digest.hpp"
#include "errors.hpp"
#include "handles.hpp"
#include "identify/expression/key_parts.hpp"
#include "identify/message_ids.hpp"
#include "identify/request_forms.hpp"
#include "inputs.hpp"
#include "message_request.hpp"
#include "nebis/detail/defaults.hpp"
#include "runtime/context/operation_state.hpp"

namespace nebis::c {
namespace {

std::string key_of_message(const nebis_message& from, const messaging::Message& message) {
    std::string key(message.header(nebis::detail::default_key_header));
    if (key.empty()) {
        std::string id(view(from.id)), position;
        if (from.broker == NEBIS_KAFKA)
            position = identify::kafka_position(message.position, from.timestamp, message.headers);
        if (from.broker == NEBIS_ROCKETMQ) {
            id = identify::rocketmq_id(id, view(from.routing));
            position = message.position;
        }
        key = identify::message_id({id, message.headers, view(from.body), position}).id;
    }
    return key.size() > identify::max_key_bytes ? base::to_hex(base::sha256(key)) : key;
}

/// Key rules trim a header. Returns the header's bytes if that loses some, so that they count in the hash.
std::string_view untrimmed_key(const messaging::Message& message, const KeyRule& rule) {
    std::string_view key;
    if (rule.kind() == KeyRule::Kind::header) key = message.header(rule.text());
    if (rule.kind() == KeyRule::Kind::automatic) key = message.header(nebis::detail::default_key_header);
    return base::trim(key).size() == key.size() ? std::string_view() : key;
}

}  // namespace

messaging::Message message_of(const nebis_message& from) {
    messaging::Message message{.headers = headers_of(from.headers, from.header_count),
                               .parameters = {{"type", std::string(view(from.type))}},
                               .position = std::string(view(from.position)),
                               .address = {std::string(view(from.topic)), std::string(view(from.routing))},
                               .redelivered = (from.flags & NEBIS_REDELIVERED) != 0};
    const bool kafka = from.broker == NEBIS_KAFKA;
    if (kafka) message.address.front() = identify::kafka_original_topic(message.address.front(), message.headers);
    if (!view(from.partition).empty())
        message.log_offset = messaging::LogOffset{std::string(view(from.partition)), from.offset,
                                                  std::max<std::int64_t>(from.timestamp, 0), kafka};
    return message;
}

void add_message_forms(Request& request, const nebis_message& from, const nebis_operation& operation) {
    const messaging::Message message = message_of(from);
    auto forms = std::make_shared<identify::RequestForms>(request.forms ? *request.forms : identify::RequestForms());
    forms->from_binding = true;
    if ((from.flags & NEBIS_ANY_ADDRESS) == 0) {
        forms->received.reset();
        forms->envelope = messaging::envelope_of(
            message, untrimmed_key(message, operation.operation.state()->identifier.rules().key));
    }
    if ((from.flags & NEBIS_ID_IS_KEY) != 0) forms->message_key = key_of_message(from, message);
    if (!forms->message_key.empty())
        forms->origin = admin::origin_of(operation.operation, view(from.origin), message.redelivered);
    request.forms = std::move(forms);
}

}  // namespace nebis::c
