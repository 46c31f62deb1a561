// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/input/header_text.hpp"
#include "identify/senders/field_roles.hpp"
#include "nebis/request.hpp"

#include <span>
#include <string>
#include <string_view>
#include <vector>

/// Header fields and cookies, as the caller checks need them. Returned views point into the headers.
namespace nebis::gateway::callers {

using base::header_values;
using base::is_field_name;
using base::is_field_value;
using base::is_identity_text;
using base::printable;
using identify::is_spelling_of;

/// Whether a header describes one connection or the framing of one message.
bool is_hop_or_framing(std::string_view name) noexcept;

/// The values of all cookies of that name, in order and without enclosing quotes. The name is case-sensitive.
std::vector<std::string_view> cookie_values(std::span<const Header> headers, std::string_view name);

/// Returns nothing if `text` is not base64.
std::string base64_decoded(std::string_view text);

/// Percent-encodes a value that is not printable.
std::string escaped_field_value(std::string_view value);

}  // namespace nebis::gateway::callers
