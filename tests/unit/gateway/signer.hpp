// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/digest.hpp"
#include "callers/openssl_support.hpp"

#include <boost/json/object.hpp>
#include <boost/json/serialize.hpp>
#include <openssl/core_names.h>
#include <openssl/ec.h>
#include <openssl/evp.h>
#include <openssl/pem.h>
#include <openssl/rsa.h>

#include <stdexcept>
#include <string>

namespace nebis::gateway {

inline unsigned char* writable(std::string& bytes) { return reinterpret_cast<unsigned char*>(bytes.data()); }

inline std::string unsigned_token(const boost::json::object& header, const boost::json::object& claims) {
    return base::to_base64url(boost::json::serialize(header)) + "." +
           base::to_base64url(boost::json::serialize(claims));
}

inline std::string hmac_token(const std::string& secret, const std::string& bits, const boost::json::object& claims) {
    const auto text = unsigned_token({{"alg", "HS" + bits}}, claims);
    std::string mac(std::stoul(bits) / 8, '\0');
    EVP_Q_mac(nullptr, "HMAC", nullptr, ("SHA" + bits).c_str(), nullptr, secret.data(), secret.size(),
              callers::bytes_of(text), text.size(), writable(mac), mac.size(), nullptr);
    return text + "." + base::to_base64url(mac);
}

/// A new key pair. `kind` is "RSA-<bits>", "P-<bits>", "Ed25519" or "Ed448".
class Signer {
public:
    explicit Signer(const std::string& kind)
        : kind_(kind),
          key_(is("RSA")  ? EVP_PKEY_Q_keygen(nullptr, nullptr, "RSA", std::size_t{std::stoul(kind.substr(4))})
               : is("P-") ? EVP_PKEY_Q_keygen(nullptr, nullptr, "EC", kind.c_str())
                          : EVP_PKEY_Q_keygen(nullptr, nullptr, is("Ed448") ? "ED448" : "ED25519")) {
        if (!key_) throw std::runtime_error("cannot generate a key of type " + kind);
    }

    EVP_PKEY* key() const { return key_.get(); }

    std::string pem() const {
        return written([&](BIO* out) { PEM_write_bio_PUBKEY(out, key()); });
    }
    std::string der() const {
        return written([&](BIO* out) { i2d_PUBKEY_bio(out, key()); });
    }
    std::string private_pem() const {
        return written([&](BIO* out) { PEM_write_bio_PrivateKey(out, key(), nullptr, nullptr, 0, nullptr, nullptr); });
    }

    /// Self-signed, in PEM.
    std::string certificate(const std::string& common_name) const {
        const callers::Owned<X509, X509_free> made(X509_new());
        X509_gmtime_adj(X509_getm_notBefore(made.get()), -3600);
        X509_gmtime_adj(X509_getm_notAfter(made.get()), 3600);
        X509_NAME* const name = X509_get_subject_name(made.get());
        X509_NAME_add_entry_by_txt(name, "CN", MBSTRING_ASC, callers::bytes_of(common_name), -1, -1, 0);
        X509_set_issuer_name(made.get(), name);
        X509_set_pubkey(made.get(), key());
        X509_sign(made.get(), key(), EVP_sha256());
        return written([&](BIO* out) { PEM_write_bio_X509(out, made.get()); });
    }

    boost::json::object jwk(const std::string& id) const {
        if (is("RSA")) return {{"kty", "RSA"}, {"kid", id}, {"n", number("n")}, {"e", number("e")}};
        if (is("P-")) return {{"kty", "EC"}, {"kid", id}, {"crv", kind_}, {"x", number("qx")}, {"y", number("qy")}};
        std::string x(64, '\0');
        std::size_t size = x.size();
        EVP_PKEY_get_raw_public_key(key(), writable(x), &size);
        return {{"kty", "OKP"}, {"kid", id}, {"crv", kind_}, {"x", base::to_base64url(x.substr(0, size))}};
    }

    std::string token(const boost::json::object& header, const boost::json::object& claims) const {
        const std::string algorithm(header.at("alg").as_string()), digest = "SHA" + algorithm.substr(2);
        const auto text = unsigned_token(header, claims);
        const callers::Owned<EVP_MD_CTX, EVP_MD_CTX_free> context(EVP_MD_CTX_new());
        EVP_PKEY_CTX* options = nullptr;
        EVP_DigestSignInit_ex(context.get(), &options, is("Ed") ? nullptr : digest.c_str(), nullptr, nullptr, key(),
                              nullptr);
        if (algorithm.starts_with("PS")) {
            EVP_PKEY_CTX_set_rsa_padding(options, RSA_PKCS1_PSS_PADDING);
            EVP_PKEY_CTX_set_rsa_pss_saltlen(options, RSA_PSS_SALTLEN_DIGEST);
        }
        std::string signature(1024, '\0');
        std::size_t size = signature.size();
        if (EVP_DigestSign(context.get(), writable(signature), &size, callers::bytes_of(text), text.size()) != 1)
            throw std::runtime_error("cannot sign with " + algorithm);
        signature.resize(size);
        if (is("P-")) {
            const unsigned char* at = callers::bytes_of(signature);
            const callers::Owned<ECDSA_SIG, ECDSA_SIG_free> pair(d2i_ECDSA_SIG(nullptr, &at, static_cast<long>(size)));
            const int half = (EVP_PKEY_get_bits(key()) + 7) / 8;
            signature = padded(ECDSA_SIG_get0_r(pair.get()), half) + padded(ECDSA_SIG_get0_s(pair.get()), half);
        }
        return text + "." + base::to_base64url(signature);
    }

private:
    bool is(std::string_view prefix) const { return kind_.starts_with(prefix); }

    template <class Write>
    static std::string written(Write write) {
        const callers::Owned<BIO, BIO_free> out(BIO_new(BIO_s_mem()));
        write(out.get());
        char* bytes = nullptr;
        const auto size = static_cast<std::size_t>(BIO_get_mem_data(out.get(), &bytes));
        return {bytes, size};
    }

    static std::string padded(const BIGNUM* value, int size) {
        std::string bytes(static_cast<std::size_t>(size), '\0');
        BN_bn2binpad(value, writable(bytes), size);
        return bytes;
    }

    std::string number(const char* name) const {
        BIGNUM* value = nullptr;
        EVP_PKEY_get_bn_param(key(), name, &value);
        const callers::Owned<BIGNUM, BN_free> owner(value);
        return base::to_base64url(padded(value, BN_num_bytes(value)));
    }

    std::string kind_;
    callers::Owned<EVP_PKEY, EVP_PKEY_free> key_;
};

}  // namespace nebis::gateway
