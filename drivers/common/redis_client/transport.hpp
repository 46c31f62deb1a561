// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/redis_options.hpp"
#include "nebis/store.hpp"
#include "redis_client/address.hpp"

#include <cstddef>
#include <memory>
#include <string_view>

namespace nebis::redis {

/// The bytes of one connection to one server. It never reconnects or resends. **Errors**: `unavailable`; at the
/// deadline, that of `took_too_long`. **Threads**: one at a time.
class Stream {
public:
    virtual ~Stream() = default;
    /// `sent` is 0 only if no byte can have reached the server.
    virtual Result<void> send(std::string_view bytes, std::size_t& sent, Deadline deadline) = 0;
    /// Returns the number of bytes received, or 0 if the server closed the connection.
    virtual Result<std::size_t> receive(char* out, std::size_t size, Deadline deadline) = 0;
    /// True if the connection is open and no unexpected data has arrived.
    virtual bool quiet() = 0;
};

/// Opens streams: on Nebis' own sockets, or through the program that embeds it. **Threads**: safe.
class Transport {
public:
    virtual ~Transport() = default;
    /// **Errors**: `unavailable`; `misconfigured` for a refused certificate or login.
    virtual Result<std::unique_ptr<Stream>> open(const Address& address, bool sentinel, Deadline deadline) const = 0;
};

/// Returns Nebis' own sockets. **Errors**: `misconfigured` if a TLS file cannot be used or the build has no sockets.
Result<std::shared_ptr<const Transport>> socket_transport(const Tls& tls);

}  // namespace nebis::redis
