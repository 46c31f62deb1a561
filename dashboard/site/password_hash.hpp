// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>

namespace nebis::dashboard {

/// True for a complete hash of bcrypt, yescrypt, scrypt, SHA-crypt, MD5-crypt or Apache's variant of that, which is the
/// default of `htpasswd`. Plain text, unsalted SHA-1 and DES, which ignores all but eight characters, are not accepted.
bool is_password_hash(const std::string& hash);

/// The portable library has no libcrypt, so it can check only Apache's variant of MD5-crypt.
bool can_check_password_hash(const std::string& hash);

/// Takes as long as the hash's cost says.
bool password_matches(const std::string& password, const std::string& hash);

}  // namespace nebis::dashboard
