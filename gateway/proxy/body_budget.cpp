// SPDX-License-Identifier: Apache-2.0
#include "proxy/body_budget.hpp"

#include "base/ascii.hpp"
#include "identify/body/body.hpp"

#include <algorithm>

namespace nebis::gateway {
namespace {

constexpr std::size_t large_body_bytes = 64 * 1024;
/// The body, the engine's copy, and up to twice its size for hashing JSON.
constexpr std::size_t memory_per_body_byte = 4;
/// Forms and XML get a node for each field, in a vector that doubles.
constexpr std::size_t memory_per_field = 3 * sizeof(identify::JsonNode);
/// The whole body is counted and reserved when this fraction has arrived. A Content-Length alone takes nothing.
constexpr std::size_t reserve_fraction = 8;

std::size_t parsed_fields(const Client& client) {
    if (!client.upload.done() || client.body.size() <= large_body_bytes) return 0;
    if (identify::is_form(identify::media_type(client.request.value("Content-Type"))))
        return static_cast<std::size_t>(std::ranges::count(client.body, '&'));
    // Only a key rule parses XML.
    if (!client.route->key_header.empty() || !base::trim(client.body).starts_with('<')) return 0;
    return static_cast<std::size_t>(std::ranges::count_if(client.body, [](char c) { return c == '<' || c == '='; }));
}

}  // namespace

bool count_body(Client& client) {
    Shared& shared = client.worker.shared;
    const std::size_t size = client.body.size(), length = client.request.content_length.value_or(size);
    const bool reserves = size > large_body_bytes && size >= length / reserve_fraction;
    const std::size_t memory =
        (reserves ? length : size) * memory_per_body_byte + parsed_fields(client) * memory_per_field;
    if (size == client.counted_bytes && memory == client.counted_memory) return true;
    const std::size_t all_bytes = shared.buffered_bytes += size - std::exchange(client.counted_bytes, size);
    if (all_bytes > client.setup->max_buffered_bytes) return false;
    if (memory == client.counted_memory) return true;
    const std::size_t limit =
        std::min(shared.max_body_memory.load(std::memory_order_relaxed), client.setup->max_buffered_bytes);
    // What does not fit is never added, so that it cannot make a smaller request fail.
    const std::size_t added = memory - client.counted_memory;
    std::size_t used = shared.body_memory.load(std::memory_order_relaxed);
    do {
        if (used + added > limit) return false;
    } while (!shared.body_memory.compare_exchange_weak(used, used + added));
    client.counted_memory = memory;
    if (reserves) client.body.reserve(length);
    return true;
}

bool is_slow_to_hash(const Client& client) noexcept {
    return client.body.size() > large_body_bytes || client.request.find("Content-Encoding") != nullptr;
}

}  // namespace nebis::gateway
