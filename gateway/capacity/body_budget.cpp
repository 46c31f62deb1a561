// SPDX-License-Identifier: Apache-2.0
#include "capacity/body_budget.hpp"

#include "base/ascii.hpp"
#include "identify/body/body.hpp"
#include "telemetry/telemetry.hpp"

#include <algorithm>

namespace nebis::gateway {
namespace {

/// Forms and XML get a node for each field, in a vector that doubles.
constexpr std::size_t memory_per_field = 3 * sizeof(identify::JsonNode);

std::size_t parsed_fields(const Client& client) {
    if (!client.upload.done() || client.body.size() <= Memory::max_small_bytes) return 0;
    if (identify::is_form(identify::media_type(client.request.value("Content-Type"))))
        return static_cast<std::size_t>(std::ranges::count(client.body, '&'));
    // Only a key rule parses XML.
    if (!client.route->key_header.empty() || !base::trim(client.body).starts_with('<')) return 0;
    return static_cast<std::size_t>(std::ranges::count_if(client.body, [](char c) { return c == '<' || c == '='; }));
}

std::size_t expected_size(const Client& client) { return client.request.content_length.value_or(client.body.size()); }

Use use_of_body(const Client& client) {
    return expected_size(client) > Memory::max_small_bytes ? Use::large : Use::small;
}

std::size_t whole_room(const Client& client) {
    return expected_size(client) * Memory::copies + parsed_fields(client) * memory_per_field;
}

/// A Content-Length alone takes nothing. Once a body has turned out large, it takes all its room at once, so that
/// uploads do not wait for each other half-way.
bool needs_whole_room(const Client& client) {
    return client.upload.done() || client.body.size() > Memory::max_small_bytes;
}

std::size_t needed_room(const Client& client) {
    return needs_whole_room(client) ? whole_room(client) : client.body.size();
}

bool can_ever_fit(const Client& client) {
    const std::size_t most = client.worker.shared.memory->max_portion();
    return expected_size(client) <= most / Memory::copies && whole_room(client) <= most;
}

std::string largest_body_text(const Memory& memory) {
    return "the memory limit of " + std::to_string(memory.limit()) + " bytes has room for a body of at most " +
           std::to_string(memory.max_portion() / Memory::copies) + " bytes";
}

}  // namespace

void apply_memory_limit(Shared& shared, const Setup& setup) {
    Memory& memory = *shared.memory;
    // The rest is left for the engine's cache, the store's batches, the allocator and the kernel's socket queues.
    memory.set_limit(std::min(setup.max_buffered_bytes, shared.spare_memory / 9 * 5));
    for (const Route& route : setup.routes) {
        if (!route.protects || route.operation.max_request_bytes() <= memory.max_portion() / Memory::copies) continue;
        telemetry::log_of(shared.log_engine)
            .log.write({.level = telemetry::Level::warn,
                        .message = "bodies within max-request-bytes can get 413",
                        .operation = route.name,
                        .detail = largest_body_text(memory),
                        .hint = "lower the route's max-request-bytes, or raise gateway.max-buffered-bytes and the "
                                "process's memory limit"});
    }
}

bool take_body_room(Client& client) {
    client.body_bytes.set(client.body.size());
    if (!can_ever_fit(client) || !take_room(client, client.room.body, use_of_body(client), needed_room(client)))
        return false;
    if (needs_whole_room(client)) client.body.reserve(expected_size(client));
    return true;
}

Task<std::optional<Fault>> wait_for_body_room(Client& client, bool may_wait) {
    Shared& shared = client.worker.shared;
    if (!can_ever_fit(client)) {
        if (may_wait) shared.refusals.add(Limit::memory, client.route_name(), largest_body_text(*shared.memory));
        co_return Fault{"body-too-large", "the body is too large for the gateway's memory"};
    }
    if (!may_wait) co_return Fault{"overloaded", {}};
    auto refusal = co_await wait_for_room(client, client.room.body, use_of_body(client), needed_room(client));
    if (!refusal) take_body_room(client);
    co_return refusal;
}

bool is_slow_to_hash(const Client& client) noexcept {
    return client.body.size() > Memory::max_small_bytes || client.request.find("Content-Encoding") != nullptr;
}

}  // namespace nebis::gateway
