// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "bank.hpp"
#include "coordinator.hpp"
#include "evidence.hpp"
#include "gate_server.hpp"
#include "knobs.hpp"
#include "nebis/engine.hpp"
#include "record_server.hpp"
#include "wire.hpp"

#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace nebis::sim {

struct World;
namespace programs {
class Shop;
}

/// One way to use the product: a policy, what the handler does, and what is promised for it. A file each.
struct Workload {
    std::string_view name;
    void (*policy)(World&, Policy&);
    Handler (*handler)(World&);
    void (*promise)(proof::KeyHistory&);  ///< what the checker is to hold it to
    /// What an operator finds out about a record that says UNKNOWN; without it the bank is asked.
    std::optional<Resolution> (*truth)(World&, const Record&) = nullptr;
    int trips = 3;  ///< to servers, for an attempt that meets no trouble
    /// For a policy with steps: completes the policy of one, and makes the handler in place of `handler`.
    void (*step_policy)(World&, Policy&) = nullptr;
    Handler (*handler_with_steps)(World&, const Engine&) = nullptr;
    /// Registers a callback for abandoned requests. The instance keeps the result while it serves.
    std::shared_ptr<void> (*watch)(World&, const Engine&, const Operation&) = nullptr;
    /// What an operator does for an unfinished request. If it is set, every request must end.
    void (*attend)(World&, const Engine&, const Operation&, const Record&) = nullptr;
};
std::span<const Workload> workloads();

/// One of the operations that the service offers.
struct Service {
    std::string operation;
    const Workload* workload = nullptr;
};
/// Those of a plan: one workload, or up to three side by side.
std::vector<Service> services_of(const Plan& plan);

/// Everything outside the instances.
struct World {
    explicit World(const Plan& with)
        : plan(with),
          services(services_of(with)),
          records(evidence, with.journal_in_claim != 0),
          locks(plan),
          to_store(plan, "store", evidence),
          to_gate(plan, "gate", evidence),
          to_bank(plan, "bank", evidence),
          bank(plan, to_bank, evidence),
          coordinator(plan, to_bank, evidence),
          dice(plan.seed, "world") {}
    World(const World&) = delete;
    World& operator=(const World&) = delete;

    const Plan plan;
    const std::vector<Service> services;
    Evidence evidence;
    RecordServer records;
    GateServer locks;
    Wire to_store, to_gate, to_bank;
    Bank bank;
    Coordinator coordinator;
    Dice dice;
    std::shared_ptr<programs::Shop> shop;  ///< null without generated programs
    bool healed = false;                   ///< the faults have ended
};

/// The logical id inside a request.
std::string logical_of(const Request& request);
/// As long as a handler works before it does anything.
void take_time(World& world);

}  // namespace nebis::sim
