// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/local.hpp"
#include "nebis/memory.hpp"
#include "nebis/nebis.hpp"
#include "support/order_request.hpp"

#include <gtest/gtest.h>

#include <atomic>
#include <chrono>
#include <future>
#include <memory>
#include <string>
#include <thread>
#include <utility>

namespace nebis::testkit {

/// An engine on a store of the test's choice.
inline Engine engine_on(std::shared_ptr<Store> store, std::string configuration = {}, Drivers drivers = {},
                        bool gate = true) {
    Engine::Parts parts;
    parts.store = std::move(store);
    if (gate) parts.gate = local::gate();
    parts.drivers = std::move(drivers);
    parts.configuration = std::move(configuration);
    parts.options.use_environment = false;
    return Engine::make(std::move(parts)).value();
}

inline Engine memory_engine(std::string configuration = {}, Drivers drivers = {}) {
    return engine_on(memory::store(), std::move(configuration), std::move(drivers));
}

inline Request request_with(std::string key, std::string body = test::order_body()) {
    Request request;
    request.method = "POST";
    request.path = "/orders";
    request.content_type = "application/json";
    request.headers = {{"Idempotency-Key", std::move(key)}, {"Authorization", "Bearer " + test::secret}};
    request.body = std::move(body);
    return request;
}

inline Policy policy_of(std::string operation) {
    Policy policy;
    policy.operation = std::move(operation);
    policy.key = header("Idempotency-Key");
    return policy;
}

/// A handler that counts its runs and answers with their number.
struct Counting {
    std::shared_ptr<std::atomic<int>> runs = std::make_shared<std::atomic<int>>(0);
    Handler handler() const {
        return Handler([runs = runs](const Request&, Execution&) {
            return Response{201, {}, "run " + std::to_string(++*runs), false};
        });
    }
    int count() const { return runs->load(); }
};

/// A handler that counts its runs and fails.
template <class E>
Handler throwing(E what, std::shared_ptr<std::atomic<int>> runs = std::make_shared<std::atomic<int>>(0)) {
    return Handler([what, runs](const Request&, Execution&) -> Response {
        ++*runs;
        throw what;
    });
}

/// Holds a key in progress until told to let go.
struct Holding {
    std::promise<void> started;
    std::promise<void> go;
    std::thread thread;
    Answer answer;
    Holding(const Engine& engine, const Operation& operation, Request request) {
        auto until = go.get_future().share();
        thread = std::thread([this, engine, operation, request = std::move(request), until] {
            answer = engine.run(operation, request, Handler([&, until](const Request&, Execution&) {
                                    started.set_value();
                                    until.wait();
                                    return Response{200, {}, "held", false};
                                }));
        });
        started.get_future().wait();
    }
    ~Holding() { finish(); }
    void finish() {
        if (!thread.joinable()) return;
        go.set_value();
        thread.join();
    }
};

}  // namespace nebis::testkit
