// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/error.hpp"

#include <openssl/types.h>

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

/// The algorithms and keys of JSON Web Signatures (RFC 7517, 7518 and 8037).
namespace nebis::gateway::callers {

struct JwsAlgorithm {
    enum class Family : std::uint8_t { rsa, rsa_pss, ecdsa, eddsa, hmac };
    std::string_view name;
    Family family;
    const char* digest = nullptr;  ///< OpenSSL's name
    std::string_view curve = {};   ///< OpenSSL's name
    std::size_t coordinate_bytes = 0;
};

std::span<const JwsAlgorithm> jws_algorithms() noexcept;
/// Returns null for an unknown name and for "none".
const JwsAlgorithm* find_jws_algorithm(std::string_view name) noexcept;

/// A public key or an HMAC secret, never both. **Threads**: safe.
struct JwsKey {
    std::shared_ptr<EVP_PKEY> public_key = {};
    std::string secret = {};
    std::string id = {};         ///< `kid`; a key without one is tried for every token
    std::string algorithm = {};  ///< `alg`; if it is set, the key is used for no other

    /// False for a key of another type or curve, and for RSA below 2048 bits.
    bool fits(const JwsAlgorithm& wanted) const;
    /// Also false if the key does not fit.
    bool verifies(const JwsAlgorithm& used, std::string_view signed_text, std::string_view signature) const;
};

/// Reads a published JWK set. Skips secrets, encryption keys, and keys that are unsupported or malformed.
/// **Errors**: `misconfigured` if `json` is not a JWK set or has more than 100 keys.
Result<std::vector<JwsKey>> parse_jwks(std::string_view json);

/// Reads PEM public keys and certificates, a JWK set, one JWK, or an HMAC secret of at least 32 bytes. Line breaks at
/// the end of a secret are ignored. **Errors**: `misconfigured`.
Result<std::vector<JwsKey>> parse_key_file(std::string_view content);

}  // namespace nebis::gateway::callers
