// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/extend.hpp"
#include "sql/connection_pool.hpp"
#include "sql/plain_session.hpp"

#include <span>
#include <string>
#include <vector>

namespace nebis::coordinators::seata {

/// The tables `nebis_witness` and `undo_log` in the databases of the branches. Every XID that is passed in must satisfy
/// `is_valid_xid`. **Threads**: safe.
class WitnessTables {
public:
    WitnessTables(std::string undo_table, std::chrono::milliseconds timeout)
        : undo_table_(std::move(undo_table)), timeout_(timeout) {}

    void add(std::string data_source, std::shared_ptr<const driver::PlainSessions> database);
    bool empty() const noexcept { return databases_.empty(); }

    /// True if a branch has inserted the witness. The row is visible before the global decision.
    Result<bool> has_witness(const std::string& xid) const;
    /// How a transaction ended that Seata no longer knows.
    Result<TransactionHooks::Decision> outcome(const std::string& xid) const;
    Result<void> remove(std::span<const std::string> xids) const;

private:
    struct Database {
        std::string data_source;
        std::shared_ptr<driver::ConnectionPool<driver::PlainSession>> sessions;
    };
    struct Evidence {
        bool witness = false;
        bool undo_log = false;
    };

    Result<Evidence> evidence(const Database& database, const std::string& xid) const;
    Result<std::string> run(const Database& database, const std::string& sql) const;

    std::string undo_table_;
    std::chrono::milliseconds timeout_;
    std::vector<Database> databases_;
};

}  // namespace nebis::coordinators::seata
