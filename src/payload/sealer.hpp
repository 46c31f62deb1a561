// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/store.hpp"
#include "payload/key_ring.hpp"

#include <string>
#include <string_view>
#include <utility>

namespace nebis::payload {

/// What goes into stores and caches in place of bodies, and back. A sealed response is bound to its record and that
/// record's version; a sealed request to its record and the request's hash, because a store decides on the version
/// while it writes. On its way through a driver a sealed response is a Response too: one that only `open` reads, and
/// that a driver of an older version takes for damage. **Threads**: safe.
class Sealer {
public:
    /// Without keys: seals nothing, and refuses what was sealed.
    Sealer() = default;
    /// `required`: what isn't sealed is refused.
    Sealer(KeyRing ring, bool required) : ring_(std::move(ring)), required_(required) {}

    bool on() const noexcept { return ring_.seals(); }

    /// **Errors**: as KeyRing::seal.
    Result<Response> seal(const Response& response, std::string_view trace_id, std::uint64_t version) const;
    Result<std::string> seal_request(std::string_view body, std::string_view trace_id, const RequestHash& hash) const;

    /// In place. **Errors**: `corrupt`, as KeyRing::open, or code `snapshot-unsealed`: required, and it isn't. Then
    /// nothing has changed.
    Result<void> open(Response& response, std::string_view trace_id, std::uint64_t version) const;
    /// Both bodies of a row, or none.
    Result<void> open(Record& record) const;

    /// An answer that lies in a file (SpillFiles), bound to the file's name. **Errors**: as `seal` and `open`.
    Result<std::string> seal_file(std::string_view bytes, std::string_view name) const;
    Result<std::string> open_file(std::string_view bytes, std::string_view name) const;
    /// As `outdated`.
    bool outdated_file(std::string_view bytes) const { return key_id_of(bytes) != ring_.current(); }

    /// The same record, its open bodies sealed. **Errors**: as KeyRing::seal.
    Result<Record> resealed(const Record& open) const;
    /// False when both bodies stand as this ring would seal them now: nothing to do for a re-sealing.
    bool outdated(const Record& stored) const;

private:
    Result<std::string> opened_request(const Record& record) const;

    KeyRing ring_;
    bool required_ = false;
};

/// Whether it is one that only Sealer::open reads.
bool is_sealed(const Response& response) noexcept;
/// What is kept of a request body when nothing seals: what looks sealed could never be read again.
inline std::string_view kept_unsealed(std::string_view body) noexcept {
    return is_sealed(body) ? std::string_view() : body;
}

}  // namespace nebis::payload
