// SPDX-License-Identifier: Apache-2.0
// The caller type jwt.
#include "base/ascii.hpp"
#include "callers/dpop.hpp"
#include "callers/fetch.hpp"
#include "callers/fields.hpp"
#include "callers/json_members.hpp"
#include "callers/key_source.hpp"
#include "callers/types.hpp"

#include <algorithm>
#include <cerrno>
#include <fstream>
#include <system_error>

namespace nebis::gateway::callers {
namespace {

using Algorithms = std::vector<const JwsAlgorithm*>;
/// One for all issuers, or one for each.
using KeySources = std::vector<std::unique_ptr<KeySource>>;

struct PresentedToken {
    std::string_view text;
    bool with_proof = false;  ///< its scheme is DPoP
};

class JwtCaller final : public Caller {
public:
    JwtCaller(const CallerSettings& settings, Algorithms algorithms, KeySources sources, Clocks clocks)
        : header_(or_default(settings.header, "Authorization")),
          cookie_(settings.cookie),
          rules_{settings.issuers, settings.audiences, settings.audience_claim,
                 or_default(settings.subject_claim, "sub"), settings.tenant_claim},
          algorithms_(std::move(algorithms)),
          sources_(std::move(sources)),
          clocks_(std::move(clocks)),
          needs_scheme_(settings.key_file.empty()) {}

    std::optional<Result<Identity>> identify(const Request& request, const Origin&) const override {
        const auto token = find_token(request);
        if (!token) return token.error();
        return check(*token, request, source_for(token->text).state());
    }

    Result<Identity> identify_blocking(const Request& request, const Origin& origin) const override {
        if (auto answer = identify(request, origin)) return std::move(*answer);
        const PresentedToken token = *find_token(request);
        KeySource& source = source_for(token.text);
        source.refresh();
        auto state = source.state();
        state.may_fetch = state.fetching = false;  // so that `check` decides
        return *check(token, request, state);
    }

    bool is_presented(const Request& request) const override {
        return find_token(request) || header_values(request.headers, header_).size() > 1 ||
               (!cookie_.empty() && !cookie_values(request.headers, cookie_).empty());
    }

    std::string challenge(const Request& request) const override {
        const auto token = find_token(request);
        if (!token) return "Bearer";  // RFC 6750, 3.1: no error code without a token
        return std::string(token->with_proof ? "DPoP" : "Bearer") + R"( error="invalid_token")";
    }

    std::string rule() const override {
        std::string text = "jwt";
        for (const auto& part : {rules_.issuers.empty() ? std::string() : rules_.issuers.front(), rules_.subject_claim,
                                 rules_.tenant_claim})
            text += " " + std::to_string(part.size()) + ":" + part;
        return text;
    }

private:
    /// The header comes before the cookie. Outside `Authorization`, the scheme is always optional.
    Result<PresentedToken> find_token(const Request& request) const {
        const auto values = header_values(request.headers, header_);
        if (values.size() > 1) return unauthenticated("the header " + header_ + " occurs more than once");
        if (!values.empty() && !values[0].empty()) {
            for (const std::string_view scheme : {"Bearer ", "DPoP "})
                if (base::equal_ignoring_case(values[0].substr(0, scheme.size()), scheme))
                    return PresentedToken{base::trim(values[0].substr(scheme.size())), scheme == "DPoP "};
            const bool is_bare_token =
                values[0].find(' ') == std::string_view::npos && std::ranges::count(values[0], '.') == 2;
            if (!base::equal_ignoring_case(header_, "Authorization") || (is_bare_token && !needs_scheme_))
                return PresentedToken{values[0]};
        }
        if (cookie_.empty()) return unauthenticated("the request has no bearer token in the header " + header_);
        const auto cookies = cookie_values(request.headers, cookie_);
        if (cookies.size() > 1) return unauthenticated("the cookie " + cookie_ + " occurs more than once");
        if (cookies.empty())
            return unauthenticated("the request has no token in the header " + header_ + " or the cookie " + cookie_);
        return PresentedToken{cookies[0]};
    }

    /// The keys of the issuer that the token names, so that one issuer cannot sign for another.
    KeySource& source_for(std::string_view text) const {
        if (sources_.size() == 1) return *sources_.front();
        const auto token = split_token(text);
        const auto claims = token ? parse_object(token->payload) : std::nullopt;
        const std::size_t index = claims ? rules_.find_issuer(string_member(*claims, "iss")) : 0;
        return *sources_[index < sources_.size() ? index : 0];  // `read_claims` refuses an unknown issuer
    }

    Result<Identity> identity_of(const Claims& claims, const PresentedToken& token, const Request& request) const {
        if (token.with_proof) {
            if (auto proven = check_dpop_proof(request, token.text, claims.key_thumbprint, clocks_.wall()); !proven)
                return proven.error();
        } else if (!claims.key_thumbprint.empty()) {
            return unauthenticated("the token is bound to a key, so it needs the scheme DPoP and a proof");
        }
        return claims.identity_at(clocks_.wall());
    }

    /// Returns nothing if the keys should be fetched first.
    std::optional<Result<Identity>> check(const PresentedToken& presented, const Request& request,
                                          const KeySource::State& state) const {
        const bool use_keys = state.keys && !(state.stale && state.may_fetch);
        const auto digest = base::sha256(presented.text);
        if (use_keys)
            if (const auto claims = state.keys->find(digest)) return identity_of(*claims, presented, request);

        const auto token = split_token(presented.text);
        if (!token) return token.error();
        if (std::ranges::find(algorithms_, token->algorithm) == algorithms_.end()) {
            return unauthenticated("the token's algorithm is not accepted",
                                   std::string(token->algorithm->name) + " is not in the caller's `algorithms`");
        }
        if (use_keys) {
            bool key_is_known = false;
            for (const auto& key : state.keys->keys()) {
                const bool both_named = !key.id.empty() && !token->key_id.empty();
                if (both_named && key.id != token->key_id) continue;
                if (key.verifies(*token->algorithm, token->signed_text, token->signature)) {
                    const auto claims = accept(token->payload, digest, *state.keys);
                    return claims ? identity_of(*claims, presented, request) : Result<Identity>(claims.error());
                }
                key_is_known = key_is_known || both_named;
            }
            if (key_is_known) return unauthenticated("the token's signature is invalid");
        }
        // The issuer may have a new key.
        if (state.may_fetch || state.fetching) return std::nullopt;
        if (!state.keys || !state.failure.empty()) return check_unavailable(state.failure);
        return unauthenticated("the token's signature matches no known key");
    }

    Result<Claims> accept(std::string_view payload, const base::Digest& digest, KeySet& keys) const {
        auto claims = read_claims(payload, rules_);
        if (claims && claims->identity_at(clocks_.wall())) keys.remember(digest, *claims);
        return claims;
    }

    std::string header_, cookie_;
    ClaimRules rules_;
    Algorithms algorithms_;
    KeySources sources_;
    Clocks clocks_;
    bool needs_scheme_;  ///< the clients of an application's own login may send the token alone
};

Result<Algorithms> accepted_algorithms(const CallerSettings& settings) {
    Algorithms accepted;
    std::string known;
    for (const auto& one : jws_algorithms()) {
        known.append(known.empty() ? "" : ", ").append(one.name);
        if (settings.algorithms.empty() && one.family != JwsAlgorithm::Family::hmac) accepted.push_back(&one);
    }
    for (const auto& name : settings.algorithms) {
        const auto* one = find_jws_algorithm(name);
        if (one == nullptr)
            return bad_setting("algorithms", "the algorithm '" + printable(name, 40) + "' is not supported",
                               "use one of " + known);
        if (one->family == JwsAlgorithm::Family::hmac && !settings.jwks_urls.empty())
            return bad_setting("algorithms", name + " cannot be used with `jwks-url`", "put the secret in `key-file`");
        accepted.push_back(one);
    }
    return accepted;
}

Result<std::vector<JwsKey>> load_key_file(const std::string& path, const Algorithms& algorithms) {
    constexpr std::size_t max_bytes = 1 << 20;
    const auto bad_file = [&](const std::string& why, std::string hint = {}) {
        return bad_setting("key-file", path + ": " + why, std::move(hint));
    };
    std::string content(max_bytes + 1, '\0');
    std::ifstream file(path, std::ios::binary);
    if (!file || file.read(content.data(), static_cast<std::streamsize>(content.size())).bad())
        return bad_file("cannot read the file: " + std::generic_category().message(errno));
    content.resize(static_cast<std::size_t>(file.gcount()));
    if (content.size() > max_bytes) return bad_file("the file is larger than 1 MiB");
    auto keys = parse_key_file(content);
    if (!keys) return bad_file(keys.error().message(), keys.error().hint());
    for (const auto& key : *keys)
        if (std::ranges::any_of(algorithms, [&](const auto* one) { return key.fits(*one); })) return keys;
    if (!keys->empty() && !keys->front().public_key)
        return bad_file("the file has no public key",
                        "if it is an HMAC secret, list HS256 or its like in `algorithms`");
    return bad_file("no key in the file fits the accepted algorithms",
                    "check `algorithms`; an RSA key needs 2048 bits or more");
}

}  // namespace

MadeCaller make_jwt(const CallerSettings& settings, Clocks clocks) {
    // Anybody can get a token from a public issuer.
    const bool needs_claims = settings.key_file.empty();
    if ((settings.issuers.empty() && needs_claims) || std::ranges::count(settings.issuers, "") > 0)
        return bad_setting("issuer", "a jwt caller needs `issuer`", "set it to the `iss` claim of your tokens");
    if ((settings.audiences.empty() && (needs_claims || !settings.audience_claim.empty())) ||
        std::ranges::count(settings.audiences, "") > 0)
        return bad_setting("audience", "a jwt caller needs `audience`",
                           "set it to the `aud` claim of your tokens, or to `client_id` for Amazon Cognito");
    if (settings.key_file.empty() == settings.jwks_urls.empty())
        return bad_setting("key-file", "a jwt caller needs either `key-file` or `jwks-url`", "set exactly one of them");
    auto algorithms = accepted_algorithms(settings);
    if (!algorithms) return algorithms.error();

    if (settings.jwks_urls.size() > 1 && settings.jwks_urls.size() != settings.issuers.size())
        return bad_setting("jwks-url", "the lists `jwks-url` and `issuer` differ in length",
                           "write one address for all issuers, or one for each in the same order");
    KeySources sources;
    if (settings.jwks_urls.empty()) {
        if (!settings.ca_file.empty())
            return bad_setting("ca-file", "`ca-file` is not used with `key-file`", "remove it");
        if (!settings.proxy.empty()) return bad_setting("proxy", "`proxy` is not used with `key-file`", "remove it");
        auto keys = load_key_file(settings.key_file, *algorithms);
        if (!keys) return keys.error();
        sources.push_back(std::make_unique<KeySource>(std::move(*keys)));
    }
    for (const std::string& address : settings.jwks_urls) {
        auto url = inspect_url(address);
        if (!url) return std::move(url).error().with_code("jwks-url");
        if (!url->https && !url->loopback && !settings.allow_http)
            return bad_setting("jwks-url", "`jwks-url` must use HTTPS unless it is on loopback",
                               "use https://, or set `allow-http: true` if you trust the network");
        sources.push_back(std::make_unique<KeySource>(address, settings, clocks));
    }
    return new_caller<JwtCaller>(settings, std::move(*algorithms), std::move(sources), std::move(clocks));
}

}  // namespace nebis::gateway::callers
