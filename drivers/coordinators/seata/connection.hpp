// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/store.hpp"
#include "seata/protocol.hpp"

#include <chrono>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

namespace nebis::coordinators::seata {

struct Address {
    std::string host;
    std::string port;
};

/// Accepts "host:port", "[v6]:port", and a host alone for port 8091.
std::optional<Address> parse_address(std::string_view text);

/// One TCP connection to Seata, with one request in flight. **Threads**: one at a time.
/// **Time**: every call returns by its deadline, except during a DNS lookup.
class Connection {
public:
    /// Connects and sends `registration`, without which Seata closes the connection.
    static Result<std::unique_ptr<Connection>> open(const Address& address, std::string_view registration,
                                                    Deadline deadline);
    explicit Connection(int socket) noexcept : socket_(socket) {}
    ~Connection();
    Connection(const Connection&) = delete;
    Connection& operator=(const Connection&) = delete;

    /// Sends a request and returns the body of its reply. After an error the connection is not usable.
    Result<std::string> call(std::string_view request, Deadline deadline);
    /// Pings the server if the connection has been idle, because a firewall may have dropped it in silence.
    Result<void> check_alive(Deadline deadline);

    /// False if it has failed, or if the server has closed it or is about to.
    bool usable() const noexcept;
    static bool in_transaction() noexcept { return false; }  ///< for ConnectionPool; any connection can end any XID

private:
    Result<std::string> exchange(FrameKind kind, std::string_view body, Deadline deadline);
    Result<void> send(std::string_view bytes, Deadline deadline) const;
    Result<std::string> receive(std::size_t size, Deadline deadline) const;

    int socket_;
    std::uint32_t last_id_ = 0;
    bool failed_ = false;
    std::chrono::steady_clock::time_point last_used_ = std::chrono::steady_clock::now();
};

}  // namespace nebis::coordinators::seata
