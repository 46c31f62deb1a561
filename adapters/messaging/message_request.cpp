// SPDX-License-Identifier: Apache-2.0
#include "message_request.hpp"

#include "admin/consumers/origins.hpp"
#include "base/ascii.hpp"
#include "base/digest.hpp"
#include "identify/body/canonical.hpp"
#include "identify/message_ids.hpp"
#include "identify/request_forms.hpp"
#include "nebis/detail/defaults.hpp"

#include <algorithm>
#include <array>

namespace nebis::messaging {
namespace {

// Stored hashes depend on these lists and on their order.
constexpr auto type_headers = std::to_array<std::string_view>({"type",
                                                               "eventType",
                                                               "event-type",
                                                               "event_type",
                                                               "messageType",
                                                               "message-type",
                                                               "message_type",
                                                               "__TypeId__",
                                                               "task",
                                                               "ce_type",
                                                               "ce_source",
                                                               "ce_subject",
                                                               "cloudEvents_type",
                                                               "cloudEvents_source",
                                                               "cloudEvents_subject",
                                                               "cloudEvents:type",
                                                               "cloudEvents:source",
                                                               "cloudEvents:subject",
                                                               "ce-type",
                                                               "ce-source",
                                                               "ce-subject"});
constexpr auto event_id_headers =
    std::to_array<std::string_view>({"ce_id", "cloudEvents_id", "cloudEvents:id", "ce-id"});

std::shared_ptr<identify::RequestForms> forms_of(const Message& message, std::string_view exact_trace_id) {
    std::string framed;
    base::append_framed(framed, exact_trace_id);
    base::append_framed(framed, message.parameter("type"));
    for (const std::string_view name : type_headers) base::append_framed(framed, message.header(name));
    // One request may cause several events, and pass its key on to all of them.
    const bool inherited_key = !message.header(nebis::detail::default_key_header).empty();
    for (const std::string_view name : event_id_headers)
        base::append_framed(framed, inherited_key ? message.header(name) : std::string_view());
    // A Celery retry has the first message's headers and body, but is no copy of it.
    base::append_framed(framed, message.header("task").empty() ? std::string_view() : message.header("retries"));
    for (const std::string& part : message.address) base::append_framed(framed, part);

    const base::Digest digest = base::sha256(framed);
    auto forms = std::make_shared<identify::RequestForms>();
    auto& envelope = forms->envelope.emplace();
    std::copy_n(digest.begin(), envelope.size(), envelope.begin());
    return forms;
}

bool loses_bytes_when_trimmed(const Header& header) { return base::trim(header.value).size() != header.value.size(); }

Request with_exact_headers(Request request) {
    for (Header& header : request.headers)
        if (loses_bytes_when_trimmed(header)) header.value = "base64:" + base::to_base64url(header.value);
    return request;
}

bool belongs_to_another_message(const Record& record, const Request& request) {
    const auto& envelope = *request.forms->envelope;
    return identify::without_steps_flag(record.request_hash.scheme) == identify::received_scheme &&
           !std::equal(envelope.rbegin(), envelope.rend(), record.request_hash.digest.rbegin());
}

}  // namespace

std::array<unsigned char, 16> envelope_of(const Message& message, std::string_view exact_key) {
    return *forms_of(message, exact_key)->envelope;
}

std::string content_type_of(const Message& message) {
    std::string_view type = message.content_type;
    type = base::trim(base::next_piece(type, ';'));
    if (!type.empty() && type != "text/plain" && type != "application/octet-stream") return message.content_type;
    std::string_view body = message.body;
    if (body.starts_with("\xEF\xBB\xBF")) body.remove_prefix(3);
    body = base::trim(body);
    if (body.starts_with('{') || body.starts_with('[')) return "application/json";
    return body.starts_with('<') ? "application/xml" : "application/octet-stream";
}

void Message::find_id(std::string_view place) {
    if (!id.empty()) return;
    identify::MessageId found = identify::message_id({.headers = headers, .body = body, .position = place});
    if (found.id.empty()) return;
    id = std::move(found.id);
    id_kind = found.source == identify::MessageId::Source::position ? IdKind::position : IdKind::convention;
}

std::shared_ptr<const identify::RequestForms> MessageRequests::forms_for(const Message& message,
                                                                         std::string_view exact_id) const {
    auto forms = forms_of(message, exact_id);
    forms->origin = admin::origin_of(operation_, origin_, message.redelivered);
    return forms;
}

bool MessageRequests::uses_id(const Message& message, const Request& without_id) const {
    if (message.id_kind == IdKind::own) return !message.id.empty();
    // Release 0.2.0 did not know this id. A rule such as `#parameters['id'] ?: #body.order` must keep the key it made.
    const auto earlier = engine_.trace_id(operation_, without_id);
    return earlier ? earlier->empty() : earlier.error().kind() == ErrorKind::rejected_input;
}

MessageRequest MessageRequests::of(const Message& message) const {
    Request trimmed{.content_type = content_type_of(message),
                    .body = message.body,
                    .headers = message.headers,
                    .principal = group_,
                    .parameters = message.parameters,
                    .forms = forms_for(message, {})};
    if (uses_id(message, trimmed)) trimmed.parameters.push_back({"id", message.id});
    if (std::ranges::none_of(message.headers, loses_bytes_when_trimmed)) return {std::move(trimmed)};

    Request exact = with_exact_headers(trimmed);
    const auto trimmed_id = engine_.trace_id(operation_, trimmed), exact_id = engine_.trace_id(operation_, exact);
    if (!trimmed_id || !exact_id || trimmed_id->empty() || *trimmed_id == *exact_id) return {std::move(trimmed)};
    trimmed.forms = exact.forms = forms_for(message, *exact_id);

    // The exact key comes first, because the other message's record may have expired.
    auto record = engine_.inspect(operation_, exact);
    if (record && *record) return {std::move(exact)};
    if (record) record = engine_.inspect(operation_, trimmed);
    if (!record) return {std::move(trimmed), record.error()};
    if (*record && belongs_to_another_message(**record, trimmed)) return {std::move(exact)};
    return {std::move(trimmed)};
}

}  // namespace nebis::messaging
