// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "outcomes/receipt_wire.hpp"
#include "proxy/connect.hpp"

#include <optional>
#include <string>

namespace nebis::gateway {

/// Sends one request to the service and takes its response. Both bodies move at the same time, each only as fast as its
/// receiver reads. Only a GET or HEAD outside the protected routes is ever sent a second time.
///
/// A protected response is collected for its record. It is streamed too if it is an event stream, is large or slow, or
/// has trailers. Its end is held back until `finish`, so that a client never has a complete response that was not
/// recorded.
class Relay {
public:
    enum class End : std::uint8_t {
        complete,
        upgraded,       ///< the service accepted an upgrade; call `tunnel`
        not_sent,       ///< no byte reached the service
        broken,         ///< no complete, valid response
        timed_out,      ///< the service stayed silent
        client_failed,  ///< the client left, stalled or sent an invalid body
    };

    struct Recording {
        std::string headers;  ///< lines to add to the request
        std::size_t max_bytes = 0;
        Execution execution;
        bool enforced = true;           ///< if false, only `headers` is used, and the response is streamed and not kept
        std::string receipt_path = {};  ///< where a request with a receipt is sent
    };

    /// `recording` is null for an unprotected request.
    Relay(Client& client, const std::shared_ptr<const Upstream>& upstream, std::chrono::milliseconds timeout,
          const Recording* recording);

    ~Relay() { client_.upstream_bytes = 0; }
    Relay(const Relay&) = delete;
    Relay& operator=(const Relay&) = delete;

    /// A request that has claimed its key never waits for a slot. It brings one, or takes one that is free.
    Task<End> run(Balancer::Slot slot = {});
    /// After `upgraded`: copies bytes both ways until the peers have finished.
    Task<bool> tunnel();

    /// Whether the client has been sent the response's head.
    bool streaming() const noexcept { return streaming_; }
    /// After `not_sent`: all instances were at `max-requests`, and the request could not wait.
    bool lacked_slot() const noexcept { return link_.lacks_slot; }
    bool is_too_large() const noexcept { return too_large_; }
    /// After `broken` or `timed_out`: why, for operators. It starts with "the upstream " if that is what failed.
    const char* cause() const noexcept { return cause_; }
    /// With a receipt: what the response's head said, even if its body was lost. `failed` if there was none.
    receipt::Verdict verdict() const noexcept { return verdict_; }
    /// After `complete`, with a recording. The body is missing if the response is a tombstone.
    Response take_response();
    /// After `complete`, if `streaming`: sends the end of the response.
    void finish();
    /// After any other end: sends a problem, or breaks off a response that has begun.
    void report(End end);
    /// Closes the client's connection so that the response is visibly incomplete.
    void break_off() noexcept;

private:
    void start_request();
    bool may_resend() const noexcept;
    std::optional<End> advance();
    void send_buffered_body();
    std::optional<End> upload();
    std::optional<End> forward_input();
    std::optional<End> read_head();
    std::optional<End> download();
    std::optional<End> start_download();
    bool has_room_to_keep();
    void keep_piece();
    Task<bool> wait_for_room_to_keep();
    void give_back_unused_room() noexcept;
    void count_buffers();
    std::optional<std::chrono::milliseconds> max_wait_for_slot() const noexcept;
    bool has_receipt() const noexcept { return recording_ && !recording_->receipt_path.empty(); }
    void start_streaming();
    void send_content(std::string_view content);
    std::optional<End> check_client();
    std::optional<End> on_deadline();
    bool waits_for_upload() const noexcept;
    Time deadline() const noexcept;
    Time give_up_at() const noexcept;
    bool await_late_response();
    End fail(End end, const char* cause, std::string detail = {});
    End fail_client(Fault fault);
    void release_link();

    Client& client_;
    const std::shared_ptr<const Upstream>& upstream_;
    std::chrono::milliseconds timeout_;
    const Recording* const call_;       ///< null if the engine is not involved
    const Recording* const recording_;  ///< null unless `call_` is enforced
    std::string_view unsent_body_;      ///< the rest of `Client::body`
    Link link_;
    std::uint64_t written_before_ = 0;
    Head response_;
    BodyReader download_;
    Framing framing_ = Framing::none;  ///< towards the client
    std::string piece_;                ///< content on its way
    std::string kept_;                 ///< content for the record
    std::optional<Fault> client_fault_;
    const char* cause_ = "the client failed before the response was complete";
    Time last_progress_, stream_at_ = Time::max();
    unsigned interim_responses_ = 0;
    bool has_head_ = false, has_body_reader_ = false, streaming_ = false, too_large_ = false, is_event_stream_ = false;
    receipt::Verdict verdict_ = receipt::Verdict::failed;
    bool withholds_ = false;  ///< the response is never streamed, because a receipt may replace it
    bool is_stream_ = false;  ///< it may be silent for `stream-timeout-millis`
    bool chunked_upload_ = false, upload_ended_ = false, wants_resend_ = false, resent_ = false;
    bool lacks_room_ = false;  ///< to keep more of the response
};

}  // namespace nebis::gateway
