// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/store.hpp"

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

/// A row is one string, so that one command reads or writes those of a whole batch. Format 1, numbers big endian:
///
///     state   format, 1 | status, 1 | version, 8 | attempts, 4 | end of lease, of retention, updated, created, 8 each
///     asker   owner, 16 | request hash, 33 | member, 64 | sizes of the next three, 4 each
///     request operation, instance and trace id, each behind its size, 4 | snapshot
///     outcome_ref
///     response, as every store keeps it
///
/// State and asker are its head, which the scripts read (lua/common.lua).
namespace nebis::redis::records {

/// What `struct.unpack` of a script takes apart.
class Packed {
public:
    explicit Packed(std::size_t room) { bytes_.reserve(room); }
    Packed& number(std::uint64_t value, std::size_t size);
    Packed& flag(bool on) { return number(on ? 1 : 0, 1); }
    Packed& bytes(std::string_view text);
    Packed& sized(std::string_view text) { return number(text.size(), 4).bytes(text); }
    std::string take() noexcept { return std::move(bytes_); }

private:
    std::string bytes_;
};

/// A new row behind its state, which the script knows.
std::string begun_row(const BeginRequest& request, std::string_view member);

/// `member` is what the row's name says. **Errors**: `corrupt` when the row can't be trusted.
Result<Record> read_record(std::string_view row, std::string_view member, StoreMillis now);

}  // namespace nebis::redis::records
