// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "order.hpp"

#include <nebis/engine.hpp>
#include <nebis/redis_options.hpp>

#include <functional>
#include <memory>
#include <string>
#include <vector>

namespace shop {

class OrderBook;

/// What the command line says; everything about idempotency itself stands in the YAML file.
struct Settings {
    std::string listen = "127.0.0.1:8080";
    std::string store = "sqlite";           ///< where orders and records lie together: sqlite, postgres, mysql
    std::string db = "orders.db";           ///< a file of SQLite, or host:port of a server
    std::vector<std::string> redis;         ///< what stands in front of it; empty: nothing but this process
    std::string redis_topology = "single";  ///< single, sentinel, cluster
    std::string redis_master = "mymaster";  ///< what the Sentinels call their master
    nebis::redis::Credentials redis_login, sentinel_login;
    std::string bank = "127.0.0.1:8081";
    std::string config;             ///< YAML file; empty: the defaults
    std::vector<std::string> sets;  ///< `a.b=c`, stronger than file and environment
    std::string claim = "before";   ///< or "inside": record and order in one commit

    // For programs that put something else behind it or in front of it:
    std::function<std::unique_ptr<OrderBook>()> order_book = {};  ///< instead of what `store` says
    std::function<std::shared_ptr<nebis::Gate>()> gate = {};      ///< instead of what `redis` says

    // For programs that watch this one closely:
    Packing packing = [](auto&) {};
    std::function<void()> paying = [] {};  ///< called between the last look at a payment's lease and the payment
    /// Called before it serves; may add routes.
    std::function<void(nebis::http::Server&, const nebis::Engine&)> opening = [](auto&, auto&) {};
    /// It has said where it listens.
    std::function<void(const nebis::Engine&)> listening = [](const nebis::Engine&) {};
};

/// Settings from the command line; prints and ends the process for `--help` and for mistakes.
Settings parse(int argc, char** argv);

/// Serves until SIGINT or SIGTERM. Prints "listening on http://…" once it does. **Errors**: throws what is wrong.
void serve(const Settings& settings);

}  // namespace shop
