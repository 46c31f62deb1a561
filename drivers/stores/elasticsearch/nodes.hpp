// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/error.hpp"

#include <string>
#include <string_view>
#include <vector>

namespace nebis::elasticsearch {

struct Nodes {
    bool tls = false;
    std::vector<std::string> addresses;  ///< "host:port" or "[v6]:port"; at least one
    std::string path;                    ///< that of a proxy, without a final slash
    std::string username, password;
};

/// Reads `Options::url`. Later nodes may repeat the scheme and the login. `tls` is the setting of that name.
/// **Errors**: `misconfigured`, which quotes no part of the URL.
Result<Nodes> parse_nodes(std::string_view url, bool tls);

}  // namespace nebis::elasticsearch
