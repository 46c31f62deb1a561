// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/error.hpp"

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

/// Seals (encrypts and authenticates) bodies that are stored where others may read or write them: rows and caches.
namespace nebis::payload {

/// A secret and its id. The id is stored with the data that the secret seals.
struct RingKey {
    std::string id;      ///< 1 to 16 letters, digits, _ or -
    std::string secret;  ///< at least 32 random bytes, in any encoding
};

/// As the current key id, this means that all keys open and none seals. It lets every instance get the first key before
/// any instance uses it.
inline constexpr std::string_view no_key = "none";

/// The keys that all instances share. The current key seals, and every key opens. **Threads**: safe after construction.
class KeyRing {
public:
    /// A ring without keys can neither seal nor open. `current` may be empty if there is only one key.
    /// **Errors**: `misconfigured`, naming the key, never its secret.
    static Result<KeyRing> make(std::vector<RingKey> keys, std::string current);
    KeyRing() = default;
    ~KeyRing();
    KeyRing(KeyRing&& other) noexcept;
    KeyRing& operator=(KeyRing&& other) noexcept;
    KeyRing(const KeyRing&) = delete;
    KeyRing& operator=(const KeyRing&) = delete;

    bool seals() const noexcept { return find(current_) != nullptr; }
    const std::string& current() const noexcept { return current_; }

    /// `bound` is authenticated but not stored, so `open` needs the same bytes. The output differs on every call.
    /// **Errors**: `unavailable` if the random number generator or OpenSSL fails; `misconfigured` if no key seals.
    Result<std::string> seal(std::string_view plain, std::string_view bound) const;
    /// **Errors**: `corrupt`, code `snapshot-key-missing` (the key is not in this ring) or `snapshot-damaged` (the data
    /// was altered, or `bound` differs). No plaintext is revealed on an error.
    Result<std::string> open(std::string_view sealed, std::string_view bound) const;

private:
    const RingKey* find(std::string_view id) const noexcept;
    void forget() noexcept;

    std::vector<RingKey> keys_;
    std::string current_;
};

/// True if the bytes begin like the output of KeyRing::seal. The rest is not checked.
bool is_sealed(std::string_view bytes) noexcept;
/// The id of the key that sealed these bytes, or empty if they are not sealed.
std::string_view key_id_of(std::string_view sealed) noexcept;

}  // namespace nebis::payload
