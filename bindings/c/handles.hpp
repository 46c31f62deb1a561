// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/handler_pool.hpp"
#include "nebis/configuration.hpp"
#include "nebis/engine.hpp"
#include "nebis/http.hpp"
#include "own_transaction.hpp"

#include <condition_variable>
#include <deque>
#include <map>
#include <mutex>

namespace nebis::c {

/// The header in which `nebis_request.key` travels. No HTTP header has such a name.
inline constexpr std::string_view own_key_header = ":key";

/// Log lines that wait for `nebis_next_log`.
struct LogQueue {
    std::mutex mutex;
    std::condition_variable added;
    std::deque<std::string> lines;
};

/// What an engine's handle shares with its calls.
struct OpenEngine {
    /// Each open transaction of the program occupies one thread; further ones wait in `nebis_begin`.
    static constexpr std::size_t most_transactions = 4096;

    OpenEngine(Configuration settings, Engine opened) : configuration(std::move(settings)), engine(std::move(opened)) {}

    base::HandlerPool pool{most_transactions};  ///< outlives `engine`, which posts to it
    Configuration configuration;
    Engine engine;
    std::shared_ptr<const http::Presentation> presentation;
};

}  // namespace nebis::c

struct nebis_operation {
    std::shared_ptr<nebis::c::OpenEngine> open;
    std::vector<std::string> settings;  ///< as the program gave them, sorted
    nebis::Policy policy;
    nebis::Operation operation;
    std::shared_ptr<nebis::TransactionRunner> runner;  ///< set in `atomic` mode
    bool own_coordinator = false;
};

struct nebis_engine {
    std::shared_ptr<nebis::c::OpenEngine> open;
    std::shared_ptr<nebis::c::LogQueue> log;
    std::shared_ptr<nebis::c::OwnCoordinator> coordinator = std::make_shared<nebis::c::OwnCoordinator>();
    std::mutex mutex;  ///< guards `operations`
    std::map<std::string, nebis_operation, std::less<>> operations;
};
