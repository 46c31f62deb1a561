// SPDX-License-Identifier: Apache-2.0
#include "nebis/response_format.hpp"

#include "payload/record_details.hpp"
#include "payload/response_format.hpp"
#include "payload/response_head.hpp"

namespace nebis::response_format {

static_assert(listed_bytes == payload::listed_bytes);

std::string encode(const Response& response) { return payload::encode_response(response); }

Result<Response> decode(std::string_view blob) { return payload::decode_response(blob); }

std::optional<Response> decode_head(std::string_view head) {
    return payload::decode_response_head(head.substr(0, listed_bytes));
}

}  // namespace nebis::response_format
