// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <nebis/http_route.hpp>
#include <nebis/nebis.hpp>
#include <unistd.h>

#include <atomic>
#include <filesystem>
#include <fstream>
#include <string>
#include <thread>

/// What the test servers share. A request's X-Request-Id, which no rule compares, tells its handler what to do.
namespace shop {

inline nebis::Policy by_header(const std::string& name) {
    return {.operation = name, .key = nebis::header("Idempotency-Key")};
}
inline const nebis::Policy by_content{.operation = "content", .key = "#request.id"};
inline const nebis::Policy checkout{
    .operation = "checkout", .key = nebis::header("Idempotency-Key"), .steps = {"book"}};

/// Calls `add(path, policy)` for each route of tests/bindings/sender_cases.py, if the folder has the file `senders`.
inline void add_sender_routes(const auto& add) {
    using nebis::Policy;
    if (!std::filesystem::exists("senders")) return;
    Policy shared{.operation = "public", .scope = nebis::Scope::shared};
    shared.on_finished = nebis::OnFinished::replay;  // a repeat from another address is no double click
    for (Policy policy : {Policy{.operation = "content"}, shared, Policy{.operation = "order", .key = "#body.order"},
                          by_header("keyed"), by_header("known")}) {
        policy.operation = "/" + policy.operation;
        add(policy.operation, policy);
    }
}

inline void pause_if_slow(std::string_view body) {
    if (body.find("slow") != body.npos) std::this_thread::sleep_for(std::chrono::milliseconds(300));
}

/// Notes a run in the working folder, and returns a new receipt.
inline std::string note_run(const std::string& key) {
    static std::atomic<int> runs = 0;
    std::ofstream("runs", std::ios::app) << key + "\n";
    return std::to_string(getpid()) + "-" + std::to_string(++runs);
}

inline bool must_wait(const std::string& action) { return action == "wait" && !std::filesystem::exists("go"); }

inline void throw_if_asked(const std::string& action) {
    if (action == "throw") throw std::runtime_error("failed");
    if (action == "refuse") throw nebis::Rejected("no funds", 402);
}

inline int status_for(const std::string& action) {
    return action.starts_with("status-") ? std::stoi(action.substr(7)) : 201;
}

inline constexpr const char* set_serializable = "SET TRANSACTION ISOLATION LEVEL SERIALIZABLE";

/// On PostgreSQL, the account 0 violates a deferred constraint.
inline std::string insert(const std::string& key, const std::string& action) {
    return "INSERT INTO paid VALUES ('" + key + "', " + (action == "bad-commit" ? "0" : "1") + ")";
}

/// Finishes the abandoned checkouts, if the folder has the file `resume`. `book(execution, key)` calls the step.
inline std::optional<nebis::AbandonedWatch> resume_checkouts(const nebis::Engine& engine, auto book) {
    if (!std::filesystem::exists("resume")) return std::nullopt;
    const auto resume = [book](const nebis::Request& request, nebis::Execution& execution) {
        const std::string key = *request.header("Idempotency-Key").value();
        book(execution, key);
        note_run(key);
        return nebis::http::Reply{201, "resumed"};
    };
    return nebis::http::on_abandoned(engine, checkout, resume,
                                     [](const nebis::AbandonedRequest&) { return nebis::AbandonedAction::resume; });
}

}  // namespace shop
