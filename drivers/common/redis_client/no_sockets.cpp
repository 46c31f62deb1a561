// SPDX-License-Identifier: Apache-2.0
// Replaces socket_transport.cpp in the portable library.
#include "redis_client/transport.hpp"

namespace nebis::redis {

Result<std::shared_ptr<const Transport>> socket_transport(const Tls&) {
    return Error(ErrorKind::misconfigured, "the portable library cannot open its own connections to Redis", {},
                 "give this section a Redis host in nebis_open_with_hosts, or use the full library for Linux")
        .with_code("redis-setting");
}

}  // namespace nebis::redis
