// SPDX-License-Identifier: Apache-2.0
// A message's headers and body, from which its id is taken.
#include "claim.hpp"
#include "header_lines.hpp"
#include "identify/message_ids.hpp"

#include <cstdint>

using namespace nebis;
using identify::MessageId;

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    const Request message = request_from_lines({reinterpret_cast<const char*>(data), size});
    identify::MessageFields fields{.headers = message.headers, .body = message.body};
    const MessageId found = identify::message_id(fields);
    claim(found.id.empty() == (found.source == MessageId::Source::none), "an id has a source");
    claim(identify::kafka_header_id(message.headers).empty() || !found.id.empty(), "an id of release 0.2.0 is found");

    const std::string position = identify::kafka_position("orders/0@7", 1, message.headers);
    fields.position = position;
    claim(identify::message_id(fields).id == (found.id.empty() ? position : found.id), "the position comes last");
    fields.own_id = "own";
    claim(identify::message_id(fields).id == "own", "the broker's own id comes first");
    claim(message.body.starts_with(identify::kafka_original_topic(message.body, {})), "only a suffix is removed");
    return 0;
}
