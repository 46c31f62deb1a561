// SPDX-License-Identifier: Apache-2.0
#include "proxy/client.hpp"

#include "base/ascii.hpp"
#include "headers.hpp"
#include "problems.hpp"
#include "proxy/dtm.hpp"
#include "proxy/stripe.hpp"

#include <algorithm>

namespace nebis::gateway {

Client::Client(Worker& owner, Descriptor descriptor, const SocketAddress& from)
    : worker(owner),
      room(*owner.shared.memory),
      waiter(owner.loop),
      socket(owner.loop, std::move(descriptor),
             owner.setup->tls ? accept_session(owner.setup->tls) : TlsSession(nullptr, nullptr), false),
      address(from),
      peer(from.host()),
      body_bytes(owner.shared.buffered_bytes) {
    socket.set_waiter(&waiter);
    worker.clients.insert(this);
}

Client::~Client() {
    reset();
    worker.clients.erase(this);
}

void Client::reset() noexcept {
    release_body();
    room.request.set(0);
    room.of_reserve.set(0);
    note_lag(false);
    earlier_lag_ = {};
    request.clear();
    upload = BodyReader();
    socket.shrink();
    route = nullptr;
    auth_cookies.clear();
    content_digest.clear();
    setup.reset();
    keep_alive = forwarded = answered = is_unenforced = has_receipt = has_only_copy = false;
    status = 0;
    outcome = would = {};
    request_id.clear();
    instance.clear();
    reason.clear();
}

void Client::release_body() noexcept {
    std::string().swap(body);
    body_bytes.set(0);
    room.body.set(0);
    room.response.set(0);
}

Waiter::Wait Client::suspend(Time deadline, bool awaits_input) noexcept {
    socket.shrink();
    const std::size_t body_beyond_room = body.capacity() - std::min(body.capacity(), room.body.bytes());
    room.buffers.set(Room::connection_bytes + socket.memory_bytes() + upstream_bytes + body_beyond_room +
                     upload.trailer().size());
    // A result leaves the reserve only when it has been sent.
    if (room.response.bytes() == 0) room.of_reserve.set(std::min(room.of_reserve.bytes(), room.buffers.bytes()));
    worker.loop.narrow_window(worker.shared.memory->is_tight());
    note_lag(awaits_input || socket.is_blocked());
    return waiter.until(deadline);
}

void Client::note_lag(bool is_lagging) noexcept {
    if (!is_lagging && !lagging_since_) return;
    const Time now = Clock::now();
    if (lagging_since_) {
        earlier_lag_ += now - *lagging_since_;
        lagging_since_.reset();
        worker.room_queue.remove_lagging();
    }
    if (!is_lagging) return;
    // However steadily it is read, the backlog of a response that was too large to store keeps other results waiting.
    const bool has_backlog = has_only_copy && socket.unsent() > 2 * Loop::max_window;
    if (const auto moved = socket.bytes_read() + socket.bytes_written();
        !has_backlog && moved - moved_before_lag_ >= Loop::max_window) {
        moved_before_lag_ = moved;
        earlier_lag_ = {};
    }
    lagging_since_ = now;
    worker.room_queue.add_lagging();
}

Clock::duration Client::lag(Time now) const noexcept {
    return lagging_since_ ? earlier_lag_ + (now - *lagging_since_) : Clock::duration();
}

void Client::drop() noexcept {
    const char* const detail = !socket.is_blocked() ? "its request was not complete"
                               : has_only_copy      ? "it had not read a response that cannot be replayed"
                                                    : "it had not read its response";
    worker.shared.refusals.add_dropped_client(route_name(), detail);
    is_dropped = true;
    if (socket.is_blocked()) socket.abandon();
    waiter.wake_later();
}

bool Client::decide_keep_alive() noexcept {
    if (is_dropped || worker.shared.stopping.load(std::memory_order_relaxed)) keep_alive = false;
    // A body that has already arrived is skipped. Otherwise the connection closes, because the rest may never come.
    if (keep_alive && !upload.done() && request.framing == Framing::length &&
        socket.input().size() >= *request.content_length - upload.content_bytes())
        return keep_alive = !worker.draining;
    return keep_alive = keep_alive && upload.done() && !worker.draining;
}

const http::Cors* Client::cors() const noexcept {
    const http::Cors& rules = route && route->protects ? *route->cors : *setup->cors;
    return rules.enabled() ? &rules : nullptr;
}

void Client::note_reason(const Response& response) {
    if (response.status < 400 || !worker.shared.access_log.enabled()) return;
    constexpr std::string_view type = R"({"type":"urn:nebis:problem:)";
    if (!response.body.starts_with(type)) return;
    std::string_view rest = std::string_view(response.body).substr(type.size());
    reason = base::next_piece(rest, '"');
}

void Client::send(Response response) {
    if (answered) return;
    note_reason(response);
    if (const http::Cors* rules = cors(); rules && outcome != "preflight")
        rules->add_headers(request.value("Origin"), response);
    response.headers.insert(response.headers.begin(), auth_cookies.begin(), auth_cookies.end());
    status = response.status;
    if (const Header* id =
            worker.shared.access_log.enabled() ? http::find_header(response.headers, "X-Request-Id") : nullptr)
        request_id = id->value;
    std::string& out = socket.output();
    if (out.empty())
        out = http::response_head(response, decide_keep_alive(), request.version, std::move(out));
    else
        out += http::response_head(response, decide_keep_alive(), request.version);
    if (http::has_body(response.status, request.method)) out += response.body;
}

Response Client::problem(std::string_view word, std::string detail, int original_status) {
    std::string id(request_id.empty() ? http::sane_request_id(request.value("X-Request-Id")) : request_id);
    const bool retryable = word == "overloaded" || word == "unavailable" || word == "upstream-unreachable" ||
                           word == "not-executed" || word == "outcome-unknown" || has_receipt;
    Response response = http::problem_response({.word = word,
                                                .detail = std::move(detail),
                                                .status = word == "outcome-unknown" ? 503 : 0,
                                                .request_id = id.empty() ? http::random_request_id() : std::move(id),
                                                .retry_after = retryable ? 1 : 0,
                                                .original_status = original_status},
                                               setup->presentation);
    reason = word;
    if (route && route->stripe) to_stripe_error(response);
    if (route && route->dtm) to_dtm_answer(response);
    return response;
}

void Client::refuse(std::string_view word, std::string detail) {
    if (outcome.empty()) outcome = "refused";
    send(problem(word, std::move(detail)));
}

}  // namespace nebis::gateway
