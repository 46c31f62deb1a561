// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "http_client/client.hpp"
#include "nebis/error.hpp"
#include "nebis/etcd.hpp"
#include "nebis/store.hpp"

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

namespace nebis::etcd {

struct Address {
    std::string host;  ///< an IPv6 address includes its brackets
    std::uint16_t port = 0;
    std::string text() const { return host + ":" + std::to_string(port); }
};

/// **Errors**: `misconfigured`.
Result<Address> parse_address(const std::string& text);

/// Posts to one member, and explains a failure in terms of the lock's settings. It never resends a request.
/// **Threads**: safe.
class HttpClient {
public:
    explicit HttpClient(std::shared_ptr<const Options> options) : options_(std::move(options)) {}

    /// **Errors**: `unavailable` if the request cannot have arrived, `maybe_applied` once sending has started, and
    /// `misconfigured` for wrong TLS settings. **Time**: returns by the deadline.
    Result<Response> post(const Address& address, std::string_view path, const std::string& body,
                          const std::string& token, Deadline deadline);

private:
    const std::shared_ptr<const Options> options_;
    http_client::Client client_;
};

}  // namespace nebis::etcd
