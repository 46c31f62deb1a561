// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/engine.hpp"
#include "world.hpp"

#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace nebis::sim {

/// `own-rows-millis`
constexpr std::int64_t own_rows_millis = 1000;

/// The settings of an instance: a file, and what stands above it.
struct Configuration {
    std::string file;
    std::vector<std::string> sets;
};
/// Those of the plan. `generation` > 0: as a rolling change of configuration left them.
Configuration configuration(const Plan& plan, int number, int generation);

/// One process of the service: an engine and the threads that serve its callers, on a node of its own. Its objects are
/// never destroyed when it is killed, as nobody tidies up after a dead process.
class Instance : public std::enable_shared_from_this<Instance> {
public:
    using Operations = std::vector<Operation>;  ///< in the order of World::services
    using Job = std::function<void(const Engine&, const Operations&)>;

    Instance(World& world, Node node, Configuration configuration)
        : world_(world), node_(node), configuration_(std::move(configuration)) {}

    void start();
    Node node() const noexcept { return node_; }
    bool up() const noexcept { return up_; }
    /// Runs on one of its threads, in this order or another.
    void push(Job job);
    /// The same for what calls under way have an executor do. One thread has time for nothing else: were all of them
    /// waiting in batches for attempts whose handlers stand behind them in the queue, they would wait for a whole lease
    /// (seed 4110).
    void post(Job task);
    /// Ends as a process does that is asked to; `closed` tells when.
    void stop(bool at_rest = false);
    bool closed() const noexcept { return closed_; }
    /// Compares what its gauges say of the table, when it comes to it.
    void count();
    /// An answer has left it.
    void answered() noexcept { ++answers_; }

private:
    void live();
    /// I15: what upkeep counted is what the table holds, once nothing has changed for so long that it must have
    /// counted.
    void compare_backlog(const Engine& engine);
    void last_words(const Engine& engine);
    std::optional<Operations> operations_of(const Engine& engine);
    void serve(const Engine& engine, const Operations& operations);

    World& world_;
    const Node node_;
    const Configuration configuration_;
    std::deque<Job> jobs_, tasks_;
    Nanos up_since_ = 0;
    bool up_ = false, stopping_ = false, closed_ = false, at_rest_ = false, ended_ = false;
    std::int64_t answers_ = 0;
};

/// Runs tasks of a call on an instance's threads, as soon as one is free.
class InstanceExecutor final : public Executor {
public:
    InstanceExecutor(Instance& instance, Evidence& evidence, std::string trace_id)
        : instance_(instance), evidence_(evidence), trace_id_(std::move(trace_id)) {}
    void post(std::function<void()> task) override {
        instance_.post([task = std::move(task),
                        waits = std::make_shared<std::optional<AtWork>>(std::in_place, evidence_, trace_id_)](
                           const Engine&, const Instance::Operations&) {
            waits->reset();
            task();
        });
    }

private:
    Instance& instance_;
    Evidence& evidence_;
    const std::string trace_id_;
};

/// All instances, as an operator starts, stops and replaces them.
class Fleet {
public:
    explicit Fleet(World& world);

    std::size_t size() const noexcept { return instances_.size(); }
    const std::shared_ptr<Instance>& at(std::size_t place) const { return instances_[place]; }
    void kill(std::size_t place);
    /// Another process takes the place of one that has ended.
    void replace(std::size_t place, int generation = 0);
    bool all_up() const;
    /// Threads that are left on nodes whose process has ended in order.
    int left_over() const;

private:
    World& world_;
    Node last_ = world;
    std::vector<std::shared_ptr<Instance>> instances_;
    std::vector<std::shared_ptr<Instance>> former_;
};

}  // namespace nebis::sim
