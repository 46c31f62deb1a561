// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/digest.hpp"

#include <memory>

namespace nebis::base {

/// HMAC-SHA-256 (RFC 2104) with a fixed key, for work that every request does. It hashes the padded keys only once,
/// and `hmac_sha256` spends most of its time looking up the algorithm in OpenSSL. **Threads**: safe.
class KeyedDigest {
public:
    explicit KeyedDigest(std::string key);
    Digest operator()(std::string_view bytes) const noexcept;

private:
    struct Start;
    std::shared_ptr<const Start> start_;
};

}  // namespace nebis::base
