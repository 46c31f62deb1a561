// SPDX-License-Identifier: Apache-2.0
#include "connection.hpp"

#include "headers.hpp"
#include "identify/senders/sender.hpp"
#include "nebis/http.hpp"
#include "net/coroutine.hpp"

#include <boost/asio/buffer.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/write.hpp>
#include <boost/beast/http/error.hpp>
#include <boost/beast/http/status.hpp>

#include <algorithm>
#include <array>
#include <limits>
#include <new>
#include <utility>

namespace nebis::http {

namespace asio = boost::asio;
namespace beast = boost::beast;
using boost::system::error_code;
using Clock = std::chrono::steady_clock;

namespace {

constexpr std::size_t read_size = 16 * 1024;
constexpr std::size_t usual_fields = 16;        // initial capacity of a request's header list
constexpr std::size_t short_body = 4 * 1024;    // copying up to this size is cheaper than a gather write
constexpr std::chrono::seconds linger_time{2};  // wait for more bytes from a refused client
constexpr std::chrono::milliseconds first_request_time{1'000};  // wait for a first request during the drain
constexpr std::string_view go_on_text = "HTTP/1.1 100 Continue\r\n\r\n";
constexpr char tls_handshake = 0x16;

std::string_view text_of(const beast::flat_buffer& buffer) {
    return {static_cast<const char*>(buffer.data().data()), buffer.data().size()};
}

/// Maps a parser error to a fault. The scanner has already accepted the head.
Fault fault_of(const error_code& code) {
    using Error = beast::http::error;
    if (code == Error::bad_version) return {"version-not-supported", {}};
    if (code == Error::body_limit) return {"body-too-large", {}};
    return {"bad-request", "the request cannot be parsed: " + code.message()};
}

/// The scanners refuse a head, a chunk line or a trailer before it reaches this size, and the socket is not read while
/// a request is being served. Each trailer line adds a line break.
std::size_t receive_buffer_limit(const HeadLimits& head) {
    constexpr std::size_t largest = std::numeric_limits<std::uint32_t>::max();
    return std::min(head.max_bytes, largest) + 2 * std::min(head.max_lines, largest) + ChunkScanner::max_chunk_line +
           2 * read_size;
}

/// An HTTP request begins with its method, and so with a letter.
bool begins_a_request(char c) noexcept { return (c >= 'A' && c <= 'Z') || (c >= 'a' && c <= 'z'); }

}  // namespace

Connection::Connection(std::shared_ptr<Worker> worker, std::shared_ptr<Common> common, Socket socket,
                       std::shared_ptr<RequestSink> site, const WireOptions& options)
    : worker_(*worker),
      worker_alive_(worker),
      common_(std::move(common)),
      socket_(std::move(socket)),
      site_(std::move(site)),
      options_(options),
      received_(receive_buffer_limit(options.head)),
      wake_(worker->io.get_executor()) {}

/// Unregisters here because `run` can end at any point when memory runs out. If the worker is being destroyed, its
/// connection list is already gone.
Connection::~Connection() {
    common_->open.fetch_sub(1);
    if (!known_) return;
    if (const auto worker = worker_alive_.lock()) worker->connections.erase(this);
}

// ---- connection life cycle -----------------------------------------------------------------------

Task<> Connection::run(std::shared_ptr<Connection> self, bool turned_away) {
    self->worker_.connections.insert(self.get());
    self->known_ = true;
    if (self->common_->stopping) self->last_ = true;  // it may have missed the call of `last_request`
    error_code ignored;
    self->socket_.set_option(asio::ip::tcp::no_delay(true), ignored);
    self->socket_.non_blocking(true, ignored);
    try {
        if (turned_away) {
            self->refuse("overloaded", "The server has reached its connection limit.");
            if (self->write(false) == Progress::done) co_await self->linger(linger_time);
        } else {
            co_await self->serve();
        }
    } catch (const std::exception& failure) {
        self->say(failure);
    }
    self->gone_.request_stop();
    self->socket_.close(ignored);
}

void Connection::say(const std::exception& failure) const noexcept {
    try {
        site_->log(std::string("a connection ended with an exception: ") + failure.what());
    } catch (const std::exception&) {  // no memory for the message
    }
}

Task<> Connection::serve() {
    for (;;) {
        auto verdict = co_await read_head();
        if (verdict == Verdict::go_on) {
            const auto progress = parse_body();  // most requests arrive in one piece
            if (progress == Progress::failed) verdict = Verdict::refuse;
            if (progress == Progress::more) verdict = co_await read_body();
        }
        if (verdict == Verdict::end) co_return;
        if (verdict == Verdict::go_on) {
            ask();
            if (!answered_) co_await await_answer();
        }
        // The start of the next request is known only if this one was read completely.
        const bool whole = parser_ && parser_->is_done();
        const bool keep = keep_alive_ && whole && !common_->stopping && !last_ && !gone_.stop_requested();
        auto progress = write(keep);
        if (progress == Progress::more) progress = co_await write_rest() ? Progress::done : Progress::failed;
        if (progress == Progress::failed) co_return;
        served_ = true;
        end_exchange();
        if (keep) continue;
        if (!whole || received_.size() > 0) co_await linger(options_.read_timeout);
        co_return;
    }
}

/// An idle connection holds no part of a request or of a response.
void Connection::end_exchange() {
    parser_.reset();
    chunks_.reset();
    scanned_ = 0;
    incoming_ = Incoming();
    origin_.clear();
    to_head_ = false;
    outgoing_.headers.clear();
    std::string().swap(outgoing_.body);
    if (head_.capacity() > 4 * short_body) std::string().swap(head_);
}

void Connection::wait(Waiting what) {
    waiting_ = what;
    too_late_ = false;
    switch (what) {
        case Waiting::for_request:
            deadline_ =
                Clock::now() + (last_ ? std::min(first_request_time, options_.idle_timeout) : options_.idle_timeout);
            break;
        case Waiting::for_bytes: deadline_ = Clock::now() + options_.read_timeout; break;
        case Waiting::for_answer: deadline_ = Clock::time_point::max(); break;  // the engine enforces timeouts
        case Waiting::for_room: deadline_ = Clock::now() + options_.write_timeout; break;
        case Waiting::for_end: deadline_ = Clock::now() + linger_time; break;
    }
}

void Connection::look_at_clock(Clock::time_point now) {
    look_into_letterbox();
    if (too_late_ || now < deadline_) return;
    too_late_ = true;
    error_code ignored;
    socket_.cancel(ignored);
}

void Connection::last_request() {
    last_ = true;
    if (waiting_ != Waiting::for_request) return;
    if (!served_) return wait(Waiting::for_request);  // allow time for the first request
    error_code ignored;
    socket_.cancel(ignored);
}

// ---- reading -------------------------------------------------------------------------------------

Task<bool> Connection::read_more() {
    if (too_late_ || (last_ && served_ && waiting_ == Waiting::for_request)) co_return false;
    const auto room = received_.prepare(read_size);
    const auto [code, size] = co_await socket_.async_read_some(room, step());
    received_.commit(size);
    co_return !code;
}

Task<Connection::Verdict> Connection::read_head() {
    HeadScanner scanner(options_.head);
    bool began = false;
    wait(Waiting::for_request);
    for (;;) {
        if (!began && text_of(received_).starts_with("\r\n")) received_.consume(2);  // some clients send an extra CRLF
        const auto text = text_of(received_);
        if (!text.empty() && text != "\r") {
            if (!began) {
                began = true;
                if (text.front() == tls_handshake) {
                    site_->log("closed a connection that used TLS on a plain HTTP port");
                    co_return Verdict::end;
                }
                if (!begins_a_request(text.front())) co_return refuse("bad-request", "the request is not HTTP");
            }
            const auto found = scanner.scan(text);
            if (const auto* size = std::get_if<std::size_t>(&found)) co_return take_head(*size);
            if (const auto* fault = std::get_if<Fault>(&found)) co_return refuse(fault->word, fault->detail);
        }
        if (began && waiting_ != Waiting::for_bytes) wait(Waiting::for_bytes);
        if (co_await read_more()) continue;
        co_return began ? too_slow() : Verdict::end;
    }
}

Connection::Verdict Connection::too_slow() {
    return too_late_ ? refuse("request-timeout", {}) : Verdict::end;  // the client disconnected in mid-request
}

Connection::Verdict Connection::refuse(std::string_view word, std::string_view detail) {
    outgoing_ = site_->refuse(word, detail);
    return Verdict::refuse;
}

/// Parses and validates a complete head, and passes the request to `RequestSink::admit`.
Connection::Verdict Connection::take_head(std::size_t size) {
    parser_.emplace();
    parser_->header_limit(std::numeric_limits<std::uint32_t>::max());  // the scanner has checked the size
    parser_->body_limit(boost::none);
    error_code code;
    received_.consume(parser_->put(asio::const_buffer(received_.data().data(), size), code));
    if (code || !parser_->is_header_done()) {
        parser_.reset();
        const auto fault = fault_of(code);
        return refuse(fault.word, fault.detail);
    }
    const auto& message = parser_->get();
    auto& request = incoming_.request;
    request.method = std::string(message.method_string());
    request.headers.reserve(usual_fields);
    for (const auto& field : message)
        request.headers.push_back({std::string(field.name_string()), std::string(field.value())});
    if (const auto* origin = find_header(request.headers, "Origin")) origin_ = origin->value;
    version_ = message.version();
    to_head_ = request.method == "HEAD";
    keep_alive_ = parser_->keep_alive();
    const bool known = message.method() != beast::http::verb::unknown;
    const Head head{known ? std::string_view(request.method) : std::string_view{},
                    {message.target().data(), message.target().size()},
                    version_,
                    &request.headers};
    auto checked = check_head(head);
    if (const auto* fault = std::get_if<Fault>(&checked)) {
        keep_alive_ = false;
        return refuse(fault->word, fault->detail);
    }
    auto& facts = std::get<HeadFacts>(checked);
    request.path = std::move(facts.target.path);
    request.query = std::move(facts.target.query);
    request.content_type = std::move(facts.content_type);
    if (!sender_) {
        const auto peer = socket_.remote_endpoint(code);
        set_client_address(request, code ? std::string() : peer.address().to_string());
        sender_ = request.sender;
    }
    request.sender = sender_;
    if (options_.pseudo_headers) {
        request.headers.push_back({":peer", sender_->address});
        request.headers.push_back({":path", std::string(message.target())});
    }
    expects_continue_ = facts.expects_continue && !parser_->is_done();
    if (auto refusal = site_->admit(incoming_)) {
        outgoing_ = std::move(*refusal);
        return Verdict::refuse;
    }
    const auto limit = incoming_.body_limit;
    if (facts.content_length.value_or(0) > limit)
        return refuse("body-too-large", "The limit is " + std::to_string(limit) + " bytes.");
    parser_->body_limit(limit);
    parser_->eager(true);
    if (facts.chunked) chunks_.emplace(options_.head);
    return Verdict::go_on;
}

/// Parses the body bytes that have been received so far.
Connection::Progress Connection::parse_body() {
    std::size_t usable = received_.size();
    if (chunks_) {
        const auto passed = chunks_->scan(text_of(received_).substr(scanned_));
        if (const auto* fault = std::get_if<Fault>(&passed)) return fail_body(*fault);
        usable = scanned_ + std::get<std::size_t>(passed);
    }
    error_code code;
    while (!code && !parser_->is_done() && usable > 0) {
        const auto parsed = parser_->put(asio::const_buffer(received_.data().data(), usable), code);
        received_.consume(parsed);
        usable -= parsed;
    }
    scanned_ = usable;
    if (code && code != beast::http::error::need_more) return fail_body(fault_of(code));
    if (chunks_ && chunks_->done() != parser_->is_done())
        return fail_body({"bad-request", "the end of the chunked body is ambiguous"});
    return parser_->is_done() ? Progress::done : Progress::more;
}

Connection::Progress Connection::fail_body(const Fault& fault) {
    keep_alive_ = false;
    refuse(fault.word, fault.word == "body-too-large"
                           ? "The limit is " + std::to_string(incoming_.body_limit) + " bytes."
                           : fault.detail);
    return Progress::failed;
}

Task<Connection::Verdict> Connection::read_body() {
    wait(Waiting::for_bytes);
    if (expects_continue_ && received_.size() == 0) {
        const auto text = asio::buffer(go_on_text);
        const auto [code, size] = co_await asio::async_write(socket_, text, step());
        if (code) co_return Verdict::end;
    }
    for (;;) {
        if (!co_await read_more()) co_return too_slow();
        const auto progress = parse_body();
        if (progress == Progress::done) co_return Verdict::go_on;
        if (progress == Progress::failed) co_return Verdict::refuse;
    }
}

// ---- answering -----------------------------------------------------------------------------------

void Connection::ask() {
    // The previous request's letterbox is empty, and can be reused unless another thread still holds it.
    if (!letterbox_ || letterbox_.use_count() > 1) letterbox_ = std::make_shared<Letterbox>();
    wait(Waiting::for_answer);
    answered_ = false;
    incoming_.request.body = std::move(parser_->get().body());
    incoming_.gone = gone_.get_token();
    site_->serve(std::move(incoming_),
                 [alive = worker_alive_, self = weak_from_this(), letterbox = letterbox_](Response response) {
                     const auto worker = alive.lock();
                     if (!worker) return;  // the server has stopped and closed the connection
                     if (worker->io.get_executor().running_in_this_thread()) {
                         if (const auto connection = self.lock()) connection->answered(std::move(response));
                         return;
                     }
                     letterbox->leave(std::move(response));
                     try {
                         asio::post(worker->io, [self] {
                             if (const auto connection = self.lock()) connection->look_into_letterbox();
                         });
                     } catch (const std::bad_alloc&) {  // `look_at_clock` picks the response up later
                     }
                 });
}

void Connection::look_into_letterbox() {
    if (waiting_ != Waiting::for_answer || answered_) return;
    if (auto response = letterbox_->take()) answered(*std::move(response));
}

void Connection::answered(Response response) {
    if (std::exchange(answered_, true)) return;
    outgoing_ = std::move(response);
    wake_.cancel();
}

Task<> Connection::await_answer() {
    watch_for_hang_up();
    while (!answered_) {
        wake_.expires_at(Clock::time_point::max());
        co_await wake_.async_wait(step());
    }
    error_code ignored;
    socket_.cancel(ignored);  // ends `watch_for_hang_up`
}

/// Detects a client disconnect. This ends the wait of a duplicate, but does not cancel a running handler.
void Connection::watch_for_hang_up() {
    socket_.async_wait(Socket::wait_read, [weak = weak_from_this()](const error_code& failed) {
        const auto self = weak.lock();
        if (failed || !self || self->answered_) return;
        std::array<char, 1> byte;
        error_code code;
        const auto size = self->socket_.receive(asio::buffer(byte), Socket::message_peek, code);
        if (code == asio::error::would_block) return self->watch_for_hang_up();
        if (code || size == 0) self->gone_.request_stop();
        // Otherwise the next request has arrived, and a disconnect behind it cannot be detected.
    });
}

// ---- writing -------------------------------------------------------------------------------------

/// Writes directly, without the event loop, because most responses fit into the socket's buffer.
Connection::Progress Connection::write(bool keep_alive) {
    if (!incoming_.preflight) site_->add_cors_headers(origin_, outgoing_);
    head_ = response_head(outgoing_, keep_alive, version_, std::move(head_));
    if (!has_body(outgoing_.status, to_head_ ? "HEAD" : "")) outgoing_.body.clear();
    if (outgoing_.body.size() <= short_body) {
        head_ += outgoing_.body;
        outgoing_.body.clear();
    }
    const std::array<asio::const_buffer, 2> bytes{asio::buffer(head_), asio::buffer(outgoing_.body)};
    error_code code;
    written_ = outgoing_.body.empty() ? socket_.write_some(bytes.front(), code) : socket_.write_some(bytes, code);
    if (code && code != asio::error::would_block) return Progress::failed;
    return written_ == head_.size() + outgoing_.body.size() ? Progress::done : Progress::more;
}

Task<bool> Connection::write_rest() {
    wait(Waiting::for_room);
    const auto head_part = std::min(written_, head_.size());
    const std::array<asio::const_buffer, 2> bytes{asio::buffer(head_) + head_part,
                                                  asio::buffer(outgoing_.body) + (written_ - head_part)};
    const auto [code, size] = co_await asio::async_write(socket_, bytes, step());
    co_return !code;
}

/// Closing with unread bytes would reset the connection, and the response could be lost (RFC 9112, 9.6). Many clients
/// read only after they have sent the whole body, so it is read and discarded while it keeps arriving.
Task<> Connection::linger(std::chrono::milliseconds longest) {
    error_code ignored;
    socket_.shutdown(Socket::shutdown_send, ignored);
    const auto until = Clock::now() + longest;
    wait(Waiting::for_end);
    for (;;) {
        received_.clear();
        if (!co_await read_more()) co_return;
        if (!last_ && Clock::now() + linger_time < until) wait(Waiting::for_end);
    }
}

}  // namespace nebis::http
