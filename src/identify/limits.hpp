// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "identify/body/decimal.hpp"

#include <cstddef>

namespace nebis::identify {

/// Limits for parsing and hashing a request body.
struct HashLimits {
    std::size_t max_bytes = 1 << 20;  ///< of the body
    std::size_t max_depth = 64;       ///< nested arrays and objects
    DecimalLimits numbers = {};
    /// If true, bodies are hashed byte for byte: the order of members matters, and noise paths do not apply.
    bool raw_bodies = false;
    /// A compressed body that is larger than this when decompressed is hashed as it was sent.
    std::size_t max_decoded_bytes = 1 << 20;
};

}  // namespace nebis::identify
