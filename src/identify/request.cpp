// SPDX-License-Identifier: Apache-2.0
#include "nebis/request.hpp"

#include "base/ascii.hpp"
#include "identify/body/body.hpp"
#include "identify/body/json_pointer.hpp"

#include <limits>

namespace nebis {

Result<const std::string*> Request::header(std::string_view name) const {
    const std::string* found = nullptr;
    for (const Header& header : headers) {
        if (!base::equal_ignoring_case(header.name, name)) continue;
        if (found != nullptr) {
            return Error(ErrorKind::rejected_input, "the header " + std::string(name) + " occurs more than once")
                .with_code("key-invalid");
        }
        found = &header.value;
    }
    return found;
}

Result<std::string> Request::text(std::string_view json_pointer) const {
    // The code that built the request has already limited the size of its body.
    static const identify::HashLimits limits{.max_bytes = std::numeric_limits<std::size_t>::max(),
                                             .max_decoded_bytes = 16 << 20};
    const auto path = identify::split_pointer(json_pointer);
    if (!path) return Error(ErrorKind::rejected_input, path.error().message());
    return identify::Body(*this, limits).text(*path, json_pointer);
}

}  // namespace nebis
