// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/commit_observer.hpp"
#include "nebis/extend.hpp"
#include "seata/client.hpp"
#include "seata/witness_cleaner.hpp"
#include "seata/witness_tables.hpp"

namespace nebis::coordinators::seata {

/// Runs each attempt in a global transaction of Seata.
///
/// Seata forgets a transaction within a second of its end, and then answers `Finished` whatever the outcome was. So a
/// branch inserts a witness row, which a rollback removes. No transaction commits without its witness, and a witness is
/// deleted only after the record is SUCCESS. For an unsettled record, "no witness" therefore means "rolled back".
class TransactionManager final : public TransactionHooks, public CommitObserver {
public:
    TransactionManager(const ClientOptions& options, std::chrono::milliseconds transaction_timeout,
                       WitnessTables witnesses, std::chrono::milliseconds witness_delay);

    Result<std::string> before_transaction(const Execution& execution) override;
    Result<void> commit(const std::string& xid) override;
    Result<void> rollback(const std::string& xid) override;
    /// Rolls the transaction back if it is still open.
    Result<Decision> decision(const std::string& xid) override;
    void recorded(std::string_view xid) noexcept override;

private:
    Result<Decision> interpret(Status status, const std::string& xid) const;

    Client client_;
    std::chrono::milliseconds transaction_timeout_;
    WitnessTables witnesses_;
    WitnessCleaner cleaner_;
};

}  // namespace nebis::coordinators::seata
