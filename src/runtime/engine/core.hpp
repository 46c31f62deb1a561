// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "identify/upgrade.hpp"
#include "nebis/engine.hpp"
#include "nebis/health.hpp"
#include "nebis/token.hpp"
#include "runtime/context/engine_context.hpp"
#include "runtime/context/handler_checks.hpp"
#include "runtime/context/operation_state.hpp"
#include "runtime/maintenance/scheduler.hpp"

#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <utility>
#include <vector>

namespace nebis::runtime {

/// What an Engine's handles point at. Its destructor drains and stops everything; calls that are still on their way
/// keep `services`.
class Core {
public:
    static Result<std::shared_ptr<Core>> make(Engine::Parts parts);
    static Result<std::shared_ptr<Core>> make(Engine::Parts parts, config::Settings settings);
    ~Core();
    Core(const Core&) = delete;
    Core& operator=(const Core&) = delete;

    const std::shared_ptr<EngineContext>& services() const noexcept { return works_->services; }
    /// `callee`: what is known of the handler; null: nothing yet.
    Result<std::shared_ptr<OperationState>> operation(Policy policy, const HandlerInfo* callee = nullptr);
    std::shared_ptr<OperationState> find_operation(std::string_view name) const { return works_->find(name); }
    const std::shared_ptr<const TokenService>& tokens() const noexcept { return tokens_; }
    Scheduler& caretaker() noexcept { return *works_->caretaker; }
    std::vector<std::string> warnings() const;
    /// Prometheus text.
    std::string metrics() const;
    Health health() const;
    bool inherited() const noexcept { return services()->inherited(); }
    bool background() const noexcept { return parts_.options.background; }

    /// Stops admitting and waits for what is running.
    bool drain(std::chrono::milliseconds timeout);

private:
    /// Everything with a thread. Taken along by whoever stops it.
    struct Works {
        std::shared_ptr<EngineContext> services;
        /// By name; "" is the one under `lock`. Null: none.
        std::map<std::string, std::shared_ptr<GateClient>, std::less<>> gates;
        std::map<std::pair<std::string, std::string>, Shard> places;  ///< by data source and table
        std::map<std::pair<const StoreClient*, const GateClient*>, std::shared_ptr<RemoteWaiters>> changes;
        std::unique_ptr<Scheduler> caretaker;
        mutable std::mutex mutex;
        std::map<std::string, std::shared_ptr<OperationState>, std::less<>> operations;
        /// Warnings about operations. Each has the name of the `operations` section that it doubts, if any.
        std::vector<std::pair<std::string, std::string>> advice;
        std::shared_ptr<Works> for_ever;  ///< itself, when nobody could be found to stop it

        std::shared_ptr<OperationState> find(std::string_view name) const;
        std::chrono::milliseconds longest_lease(const StoreClient& store) const;
        void stop();
    };

    Core() = default;
    /// The lock service of that name, opened when it is first asked for.
    Result<std::shared_ptr<GateClient>> gate(const std::string& name);
    Result<std::shared_ptr<Gate>> make_gate(const std::string& name, const config::DataSource& with) const;
    Result<Shard> place(const std::string& data_source, const std::string& table);
    Result<std::vector<Shard>> places(const config::OperationSettings& settings,
                                      const std::shared_ptr<GateClient>& gate);
    /// Of each table of the first half, whether it has been split.
    Result<std::vector<bool>> guard_shards(const config::OperationSettings& settings,
                                           const std::vector<Shard>& places) const;
    Result<std::string> agree(StoreClient& store, std::string name, std::string digest, bool accept) const;
    Result<std::shared_ptr<OperationState>> build(const Policy& policy, const HandlerInfo* callee);
    void advise(const OperationState& operation);
    Result<identify::Identifier> identifier(const config::OperationSettings& settings) const;
    Result<identify::RuleAgreement> guard_key_rule(const config::OperationSettings& settings,
                                                   const identify::IdentifyRules& configured, StoreClient& store) const;
    /// The configured identifier, adjusted to what the store knows of the operation.
    Result<identify::Identifier> agreed_identifier(const config::OperationSettings& settings,
                                                   identify::Identifier configured, StoreClient& store,
                                                   std::vector<std::string>& warnings) const;

    Engine::Parts parts_;
    std::shared_ptr<const TokenService> tokens_;
    std::shared_ptr<Works> works_;
    std::mutex building_;
    mutable std::mutex scraping_;
};

}  // namespace nebis::runtime
