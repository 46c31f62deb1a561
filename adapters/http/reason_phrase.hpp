// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string_view>

namespace nebis::http {

/// The reason phrase of a status; empty if it has none.
std::string_view reason_phrase(int status) noexcept;

}  // namespace nebis::http
