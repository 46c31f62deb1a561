// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/error.hpp"
#include "nebis/store.hpp"
#include "redis_client/address.hpp"

#include <cstddef>
#include <string_view>

namespace nebis::redis {

/// One stream socket that never waits past a deadline. **Errors**: `unavailable`.
class Socket {
public:
    Socket() = default;
    ~Socket();
    Socket(Socket&& other) noexcept;
    Socket& operator=(Socket&& other) noexcept;

    /// Opens a Unix socket, or TCP with TCP_NODELAY and keep-alive. Each address of a host gets a share of the time.
    static Result<Socket> connect(const Address& address, Deadline deadline);

    /// Sets `sent` to the number of bytes sent, even on an error.
    Result<void> send(std::string_view bytes, std::size_t& sent, Deadline deadline);
    /// Returns the number of bytes received, or 0 if the peer closed the connection.
    Result<std::size_t> receive(char* out, std::size_t size, Deadline deadline);
    /// True if data or the end of the stream is ready to be read.
    bool has_something() const noexcept;

private:
    explicit Socket(int fd) noexcept : fd_(fd) {}
    int fd_ = -1;
};

}  // namespace nebis::redis
