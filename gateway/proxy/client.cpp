// SPDX-License-Identifier: Apache-2.0
#include "proxy/client.hpp"

#include "base/ascii.hpp"
#include "headers.hpp"
#include "problems.hpp"
#include "proxy/dtm.hpp"
#include "proxy/stripe.hpp"

namespace nebis::gateway {

Client::Client(Worker& owner, Descriptor descriptor, const SocketAddress& from)
    : worker(owner),
      waiter(owner.loop),
      socket(owner.loop, std::move(descriptor),
             owner.setup->tls ? accept_session(owner.setup->tls) : TlsSession(nullptr, nullptr), false),
      address(from),
      peer(from.host()) {
    socket.set_waiter(&waiter);
    worker.clients.insert(this);
}

Client::~Client() {
    reset();
    worker.clients.erase(this);
}

void Client::reset() noexcept {
    if (counted_bytes > 0) worker.shared.buffered_bytes -= std::exchange(counted_bytes, 0);
    if (counted_memory > 0) worker.shared.body_memory -= std::exchange(counted_memory, 0);
    std::string().swap(body);
    request.clear();
    upload = BodyReader();
    socket.shrink();
    route = nullptr;
    auth_cookies.clear();
    content_digest.clear();
    setup.reset();
    keep_alive = forwarded = answered = is_unenforced = has_receipt = false;
    status = 0;
    outcome = would = {};
    request_id.clear();
    instance.clear();
    reason.clear();
}

bool Client::decide_keep_alive() noexcept {
    if (worker.shared.stopping.load(std::memory_order_relaxed)) keep_alive = false;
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
