// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "frame.hpp"
#include "support/eventually.hpp"
#include "support/http_client.hpp"

#include <future>

namespace nebis::bench {

inline constexpr std::size_t http_connections = 64;
inline constexpr double http_aim = 0.8;
inline const Policy http_policy{.operation = "order", .key = header("Idempotency-Key")};

/// Posts new keys to /orders on kept connections, and returns the number per second.
inline double post_rate(std::uint16_t port, std::size_t count) {
    std::vector<test::HttpClient> clients;
    clients.reserve(http_connections);
    // One at a time, because cpp-httplib's backlog has only five places.
    while (clients.size() < http_connections) {
        test::HttpClient& client = clients.emplace_back("127.0.0.1", port);
        if (!test::eventually([&] { return client.get("/").has_value(); })) throw std::runtime_error(client.error());
    }
    std::atomic<std::size_t> sent = 0;
    const auto post = [&](test::HttpClient& client) {
        while (sent++ < count) {
            const std::string key = new_key();
            const auto reply =
                client.post("/orders", body_for(key), {{"Idempotency-Key", key}, {"Content-Type", "application/json"}});
            if (!reply || reply->status != 200)
                throw std::runtime_error("a request failed: " + (reply ? reply->body : client.error()));
        }
    };
    std::vector<std::future<void>> callers;
    callers.reserve(clients.size());
    const auto start = std::chrono::steady_clock::now();
    for (auto& client : clients) callers.push_back(std::async(std::launch::async, post, std::ref(client)));
    for (auto& caller : callers) caller.get();
    return per_second(count, start);
}

}  // namespace nebis::bench
