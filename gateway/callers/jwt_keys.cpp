// SPDX-License-Identifier: Apache-2.0
#include "callers/jwt_keys.hpp"

#include "base/ascii.hpp"
#include "base/digest.hpp"
#include "callers/json_members.hpp"
#include "callers/openssl_support.hpp"

#include <openssl/core_names.h>
#include <openssl/evp.h>
#include <openssl/param_build.h>
#include <openssl/pem.h>
#include <openssl/x509.h>

#include <algorithm>
#include <optional>

namespace nebis::gateway::callers {
namespace {

constexpr std::size_t max_keys = 100;
constexpr std::size_t min_secret_bytes = 32;

using PublicKey = Owned<EVP_PKEY, EVP_PKEY_free>;
using ParameterList = Owned<OSSL_PARAM_BLD, OSSL_PARAM_BLD_free>;

Error bad_keys(std::string message, std::string hint = {}) {
    return {ErrorKind::misconfigured, std::move(message), {}, std::move(hint)};
}

/// Returns "" if the member is absent or invalid. Some issuers pad the value, although RFC 7515 forbids it.
std::string decoded_member(const boost::json::object& jwk, std::string_view name) {
    auto text = string_member(jwk, name);
    while (text.ends_with('=')) text.remove_suffix(1);
    std::string bytes;
    return text.size() <= 4096 && base::from_base64url(text, bytes) ? bytes : std::string();
}

PublicKey key_from_parameters(const char* type, const ParameterList& list) {
    const Owned<OSSL_PARAM, OSSL_PARAM_free> parameters(OSSL_PARAM_BLD_to_param(list.get()));
    const Owned<EVP_PKEY_CTX, EVP_PKEY_CTX_free> context(EVP_PKEY_CTX_new_from_name(nullptr, type, nullptr));
    EVP_PKEY* key = nullptr;
    if (!parameters || !context || EVP_PKEY_fromdata_init(context.get()) != 1 ||
        EVP_PKEY_fromdata(context.get(), &key, EVP_PKEY_PUBLIC_KEY, parameters.get()) != 1)
        return nullptr;
    return PublicKey(key);
}

PublicKey rsa_key(const boost::json::object& jwk) {
    const auto n = big_number(decoded_member(jwk, "n"));
    const auto e = big_number(decoded_member(jwk, "e"));
    const ParameterList list(OSSL_PARAM_BLD_new());
    // With the exponent 1 anyone can sign, and a huge one makes each verification slow.
    if (!n || !e || !list || BN_num_bits(e.get()) < 2 || BN_num_bits(e.get()) > 64 ||
        OSSL_PARAM_BLD_push_BN(list.get(), OSSL_PKEY_PARAM_RSA_N, n.get()) != 1 ||
        OSSL_PARAM_BLD_push_BN(list.get(), OSSL_PKEY_PARAM_RSA_E, e.get()) != 1)
        return nullptr;
    return key_from_parameters("RSA", list);
}

PublicKey ec_key(const boost::json::object& jwk) {
    const std::string curve(string_member(jwk, "crv"));
    const std::size_t size = curve == "P-256" ? 32 : curve == "P-384" ? 48 : curve == "P-521" ? 66 : 0;
    std::string point = "\x04";  // uncompressed
    for (const char* name : {"x", "y"}) {
        const auto coordinate = decoded_member(jwk, name);
        if (coordinate.empty() || coordinate.size() > size) return nullptr;
        point.append(size - coordinate.size(), '\0').append(coordinate);  // some issuers drop leading zeros
    }
    const ParameterList list(OSSL_PARAM_BLD_new());
    if (!list || OSSL_PARAM_BLD_push_utf8_string(list.get(), OSSL_PKEY_PARAM_GROUP_NAME, curve.c_str(), 0) != 1 ||
        OSSL_PARAM_BLD_push_octet_string(list.get(), OSSL_PKEY_PARAM_PUB_KEY, point.data(), point.size()) != 1)
        return nullptr;
    return key_from_parameters("EC", list);
}

PublicKey edwards_key(const boost::json::object& jwk) {
    const auto curve = string_member(jwk, "crv");
    if (curve != "Ed25519" && curve != "Ed448") return nullptr;
    const auto x = decoded_member(jwk, "x");
    return PublicKey(EVP_PKEY_new_raw_public_key(curve == "Ed25519" ? EVP_PKEY_ED25519 : EVP_PKEY_ED448, nullptr,
                                                 bytes_of(x), x.size()));
}

std::optional<JwsKey> read_jwk(const boost::json::object& jwk, bool allow_secret) {
    if (jwk.contains("use") && string_member(jwk, "use") != "sig") return std::nullopt;
    if (const auto* uses = jwk.if_contains("key_ops"); uses != nullptr && !is_or_contains(*uses, "verify"))
        return std::nullopt;
    JwsKey key;
    const auto type = string_member(jwk, "kty");
    if (type == "RSA") key.public_key = rsa_key(jwk);
    if (type == "EC") key.public_key = ec_key(jwk);
    if (type == "OKP") key.public_key = edwards_key(jwk);
    if (type == "oct" && allow_secret) key.secret = decoded_member(jwk, "k");
    if (!key.public_key && key.secret.size() < min_secret_bytes) return std::nullopt;
    key.id = string_member(jwk, "kid");
    key.algorithm = string_member(jwk, "alg");
    if (std::ranges::none_of(jws_algorithms(), [&](const auto& one) { return key.fits(one); })) return std::nullopt;
    return key;
}

Result<std::vector<JwsKey>> read_jwk_set(std::string_view json, bool from_file) {
    const auto set = parse_object(json);
    if (!set) return bad_keys("the JWK set is not a JSON object");
    std::vector<JwsKey> keys;
    const auto add = [&](const boost::json::object& jwk) {
        if (auto key = read_jwk(jwk, from_file)) keys.push_back(std::move(*key));
    };
    if (from_file && set->contains("kty")) {
        add(*set);
        return keys;
    }
    const auto* list = set->if_contains("keys");
    if (list == nullptr || !list->is_array()) {
        return bad_keys("the JWK set has no array `keys`",
                        set->contains("jwks_uri") ? "this is a discovery document; use its `jwks_uri`" : "");
    }
    if (list->get_array().size() > max_keys) return bad_keys("the JWK set has more than 100 keys");
    for (const auto& one : list->get_array())
        if (one.is_object()) add(one.get_object());
    return keys;
}

/// Reads a SubjectPublicKeyInfo, a PKCS #1 public key or a certificate.
PublicKey key_from_der(std::string_view der) {
    const auto size = static_cast<long>(der.size());
    const unsigned char* at = bytes_of(der);
    if (PublicKey key{d2i_PUBKEY(nullptr, &at, size)}) return key;
    at = bytes_of(der);
    if (PublicKey key{d2i_PublicKey(EVP_PKEY_RSA, nullptr, &at, size)}) return key;
    at = bytes_of(der);
    const Owned<X509, X509_free> certificate(d2i_X509(nullptr, &at, size));
    return PublicKey(certificate ? X509_get_pubkey(certificate.get()) : nullptr);
}

Result<std::vector<JwsKey>> read_pem(std::string_view text) {
    const Owned<BIO, BIO_free> input(BIO_new_mem_buf(text.data(), static_cast<int>(text.size())));
    std::vector<JwsKey> keys;
    char *label = nullptr, *headers = nullptr;
    unsigned char* der = nullptr;
    long size = 0;
    ERR_clear_error();
    while (input && PEM_read_bio(input.get(), &label, &headers, &der, &size) == 1) {
        const bool is_private = std::string_view(label).ends_with("PRIVATE KEY");
        auto key = is_private ? nullptr : key_from_der(base::as_text({der, static_cast<std::size_t>(size)}));
        OPENSSL_free(label);
        OPENSSL_free(headers);
        OPENSSL_clear_free(der, size);
        if (is_private)
            return bad_keys("the file contains a private key", "extract the public key with `openssl pkey -pubout`");
        if (!key) return bad_keys("PEM block " + std::to_string(keys.size() + 1) + " is no public key or certificate");
        if (keys.size() == max_keys) return bad_keys("the file has more than 100 keys");
        keys.push_back({std::move(key)});
    }
    if (keys.empty() || ERR_GET_REASON(ERR_peek_last_error()) != PEM_R_NO_START_LINE)
        return bad_keys("PEM block " + std::to_string(keys.size() + 1) + " is malformed");
    return keys;
}

/// Anyone could sign with a public key that was mistaken for a secret.
bool looks_like_public_key(std::string_view content) {
    if (content.starts_with("ssh-") || content.starts_with("ecdsa-sha2-") || key_from_der(content)) return true;
    std::string text(content), der;
    std::erase_if(text, [](char c) { return base::is_blank(c) || c == '='; });
    return base::from_base64(text, der) && key_from_der(der);
}

}  // namespace

Result<std::vector<JwsKey>> parse_jwks(std::string_view json) {
    const ClearOpensslErrors clear;
    return read_jwk_set(json, false);
}

Result<std::vector<JwsKey>> parse_key_file(std::string_view content) {
    const ClearOpensslErrors clear;
    const auto contains = [&](std::string_view part) { return content.find(part) != std::string_view::npos; };
    if (contains("\"kty\"") || parse_object(content)) return read_jwk_set(content, true);
    if (contains("-----BEGIN")) return read_pem(content);
    if (looks_like_public_key(content))
        return bad_keys("the file contains a public key that is not in PEM form", "convert it to PEM or a JWK set");
    while (content.ends_with('\n') || content.ends_with('\r')) content.remove_suffix(1);
    if (content.size() < min_secret_bytes)
        return bad_keys("the file is not PEM or a JWK set, and is too short for an HMAC secret",
                        "use 32 bytes or more");
    return std::vector<JwsKey>{{nullptr, std::string(content)}};
}

}  // namespace nebis::gateway::callers
