// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstddef>
#include <deque>
#include <mutex>
#include <string>
#include <string_view>
#include <vector>

namespace nebis::dashboard {

/// Files that arrive in pieces, so that no request is larger than proxies allow, and only an operator can make the
/// server hold one. **Threads**: safe. **Errors**: throws `Refusal`.
class Uploads {
public:
    /// Starts a file if `id` is empty, and returns its id. A piece that is sent again replaces itself and what follows.
    std::string put(std::string_view id, const std::string& actor, std::size_t offset, std::string_view piece);
    std::string bytes(std::string_view id, const std::string& actor);

private:
    struct Upload {
        std::string id, actor;
        std::deque<char> bytes;  ///< A growing string would leave its old copies in the heaps of several threads.
        std::chrono::steady_clock::time_point used;
    };

    Upload& find(std::string_view id, const std::string& actor);
    void drop_idle();
    std::size_t held_bytes() const;

    std::mutex mutex_;
    std::vector<Upload> uploads_;  ///< guarded by `mutex_`
};

}  // namespace nebis::dashboard
