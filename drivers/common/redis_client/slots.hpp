// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "redis_client/address.hpp"
#include "redis_client/reply.hpp"

#include <array>
#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

namespace nebis::redis {

constexpr std::size_t slot_count = 16384;

/// CRC-16/XMODEM, as the Cluster specification says.
std::uint16_t crc16(std::string_view bytes) noexcept;
inline std::uint16_t slot_of(std::string_view tag) noexcept { return crc16(tag) % slot_count; }

/// Maps each slot to the master that serves it.
class SlotMap {
public:
    /// Parses the reply to CLUSTER SLOTS that the node `teller` sent. Returns nothing if it is malformed.
    static std::optional<SlotMap> from(const Reply& reply, const Address& teller);

    /// Returns null if no node serves the slot.
    const Address* owner(std::uint16_t slot) const noexcept;
    void set(std::uint16_t slot, const Address& owner);
    const std::vector<Address>& nodes() const noexcept { return nodes_; }

private:
    static constexpr std::uint16_t nobody = 0xFFFF;
    SlotMap() { owners_.fill(nobody); }
    std::uint16_t number_of(const Address& node);

    std::vector<Address> nodes_;
    std::array<std::uint16_t, slot_count> owners_{};  ///< indexes into `nodes_`
};

/// The target of a MOVED or ASK reply. An empty host in the reply means the host that sent it.
struct Redirection {
    bool moved = false;  ///< false for ASK, which redirects only this call
    std::uint16_t slot = 0;
    Address to;
};
std::optional<Redirection> redirection_of(const Reply& reply, const Address& teller);

}  // namespace nebis::redis
