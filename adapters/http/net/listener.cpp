// SPDX-License-Identifier: Apache-2.0
#include "net/listener.hpp"

#include "base/host_port.hpp"
#include "connection.hpp"
#include "net/coroutine.hpp"

#include <boost/asio/ip/address.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/signal_set.hpp>
#include <boost/asio/steady_timer.hpp>

#include <linux/filter.h>
#include <netinet/in.h>
#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <csignal>
#include <mutex>
#include <vector>

namespace nebis::http {

namespace asio = boost::asio;
using asio::ip::tcp;
using boost::system::error_code;

namespace {

constexpr std::size_t turned_away_at_once = 64;  // connections over the limit that get a 503; more are just closed

Result<tcp::endpoint> endpoint_of(const std::string& listen) {
    const auto wrong = [&] {
        return Error(ErrorKind::misconfigured, "'" + listen + "' is not a valid listen address", {},
                     "write host:port, \"127.0.0.1:8080\" or \"[::1]:8080\"");
    };
    const auto parts = base::split_host_port(listen);
    if (!parts.port) return wrong();
    const std::string host(parts.host == "localhost" ? "127.0.0.1" : parts.host);
    error_code bad;
    const auto address = asio::ip::make_address(host, bad);
    if (bad) return wrong();
    return tcp::endpoint(address, *parts.port);
}

/// The time that handshakes in progress get to complete after new ones are blocked.
constexpr std::chrono::milliseconds handshake_time{50};

/// Makes a socket drop the packets whose time to live is below `hops`. An IPv6 socket also takes IPv4 clients.
void set_min_ttl(int socket, int hops) noexcept {
    (void)setsockopt(socket, IPPROTO_IP, IP_MINTTL, &hops, sizeof hops);
    (void)setsockopt(socket, IPPROTO_IPV6, IPV6_MINHOPCOUNT, &hops, sizeof hops);
}

/// Blocks new TCP handshakes. Otherwise a client could connect between the last accept and the closing of the socket,
/// and would never get a response.
void let_nobody_begin(int listening) noexcept {
    // Byte 13 of a TCP header holds the flags. Packets with SYN are dropped, and all others pass.
    std::array<sock_filter, 4> steps{{BPF_STMT(BPF_LD | BPF_B | BPF_ABS, 13),
                                      BPF_JUMP(BPF_JMP | BPF_JSET | BPF_K, 2, 0, 1), BPF_STMT(BPF_RET | BPF_K, 0),
                                      BPF_STMT(BPF_RET | BPF_K, 0xFFFFFFFF)}};
    const sock_fprog program{steps.size(), steps.data()};
    if (setsockopt(listening, SOL_SOCKET, SO_ATTACH_FILTER, &program, sizeof program) == 0) return;
    // Newer kernels allow the filter only with CAP_NET_ADMIN. Hardly any client's SYN arrives with the highest TTL.
    set_min_ttl(listening, 255);
}

/// Notifies the worker however a duty's coroutine ends. Asio silently destroys a coroutine that it cannot suspend.
struct Relief {
    asio::io_context* io;
    void operator()(Duty* duty) const noexcept {
        if (duty->state != Duty::State::done) duty->state = Duty::State::due;
        io->stop();
    }
};
using UnderWay = std::unique_ptr<Duty, Relief>;

Task<> perform(UnderWay duty) {
    co_await duty->perform();
    duty->state = Duty::State::done;
}

/// The event loop. If memory runs out, only the affected connection ends, and an affected duty is restarted.
void run(Worker& worker) {
    for (;;) {
        worker.io.restart();
        if (worker.over) return;
        try {
            for (Duty& duty : worker.duties)
                if (duty.state == Duty::State::due) {
                    duty.state = Duty::State::under_way;
                    spawn(worker.io, [it = UnderWay(&duty, {&worker.io})]() mutable { return perform(std::move(it)); });
                }
            worker.io.run();
        } catch (const std::exception&) {  // the remaining handlers run in the next round
        }
        // Avoids spinning while memory is short.
        std::this_thread::sleep_for(std::chrono::milliseconds(1));
    }
}

Task<> watch_clock(Worker& worker, std::chrono::milliseconds period) {
    Timer timer(worker.io.get_executor());
    for (;;) {
        timer.expires_after(period);
        co_await timer.async_wait(step());
        const auto now = std::chrono::steady_clock::now();
        for (auto* connection : worker.connections) connection->look_at_clock(now);
    }
}

}  // namespace

using Acceptor = asio::basic_socket_acceptor<tcp, Io>;

struct Listener::State {
    std::shared_ptr<RequestSink> site;
    WireOptions options;
    std::vector<std::shared_ptr<Worker>> workers;
    std::optional<Acceptor> acceptor;
    std::shared_ptr<Common> common = std::make_shared<Common>();
    std::atomic<std::uint16_t> port = 0;
    asio::io_context control{1};  ///< Run by `wait`.
    std::mutex stopping;

    std::size_t turn = 0;
    std::atomic<bool> closed = false;  ///< The accept loop has ended.

    /// Round robin. Returns a reference because a coroutine that owned its worker would form a cycle.
    const std::shared_ptr<Worker>& next_worker() { return workers[turn++ % workers.size()]; }
    Task<> accept();
    void welcome(const std::shared_ptr<Worker>& worker, Socket socket);
    void close();
};

Task<> Listener::State::accept() {
    Timer pause(workers.front()->io.get_executor());
    bool failing = false;
    for (;;) {
        const auto& worker = next_worker();
        auto [code, socket] = co_await acceptor->async_accept(worker->io.get_executor(), step());
        if (!code) welcome(worker, std::move(socket));
        if (!acceptor->is_open()) {
            closed = true;
            co_return;
        }
        if (code && !failing) site->log("connections cannot be accepted: " + code.message());
        failing = static_cast<bool>(code);
        if (code) {  // for example, no file descriptor is free until a connection ends
            pause.expires_after(std::chrono::milliseconds(50));
            co_await pause.async_wait(step());
        }
    }
}

void Listener::State::welcome(const std::shared_ptr<Worker>& worker, Socket socket) {
    if (common->stopping) set_min_ttl(socket.native_handle(), 0);  // it may have inherited the listener's
    const auto count = common->open.fetch_add(1) + 1;
    if (count > options.max_connections + turned_away_at_once) {
        common->open.fetch_sub(1);
        return;  // the socket's destructor closes it
    }
    bool counts = false;  // once constructed, the connection decrements `open` in its destructor
    try {
        auto connection = std::make_shared<Connection>(worker, common, std::move(socket), site, options);
        counts = true;
        spawn(worker->io, [connection = std::move(connection), last = count > options.max_connections]() mutable {
            return Connection::run(std::move(connection), last);
        });
    } catch (const std::exception&) {  // out of memory: drop this client, which can reconnect
        if (!counts) common->open.fetch_sub(1);
    }
}

/// Accepts the backlog before closing. These clients are already connected, and the kernel would reset them.
void Listener::State::close() {
    error_code code;
    acceptor->non_blocking(true, code);
    while (!code) {
        const auto& worker = next_worker();
        Socket socket(worker->io.get_executor());
        acceptor->accept(socket, code);
        if (!code) welcome(worker, std::move(socket));
    }
    acceptor->close(code);
}

Listener::Listener(std::shared_ptr<RequestSink> site, WireOptions options) : state_(std::make_unique<State>()) {
    state_->site = std::move(site);
    state_->options = std::move(options);
}

Listener::~Listener() { stop(std::chrono::milliseconds(0)); }

Result<void> Listener::start() {
    auto& state = *state_;
    const auto endpoint = endpoint_of(state.options.listen);
    if (!endpoint) return endpoint.error();
    for (std::size_t i = 0; i < std::max<std::size_t>(1, state.options.threads); ++i)
        state.workers.push_back(std::make_shared<Worker>());
    state.acceptor.emplace(state.workers.front()->io.get_executor());
    error_code code;
    auto& acceptor = *state.acceptor;
    acceptor.open(endpoint->protocol(), code);
    if (!code) acceptor.set_option(tcp::acceptor::reuse_address(true), code);
    if (!code) acceptor.bind(*endpoint, code);
    if (!code) acceptor.listen(asio::socket_base::max_listen_connections, code);
    if (code) {
        state.acceptor.reset();
        state.workers.clear();
        return Error(ErrorKind::unavailable, "cannot listen on " + state.options.listen, code.message(),
                     "choose another address, or port 0");
    }
    state.closed = false;
    state.port = acceptor.local_endpoint(code).port();

    const auto shortest =
        std::min({state.options.read_timeout, state.options.idle_timeout, state.options.write_timeout});
    const auto period = std::clamp(shortest / 8, std::chrono::milliseconds(5), std::chrono::milliseconds(250));
    state.workers.front()->duties.push_back({[&state] { return state.accept(); }});
    for (auto& worker : state.workers) {
        worker->duties.push_back({[one = worker.get(), period] { return watch_clock(*one, period); }});
        worker->thread = std::thread([one = worker.get()] { run(*one); });
    }
    return {};
}

std::uint16_t Listener::port() const noexcept { return state_->port; }

void Listener::wait(const std::function<void()>& asked_to_stop, std::chrono::milliseconds notice) {
    auto& control = state_->control;
    asio::signal_set signals(control, SIGINT, SIGTERM);
    asio::steady_timer over(control);
    const auto leave = [&control](const error_code&, int = 0) { control.stop(); };
    signals.async_wait([&](const error_code&, int) {
        asked_to_stop();
        over.expires_after(notice);
        over.async_wait(leave);
        signals.async_wait(leave);
    });
    control.run();
}

void Listener::stop(std::chrono::milliseconds drain) {
    auto& state = *state_;
    state.control.stop();
    const std::lock_guard lock(state.stopping);  // a concurrent second call finds nothing left to do
    if (state.workers.empty()) return;
    const auto until = std::chrono::steady_clock::now() + drain;
    state.common->stopping = true;
    if (drain.count() > 0) {
        let_nobody_begin(state.acceptor->native_handle());
        std::this_thread::sleep_for(std::min(drain, handshake_time));
    }
    asio::post(state.workers.front()->io, [&state] { state.close(); });
    for (auto& worker : state.workers)
        asio::post(worker->io, [one = worker.get()] {
            for (auto* connection : one->connections) connection->last_request();
        });
    while ((!state.closed || state.common->open.load() > 0) && std::chrono::steady_clock::now() < until)
        std::this_thread::sleep_for(std::chrono::milliseconds(1));
    for (auto& worker : state.workers) {
        worker->over = true;
        worker->io.stop();
    }
    for (auto& worker : state.workers) worker->thread.join();
    state.acceptor.reset();
    state.workers.clear();
}

}  // namespace nebis::http
