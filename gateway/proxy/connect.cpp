// SPDX-License-Identifier: Apache-2.0
#include "proxy/connect.hpp"

#include <algorithm>

namespace nebis::gateway {
namespace {

/// Nothing wakes a waiting request when the pause of a failing instance ends.
constexpr std::chrono::milliseconds queue_check_interval(500);

void log_connect_failure(const Client& client, const std::string& target, const std::string& cause) {
    client.worker.shared.upstream_log.write(client.route ? client.route->name : "", client.request_id,
                                            "cannot connect to " + target + ": " + cause);
}

std::function<std::string()> lookup_job(const Upstream& upstream) {
    return [balancer = upstream.balancer] {
        try {
            return balancer->look_up_names();
        } catch (const std::bad_alloc&) {
            return std::string("out of memory");
        }
    };
}

/// An eighth of the descriptors is left for the stores and the probes.
bool takes_reserved_descriptor(const Client& client, const Socket& socket) {
    return std::cmp_greater_equal(socket.descriptor(), client.worker.shared.max_open_files / 8 * 7);
}

/// Sets `link.socket` or `link.refusal`, or logs why the instance cannot be reached.
Task<bool> open_connection(Client& client, const Upstream& upstream, const Instance& instance, Link& link) {
    auto started = instance.connect(client.worker.loop);
    if (!started) {
        log_connect_failure(client, instance.state->name, started.error().message());
        co_return false;
    }
    Socket& socket = **started;
    if (takes_reserved_descriptor(client, socket)) {
        link.refusal = overloaded(client, Limit::open_files);
        co_return false;
    }
    socket.set_waiter(&client.waiter);
    client.upstream_bytes = socket.memory_bytes();
    const Time deadline = Clock::now() + upstream.connect_timeout;
    while (!socket.established() && !socket.ended() && !client.worker.aborting && Clock::now() < deadline)
        co_await client.wait(deadline);
    if (socket.established() && !socket.ended())
        link.socket = *std::move(started);
    else
        log_connect_failure(client, instance.state->name, socket.ended() ? socket.error() : "timed out");
    co_return true;
}

}  // namespace

Balancer::Choice choose_instance(Client& client, const Upstream& upstream, const Instances& tried,
                                 const Balancer::Ticket* ticket) {
    Balancer::Choice choice = upstream.balancer->choose(tried, ticket);
    if (choice.lookup_due) client.worker.shared.blocking->post(lookup_job(upstream));
    return choice;
}

Task<std::expected<Balancer::Choice, Fault>> wait_for_instance(Client& client, const Upstream& upstream,
                                                               const Instances& tried, const Patience& patience) {
    const Balancer::Ticket ticket(*upstream.balancer, client.worker.loop, client.waiter);
    Hold queued(client.worker.shared.queued_requests);
    queued.set(1);
    for (;;) {
        if (auto refusal = patience.refusal()) co_return std::unexpected(*std::move(refusal));
        Balancer::Choice choice = choose_instance(client, upstream, tried, &ticket);
        if (!choice.must_wait) co_return choice;
        co_await client.wait(std::min(patience.due(), Clock::now() + queue_check_interval));
    }
}

Task<Link> connect_upstream(Client& client, const Upstream& upstream, Reuse reuse, Balancer::Slot slot,
                            std::optional<std::chrono::milliseconds> max_wait) {
    Link link;
    Instances tried;
    std::optional<Patience> patience;
    for (bool looked_up = false; !client.worker.aborting;) {
        Balancer::Choice choice =
            slot.instance() ? Balancer::Choice{std::exchange(slot, {})} : choose_instance(client, upstream, tried);
        link.lacks_slot = choice.must_wait && !max_wait;
        if (link.lacks_slot) co_return link;
        if (choice.must_wait && max_wait) {
            if (!patience) patience.emplace(client, Limit::upstream_requests, *max_wait);
            auto waited = co_await wait_for_instance(client, upstream, tried, *patience);
            if (!waited) {
                link.refusal = std::move(waited).error();
                co_return link;
            }
            choice = *std::move(waited);
        }
        if (const Instance* instance = choice.slot.instance().get()) {
            if (reuse != Reuse::never) link.socket = client.worker.pool.take(*instance, reuse == Reuse::verified);
            link.reused = link.socket != nullptr;
            if (!link.reused) co_await open_connection(client, upstream, *instance, link);
            if (link.refusal) co_return link;
            if (link.socket) {
                link.socket->set_waiter(&client.waiter);
                link.slot = std::move(choice.slot);
                co_return link;
            }
            choice.slot.release(Balancer::Outcome::unreachable);
            tried.push_back(choice.slot.instance());
        } else if (choice.unresolved && !std::exchange(looked_up, true)) {
            auto lookup = client.run_blocking(lookup_job(upstream));
            const std::optional<std::string> error = co_await lookup;
            if (error && !error->empty()) log_connect_failure(client, "the upstream " + upstream.name, *error);
        } else {
            if (tried.empty() && !looked_up)
                log_connect_failure(client, "the upstream " + upstream.name, "all instances fail their health check");
            break;
        }
    }
    client.worker.shared.count_failure(UpstreamFailure::unreachable);
    co_return link;
}

}  // namespace nebis::gateway
