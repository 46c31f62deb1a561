// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "redis_client/backoff.hpp"
#include "redis_client/connection.hpp"
#include "redis_client/periodic_task.hpp"
#include "redis_client/slots.hpp"

#include <atomic>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

namespace nebis::redis {

/// The state that all sessions of a gate or store share: the connection settings and the current masters.
/// **Threads**: safe.
class ServerTopology {
public:
    /// **Errors**: `misconfigured`.
    static Result<std::shared_ptr<ServerTopology>> make(const Options& options);

    Topology topology() const noexcept { return topology_; }
    /// True once a server has closed a connection during login, as proxies do on a command that they do not know.
    bool may_be_proxy() const noexcept { return may_be_proxy_; }

    /// Connects to exactly this address.
    Result<std::unique_ptr<Connection>> connect(const Address& address, Deadline deadline);
    /// Connects to the single server, to the master that the Sentinels report, or to any node of a Cluster.
    Result<std::unique_ptr<Connection>> connect_master(Deadline deadline);
    /// Forgets the cached master, so that the next `connect_master` asks the Sentinels.
    void doubt_master();
    /// True if the Sentinels name another master than `address`. After a planned failover the old master accepts
    /// writes for about ten seconds and then drops them, so a background thread polls the Sentinels.
    bool is_replaced(const Address& address);

    /// Returns the Cluster's slot map. Fetches it if there is none or it is marked as stale, as by `doubt_slots`.
    Result<std::shared_ptr<const SlotMap>> slots(Deadline deadline);
    void doubt_slots();
    void slot_moved(std::uint16_t slot, const Address& owner);

private:
    ServerTopology() = default;
    Result<std::unique_ptr<Connection>> open(const Address& address, const Opening& how, Deadline deadline);
    Result<std::unique_ptr<Connection>> first_that_answers(const std::vector<Address>& addresses, Deadline deadline);
    Result<std::unique_ptr<Connection>> ask_sentinels(Deadline deadline);
    struct Named {
        Address master;
        std::uint64_t epoch = 0;  ///< the configuration epoch that the Sentinel reported
    };
    struct Votes {
        std::uint64_t epoch = 0;
        std::size_t count = 0;
        friend auto operator<=>(const Votes&, const Votes&) = default;
    };
    /// Asks one Sentinel for the master. Opens `connection` unless it is usable.
    Result<Named> named_by(const Address& sentinel, std::unique_ptr<Connection>& connection, Deadline deadline);
    void poll_sentinels(const std::stop_token& stop);
    Result<std::unique_ptr<Connection>> connect_if_master(const Address& address, Deadline deadline);

    Topology topology_ = Topology::single;
    std::vector<Address> addresses_;
    std::string master_name_;
    Opening opening_;
    Opening sentinel_opening_;
    std::chrono::milliseconds connect_timeout_{500};
    Backoff backoff_;
    std::atomic<bool> may_be_proxy_{false};
    std::map<Address, std::unique_ptr<Connection>> polled_;  ///< used only by the poller

    std::mutex mutex_;  ///< guards what follows
    std::optional<Address> master_;
    std::optional<Named> elected_;  ///< what the Sentinels named last; `doubt_master` keeps it
    std::shared_ptr<const SlotMap> slots_;
    bool slots_doubted_ = false;
    Deadline slots_read_{};
    std::optional<PeriodicTask> poller_;  ///< last, so that its thread ends before the members that it uses
};

}  // namespace nebis::redis
