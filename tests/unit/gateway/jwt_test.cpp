// SPDX-License-Identifier: Apache-2.0
#include "callers/key_source.hpp"
#include "jwt_fixture.hpp"

#include <boost/json/array.hpp>

namespace nebis::gateway {
namespace {

constexpr const char* refused = "!unauthenticated";

class Jwt : public JwtFixture {
protected:
    Jwt() {
        write_key_file(signer.pem());
        make();
    }
    std::string signed_with(const boost::json::object& changes = {}) const {
        return signer.token({{"alg", "ES256"}}, claims(changes));
    }
    static const Signer& rsa() {
        static const Signer key("RSA-2048");
        return key;
    }

    const Signer signer{"P-256"};
};

TEST_F(Jwt, VerifiesEachAsymmetricAlgorithmWithPemAndJwk) {
    const Signer p384("P-384"), p521("P-521"), ed25519("Ed25519"), ed448("Ed448");
    const std::pair<const char*, const Signer*> cases[] = {
        {"RS256", &rsa()}, {"RS384", &rsa()},   {"RS512", &rsa()},     {"PS256", &rsa()},
        {"PS384", &rsa()}, {"PS512", &rsa()},   {"ES256", &signer},    {"ES384", &p384},
        {"ES512", &p521},  {"EdDSA", &ed25519}, {"Ed25519", &ed25519}, {"EdDSA", &ed448}};
    for (const auto& [algorithm, key] : cases) {
        const auto token = key->token({{"alg", algorithm}, {"kid", "k"}}, claims());
        const auto tampered = unsigned_token({{"alg", algorithm}, {"kid", "k"}}, claims({{"sub", "bob"}})) +
                              token.substr(token.rfind('.'));
        for (const auto& content : {key->pem(), boost::json::serialize(key->jwk("k"))}) {
            SCOPED_TRACE(algorithm + (" " + content));
            write_key_file(content);
            make();
            EXPECT_EQ(check(token), "ann");
            EXPECT_EQ(check(tampered), refused);
            EXPECT_EQ(check(token.substr(0, token.rfind('.') + 1)), refused);
            EXPECT_EQ(check(token + "AAAA"), refused);
            EXPECT_EQ(ERR_peek_error(), 0U);
        }
    }
}

TEST_F(Jwt, ReadsSeveralPemBlocksAndCertificates) {
    const Signer second("P-256");
    write_key_file(signer.pem() + "a comment\n" + second.certificate("issuer"));
    make();
    EXPECT_EQ(check(signed_with()), "ann");
    EXPECT_EQ(check(second.token({{"alg", "ES256"}}, claims())), "ann");
    EXPECT_EQ(check(Signer("P-256").token({{"alg", "ES256"}}, claims())), refused);
}

TEST_F(Jwt, RefusesOtherAlgorithmsAndHeaders) {
    const Signer stranger("P-256");
    for (const auto& token : {
             unsigned_token({{"alg", "none"}}, claims()) + ".",
             unsigned_token({}, claims()) + ".",
             unsigned_token({{"alg", "ES256"}}, claims()) + "." + base::to_base64url(std::string(64, '\0')),
             signer.token({{"alg", "ES384"}}, claims()),
             signer.token({{"alg", "ES256"}, {"crit", boost::json::array{"x"}}, {"x", 1}}, claims()),
             stranger.token({{"alg", "ES256"}, {"jwk", stranger.jwk("k")}}, claims()),
             std::string("a.b.c"),
             std::string(),
         })
        EXPECT_EQ(check(token), refused) << token;

    settings.algorithms = {"RS256"};
    write_key_file(rsa().pem());
    make();
    EXPECT_EQ(check(rsa().token({{"alg", "RS256"}}, claims())), "ann");
    EXPECT_EQ(check(rsa().token({{"alg", "PS256"}}, claims())), refused);
}

TEST_F(Jwt, AnHmacSecretWorksOnlyForListedAlgorithms) {
    const std::string secret(40, 's');
    write_key_file(secret + "\n");
    EXPECT_EQ(refused_key(settings), "key-file");
    settings.algorithms = {"HS256", "HS512"};
    make();
    EXPECT_EQ(check(hmac_token(secret, "256", claims())), "ann");
    EXPECT_EQ(check(hmac_token(secret, "512", claims())), "ann");
    EXPECT_EQ(check(hmac_token(secret, "384", claims())), refused);
    EXPECT_EQ(check(hmac_token(secret + "x", "256", claims())), refused);
    write_key_file("short");
    EXPECT_EQ(refused_key(settings), "key-file");
}

TEST_F(Jwt, APublicKeyIsNeverAnHmacSecret) {
    settings.algorithms = {"ES256", "HS256"};
    make();
    for (const auto& secret : {signer.pem(), signer.der(), std::string()})
        EXPECT_EQ(check(hmac_token(secret, "256", claims())), refused);
    settings.algorithms = {"HS256"};
    for (const auto& content :
         {signer.pem(), signer.der(), base::to_base64url(signer.der()), boost::json::serialize(signer.jwk("k"))}) {
        write_key_file(content);
        EXPECT_EQ(refused_key(settings), "key-file");
    }
}

TEST_F(Jwt, ChecksTheClaims) {
    const std::pair<const char*, boost::json::value> bad[] = {
        {"iss", nullptr},     {"iss", "https://issuer.example/"},
        {"aud", nullptr},     {"aud", "shops"},
        {"exp", nullptr},     {"aud", boost::json::array{"a", 1}},
        {"exp", start - 60},  {"exp", "9999999999"},
        {"nbf", start + 61},  {"nbf", "0"},
        {"sub", nullptr},     {"sub", ""},
        {"sub", 1.5},         {"sub", " ann"},
        {"sub", "a\r\nX: 1"}, {"sub", std::string(1025, 'a').c_str()}};
    for (const auto& [name, value] : bad)
        EXPECT_EQ(check(signed_with({{name, value}})), refused) << name << boost::json::serialize(value);
    EXPECT_EQ(check(signed_with({{"aud", boost::json::array{"a", "shop"}}})), "ann");
    EXPECT_EQ(check(signed_with({{"exp", start - 59.5}, {"nbf", start + 60}})), "ann");
    EXPECT_EQ(check(signed_with({{"sub", 42}})), "42");
}

TEST_F(Jwt, TheNamedClaimsDecideTheIdentityAndTheRule) {
    const auto usual_rule = caller->rule();
    settings.audiences = {"other"};
    make();
    EXPECT_EQ(caller->rule(), usual_rule);
    settings.subject_claim = "uid";
    settings.tenant_claim = "org";
    make();
    EXPECT_NE(caller->rule(), usual_rule);
    EXPECT_EQ(check(signed_with({{"aud", "other"}, {"uid", "u1"}, {"org", 7}})), "u1@7");
    EXPECT_EQ(check(signed_with({{"aud", "other"}, {"uid", "u1"}})), refused);
}

TEST_F(Jwt, ACachedTokenExpires) {
    const auto token = signed_with({{"exp", start + 100}});
    EXPECT_EQ(check(token), "ann");
    elapsed_seconds = 159;
    EXPECT_EQ(check(token), "ann");
    elapsed_seconds = 160;
    EXPECT_EQ(check(token), refused);
}

TEST_F(Jwt, FindsTheTokenInAHeaderOrCookie) {
    const auto token = signed_with();
    const auto with = [&](std::vector<Header> headers) {
        return verdict(caller->identify(post_with(std::move(headers)), {}).value());
    };
    EXPECT_EQ(with({{"authorization", "bearer  " + token}}), "ann");
    EXPECT_EQ(with({{"Authorization", token}}), "ann");
    EXPECT_EQ(with({{"Authorization", "Bearer " + token}, {"Authorization", "Bearer " + token}}), refused);
    EXPECT_EQ(with({{"Cookie", "jwt=" + token}}), refused);
    settings.header = "X-Token";
    settings.cookie = "jwt";
    make();
    EXPECT_EQ(with({{"X-Token", token}}), "ann");
    EXPECT_EQ(with({{"Cookie", "a=b; jwt=\"" + token + "\""}}), "ann");
    EXPECT_EQ(with({{"Cookie", "jwt=" + token + "; jwt=" + token}}), refused);
    EXPECT_EQ(with({{"X-Token", "x"}, {"Cookie", "jwt=" + token}}), refused);
}

TEST_F(Jwt, RefusesUnsafeSettings) {
    const auto changed = [&](auto change) {
        auto copy = settings;
        change(copy);
        return refused_key(copy);
    };
    EXPECT_EQ(refused_key(settings), "");
    const auto with_shared_keys = [&](auto list) {
        return changed([&](auto& s) {
            s.key_file.clear();
            s.jwks_urls = {"https://issuer.example/"};
            (s.*list).clear();
        });
    };
    EXPECT_EQ(with_shared_keys(&decltype(settings)::issuers), "issuer");
    EXPECT_EQ(with_shared_keys(&decltype(settings)::audiences), "audience");
    EXPECT_EQ(changed([](auto& s) { s.algorithms = {"none"}; }), "algorithms");
    EXPECT_EQ(changed([](auto& s) { s.algorithms = {"RS256"}; }), "key-file");
    EXPECT_EQ(changed([](auto& s) { s.key_file += ".absent"; }), "key-file");
    EXPECT_EQ(changed([&](auto& s) { s.key_file = folder.path(); }), "key-file");
    EXPECT_EQ(changed([](auto& s) { s.jwks_urls = {"https://issuer.example/"}; }), "key-file");
    for (const auto& content : {signer.private_pem(), Signer("RSA-1024").pem(), signer.pem() + "-----BEGIN X-----\n"}) {
        write_key_file(content);
        EXPECT_EQ(refused_key(settings), "key-file");
    }
    settings.key_file = "";
    settings.jwks_urls = {"https://issuer.example/"};
    EXPECT_EQ(refused_key(settings), "");
    EXPECT_EQ(changed([](auto& s) { s.jwks_urls = {"http://issuer.example/"}; }), "jwks-url");
    EXPECT_EQ(changed([](auto& s) { s.algorithms = {"HS256"}; }), "algorithms");
}

TEST(TokenCache, IsBoundedAndKeepsTokensInUse) {
    callers::KeySet cache({});
    const auto digest = [](std::size_t n) { return base::sha256(std::to_string(n)); };
    for (std::size_t n = 0; n <= callers::KeySet::max_cached_tokens; ++n) {
        cache.remember(digest(n), {});
        ASSERT_TRUE(cache.find(digest(0)));
    }
    EXPECT_FALSE(cache.find(digest(1)));
}

}  // namespace
}  // namespace nebis::gateway
