// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/error.hpp"
#include "nebis/standard.hpp"

#include <cstddef>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace nebis {

/// A secret that signs tokens, and the id by which tokens refer to it.
struct TokenKey {
    std::string id;      ///< [A-Za-z0-9_-]{1,16}; never reuse an id for another secret
    std::string secret;  ///< at least 32 random bytes
};

/// The keys in use. To rotate, add the new key on every instance, make it `current`, and remove the old key one token
/// lifetime later.
struct TokenKeys {
    std::string current;         ///< id of the key that signs
    std::vector<TokenKey> keys;  ///< all keys that verify
};

/// Creates and verifies one-time tokens.
///
/// A token holds an operation, a caller, an expiry time and a random id, signed with HMAC-SHA-256. The service stores
/// nothing: the id becomes the idempotency key, so the first request spends the token and its repeats are replayed. A
/// token is about 110 characters of URL-safe base64. Never log it. Expiry follows this machine's wall clock.
///
/// **Threads**: safe. Never waits.
class TokenService {
public:
    using Clock = std::chrono::system_clock;

    struct Options {
        std::chrono::milliseconds lifetime{std::chrono::minutes(30)};
        std::function<Clock::time_point()> now = {};  ///< default: the system clock
        std::function<bool(std::span<unsigned char>)> fill_random =
            {};  ///< default: OpenSSL's generator; returns false on failure
    };

    /// **Errors**: `misconfigured` if there is no key, the current id is unknown, an id is invalid or repeated, a
    /// secret is shorter than 32 bytes, or the lifetime is under one second.
    static Result<std::shared_ptr<const TokenService>> make(TokenKeys keys, Options options);
    static Result<std::shared_ptr<const TokenService>> make(TokenKeys keys) { return make(std::move(keys), Options{}); }

    /// Creates a token for this operation and caller. **Errors**: `unavailable` if the random generator fails.
    Result<std::string> create(std::string_view operation, std::string_view principal = {},
                               std::string_view tenant = {}) const;

    /// Returns the idempotency key of a valid token: its random id, 22 characters long.
    /// **Errors**: `rejected_input` with the code "token-unknown" (not a token, or its key was removed), "token-forged"
    /// (wrong signature), "token-foreign" (another operation or caller) or "token-expired". No error contains any part
    /// of the token.
    Result<std::string> verify(std::string_view token, std::string_view operation, std::string_view principal = {},
                               std::string_view tenant = {}) const;

    /// A token must expire before its record does, or its request could run twice.
    /// **Errors**: `misconfigured` unless the lifetime is shorter than `retention`.
    Result<void> check_retention(std::chrono::milliseconds retention) const;

    std::chrono::milliseconds lifetime() const noexcept { return options_.lifetime; }

private:
    TokenService(TokenKeys keys, Options options) : keys_(std::move(keys)), options_(std::move(options)) {}
    const TokenKey* find(std::string_view id) const noexcept;

    TokenKeys keys_;
    Options options_;
};

}  // namespace nebis
