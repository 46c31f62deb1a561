// SPDX-License-Identifier: Apache-2.0
#include "order_service.hpp"

#include "base/failpoint.hpp"
#include "support/http_client.hpp"

namespace nebis::test {
namespace {

Request seata_order(const std::string& key) {
    Request request;
    request.headers = {{"Idempotency-Key", key}};
    return request;
}

Policy seata_order_policy() {
    Policy policy;
    policy.operation = "order";
    policy.key = header("Idempotency-Key");
    return policy;
}

}  // namespace

SeataOrders::SeataOrders(const std::string& configuration_file, std::uint16_t branch_port,
                         std::vector<std::string> sets)
    : branch_port_(branch_port),
      engine_(Engine::open(configuration_file, {.sets = std::move(sets), .use_environment = false}).value()),
      operation_(engine_.operation(seata_order_policy()).value()) {}

Answer SeataOrders::place(const std::string& key, const Script& script) const {
    const Handler handler([&](const Request&, Execution& execution) {
        const std::string& xid = execution.transaction_id();
        const std::string effect = "INSERT INTO effects (xid, name) VALUES ('" + xid + "', '" + key + "')";
        const std::string witness = "\nINSERT INTO nebis_witness (xid) VALUES ('" + xid + "')";
        run_branch("/postgres", xid, script.witness ? effect + witness : effect);
        base::failpoint("between-branches");
        run_branch("/mariadb", xid, effect);
        base::failpoint("after-branches");
        if (script.after_branches) script.after_branches(xid);
        return Response{201, {}, xid};
    });
    return engine_.run(operation_, seata_order(key), handler);
}

Record SeataOrders::record(const std::string& key) const {
    auto found = engine_.inspect(operation_, seata_order(key)).value();
    if (!found) throw std::runtime_error("no record for " + key);
    return *std::move(found);
}

void SeataOrders::run_branch(const std::string& database, const std::string& xid, const std::string& statements) const {
    HttpClient client("127.0.0.1", branch_port_, std::chrono::seconds(120));
    const auto reply = client.post(database, statements, {{"TX_XID", xid}});
    if (!reply || reply->status != 200) throw std::runtime_error(reply ? reply->body : client.error());
}

}  // namespace nebis::test
