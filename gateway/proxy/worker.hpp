// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "capacity/room.hpp"
#include "proxy/shared.hpp"
#include "setup/setup.hpp"
#include "upstream/pool.hpp"

#include <map>
#include <memory>
#include <unordered_set>

namespace nebis::gateway {

class Client;

/// What becomes of a new connection.
enum class Welcome : std::uint8_t {
    serve,
    refuse,
    refuse_at_once,  ///< its descriptor is needed, so the close does not wait for the client
};

/// The state of one I/O thread. Other threads reach it only through the loop's inbox.
struct Worker {
    Worker(Shared& common, std::shared_ptr<const Setup> first) : shared(common), setup(std::move(first)) {}

    /// Serves a new connection until it ends. It has been counted in `Shared::connections`.
    void serve(Descriptor descriptor, const SocketAddress& peer, Welcome welcome) noexcept;
    /// Closes idle connections, and the others after their current request.
    void drain() noexcept;
    /// Closes all connections, logs what that has cut off, and stops the loop.
    void stop() noexcept;

    Shared& shared;
    std::shared_ptr<const Setup> setup;
    Loop loop;
    Pool pool{loop};
    RoomQueue room_queue{*this};
    std::unordered_set<Client*> clients;
    /// The ids of the records whose requests `stop` has cut off at the service, by route.
    std::map<std::string, std::vector<std::string>> cut_off;
    std::size_t refused_connections = 0;  ///< those that are still open
    Time draining_since;
    bool draining = false;
    bool aborting = false;  ///< every coroutine must end without waiting again
};

}  // namespace nebis::gateway
