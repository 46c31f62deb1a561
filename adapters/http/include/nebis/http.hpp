// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/abandoned.hpp"
#include "nebis/answer.hpp"
#include "nebis/engine.hpp"
#include "nebis/error.hpp"
#include "nebis/extend.hpp"
#include "nebis/policy.hpp"
#include "nebis/request.hpp"

#include <chrono>
#include <concepts>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

/// An HTTP/1.1 server with idempotent routes, and its building blocks for programs that have their own server.
/// `nebis/http_route.hpp` joins them into a protected route for any server.
///
/// docs/reference/problems.md lists the error responses. They follow draft-ietf-httpapi-idempotency-key-header, RFC
/// 9457, RFC 9110 and RFC 9112.
namespace nebis::http {

using nebis::Request;

/// A handler's response. The first caller gets all of it; duplicates get the status, the body and the replayable
/// headers.
struct Reply {
    int status = 200;
    std::string body = {};
    std::vector<Header> headers = {};
};

/// The authenticated caller. It is part of the key's scope, so that one caller never gets another's response.
struct Principal {
    std::string name;
    std::string tenant = {};
};

/// Classifies a response that a handler *returns*. The statuses 401, 407, 425, 429, and 503 with `Retry-After`, are
/// `not_executed`, so the key may run again. 408, 502, 504, and 503 without that header, are `unknown`. All others are
/// `done` and are stored. The header `Idempotency-Outcome` overrides the status: `final`, `not-executed` or `unknown`.
Certainty certainty_of(const Reply& reply) noexcept;
/// The same, but any other 4xx status with `Retry-After` is `not_executed` too.
Certainty certainty_with_retry_after(const Reply& reply) noexcept;

/// How answers are turned into HTTP responses.
struct Presentation {
    /// The page that explains the problem types, sent as `Link: <…#type>; rel="describedby"`. Empty: no link.
    std::string documentation_url = {};
    /// The prefix of a problem's `type`. Clients depend on it, so do not change it later.
    std::string problem_type_base = "urn:nebis:problem:";
    /// The header that marks a replay; its value is "true".
    std::string replayed_header = "Idempotency-Replayed";
    /// Headers to store and replay although their names suggest a secret; see docs/cpp/servers.md. Set-Cookie,
    /// authentication challenges, framing and hop-by-hop headers are never stored.
    std::vector<std::string> replay_headers = {};
    int in_progress_status = 409;  ///< as in the IETF draft; some APIs use 425 or 202
    int mismatch_status = 422;     ///< as in the IETF draft; some APIs use 409 or 400
    std::function<Certainty(const Reply&)> certainty = certainty_with_retry_after;
    /// Returns a number between −1 and 1, which varies `Retry-After` by up to 20 %. Empty: random.
    std::function<double()> jitter = {};
    /// An `atomic` handler that responds with 400 or more is rolled back, unless it sets `Idempotency-Outcome: final`.
    /// A 4xx status is then stored as usual, and a 5xx status lets the key run again. A 500 does so in any case.
    bool rolls_back_errors = false;
};

/// Returns the presentation that the `http.*` settings describe.
Presentation presentation_of(const Engine& engine);

/// A cheap handle to one protected request between a server and the engine. It holds the headers that only the first
/// caller may see, and turns the engine's Answer into the response.
///
/// **Threads**: the wrapped handler and `respond` must run one after the other, as the engine calls them.
class Exchange {
public:
    explicit Exchange(std::shared_ptr<const Presentation> presentation);

    /// Returns the handler to pass to the engine.
    Handler wrap(std::shared_ptr<const Handler> handler) const;
    /// `stamp` may add headers to the stored response. The handler's own caller does not get them.
    void stamp_stored(std::function<void(Response&)> stamp) const;

    /// For an asynchronous handler: returns the part of its response that may be stored. Throws `NotExecuted` or
    /// `OutcomeUnknown` if the status says so; pass that exception to `Completion::fail`.
    Response keep(Response reply) const;

    /// Returns the HTTP response. The server must add Content-Length, Connection and Date.
    Response respond(Answer answer) const;
    /// True if `respond` has returned the reply that the handler made for this caller.
    bool sent_own_reply() const noexcept;

private:
    struct State;
    std::shared_ptr<State> state_;
};

/// Builds a Request from the output of any HTTP parser, and applies the rules of `Server`: one Host header, an
/// unambiguous path and unambiguous framing. `version` is 10 or 11. A valid X-Request-Id becomes `request_id`. Set
/// `principal` yourself. The stored response is bound to the request's sender, as docs/keys.md describes.
/// **Errors**: `rejected_input`, whose code is the problem type.
Result<Request> request_from(std::string_view method, std::string_view target, unsigned version,
                             std::vector<Header> headers, std::string body);

/// Gives a request the IP address of its client, which tells anonymous senders apart. `Server` does this itself.
void set_client_address(Request& request, std::string address);

/// Returns the problem response for an error, such as one from `request_from`.
Response problem_for(const Error& error, const Presentation& presentation, std::string_view request_id = {});

/// Cross-origin requests from browsers, as `http.cors.*` allows them. `Server` and `beast::Protected` use it by
/// themselves; it is for the other responses of a program's own server. **Threads**: safe.
class Cors {
public:
    Cors(const Engine& engine, const Presentation& presentation);

    bool enabled() const noexcept { return !origins_.empty(); }
    /// The `Origin` header; empty if there is none.
    static std::string_view origin_of(const Request& request) noexcept;
    /// The method that a preflight request asks about. Empty for any other request, and if CORS is off.
    std::string_view preflight_method(const Request& request) const noexcept;
    /// The complete response to a preflight request. `key_header` is allowed beside the configured headers.
    Response preflight(const Request& request, std::string_view key_header = {}) const;
    /// Replaces the `Access-Control-…` headers of any other response by those for this origin. Does nothing if CORS is
    /// off.
    void add_headers(std::string_view origin, Response& response) const;

private:
    bool allows(std::string_view origin) const;

    std::vector<std::string> origins_;
    bool any_origin_ = false;
    bool any_header_ = false;
    bool credentials_ = false;
    std::string allowed_headers_;
    std::string exposed_headers_;
    std::string max_age_;
};

/// The address and limits of a server. An unset field takes its value from the `http.*` settings.
struct ServerOptions {
    std::string listen = {};                  ///< "127.0.0.1:8080" or "[::1]:8080"; port 0 picks a free port
    std::optional<std::size_t> threads = {};  ///< I/O threads
    std::size_t handler_threads = 64;         ///< the most handlers at once; threads start on demand
    std::optional<std::size_t> max_connections = {};
    std::optional<std::size_t> max_header_bytes = {};            ///< request line and headers; above it: 431
    std::size_t max_headers = 100;                               ///< above it: 431
    std::size_t max_target_bytes = 8 * 1024;                     ///< above it: 414
    std::size_t max_body_bytes = 1024 * 1024;                    ///< for unprotected routes; above it: 413
    std::optional<std::chrono::milliseconds> read_timeout = {};  ///< for the headers, then again for the body; then 408
    std::optional<std::chrono::milliseconds> idle_timeout = {};  ///< between requests
    std::chrono::milliseconds write_timeout{30'000};
    /// The longest that `stop` waits for running requests. Negative: `limits.drain-timeout-millis`.
    std::chrono::milliseconds drain{-1};
    /// How long `run` keeps serving after SIGTERM while `health` returns 503, so that load balancers stop sending
    /// requests before the port closes. A second signal ends this period.
    std::chrono::milliseconds notice{0};
    /// The path of a page for clients that lists the operations, their keys and retention, and the problem types.
    /// Empty: no page.
    std::string documentation_path = "/idempotency";
    /// Authenticates the caller. It runs on an I/O thread before any record is read, and must not block.
    /// It runs for every route, including health and metrics.
    /// **Errors**: the code "forbidden" becomes 403, the kind `unavailable` becomes 503, and all others become 401.
    std::function<Result<std::optional<Principal>>(const Request&)> principal = {};
    std::optional<Presentation> presentation = {};  ///< if unset, made from the `http.*` settings
    /// Gets a line for each connection that fails without a response. Unset: they go to the engine's log.
    std::function<void(const std::string& line)> log = {};
    /// Adds two headers that no client can send to each request: `:peer` with the client's IP address, and `:path` with
    /// the request target as it was sent.
    bool pseudo_headers = false;
};

namespace detail {

template <class Returned>
Response to_response(Returned value) {
    if constexpr (std::same_as<Returned, Response>) {
        return value;
    } else if constexpr (std::is_convertible_v<Returned, Reply>) {
        Reply reply = std::move(value);
        return {reply.status, std::move(reply.headers), std::move(reply.body), false};
    } else if constexpr (std::is_convertible_v<Returned, Response>) {
        return std::move(value);
    } else {
        static_assert(sizeof(Returned) == 0, "nebis: an HTTP handler must return nebis::http::Reply{status, body}");
        return {};
    }
}

template <class Fn, class... Args>
Response call_handler(Fn& fn, Args&... args) {
    if constexpr (std::is_void_v<std::invoke_result_t<Fn&, Args&...>>) {
        static_assert(sizeof(Fn) == 0, "nebis: an HTTP handler must return nebis::http::Reply{status, body}");
        return {};
    } else {
        return to_response(fn(args...));
    }
}

template <class Fn>
Handler handler_of(Fn fn) {
    if constexpr (std::same_as<Fn, Handler>) {
        return fn;
    } else if constexpr (is_atomic<Fn>) {
        using Tx = typename Fn::transaction_type;
        auto body = std::make_shared<decltype(fn.body)>(std::move(fn.body));
        return Handler::atomic(std::move(fn.runner),
                               [body](const Request& request, void* opaque, Execution& execution) {
                                   Tx transaction = transaction_cast<Tx>(opaque);
                                   if constexpr (std::is_invocable_v<decltype(*body), const Request&, Tx, Execution&>) {
                                       return call_handler(*body, request, transaction, execution);
                                   } else {
                                       static_assert(std::is_invocable_v<decltype(*body), const Request&, Tx>,
                                                     "nebis: an atomic HTTP handler is called as (const Request&, Tx) "
                                                     "or (const Request&, Tx, Execution&)");
                                       return call_handler(*body, request, transaction);
                                   }
                               });
    } else {
        auto body = std::make_shared<Fn>(std::move(fn));
        return Handler([body](const Request& request, Execution& execution) {
            if constexpr (std::is_invocable_v<Fn&, const Request&, Execution&>) {
                return call_handler(*body, request, execution);
            } else {
                static_assert(std::is_invocable_v<Fn&, const Request&>,
                              "nebis: an HTTP handler is called as (const Request&) or (const Request&, Execution&)");
                return call_handler(*body, request);
            }
        });
    }
}

}  // namespace detail

/// An HTTP/1.1 server. Add its routes, then start it.
///
/// A route may have parameters, as in "/orders/{id}/lines"; read them with `request.parameter("id")`. Unless the policy
/// names an operation, it is named after the route: "POST /orders/{id}/lines". Equivalent spellings of a path (`//`,
/// `/./`, `%6F`, a trailing `/`) match the same route, and ambiguous ones (`;x=1`, `%2F`, `%00`, `..`) are refused.
/// HEAD uses the GET route, and OPTIONS lists the allowed methods.
///
/// Every response has an `X-Request-Id`, and never the key. It has `Idempotency-Status: not-recorded` if the response
/// is not recorded yet, and `unprotected` if the request ran without protection. Nebis removes that header and
/// `Idempotency-Replayed` from a handler's reply.
///
/// Responses are not streamed, so return a link to large content. A compressed response is replayed compressed,
/// whatever the duplicate accepts, so let the proxy compress. Handlers get the body as it was sent, so limit its size
/// yourself if you decompress it.
///
/// Beside the limits of `ServerOptions`:
/// - A trailer has the limits of a head, and a line of either may have 65,000 bytes. Above that: 431.
/// - A chunk line may have 4,096 bytes, and all chunk extensions `http.max-header-bytes` more than the data. Above
///   that: 400.
/// - Of pipelined requests, 16 KiB are read ahead.
/// - The rest of a refused body is discarded for up to `http.read-timeout-millis`, so that the client can read the
///   refusal.
/// - If memory runs out, only the connection that needed it closes.
/// - A request whose head cannot be parsed is refused without CORS headers.
///
/// The engine's log gets exceptions on unprotected routes, failures of `principal`, and connections that fail or exceed
/// `http.max-connections`. A line about a request has its route and `X-Request-Id`.
///
/// **Errors**: adding a route throws `IdempotentException` (`misconfigured`) if the engine refuses the policy or the
/// route exists.
/// **Threads**: add routes from one thread before `start`; `port` and `stop` are safe. Handlers run on the server's
/// threads and may block. A waiting duplicate holds no thread. A disconnect does not cancel a handler.
/// **Lifetime**: the destructor stops the server. Handlers that are still running after `drain` continue, so what they
/// use must outlive them.
class Server {
public:
    explicit Server(Engine engine, ServerOptions options = {});
    ~Server();
    Server(const Server&) = delete;
    Server& operator=(const Server&) = delete;

    /// A protected route: the policy, and a callable `Reply(const Request&)`, `Reply(const Request&, Execution&)`,
    /// `atomic(db, body)` or `Handler::later(…)`.
    template <class Fn>
    void post(std::string_view route, const Policy& policy, Fn fn) {
        protect("POST", route, policy, detail::handler_of(std::move(fn)));
    }
    template <class Fn>
    void put(std::string_view route, const Policy& policy, Fn fn) {
        protect("PUT", route, policy, detail::handler_of(std::move(fn)));
    }
    template <class Fn>
    void patch(std::string_view route, const Policy& policy, Fn fn) {
        protect("PATCH", route, policy, detail::handler_of(std::move(fn)));
    }
    template <class Fn>
    void del(std::string_view route, const Policy& policy, Fn fn) {
        protect("DELETE", route, policy, detail::handler_of(std::move(fn)));
    }
    template <class Fn>
    void get(std::string_view route, const Policy& policy, Fn fn) {
        protect("GET", route, policy, detail::handler_of(std::move(fn)));
    }

    /// An unprotected route: `Reply(const Request&)`.
    template <class Fn>
    requires std::is_invocable_r_v<Reply, Fn&, const Request&>
    void get(std::string_view route, Fn fn) { pass("GET", route, std::move(fn)); }
    template <class Fn>
    requires std::is_invocable_r_v<Reply, Fn&, const Request&>
    void post(std::string_view route, Fn fn) { pass("POST", route, std::move(fn)); }
    template <class Fn>
    requires std::is_invocable_r_v<Reply, Fn&, const Request&>
    void put(std::string_view route, Fn fn) { pass("PUT", route, std::move(fn)); }
    template <class Fn>
    requires std::is_invocable_r_v<Reply, Fn&, const Request&>
    void patch(std::string_view route, Fn fn) { pass("PATCH", route, std::move(fn)); }
    template <class Fn>
    requires std::is_invocable_r_v<Reply, Fn&, const Request&>
    void del(std::string_view route, Fn fn) { pass("DELETE", route, std::move(fn)); }

    /// Adds a protected (`protect`) or unprotected (`pass`) route for any method.
    Operation protect(std::string_view method, std::string_view route, Policy policy, Handler handler);
    void pass(std::string_view method, std::string_view route, std::function<Reply(const Request&)> handler);

    /// `nebis::on_abandoned` for the route of this operation. Add the route first.
    AbandonedWatch on_abandoned(std::string_view operation, AbandonedCallback callback);

    /// Adds a GET route that returns the engine's metrics in Prometheus format.
    void metrics(std::string_view route = "/metrics");
    /// Adds a readiness probe. It returns 200 while this instance can serve protected requests, and 503 while it is
    /// stopping or has no usable store (see `nebis/health.hpp`). The body gives the state, then one line for each
    /// unavailable store or lock service.
    void health(std::string_view route = "/healthz");
    /// Adds a liveness probe, which always returns 200.
    void alive(std::string_view route = "/livez");

    /// Starts serving in the background. **Errors**: `misconfigured` for an invalid address, `unavailable` if the
    /// server cannot listen on it.
    Result<void> start();
    /// The listening port; 0 before `start`.
    std::uint16_t port() const noexcept;
    /// Calls `start`, then blocks until `stop`, SIGINT or SIGTERM. **Errors**: throws the error of `start`.
    void run();
    /// Stops accepting connections, and waits up to `drain` for running requests.
    void stop();

private:
    class Impl;
    std::unique_ptr<Impl> impl_;
};

}  // namespace nebis::http
