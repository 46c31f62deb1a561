// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/answer.hpp"

#include <cstddef>

/// Which responses are small enough for their record.
namespace nebis::payload {

/// The most that the stored format and a seal add to a response, and to each of its headers.
inline constexpr std::size_t response_overhead = 128;
inline constexpr std::size_t header_overhead = 20;
/// `max-response-bytes` limits the body; headers may exceed it by this much.
inline constexpr std::size_t header_allowance = std::size_t{64} * 1024;

inline std::size_t response_bytes(const Response& response) noexcept {
    std::size_t size = response.body.size();
    for (const Header& header : response.headers) size += header.name.size() + header.value.size();
    return size;
}

/// A limit of 0 keeps only empty responses.
inline bool fits_setting(const Response& response, std::size_t max_response_bytes) noexcept {
    return response.body.size() <= max_response_bytes &&
           response_bytes(response) <= max_response_bytes + (max_response_bytes > 0 ? header_allowance : 0);
}

/// The largest body without headers that fits a server's limit.
inline std::size_t largest_body(std::size_t store_limit) noexcept {
    return store_limit > response_overhead ? store_limit - response_overhead : 0;
}

inline bool fits_store(const Response& response, std::size_t store_limit) noexcept {
    return response_bytes(response) + response.headers.size() * header_overhead <= largest_body(store_limit);
}

}  // namespace nebis::payload
