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

bool has_audience(const boost::json::object& claims, const ClaimRules& rules) {
    // An access token of Amazon Cognito names only the client.
    const bool names_client = !claims.contains("aud") && string_member(claims, "token_use") == "access";
    const auto* value = find_claim(claims, or_default(rules.audience_claim, names_client ? "client_id" : "aud"));
    return value != nullptr &&
           std::ranges::any_of(rules.audiences, [&](const std::string& one) { return is_or_contains(*value, one); });
}

/// Two issuers may give one subject to different people. Those of the first stay plain, so that adding an issuer
/// hides no record.
Result<std::string> qualified_subject(std::string subject, std::string_view issuer, const ClaimRules& rules) {
    if (rules.issuers.empty()) return subject;
    if (issuer != rules.issuers.front()) return std::string(issuer) + "#" + subject;
    const auto mark = subject.find('#');
    const auto named = mark == std::string::npos ? 0 : rules.find_issuer(std::string_view(subject).substr(0, mark));
    if (named > 0 && named < rules.issuers.size()) return unauthenticated("the token's subject names another issuer");
    return subject;
}

Result<std::string> name_claim(const boost::json::object& claims, const std::string& name) {
    std::string text = name_at(claims, name);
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
    if (!base::from_base64url(token.substr(0, first), parts.header) ||
        !base::from_base64url(token.substr(first + 1, last - first - 1), parts.payload) ||
        !base::from_base64url(token.substr(last + 1), parts.signature))
        return malformed();
    const auto header = parse_object(parts.header);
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

bool issuer_matches(std::string_view pattern, std::string_view issuer) noexcept {
    const auto star = pattern.find('*');
    if (star == std::string_view::npos) return pattern == issuer;
    if (issuer.size() < pattern.size() || !issuer.starts_with(pattern.substr(0, star)) ||
        !issuer.ends_with(pattern.substr(star + 1)))
        return false;
    return std::ranges::all_of(issuer.substr(star, issuer.size() - pattern.size() + 1),
                               [](char c) { return base::is_alpha(c) || base::is_digit(c) || c == '-' || c == '_'; });
}

std::size_t ClaimRules::find_issuer(std::string_view issuer) const noexcept {
    const auto found =
        std::ranges::find_if(issuers, [&](const std::string& one) { return issuer_matches(one, issuer); });
    return static_cast<std::size_t>(found - issuers.begin());
}

Result<Claims> read_claims(std::string_view payload, const ClaimRules& rules) {
    const auto claims = parse_object(payload);
    if (!claims) return unauthenticated("the token's claims are not a JSON object");
    const std::string_view issuer = string_member(*claims, "iss");
    // The same key may sign tokens for other services, and these say so.
    if (rules.issuers.empty() ? claims->contains("iss") : rules.find_issuer(issuer) == rules.issuers.size())
        return unauthenticated(rules.issuers.empty() ? "the token has an issuer, but the caller has no `issuer`"
                                                     : "the token has another issuer");
    if (rules.audiences.empty() ? claims->contains("aud") : !has_audience(*claims, rules))
        return unauthenticated(rules.audiences.empty() ? "the token has an audience, but the caller has no `audience`"
                                                       : "the token is for another audience");
    const auto expires = time_claim(*claims, "exp");
    if (!expires) return unauthenticated("the token's claim `exp` is missing or not a number");
    const auto not_before = time_claim(*claims, "nbf");
    if (!not_before && claims->contains("nbf")) return unauthenticated("the token's claim `nbf` is not a number");
    auto subject = name_claim(*claims, rules.subject_claim);
    if (subject) subject = qualified_subject(*subject, issuer, rules);
    if (!subject) return subject.error();
    auto tenant = rules.tenant_claim.empty() ? Result(std::string()) : name_claim(*claims, rules.tenant_claim);
    if (!tenant) return tenant.error();
    const auto* confirmation = claims->if_contains("cnf");
    std::string thumbprint;
    if (confirmation != nullptr && confirmation->is_object())
        thumbprint = string_member(confirmation->get_object(), "jkt");
    return Claims{std::move(*subject), std::move(*tenant), not_before.value_or(0), *expires, std::move(thumbprint)};
}

Result<Identity> Claims::identity_at(std::chrono::system_clock::time_point now) const {
    const double seconds = std::chrono::duration<double>(now.time_since_epoch()).count();
    if (seconds >= expires + clock_skew_seconds) return unauthenticated("the token has expired");
    if (seconds < not_before - clock_skew_seconds) return unauthenticated("the token is not valid yet");
    return Identity{subject, tenant, {}, subject};
}

}  // namespace nebis::gateway::callers
