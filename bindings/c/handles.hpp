// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/handler_pool.hpp"
#include "host/hosts.hpp"
#include "identify/request_forms.hpp"
#include "logins.hpp"
#include "nebis/abandoned.hpp"
#include "nebis/configuration.hpp"
#include "nebis/engine.hpp"
#include "nebis/http.hpp"
#include "own_transaction.hpp"
#include "resolver.hpp"
#include "sql/borrowed/claim_statements.hpp"

#include <condition_variable>
#include <deque>
#include <map>
#include <mutex>
#include <stop_token>

namespace nebis::c {

/// The header in which `nebis_request.key` travels. No HTTP header has such a name.
inline constexpr std::string_view own_key_header = ":key";

/// Log lines that wait for `nebis_next_log`.
struct LogQueue {
    std::mutex mutex;
    std::condition_variable added;
    std::deque<std::string> lines;
};

class ConsumerFailures;
struct OperatorTools;

/// The consumers of an engine.
struct ConsumerList {
    /// Stops them, and lets go of them.
    void close();
    std::vector<std::string> paused_operations();

    std::mutex mutex;  ///< guards the members below
    std::vector<std::shared_ptr<nebis_consumer>> all;
    std::map<std::string, std::shared_ptr<ConsumerFailures>> failures;  ///< by operation
};

/// What an engine's handle shares with its calls.
struct OpenEngine {
    /// Each global transaction of the program occupies one thread; further ones wait in `nebis_begin`.
    static constexpr std::size_t most_transactions = 4096;
    /// For the resolvers and coordinators of non-blocking calls, which block; further ones wait in the queue.
    static constexpr std::size_t max_extension_threads = 32;

    OpenEngine(Configuration settings, Engine opened) : configuration(std::move(settings)), engine(std::move(opened)) {}

    base::HandlerPool pool{most_transactions};  ///< outlives `engine`, which posts to it
    base::HandlerPool extension_pool{max_extension_threads};
    std::stop_source closing;  ///< cancels the non-blocking calls
    Configuration configuration;
    Engine engine;
    std::shared_ptr<const http::Presentation> presentation;
    ConsumerList consumers;
    Hosts hosts;
    std::shared_ptr<Logins> logins;
};

}  // namespace nebis::c

struct nebis_operation {
    std::shared_ptr<nebis::c::OpenEngine> open;
    std::vector<std::string> settings;  ///< as the program gave them, sorted
    nebis::Policy policy;
    nebis::Operation operation;
    std::shared_ptr<const nebis::http::Presentation> presentation;
    std::shared_ptr<nebis::TransactionRunner> runner;              ///< set in `atomic` mode
    std::shared_ptr<const nebis::driver::ClaimStatements> claims;  ///< set for `claim: inside`
    bool own_coordinator = false;
    std::shared_ptr<nebis::c::CallbackResolver> resolver;  ///< null unless the program gave one
    std::optional<nebis::AbandonedWatch> abandoned;
};

struct nebis_engine {
    std::shared_ptr<nebis::c::OpenEngine> open;
    std::shared_ptr<nebis::c::LogQueue> log;
    std::shared_ptr<nebis::c::OwnCoordinator> coordinator = std::make_shared<nebis::c::OwnCoordinator>();
    std::mutex mutex;  ///< guards the members below
    std::map<std::string, nebis_operation, std::less<>> operations;
    std::shared_ptr<nebis::c::OperatorTools> operator_tools;  ///< made on first use
};
