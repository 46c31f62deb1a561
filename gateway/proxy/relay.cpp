// SPDX-License-Identifier: Apache-2.0
#include "proxy/relay.hpp"

#include "base/ascii.hpp"
#include "nebis/detail/defaults.hpp"
#include "proxy/forwarding.hpp"

#include <algorithm>

namespace nebis::gateway {
namespace {

constexpr std::size_t longest_response_head = 256 * 1024;
constexpr std::size_t max_withheld_bytes = 1 << 20;
constexpr unsigned most_interim_responses = 1000;
/// How long a protected response of unknown length may take before it is treated as a stream.
constexpr std::chrono::milliseconds stream_after(250);
constexpr const char* invalid_response = "the upstream sent an invalid response";

/// At a stop, how long a subscription or an upgraded connection stays open. Its client will connect again.
constexpr std::chrono::seconds subscription_grace(2);

bool is_stream_type(std::string_view content_type) noexcept {
    const std::string_view type = base::trim(base::next_piece(content_type, ';'));
    for (const std::string_view known :
         {"application/x-ndjson", "application/ndjson", "application/jsonl", "application/json-seq",
          "application/stream+json", "multipart/x-mixed-replace"})
        if (base::equal_ignoring_case(type, known)) return true;
    return false;
}

std::uint64_t traffic(const Socket& socket) noexcept { return socket.bytes_read() + socket.bytes_written(); }

/// Moves what `to` has room for, and passes the end of the stream on. Returns true if it moved something.
bool copy_stream(Socket& from, Socket& to) {
    const std::size_t size = to.has_output_room() ? from.input().size() : 0;
    to.output() += from.input().substr(0, size);
    from.consume(size);
    to.flush();
    if (from.ended() && from.input().empty() && to.unsent() == 0) to.close_output();
    return size > 0;
}

}  // namespace

Relay::Relay(Client& client, const std::shared_ptr<const Upstream>& upstream, std::chrono::milliseconds timeout,
             const Recording* recording)
    : client_(client),
      upstream_(upstream),
      timeout_(timeout),
      call_(recording),
      recording_(recording && recording->enforced ? recording : nullptr) {}

Task<Relay::End> Relay::run(Balancer::Slot slot) {
    Reuse reuse = !recording_ ? Reuse::unverified : upstream_->reuse_for_protected ? Reuse::verified : Reuse::never;
    try {
        for (std::uint64_t seen = UINT64_MAX;;) {
            if (!link_.socket) {
                link_ = co_await connect_upstream(client_, *upstream_, std::exchange(reuse, Reuse::never),
                                                  std::exchange(slot, {}), max_wait_for_slot());
                // Connecting may have outlasted the lease, and then another attempt may own the key.
                if (!link_.socket || client_.worker.aborting || (recording_ && !recording_->execution.holds_lease()))
                    co_return resent_ ? End::broken : End::not_sent;
                start_request();
                seen = UINT64_MAX;
            }
            const Socket& service = *link_.socket;
            const std::size_t buffered = service.input().size() + client_.socket.input().size();
            const std::uint64_t written = service.bytes_written() + client_.socket.bytes_written();
            if (const auto end = advance()) {
                client_.upstream_bytes = 0;
                if (!std::exchange(wants_resend_, false)) co_return *end;
                resent_ = true;
                continue;
            }
            if (lacks_room_) {
                co_await wait_for_room_to_keep();
                continue;
            }
            // A write may have made room for input that is already here.
            const bool moved = buffered != service.input().size() + client_.socket.input().size() ||
                               written != service.bytes_written() + client_.socket.bytes_written();
            const Time now = Clock::now();
            const std::uint64_t total = traffic(service) + client_.socket.bytes_written();
            if (std::exchange(seen, total) != total) last_progress_ = now;
            if (moved && (!service.input().empty() || service.ended() || !upload_ended_)) continue;
            const Time give_up = give_up_at(), due = deadline();
            if (now >= give_up) co_return End::client_failed;
            if (now < due) {
                count_buffers();
                const Time until = std::min(due, give_up);
                co_await (waits_for_upload() ? client_.wait_for_input(until) : client_.wait(until));
            } else if (const auto end = on_deadline()) {
                co_return *end;
            }
        }
    } catch (const std::bad_alloc&) {
        cause_ = "the gateway ran out of memory before the response was complete";
        link_.socket.reset();
        link_.refusal = Fault{"overloaded", {}};
        client_.worker.shared.refusals.add(Limit::memory, client_.route_name(), cause_);
    }
    co_return client_.forwarded ? End::broken : End::not_sent;
}

std::optional<std::chrono::milliseconds> Relay::max_wait_for_slot() const noexcept {
    if (recording_ && recording_->execution.fencing_token() != 0) return std::nullopt;
    return timeout_;
}

/// A stream may last for long, so it keeps the room for its largest size only while it needs the reserve.
void Relay::give_back_unused_room() noexcept {
    Room& room = client_.room;
    if (room.of_reserve.bytes() > 0 && client_.worker.shared.memory->is_tight()) return;
    room.of_reserve.set(0);
    room.response.set(std::min(room.response.bytes(), Memory::copies * kept_.size()));
}

void Relay::count_buffers() {
    std::string().swap(piece_);
    link_.socket->shrink();
    if (streaming_ && response_.framing != Framing::length) give_back_unused_room();
    client_.upstream_bytes = link_.socket->memory_bytes() + Memory::copies * response_.text.size();
}

void Relay::start_request() {
    Socket& service = *link_.socket;
    const Instance& instance = *link_.slot.instance();
    if (client_.worker.shared.access_log.enabled()) client_.instance = instance.state->name;
    written_before_ = service.bytes_written();
    chunked_upload_ = client_.request.framing == Framing::chunked &&
                      (!client_.upload.done() || (!recording_ && !parse_trailer(client_.upload.trailer()).empty()));
    append_request_head(
        service.output(), client_, *upstream_, instance.endpoint,
        {call_ ? std::string_view(call_->headers) : std::string_view(), recording_ != nullptr, chunked_upload_,
         call_ == nullptr, recording_ ? std::string_view(recording_->receipt_path) : std::string_view()});
    unsent_body_ = client_.body;
    send_buffered_body();
    client_.forwarded = true;
}

/// RFC 9110, 9.2.2. A protected route or a key says that this GET has effects.
bool Relay::may_resend() const noexcept {
    const Head& request = client_.request;
    return !resent_ && (request.method == "GET" || request.method == "HEAD") && request.framing == Framing::none &&
           !(client_.route && client_.route->protects) && !request.find(nebis::detail::default_key_header) &&
           interim_responses_ == 0 && link_.socket->input().empty();
}

/// In pieces, so that the socket never holds a second copy of a large body.
void Relay::send_buffered_body() {
    Socket& service = *link_.socket;
    if (unsent_body_.empty() || !service.has_output_room()) return;
    const std::string_view piece = unsent_body_.substr(0, client_.worker.loop.window());
    if (chunked_upload_)
        append_chunk(service.output(), piece);
    else
        service.output() += piece;
    unsent_body_.remove_prefix(piece.size());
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
    send_buffered_body();
    if (upload_ended_ || !unsent_body_.empty()) return std::nullopt;
    if (!client_.upload.done() && service.has_output_room() && !client_.socket.input().empty())
        if (auto end = forward_input()) return end;
    upload_ended_ = client_.upload.done();
    if (upload_ended_ && chunked_upload_) append_last_chunk(service.output(), client_.upload.trailer(), &client_);
    return std::nullopt;
}

std::optional<Relay::End> Relay::forward_input() {
    Socket& service = *link_.socket;
    piece_.clear();
    auto used = client_.upload.read(client_.socket.input(), chunked_upload_ ? piece_ : service.output());
    if (auto* fault = std::get_if<Fault>(&used)) return fail_client(std::move(*fault));
    client_.socket.consume(std::get<std::size_t>(used));
    if (const auto limit = client_.setup->max_upload_bytes; limit > 0 && client_.upload.content_bytes() > limit)
        return fail_client({"body-too-large", "the body is larger than " + std::to_string(limit) + " bytes"});
    append_chunk(service.output(), piece_);
    return std::nullopt;
}

std::optional<Relay::End> Relay::read_head() {
    Socket& service = *link_.socket;
    while (!has_head_) {
        const std::size_t length = response_head_length(service.input());
        if ((length == 0 ? service.input().size() : length) > longest_response_head)
            return fail(End::broken, invalid_response, "its headers are too large");
        if (length == 0 && service.is_paused()) service.allow_input(2 * service.input().size());
        if (length == 0 && !service.ended()) return std::nullopt;
        if (length == 0) {
            if (service.certificate_refused())
                return fail(End::not_sent, "the upstream refused the gateway's certificate",
                            service.error() + "; check cert-file");
            wants_resend_ = may_resend();
            // With TLS, a failed write may have sent part of a record.
            const bool sent = service.bytes_written() > written_before_ || service.secure();
            return fail(sent ? End::broken : End::not_sent, "the upstream closed the connection before it responded",
                        service.error());
        }
        if (const auto fault = parse_response(service.input().substr(0, length), client_.request.method, response_))
            return fail(End::broken, invalid_response, fault->detail);
        service.consume(length);
        service.allow_input(0);
        if (response_.status == 101) {
            const auto offered = call_ ? std::string_view() : allowed_upgrade(client_);
            if (offered.empty() || !client_.upload.done() || !base::equal_ignoring_case(response_.upgrade, offered))
                return fail(End::broken, invalid_response, "it switched to a protocol that was not offered");
            append_response_head(client_, response_, Framing::none, false);
            return End::upgraded;
        }
        has_head_ = response_.status >= 200;
        if (has_head_) break;
        if (++interim_responses_ > most_interim_responses)
            return fail(End::broken, invalid_response, "too many interim responses");
        if (!recording_ && client_.request.version == 11 && client_.socket.has_output_room())
            append_response_head(client_, response_, Framing::none, false);
    }
    return std::nullopt;
}

std::optional<Relay::End> Relay::start_download() {
    if (recording_ && response_.status > 599) return fail(End::broken, invalid_response, "the status is above 599");
    download_ = BodyReader(response_);
    if (has_receipt()) {
        verdict_ = receipt::judge(response_);
        withholds_ = !receipt::is_acknowledged(verdict_) && verdict_ != receipt::Verdict::outside;
        if (verdict_ == receipt::Verdict::unacknowledged)
            return fail(End::broken, "the upstream reported a success that no receipt middleware acknowledged");
        if (withholds_) return std::nullopt;
    }
    constexpr std::string_view event_stream = "text/event-stream";
    is_event_stream_ =
        base::equal_ignoring_case(response_.value("Content-Type").substr(0, event_stream.size()), event_stream);
    is_stream_ = is_event_stream_ || (response_.framing != Framing::length &&
                                      (!recording_ || is_stream_type(response_.value("Content-Type"))));
    too_large_ =
        recording_ && response_.framing == Framing::length && *response_.content_length > recording_->max_bytes;
    // Only a chunked response can carry the trailers that the service announces.
    if (!recording_ || too_large_ || is_event_stream_ || response_.find("Trailer")) start_streaming();
    if (!streaming_ && response_.framing != Framing::length) stream_at_ = Clock::now() + stream_after;
    return std::nullopt;
}

std::optional<Relay::End> Relay::download() {
    Socket& service = *link_.socket;
    if (!std::exchange(has_body_reader_, true))
        if (auto end = start_download()) return end;
    // What can be recorded is read at the service's pace, and the rest at the client's.
    const bool keeps = recording_ && !too_large_;
    if (keeps ? !has_room_to_keep() : !client_.socket.has_output_room()) return std::nullopt;
    piece_.clear();
    const auto used = download_.read(service.input(), piece_);
    if (const auto* fault = std::get_if<Fault>(&used)) return fail(End::broken, invalid_response, fault->detail);
    service.consume(std::get<std::size_t>(used));
    if (service.ended() && response_.framing == Framing::until_close && recording_ && service.may_be_truncated())
        return fail(End::broken, "the upstream closed TLS without close_notify, so its response may be incomplete",
                    "let it send Content-Length");
    if (service.ended() && !service.broken()) download_.end_of_stream();
    if (withholds_ && download_.content_bytes() > max_withheld_bytes)
        return fail(End::broken, invalid_response, "an error has more than 1 MiB");
    if (keeps) keep_piece();
    if (download_.done()) {
        release_link();
        return End::complete;
    }
    if (streaming_) send_content(piece_);
    if (!service.ended()) return std::nullopt;
    return fail(End::broken, "the upstream closed the connection within its response", service.error());
}

bool Relay::has_room_to_keep() {
    const std::size_t arrived = download_.content_bytes() + link_.socket->input().size();
    const bool is_known = response_.framing == Framing::length && !withholds_;
    lacks_room_ = !take_room_for_result(client_, is_known ? *response_.content_length : arrived);
    return !lacks_room_;
}

/// The time is not the service's, so it counts neither as its silence nor as that of a stream.
Task<bool> Relay::wait_for_room_to_keep() {
    const std::size_t limit = withholds_ ? max_withheld_bytes : recording_->max_bytes;
    const Time since = Clock::now();
    count_buffers();
    // The input includes its framing, and its end may pass the limit.
    const bool is_exact = response_.framing == Framing::length && !withholds_;
    const std::size_t input = std::max(link_.socket->input().size(), Loop::max_window);
    co_await wait_for_room_for_result(client_, is_exact ? *response_.content_length : limit + input);
    lacks_room_ = false;
    last_progress_ = Clock::now();
    if (stream_at_ != Time::max()) stream_at_ += last_progress_ - since;
    co_return true;
}

void Relay::keep_piece() {
    too_large_ = !withholds_ && download_.content_bytes() > recording_->max_bytes;
    if (too_large_) {
        if (!streaming_) start_streaming();
        std::string().swap(kept_);
        client_.room.response.set(0);
    } else if (kept_.empty() && !streaming_ && download_.done()) {
        kept_.swap(piece_);
    } else {
        if (response_.framing == Framing::length && !withholds_) kept_.reserve(*response_.content_length);
        kept_ += piece_;
    }
}

void Relay::start_streaming() {
    streaming_ = true;
    stream_at_ = Time::max();
    framing_ = response_.framing;
    if (framing_ == Framing::chunked || framing_ == Framing::until_close)
        framing_ = client_.request.version == 11 ? Framing::chunked : Framing::until_close;
    if (call_ && !recording_) client_.is_unenforced = true;
    if (!client_.answered) append_response_head(client_, response_, framing_, call_ != nullptr);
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
    if (client_.is_dropped && !socket.cannot_write()) return fail_client({"request-timeout", dropped_fault().detail});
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
    return std::min(stream_at_, last_progress_ + (is_stream_ ? setup.stream_timeout : timeout_));
}

/// When an unprotected exchange ends because its client has left or the gateway stops.
Time Relay::give_up_at() const noexcept {
    if (recording_) return Time::max();
    if (client_.worker.draining && is_event_stream_ && client_.request.method == "GET")
        return client_.worker.draining_since + subscription_grace;
    const Socket& socket = client_.socket;
    if (!socket.ended() || socket.unsent() > 0 || !socket.input().empty()) return Time::max();
    return std::max(last_progress_, socket.ended_at()) + half_close_grace;
}

/// Sends the 504 and ends the client's connection, so that the response can still be recorded.
bool Relay::await_late_response() {
    if (!recording_ || client_.answered || is_stream_ || upstream_->late_response.count() == 0) return false;
    client_.worker.shared.count_failure(UpstreamFailure::timeout);
    client_.worker.shared.upstream_log.write(
        client_.route->name, client_.request_id,
        link_.slot.instance()->state->name + ": the upstream timed out; waiting for a late response");
    client_.keep_alive = false;
    report(End::timed_out);
    client_.socket.flush();
    client_.socket.close_output();
    client_.answered = true;
    timeout_ = upstream_->late_response;
    last_progress_ = Clock::now();
    return true;
}

std::optional<Relay::End> Relay::on_deadline() {
    if (Clock::now() >= stream_at_) {
        start_streaming();
    } else if (client_.socket.unsent() > 0) {
        client_.socket.abandon();
        last_progress_ = Clock::now();
    } else if (waits_for_upload()) {
        return fail_client({"request-timeout", "the body stopped arriving"});
    } else if (!await_late_response()) {
        return fail(End::timed_out, "the upstream timed out", "it stayed silent for too long");
    }
    return std::nullopt;
}

Relay::End Relay::fail(End end, const char* cause, std::string detail) {
    cause_ = cause;
    detail = cause + (detail.empty() ? "" : ": " + detail);
    Shared& shared = client_.worker.shared;
    const bool closed_race = link_.reused && !has_head_ && link_.socket->ended() && link_.socket->input().empty();
    if (!client_.answered && !wants_resend_)
        shared.count_failure(end == End::timed_out  ? UpstreamFailure::timeout
                             : end == End::not_sent ? UpstreamFailure::unreachable
                             : closed_race          ? UpstreamFailure::broken_reused
                                                    : UpstreamFailure::broken);
    if (closed_race) detail += " (the connection was reused; if the service closes idle ones, lower idle-millis)";
    shared.upstream_log.write(client_.route ? client_.route->name : "", client_.request_id,
                              link_.slot.instance()->state->name + ": " + detail);
    link_.slot.release(Balancer::Outcome::failed);
    link_.socket.reset();
    return end;
}

Relay::End Relay::fail_client(Fault fault) {
    client_fault_ = std::move(fault);
    return End::client_failed;
}

void Relay::release_link() {
    const Socket& service = *link_.socket;
    const bool clean = response_.keep_alive && upload_ended_ && service.unsent() == 0 && service.input().empty() &&
                       !service.ended() && !service.cannot_write();
    // Idle connections are not counted, and those with TLS are large.
    const bool has_room = !service.secure() || !client_.worker.shared.memory->is_tight();
    if (clean && has_room && (!recording_ || upstream_->reuse_for_protected))
        client_.worker.pool.put(*upstream_, link_.slot.instance(), std::move(link_.socket),
                                response_.keep_alive_timeout);
    const bool unavailable = (response_.status >= 502 && response_.status <= 504) ||
                             verdict_ == receipt::Verdict::no_middleware || verdict_ == receipt::Verdict::bad_signature;
    link_.slot.release(unavailable ? Balancer::Outcome::failed : Balancer::Outcome::responded);
    link_.socket.reset();
}

Response Relay::take_response() {
    Response response{response_.status, {}, std::move(kept_), too_large_};
    response.headers.reserve(response_.fields.size() + 1);  // and the request id
    for (const Field& field : response_.fields)
        if (!base::equal_ignoring_case(field.name, "Date") &&
            !(has_receipt() && base::equal_ignoring_case(field.name, receipt::acknowledgement_header)))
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
    if (end == End::not_sent && link_.refusal)
        client_.refuse(link_.refusal->word, link_.refusal->detail);
    else if (end == End::not_sent)
        client_.refuse("upstream-unreachable");
    else if (end != End::client_failed)
        client_.refuse(end == End::timed_out ? "upstream-timeout" : "upstream-failed");
    else if (client_fault_)
        client_.refuse(client_fault_->word, client_fault_->detail);
}

Task<bool> Relay::tunnel() {
    Socket &service = *link_.socket, &client = client_.socket;
    client_.keep_alive = false;
    for (std::uint64_t seen = UINT64_MAX; !client_.worker.aborting && !client_.is_dropped;) {
        const bool up = copy_stream(client, service), down = copy_stream(service, client);
        if (up || down) continue;
        if (service.cannot_write() && client.cannot_write()) break;
        const Time now = Clock::now();
        if (const auto total = traffic(service) + traffic(client); std::exchange(seen, total) != total)
            last_progress_ = now;
        const Setup& setup = *client_.setup;
        Time deadline =
            last_progress_ + (service.ended() || client.ended() ? setup.client_timeout : setup.stream_timeout);
        if (client_.worker.draining) deadline = std::min(deadline, client_.worker.draining_since + subscription_grace);
        if (now >= deadline) break;
        count_buffers();
        co_await client_.wait(deadline);
    }
    co_return true;
}

}  // namespace nebis::gateway
