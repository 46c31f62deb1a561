// SPDX-License-Identifier: Apache-2.0
#include "seata/transaction_manager.hpp"

#include "base/failpoint.hpp"

namespace nebis::coordinators::seata {
namespace {

constexpr std::size_t max_transaction_name = 128;  // the column in the server's own table

Error outcome_not_known(std::string_view step, const std::string& xid, const std::string& detail) {
    return Error(ErrorKind::maybe_applied, "the outcome of a " + std::string(step) + " in Seata is not known",
                 xid + ": " + detail, "retry the request later; Nebis then asks Seata again")
        .with_code("seata-undecided");
}

}  // namespace

TransactionManager::TransactionManager(const ClientOptions& options, std::chrono::milliseconds transaction_timeout,
                                       WitnessTables witnesses, std::chrono::milliseconds witness_delay)
    : client_(options),
      transaction_timeout_(transaction_timeout),
      witnesses_(std::move(witnesses)),
      cleaner_(witnesses_, witness_delay) {}

Result<std::string> TransactionManager::before_transaction(const Execution& execution) {
    auto xid = client_.begin(execution.operation().substr(0, max_transaction_name), transaction_timeout_);
    base::failpoint("seata-begun");
    return xid;
}

Result<void> TransactionManager::commit(const std::string& xid) {
    if (!witnesses_.empty()) {
        auto found = witnesses_.has_witness(xid);
        if (!found) return std::move(found).error();
        if (!*found)
            return Error(ErrorKind::misconfigured, "the global transaction has no witness, so it was not committed",
                         xid,
                         "one AT branch must insert the XID into `nebis_witness`, in a database of "
                         "`witness-datasources`; the row is also gone after `transaction-timeout-millis`")
                .with_code("seata-no-witness");
    }
    base::failpoint("seata-before-commit");
    const auto status = client_.send(MessageType::commit, xid);
    base::failpoint("seata-after-commit");
    const auto is = [](const Result<Decision>& known, Decision wanted) { return known && *known == wanted; };
    if (status && is(interpret(*status, xid), Decision::committed)) return {};

    // A commit that the server refused, or that never arrived, leaves the transaction open. This ends it.
    const auto settled = decision(xid);
    if (is(settled, Decision::committed)) return {};
    const std::string reason = status ? "the commit was answered with " + name_of(*status) : status.error().text();
    if (!is(settled, Decision::rolled_back)) return outcome_not_known("commit", xid, reason);
    return Error(ErrorKind::unavailable, "Seata rolled the global transaction back", xid + ": " + reason,
                 "retry the request; if it ran for too long, raise `transaction-timeout-millis`")
        .with_code("seata-rolled-back");
}

Result<void> TransactionManager::rollback(const std::string& xid) {
    const auto status = client_.send(MessageType::rollback, xid);
    base::failpoint("seata-after-rollback");
    const auto settled = status ? interpret(*status, xid) : decision(xid);
    if (!settled) return outcome_not_known("rollback", xid, settled.error().text());
    if (*settled == Decision::rolled_back) return {};
    return outcome_not_known("rollback", xid, status ? "its status is " + name_of(*status) : status.error().text());
}

Result<TransactionHooks::Decision> TransactionManager::decision(const std::string& xid) {
    // The record may come from another coordinator, or from a program that ran the transaction itself.
    if (!is_valid_xid(xid)) return Decision::never_heard;
    auto status = client_.send(MessageType::status, xid);
    if (status && *status == Status::begin) status = client_.send(MessageType::rollback, xid);
    if (!status) return std::move(status).error();
    return interpret(*status, xid);
}

void TransactionManager::recorded(std::string_view xid) noexcept {
    try {
        if (!witnesses_.empty() && is_valid_xid(xid)) cleaner_.schedule(xid);
    } catch (const std::exception&) {  // without memory or a thread, the row stays; that is harmless
    }
}

Result<TransactionHooks::Decision> TransactionManager::interpret(Status status, const std::string& xid) const {
    switch (meaning_of(status)) {
        case Meaning::committed: return Decision::committed;
        case Meaning::rolled_back: return Decision::rolled_back;
        case Meaning::forgotten: return witnesses_.outcome(xid);
        default: return Decision::undecided;
    }
}

}  // namespace nebis::coordinators::seata
