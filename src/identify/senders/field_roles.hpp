// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

/// What the name of an HTTP header or cookie says about a request's sender. Every entry point uses these lists.
///
/// Stored digests depend on them. After a change, retries of older requests would be refused.
namespace nebis::identify {

enum class FieldRole : std::uint8_t { none, account, credential, unfamiliar };

/// With `only_accounts`, it is quicker, and any other role may be returned as `none`.
FieldRole role_of(std::string_view name, bool only_accounts = false);

/// True for a header that is known to say nothing about the sender, such as a trace id. Unlike `FieldRole::none`, this
/// is no guess from a part of the name.
bool is_harmless_header(std::string_view name);
/// True for the cookies of messages, analytics and load balancers.
bool is_changing_cookie(std::string_view name);

/// "X_Api.Key" becomes "-x-api-key-".
std::string hyphenated(std::string_view name);
/// True if the names differ only in case, or in '_' or '.' for '-'. Some servers take them for one header.
bool is_spelling_of(std::string_view name, std::string_view other) noexcept;

/// The name in a Host header, without the port. An address or "localhost" names an instance and not a tenant, so it
/// gives "".
std::string tenant_host(std::string_view value);

}  // namespace nebis::identify
