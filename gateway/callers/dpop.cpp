// SPDX-License-Identifier: Apache-2.0
#include "callers/dpop.hpp"

#include "base/digest.hpp"
#include "base/input/url_text.hpp"
#include "callers/fields.hpp"
#include "callers/json_members.hpp"
#include "callers/jwt_token.hpp"
#include "callers/types.hpp"

#include <boost/json/serialize.hpp>

#include <cmath>

namespace nebis::gateway::callers {
namespace {

constexpr double max_proof_age_seconds = 300;

std::string encoded_sha256(std::string_view text) { return base::to_base64url(base::as_text(base::sha256(text))); }

/// The text whose digest is the key's thumbprint (RFC 7638).
std::string canonical_jwk(const boost::json::object& jwk) {
    boost::json::object members;
    for (const char* name : {"crv", "e", "kty", "n", "x", "y"})
        if (const auto* value = jwk.if_contains(name)) members[name] = *value;
    return boost::json::serialize(members);
}

bool url_has_path(std::string_view url, std::string_view path) {
    url = url.substr(0, url.find_first_of("?#"));
    if (!base::take_scheme(url)) return false;
    url.remove_prefix(std::min(url.find('/'), url.size()));
    if (url.ends_with('/')) url.remove_suffix(1);
    if (path.ends_with('/')) path.remove_suffix(1);
    return base::percent_decoded(url) == base::percent_decoded(path);
}

}  // namespace

Result<void> check_dpop_proof(const Request& request, std::string_view token, std::string_view thumbprint,
                              std::chrono::system_clock::time_point now) {
    const auto values = header_values(request.headers, "DPoP");
    if (values.size() != 1) return unauthenticated("the request needs exactly one DPoP header");
    const auto proof = split_token(values[0]);
    const auto header = proof ? parse_object(proof->header) : std::nullopt;
    const auto claims = proof ? parse_object(proof->payload) : std::nullopt;
    const auto* jwk = header ? header->if_contains("jwk") : nullptr;
    if (!claims || jwk == nullptr || !jwk->is_object() || string_member(*header, "typ") != "dpop+jwt")
        return unauthenticated("the DPoP proof is malformed");

    const std::string key = canonical_jwk(jwk->get_object());
    if (encoded_sha256(key) != thumbprint) return unauthenticated("the token is not bound to the DPoP proof's key");
    const auto keys = parse_jwks(R"({"keys":[)" + key + "]}");
    if (!keys || keys->empty() || !keys->front().verifies(*proof->algorithm, proof->signed_text, proof->signature))
        return unauthenticated("the DPoP proof's signature is invalid");

    std::string_view method = request.method;  // an override may follow it
    if (string_member(*claims, "htm") != base::next_piece(method, ' ') ||
        !url_has_path(string_member(*claims, "htu"), request.path) ||
        string_member(*claims, "ath") != encoded_sha256(token))
        return unauthenticated("the DPoP proof is for another request or token");
    const auto* issued = claims->if_contains("iat");
    const double seconds = std::chrono::duration<double>(now.time_since_epoch()).count();
    if (issued == nullptr || !issued->is_number() ||
        std::abs(issued->to_number<double>() - seconds) > max_proof_age_seconds)
        return unauthenticated("the DPoP proof's time differs from the gateway's by more than five minutes");
    return {};
}

}  // namespace nebis::gateway::callers
