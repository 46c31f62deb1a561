// SPDX-License-Identifier: Apache-2.0
// The SHA256_* functions are deprecated in favour of EVP, but EVP allocates, locks and looks up the algorithm for each
// hash, which is a fifth of the cost for a 300-byte body. The macro must precede OpenSSL's headers.
#define OPENSSL_SUPPRESS_DEPRECATED
#include "base/digest.hpp"

#include "base/keyed_digest.hpp"

#include <openssl/crypto.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>
#include <openssl/rand.h>
#include <openssl/sha.h>

#include <new>

namespace nebis::base {
namespace {

static_assert(sizeof(SHA256_CTX) == 112 && alignof(SHA256_CTX) <= 8);

std::string in_url_alphabet(std::string text) {
    text.erase(text.find_last_not_of('=') + 1);
    for (char& c : text) c = c == '+' ? '-' : c == '/' ? '_' : c;
    return text;
}

}  // namespace

Sha256::Sha256() noexcept { SHA256_Init(new (state_.data()) SHA256_CTX); }

void Sha256::update(std::string_view bytes) noexcept {
    SHA256_Update(std::launder(reinterpret_cast<SHA256_CTX*>(state_.data())), bytes.data(), bytes.size());
}

Digest Sha256::finish() noexcept {
    Digest digest;
    SHA256_Final(digest.data(), std::launder(reinterpret_cast<SHA256_CTX*>(state_.data())));
    return digest;
}

Digest sha256(std::string_view bytes) {
    Sha256 hash;
    hash.update(bytes);
    return hash.finish();
}

Digest hmac_sha256(std::string_view secret, std::string_view bytes) {
    Digest digest{};
    if (HMAC(EVP_sha256(), secret.data(), static_cast<int>(secret.size()),
             reinterpret_cast<const unsigned char*>(bytes.data()), bytes.size(), digest.data(), nullptr) == nullptr) {
        throw std::bad_alloc();
    }
    return digest;
}

/// The states of the two hashes after their padded keys.
struct KeyedDigest::Start {
    SHA256_CTX inner, outer;
};

KeyedDigest::KeyedDigest(std::string key) {
    if (key.size() > SHA256_CBLOCK) key = as_text(sha256(key));
    key.resize(SHA256_CBLOCK);
    const auto start_with = [&key](unsigned char pad) {
        std::string padded = key;
        for (char& c : padded) c = static_cast<char>(static_cast<unsigned char>(c) ^ pad);
        SHA256_CTX state;
        SHA256_Init(&state);
        SHA256_Update(&state, padded.data(), padded.size());
        return state;
    };
    start_ = std::make_shared<const Start>(Start{start_with(0x36), start_with(0x5c)});
}

Digest KeyedDigest::operator()(std::string_view bytes) const noexcept {
    const auto finish = [](SHA256_CTX state, std::string_view rest) {
        Digest digest;
        SHA256_Update(&state, rest.data(), rest.size());
        SHA256_Final(digest.data(), &state);
        return digest;
    };
    return finish(start_->outer, as_text(finish(start_->inner, bytes)));
}

bool constant_time_equal(std::string_view a, std::string_view b) noexcept {
    return a.size() == b.size() && CRYPTO_memcmp(a.data(), b.data(), a.size()) == 0;
}

bool fill_random(std::span<unsigned char> out) noexcept {
    return RAND_bytes(out.data(), static_cast<int>(out.size())) == 1;
}

std::string to_hex(std::span<const unsigned char> bytes) {
    // Arithmetic instead of a table lets the compiler vectorize the loop.
    const auto digit = [](unsigned char half) { return static_cast<char>(half + (half < 10 ? '0' : 'a' - 10)); };
    std::string text(bytes.size() * 2, '0');
    char* const out = text.data();
    for (std::size_t i = 0; i < bytes.size(); ++i) {
        const unsigned char byte = bytes[i];
        out[2 * i] = digit(byte >> 4);
        out[2 * i + 1] = digit(byte & 15);
    }
    return text;
}

std::string to_base64(std::string_view bytes) {
    std::string text((bytes.size() + 2) / 3 * 4, '\0');
    EVP_EncodeBlock(reinterpret_cast<unsigned char*>(text.data()), reinterpret_cast<const unsigned char*>(bytes.data()),
                    static_cast<int>(bytes.size()));
    return text;
}

std::string to_base64url(std::string_view bytes) { return in_url_alphabet(to_base64(bytes)); }

bool from_base64url(std::string_view text, std::string& out) {
    std::string groups(text);
    for (char& c : groups) c = c == '-' ? '+' : c == '_' ? '/' : c;
    groups.resize((text.size() + 3) / 4 * 4, 'A');
    out.assign(groups.size() / 4 * 3, '\0');
    const int size =
        EVP_DecodeBlock(reinterpret_cast<unsigned char*>(out.data()),
                        reinterpret_cast<const unsigned char*>(groups.data()), static_cast<int>(groups.size()));
    out.resize(text.size() * 3 / 4);
    // OpenSSL ignores blanks, padding and unused bits, which would give a token several spellings.
    return size >= 0 && to_base64url(out) == text;
}

bool from_base64(std::string_view text, std::string& out) {
    return from_base64url(in_url_alphabet(std::string(text)), out);
}

void append_framed(std::string& out, std::string_view bytes) {
    const std::uint64_t size = bytes.size();
    std::array<char, 8> length{};
    for (std::size_t i = 0; i < length.size(); ++i) length[i] = static_cast<char>(size >> (56 - 8 * i));
    out.append(length.data(), length.size()).append(bytes);
}

}  // namespace nebis::base
