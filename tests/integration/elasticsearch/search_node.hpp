// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/elasticsearch.hpp"
#include "support/servers.hpp"

#include <cstdlib>

namespace nebis::test {

inline Deadline search_deadline() { return std::chrono::steady_clock::now() + std::chrono::minutes(2); }

/// Names an unused table on the program's node.
inline elasticsearch::Options new_search_table() {
    static int tables = 0;
    const char* const kind = std::getenv("NEBIS_SEARCH_SERVER");
    return {.url = "http://" + Server::shared(kind ? kind : "opensearch").address(),
            .table = "case_" + std::to_string(++tables),
            .connect_timeout = std::chrono::seconds(20)};
}

inline std::shared_ptr<Store> created_search_store(const elasticsearch::Options& options) {
    auto store = elasticsearch::store(options).value();
    store->create_schema(search_deadline()).value();
    store->verify(search_deadline()).value();
    return store;
}

inline Result<BeginOutcome> claim_key(StoreSession& session, std::string_view key) {
    BeginRequest request;
    request.trace_id = key;
    request.operation = "order";
    request.lease_millis = request.retention_millis = 600'000;
    Result<BeginOutcome> outcome = BeginOutcome{};
    session.begin({&request, 1}, {&outcome, 1}, search_deadline());
    return outcome;
}

/// The error with its kind and code, or "ok".
inline std::string verdict_of(const auto& result) {
    if (result) return "ok";
    const Error& error = result.error();
    return std::string(to_string(error.kind())) + " " + error.code() + ": " + error.text();
}

}  // namespace nebis::test
