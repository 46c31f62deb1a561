// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "seata/connection.hpp"
#include "sql/connection_pool.hpp"

#include <vector>

namespace nebis::coordinators::seata {

struct ClientOptions {
    std::vector<Address> addresses;  ///< the nodes of one cluster
    std::string application;
    std::string group;
    std::chrono::milliseconds timeout{};  ///< for each call
};

/// The calls of a transaction manager. It connects on first use. **Threads**: safe.
/// **Errors**: after any error the request may have been carried out.
class Client {
public:
    explicit Client(const ClientOptions& options);

    /// Returns the XID of a new global transaction.
    Result<std::string> begin(std::string_view name, std::chrono::milliseconds transaction_timeout);
    /// Sends `commit`, `rollback` or `status`.
    Result<Status> send(MessageType type, std::string_view xid);

private:
    Result<std::string> call(std::string_view request);

    std::chrono::milliseconds timeout_;
    std::shared_ptr<driver::ConnectionPool<Connection>> connections_;
};

}  // namespace nebis::coordinators::seata
