// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "redis_client/script.hpp"

namespace nebis::redis::records {

/// The store's scripts (lua/), each prefixed with common.lua and hashed once.
struct Scripts {
    Script begin, finish, renew, find, due, lapse, clean, purge, open, count, rule, now, probe, settings;
    Script records, search, documents, transfer;  ///< lua/admin
    static const Scripts& all();
};

}  // namespace nebis::redis::records
