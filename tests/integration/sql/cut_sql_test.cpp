// SPDX-License-Identifier: Apache-2.0
#include "atomic_bench.hpp"
#include "support/cut_conversations.hpp"

// The connection is cut at each point of the server's replies.
namespace {

using namespace nebis;
using namespace nebis::test;
using faultproxy::FaultProxy;

class SqlCut : public OnSql {};

TEST_P(SqlCut, a_record_comes_back_wherever_the_server_goes) {
    FaultProxy proxy(database().server().port());
    cut_everywhere(proxy, [&](unsigned number) {
        const auto store = database().store_with({.address = proxy.address()}, "cut_records");
        return tell_a_record(*store, "r" + std::to_string(number));
    });
}

TEST_P(SqlCut, a_transaction_comes_back_wherever_the_server_goes) {
    FaultProxy proxy(database().server().port());
    const SqlBench bench(database());
    cut_everywhere(proxy, [&](unsigned number) {
        const std::string key = "t" + std::to_string(number);
        const auto runner = database().database({.address = proxy.address()}).runner;
        Execution execution(std::make_shared<runtime::ExecutionState>());
        const auto body = [&](void* tx) {
            if (!database().error_of(tx, bench.insert(key)).empty()) throw std::runtime_error("no order");
            return Response{201, {}, key, false};
        };
        const auto report = runner->run(bench.inside(key), execution, body, in(std::chrono::seconds(5)));
        return report.kind == AtomicReport::Kind::committed;
    });
}

NEBIS_ON_SQL(SqlCut);

}  // namespace
