// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/error.hpp"

#include <string>
#include <string_view>
#include <vector>

namespace nebis::zookeeper {

/// The node paths of the locks with one prefix: `/<prefix>idempotent:lock/<SHA-256 of the trace id, in hex>`.
class Names {
public:
    /// **Errors**: `misconfigured` if the prefix does not form a valid path.
    static Result<Names> under(std::string_view prefix);

    std::string of(std::string_view trace_id) const;                               ///< has no caller input
    const std::vector<std::string>& parents() const noexcept { return parents_; }  ///< the outermost first

private:
    std::string root_;  ///< ends with a slash
    std::vector<std::string> parents_;
};

}  // namespace nebis::zookeeper
