// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/handler_pool.hpp"
#include "failure_log.hpp"
#include "nebis/http.hpp"
#include "net/request_sink.hpp"
#include "router.hpp"

#include <atomic>
#include <memory>
#include <string>

namespace nebis::http {

/// Routes each request, identifies its caller and runs it through the engine or the handler pool.
/// **Threads**: routes must be added before the first request.
class Dispatcher : public RequestSink, public std::enable_shared_from_this<Dispatcher> {
public:
    Dispatcher(Engine engine, ServerOptions options, std::shared_ptr<const Presentation> presentation);

    Router& router() noexcept { return router_; }
    const Engine& engine() const noexcept { return engine_; }
    const ServerOptions& options() const noexcept { return options_; }
    const Presentation& presentation() const noexcept { return *presentation_; }
    base::HandlerPool& pool() noexcept { return pool_; }
    /// While this is set, the health route returns 503 "stopping".
    void stopping(bool yes) noexcept { stopping_.store(yes, std::memory_order_relaxed); }
    bool stopping() const noexcept { return stopping_.load(std::memory_order_relaxed); }
    /// The page at `documentation_path`.
    Reply documentation() const;

    std::optional<Response> admit(Incoming& incoming) override;
    void serve(Incoming incoming, Answered answered) override;
    Response refuse(std::string_view word, std::string_view detail) override;
    void add_cors_headers(std::string_view origin, Response& response) override { cors_.add_headers(origin, response); }
    void log(std::string_view line) override;

private:
    std::optional<Response> identify_caller(const RouteEntry& route, Request& request) const;
    Response refused(std::string_view word, std::string_view detail, const Request& request) const;
    void serve_unprotected(Incoming incoming, Answered answered);
    Response passed(const RouteEntry& route, const Request& request) const;

    Engine engine_;
    ServerOptions options_;
    std::shared_ptr<const Presentation> presentation_;
    Cors cors_;
    FailureLog handler_failures_{engine_, telemetry::Level::error,
                                 "the handler of an unprotected route threw an exception"};
    FailureLog principal_failures_{engine_, telemetry::Level::error, "the principal callback failed"};
    FailureLog connection_failures_{engine_, telemetry::Level::warn, "an HTTP connection failed"};
    Router router_;
    base::HandlerPool pool_;
    std::atomic<bool> stopping_ = false;
};

/// Returns `options.presentation` if it is set, and otherwise builds one from the configuration.
Presentation presentation_from(const Engine& engine, const ServerOptions& options);

/// Makes a 500 an unknown outcome if the operation asks a resolver, because it may come before or after the effect.
Presentation for_operation(Presentation presentation, const Operation& operation);

}  // namespace nebis::http
