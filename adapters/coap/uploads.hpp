// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstddef>
#include <list>
#include <string>
#include <string_view>
#include <unordered_map>

namespace nebis::coap::detail {

/// Assembles block-wise request bodies (RFC 7959). libcoap's own assembly has no size limit, and it forgets a body as
/// soon as it is complete. This one keeps it, so that a retransmitted last block gets the replay.
class Uploads {
public:
    explicit Uploads(std::size_t max_bytes) : max_bytes_(max_bytes) {}

    /// Stores one block of the transfer `id`, and returns the body so far. Null if an earlier block is missing. The
    /// pointer is valid until the next call.
    const std::string* add(const std::string& id, std::size_t offset, std::string_view block, bool more);

private:
    struct Upload {
        std::string id;
        std::string body = {};
        std::chrono::steady_clock::time_point used = {};
        std::size_t charged = 0;
    };

    void drop_oldest();

    std::size_t max_bytes_;
    std::size_t bytes_ = 0;
    std::list<Upload> by_use_;  ///< the most recent one is last
    std::unordered_map<std::string_view, std::list<Upload>::iterator> by_id_;
};

}  // namespace nebis::coap::detail
