// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/conformance.hpp"
#include "support/mongodb.hpp"

namespace nebis::test::mongo {

inline std::shared_ptr<Store> created(const std::string& url, const std::string& table = "idempotent_record") {
    auto store = mongodb::store({.url = url, .table = table}).value();
    store->create_schema(soon()).value();
    return store;
}

template <class T>
std::string error_text(const Result<T>& result) {
    return result ? "no error" : result.error().text();
}

template <class T>
std::string_view error_kind(const Result<T>& result) {
    return result ? "no error" : to_string(result.error().kind());
}

inline Result<BeginOutcome> claim(StoreSession& session, std::string_view key, unsigned char owner = 1,
                                  Deadline deadline = soon()) {
    BeginRequest request;
    request.trace_id = key;
    request.owner = {{owner}};
    request.lease_millis = request.retention_millis = 3'600'000;
    Result<BeginOutcome> out = Error(ErrorKind::internal, "not set");
    session.begin({&request, 1}, {&out, 1}, deadline);
    return out;
}

inline FinishRequest success(std::string_view key, const BeginOutcome& begun, const Response& response) {
    FinishRequest request;
    request.trace_id = key;
    request.version = begun.version;
    request.owner = begun.owner;
    request.response = &response;
    request.retention_millis = 3'600'000;
    return request;
}

inline Result<FinishOutcome> complete(StoreSession& session, std::string_view key, const BeginOutcome& begun) {
    const Response response{201, {}, std::string(key), false};
    const FinishRequest request = success(key, begun, response);
    Result<FinishOutcome> out = Error(ErrorKind::internal, "not set");
    session.finish({&request, 1}, {&out, 1}, soon());
    return out;
}

/// Registers all three suites. Creating a collection and closing a store are slow, so the cases share them.
template <std::string (*Url)()>
bool register_suites(const std::string& name) {
    conformance::StoreFixture fixture;
    fixture.make = [] {
        static const auto store = created(Url());
        static Client client(Url());
        client.apply(R"({"delete": "idempotent_record", "deletes": [{"q": {}, "limit": 0}]})");
        store->create_schema(soon()).value();
        return store;
    };
    fixture.another = [](const std::shared_ptr<Store>&) {
        static const auto store = created(Url());
        return store;
    };
    return conformance::register_store(name, fixture) && conformance::register_admin_store(name, fixture) &&
           conformance::register_transfer_store(name, fixture);
}

}  // namespace nebis::test::mongo
