// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/store.hpp"
#include "payload/key_ring.hpp"

#include <string>
#include <string_view>
#include <utility>

namespace nebis::payload {

/// Seals bodies for stores and caches, and opens them again. A sealed response is bound to its record and that record's
/// version. A sealed request is bound to its record and the request hash instead, because the store chooses the version
/// during the write. Drivers get a sealed response as a Response that only `open` can read; a driver of an older
/// version reports it as damaged. **Threads**: safe.
class Sealer {
public:
    /// A sealer without keys. It seals nothing and rejects sealed data.
    Sealer() = default;
    /// If `required` is true, data that is not sealed is rejected.
    Sealer(KeyRing ring, bool required) : ring_(std::move(ring)), required_(required) {}

    bool on() const noexcept { return ring_.seals(); }

    /// **Errors**: as KeyRing::seal.
    Result<Response> seal(const Response& response, std::string_view trace_id, std::uint64_t version) const;
    Result<std::string> seal_request(std::string_view body, std::string_view trace_id, const RequestHash& hash) const;

    /// Opens the response in place; it is unchanged on an error. **Errors**: `corrupt`, as KeyRing::open, or with code
    /// `snapshot-unsealed` if sealing is required and the response is not sealed.
    Result<void> open(Response& response, std::string_view trace_id, std::uint64_t version) const;
    /// Opens the request body and the response. On an error, neither is changed.
    Result<void> open(Record& record) const;

    /// For a response in a file (SpillFiles). The data is bound to the file's name. **Errors**: as `seal` and `open`.
    Result<std::string> seal_file(std::string_view bytes, std::string_view name) const;
    Result<std::string> open_file(std::string_view bytes, std::string_view name) const;
    /// True if the file's content is not sealed with the current key.
    bool outdated_file(std::string_view bytes) const { return key_id_of(bytes) != ring_.current(); }

    /// A copy of an opened record, with its bodies sealed with the current key. **Errors**: as KeyRing::seal.
    Result<Record> resealed(const Record& open) const;
    /// True if the request body or the response is not sealed with the current key, so the record needs resealing.
    bool outdated(const Record& stored) const;

private:
    Result<std::string> opened_request(const Record& record) const;

    KeyRing ring_;
    bool required_ = false;
};

/// True if the response came from Sealer::seal.
bool is_sealed(const Response& response) noexcept;
/// The request body to store if sealing is off. A body that looks sealed is dropped, because it could not be read back.
inline std::string_view kept_unsealed(std::string_view body) noexcept {
    return is_sealed(body) ? std::string_view() : body;
}

}  // namespace nebis::payload
