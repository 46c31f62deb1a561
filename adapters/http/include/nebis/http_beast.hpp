// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/asio.hpp"
#include "nebis/http_route.hpp"

#include <boost/beast/core/flat_buffer.hpp>
#include <boost/beast/http/message.hpp>
#include <boost/beast/http/string_body.hpp>

#include <cstddef>
#include <memory>
#include <optional>
#include <stop_token>
#include <string>
#include <utility>

/// Adds Nebis to an existing Boost.Beast server: conversions of requests and responses, and protected routes as Asio
/// operations. `examples/04_asio_coroutine` is a complete server.
namespace nebis::http::beast {

/// The buffer to read a connection's requests with. Beast limits the head and the body, but it keeps a chunk line or a
/// trailer in this buffer until it ends: with a default `flat_buffer`, a client can fill the memory. With this one the
/// read fails with `error::buffer_overflow`.
inline boost::beast::flat_buffer read_buffer(std::size_t limit = 64 * 1024) { return boost::beast::flat_buffer(limit); }

/// Converts a Beast request, moving its body. **Errors**: as for `request_from`.
template <class Fields>
Result<Request> to_request(boost::beast::http::request<boost::beast::http::string_body, Fields>&& message) {
    std::vector<Header> headers;
    for (const auto& field : message.base())
        headers.push_back({std::string(field.name_string()), std::string(field.value())});
    const auto method = std::string(message.method_string());
    const auto target = std::string(message.target());
    return request_from(method, target, message.version(), std::move(headers), std::move(message.body()));
}

/// Converts a response to a Beast message, with framing and `Connection` set. With `to_head`, the body is left out.
inline boost::beast::http::response<boost::beast::http::string_body> to_message(Response response, unsigned version,
                                                                                bool keep_alive, bool to_head = false) {
    boost::beast::http::response<boost::beast::http::string_body> message;
    message.version(version);
    message.result(static_cast<unsigned>(response.status));
    for (const auto& header : response.headers) message.insert(header.name, header.value);
    message.keep_alive(keep_alive);
    const bool bodyless = response.status == 204 || response.status == 304;
    if (!bodyless) message.content_length(response.body.size());
    if (!bodyless && !to_head) message.body() = std::move(response.body);
    return message;
}

/// One protected route: its operation, handler and presentation. Create it once.
/// For CORS, also pass it OPTIONS requests, and use its `cors()` for your other responses. Unlike `Server`, it does not
/// check chunk framing.
class Protected {
public:
    /// `handler` is as for `Server::post`. The presentation comes from the engine's settings unless you pass one.
    /// **Errors**: throws the error of `Engine::operation`.
    template <class Fn>
    Protected(Engine engine, const Policy& policy, Fn handler)
        : Protected(engine, policy, std::move(handler), presentation_of(engine)) {}
    template <class Fn>
    Protected(Engine engine, const Policy& policy, Fn handler, Presentation presentation)
        : handler_(std::make_shared<const Handler>(detail::handler_of(std::move(handler)))),
          route_(Route::Parts{.engine = engine,
                              .operation = engine.operation(policy, *handler_).value(),
                              .presentation = std::move(presentation),
                              .checks_keyless_repeats = !policy.on_finished}) {}

    /// Runs the request through the engine. The route's handler runs on `handlers`, and the completion handler gets the
    /// Response on its own executor. Signal `gone` when the client disconnects, so that a waiting duplicate stops
    /// waiting. If `http.cors` is set, the response has CORS headers, and a preflight request is answered without the
    /// handler.
    template <class Token>
    auto async_answer(Request request, Executor& handlers, Token&& token, std::stop_token gone = {}) const {
        return boost::asio::async_initiate<Token, void(Response)>(
            [](auto completion, Protected route, Request asked, Executor* on, std::stop_token left) {
                auto resume = nebis::detail::resumer<decltype(completion), Response>(std::move(completion));
                route.route_.answer_async(
                    std::move(asked), route.handler_, *on,
                    [resume](Served served) mutable { resume(std::move(served.response)); }, std::move(left));
            },
            token, *this, std::move(request), &handlers, std::move(gone));
    }

    const Operation& operation() const noexcept { return route_.operation(); }
    const Presentation& presentation() const noexcept { return route_.presentation(); }
    const Cors& cors() const noexcept { return route_.cors(); }

private:
    std::shared_ptr<const Handler> handler_;
    Route route_;
};

}  // namespace nebis::http::beast
