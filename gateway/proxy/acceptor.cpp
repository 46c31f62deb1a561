// SPDX-License-Identifier: Apache-2.0
#include "proxy/acceptor.hpp"

#include <cerrno>
#include <cstring>

namespace nebis::gateway {
namespace {

constexpr int accepts_per_turn = 64, listen_backlog = 4096;
/// So many refused connections are closed in an orderly way. Further ones are closed at once.
constexpr std::size_t most_refused_connections = 256;
constexpr std::chrono::milliseconds accept_pause(100);

/// A quarter of the descriptors is left for the upstreams, the stores and the probes.
std::optional<Limit> reached_limit(const Worker& worker, const Descriptor& accepted) noexcept {
    const Shared& shared = worker.shared;
    const std::size_t open = shared.connections;
    if (std::cmp_greater_equal(accepted.get(), shared.max_open_files / 4 * 3)) return Limit::open_files;
    if (open >= worker.setup->max_connections) return Limit::connections;
    const std::size_t idle_bytes = Room::connection_bytes + (worker.setup->tls ? Socket::tls_session_bytes : 0);
    if (open * idle_bytes >= shared.memory->max_portion()) return Limit::memory;
    return std::nullopt;
}

}  // namespace

Result<Descriptor> Acceptor::listen(SocketAddress& address) {
    Descriptor port(::socket(address.any.sa_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
    const int on = 1;
    socklen_t size = address.size();
    limit_unsent_bytes(port);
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

bool Acceptor::pause() noexcept {
    readable_.disable();
    pause_.enable_after(accept_pause);
    return false;
}

bool Acceptor::accept_one() noexcept {
    Worker& own = *workers_[0];
    Shared& shared = own.shared;
    // A handshake takes its memory before there is a request that could wait, so it waits in the port's backlog.
    if (own.setup->tls && shared.memory->is_full()) return pause();
    SocketAddress peer;
    socklen_t size = sizeof peer.v6;
    Descriptor descriptor(::accept4(port_.get(), &peer.any, &size, SOCK_NONBLOCK | SOCK_CLOEXEC));
    if (descriptor.get() < 0) {
        if (errno != EMFILE && errno != ENFILE && errno != ENOMEM && errno != ENOBUFS) return false;
        shared.refusals.add(errno == EMFILE || errno == ENFILE ? Limit::open_files : Limit::memory);
        return pause();
    }
    Welcome welcome = Welcome::serve;
    if (const auto limit = reached_limit(own, descriptor)) {
        shared.refusals.add(*limit);
        const bool may_linger = limit != Limit::open_files && own.refused_connections < most_refused_connections;
        welcome = may_linger ? Welcome::refuse : Welcome::refuse_at_once;
    }
    if (welcome == Welcome::refuse_at_once && own.setup->tls) return true;
    ++shared.connections;
    Worker& worker = welcome == Welcome::serve ? *workers_[turn_++ % workers_.size()] : own;
    if (&worker == &own) {
        worker.serve(std::move(descriptor), peer, welcome);
        return true;
    }
    try {
        worker.loop.inbox()->post([&worker, accepted = std::make_shared<Descriptor>(std::move(descriptor)), peer,
                                   welcome] { worker.serve(std::move(*accepted), peer, welcome); });
    } catch (const std::bad_alloc&) {
        --shared.connections;
    }
    return true;
}

}  // namespace nebis::gateway
