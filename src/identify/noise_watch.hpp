// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "identify/body/body.hpp"
#include "identify/noise.hpp"
#include "nebis/request.hpp"

#include <array>
#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <mutex>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace nebis::identify {

/// Notices requests of one operation that differ only in fields that look like noise, such as `timestamp` or `nonce`.
/// Such requests may be retries that Nebis cannot recognize. It examines a bounded number of requests each second.
/// **Threads**: safe.
class NoiseWatch {
public:
    /// True if this request should be examined. One with a large body counts as several.
    bool due(std::chrono::steady_clock::time_point now, std::size_t body_bytes) noexcept;

    /// The `noise` pointers of the fields in which this request differs from a recent, otherwise equal one. Each field
    /// is reported once. `sender` separates requests that can never be retries of each other.
    std::vector<std::string> examine(const Request& request, Body& body, const NoiseFilter& noise,
                                     std::string_view sender);

private:
    static constexpr std::uint32_t requests_per_second = 200;
    static constexpr std::size_t bytes_per_request = 16 * 1024;
    static constexpr std::size_t max_fields = 4;  ///< of one request
    static constexpr std::size_t max_reports = 32;

    struct Seen {
        std::size_t rest = 0;  ///< hash of everything but the suspect values
        std::array<std::size_t, max_fields> values{};
    };

    std::atomic<std::int64_t> second_{0};
    std::atomic<std::uint32_t> examined_{0};
    std::mutex mutex_;
    std::vector<Seen> recent_;
    std::set<std::string> reported_;
};

}  // namespace nebis::identify
