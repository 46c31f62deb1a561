// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "client/connection.hpp"
#include "client/errors.hpp"
#include "sql/server_session.hpp"
#include "standby_barrier.hpp"

#include <initializer_list>
#include <span>

namespace nebis::postgres {

class Session final : public driver::ServerSession {
public:
    /// `connection` must be prepared for `use`.
    Session(Options options, std::string table, Use use, std::unique_ptr<Connection> connection,
            std::shared_ptr<StandbyBarrier> barrier)
        : ServerSession(perhaps_one_row, is_lock_fault),
          options_(std::move(options)),
          table_(std::move(table)),
          use_(use),
          watched_(connection->watched()),
          connection_(std::move(connection)),
          barrier_(std::move(barrier)) {}

    void begin(std::span<const BeginRequest> in, Begun out, Deadline deadline) override;
    void find(std::span<const FindRequest> in, std::span<Result<FindOutcome>> out, Deadline deadline) override;
    Result<std::vector<Record>> recover(const RecoverRequest& request, Deadline deadline) override;
    Result<std::size_t> clean(const CleanRequest& request, Deadline deadline) override;
    Result<bool> purge(std::string_view trace_id, std::uint64_t version, Deadline deadline) override {
        return purge_one(trace_id, version, deadline);
    }
    Result<std::vector<bool>> purge_batch(std::span<const PurgeRequest> in, Deadline deadline) override;
    Result<RowPage> page(std::string_view after, std::size_t limit, Deadline deadline) override;
    Result<RowPage> archive_page(driver::ArchivePlace after, std::size_t limit, Deadline deadline) override;
    void rewrite(std::span<const RewriteRequest> in, std::span<Result<bool>> out, Deadline deadline) override;
    Result<std::unique_ptr<RowRewriter>> archive(Deadline deadline) override;
    Result<Leases> leases(Deadline deadline) override;
    Result<Backlog> backlog(Deadline deadline) override;
    Result<StoreMillis> now(Deadline deadline) override;
    Result<std::string> key_rule(std::string_view operation, std::string_view digest, bool accept,
                                 Deadline deadline) override;

private:
    /// Reconnects first if the connection is unusable.
    Result<std::vector<Rows>> run(std::initializer_list<Step> steps, Deadline deadline);
    /// `run` for steps that change nothing. Never returns `maybe_applied`.
    Result<std::vector<Rows>> read(std::initializer_list<Step> steps, Deadline deadline);

    Result<void> begin_batch(std::span<const BeginRequest> in, Begun out, Deadline deadline);
    /// After the commit, sets each outcome from the rows that `insert_new` and `look_at_others` returned.
    void settle_begun(std::span<const BeginRequest> in, const Rows& inserted, const Rows& others, Begun out,
                      Deadline deadline);
    /// Reads the rows of the begins that inserted nothing, and decides their outcomes.
    void look_at(std::span<const BeginRequest> in, Indexes which, Begun out, Deadline deadline);
    Result<void> take_over(std::span<const BeginRequest> in, Indexes which, Begun out, Deadline deadline) override;
    Result<void> write_batch(std::span<const FinishRequest> finishes, Finished finished,
                             std::span<const BeginRequest> begins, Begun begun, Deadline deadline) override;
    Result<void> finish_batch(std::span<const FinishRequest> in, Finished out, Deadline deadline) override;
    Result<std::optional<StoreMillis>> finish_waiting(const FinishRequest& request, Deadline deadline) override;
    static void settle_finished(const Rows& finished, Finished out);
    Result<void> renew_batch(std::span<const RenewRequest> in, Renewed out, Deadline deadline) override;

    /// Runs one clean-up statement and returns the number of rows. **Errors**: "upkeep-elsewhere".
    Result<std::size_t> remove_rows(Sql sql, const Params& params, Deadline deadline);
    Result<std::size_t> archive_expired(std::size_t limit, Deadline deadline);

    Options options_;
    std::string table_;
    Use use_;
    driver::Watched watched_;
    std::unique_ptr<Connection> connection_;
    std::shared_ptr<StandbyBarrier> barrier_;
};

}  // namespace nebis::postgres
