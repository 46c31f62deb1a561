// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/messaging.hpp"
#include "rocketmq_wire.pb.h"

namespace nebis::rocketmq {

/// If the body cannot be decompressed, the result has only Nebis' own headers. Without a key, it is parked.
messaging::Message message_of(const wire::Message& received, const std::string& topic);

/// Returns a copy for the dead-letter topic, with the added headers in place of those of the same names.
wire::Message dead_letter_of(const wire::Message& received, const std::vector<Header>& added);

}  // namespace nebis::rocketmq
