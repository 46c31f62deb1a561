// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/detail/defaults.hpp"
#include "nebis/engine.hpp"

#include <coap3/coap.h>

#include <chrono>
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

/// A CoAP server on libcoap with idempotent resources; see docs/cpp/servers.md.
namespace nebis::coap {

struct Option {
    std::uint16_t number = 0;
    std::string value = {};  ///< bytes
};

/// A handler's response. All of it is stored and replayed.
struct Reply {
    int code = 204;  ///< class × 100 + detail: 204 is 2.04 Changed
    std::string payload = {};
    std::optional<std::uint16_t> content_format = {};  ///< such as COAP_MEDIATYPE_APPLICATION_JSON
    std::vector<Option> options = {};                  ///< such as Location-Path; at most 512 bytes together
};

/// The authenticated device. It is part of the key's scope, so that devices may count their keys independently.
struct Caller {
    std::string name = {};
    std::string tenant = {};
};

/// Classifies a reply. 4.01, 4.08, 4.29, and 5.03 with Max-Age, are `not_executed`. 5.02, 5.04, and 5.03 without
/// Max-Age, are `unknown`. All others are `done` and are stored, but an `atomic` handler's 5.00 is rolled back.
Certainty certainty_of(const Reply& reply) noexcept;

/// The key is the value of the option `ServerOptions::key_option`.
inline KeyRule key_option() { return header(nebis::detail::default_key_header); }

struct ServerOptions {
    /// The UDP address: "127.0.0.1:5683" or "[::1]:5683"; port 0 picks a free port. Empty: only the endpoints that the
    /// program adds to `Server::context()`.
    std::string listen = "127.0.0.1:5683";
    /// The request option that holds the key. It is critical, so a server that does not know it refuses the request.
    std::uint16_t key_option = 65001;
    /// The empty response option that marks a replay. It is elective, so a device may ignore it.
    std::uint16_t replayed_option = 65004;
    /// A response that takes longer follows separately, after an empty acknowledgement.
    std::chrono::milliseconds separate_after{250};
    std::size_t handler_threads = 64;  ///< the most handlers at once; threads start on demand
    std::size_t max_pending = 1024;    ///< requests without a response yet; above it: 5.03
    /// The memory for block-wise request bodies. Above it, the transfer that has been idle longest is dropped.
    std::size_t max_upload_bytes = std::size_t{16} << 20;
    /// Names the caller, or returns nothing to refuse the request with 4.01. It runs on the I/O thread and must not
    /// block. Unset: the caller is the identity of the DTLS pre-shared key, if there is one.
    std::function<std::optional<Caller>(coap_session_t*, const coap_pdu_t*)> authenticate = {};
};

namespace detail {

/// Throws `NotExecuted` or `OutcomeUnknown` if the reply's code says so.
Response to_stored(const Reply& reply, bool in_transaction = false);

/// Calls `fn` with the `Execution` as its last argument, if it takes one. `args` is the transaction, if any.
template <class Fn, class... Args>
Response invoke_handler(Fn& fn, Execution& execution, const Request& request, Args&&... args) {
    if constexpr (std::is_invocable_r_v<Reply, Fn&, const Request&, Args..., Execution&>) {
        return to_stored(fn(request, args..., execution), sizeof...(Args) > 0);
    } else {
        static_assert(std::is_invocable_r_v<Reply, Fn&, const Request&, Args...>,
                      "nebis: a CoAP handler is coap::Reply(const Request&[, transaction][, Execution&])");
        return to_stored(fn(request, args...), sizeof...(Args) > 0);
    }
}

template <class Fn>
Handler handler_of(Fn fn) {
    auto own = std::make_shared<Fn>(std::move(fn));
    if constexpr (is_atomic<Fn>) {
        return Handler::atomic(own->runner, [own](const Request& request, void* transaction, Execution& execution) {
            return invoke_handler(own->body, execution, request,
                                  transaction_cast<typename Fn::transaction_type>(transaction));
        });
    } else {
        return {
            [own](const Request& request, Execution& execution) { return invoke_handler(*own, execution, request); }};
    }
}

}  // namespace detail

/// Serves resources whose handlers run once for each key. Add the resources, then call `run`.
///
/// **Errors**: the constructor and `resource` throw `IdempotentException`.
/// **Threads**: one thread at a time, as libcoap requires, except for `stop`. Handlers run on other threads and may
/// block.
/// **Lifetime**: the destructor waits for running handlers.
class Server {
public:
    explicit Server(Engine engine, ServerOptions options = {});
    ~Server();
    Server(const Server&) = delete;
    Server& operator=(const Server&) = delete;

    /// Protects one method of a path. `handler` is `Reply(const Request&)`, `Reply(const Request&, Execution&)` or
    /// `atomic(db, body)`. Unless the policy names an operation, it is named like "coap POST /valve".
    template <class Fn>
    Operation resource(coap_request_t method, std::string_view path, const Policy& policy, Fn handler) {
        return protect(method, path, policy, detail::handler_of(std::move(handler)));
    }
    template <class Fn>
    Operation post(std::string_view path, const Policy& policy, Fn handler) {
        return resource(COAP_REQUEST_POST, path, policy, std::move(handler));
    }

    /// For DTLS and TCP endpoints and for unprotected resources. Leave its block mode as it is.
    coap_context_t* context() const noexcept;
    /// The port of `ServerOptions::listen`; 0 if that is empty.
    std::uint16_t port() const noexcept;

    /// Serves until `stop`. Then answers new requests with 5.03, and waits up to `limits.drain-timeout-millis` for the
    /// pending ones.
    void run();
    /// Safe in any thread and in a signal handler.
    void stop() noexcept;

private:
    Operation protect(coap_request_t method, std::string_view path, Policy policy, Handler handler);

    class Impl;
    std::unique_ptr<Impl> impl_;
};

}  // namespace nebis::coap
