// SPDX-License-Identifier: Apache-2.0
#include "transport.hpp"

#include "base/host_port.hpp"
#include "base/number.hpp"
#include "messages.hpp"

#include <netdb.h>

#include <cerrno>
#include <cstring>
#include <new>
#include <system_error>

namespace nebis::coap::detail {
namespace {

const std::uint8_t* bytes_of(const std::string& text) { return reinterpret_cast<const std::uint8_t*>(text.data()); }

/// libcoap does not send an empty non-confirmable response.
void suppress(coap_pdu_t* response) { coap_pdu_set_type(response, COAP_MESSAGE_NON); }

/// RFC 7967
bool is_wanted(const coap_pdu_t* request, int code) {
    return (number_option(request, COAP_OPTION_NORESPONSE).value_or(0) & (1U << (code / 100 - 1))) == 0;
}

}  // namespace

Context make_context(const ServerOptions& options) {
    constexpr unsigned max_idle_sessions = 4096;  // libcoap has no limit by default, and scans them in each round
    coap_startup();
    Context context(coap_new_context(nullptr), &coap_free_context);
    if (!context || coap_context_get_coap_fd(context.get()) < 0)
        throw IdempotentException(Error(ErrorKind::unsupported, "libcoap could not create a context with epoll"));
    coap_context_set_block_mode(context.get(), COAP_BLOCK_USE_LIBCOAP);
    coap_context_set_max_idle_sessions(context.get(), max_idle_sessions);
    coap_register_option(context.get(), options.key_option);
    return context;
}

std::uint16_t listen_on(coap_context_t* context, const std::string& address) {
    const auto parts = base::split_host_port(address);
    const std::string host(parts.host), port = std::to_string(parts.port_or(0));
    addrinfo hints{};
    hints.ai_socktype = SOCK_DGRAM;
    addrinfo* found = nullptr;
    if (!parts.port || getaddrinfo(host.c_str(), port.c_str(), &hints, &found) != 0) {
        throw IdempotentException(Error(ErrorKind::misconfigured, "the CoAP address \"" + address + "\" is invalid", {},
                                        "write host and port, such as 127.0.0.1:5683 or [::1]:5683"));
    }
    coap_address_t local;
    coap_address_init(&local);
    local.size = found->ai_addrlen;
    std::memcpy(&local.addr, found->ai_addr, found->ai_addrlen);
    freeaddrinfo(found);

    const coap_endpoint_t* endpoint = coap_new_endpoint(context, &local, COAP_PROTO_UDP);
    if (endpoint == nullptr) {
        const std::string reason = std::generic_category().message(errno);
        throw IdempotentException(Error(ErrorKind::unavailable, "the CoAP server cannot listen on " + address, reason));
    }
    std::string_view bound = coap_endpoint_str(endpoint);  // "127.0.0.1:5683 UDP"
    bound = bound.substr(bound.rfind(':') + 1);
    return base::parse_port(bound.substr(0, bound.find(' ')));
}

void write_reply(Reply reply, coap_resource_t* resource, coap_session_t* session, const coap_pdu_t* request,
                 coap_pdu_t* response) {
    coap_pdu_set_code(response, static_cast<coap_pdu_code_t>(COAP_RESPONSE_CODE(reply.code)));
    if (reply.content_format) reply.options.push_back(make_option(COAP_OPTION_CONTENT_FORMAT, *reply.content_format));
    const auto block = number_option(request, COAP_OPTION_BLOCK1);
    if (block && reply.code < 300 && !number_option(response, COAP_OPTION_BLOCK1))
        reply.options.push_back(make_option(COAP_OPTION_BLOCK1, *block));
    for (const auto& [number, value] : reply.options) coap_add_option(response, number, value.size(), bytes_of(value));
    if (reply.payload.empty()) return;

    // An error about a later block must not be cut into blocks itself.
    if (number_option(request, COAP_OPTION_BLOCK2).value_or(0) >> 4 != 0) {
        coap_add_data(response, reply.payload.size(), bytes_of(reply.payload));
        return;
    }
    const std::unique_ptr<coap_string_t, decltype(&coap_delete_string)> query(coap_get_query(request),
                                                                              &coap_delete_string);
    auto* payload = new std::string(std::move(reply.payload));
    const auto release = [](coap_session_t*, void* text) { delete static_cast<std::string*>(text); };
    coap_add_data_large_response(resource, session, request, response, query.get(), 0, -1, 0, payload->size(),
                                 bytes_of(*payload), release, payload);
}

Deferred::Deferred(coap_resource_t* resource, coap_session_t* session, const coap_pdu_t* request, coap_pdu_t* response)
    : resource_(resource),
      session_(coap_session_reference(session), &coap_session_release),
      request_(nullptr, &coap_delete_pdu) {
    const coap_bin_const_t token = coap_pdu_get_token(request);
    request_.reset(coap_pdu_duplicate(request, session, token.length, token.s, nullptr));
    if (!request_) throw std::bad_alloc();
    coap_pdu_set_mid(request_.get(), coap_pdu_get_mid(request));
    suppress(response);
}

void Deferred::acknowledge() {
    coap_send_ack(session_.get(), request_.get());  // does nothing for a non-confirmable request
    acknowledged_ = true;
}

void Deferred::repeat(coap_pdu_t* response) const {
    if (!acknowledged_) suppress(response);
}

void Deferred::send(Reply reply) {
    if (!is_wanted(request_.get(), reply.code)) {
        if (!acknowledged_) acknowledge();
        return;
    }
    coap_session_t* session = session_.get();
    const coap_pdu_type_t asked = coap_pdu_get_type(request_.get());
    const bool piggybacked = asked == COAP_MESSAGE_CON && !acknowledged_;
    std::unique_ptr<coap_pdu_t, decltype(&coap_delete_pdu)> response(
        coap_pdu_init(piggybacked ? COAP_MESSAGE_ACK : asked, COAP_EMPTY_CODE,
                      piggybacked ? coap_pdu_get_mid(request_.get()) : coap_new_message_id(session),
                      coap_session_max_pdu_size(session)),
        &coap_delete_pdu);
    const coap_bin_const_t token = coap_pdu_get_token(request_.get());
    if (!response || coap_add_token(response.get(), token.length, token.s) == 0) return;  // as if the datagram was lost
    write_reply(std::move(reply), resource_, session, request_.get(), response.get());
    coap_send(session, response.release());
}

}  // namespace nebis::coap::detail
