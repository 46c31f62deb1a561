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

/// Asio allocates for each operation that a coroutine awaits. If that fails, it allocates again to abandon the
/// coroutine, and a second failure ends the process. This puts both blocks into the io_context thread's cache first.
/// **Errors**: std::bad_alloc, which the coroutine can handle like any other.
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

/// The completion token for all coroutines here: `co_await timer.async_wait(step())`.
inline auto step() {
    put_memory_by();
    return boost::asio::as_tuple(boost::asio::use_awaitable_t<Io>());
}

/// Starts the coroutine that `make` returns, on the thread of `io`. **Errors**: std::bad_alloc, and nothing is started.
template <class Make>
void spawn(boost::asio::io_context& io, Make make) {
    boost::asio::post(io, [&io, make = std::move(make)]() mutable {
        put_memory_by();
        boost::asio::co_spawn(io, make(), boost::asio::detached);
    });
}

}  // namespace nebis::http
