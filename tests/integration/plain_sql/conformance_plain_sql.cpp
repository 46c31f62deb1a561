// SPDX-License-Identifier: Apache-2.0
// The store's contract in a mixed fleet: the plain SQL store creates each table, and the native driver is the second
// handle.
#include "nebis/conformance.hpp"
#include "test_pool.hpp"

namespace nebis::test {
namespace {

void register_kind(const std::string& kind) {
    const auto tables = std::make_shared<int>(0);
    conformance::StoreFixture fixture;
    fixture.make = [=] {
        auto store = plain_sql::store(std::make_shared<TestPool>(kind),
                                      {.create_schema = true, .require_durable_commits = false},
                                      "case_" + std::to_string(++*tables));
        plain_sql_server(kind);
        store->verify(std::chrono::steady_clock::now() + std::chrono::minutes(1)).value();
        return store;
    };
    fixture.another = [=](const std::shared_ptr<Store>&) {
        return native_store(kind, "case_" + std::to_string(*tables));
    };
    if (kind == "tidb") fixture.patience = std::chrono::seconds(1);  // it is built without optimization
    conformance::register_admin_store("plain_" + kind, fixture);
    conformance::register_transfer_store("plain_" + kind, fixture);
    conformance::register_store("plain_" + kind, fixture);
}

const bool registered = [] {
    for (const std::string& kind : plain_sql_kinds()) register_kind(kind);
    return true;
}();

}  // namespace
}  // namespace nebis::test
