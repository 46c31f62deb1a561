// SPDX-License-Identifier: Apache-2.0
// dtm_test_service ADDRESS [N]: an order service and its branches, for the tests beside this file. Each phase writes a
// row to the table `ledger`. With N, the process kills itself at its Nth failpoint.
#include "base/failpoint.hpp"
#include "base/json_writer.hpp"
#include "nebis/dtm.hpp"
#include "nebis/http_branch.hpp"
#include "nebis/sqlite.hpp"

#include <atomic>
#include <csignal>
#include <iostream>

namespace {

using namespace nebis;

std::string field(const Request& request, const std::string& pointer) {
    const auto found = request.text(pointer);
    return found ? *found : std::string();
}

BranchBody ledger_body(const sqlite::Database& db, const std::string& name, const std::string& phase) {
    return sqlite::atomic(db, [name, phase](const Request& request, sqlite3* tx) {
        const std::string transaction(request.parameter("transaction"));
        const std::unique_ptr<char, decltype(&sqlite3_free)> sql(
            sqlite3_mprintf("INSERT INTO ledger VALUES (%Q, %Q, %Q)", transaction.c_str(), name.c_str(), phase.c_str()),
            &sqlite3_free);
        if (sqlite3_exec(tx, sql.get(), nullptr, nullptr, nullptr) != SQLITE_OK)
            throw std::runtime_error(sqlite3_errmsg(tx));
        if (phase == "try" && !field(request, "/refuse").empty()) throw Rejected(field(request, "/refuse"));
        return field(request, "/result");
    });
}

Branch ledger_branch(const Engine& engine, const std::string& name, std::vector<std::string> business_key = {}) {
    const auto db = sqlite::Database::open(engine).value();
    return Branch::open(engine, {{.operation = name},
                                 std::move(business_key),
                                 ledger_body(db, name, "try"),
                                 ledger_body(db, name, "confirm"),
                                 ledger_body(db, name, "cancel")})
        .value();
}

/// The body is {"tcc": [{"name", "url", "payload"}…], "saga": [{"url", "payload"}…], "now", "swallow", "throw"}.
http::Reply place_order(const dtm::Client& client, const Request& request, const Execution& execution) {
    std::string results;
    try {
        for (int index = 0;; ++index) {
            const std::string at = "/tcc/" + std::to_string(index);
            if (field(request, at + "/url").empty()) break;
            results += client.try_branch(execution, {field(request, at + "/name"), field(request, at + "/url"),
                                                     field(request, at + "/payload")});
        }
        std::vector<dtm::SagaStep> steps;
        for (std::string at = "/saga/0"; !field(request, at + "/url").empty();
             at = "/saga/" + std::to_string(steps.size()))
            steps.push_back({field(request, at + "/url"), field(request, at + "/payload")});
        if (!field(request, "/now").empty())
            client.run_saga(execution, steps);
        else if (!steps.empty())
            client.add_saga(execution, steps);
    } catch (const std::exception& error) {
        std::cerr << "order failed: " << error.what() << std::endl;
        if (field(request, "/swallow").empty()) throw;
    }
    if (!field(request, "/throw").empty()) throw std::runtime_error("the handler failed");
    return {201, base::JsonObject().text("gid", execution.transaction_id()).text("results", results).str()};
}

void serve(const char* address, int fatal_point) {
    static std::atomic<int> passed{0};
    base::set_failpoint_handler([fatal_point](std::string_view) {
        if (++passed == fatal_point) (void)std::raise(SIGKILL);
    });
    const auto engine = Engine::open("nebis.yaml").value();
    const auto client = dtm::Client::open(engine, "main").value();
    http::Server web(engine, {.listen = address, .threads = 1});
    for (const std::string name : {"stock", "wallet"})
        http::serve_branch(web, "/" + name, http::BranchProtocol::dtm, ledger_branch(engine, name));
    http::serve_branch(web, "/seats", http::BranchProtocol::seata, ledger_branch(engine, "seats", {"/seat"}));
    web.post("/orders", {.operation = "order", .key = header("Idempotency-Key")},
             [&](const Request& request, Execution& execution) { return place_order(client, request, execution); });
    web.post("/recover", [&](const Request&) {
        return http::Reply{200, std::to_string(engine.recover_now().value())};
    });
    web.start().value();
    std::cout << "ready" << std::endl;
    web.run();
}

}  // namespace

int main(int argc, char** argv) try {
    if (argc < 2) throw std::invalid_argument("usage: dtm_test_service ADDRESS [N]");
    serve(argv[1], argc > 2 ? std::stoi(argv[2]) : 0);
} catch (const std::exception& error) {
    std::cerr << error.what() << '\n';
    return 1;
}
