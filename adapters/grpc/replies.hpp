// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/grpc.hpp"
#include "remote_call.hpp"

#include <optional>
#include <vector>

/// Converts between gRPC's replies and the engine's responses.
namespace nebis::rpc::detail {

/// How a call ends, apart from its message.
struct Ending {
    grpc::Status status;
    std::vector<Header> trailers = {};
};

/// Whether a handler may set this trailer. gRPC aborts the process on an invalid one.
bool is_allowed_trailer(const Header& trailer) noexcept;

Response to_stored(const Ending& ending, const Message& reply);

/// Reads a response that `to_stored` made, or one that an operator wrote: an HTTP status with the reply as JSON or an
/// error text. Returns nothing if the body is not a valid `reply`.
std::optional<Ending> from_stored(const Response& response, Message& reply);

/// A status with `google.rpc.ErrorInfo`, and with `RetryInfo` if a retry helps.
Ending to_ending(const remote::Problem& problem, const Answer& answer);

/// Returns true if `to_stored` made the response.
bool has_stored_status(const Response& response) noexcept;

/// Says whether the error status of an `atomic` body is a refusal, or a fault after which the call may run again.
Certainty certainty_after_rollback(const grpc::Status& status) noexcept;

int http_status_of(const grpc::Status& status) noexcept;

}  // namespace nebis::rpc::detail
