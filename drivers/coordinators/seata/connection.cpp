// SPDX-License-Identifier: Apache-2.0
#include "seata/connection.hpp"

#include "base/host_port.hpp"

#include <netdb.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <system_error>

namespace nebis::coordinators::seata {
namespace {

constexpr std::chrono::seconds ping_after{2};
constexpr std::chrono::seconds close_after{10};  // Seata closes a connection that is silent for 15 s

Error unreachable(std::string detail) {
    return Error(ErrorKind::unavailable, "Seata cannot be reached", std::move(detail),
                 "check the coordinator's `address`, and that Seata is running")
        .with_code("seata-unreachable");
}

Error socket_error(std::string_view doing, int code) {
    return unreachable(std::string(doing) + ": " + std::generic_category().message(code));
}

/// Returns 0 when the socket is ready, or else an error number.
int await_socket(int socket, short events, Deadline deadline) {
    for (;;) {
        const auto left = std::chrono::ceil<std::chrono::milliseconds>(deadline - std::chrono::steady_clock::now());
        if (left.count() <= 0) return ETIMEDOUT;
        pollfd watched{socket, events, 0};
        const int ready = ::poll(&watched, 1, static_cast<int>(std::min<std::int64_t>(left.count(), 60'000)));
        if (ready > 0) return 0;
        if (ready < 0 && errno != EINTR) return errno;
    }
}

/// Returns 0 or an error number.
int connect_socket(int socket, const addrinfo& place, Deadline deadline) {
    if (socket < 0) return errno;
    const int on = 1;
    ::setsockopt(socket, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
    if (::connect(socket, place.ai_addr, place.ai_addrlen) == 0) return 0;
    if (errno != EINPROGRESS && errno != EINTR) return errno;
    int code = await_socket(socket, POLLOUT, deadline);
    socklen_t size = sizeof code;
    if (code == 0 && ::getsockopt(socket, SOL_SOCKET, SO_ERROR, &code, &size) != 0) return errno;
    return code;
}

Result<std::unique_ptr<Connection>> connect_to(const Address& address, Deadline deadline) {
    addrinfo wanted{};
    wanted.ai_socktype = SOCK_STREAM;
    wanted.ai_flags = AI_NUMERICSERV;
    addrinfo* found = nullptr;
    if (const int code = ::getaddrinfo(address.host.c_str(), address.port.c_str(), &wanted, &found); code != 0)
        return unreachable("resolving " + address.host + ": " + ::gai_strerror(code));
    const std::unique_ptr<addrinfo, void (*)(addrinfo*)> places(found, ::freeaddrinfo);
    int code = 0;
    for (const addrinfo* place = found; place; place = place->ai_next) {
        const auto now = std::chrono::steady_clock::now();
        const int socket = ::socket(place->ai_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
        auto connection = std::make_unique<Connection>(socket);
        code = connect_socket(socket, *place, place->ai_next ? now + (deadline - now) / 2 : deadline);
        if (code == 0) return connection;
    }
    return socket_error("connecting to " + address.host + ":" + address.port, code);
}

}  // namespace

std::optional<Address> parse_address(std::string_view text) {
    const auto parts = base::split_host_port(text);
    const std::uint16_t port = parts.port_or(8091);
    if (port == 0 || parts.host.empty() ||
        parts.host.find_first_of(parts.bracketed ? " /@[]" : " /@[]:") != std::string_view::npos)
        return std::nullopt;
    return Address{std::string(parts.host), std::to_string(port)};
}

Result<std::unique_ptr<Connection>> Connection::open(const Address& address, std::string_view registration,
                                                     Deadline deadline) {
    auto connection = connect_to(address, deadline);
    if (!connection) return connection;
    auto reply = (*connection)->call(registration, deadline);
    if (!reply) return std::move(reply).error();
    if (auto accepted = parse_register_reply(*reply); !accepted) return std::move(accepted).error();
    return connection;
}

Connection::~Connection() {
    if (socket_ >= 0) ::close(socket_);
}

Result<std::string> Connection::call(std::string_view request, Deadline deadline) {
    return exchange(FrameKind::request, request, deadline);
}

Result<void> Connection::check_alive(Deadline deadline) {
    if (std::chrono::steady_clock::now() - last_used_ < ping_after) return {};
    auto pong = exchange(FrameKind::ping, {}, deadline);
    if (!pong) return std::move(pong).error();
    return {};
}

bool Connection::usable() const noexcept {
    pollfd watched{socket_, POLLIN, 0};
    return !failed_ && std::chrono::steady_clock::now() - last_used_ < close_after && ::poll(&watched, 1, 0) == 0;
}

Result<std::string> Connection::exchange(FrameKind kind, std::string_view body, Deadline deadline) {
    failed_ = true;
    if (auto sent = send(frame(kind, ++last_id_, body), deadline); !sent) return std::move(sent).error();
    const FrameKind expected = kind == FrameKind::ping ? FrameKind::pong : FrameKind::reply;
    for (;;) {
        auto head_bytes = receive(frame_head_size, deadline);
        if (!head_bytes) return head_bytes;
        auto head = parse_frame_head(*head_bytes);
        if (!head) return std::move(head).error();
        auto rest = receive(head->rest_size, deadline);
        if (!rest) return rest;
        if (head->kind != expected || head->id != last_id_) continue;
        failed_ = false;
        last_used_ = std::chrono::steady_clock::now();
        return rest->substr(head->body_offset);
    }
}

Result<void> Connection::send(std::string_view bytes, Deadline deadline) const {
    while (!bytes.empty()) {
        if (const int code = await_socket(socket_, POLLOUT, deadline)) return socket_error("sending", code);
        const ssize_t sent = ::send(socket_, bytes.data(), bytes.size(), MSG_NOSIGNAL);
        if (sent < 0 && errno != EAGAIN && errno != EINTR) return socket_error("sending", errno);
        if (sent > 0) bytes.remove_prefix(static_cast<std::size_t>(sent));
    }
    return {};
}

Result<std::string> Connection::receive(std::size_t size, Deadline deadline) const {
    std::string bytes(size, '\0');
    for (std::size_t filled = 0; filled < size;) {
        if (const int code = await_socket(socket_, POLLIN, deadline)) return socket_error("waiting for a reply", code);
        const ssize_t got = ::recv(socket_, &bytes[filled], size - filled, 0);
        if (got == 0) return unreachable("the server closed the connection");
        if (got < 0 && errno != EAGAIN && errno != EINTR) return socket_error("receiving", errno);
        if (got > 0) filled += static_cast<std::size_t>(got);
    }
    return bytes;
}

}  // namespace nebis::coordinators::seata
