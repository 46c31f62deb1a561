// SPDX-License-Identifier: Apache-2.0
#include "seata/client.hpp"

#include <atomic>

namespace nebis::coordinators::seata {
namespace {

constexpr std::size_t max_seata_connections = 32;

/// Tries each node, starting with the one that answered last. Each gets its share of the time that is left.
Result<std::unique_ptr<Connection>> open_any_node(const ClientOptions& options, std::atomic<std::size_t>& preferred,
                                                  Deadline deadline) {
    const std::string registration = register_request(options.application, options.group);
    const std::size_t count = options.addresses.size();
    std::size_t node = preferred;
    for (auto left = static_cast<int>(count);; --left, node = (node + 1) % count) {
        const auto now = std::chrono::steady_clock::now();
        auto connection = Connection::open(options.addresses[node], registration, now + (deadline - now) / left);
        if (connection) preferred = node;
        if (connection || left == 1) return connection;
    }
}

}  // namespace

Client::Client(const ClientOptions& options)
    : timeout_(options.timeout),
      connections_(std::make_shared<driver::ConnectionPool<Connection>>(
          max_seata_connections, options.timeout,
          Error(ErrorKind::overloaded, "all connections to Seata are in use", {}, "check the load of the Seata server")
              .with_code("seata-busy"),
          [options, preferred = std::make_shared<std::atomic<std::size_t>>(0)](const std::string&, Deadline deadline) {
              return open_any_node(options, *preferred, deadline);
          })) {}

Result<std::string> Client::begin(std::string_view name, std::chrono::milliseconds transaction_timeout) {
    auto reply = call(begin_request(name, transaction_timeout));
    if (!reply) return reply;
    return parse_begin_reply(*reply);
}

Result<Status> Client::send(MessageType type, std::string_view xid) {
    auto reply = call(transaction_request(type, xid));
    if (!reply) return std::move(reply).error();
    return parse_status_reply(type, *reply);
}

Result<std::string> Client::call(std::string_view request) {
    const Deadline deadline = std::chrono::steady_clock::now() + timeout_;
    for (;;) {
        auto connection = connections_->lend({}, deadline);
        if (!connection) return std::move(connection).error();
        // A connection that fails the check leaves the pool, and a new one needs no check.
        if ((*connection)->check_alive(std::min(deadline, std::chrono::steady_clock::now() + timeout_ / 4)))
            return (*connection)->call(request, deadline);
    }
}

}  // namespace nebis::coordinators::seata
