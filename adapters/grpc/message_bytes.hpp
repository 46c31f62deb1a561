// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "identify/request_forms.hpp"

#include <google/protobuf/message.h>

namespace nebis::rpc::detail {

/// The default noise as a .proto file spells it.
inline constexpr std::string_view client_time_field = "client_request_time";
/// That field counts in the keys and hashes of release 0.8.0.
enum class ClientTime : std::uint8_t { is_noise, counts };

/// Returns a function that encodes a copy of the message without its noise, with fields in the order of their numbers
/// and with sorted maps. A field has the same bytes whether or not this program knows it, if the client wrote it so.
std::function<std::string(const identify::NoiseFilter&)> canonical_encoder(const google::protobuf::Message& message,
                                                                           ClientTime client_time);

}  // namespace nebis::rpc::detail
