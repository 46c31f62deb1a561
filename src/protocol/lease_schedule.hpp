// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

/// Decides which leases of this process are due for renewal and which are lost. Has no I/O, thread or clock; the
/// runtime's LeaseRenewer drives it.
namespace nebis::protocol {

/// A lease is renewed one interval (at most a third of the lease) after the last renewal was *sent*, and never beyond
/// `max` in total. An error does not end a lease. It ends for good when the store reports it lost or when it expires by
/// the monotonic clock. An expired lease is still renewed while its handler runs, so that other instances do not take
/// the row over after an outage, but its handler still sees it as lost.
class LeaseSchedule {
public:
    using Millis = std::int64_t;
    using Slot = std::uint32_t;

    struct Terms {
        Millis lease = 10'000;
        Millis interval = 3'000;  ///< capped at lease / 3
        Millis max = 60'000;      ///< all renewals together, counted from the first begin
        Millis margin = 500;      ///< the process counts its lease as over this much earlier than the store does
        bool renew = true;
    };

    /// Adds a lease granted by a begin that was sent at `sent`. `tag` identifies it to the caller.
    Slot add(Millis sent, const Terms& terms, void* tag);
    void remove(Slot slot) noexcept;

    struct Due {
        Slot slot;
        void* tag;
        Millis lease;  ///< the length to request; shorter than usual near `max`
    };
    /// Everything to be renewed at `now`; those are then in flight until `renewed`, `lost` or `failed`.
    void collect_due(Millis now, std::vector<Due>& out);
    /// Reports each expired lease, once.
    void collect_ended(Millis now, std::vector<void*>& out);

    /// A renewal sent at `sent` was applied. Returns the new end of the lease as this process counts it.
    Millis renewed(Slot slot, Millis sent, Millis lease);
    void lost(Slot slot) noexcept;
    void failed(Slot slot) noexcept;  ///< no reply, or an error; the lease is due again

    /// The time of the next renewal or expiry, or `none`.
    Millis next() const noexcept;
    static constexpr Millis none = INT64_MAX;
    std::size_t size() const noexcept { return entries_.size() - free_.size(); }

private:
    struct Entry {
        Terms terms;
        Millis first = 0;  ///< when the begin was sent
        Millis sent = 0;   ///< when the last write that extended it was sent
        Millis end = 0;    ///< as this process counts it
        void* tag = nullptr;
        bool used = false;
        bool in_flight = false;
        bool ended = false;  ///< expired and reported; never reset
        bool over = false;   ///< taken over; never renewed again
    };
    static Millis due_at(const Entry& entry) noexcept;

    std::vector<Entry> entries_;
    std::vector<Slot> free_;
};

}  // namespace nebis::protocol
