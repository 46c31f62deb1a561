// SPDX-License-Identifier: Apache-2.0
#include "proxy/connect.hpp"

#include <algorithm>

namespace nebis::gateway {
namespace {

using Addresses = Result<std::vector<SocketAddress>>;

constexpr std::chrono::seconds skip_time(2), address_lifetime(10);

/// Keeps the old addresses if the lookup fails.
Addresses look_up(const Endpoint& endpoint) {
    Addresses found = resolve_host(endpoint.host, endpoint.port);
    const std::lock_guard lock(endpoint.mutex);
    if (found) endpoint.addresses = *found;
    return found;
}

std::function<Addresses()> lookup_job(const std::shared_ptr<const Upstream>& upstream, const Endpoint& endpoint) {
    return [owned = std::shared_ptr<const Endpoint>(upstream, &endpoint)] { return look_up(*owned); };
}

/// Returns the known addresses, and refreshes old ones in the background.
std::vector<SocketAddress> known_addresses(Client& client, const std::shared_ptr<const Upstream>& upstream,
                                           const Endpoint& endpoint) {
    const std::lock_guard lock(endpoint.mutex);
    if (const Time now = Clock::now(); now >= endpoint.resolve_at) {
        endpoint.resolve_at = now + address_lifetime;
        if (!endpoint.addresses.empty())
            client.worker.shared.blocking->post([job = lookup_job(upstream, endpoint)] { (void)job(); });
    }
    return endpoint.addresses;
}

Result<std::unique_ptr<Socket>> start_connecting(Client& client, const Upstream& upstream, const Endpoint& endpoint,
                                                 const SocketAddress& address) {
    const std::string& name = upstream.server_name.empty() ? endpoint.host : upstream.server_name;
    return Socket::connect(client.worker.loop, address,
                           endpoint.tls ? connect_session(upstream.tls, name) : TlsSession(nullptr, nullptr));
}

/// On failure, returns null and sets `error`.
Task<std::unique_ptr<Socket>> open_connection(Client& client, const std::shared_ptr<const Upstream>& upstream,
                                              const Endpoint& endpoint, std::string& error) {
    std::vector<SocketAddress> addresses = known_addresses(client, upstream, endpoint);
    if (addresses.empty()) {
        auto lookup = client.run_blocking(lookup_job(upstream, endpoint));
        const std::optional<Addresses> found = co_await lookup;
        if (found && *found) addresses = **found;
        if (found && !*found) error = found->error().text();
    }
    for (const SocketAddress& address : addresses) {
        auto started = start_connecting(client, *upstream, endpoint, address);
        if (!started) {
            error = started.error().message();
            continue;
        }
        Socket& socket = **started;
        socket.set_waiter(&client.waiter);
        const Time deadline = Clock::now() + upstream->connect_timeout;
        while (!socket.established() && !socket.ended() && !client.worker.aborting && Clock::now() < deadline)
            co_await client.waiter.until(deadline);
        if (socket.established() && !socket.ended()) co_return *std::move(started);
        error = socket.ended() ? socket.error() : "timed out";
    }
    co_return nullptr;
}

}  // namespace

Task<Link> connect_upstream(Client& client, const std::shared_ptr<const Upstream>& upstream, bool for_protected) {
    const std::size_t count = upstream->endpoints.size();
    const std::size_t first = count == 1 ? 0 : upstream->turn++;
    const Time started = count == 1 ? Time::max() : Clock::now();
    std::vector<const Endpoint*> skipped;  // they failed recently, so they are tried last
    for (std::size_t i = 0; i < count + skipped.size(); ++i) {
        const Endpoint& endpoint = i < count ? upstream->endpoints[(first + i) % count] : *skipped[i - count];
        if (i < count && started < endpoint.skip_until.load(std::memory_order_relaxed)) {
            skipped.push_back(&endpoint);
            continue;
        }
        Link link{nullptr, &endpoint, true};
        if (!for_protected || upstream->reuse_for_protected)
            link.socket = client.worker.pool.take(endpoint, for_protected);
        if (link.socket) {
            link.socket->set_waiter(&client.waiter);
            co_return link;
        }
        std::string error;
        link.reused = false;
        link.socket = co_await open_connection(client, upstream, endpoint, error);
        if (link.socket) co_return link;
        endpoint.skip_until = Clock::now() + skip_time;
        client.worker.shared.upstream_log.write(client.route ? client.route->name : "", client.request_id,
                                                "cannot connect to " + endpoint.authority + ": " + error);
    }
    client.worker.shared.count_failure(UpstreamFailure::unreachable);
    co_return Link();
}

}  // namespace nebis::gateway
