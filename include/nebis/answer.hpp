// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/error.hpp"
#include "nebis/request.hpp"
#include "nebis/standard.hpp"

#include <cstdint>
#include <exception>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace nebis {

/// What is stored and replayed: a status, the replayable headers in order, and the body. A function call uses only
/// `body`, which holds the codec's bytes. In a REJECTED record, `body` and `status` are those of the refusal.
struct Response {
    int status = 0;
    std::vector<Header> headers;
    std::string body;
    /// True if the body could not be stored, because it was too large or its codec failed. The first caller received
    /// the whole response; duplicates learn only that the request is done.
    bool tombstone = false;
    friend bool operator==(const Response&, const Response&) = default;
};

/// How a protected call ended.
enum class Outcome : std::uint8_t {
    fresh,            ///< the handler ran in this call and produced `response` or `failure`
    replayed,         ///< the stored result (SUCCESS or REJECTED) of an earlier attempt
    in_progress,      ///< another attempt holds the lease; see `retry_after`
    mismatch,         ///< the key was used for a different request; nothing ran
    outcome_unknown,  ///< the record is UNKNOWN and waits to be settled; nothing ran
    duplicate,        ///< a repeat in `mark` mode, or of a finished request with `on-finished: refuse`
    fenced_off,       ///< the handler ran but lost its lease to another attempt; its result is not recorded
    unavailable,      ///< a backend is unavailable or overloaded; nothing ran unless `handler_ran` is set
    refused,          ///< the request has no valid key or token, or its caller is over quota; see `error`
};

std::string_view to_string(Outcome outcome) noexcept;

/// The full result of one protected call.
struct Answer {
    Outcome outcome = Outcome::refused;
    Response response;           ///< set for `replayed`, and for `fresh` if the handler returned
    std::exception_ptr failure;  ///< the exception that the handler threw; replayed only for a step
    bool rejected = false;       ///< the record is REJECTED, and `response` is the refusal
    bool recorded = true;        ///< for `fresh`: false if the result is valid but not yet durably stored
    bool handler_ran = false;    ///< this call started the handler
    bool unprotected = false;    ///< the call ran without a record (`on-store-failure: allow`, observe mode)
    bool joined = false;         ///< answered by an attempt in the same process, without I/O
    std::chrono::milliseconds retry_after{0};  ///< for `in_progress` and `unavailable`: when to retry
    std::uint64_t fencing_token = 0;           ///< the version of the record; 0 if there is none
    std::uint32_t attempt = 0;                 ///< the attempt number of the record
    bool produced = false;                     ///< the ResponseProducer made `response` for a refused duplicate
    std::string message;                       ///< the configured text for the caller of a refused duplicate
    std::string request_id;                    ///< the request's own id, or one that Nebis derived
    std::optional<Error> error;                ///< for `unavailable` and `refused`: the reason
    /// In observe mode: what enforcement would have done, as in the label `would` of `nebis_observed_total`.
    std::string_view would = {};
    std::uint32_t step_id = 0;  ///< for a step: identifies this step within the attempt of its request
    /// For `fresh` with a `failure`: the request may have had an effect and has not ended, so its client must keep its
    /// key. `retry_after` is set if a retry can end it.
    bool left_open = false;
};

}  // namespace nebis
