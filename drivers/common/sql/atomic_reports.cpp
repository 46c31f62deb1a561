// SPDX-License-Identifier: Apache-2.0
#include "sql/atomic_reports.hpp"

#include "base/this_thread.hpp"
#include "payload/sealed_store.hpp"
#include "payload/sealer.hpp"
#include "payload/spill_files.hpp"
#include "runtime/attempt/call_probe.hpp"
#include "runtime/attempt/execution_state.hpp"
#include "runtime/attempt/stored_response.hpp"

#include <utility>

namespace nebis::driver {

AtomicReport ended(AtomicReport::Kind kind, std::optional<Error> error) {
    AtomicReport report;
    report.kind = kind;
    report.error = std::move(error);
    return report;
}

AtomicReport found(BeginOutcome begun) {
    AtomicReport report = ended(AtomicReport::Kind::found);
    report.begun = std::move(begun);
    return report;
}

AtomicReport not_committed(AtomicReport report, Error error) {
    report.kind = AtomicReport::Kind::rolled_back;
    report.failure = nullptr;
    report.error = std::move(error);
    return report;
}

Error body_ended_it() {
    return Error(ErrorKind::misconfigured, "the `atomic` body ended the transaction it was given", {},
                 "leave BEGIN, COMMIT and ROLLBACK to the library; throw to roll back")
        .with_code("transaction-ended");
}

Error body_ignored_an_error() {
    return Error(ErrorKind::misconfigured, "the `atomic` body returned although one of its statements had failed", {},
                 "throw after a failed statement, or roll back to a savepoint that the body has set")
        .with_code("transaction-aborted");
}

Error body_left_it_unusable() {
    return Error(ErrorKind::unavailable, "the `atomic` body left its connection broken or busy", {},
                 "read the results of all statements before the body returns")
        .with_code("transaction-lost");
}

Error body_ran_too_long(std::string code) {
    return Error(ErrorKind::unavailable, "the `atomic` body ran longer than the maximum lease and was rolled back", {},
                 "raise `lock-renew.max-expire-millis`, or make the body shorter")
        .with_code(std::move(code));
}

Result<Response> response_to_store(const Execution& execution, std::uint64_t version, const Response& response,
                                   std::size_t max_body, std::chrono::milliseconds retention, std::size_t store_limit) {
    runtime::ExecutionState* const state = execution.state().get();
    constexpr std::size_t header_framing = 8;  // the two lengths
    std::size_t size = response.body.size();
    for (const Header& header : response.headers) size += header.name.size() + header.value.size() + header_framing;
    const bool whole = (max_body == 0 || response.body.size() <= max_body) && (store_limit == 0 || size <= store_limit);
    return runtime::sealed_for(state, whole ? response : runtime::in_place_of(state, response, retention),
                               execution.trace_id(), version);
}

BodyEnd run_body(const TransactionRunner::Body& body, void* transaction) {
    BodyEnd end;
    try {
        end.report.response = body(transaction);
        end.report.status = RecordStatus::success;
    } catch (const Rejected& refusal) {
        end.report.failure = std::current_exception();
        end.report.status = RecordStatus::rejected;
        end.report.response.status = refusal.status();
        end.report.response.body = refusal.what();
    } catch (...) {
        if (base::thread_is_ending()) throw;
        end.report.failure = std::current_exception();
        end.threw = true;
    }
    return end;
}

FinishRequest end_of(const AtomicClaim& claim, std::uint64_t version, RecordStatus status, const Response& response) {
    FinishRequest request;
    request.trace_id = claim.trace_id;
    request.version = version;
    request.owner = claim.owner;
    request.status = status;
    request.response = &response;
    request.retention_millis = claim.retention_millis;
    return request;
}

bool must_hold_key(const AtomicClaim& claim, const AtomicReport& report) {
    return report.failure && claim.holds_key && claim.holds_key(report.failure);
}

bool has_died(const Execution& execution) {
    const auto& state = execution.state();
    return state && state->watch && state->watch->has_died();
}

FinishRequest hold_of(const AtomicClaim& claim, std::uint64_t version, std::string_view hold_mark) {
    FinishRequest request = end_of(claim, version, RecordStatus::unknown, {});
    request.response = nullptr;
    request.outcome_ref = hold_mark;
    return request;
}

void set_fencing_token(const Execution& execution, const BeginOutcome& begun) {
    const auto& state = execution.state();
    if (!state) return;
    state->version.store(begun.version);
    state->attempt.store(begun.attempts);
}

Result<FinishIn> resolve(FinishIn how, const Execution& execution) {
    if (!is_terminal(how.status))
        return Error(ErrorKind::misconfigured, "finish_in accepts only the statuses SUCCESS and REJECTED", {},
                     "to report a failure, roll back and throw")
            .with_code("finish-status");
    const runtime::ExecutionState& state = *execution.state();
    if (how.retention.count() == 0) how.retention = state.retention;
    if (how.max_response_bytes == FinishIn::unset) how.max_response_bytes = state.max_response_bytes;
    if (how.table.empty() && state.store) how.table = payload::without_seals(*state.store).table_name();
    if (how.table.empty()) how.table = default_table;
    return how;
}

Result<Response> response_to_store(const Execution& execution, const FinishIn& how, const Response& response,
                                   std::size_t store_limit) {
    if (auto reached = runtime::reach_own_commit(execution.state().get()); !reached) return reached.error();
    return response_to_store(execution, execution.fencing_token(), response, how.max_response_bytes, how.retention,
                             store_limit);
}

FinishRequest end_of(const Execution& execution, const FinishIn& how, const Response& response) {
    FinishRequest request;
    request.trace_id = execution.trace_id();
    request.version = execution.fencing_token();
    request.owner = execution.state()->owner;
    request.status = how.status;
    request.response = &response;
    request.retention_millis = how.retention.count();
    return request;
}

Error no_transaction(const char* begin) {
    return Error(ErrorKind::misconfigured, "finish_in needs an open transaction", {},
                 std::string("run ") + begin + " first")
        .with_code("no-transaction");
}

Error not_read_committed() {
    return Error(ErrorKind::misconfigured, "finish_in needs a transaction with the isolation level READ COMMITTED", {},
                 "run SET TRANSACTION ISOLATION LEVEL READ COMMITTED at the start of the transaction")
        .with_code("isolation-level");
}

Error taken_over() {
    return Error(ErrorKind::unavailable, "another attempt has taken over this record", {},
                 "roll the transaction back, so that the effect is not applied twice")
        .with_code("fenced-off");
}

}  // namespace nebis::driver
