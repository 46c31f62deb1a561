// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "callers/caller.hpp"
#include "callers/jwt_keys.hpp"

#include <chrono>
#include <string>
#include <string_view>

/// The compact form and the claims of a JSON Web Token (RFC 7515 and 7519). All errors have the code "unauthenticated"
/// and quote nothing from the token.
namespace nebis::gateway::callers {

/// A token whose signature has not been checked.
struct SignedToken {
    const JwsAlgorithm* algorithm = nullptr;  ///< never null
    std::string key_id;
    std::string_view signed_text;  ///< points into the token
    std::string payload, signature;
};

/// Header members that supply keys, such as `jwk` and `jku`, are ignored.
Result<SignedToken> split_token(std::string_view token);

struct ClaimRules {
    std::string issuer, audience, subject_claim;
    std::string tenant_claim;  ///< empty: there are no tenants
};

struct Claims {
    std::string subject, tenant;
    double not_before = 0, expires = 0;  ///< seconds since 1970

    /// Allows the clocks to differ by 60 s.
    Result<Identity> identity_at(std::chrono::system_clock::time_point now) const;
};

/// Checks everything but the time.
Result<Claims> read_claims(std::string_view payload, const ClaimRules& rules);

}  // namespace nebis::gateway::callers
