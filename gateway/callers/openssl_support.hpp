// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <openssl/bn.h>
#include <openssl/err.h>

#include <memory>
#include <string_view>

namespace nebis::gateway::callers {

template <auto free_function>
struct FreeWith {
    template <class T>
    void operator()(T* object) const noexcept {
        free_function(object);
    }
};

template <class T, auto free_function>
using Owned = std::unique_ptr<T, FreeWith<free_function>>;

/// Empties the thread's error queue at the end of a scope. A leftover entry would make the next TLS call on this thread
/// look like a failure.
struct ClearOpensslErrors {
    ClearOpensslErrors() = default;
    ClearOpensslErrors(const ClearOpensslErrors&) = delete;
    ClearOpensslErrors& operator=(const ClearOpensslErrors&) = delete;
    ~ClearOpensslErrors() { ERR_clear_error(); }
};

inline const unsigned char* bytes_of(std::string_view text) noexcept {
    return reinterpret_cast<const unsigned char*>(text.data());
}

inline Owned<BIGNUM, BN_free> big_number(std::string_view big_endian) {
    return Owned<BIGNUM, BN_free>(BN_bin2bn(bytes_of(big_endian), static_cast<int>(big_endian.size()), nullptr));
}

}  // namespace nebis::gateway::callers
