// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "blocking_call.hpp"
#include "sql/borrowed/claim_statements.hpp"

namespace nebis::c {

/// The program's side of a call in `atomic` mode. It makes the statements for the program's transaction, and tells the
/// engine what became of them. Functions return the call's next stage.
class AtomicCall {
public:
    using Stage = BlockingCall::Stage;

    /// `claims` is null for `claim: before`.
    AtomicCall(BlockingCall& blocking, std::shared_ptr<const driver::ClaimStatements> claims)
        : blocking_(blocking), claims_(std::move(claims)) {}

    /// Starts to claim the key in a new transaction.
    Stage start_claim();
    Stage continue_claim(const nebis_claim_result& result);
    /// For a transaction that commits without a result.
    Stage release_claim();
    Stage prepare(Response response);
    Stage end(const BlockingCall::End& end);
    /// Ends a call whose transaction has not written the record.
    Stage finish(Response response, const std::exception_ptr& failure);
    Result<void> hold() { return blocking_.transaction().hold(); }
    bool claims_inside() const noexcept { return claims_ != nullptr; }

    /// What the program must run after the last function.
    const std::optional<SqlStatement>& statement() const noexcept { return statement_; }
    int claim_timeout_seconds() const noexcept { return claims_ ? claims_->timeout_seconds() : 0; }
    /// True if the transaction must be rolled back because of a failed claim.
    bool aborted() const noexcept { return aborted_; }

private:
    using Retry = runtime::HostTransaction::Retry;

    Stage retry_claim(Retry retry);
    Stage next_claim_statement();
    void set_finish(std::optional<SqlStatement> statement);
    AtomicReport report_of(const BlockingCall::End& end);
    Stage end_with(AtomicReport report);

    BlockingCall& blocking_;
    std::shared_ptr<const driver::ClaimStatements> claims_;
    std::optional<SqlStatement> statement_;
    std::vector<SqlStatement> pending_;  ///< the rest of the claim; the next statement is the last
    std::optional<Result<Response>> prepared_;
    std::int64_t row_id_ = 0;
    bool holds_lock_ = false;
    bool aborted_ = false;
};

}  // namespace nebis::c
