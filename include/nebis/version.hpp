// SPDX-License-Identifier: Apache-2.0
#pragma once

namespace nebis {

/// Returns the version of the linked library as "major.minor.patch". The string is static.
const char* version() noexcept;

}  // namespace nebis
