// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "session.hpp"

#include <span>
#include <vector>

namespace nebis::redis {

/// The `enter` of payload/cache_only.hpp. A batch is one pipeline without scripts: SET NX for each ticket, and then one
/// MGET of the results and locks.
class CacheReader {
public:
    CacheReader(Router& line, const Usage& usage) : line_(line), prefix_(usage.prefix), uses_mget_(!usage.cluster) {}

    void enter(std::span<const EnterRequest> in, std::span<Result<EnterOutcome>> out, Deadline deadline);

private:
    /// Runs `calls`, then reads `keys`, and returns their values.
    std::vector<Result<Reply>> read_after(std::vector<Call> calls, std::vector<std::string> keys, Deadline deadline);

    Router& line_;
    const std::string prefix_;
    bool uses_mget_;  ///< until the server's ACL or a proxy refuses it
};

}  // namespace nebis::redis
