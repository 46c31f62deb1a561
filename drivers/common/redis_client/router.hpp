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
    int replicas = 0;  ///< 0: the master alone
    std::chrono::milliseconds timeout{0};
    std::string marker_prefix = {};  ///< the marker's name up to its hash tag
};
/// Appends the marker's script, in the slot of `last`, and WAIT. The wait is shorter when the deadline is near.
void append(Commands& out, const Confirm& confirm, const Call& last, Deadline deadline);
/// Reads both replies and returns whether enough replicas confirmed. **Errors**: the connection's.
Result<bool> receive_confirmation(Connection& connection, const Confirm& confirm, Deadline deadline);
/// Marks the replies of `rows` as unconfirmed.
void mark_unconfirmed(std::span<const std::size_t> rows, std::span<Result<Reply>> out);

/// Takes calls to the server that serves their keys and brings the replies, pipelined. Opens connections when they are
/// needed, and anew when they broke. **Threads**: one at a time.
class Router {
public:
    virtual ~Router() = default;
    /// Each element of `out` is set: the reply, or why there is none. Errors of the server are errors here.
    virtual void run(std::span<const Call> calls, std::span<Result<Reply>> out, Deadline deadline) = 0;
    /// Makes sure that there is somebody to talk to.
    virtual Result<void> prepare(Deadline deadline) = 0;
};

std::unique_ptr<Router> make_line(std::shared_ptr<ServerTopology> servers, Confirm confirm = {});

/// For a Cluster; `make_line` knows when.
std::unique_ptr<Router> make_cluster_line(std::shared_ptr<ServerTopology> servers, Confirm confirm);

}  // namespace nebis::redis
