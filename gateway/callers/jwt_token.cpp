// SPDX-License-Identifier: Apache-2.0
#include "callers/jwt_token.hpp"

#include "base/digest.hpp"
#include "callers/fields.hpp"
#include "callers/json_members.hpp"
#include "callers/types.hpp"

#include <algorithm>
#include <cmath>

namespace nebis::gateway::callers {
namespace {

constexpr std::size_t max_token_bytes = 32 * 1024;
constexpr double clock_skew_seconds = 60;

Result<std::string> name_claim(const boost::json::object& claims, const std::string& name) {
    std::string text(string_member(claims, name));
    if (const auto* value = claims.if_contains(name)) {
        if (value->is_int64()) text = std::to_string(value->get_int64());
        if (value->is_uint64()) text = std::to_string(value->get_uint64());
    }
    if (!is_identity_text(text)) return unauthenticated("the token's claim `" + name + "` is missing or unusable");
    return text;
}

std::optional<double> time_claim(const boost::json::object& claims, std::string_view name) {
    const auto* value = claims.if_contains(name);
    if (value == nullptr || !value->is_number()) return std::nullopt;
    const auto seconds = value->to_number<double>();
    return std::isfinite(seconds) ? std::optional(seconds) : std::nullopt;
}

}  // namespace

Result<SignedToken> split_token(std::string_view token) {
    const auto malformed = [] { return unauthenticated("the token is not a signed JWT"); };
    if (token.size() > max_token_bytes) return unauthenticated("the token is longer than 32 KiB");
    if (std::ranges::count(token, '.') != 2) return malformed();
    const auto first = token.find('.'), last = token.rfind('.');
    SignedToken parts;
    std::string header_text;
    if (!base::from_base64url(token.substr(0, first), header_text) ||
        !base::from_base64url(token.substr(first + 1, last - first - 1), parts.payload) ||
        !base::from_base64url(token.substr(last + 1), parts.signature))
        return malformed();
    const auto header = parse_object(header_text);
    if (!header) return malformed();
    if (header->contains("crit")) return unauthenticated("the token needs an unsupported extension (`crit`)");
    if (const auto* id = header->if_contains("kid"); id != nullptr && !id->is_string() && !id->is_null())
        return malformed();
    parts.algorithm = find_jws_algorithm(string_member(*header, "alg"));
    if (parts.algorithm == nullptr) return unauthenticated("the token's algorithm is not accepted");
    parts.key_id = string_member(*header, "kid");
    parts.signed_text = token.substr(0, last);
    return parts;
}

Result<Claims> read_claims(std::string_view payload, const ClaimRules& rules) {
    const auto claims = parse_object(payload);
    if (!claims) return unauthenticated("the token's claims are not a JSON object");
    if (string_member(*claims, "iss") != rules.issuer) return unauthenticated("the token has another issuer");
    if (const auto* audience = claims->if_contains("aud");
        audience == nullptr || !is_or_contains(*audience, rules.audience))
        return unauthenticated("the token is for another audience");
    const auto expires = time_claim(*claims, "exp");
    if (!expires) return unauthenticated("the token's claim `exp` is missing or not a number");
    const auto not_before = time_claim(*claims, "nbf");
    if (!not_before && claims->contains("nbf")) return unauthenticated("the token's claim `nbf` is not a number");
    auto subject = name_claim(*claims, rules.subject_claim);
    if (!subject) return subject.error();
    auto tenant = rules.tenant_claim.empty() ? Result(std::string()) : name_claim(*claims, rules.tenant_claim);
    if (!tenant) return tenant.error();
    return Claims{std::move(*subject), std::move(*tenant), not_before.value_or(0), *expires};
}

Result<Identity> Claims::identity_at(std::chrono::system_clock::time_point now) const {
    const double seconds = std::chrono::duration<double>(now.time_since_epoch()).count();
    if (seconds >= expires + clock_skew_seconds) return unauthenticated("the token has expired");
    if (seconds < not_before - clock_skew_seconds) return unauthenticated("the token is not valid yet");
    return Identity{subject, tenant, {}, subject};
}

}  // namespace nebis::gateway::callers
