// SPDX-License-Identifier: Apache-2.0
#include "dashboard/site/password_hash.hpp"

#include "base/digest.hpp"

#include <openssl/evp.h>

#ifndef NEBIS_PORTABLE
#include <crypt.h>
#endif

#include <algorithm>
#include <array>
#include <memory>
#include <stdexcept>
#include <utility>

namespace nebis::dashboard {
namespace {

constexpr std::size_t max_password_bytes = 511;  // the limit of libcrypt
constexpr std::string_view apr1_prefix = "$apr1$";
constexpr std::string_view crypt_alphabet = "./0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz";

std::string md5_of(const std::string& bytes) {
    std::array<unsigned char, 16> digest{};
    if (EVP_Digest(bytes.data(), bytes.size(), digest.data(), nullptr, EVP_md5(), nullptr) != 1)
        throw std::runtime_error("OpenSSL does not offer MD5; use `htpasswd -B`");
    return std::string(base::as_text(digest));
}

/// MD5-crypt with Apache's prefix. The prefix is part of the hashed text, so libcrypt's `$1$` cannot compute it.
std::string apr1_hash(const std::string& password, std::string_view hash) {
    hash.remove_prefix(apr1_prefix.size());
    const std::string salt(hash.substr(0, std::min<std::size_t>(hash.find('$'), 8)));
    std::string digest = md5_of(password + salt + password);
    std::string text = password + std::string(apr1_prefix) + salt;
    for (std::size_t i = 0; i < password.size(); ++i) text += digest[i % digest.size()];
    for (std::size_t bits = password.size(); bits != 0; bits >>= 1) text += (bits & 1) != 0 ? '\0' : password[0];
    digest = md5_of(text);
    for (int round = 0; round < 1000; ++round) {
        text = round % 2 != 0 ? password : digest;
        if (round % 3 != 0) text += salt;
        if (round % 7 != 0) text += password;
        digest = md5_of(text + (round % 2 != 0 ? digest : password));
    }
    std::string result = std::string(apr1_prefix) + salt + '$';
    unsigned pending = 0, bits = 0;
    for (const std::size_t index : {12, 6, 0, 13, 7, 1, 14, 8, 2, 15, 9, 3, 5, 10, 4, 11}) {
        pending |= unsigned{static_cast<unsigned char>(digest[index])} << bits;
        for (bits += 8; bits >= 6; bits -= 6, pending >>= 6) result += crypt_alphabet[pending & 63];
    }
    return result + crypt_alphabet[pending];
}

}  // namespace

bool is_password_hash(const std::string& hash) {
    // Each method's prefix, and the length of its last field.
    constexpr std::array<std::pair<std::string_view, std::size_t>, 9> methods{{{apr1_prefix, 22},
                                                                               {"$1$", 22},
                                                                               {"$2a$", 53},
                                                                               {"$2b$", 53},
                                                                               {"$2y$", 53},
                                                                               {"$5$", 43},
                                                                               {"$6$", 86},
                                                                               {"$7$", 43},
                                                                               {"$y$", 43}}};
    const std::string_view last = std::string_view(hash).substr(hash.rfind('$') + 1);
    return last.find_first_not_of(crypt_alphabet) == std::string_view::npos &&
           std::ranges::any_of(methods, [&](const auto& method) {
               return hash.starts_with(method.first) && last.size() == method.second;
           });
}

bool can_check_password_hash([[maybe_unused]] const std::string& hash) {
#ifdef NEBIS_PORTABLE
    return hash.starts_with(apr1_prefix);
#else
    return true;
#endif
}

bool password_matches(const std::string& password, const std::string& hash) {
    if (password.size() > max_password_bytes || password.find('\0') != std::string::npos) return false;
    if (hash.starts_with(apr1_prefix)) return base::constant_time_equal(apr1_hash(password, hash), hash);
#ifdef NEBIS_PORTABLE
    return false;
#else
    const auto memory = std::make_unique<crypt_data>();
    const char* computed = crypt_rn(password.c_str(), hash.c_str(), memory.get(), sizeof(crypt_data));
    return computed != nullptr && base::constant_time_equal(computed, hash);
#endif
}

}  // namespace nebis::dashboard
