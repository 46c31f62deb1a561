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
    std::string header, payload, signature;
};

/// Header members that supply keys, such as `jwk` and `jku`, are ignored.
Result<SignedToken> split_token(std::string_view token);

/// A `*` in `pattern` stands for one label of a host name or one segment of a path.
bool issuer_matches(std::string_view pattern, std::string_view issuer) noexcept;

/// A claim is given by its name, or by a path such as "org.id".
struct ClaimRules {
    std::vector<std::string> issuers, audiences;  ///< empty: a token must not have the claim
    std::string audience_claim;                   ///< empty: `aud`
    std::string subject_claim;
    std::string tenant_claim;  ///< empty: there are no tenants

    /// The position of the first pattern that matches; `issuers.size()` if none does.
    std::size_t find_issuer(std::string_view issuer) const noexcept;
};

struct Claims {
    std::string subject;  ///< "issuer#subject", unless the token is from the first issuer
    std::string tenant;
    double not_before = 0, expires = 0;  ///< seconds since 1970
    std::string key_thumbprint = {};     ///< `cnf.jkt`: the client's key, if the token is bound to one

    /// Allows the clocks to differ by 60 s.
    Result<Identity> identity_at(std::chrono::system_clock::time_point now) const;
};

/// Checks everything but the time.
Result<Claims> read_claims(std::string_view payload, const ClaimRules& rules);

}  // namespace nebis::gateway::callers
