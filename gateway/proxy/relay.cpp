// SPDX-License-Identifier: Apache-2.0
#include "proxy/relay.hpp"

#include "base/ascii.hpp"
#include "proxy/forwarding.hpp"

#include <algorithm>

namespace nebis::gateway {
namespace {

constexpr std::size_t longest_response_head = 256 * 1024;
constexpr unsigned most_interim_responses = 1000;
/// How long a protected response of unknown length may take before it is treated as a stream.
constexpr std::chrono::milliseconds stream_after(250);
constexpr const char* invalid_response = "the upstream sent an invalid response";

std::uint64_t traffic(const Socket& socket) noexcept { return socket.bytes_read() + socket.bytes_written(); }

/// Moves what `to` has room for, and passes the end of the stream on. Returns true if it moved something.
bool copy_stream(Socket& from, Socket& to) {
    const std::size_t size = to.unsent() < Socket::window ? from.input().size() : 0;
    to.output() += from.input().substr(0, size);
    from.consume(size);
    to.flush();
    if (from.ended() && from.input().empty() && to.unsent() == 0) to.close_output();
    return size > 0;
}

}  // namespace

Relay::Relay(Client& client, const std::shared_ptr<const Upstream>& upstream, std::chrono::milliseconds timeout,
             const Recording* recording)
    : client_(client), upstream_(upstream), timeout_(timeout), recording_(recording) {}

Task<Relay::End> Relay::run() {
    link_ = co_await connect_upstream(client_, upstream_, recording_ != nullptr);
    // Connecting may have outlasted the lease, and then another attempt may own the key.
    if (!link_.socket || client_.worker.aborting || (recording_ && !recording_->execution.holds_lease()))
        co_return End::not_sent;
    Socket& service = *link_.socket;
    service.allow_input(longest_response_head + 1);
    written_before_ = service.bytes_written();
    append_request_head(service.output(), client_, *upstream_, *link_.endpoint,
                        recording_ ? std::string_view(recording_->headers) : std::string_view());
    if (client_.request.framing == Framing::chunked && !client_.upload.done())
        append_chunk(service.output(), client_.body);
    else
        service.output() += client_.body;

    for (std::uint64_t seen = UINT64_MAX;;) {
        const std::size_t buffered = service.input().size() + client_.socket.input().size();
        const std::uint64_t written = service.bytes_written() + client_.socket.bytes_written();
        if (const auto end = advance()) co_return *end;
        // A write may have made room for input that is already here.
        const bool moved = buffered != service.input().size() + client_.socket.input().size() ||
                           written != service.bytes_written() + client_.socket.bytes_written();
        const Time now = Clock::now();
        const std::uint64_t total = traffic(service) + client_.socket.bytes_written();
        if (std::exchange(seen, total) != total) last_progress_ = now;
        if (moved && (!service.input().empty() || service.ended() || !client_.upload.done())) continue;
        if (now < deadline()) {
            co_await client_.waiter.until(deadline());
        } else if (const auto end = on_deadline()) {
            co_return *end;
        }
    }
}

std::optional<Relay::End> Relay::advance() {
    if (client_.worker.aborting) return fail(End::broken, "the gateway stopped before the response was complete");
    if (auto end = upload()) return end;
    if (recording_)
        link_.socket->flush_soon();
    else
        link_.socket->flush();
    if (auto end = read_head()) return end;
    if (auto end = has_head_ ? download() : std::nullopt) return end;
    client_.socket.flush();
    return check_client();
}

std::optional<Relay::End> Relay::upload() {
    Socket& service = *link_.socket;
    if (client_.upload.done() || service.unsent() >= Socket::window || client_.socket.input().empty())
        return std::nullopt;
    const bool chunked = client_.request.framing == Framing::chunked;
    piece_.clear();
    auto used = client_.upload.read(client_.socket.input(), chunked ? piece_ : service.output());
    if (auto* fault = std::get_if<Fault>(&used)) return fail_client(std::move(*fault));
    client_.socket.consume(std::get<std::size_t>(used));
    if (const auto limit = client_.setup->max_upload_bytes; limit > 0 && client_.upload.content_bytes() > limit)
        return fail_client({"body-too-large", "the body is larger than " + std::to_string(limit) + " bytes"});
    append_chunk(service.output(), piece_);
    if (chunked && client_.upload.done()) append_last_chunk(service.output(), client_.upload.trailer(), &client_);
    return std::nullopt;
}

std::optional<Relay::End> Relay::read_head() {
    Socket& service = *link_.socket;
    while (!has_head_) {
        const std::size_t length = response_head_length(service.input());
        if ((length == 0 ? service.input().size() : length) > longest_response_head)
            return fail(End::broken, invalid_response, "its headers are too large");
        if (length == 0 && !service.ended()) return std::nullopt;
        if (length == 0) {
            // With TLS, a failed write may have sent part of a record.
            const bool sent = service.bytes_written() > written_before_ || service.secure();
            return fail(sent ? End::broken : End::not_sent, "the upstream closed the connection before it responded",
                        service.error());
        }
        if (const auto fault = parse_response(service.input().substr(0, length), client_.request.method, response_))
            return fail(End::broken, invalid_response, fault->detail);
        service.consume(length);
        if (response_.status == 101) {
            const auto offered = recording_ ? std::string_view() : allowed_upgrade(client_);
            if (offered.empty() || !client_.upload.done() || !base::equal_ignoring_case(response_.upgrade, offered))
                return fail(End::broken, invalid_response, "it switched to a protocol that was not offered");
            append_response_head(client_, response_, Framing::none, false);
            return End::upgraded;
        }
        has_head_ = response_.status >= 200;
        if (has_head_) break;
        if (++interim_responses_ > most_interim_responses)
            return fail(End::broken, invalid_response, "too many interim responses");
        if (!recording_ && client_.request.version == 11 && client_.socket.unsent() < Socket::window)
            append_response_head(client_, response_, Framing::none, false);
    }
    return std::nullopt;
}

std::optional<Relay::End> Relay::download() {
    Socket& service = *link_.socket;
    if (!std::exchange(has_body_reader_, true)) {
        if (recording_ && response_.status > 599) return fail(End::broken, invalid_response, "the status is above 599");
        download_ = BodyReader(response_);
        constexpr std::string_view event_stream = "text/event-stream";
        is_event_stream_ =
            base::equal_ignoring_case(response_.value("Content-Type").substr(0, event_stream.size()), event_stream);
        // Only a chunked response can carry the trailers that the service announces.
        if (!recording_ || is_event_stream_ || response_.find("Trailer")) start_streaming();
        if (!streaming_ && response_.framing != Framing::length) stream_at_ = Clock::now() + stream_after;
    }
    if (client_.socket.unsent() >= Socket::window && streaming_) return std::nullopt;
    piece_.clear();
    const auto used = download_.read(service.input(), piece_);
    if (const auto* fault = std::get_if<Fault>(&used)) return fail(End::broken, invalid_response, fault->detail);
    service.consume(std::get<std::size_t>(used));
    if (service.ended() && !service.broken()) download_.end_of_stream();
    if (recording_ && !too_large_) {
        too_large_ = download_.content_bytes() > recording_->max_bytes;
        if (too_large_ && !streaming_) start_streaming();
        if (too_large_)
            std::string().swap(kept_);
        else if (kept_.empty() && !streaming_)
            kept_.swap(piece_);
        else
            kept_ += piece_;
    }
    if (download_.done()) {
        release_link();
        return End::complete;
    }
    if (streaming_) send_content(piece_);
    if (!service.ended()) return std::nullopt;
    return fail(End::broken, "the upstream closed the connection within its response", service.error());
}

void Relay::start_streaming() {
    streaming_ = true;
    stream_at_ = Time::max();
    framing_ = response_.framing;
    if (framing_ == Framing::chunked || framing_ == Framing::until_close)
        framing_ = client_.request.version == 11 ? Framing::chunked : Framing::until_close;
    append_response_head(client_, response_, framing_, recording_ != nullptr);
    send_content(kept_);
}

void Relay::send_content(std::string_view content) {
    if (framing_ == Framing::chunked)
        append_chunk(client_.socket.output(), content);
    else
        client_.socket.output() += content;
}

/// A client that has only closed its output may still wait for the response.
std::optional<Relay::End> Relay::check_client() {
    const Socket& socket = client_.socket;
    if (recording_) {
        // The response is still wanted for its record, unless it cannot be recorded any more.
        if (socket.cannot_write() && !recording_->execution.holds_lease())
            return fail(End::timed_out, "the upstream was still responding when the lease ended");
        return std::nullopt;
    }
    const bool cut_off = socket.ended() && (is_event_stream_ || (!client_.upload.done() && socket.input().empty()));
    return socket.cannot_write() || cut_off ? std::optional(End::client_failed) : std::nullopt;
}

bool Relay::waits_for_upload() const noexcept {
    const bool awaits_continue =
        client_.request.expects_continue && interim_responses_ == 0 && client_.upload.content_bytes() == 0;
    return !client_.upload.done() && !has_head_ && !awaits_continue && link_.socket->unsent() == 0;
}

Time Relay::deadline() const noexcept {
    const Setup& setup = *client_.setup;
    if (client_.socket.unsent() > 0 || waits_for_upload())
        return std::min(stream_at_, last_progress_ + setup.client_timeout);
    return std::min(stream_at_, last_progress_ + (is_event_stream_ ? setup.stream_timeout : timeout_));
}

std::optional<Relay::End> Relay::on_deadline() {
    if (Clock::now() >= stream_at_) {
        start_streaming();
    } else if (client_.socket.unsent() > 0) {
        client_.socket.abandon();
        last_progress_ = Clock::now();
    } else if (waits_for_upload()) {
        return fail_client({"request-timeout", "the body stopped arriving"});
    } else {
        return fail(End::timed_out, "the upstream timed out", "it stayed silent for too long");
    }
    return std::nullopt;
}

Relay::End Relay::fail(End end, const char* cause, std::string detail) {
    cause_ = cause;
    detail = cause + (detail.empty() ? "" : ": " + detail);
    Shared& shared = client_.worker.shared;
    const bool closed_race = link_.reused && !has_head_ && link_.socket->ended() && link_.socket->input().empty();
    shared.count_failure(end == End::timed_out  ? UpstreamFailure::timeout
                         : end == End::not_sent ? UpstreamFailure::unreachable
                         : closed_race          ? UpstreamFailure::broken_reused
                                                : UpstreamFailure::broken);
    if (closed_race) detail += " (the connection was reused; if the service closes idle ones, lower idle-millis)";
    shared.upstream_log.write(client_.route ? client_.route->name : "", client_.request_id,
                              link_.endpoint->authority + ": " + detail);
    link_.socket.reset();
    return end;
}

Relay::End Relay::fail_client(Fault fault) {
    client_fault_ = std::move(fault);
    return End::client_failed;
}

void Relay::release_link() {
    const Socket& service = *link_.socket;
    const bool clean = response_.keep_alive && client_.upload.done() && service.unsent() == 0 &&
                       service.input().empty() && !service.ended() && !service.cannot_write();
    if (clean && (!recording_ || upstream_->reuse_for_protected))
        client_.worker.pool.put(upstream_, *link_.endpoint, std::move(link_.socket), response_.keep_alive_timeout);
    link_.socket.reset();
}

Response Relay::take_response() {
    Response response{response_.status, {}, std::move(kept_), too_large_};
    response.headers.reserve(response_.fields.size() + 1);  // and the request id
    for (const Field& field : response_.fields)
        if (!base::equal_ignoring_case(field.name, "Date"))
            response.headers.push_back({std::string(field.name), std::string(field.value)});
    return response;
}

void Relay::finish() {
    send_content(piece_);
    if (framing_ == Framing::chunked) append_last_chunk(client_.socket.output(), download_.trailer(), nullptr);
}

void Relay::break_off() noexcept {
    client_.keep_alive = false;
    client_.socket.flush();
    if (framing_ == Framing::until_close) client_.socket.abandon();
}

void Relay::report(End end) {
    if (end == End::client_failed) client_.keep_alive = false;
    if (streaming_) return break_off();
    if (end == End::not_sent)
        client_.refuse("upstream-unreachable");
    else if (end != End::client_failed)
        client_.refuse(end == End::timed_out ? "upstream-timeout" : "upstream-failed");
    else if (client_fault_)
        client_.refuse(client_fault_->word, client_fault_->detail);
}

Task<bool> Relay::tunnel() {
    Socket &service = *link_.socket, &client = client_.socket;
    service.allow_input(0);
    client_.keep_alive = false;
    for (std::uint64_t seen = UINT64_MAX; !client_.worker.aborting;) {
        const bool up = copy_stream(client, service), down = copy_stream(service, client);
        if (up || down) continue;
        if (service.cannot_write() && client.cannot_write()) break;
        const Time now = Clock::now();
        if (const auto total = traffic(service) + traffic(client); std::exchange(seen, total) != total)
            last_progress_ = now;
        const Setup& setup = *client_.setup;
        const Time deadline =
            last_progress_ + (service.ended() || client.ended() ? setup.client_timeout : setup.stream_timeout);
        if (now >= deadline) break;
        co_await client_.waiter.until(deadline);
    }
    co_return true;
}

}  // namespace nebis::gateway
