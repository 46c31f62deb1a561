// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "connection.hpp"
#include "sql/connection_pool.hpp"

namespace nebis::postgres::detail {

/// Each connection is prepared for one table. Pass the table's name to `lend` as `kind`.
class Pool : public driver::ServerPool<Options, Connection> {
public:
    explicit Pool(Options options);
};

}  // namespace nebis::postgres::detail
