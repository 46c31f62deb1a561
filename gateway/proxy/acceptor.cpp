// SPDX-License-Identifier: Apache-2.0
#include "proxy/acceptor.hpp"

#include <cerrno>
#include <cstring>

namespace nebis::gateway {
namespace {

constexpr int accepts_per_turn = 64, listen_backlog = 4096;
/// So many connections above the limit get a 503. Further ones are closed without a response.
constexpr std::size_t most_refused_connections = 256;
constexpr std::chrono::milliseconds accept_pause(100);

}  // namespace

Result<Descriptor> Acceptor::listen(SocketAddress& address) {
    Descriptor port(::socket(address.any.sa_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
    const int on = 1;
    socklen_t size = address.size();
    if (port.get() >= 0 && ::setsockopt(port.get(), SOL_SOCKET, SO_REUSEADDR, &on, sizeof on) == 0 &&
        ::bind(port.get(), &address.any, size) == 0 && ::listen(port.get(), listen_backlog) == 0 &&
        ::getsockname(port.get(), &address.any, &size) == 0)
        return port;
    const int error = errno;
    return Error(error == EADDRINUSE ? ErrorKind::unavailable : ErrorKind::misconfigured,
                 "cannot listen on " + address.text(), std::strerror(error),
                 "choose another address with --listen or gateway.listen");
}

Acceptor::Acceptor(Descriptor port, std::span<const std::unique_ptr<Worker>> workers)
    : port_(std::move(port)),
      workers_(workers),
      readable_(
          workers[0]->loop, Event::Kind::readable, port_.get(),
          [](int, short, void* self) {
              for (int i = 0; i < accepts_per_turn && static_cast<Acceptor*>(self)->accept_one();) ++i;
          },
          this),
      pause_(
          workers[0]->loop, Event::Kind::timer, -1,
          [](int, short, void* self) { static_cast<Acceptor*>(self)->readable_.enable(); }, this) {
    readable_.enable();
}

void Acceptor::accept_waiting() noexcept {
    for (int i = 0; i < listen_backlog && accept_one();) ++i;
}

bool Acceptor::accept_one() noexcept {
    Worker& own = *workers_[0];
    Shared& shared = own.shared;
    SocketAddress peer;
    socklen_t size = sizeof peer.v6;
    Descriptor descriptor(::accept4(port_.get(), &peer.any, &size, SOCK_NONBLOCK | SOCK_CLOEXEC));
    if (descriptor.get() < 0) {
        if (errno == EMFILE || errno == ENFILE || errno == ENOMEM || errno == ENOBUFS) {
            shared.connection_log.write(
                {}, {}, "cannot accept a connection: no descriptor or memory is left; raise the open file limit");
            readable_.disable();
            pause_.enable_after(accept_pause);
        }
        return false;
    }
    const std::size_t open = shared.connections;
    const bool over_limit = open >= own.setup->max_connections;
    if (over_limit) shared.connection_log.write({}, {}, "there are more connections than gateway.max-connections");
    if (open >= own.setup->max_connections + most_refused_connections) return true;
    ++shared.connections;
    Worker& worker = *workers_[turn_++ % workers_.size()];
    if (&worker == &own) {
        worker.serve(std::move(descriptor), peer, over_limit);
        return true;
    }
    try {
        worker.loop.inbox()->post([&worker, accepted = std::make_shared<Descriptor>(std::move(descriptor)), peer,
                                   over_limit] { worker.serve(std::move(*accepted), peer, over_limit); });
    } catch (const std::bad_alloc&) {
        --shared.connections;
    }
    return true;
}

}  // namespace nebis::gateway
