// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "message.hpp"
#include "net/request_sink.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>

namespace nebis::http {

struct WireOptions {
    std::string listen = "127.0.0.1:8080";
    std::size_t threads = 2;
    std::size_t max_connections = 1024;
    HeadLimits head = {};
    std::chrono::milliseconds read_timeout{30'000};
    std::chrono::milliseconds idle_timeout{60'000};
    std::chrono::milliseconds write_timeout{30'000};
    bool pseudo_headers = false;  ///< see ServerOptions
};

/// Handles sockets, I/O threads and HTTP/1.1 syntax. This header does not expose Boost.
class Listener {
public:
    Listener(std::shared_ptr<RequestSink> site, WireOptions options);
    ~Listener();
    Listener(const Listener&) = delete;
    Listener& operator=(const Listener&) = delete;

    Result<void> start();
    std::uint16_t port() const noexcept;
    /// Blocks until `stop` is called or SIGINT or SIGTERM arrives. On a signal, calls `asked_to_stop` and then returns
    /// after `notice` or on a second signal.
    void wait(const std::function<void()>& asked_to_stop, std::chrono::milliseconds notice);
    /// Stops accepting. Closes idle connections at once, busy ones after their response, and the rest after `drain`.
    void stop(std::chrono::milliseconds drain);

private:
    struct State;
    std::unique_ptr<State> state_;
};

}  // namespace nebis::http
