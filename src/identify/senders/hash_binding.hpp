// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/request.hpp"

#include <array>
#include <string>
#include <vector>

namespace nebis::identify {

/// For the gateway: finds what tells users, tenants and accounts apart besides the identity that the caller check
/// returns. Its digest goes into the request hash and not into the key, so a value that changes between tries never
/// runs a request twice.
///
/// The digest is stored. A change to what it covers needs a new request hash scheme.
struct HashBinding {
    struct Binding {
        std::array<unsigned char, 16> digest;
        /// No credential was recognized, or only an API key beside an unfamiliar field that may name the user.
        bool lacks_credential;
        std::string marks;            ///< of what `digest` covers; see field_marks.hpp
        std::string ignored_cookies;  ///< see `FieldSelection`
    };

    /// Covers the caller's credential, the host name, and the headers and cookies that the members select.
    Binding of(const Request& request) const;

    // These are described in `FieldRule`.
    bool finds_credentials = false;
    std::string header, cookie;
    bool named_may_be_shared = false;
    std::vector<std::string> unbound;

    std::string secret;
};

}  // namespace nebis::identify
