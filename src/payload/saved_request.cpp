// SPDX-License-Identifier: Apache-2.0
#include "payload/saved_request.hpp"

#include "payload/item_list.hpp"

namespace nebis::payload {

std::string encode_saved_request(const SavedRequest& saved) {
    const Request& request = saved.request;
    return item_list({saved.complete ? "1" : "0", request.arguments ? "1" : "0", header_list(request.headers),
                      header_list(request.parameters), request.method, request.path, request.query,
                      request.content_type, request.body, request.principal, request.tenant, request.request_id,
                      saved.key, saved.arguments, saved.step_fields, saved.step_details});
}

std::optional<SavedRequest> decode_saved_request(std::string_view bytes) {
    ItemReader list(bytes);
    SavedRequest saved{.complete = list.next() == "1"};
    Request& request = saved.request;
    request.arguments = list.next() == "1";
    request.headers = list.headers();
    request.parameters = list.headers();
    for (std::string* text :
         {&request.method, &request.path, &request.query, &request.content_type, &request.body, &request.principal,
          &request.tenant, &request.request_id, &saved.key, &saved.arguments, &saved.step_fields, &saved.step_details})
        *text = list.next();
    return list.ok() ? std::optional(std::move(saved)) : std::nullopt;
}

}  // namespace nebis::payload
