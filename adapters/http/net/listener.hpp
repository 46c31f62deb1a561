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

/// Sockets, I/O threads and the syntax of HTTP/1.1. Boost is behind this header, not in it.
class Listener {
public:
    Listener(std::shared_ptr<RequestSink> site, WireOptions options);
    ~Listener();
    Listener(const Listener&) = delete;
    Listener& operator=(const Listener&) = delete;

    Result<void> start();
    std::uint16_t port() const noexcept;
    /// Returns when `stop` was called; or, once the process got SIGINT or SIGTERM, and `asked_to_stop` was told, after
    /// `notice` or a second one.
    void wait(const std::function<void()>& asked_to_stop, std::chrono::milliseconds notice);
    /// No new connections; idle ones are closed, busy ones after their answer; after `drain` all of them.
    void stop(std::chrono::milliseconds drain);

private:
    struct State;
    std::unique_ptr<State> state_;
};

}  // namespace nebis::http
