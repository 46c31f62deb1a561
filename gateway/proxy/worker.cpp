// SPDX-License-Identifier: Apache-2.0
// The life of a client's connection: read a request, dispatch it, send the response, and close in an orderly way.
#include "proxy/worker.hpp"

#include "capacity/patience.hpp"
#include "headers.hpp"
#include "proxy/forwarding.hpp"
#include "proxy/protection.hpp"
#include "proxy/relay.hpp"
#include "telemetry/settle_hint.hpp"
#include "telemetry/telemetry.hpp"

#include <algorithm>
#include <ranges>

namespace nebis::gateway {
namespace {

constexpr std::size_t most_leading_empty_lines = 8;
/// A close with unread input resets the connection, which can destroy the response. So the input is discarded first.
constexpr std::chrono::seconds linger_pause(2), longest_linger(30);
/// A connection that was just accepted has its first request on the way, so a drain waits for that.
constexpr std::chrono::seconds first_request_grace(1);

void begin_request(Client& client) {
    client.setup = client.worker.setup;
    client.trusted = client.setup->trusts(client.address);
}

/// Returns false if no further request comes.
Task<bool> await_request(Client& client, bool is_first) {
    Socket& socket = client.socket;
    const Worker& worker = client.worker;
    const Time since = Clock::now();
    for (std::size_t skipped = 0; !worker.aborting;) {
        if (socket.input().starts_with("\r\n") && ++skipped <= most_leading_empty_lines) {
            socket.consume(2);
            continue;
        }
        if (!socket.input().empty() && (socket.input() != "\r" || socket.ended())) co_return true;
        Time deadline = since + (is_first ? worker.setup->header_timeout : worker.setup->idle_timeout);
        if (worker.draining) deadline = is_first ? std::min(deadline, since + first_request_grace) : since;
        if (socket.ended() || client.is_dropped) break;
        if (Clock::now() < deadline) {
            co_await (socket.established() ? client.wait(deadline) : client.wait_for_input(deadline));
            continue;
        }
        if (socket.established()) socket.poll();
        co_return !socket.input().empty();
    }
    co_return false;
}

/// An empty word means that the client has left.
Task<std::optional<Fault>> read_request_head(Client& client, Time started) {
    http::HeadScanner scanner(client.setup->head_limits);
    const Time deadline = started + client.setup->header_timeout;
    for (;;) {
        const std::string_view input = client.socket.input();
        if (input.starts_with('\x16')) co_return Fault{"bad-request", "this port expects HTTP without TLS"};
        auto found = scanner.scan(input);
        if (auto* fault = std::get_if<Fault>(&found)) co_return std::move(*fault);
        if (const auto* length = std::get_if<std::size_t>(&found)) {
            auto fault = parse_request(input.substr(0, *length), client.request);
            client.socket.consume(*length);
            client.socket.allow_input(0);
            co_return fault;
        }
        if (client.socket.ended() || client.worker.aborting) co_return Fault();
        if (Clock::now() >= deadline) co_return Fault{"request-timeout", "the headers did not arrive in time"};
        if (client.is_dropped) co_return dropped_fault();
        if (client.socket.is_paused()) {
            const std::size_t allowed = std::min(2 * input.size(), client.setup->head_limits.max_bytes + 2);
            auto refusal =
                co_await wait_for_room(client, client.room.request, Use::small, Room::request_bytes(allowed));
            if (refusal) co_return refusal;
            client.socket.allow_input(allowed);
        }
        co_await client.wait_for_input(deadline);
    }
}

/// Answers the CORS preflight of a protected route. Other preflights are the service's.
bool answer_preflight(Client& client) {
    const Head& head = client.request;
    if (head.method != "OPTIONS" || !client.cors() || !head.find("Origin")) return false;
    const std::string_view method = head.value("Access-Control-Request-Method");
    const Route* route = is_token(method) ? client.setup->router.find(head, method).route : nullptr;
    if (!route || !route->protects) return false;
    Request request{.method = "OPTIONS"};
    for (const Field& field : head.fields)
        request.headers.push_back({std::string(field.name), std::string(field.value)});
    client.route = route;
    client.outcome = "preflight";
    const std::string_view announced = route->announced_key_header(head);
    const bool is_other = route->is_other_key_header(announced);
    client.send(route->cors->preflight(request, is_other ? announced : route->operation.key_header()));
    return true;
}

bool answer_as_last_hop(Client& client) {
    if (max_forwards(client) != 0U) return false;
    if (client.request.method == "TRACE")
        client.refuse("not-implemented", "the gateway does not answer TRACE");
    else
        client.send(Response{200, {}, {}});
    return true;
}

/// The fallback is left out, because it makes no request ambiguous.
bool enforces_any_route(const Setup& setup) {
    return std::ranges::any_of(setup.routes, [](const Route& route) {
        if (route.is_fallback) return false;
        return route.protects && route.enabled && !route.observes && route.enforce_percent > 0;
    });
}

bool refuse_unread(Client& client, Fault fault) {
    client.keep_alive = false;
    client.refuse(fault.word, std::move(fault.detail));
    return true;
}

bool needs_protection(const Match& match, const Head& request) {
    const Route* route = match.route;
    if (!route || !route->protects) return false;
    if (route->observes && !match.issues_token && !request.upgrade.empty() && request.method == "GET") return false;
    return match.issues_token || (route->enabled && route->enforce_percent > 0);
}

Task<bool> dispatch(Client& client) {
    const Use use = client.request.content_length > Memory::max_small_bytes ? Use::large : Use::small;
    if (const std::size_t bytes = Room::request_bytes(client.request.text.size());
        !take_room(client, client.room.request, use, bytes)) {
        auto refusal = co_await wait_for_room(client, client.room.request, use, bytes);
        if (refusal) co_return refuse_unread(client, *std::move(refusal));
    }
    if (answer_preflight(client) || answer_as_last_hop(client)) co_return true;
    const Setup& setup = *client.setup;
    const Match match = setup.router.find(client.request, client.request.method);
    client.route = match.route;
    if (!match.route) report_unrouted_key(client);
    if (match.ambiguous && enforces_any_route(setup)) {
        client.refuse("bad-request", "the path or method could mean two different routes");
        co_return true;
    }
    const auto& upstream = match.route ? match.route->upstream : setup.default_upstream;
    if (upstream && setup.private_paths.contains(*upstream, client.request.path)) {
        client.refuse("not-found");
        co_return true;
    }
    if (upstream && upstream->has_path_prefix && may_leave_prefix(client.request.path)) {
        client.refuse("bad-request", "the path must not have a '..' segment");
        co_return true;
    }
    if (match.ambiguous && match.route && match.route->protects && match.route->observes) {
        count_would(client, telemetry::Would::refuse_request);
    } else if (needs_protection(match, client.request)) {
        if (!match.issues_token && match.route->skips_keyless && !match.route->key_field(client.request)) {
            report_keyless(client);
        } else {
            const bool served = co_await protect(client, match);
            if (served) co_return true;
        }
    }
    if (!upstream) {
        client.refuse("not-found");
    } else if (setup.max_upload_bytes > 0 && client.request.content_length > setup.max_upload_bytes) {
        client.refuse("body-too-large", "the body is larger than " + std::to_string(setup.max_upload_bytes) + " bytes");
    } else {
        // It may fill the buffers of both connections, so it must not start in the share of small requests.
        if (client.request.framing == Framing::chunked && !client.upload.done()) {
            auto refusal = co_await wait_for_room(client, client.room.body, Use::large, Loop::min_window);
            if (refusal) co_return refuse_unread(client, *std::move(refusal));
        }
        client.outcome = "passed";
        Relay relay(client, upstream, match.route ? match.route->timeout : upstream->timeout, nullptr);
        const Relay::End end = co_await relay.run();
        if (end == Relay::End::upgraded)
            co_await relay.tunnel();
        else if (end == Relay::End::complete)
            relay.finish();
        else
            relay.report(end);
    }
    co_return true;
}

void refuse_for_resources(Client& client, const std::exception& failure) {
    client.release_body();
    client.keep_alive = false;
    client.worker.shared.refusals.add(Limit::memory, client.route_name(), failure.what());
    client.refuse(client.forwarded ? "upstream-failed" : "overloaded", "the gateway is out of resources");
}

Task<bool> send_rest(Client& client) {
    Socket& socket = client.socket;
    std::uint64_t written = socket.bytes_written();
    for (Time last = Clock::now(); socket.unsent() > 0;) {
        if (std::exchange(written, socket.bytes_written()) != socket.bytes_written()) last = Clock::now();
        if (client.worker.aborting || Clock::now() >= last + client.setup->client_timeout)
            socket.abandon();
        else
            co_await client.wait(last + client.setup->client_timeout);
    }
    co_return true;
}

/// Skips a body that no one has read. Returns false if it is not all there.
bool skip_body(Client& client) {
    if (client.upload.done()) return true;
    std::string ignored;
    const auto used = client.upload.read(client.socket.input(), ignored);
    if (const auto* size = std::get_if<std::size_t>(&used)) client.socket.consume(*size);
    return client.upload.done();
}

void log_request(Client& client, Time started, std::uint64_t written_before) {
    Shared& shared = client.worker.shared;
    shared.responses[std::min<std::size_t>(client.status / 100, 5)].fetch_add(1, std::memory_order_relaxed);
    if (!shared.access_log.enabled()) return;
    const Head& head = client.request;
    shared.access_log.write({.peer = client.peer,
                             .method = head.method,
                             .path = head.path,
                             .route = client.route ? std::string_view(client.route->name) : std::string_view(),
                             .outcome = client.outcome,
                             .request_id = client.request_id.empty() ? http::sane_request_id(head.value("X-Request-Id"))
                                                                     : client.request_id,
                             .traceparent = head.value("traceparent"),
                             .client = forwarded_client(client),
                             .upstream = client.instance,
                             .reason = client.reason,
                             .status = client.status,
                             .duration = Clock::now() - started,
                             .sent_bytes = client.socket.bytes_written() - written_before,
                             .would = client.would});
}

Task<bool> close_gently(Client& client, bool more_may_come) {
    Socket& socket = client.socket;
    if (socket.cannot_write()) co_return true;
    socket.close_output();
    if (!more_may_come && socket.input().empty()) co_return true;
    const Time limit = Clock::now() + longest_linger;
    for (Time last = Clock::now(); !socket.ended() && !client.worker.aborting;) {
        if (!socket.input().empty()) last = Clock::now();
        socket.consume(socket.input().size());
        const Time deadline = std::min(limit, last + linger_pause);
        if (Clock::now() >= deadline) break;
        co_await client.wait(deadline);
    }
    co_return true;
}

Task<bool> serve_requests(Client& client, Welcome welcome) {
    const bool over_limit = welcome != Welcome::serve;
    bool more_may_come = false;
    for (bool is_first = true;; is_first = false) {
        // A refusal does not wait for the request, unless TLS has to be set up first.
        if (!over_limit || client.socket.secure()) {
            const bool has_request = co_await await_request(client, is_first);
            if (!has_request) break;
        }
        const Time started = Clock::now();
        const std::uint64_t written_before = client.socket.bytes_written();
        begin_request(client);
        std::optional<Fault> fault;
        if (over_limit)
            fault = Fault{"overloaded", "the gateway has too many connections"};
        else
            fault = co_await read_request_head(client, started);
        if (fault && fault->word.empty()) break;
        if (fault) {
            client.refuse(fault->word, std::move(fault->detail));
        } else {
            client.keep_alive = client.request.keep_alive;
            client.upload = BodyReader(client.request);
            try {
                co_await dispatch(client);
            } catch (const std::exception& failure) {  // no memory or no thread is left
                if (client.status != 0) throw;
                refuse_for_resources(client, failure);
            }
        }
        client.release_body();
        if (client.route && client.route->protects && !client.worker.aborting)
            client.socket.flush_soon();
        else
            client.socket.flush();
        if (client.socket.unsent() > 0 && welcome != Welcome::refuse_at_once) co_await send_rest(client);
        log_request(client, started, written_before);
        const bool continues =
            client.keep_alive && !client.is_dropped && !client.socket.cannot_write() && skip_body(client);
        more_may_come = !continues && (fault || !client.upload.done());
        client.reset();
        if (!continues) break;
    }
    if (welcome != Welcome::refuse_at_once) co_return co_await close_gently(client, more_may_come);
    client.socket.poll();  // so that the close is no reset if the request has arrived
    co_return true;
}

Detached run_connection(Worker& worker, Descriptor descriptor, SocketAddress peer, Welcome welcome) {
    const std::size_t refused = welcome == Welcome::serve ? 0 : 1;
    worker.refused_connections += refused;
    try {
        Client client(worker, std::move(descriptor), peer);
        co_await serve_requests(client, welcome);
    } catch (const std::exception& failure) {
        worker.shared.connection_log.write({}, {}, failure.what());
    }
    worker.refused_connections -= refused;
    --worker.shared.connections;
}

void log_cut_off(const Shared& shared, const std::string& route, const std::vector<std::string>& record_ids) {
    for (const auto ids : record_ids | std::views::chunk(telemetry::max_ids_in_line)) {
        std::string detail = "record ids:";
        for (const std::string& id : ids) detail.append(" ").append(id);
        telemetry::log_of(shared.log_engine)
            .log.write({.level = telemetry::Level::error,
                        .message = "gave up on requests that the upstream has not finished; their outcomes are unknown",
                        .operation = route,
                        .count = ids.size(),
                        .detail = detail,
                        .hint = telemetry::settle_hint});
    }
}

}  // namespace

void Worker::serve(Descriptor descriptor, const SocketAddress& peer, Welcome welcome) noexcept {
    try {
        run_connection(*this, std::move(descriptor), peer, welcome);
    } catch (const std::bad_alloc&) {
        --shared.connections;
    }
}

void Worker::drain() noexcept {
    draining = true;
    draining_since = Clock::now();
    for (Client* client : clients) client->waiter.wake_later();
}

void Worker::stop() noexcept {
    draining = aborting = true;
    while (!clients.empty()) (*clients.begin())->waiter.wake();
    try {
        for (const auto& [route, ids] : cut_off) log_cut_off(shared, route, ids);
    } catch (const std::bad_alloc&) {  // the dashboard still lists the records
    }
    loop.stop();
}

}  // namespace nebis::gateway
