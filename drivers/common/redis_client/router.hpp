// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "redis_client/script.hpp"
#include "redis_client/topology.hpp"

#include <chrono>
#include <cstddef>
#include <memory>
#include <span>
#include <string>

namespace nebis::redis {

/// How many replicas must have what a call read or wrote before its reply counts (WAIT).
///
/// Since Redis 7.2, WAIT covers only the writes of its own connection, so it confirms nothing after a read. A marker
/// key is therefore written and deleted first: a replica that has the marker has everything that the calls saw.
struct Confirm {
    int replicas = 0;  ///< 0: do not wait for replicas
    std::chrono::milliseconds timeout{0};
    std::string marker_prefix = {};  ///< the marker's name up to its hash tag
};
/// Appends the marker's script, in the slot of `last`, and WAIT. The wait is shorter when the deadline is near.
void append(Commands& out, const Confirm& confirm, const Call& last, Deadline deadline);
/// Reads both replies and returns whether enough replicas confirmed. **Errors**: the connection's.
Result<bool> receive_confirmation(Connection& connection, const Confirm& confirm, Deadline deadline);
/// Marks the replies of `rows` as unconfirmed.
void mark_unconfirmed(std::span<const std::size_t> rows, std::span<Result<Reply>> out);

/// Sends calls in a pipeline to the server that holds their keys and collects the replies. It connects on demand and
/// reconnects after a failure. **Threads**: one at a time.
class Router {
public:
    virtual ~Router() = default;
    /// Sets each element of `out` to a reply or an error. An error reply from the server becomes an `Error`.
    virtual void run(std::span<const Call> calls, std::span<Result<Reply>> out, Deadline deadline) = 0;
    /// Connects to the master or, in a Cluster, loads the slot map, unless that is already done.
    virtual Result<void> prepare(Deadline deadline) = 0;
};

std::unique_ptr<Router> make_line(std::shared_ptr<ServerTopology> servers, Confirm confirm = {});

/// Creates the router for a Cluster. `make_line` calls it for that topology.
std::unique_ptr<Router> make_cluster_line(std::shared_ptr<ServerTopology> servers, Confirm confirm);

}  // namespace nebis::redis
