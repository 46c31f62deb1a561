// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "connection.hpp"
#include "sql/connection_pool.hpp"

namespace nebis::mysql::detail {

class Pool : public driver::ServerPool<Options, Connection> {
public:
    explicit Pool(Options options);

    Result<std::shared_ptr<Connection>> lend(Deadline deadline) { return ServerPool::lend({}, deadline); }
};

}  // namespace nebis::mysql::detail
