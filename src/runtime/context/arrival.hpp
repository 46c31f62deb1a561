// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/store.hpp"

#include <string>
#include <vector>

namespace nebis::runtime {

/// What is known about the origin of an operation's requests, apart from its settings. Only the gateway provides it.
struct Arrival {
    struct Source {
        std::string operation;
        StoreMillis since = 0;
        friend bool operator==(const Source&, const Source&) = default;
    };

    std::string served_by;           ///< empty: this program
    std::vector<Source> moved_from;  ///< operations of the same service that had some of the requests
    /// The same, but the earlier routes may have been those of another service.
    std::vector<std::string> maybe_moved_from;
    friend bool operator==(const Arrival&, const Arrival&) = default;
};

}  // namespace nebis::runtime
