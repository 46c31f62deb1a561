// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "gateway_json.hpp"
#include "http.hpp"

#include <atomic>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>
#include <vector>

namespace nebis::etcd {

/// Calls an etcd cluster, with login and failover between members. **Threads**: safe. **Errors**: see etcd.hpp.
class Client {
public:
    Client(std::shared_ptr<const Options> options, std::vector<Address> members)
        : options_(std::move(options)), members_(std::move(members)) {}

    Result<std::int64_t> grant(std::int64_t ttl_seconds, Deadline deadline);
    /// Restarts the lease and returns its TTL in seconds, or 0 if the lease does not exist.
    Result<std::int64_t> keep_alive(std::int64_t lease, Deadline deadline);
    /// Revokes the lease, which deletes its keys. Errors are ignored, because the lease expires anyway.
    void revoke(std::int64_t lease, Deadline deadline);
    Result<TxnReply> txn(const std::string& body, std::string_view key, Deadline deadline);

private:
    /// Returns the body of a successful reply.
    Result<std::string> call(std::string_view path, const std::string& body, Deadline deadline);
    Result<std::string> call_member(const Address& member, std::string_view path, const std::string& body,
                                    Deadline deadline);
    Result<std::string> token(const Address& member, const std::string& stale, Deadline deadline);

    const std::shared_ptr<const Options> options_;
    const std::vector<Address> members_;
    std::atomic<std::size_t> preferred_{0};  ///< the member to try first
    HttpClient http_{options_};
    std::mutex mutex_;  ///< guards `token_`
    std::string token_;
};

}  // namespace nebis::etcd
