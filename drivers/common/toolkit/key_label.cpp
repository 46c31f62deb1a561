// SPDX-License-Identifier: Apache-2.0
#include "toolkit/key_label.hpp"

#include "base/digest.hpp"

namespace nebis::driver {

std::string shown(std::string_view trace_id) { return shown_digest(base::to_hex(base::sha256(trace_id))); }

std::string shown_digest(std::string_view hex) {
    std::string text = "key ";
    return text.append(hex.substr(0, 12)).append("…");
}

Error damaged(std::string_view trace_id, std::string_view what) {
    return damaged_digest(base::to_hex(base::sha256(trace_id)), what);
}

Error damaged_digest(std::string_view hex, std::string_view what) {
    return Error(ErrorKind::corrupt, "the record of " + shown_digest(hex) + " is damaged: " + std::string(what), {},
                 "it was changed outside Nebis or written by a newer version; requests with this key fail until the "
                 "record is repaired or purged")
        .with_code("record-damaged");
}

}  // namespace nebis::driver
