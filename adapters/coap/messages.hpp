// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/coap.hpp"
#include "remote_call.hpp"

/// Converts between CoAP messages and the engine's requests and answers.
namespace nebis::coap::detail {

/// Returns nothing if the message lacks the option.
std::optional<std::uint32_t> number_option(const coap_pdu_t* pdu, std::uint16_t number);
Option make_option(std::uint16_t number, std::uint32_t value);

/// Fills the query, the content type and the headers from the options. The key option becomes `Idempotency-Key`.
void read_options(const coap_pdu_t* pdu, std::uint16_t key_option, Request& request);

/// An error code with "word: text" as its diagnostic payload, and with Max-Age if a retry helps.
Reply to_reply(const remote::Problem& problem);
Reply to_reply(const Answer& answer, const Operation& operation, const ServerOptions& options);

}  // namespace nebis::coap::detail
