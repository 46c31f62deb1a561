// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "proxy/worker.hpp"

#include <memory>
#include <span>

namespace nebis::gateway {

/// Accepts connections on the first worker's loop, and hands them to the workers in turn.
class Acceptor {
public:
    /// Sets `address` to the bound one. **Errors**: `unavailable` if it is in use; otherwise `misconfigured`.
    static Result<Descriptor> listen(SocketAddress& address);

    Acceptor(Descriptor port, std::span<const std::unique_ptr<Worker>> workers);
    /// Takes all connections that are waiting, because closing the port would reset them.
    void accept_waiting() noexcept;

private:
    /// Returns false if no connection could be accepted.
    bool accept_one() noexcept;
    /// Returns false.
    bool pause() noexcept;

    Descriptor port_;
    std::span<const std::unique_ptr<Worker>> workers_;
    Event readable_, pause_;
    std::size_t turn_ = 0;
};

}  // namespace nebis::gateway
