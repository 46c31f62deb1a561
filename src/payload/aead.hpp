// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <array>
#include <cstddef>
#include <string>
#include <string_view>

/// AES-256-GCM, without exposing OpenSSL's headers. **Threads**: safe.
namespace nebis::payload {

constexpr std::size_t nonce_bytes = 12;
constexpr std::size_t tag_bytes = 16;
using AeadKey = std::array<unsigned char, 32>;

/// Appends the ciphertext and its tag to `out`. `bound` is associated data: it is not stored, and `aead_open` needs the
/// same bytes. `nonce` has `nonce_bytes` and must never be used twice with one key. Returns false and leaves `out`
/// unchanged if a size is invalid or OpenSSL fails (out of memory).
bool aead_seal(const AeadKey& key, std::string_view nonce, std::string_view bound, std::string_view plain,
               std::string& out);

/// Decrypts into `out`. Returns false and leaves `out` empty if authentication or OpenSSL fails.
bool aead_open(const AeadKey& key, std::string_view nonce, std::string_view bound, std::string_view sealed,
               std::string& out);

}  // namespace nebis::payload
