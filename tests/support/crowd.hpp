// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "atomic_race.hpp"
#include "order_request.hpp"
#include "witness.hpp"

#include <gtest/gtest.h>

#include <atomic>
#include <chrono>
#include <functional>
#include <string>
#include <thread>
#include <utility>
#include <vector>

namespace nebis::test {

/// 64 clients who ask until they have their final answer, four of them for each key, in turn at each instance of one
/// service; proof/checker judges what they were told and what was done.
class Crowd {
public:
    static constexpr std::size_t clients = 64, each = 4;
    using MakeHandler = std::function<Handler(const std::string& name, std::size_t key)>;

    /// `patience`: for one answer.
    explicit Crowd(std::size_t keys, std::chrono::seconds patience = std::chrono::seconds(120))
        : keys_(keys), patience_(patience) {}

    /// An instance that keeps nothing in its own memory. Its handler's effect is a word to the witness, unless there is
    /// another one.
    void join(std::shared_ptr<Store> store, std::shared_ptr<Gate> gate = {}, Policy policy = {},
              MakeHandler make = {}) {
        Engine::Parts parts;
        parts.store = std::move(store);
        parts.gate = std::move(gate);
        parts.configuration = "nebis: { idempotent: { local-cache-millis: 0 } }";
        parts.options.use_environment = false;
        Engine engine = Engine::make(std::move(parts)).value();
        policy.operation = "order";
        policy.key = header("Idempotency-Key");
        Operation operation = engine.operation(policy).value();
        if (!make)
            make = [this](const std::string& name, std::size_t key) {
                return Handler([this, name, key](const Request&, Execution& execution) {
                    return witness_.effect(name, key, execution);
                });
            };
        instances_.push_back({std::move(engine), std::move(operation), std::move(make)});
    }
    /// An instance in mode `atomic`.
    void join(const RaceDatabase& database, Claim claim) {
        Policy policy;
        policy.mode = Mode::atomic;
        policy.claim = claim;
        join(database.store(), {}, policy,
             [place = database.place, runner = database.runner()](const std::string& name, std::size_t key) {
                 return Handler::atomic(runner, [=](const Request&, void* transaction, Execution& execution) {
                     const std::string answer =
                         proof::logical_id(key) + " token " + std::to_string(execution.fencing_token());
                     place(transaction, name, answer);
                     return Response{201, {}, answer, false};
                 });
             });
    }

    /// Returns when everybody has an answer, or no patience left. `meanwhile` is what befalls them.
    void run(const std::function<void()>& meanwhile) {
        std::vector<std::jthread> all;
        for (std::size_t client = 0; client < clients; ++client)
            all.emplace_back([this] {
                for (std::size_t turn; (turn = next_++) < each * keys_;) insist(turn % instances_.size(), turn / each);
            });
        meanwhile();
    }
    /// One of them, once.
    Answer ask(std::size_t instance, std::size_t key) {
        const std::string name = "k" + std::to_string(key);
        const auto& [engine, operation, make] = instances_[instance];
        const auto sent = Witness::now();
        Answer answer = engine.run(operation, order_request(name), make(name, key));
        witness_.told(name, key, static_cast<int>(instance), sent, answer);
        return answer;
    }
    /// Whether some key hasn't been asked for yet by all who want it.
    bool busy() const { return next_ < each * keys_; }

    /// Orders that their transactions left, when that is where the effects are.
    void found(const std::vector<std::pair<std::string, std::string>>& orders) {
        for (const auto& [name, answer] : orders)
            witness_.found(name, std::stoull(name.substr(1)), std::stoull(answer.substr(answer.rfind(' '))));
    }

    Witness& witness() noexcept { return witness_; }

    void expect_one_effect_and_its_answer_for_each_client() {
        const auto verdict = witness_.verdict();
        EXPECT_TRUE(verdict.clean()) << text_of(verdict);
        EXPECT_EQ(verdict.keys, keys_);
        for (const auto& [name, history] : witness_.histories()) {
            EXPECT_EQ(history.effects.size(), 1U) << name;
            EXPECT_GE(std::ranges::count(history.calls, proof::Said::success, &proof::Call::said),
                      static_cast<std::ptrdiff_t>(each))
                << name;
        }
    }

private:
    struct Instance {
        Engine engine;
        Operation operation;
        MakeHandler handler;
    };

    void insist(std::size_t instance, std::size_t key) {
        const auto until = std::chrono::steady_clock::now() + patience_;
        while (!is_final(ask(instance, key)) && std::chrono::steady_clock::now() < until)
            std::this_thread::sleep_for(std::chrono::milliseconds(10));  // as clients do before they ask again
    }

    const std::size_t keys_;
    const std::chrono::seconds patience_;
    std::vector<Instance> instances_;
    std::atomic<std::size_t> next_{0};
    Witness witness_;
};

}  // namespace nebis::test
