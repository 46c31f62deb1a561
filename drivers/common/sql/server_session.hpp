// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/backlog.hpp"
#include "nebis/batch_purge.hpp"
#include "nebis/lease_census.hpp"
#include "nebis/rewrite.hpp"
#include "sql/archive_options.hpp"
#include "sql/record_columns.hpp"
#include "toolkit/begin_outcomes.hpp"

#include <span>

namespace nebis::driver {

/// One connection to a record table on MySQL or PostgreSQL. A batch of finishes and begins takes one round trip and one
/// commit. Begins whose key has a row read it in a further round trip. If that row must change, it is locked, judged by
/// the record rules and written in a separate transaction. A failed batch is retried row by row if a single row may be
/// the cause.
class ServerSession : public StoreSession,
                      public RowRewriter,
                      public LeaseCensus,
                      public BacklogCensus,
                      public BatchPurge {
public:
    using Begun = std::span<Result<BeginOutcome>>;
    using Finished = std::span<Result<FinishOutcome>>;
    using Renewed = std::span<Result<RenewOutcome>>;
    using Indexes = std::span<const std::size_t>;

    void finish(std::span<const FinishRequest> in, Finished out, Deadline deadline) final;
    void write(std::span<const FinishRequest> finishes, Finished finished, std::span<const BeginRequest> begins,
               Begun begun, Deadline deadline) final;
    void renew(std::span<const RenewRequest> in, Renewed out, Deadline deadline) final;
    virtual Result<RowPage> archive_page(ArchivePlace after, std::size_t limit, Deadline deadline) = 0;

protected:
    using ErrorTest = bool (*)(const Error&) noexcept;
    ServerSession(ErrorTest perhaps_one_row, ErrorTest is_lock_fault)
        : perhaps_one_row_(perhaps_one_row), is_lock_fault_(is_lock_fault) {}

    // Each of these sets all its outcomes, or returns the error of the whole batch. A finish may be left skipped; see
    // `is_skipped`.
    virtual Result<void> finish_batch(std::span<const FinishRequest> in, Finished out, Deadline deadline) = 0;
    virtual Result<void> renew_batch(std::span<const RenewRequest> in, Renewed out, Deadline deadline) = 0;
    virtual Result<void> write_batch(std::span<const FinishRequest> finishes, Finished finished,
                                     std::span<const BeginRequest> begins, Begun begun, Deadline deadline) = 0;
    /// Locks and updates existing rows that change owner or become UNKNOWN.
    virtual Result<void> take_over(std::span<const BeginRequest> in, Indexes which, Begun out, Deadline deadline) = 0;
    /// Finishes one row and waits for its lock. Returns the store's time if the row was written.
    virtual Result<std::optional<StoreMillis>> finish_waiting(const FinishRequest& request, Deadline deadline) = 0;

    void take_over_each(std::span<const BeginRequest> in, Indexes which, Begun out, Deadline deadline);
    /// Wraps a session of the archive table, so that `page` walks that table.
    static std::unique_ptr<RowRewriter> archive_rewriter(std::unique_ptr<ServerSession> session);

private:
    void finish_unlocked(std::span<const FinishRequest> in, Finished out, Deadline deadline);
    void finish_skipped(std::span<const FinishRequest> in, Finished out, Deadline deadline);
    Result<FinishOutcome> finish_alone(const FinishRequest& request, Deadline deadline);

    ErrorTest perhaps_one_row_, is_lock_fault_;
};

FinishOutcome applied_at(StoreMillis now);
void add_to_page(RowPage& page, Result<Record> record);

/// Sets the outcome of a begin from a row that is not locked. Returns true if the row needs `take_over` instead.
bool judge_unlocked(const RowView auto& row, const BeginRequest& request, StoreMillis now, std::string_view hold_mark,
                    Result<BeginOutcome>& out) {
    auto judged = judge(row, request, now, hold_mark);
    if (judged && judged->needs_write()) return true;
    out = judged ? refused(row, *judged, now) : Result<BeginOutcome>(std::move(judged).error());
    return false;
}

/// Sets the outcome of a begin from a locked row. Calls `take(old, new)` or `lapse(old)` if the row must be written.
void judge_locked(const RowView auto& row, const BeginRequest& request, protocol::StoreTime time,
                  std::string_view hold_mark, Result<BeginOutcome>& out, auto take, auto lapse) {
    using protocol::BeginVerdict;
    auto judged = judge(row, request, time.millis, hold_mark);
    if (!judged) {
        out = std::move(judged).error();
    } else if (protocol::late(request, time.millis)) {
        out = late_at(time.millis);
    } else if (protocol::acquires(judged->verdict)) {
        const protocol::RowHead made = protocol::begun_row(&judged->head, judged->verdict, request, 0, time);
        take(judged->head, made);
        out = acquired(made.version, made.attempts, made.owner, time.millis);
        out->took_over = judged->verdict == BeginVerdict::take_over;
        out->counts_as_new = judged->verdict == BeginVerdict::counts_as_new;
    } else {
        out = refused(row, *judged, time.millis);
        if (judged->verdict == BeginVerdict::lapse && out) lapse(judged->head);
    }
}

}  // namespace nebis::driver
