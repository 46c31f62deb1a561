// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "checker.hpp"
#include "evidence.hpp"
#include "services.hpp"

#include <gtest/gtest.h>

#include <chrono>
#include <functional>
#include <memory>
#include <string>
#include <thread>
#include <vector>

namespace nebis::torture {

/// The order service as a process, on a real database (the parameter) behind a real Redis, and the judgement of what
/// clients and witnesses saw.
class OrderServices : public testing::TestWithParam<const char*> {
protected:
    static constexpr std::chrono::seconds remember{120};

    explicit OrderServices(const ServicesOptions& options = {.lease = std::chrono::seconds(1)},
                           const EnginesOptions& more = {})
        : engines(GetParam(), "redis", folder.path(), more), services(options, engines, folder, target) {}

    void start(int instance, const std::string& claim = "before", const std::string& die_at = {}) {
        services.start(instance, claim, die_at);
        if (!evidence) evidence = std::make_unique<Evidence>(engines.witness(), services.papers());
    }

    /// An instance dies at `point` of the first request that gets there.
    const proof::KeyHistory& killed(const std::string& point, const std::string& claim, bool order = true) {
        start(0, claim, point + ":1");
        const std::string key = claim + (order ? "-order" : "-payment");
        proof::KeyHistory& history = histories[key];
        history.key = key;
        history.atomic = order;
        faults.push_back({now_micros(), now_micros() + std::chrono::microseconds(std::chrono::seconds(20)).count()});
        // On a busy machine the short lease can end before the handler starts, and the client is told to retry.
        const auto until = std::chrono::steady_clock::now() + std::chrono::seconds(15);
        while (asks_for_retry(ask(history, 0)) && std::chrono::steady_clock::now() < until)
            std::this_thread::sleep_for(std::chrono::milliseconds(50));
        EXPECT_EQ(history.calls.back().said, proof::Said::lost) << point;
        EXPECT_TRUE(services.instance(0).ended(std::chrono::seconds(10)) && services.instance(0).was_killed()) << point;
        evidence->complete(histories, remember);
        return history;
    }

    /// The next one is asked for each until there is a final answer, and everything is judged.
    void expect_each_done_once() {
        start(0);
        for (auto& [key, history] : histories) {
            const auto until = std::chrono::steady_clock::now() + std::chrono::seconds(30);
            while (ask(history, 0) != proof::Said::success && std::chrono::steady_clock::now() < until)
                std::this_thread::sleep_for(std::chrono::milliseconds(50));
        }
        evidence->complete(histories, remember);
        for (const auto& [key, history] : histories) EXPECT_EQ(history.effects.size(), 1U) << key;
        expect_clean();
    }

    void expect_clean() {
        proof::keep(std::string("order-services-") + GetParam(), histories);
        proof::Verdict verdict;
        proof::Circumstances run{faults, true, true};
        for (const auto& [key, history] : histories) {
            run.corrected_requests = services.allows_corrections(history);
            verdict.add(history, run);
        }
        for (const auto& one : verdict.violations)
            ADD_FAILURE() << "I" << one.invariant << " " << one.key << ": " << one.what;
    }

    static bool asks_for_retry(proof::Said said) {
        return said == proof::Said::in_progress || said == proof::Said::unavailable;
    }
    static std::string logical_of(const std::string& key) {
        return proof::logical_id(std::hash<std::string>()(key) % 1'000'000);
    }
    proof::Said ask(proof::KeyHistory& history, int instance) {
        Ask one;
        one.key = history.key;
        one.order = history.atomic;
        one.logical = logical_of(history.key);
        one.instance = instance;
        history.calls.push_back(target.ask(one));
        return history.calls.back().said;
    }

    shop::TemporaryFolder folder{"nebis-order-services"};
    Engines engines;
    HttpTarget target;
    Services services;
    std::unique_ptr<Evidence> evidence;
    proof::History histories;
    std::vector<proof::Fault> faults;
};

inline std::string name_of(const testing::TestParamInfo<const char*>& chosen) { return chosen.param; }

}  // namespace nebis::torture
