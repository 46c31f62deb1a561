// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "connection.hpp"

#include <boost/asio/as_tuple.hpp>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/detached.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/recycling_allocator.hpp>
#include <boost/asio/use_awaitable.hpp>

#include <utility>

namespace nebis::http {

/// Asio needs memory for each step that a coroutine waits for. Where there is none it gives the coroutine up, needs
/// memory for that too, and else ends the process. So both are put by before, for this thread of an io_context.
/// **Errors**: std::bad_alloc, as from any other line of the coroutine.
inline void put_memory_by() {
    struct Room {
        alignas(16) unsigned char bytes[512];
    };
    boost::asio::recycling_allocator<Room> spares;
    Room* const for_the_step = spares.allocate(1);
    Room* for_giving_up = nullptr;
    try {
        for_giving_up = spares.allocate(1);
    } catch (...) {
        spares.deallocate(for_the_step, 1);
        throw;
    }
    spares.deallocate(for_giving_up, 1);
    spares.deallocate(for_the_step, 1);
}

/// What a coroutine here waits with: `co_await timer.async_wait(step())`.
inline auto step() {
    put_memory_by();
    return boost::asio::as_tuple(boost::asio::use_awaitable_t<Io>());
}

/// Begins the coroutine that `make` makes, on the thread of `io`. **Errors**: std::bad_alloc, and it isn't begun.
template <class Make>
void spawn(boost::asio::io_context& io, Make make) {
    boost::asio::post(io, [&io, make = std::move(make)]() mutable {
        put_memory_by();
        boost::asio::co_spawn(io, make(), boost::asio::detached);
    });
}

}  // namespace nebis::http
