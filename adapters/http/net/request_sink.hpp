// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/answer.hpp"
#include "nebis/request.hpp"

#include <cstddef>
#include <functional>
#include <optional>
#include <stop_token>
#include <string_view>

namespace nebis::http {

struct RouteEntry;

/// A request as it passes from the connection to its handler.
struct Incoming {
    Request request;                    ///< Has no body in `admit`, and is complete in `serve`.
    const RouteEntry* route = nullptr;  ///< Set by `admit`.
    std::size_t body_limit = 0;         ///< Set by `admit`.
    bool preflight = false;             ///< `admit` answered a CORS preflight request.
    std::stop_token gone;               ///< Triggered if the client disconnects while the request is served.
};

/// The interface between the network layer, which handles HTTP syntax, and the application layer. Neither includes the
/// other's libraries.
class RequestSink {
public:
    using Answered = std::function<void(Response)>;

    virtual ~RequestSink() = default;
    /// Called when a valid head has arrived. If it returns a response, that is sent and the body is not parsed.
    virtual std::optional<Response> admit(Incoming& incoming) = 0;
    /// Calls `answered` exactly once, from any thread, perhaps before it returns. Never blocks.
    virtual void serve(Incoming incoming, Answered answered) = 0;
    /// Builds the response for a request that the network layer refuses. `word` names the problem type.
    virtual Response refuse(std::string_view word, std::string_view detail) = 0;
    /// Adds the CORS headers for a request with this `Origin` (empty: none) to any response but that of a preflight.
    virtual void add_cors_headers(std::string_view /*origin*/, Response& /*response*/) {}
    virtual void log(std::string_view line) = 0;
};

}  // namespace nebis::http
