// SPDX-License-Identifier: Apache-2.0
// The caller type jwt.
#include "base/ascii.hpp"
#include "callers/fetch.hpp"
#include "callers/fields.hpp"
#include "callers/key_source.hpp"
#include "callers/types.hpp"

#include <algorithm>
#include <cerrno>
#include <fstream>
#include <system_error>

namespace nebis::gateway::callers {
namespace {

using Algorithms = std::vector<const JwsAlgorithm*>;

class JwtCaller final : public Caller {
public:
    JwtCaller(const CallerSettings& settings, Algorithms algorithms, std::unique_ptr<KeySource> source, Clocks clocks)
        : header_(or_default(settings.header, "Authorization")),
          cookie_(settings.cookie),
          rules_{settings.issuer, settings.audience, or_default(settings.subject_claim, "sub"), settings.tenant_claim},
          algorithms_(std::move(algorithms)),
          source_(std::move(source)),
          clocks_(std::move(clocks)) {}

    std::optional<Result<Identity>> identify(const Request& request, const Origin&) const override {
        return check(request, source_->state());
    }

    Result<Identity> identify_blocking(const Request& request, const Origin& origin) const override {
        if (auto answer = identify(request, origin)) return std::move(*answer);
        source_->refresh();
        auto state = source_->state();
        state.may_fetch = state.fetching = false;  // so that `check` decides
        return *check(request, state);
    }

    std::string rule() const override {
        std::string text = "jwt";
        for (const auto& part : {rules_.issuer, rules_.subject_claim, rules_.tenant_claim})
            text += " " + std::to_string(part.size()) + ":" + part;
        return text;
    }

private:
    /// The header comes before the cookie. `Authorization` needs the scheme `Bearer`; in other headers it is optional.
    Result<std::string_view> find_token(const Request& request) const {
        constexpr std::string_view scheme = "Bearer ";
        const auto values = header_values(request.headers, header_);
        if (values.size() > 1) return unauthenticated("the header " + header_ + " occurs more than once");
        if (!values.empty() && !values[0].empty()) {
            if (base::equal_ignoring_case(values[0].substr(0, scheme.size()), scheme))
                return base::trim(values[0].substr(scheme.size()));
            if (!base::equal_ignoring_case(header_, "Authorization")) return values[0];
        }
        if (cookie_.empty()) return unauthenticated("the request has no bearer token in the header " + header_);
        const auto cookies = cookie_values(request.headers, cookie_);
        if (cookies.size() > 1) return unauthenticated("the cookie " + cookie_ + " occurs more than once");
        if (cookies.empty())
            return unauthenticated("the request has no token in the header " + header_ + " or the cookie " + cookie_);
        return cookies[0];
    }

    /// Returns nothing if the keys should be fetched first.
    std::optional<Result<Identity>> check(const Request& request, const KeySource::State& state) const {
        const auto text = find_token(request);
        if (!text) return text.error();
        const bool use_keys = state.keys && !(state.stale && state.may_fetch);
        const auto digest = base::sha256(*text);
        if (use_keys)
            if (const auto claims = state.keys->find(digest)) return claims->identity_at(clocks_.wall());

        const auto token = split_token(*text);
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
                if (key.verifies(*token->algorithm, token->signed_text, token->signature))
                    return accept(token->payload, digest, *state.keys);
                key_is_known = key_is_known || both_named;
            }
            if (key_is_known) return unauthenticated("the token's signature is invalid");
        }
        // The issuer may have a new key.
        if (state.may_fetch || state.fetching) return std::nullopt;
        if (!state.keys || !state.failure.empty()) return check_unavailable(state.failure);
        return unauthenticated("the token's signature matches no known key");
    }

    Result<Identity> accept(std::string_view payload, const base::Digest& digest, KeySet& keys) const {
        auto claims = read_claims(payload, rules_);
        if (!claims) return claims.error();
        auto identity = claims->identity_at(clocks_.wall());
        if (identity) keys.remember(digest, std::move(*claims));
        return identity;
    }

    std::string header_, cookie_;
    ClaimRules rules_;
    Algorithms algorithms_;
    std::unique_ptr<KeySource> source_;
    Clocks clocks_;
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
        if (one->family == JwsAlgorithm::Family::hmac && !settings.jwks_url.empty())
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
    if (settings.issuer.empty())
        return bad_setting("issuer", "a jwt caller needs `issuer`", "set it to the `iss` claim of your tokens");
    if (settings.audience.empty())
        return bad_setting("audience", "a jwt caller needs `audience`", "set it to the `aud` claim of your tokens");
    if (settings.key_file.empty() == settings.jwks_url.empty())
        return bad_setting("key-file", "a jwt caller needs either `key-file` or `jwks-url`", "set exactly one of them");
    auto algorithms = accepted_algorithms(settings);
    if (!algorithms) return algorithms.error();

    std::unique_ptr<KeySource> source;
    if (settings.jwks_url.empty()) {
        if (!settings.ca_file.empty())
            return bad_setting("ca-file", "`ca-file` is not used with `key-file`", "remove it");
        auto keys = load_key_file(settings.key_file, *algorithms);
        if (!keys) return keys.error();
        source = std::make_unique<KeySource>(std::move(*keys));
    } else {
        auto url = inspect_url(settings.jwks_url);
        if (!url) return std::move(url).error().with_code("jwks-url");
        if (!url->https && !url->loopback)
            return bad_setting("jwks-url", "`jwks-url` must use HTTPS unless it is on loopback", "use https://");
        source = std::make_unique<KeySource>(settings, clocks);
    }
    return new_caller<JwtCaller>(settings, std::move(*algorithms), std::move(source), std::move(clocks));
}

}  // namespace nebis::gateway::callers
