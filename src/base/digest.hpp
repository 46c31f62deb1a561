// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

/// SHA-256, HMAC and text encodings of bytes. Users of this header need no OpenSSL header.
namespace nebis::base {

using Digest = std::array<unsigned char, 32>;

/// Incremental SHA-256; allocates nothing.
class Sha256 {
public:
    Sha256() noexcept;
    Sha256(const Sha256&) = delete;
    Sha256& operator=(const Sha256&) = delete;

    void update(std::string_view bytes) noexcept;
    Digest finish() noexcept;  ///< Call it only once.

private:
    alignas(8) std::array<unsigned char, 112> state_;  ///< a SHA256_CTX
};

Digest sha256(std::string_view bytes);
Digest hmac_sha256(std::string_view secret, std::string_view bytes);

/// Compares in a time that does not depend on where the texts differ.
bool constant_time_equal(std::string_view a, std::string_view b) noexcept;
/// Returns false if the random number generator fails.
bool fill_random(std::span<unsigned char> out) noexcept;

std::string to_hex(std::span<const unsigned char> bytes);
std::string to_base64(std::string_view bytes);     ///< RFC 4648 §4 with padding
std::string to_base64url(std::string_view bytes);  ///< RFC 4648 §5 without padding
/// Accepts only what `to_base64url` writes, so each value has one spelling.
bool from_base64url(std::string_view text, std::string& out);
/// Accepts both alphabets, with or without padding.
bool from_base64(std::string_view text, std::string& out);

inline std::string_view as_text(std::span<const unsigned char> bytes) noexcept {
    return {reinterpret_cast<const char*>(bytes.data()), bytes.size()};
}

/// Appends the length and then the bytes, so that a concatenation of such fields is unambiguous.
void append_framed(std::string& out, std::string_view bytes);

}  // namespace nebis::base
