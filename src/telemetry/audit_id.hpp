// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/digest.hpp"
#include "base/owner_id.hpp"

#include <array>
#include <cstddef>
#include <string>
#include <string_view>

/// The audit log has an entry for each record. The entries of one action on many records share the end of their ids: an
/// id has 16 digits for the time, 4 for the position and 12 for the action.
namespace nebis::telemetry::audit_id {

inline constexpr std::size_t position_at = 16, action_at = 20, digits = 32;

inline std::string new_action() { return base::to_hex(base::new_owner_id().bytes).substr(action_at); }

/// `position` is that of the entry in its batch. It keeps the ids of one microsecond apart.
inline void put_in_action(std::string& id, const std::string& action, std::size_t position) {
    const std::array bytes{static_cast<unsigned char>(position >> 8), static_cast<unsigned char>(position)};
    id = id.substr(0, position_at) + base::to_hex(bytes) + action;
}

inline bool in_same_action(std::string_view a, std::string_view b) {
    return a.size() == digits && b.ends_with(a.substr(action_at));
}

}  // namespace nebis::telemetry::audit_id
