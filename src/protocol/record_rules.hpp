// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/store.hpp"

#include <cstdint>

/// What begin, finish, renew, recover and clean decide about one row: the rules of store.hpp as plain functions, for
/// the stores that read a row, decide, and write it back while nobody else can (memory under its mutex, SQLite under
/// its write lock). A store that decides inside its SQL statement says the same thing there; the conformance suite
/// holds both to it.
namespace nebis::protocol {

/// The columns that decide.
struct RowHead {
    RecordStatus status = RecordStatus::processing;
    std::uint64_t version = 0;
    Owner owner;
    std::uint32_t attempts = 1;
    RequestHash request_hash;
    StoreMillis lease_expire_time = 0;
    StoreMillis expire_time = 0;
    StoreMillis update_time = 0;
};

/// One reading of the store's clock.
struct StoreTime {
    StoreMillis millis = 0;
    std::uint64_t micros = 0;
};

enum class BeginVerdict : std::uint8_t {
    counts_as_new,  ///< final and expired: written over, attempts start again
    run_again,      ///< FAIL
    take_over,      ///< its owner had not finished
    lapse,          ///< its lease is over and nobody may take it over: write UNKNOWN, answer `unknown`
    in_progress,
    finished,
    mismatch,
    unknown,
    other_scheme,
};

/// A row without a lease (0: written by an older version, or by hand) is held until its own retention ends, never free
/// at once (C13).
StoreMillis lease_end(const RowHead& row) noexcept;
bool lease_over(const RowHead& row, StoreMillis now) noexcept;
bool retention_over(const RowHead& row, StoreMillis now) noexcept;

bool late(const BeginRequest& request, StoreMillis now) noexcept;

BeginVerdict judge_begin(const RowHead& row, const BeginRequest& request, StoreMillis now) noexcept;

bool acquires(BeginVerdict verdict) noexcept;

/// ◆ The fencing token grows at every take-over and over deletes; `floor` is the greatest version that a deleted row
/// had.
std::uint64_t next_version(std::uint64_t row_version, std::uint64_t floor, const StoreTime& now) noexcept;

/// The row after an insert (`existing` null) or a take-over.
RowHead begun_row(const RowHead* existing, BeginVerdict verdict, const BeginRequest& request, std::uint64_t floor,
                  const StoreTime& now) noexcept;

/// `record` is left out where the verdict needs none.
BeginOutcome refused_begin(const RowHead& row, BeginVerdict verdict, StoreMillis now);

bool may_finish(const RowHead& row, const FinishRequest& request) noexcept;

/// The lease is over and the owner has not finished: recovery, or `lapse` of a begin.
void lapse_row(RowHead& row, const StoreTime& now) noexcept;

/// Finishing ends the lease, so that an asker of an UNKNOWN row need not wait for the rest of it; PROCESSING over
/// PROCESSING keeps it.
void finish_row(RowHead& row, const FinishRequest& request, const StoreTime& now) noexcept;

/// A late renewal of a row that is still PROCESSING and still ours succeeds: nobody took it over, so nothing was lost.
/// That is what lets owners live through a store that was away, or locked by one long transaction, for more than a
/// lease.
bool may_renew(const RowHead& row, const RenewRequest& request, StoreMillis now) noexcept;

void renew_row(RowHead& row, const RenewRequest& request, const StoreTime& now) noexcept;

bool may_recover(const RowHead& row, const RecoverRequest& request, StoreMillis now) noexcept;

bool may_clean(const RowHead& row, StoreMillis now) noexcept;

}  // namespace nebis::protocol
