// SPDX-License-Identifier: Apache-2.0
#include "atomic_call.hpp"

#include "base/failpoint.hpp"
#include "nebis/transaction.hpp"
#include "sql/atomic_reports.hpp"

#include <utility>

namespace nebis::c {

AtomicCall::Stage AtomicCall::start_claim() {
    if (std::exchange(aborted_, false) && retry_claim(Retry::yes) == Stage::done) return Stage::done;
    runtime::HostTransaction& transaction = blocking_.transaction();
    statement_.reset();
    if (!transaction.claim().inside) return Stage::running;
    const auto& write = transaction.next_write();
    row_id_ = 0;
    pending_.clear();
    if (write.existing) pending_ = claims_->find_row_id(transaction.claim().trace_id);
    pending_.insert(pending_.begin(), claims_->claim(transaction.claim().begin, write.row, write.existing));
    return next_claim_statement();
}

AtomicCall::Stage AtomicCall::next_claim_statement() {
    statement_ = std::move(pending_.back());
    pending_.pop_back();
    if (pending_.empty()) driver::ClaimStatements::add_row_id(*statement_, row_id_);
    return Stage::runs_claim;
}

AtomicCall::Stage AtomicCall::continue_claim(const nebis_claim_result& result) {
    using Failure = driver::ClaimStatements::Failure;
    statement_.reset();
    if (row_id_ == 0) row_id_ = result.generated_id;
    constexpr std::string_view no_such_column = "42S22";  // an adopted table may have no id
    if (!pending_.empty() && (result.sqlstate == nullptr || result.sqlstate == no_such_column))
        return next_claim_statement();
    if (result.sqlstate == nullptr && result.changed_rows > 0) {
        blocking_.transaction().claimed();
        return Stage::running;
    }
    const Failure failure = claims_->classify(result.sqlstate, result.vendor_code);
    const bool restarts = result.can_restart != 0 && failure != Failure::blocked;
    aborted_ = restarts || failure == Failure::aborted || failure == Failure::other;
    if (result.sqlstate != nullptr && failure == Failure::other)
        return end_with(driver::ended(
            AtomicReport::Kind::rolled_back,
            Error(ErrorKind::unavailable, "the application's transaction could not claim the key",
                  "SQLSTATE " + std::string(result.sqlstate) + ", error " + std::to_string(result.vendor_code),
                  "check its connection, and its INSERT and UPDATE privileges on the record table")));
    if (restarts) return Stage::wants_claim;
    if (aborted_) return retry_claim(Retry::no);
    holds_lock_ = holds_lock_ || failure == Failure::locked;
    return retry_claim(holds_lock_ ? Retry::without_waiting : Retry::yes) == Stage::done ? Stage::done : start_claim();
}

AtomicCall::Stage AtomicCall::retry_claim(Retry retry) {
    return blocking_.hand_back([retry](auto& transaction) { transaction.claim_failed(retry); });
}

AtomicCall::Stage AtomicCall::release_claim() {
    const AtomicClaim& claim = blocking_.transaction().claim();
    statement_.reset();
    if (!claim.inside) return Stage::running;
    const Response none;
    FinishRequest request = driver::end_of(claim, claim.version, RecordStatus::fail, none);
    request.response = nullptr;
    set_finish(claim.store->finish_statement(request));
    return Stage::wants_claim;
}

AtomicCall::Stage AtomicCall::prepare(Response response) {
    runtime::HostTransaction& transaction = blocking_.transaction();
    statement_.reset();
    base::failpoint("before-finish");
    transaction.handler_ended();
    auto finish = finish_statement(transaction.execution(), response);
    if (!finish) {
        prepared_.emplace(std::move(finish).error());
        return Stage::must_roll_back;
    }
    set_finish(*std::move(finish));
    prepared_.emplace(std::move(response));
    return Stage::may_commit;
}

void AtomicCall::set_finish(std::optional<SqlStatement> statement) {
    statement_ = std::move(statement);
    if (statement_) driver::ClaimStatements::add_row_id(*statement_, row_id_);
}

AtomicCall::Stage AtomicCall::end(const BlockingCall::End& end) {
    if (!prepared_) blocking_.transaction().handler_ended();
    return end_with(report_of(end));
}

AtomicCall::Stage AtomicCall::finish(Response response, const std::exception_ptr& failure) {
    if (failure) return end({NEBIS_ROLLED_BACK, failure});
    blocking_.transaction().handler_ended();
    return blocking_.hand_back([&](auto& transaction) { transaction.finish(std::move(response)); });
}

AtomicReport AtomicCall::report_of(const BlockingCall::End& end) {
    using Kind = AtomicReport::Kind;
    if (prepared_ && !prepared_->has_value()) return driver::ended(Kind::rolled_back, prepared_->error());
    AtomicReport report;
    if (!prepared_ || end.ending == NEBIS_ROLLED_BACK) {
        report.failure = end.failure;
    } else if (end.ending == NEBIS_COMMITTED) {
        report.kind = Kind::committed;
        report.response = **std::move(prepared_);
    } else if (end.ending == NEBIS_NO_ROW_CHANGED) {
        report.kind = Kind::fenced_off;
    } else {
        report.kind = Kind::ambiguous;
        report.error = Error(ErrorKind::maybe_applied, "it is not known whether the transaction committed");
    }
    return report;
}

AtomicCall::Stage AtomicCall::end_with(AtomicReport report) {
    return blocking_.hand_back([&](auto& transaction) { transaction.end(std::move(report)); });
}

}  // namespace nebis::c
