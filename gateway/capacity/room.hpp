// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "capacity/memory.hpp"
#include "net/head.hpp"
#include "net/loop.hpp"
#include "net/task.hpp"

#include <list>
#include <memory>
#include <optional>

namespace nebis::gateway {

class Client;
struct Worker;

/// One connection's part of the gateway's memory. What is kept whole is taken before it is allocated. The buffers of
/// sockets are counted as they are whenever the connection waits, because they never exceed a few windows.
struct Room {
    /// The state of a connection without its buffers.
    static constexpr std::size_t connection_bytes = 4 * 1024;

    explicit Room(Memory& memory) noexcept
        : buffers(memory.used),
          request(memory.used),
          body(memory.used),
          response(memory.used),
          of_reserve(memory.reserve_used) {}

    /// For a request with a head of this size: its state, the engine's, and the copies of the head.
    static std::size_t request_bytes(std::size_t head_bytes) noexcept {
        return 12 * 1024 + Memory::copies * head_bytes;
    }
    std::size_t total() const noexcept { return buffers.bytes() + request.bytes() + body.bytes() + response.bytes(); }

    Hold buffers, request, body, response;
    Hold of_reserve;  ///< how much of the above came from the reserve for results
};

/// Grows `hold` to `bytes` if that fits now.
bool take_room(Client& client, Hold& hold, Use use, std::size_t bytes) noexcept;
/// Waits until it fits, for a request that has not been claimed or sent. Returns a refusal if the wait ends first, or
/// if too many requests wait already.
Task<std::optional<Fault>> wait_for_room(Client& client, Hold& hold, Use use, std::size_t bytes);

/// Grows `Room::response` for this much content of a protected response, if that fits now.
bool take_room_for_result(Client& client, std::size_t content_bytes) noexcept;
/// Waits until the most that the response can have fits, so that it never waits again. Only the stop of the gateway
/// ends this wait.
Task<bool> wait_for_room_for_result(Client& client, std::size_t max_content_bytes);

/// One I/O thread's requests that wait for memory. While the requests of any thread wait, it drops slow clients.
class RoomQueue {
public:
    /// A place in the queue. The client is woken when `hold` has grown to `bytes`.
    class Ticket {
    public:
        Ticket(Client& client, Hold& hold, Use use, std::size_t bytes);
        ~Ticket();
        Ticket(const Ticket&) = delete;
        Ticket& operator=(const Ticket&) = delete;

        bool is_served() const noexcept { return hold_.bytes() >= bytes_; }
        /// Counts what the request holds while it waits. Returns false if the queue has no place for that.
        bool try_count() noexcept;

    private:
        friend class RoomQueue;
        void try_serve() noexcept;

        Client& client_;
        Hold& hold_;
        const Use use_;
        const std::size_t bytes_;
        Hold request_, wanted_, held_;
        std::list<Ticket*>::iterator place_;
    };

    explicit RoomQueue(Worker& worker);

    /// Moves the room of a result that is not recorded yet from `room` to `owner`, the engine's call, which keeps the
    /// result after the client has had it.
    void keep_counting(Room& room, std::weak_ptr<const void> owner);

    /// Counts the clients that the gateway is waiting for.
    void add_lagging() noexcept;
    void remove_lagging() noexcept { --lagging_; }

private:
    struct Unrecorded {
        Unrecorded(Memory& memory, std::weak_ptr<const void> call)
            : owner(std::move(call)), hold(memory.used), of_reserve(memory.reserve_used) {}

        std::weak_ptr<const void> owner;
        Hold hold, of_reserve;
    };

    void schedule() noexcept;
    void sweep() noexcept;
    void drop_slow_clients(Use use, std::size_t bytes);

    Worker& worker_;
    std::array<std::list<Ticket*>, all_uses.size()> tickets_;  ///< by use, the oldest first
    std::list<Unrecorded> unrecorded_;
    std::size_t lagging_ = 0;
    Event timer_;
    bool is_scheduled_ = false;
};

}  // namespace nebis::gateway
