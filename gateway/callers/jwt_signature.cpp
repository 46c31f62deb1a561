// SPDX-License-Identifier: Apache-2.0
#include "base/digest.hpp"
#include "callers/jwt_keys.hpp"
#include "callers/openssl_support.hpp"

#include <openssl/ec.h>
#include <openssl/evp.h>
#include <openssl/rsa.h>

#include <algorithm>
#include <array>

namespace nebis::gateway::callers {
namespace {

using Family = JwsAlgorithm::Family;

constexpr std::array<JwsAlgorithm, 14> all_algorithms{{
    {"RS256", Family::rsa, "SHA256"},
    {"RS384", Family::rsa, "SHA384"},
    {"RS512", Family::rsa, "SHA512"},
    {"PS256", Family::rsa_pss, "SHA256"},
    {"PS384", Family::rsa_pss, "SHA384"},
    {"PS512", Family::rsa_pss, "SHA512"},
    {"ES256", Family::ecdsa, "SHA256", "prime256v1", 32},
    {"ES384", Family::ecdsa, "SHA384", "secp384r1", 48},
    {"ES512", Family::ecdsa, "SHA512", "secp521r1", 66},
    {"EdDSA", Family::eddsa},
    {"Ed25519", Family::eddsa, nullptr, "ED25519"},
    {"HS256", Family::hmac, "SHA256"},
    {"HS384", Family::hmac, "SHA384"},
    {"HS512", Family::hmac, "SHA512"},
}};

/// A JWS holds the two numbers of an ECDSA signature side by side, and OpenSSL wants DER. Returns "" if it is invalid.
std::string ecdsa_to_der(std::string_view signature, std::size_t half) {
    if (signature.size() != 2 * half) return {};
    const Owned<ECDSA_SIG, ECDSA_SIG_free> pair(ECDSA_SIG_new());
    auto r = big_number(signature.substr(0, half));
    auto s = big_number(signature.substr(half));
    if (!pair || !r || !s) return {};
    ECDSA_SIG_set0(pair.get(), r.release(), s.release());
    std::array<unsigned char, 160> der{};  // P-521 needs at most 141 bytes
    unsigned char* end = der.data();
    if (i2d_ECDSA_SIG(pair.get(), &end) <= 0) return {};
    return {der.data(), end};
}

bool hmac_matches(const char* digest, std::string_view secret, std::string_view text, std::string_view signature) {
    std::array<unsigned char, EVP_MAX_MD_SIZE> mac{};
    std::size_t size = 0;
    return EVP_Q_mac(nullptr, "HMAC", nullptr, digest, nullptr, secret.data(), secret.size(), bytes_of(text),
                     text.size(), mac.data(), mac.size(), &size) != nullptr &&
           base::constant_time_equal(base::as_text(std::span(mac).first(size)), signature);
}

}  // namespace

std::span<const JwsAlgorithm> jws_algorithms() noexcept { return all_algorithms; }

const JwsAlgorithm* find_jws_algorithm(std::string_view name) noexcept {
    const auto found = std::ranges::find(all_algorithms, name, &JwsAlgorithm::name);
    return found == all_algorithms.end() ? nullptr : &*found;
}

bool JwsKey::fits(const JwsAlgorithm& wanted) const {
    if (!algorithm.empty() && algorithm != wanted.name) return false;
    if (!public_key) return wanted.family == Family::hmac && !secret.empty();
    const ClearOpensslErrors clear;
    const auto is = [&](const char* type) { return EVP_PKEY_is_a(public_key.get(), type) == 1; };
    std::array<char, 64> curve{};
    switch (wanted.family) {
        case Family::rsa:
        case Family::rsa_pss:
            return (is("RSA") || (wanted.family == Family::rsa_pss && is("RSA-PSS"))) &&
                   EVP_PKEY_get_bits(public_key.get()) >= 2048;
        case Family::ecdsa:
            return is("EC") && EVP_PKEY_get_group_name(public_key.get(), curve.data(), curve.size(), nullptr) == 1 &&
                   wanted.curve == curve.data();
        case Family::eddsa: return is("ED25519") || (wanted.curve.empty() && is("ED448"));
        case Family::hmac: break;
    }
    return false;
}

bool JwsKey::verifies(const JwsAlgorithm& used, std::string_view signed_text, std::string_view signature) const {
    if (!fits(used)) return false;
    const ClearOpensslErrors clear;
    if (used.family == Family::hmac) return hmac_matches(used.digest, secret, signed_text, signature);
    std::string der;
    if (used.family == Family::ecdsa) signature = der = ecdsa_to_der(signature, used.coordinate_bytes);
    if (signature.empty()) return false;

    const Owned<EVP_MD_CTX, EVP_MD_CTX_free> context(EVP_MD_CTX_new());
    EVP_PKEY_CTX* options = nullptr;
    if (!context ||
        EVP_DigestVerifyInit_ex(context.get(), &options, used.digest, nullptr, nullptr, public_key.get(), nullptr) != 1)
        return false;
    if (used.family == Family::rsa_pss && (EVP_PKEY_CTX_set_rsa_padding(options, RSA_PKCS1_PSS_PADDING) <= 0 ||
                                           EVP_PKEY_CTX_set_rsa_pss_saltlen(options, RSA_PSS_SALTLEN_DIGEST) <= 0))
        return false;
    return EVP_DigestVerify(context.get(), bytes_of(signature), signature.size(), bytes_of(signed_text),
                            signed_text.size()) == 1;
}

}  // namespace nebis::gateway::callers
