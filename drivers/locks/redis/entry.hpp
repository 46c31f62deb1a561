// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/gate.hpp"

#include <optional>
#include <string>
#include <string_view>

/// The names and the value format of the gate's Redis keys.
namespace nebis::redis {

/// The two Redis keys of one request. Their hash tag puts both in one Cluster slot.
struct Names {
    std::string lock;
    std::string result;
};

/// Returns `<prefix>idempotent:lock:{<SHA-256 of the trace id, in hex>}` and `…:record:{…}`. Neither has caller input.
Names names_of(std::string_view prefix, std::string_view trace_id);
/// Returns the channel on which lock releases are published.
std::string channel_of(std::string_view prefix);

/// Returns the first bytes of any cached result that matches this request: the format and the request hash.
std::string beginning_of(const RequestHash& hash);
std::string encode(const CachedResult& result);
/// Returns nothing if the entry is damaged, has another format version, or was not written for `trace_id`.
std::optional<CachedResult> decode(std::string_view bytes, std::string_view trace_id);

/// What an owner leaves in the place of a missing result; see payload/cache_only.hpp.
std::string ticket_of(const Owner& owner);
bool is_ticket(std::string_view bytes) noexcept;

}  // namespace nebis::redis
