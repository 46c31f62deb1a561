// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "on_sql.hpp"
#include "support/atomic_bench.hpp"

namespace nebis::test {

/// Constructed before `RunnerBench`, which refers to it.
struct SqlBenchParts {
    RecordTable records;
    SqlDatabase pool;
};

/// A record table, a business table and a runner on either server.
class SqlBench : SqlBenchParts, public RunnerBench {
public:
    explicit SqlBench(const SqlServer& server, const SqlOptions& options = {})
        : SqlBenchParts{open_table(server, options), server.database(options)},
          RunnerBench(records, pool.runner),
          server_(server),
          orders_(records.name() + "_orders") {
        // The table must survive a kill that follows at once.
        server.session()->run(server.either("SET synchronous_commit = local; ", "") + "CREATE TABLE " + orders_ +
                              " (id VARCHAR(50) PRIMARY KEY)");
    }

    const RecordTable& table() const { return records; }
    const SqlDatabase& database() const { return pool; }
    const std::string& orders() const { return orders_; }

    std::string insert(const std::string& id) const { return "INSERT INTO " + orders_ + " VALUES ('" + id + "')"; }
    /// The ordinary body: one order.
    Response place(void* transaction, const std::string& id = "o1") const {
        EXPECT_EQ(server_.error_of(transaction, insert(id)), "");
        return Response{201, {}, id, false};
    }
    TransactionRunner::Body placing(const std::string& id = "o1") const {
        return [this, id](void* transaction) { return place(transaction, id); };
    }
    int count() const { return std::stoi(server_.session()->run("SELECT count(*) FROM " + orders_)); }

private:
    const SqlServer& server_;
    std::string orders_;
};

}  // namespace nebis::test
