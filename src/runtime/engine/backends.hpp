// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/engine.hpp"
#include "runtime/backend/gate_client.hpp"
#include "runtime/context/engine_context.hpp"
#include "runtime/context/shard_map.hpp"

#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <thread>
#include <utility>
#include <vector>

namespace nebis::runtime {

/// The clients of an engine's record tables and lock services, each opened on first use. **Threads**: one thread at a
/// time may open clients. Other threads read `tables` and `gates` while they hold the mutex.
class Backends {
public:
    using Tables = std::map<std::pair<std::string, std::string>, Shard>;  ///< by data source and table
    /// By name; "" is the section `lock`. The client is null if there is no lock service.
    using Gates = std::map<std::string, std::shared_ptr<GateClient>, std::less<>>;
    using OnOpen = std::function<void(const Shard&, const std::string& table_name)>;

    /// `parts` is used only to open clients. `on_open` receives each new table before other threads can see it.
    Backends(EngineContext& context, const Engine::Parts& parts, std::mutex& mutex, OnOpen on_open)
        : context_(context), parts_(parts), mutex_(mutex), on_open_(std::move(on_open)) {}

    Result<std::shared_ptr<GateClient>> gate(const std::string& name);
    Result<Shard> table(const std::string& data_source, const std::string& table_name);
    /// The same table for operators. In an engine that serves requests, it has a few connections of its own.
    Result<Shard> table_for_operators(const std::string& data_source, const std::string& table_name);
    /// All record tables of an operation that uses `gate`.
    Result<std::vector<Shard>> shards(const config::OperationSettings& operation, const GateClient* gate);

    /// A client that only inspects a table: it creates nothing and starts no maintenance. `unprefixed` leaves out
    /// `key-prefix`. Null if there is no such table to inspect, or the driver does not use the prefix.
    std::shared_ptr<AdminClient> inspect(const config::TableName& name, bool unprefixed = false) const;

    const Tables& tables() const noexcept { return tables_; }
    const Gates& gates() const noexcept { return gates_; }

    void stop();

private:
    Result<std::shared_ptr<Gate>> make_gate(const std::string& name, const config::DataSource& service) const;

    EngineContext& context_;
    const Engine::Parts& parts_;
    std::mutex& mutex_;
    const OnOpen on_open_;
    Gates gates_;
    Tables tables_;
    std::map<const StoreClient*, std::shared_ptr<StoreClient>> operators_clients_;  ///< by the client of the requests
    const std::shared_ptr<AdminClient::Turns> operators_turns_ = std::make_shared<AdminClient::Turns>(2);
    std::map<std::pair<const StoreClient*, const GateClient*>, std::shared_ptr<RemoteWaiters>> waiters_;
};

/// Repeats a start-up step while the store is unavailable or overloaded: it may still be starting, or be busy with
/// other instances that start. Any other result is returned at once.
template <class Step>
auto retry_at_startup(telemetry::Log& log, const std::string& data_source, Deadline deadline, Step step) {
    constexpr auto interval = std::chrono::milliseconds(50);
    // A try with less time may fail only for lack of it, and would hide the server's reason.
    constexpr auto enough_time = std::chrono::seconds(1);
    std::optional<Error> earlier;
    for (bool logged = false;; logged = true) {
        const bool hurried = std::chrono::steady_clock::now() + enough_time > deadline;
        auto result = step();
        if (result) return result;
        const bool transient =
            result.error().kind() == ErrorKind::unavailable || result.error().kind() == ErrorKind::overloaded;
        if (!transient) return result;
        if (!hurried || !earlier) earlier = result.error();
        if (std::chrono::steady_clock::now() + interval >= deadline) return decltype(result)(*std::move(earlier));
        if (!logged)
            log.write({.level = telemetry::Level::warn,
                       .message = "the start waits for a store",
                       .store = data_source,
                       .detail = result.error().text()});
        std::this_thread::sleep_for(interval);
    }
}

inline Deadline start_deadline(const EngineContext& context) {
    return std::chrono::steady_clock::now() + context.settings.limits.start_timeout;
}

}  // namespace nebis::runtime
