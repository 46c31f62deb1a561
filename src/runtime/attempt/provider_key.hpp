// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/store.hpp"

#include <cstdint>
#include <string>
#include <string_view>

namespace nebis::payload {
struct RecordDetails;
}

/// The key that an attempt sends to a provider. It follows from the record's trace id, owner and count of attempts, so
/// a usual claim stores nothing for it. A claim that keeps or replaces an earlier key names its own in its details; see
/// call/parts/provider_key_part.hpp.
namespace nebis::runtime {

/// The last two bits of an owner's first byte. The values are a stored format.
enum class ProviderKeyKind : std::uint8_t {
    named = 0,     ///< from the trace id in the first attempt, and from the owner in later ones
    of_claim = 1,  ///< from the owner, because the same content may be another request
    constant = 2,  ///< from the trace id, because a rollback says nothing about a provider
};

void set_provider_key_kind(Owner& owner, ProviderKeyKind kind) noexcept;
ProviderKeyKind provider_key_kind(const Owner& owner) noexcept;

/// 32 hex digits. `run` tells the keys of one trace id apart, and may be empty.
std::string make_provider_key(std::string_view trace_id, std::string_view run);
/// The key of a claim that names none.
std::string derived_provider_key(std::string_view trace_id, const Owner& owner, std::uint32_t attempts);
/// The key that the attempt of an open record has. It is empty for a final record, whose owner may be an operator.
std::string provider_key_of(const Record& record, const payload::RecordDetails& details);

}  // namespace nebis::runtime
