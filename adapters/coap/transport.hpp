// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/coap.hpp"

#include <memory>

namespace nebis::coap::detail {

using Context = std::unique_ptr<coap_context_t, decltype(&coap_free_context)>;

/// **Errors**: throws `IdempotentException`, as does `listen_on`.
Context make_context(const ServerOptions& options);
/// Adds a UDP endpoint and returns its port.
std::uint16_t listen_on(coap_context_t* context, const std::string& address);

/// Writes a reply into a response. libcoap serves the further blocks of a large payload.
void write_reply(Reply reply, coap_resource_t* resource, coap_session_t* session, const coap_pdu_t* request,
                 coap_pdu_t* response);

/// A request whose response is sent after libcoap's handler has returned. libcoap's own `coap_register_async` always
/// acknowledges first, which doubles the datagrams of a quick handler.
class Deferred {
public:
    /// Suppresses `response`, which libcoap would send as an empty acknowledgement.
    Deferred(coap_resource_t* resource, coap_session_t* session, const coap_pdu_t* request, coap_pdu_t* response);

    /// Tells the device to stop retransmitting. The response then follows separately.
    void acknowledge();
    /// Answers a retransmission of the request.
    void repeat(coap_pdu_t* response) const;
    void send(Reply reply);

private:
    coap_resource_t* resource_;
    std::unique_ptr<coap_session_t, decltype(&coap_session_release)> session_;
    std::unique_ptr<coap_pdu_t, decltype(&coap_delete_pdu)> request_;  ///< the token and options, without the payload
    bool acknowledged_ = false;
};

}  // namespace nebis::coap::detail
