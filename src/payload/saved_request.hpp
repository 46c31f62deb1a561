// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/request.hpp"

#include <optional>
#include <string>
#include <string_view>

namespace nebis::payload {

/// What a claim stores so that a callback can run the request without its client. It is a list of items.
struct SavedRequest {
    bool complete = false;  ///< nothing was redacted, and the caller is known
    std::string key = {};
    Request request = {};
    std::string arguments = {};                       ///< as the wrapper or the binding has encoded them
    std::string step_fields = {}, step_details = {};  ///< the parts of a line of details that its steps repeat
};

std::string encode_saved_request(const SavedRequest& saved);
std::optional<SavedRequest> decode_saved_request(std::string_view bytes);

}  // namespace nebis::payload
