// SPDX-License-Identifier: Apache-2.0
#pragma once

namespace nebis::base {

// False under AddressSanitizer, which must see every use after free. GCC and Clang announce it differently.
#if defined(__SANITIZE_ADDRESS__)
inline constexpr bool reuses_freed_blocks = false;
#elif defined(__has_feature)
inline constexpr bool reuses_freed_blocks = !__has_feature(address_sanitizer);
#else
inline constexpr bool reuses_freed_blocks = true;
#endif

}  // namespace nebis::base
