// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/extend.hpp"

#include <chrono>
#include <cstdint>
#include <optional>

/// Reports, errors and helpers for `atomic` and `finish_in`, shared by all SQL stores.
namespace nebis::driver {

inline constexpr const char* default_table = "idempotent_record";

AtomicReport ended(AtomicReport::Kind kind, std::optional<Error> error = {});
/// `claim: inside` did not acquire the key.
AtomicReport found(BeginOutcome begun);
/// The body ran, but Nebis rolls it back. `error` replaces a `Rejected`, because that rejection is not recorded.
AtomicReport not_committed(AtomicReport report, Error error);

Error body_ended_it();
Error body_ignored_an_error();
Error body_left_it_unusable();
Error body_ran_too_long(std::string code);

/// The response as it is written into the record of that version, sealed if keys are configured. A body larger than
/// `max_body` goes to a spill file or is replaced by a tombstone. `store_limit` bounds body and headers together in the
/// same way. 0 means no limit. **Errors**: those of sealing; the caller must then not commit.
Result<Response> response_to_store(const Execution& execution, std::uint64_t version, const Response& response,
                                   std::size_t max_body, std::chrono::milliseconds retention,
                                   std::size_t store_limit = 0);

/// `report` holds the body's response and status, or its exception.
struct BodyEnd {
    AtomicReport report;
    bool threw = false;  ///< an exception other than `Rejected`: roll back
};
BodyEnd run_body(const TransactionRunner::Body& body, void* transaction);

/// The request that finishes the claimed record. It points at `response`.
FinishRequest end_of(const AtomicClaim& claim, std::uint64_t version, RecordStatus status, const Response& response);

/// Whether the body's exception must keep the key taken; see `AtomicClaim::holds_key`.
bool must_hold_key(const AtomicClaim& claim, const AtomicReport& report);
/// True after a crash test's death. A killed process learns nothing from its rollback, and cannot hold its key.
bool has_died(const Execution& execution);
/// The request that makes the claimed record UNKNOWN, so that no retry takes it over.
FinishRequest hold_of(const AtomicClaim& claim, std::uint64_t version, std::string_view hold_mark);

/// `claim: inside`: gives the execution its fencing token and its attempt number.
void set_fencing_token(const Execution& execution, const BeginOutcome& begun);

// ---- finish_in

/// Fills the unset fields from the operation. **Errors**: `misconfigured` for a status that `finish_in` does not write.
Result<FinishIn> resolve(FinishIn how, const Execution& execution);
Result<Response> response_to_store(const Execution& execution, const FinishIn& how, const Response& response,
                                   std::size_t store_limit = 0);
/// The request that `finish_in` writes. It points at `response`.
FinishRequest end_of(const Execution& execution, const FinishIn& how, const Response& response);
Error no_transaction(const char* begin);
Error not_read_committed();
Error taken_over();

}  // namespace nebis::driver
