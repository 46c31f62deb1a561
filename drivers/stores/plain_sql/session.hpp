// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/backlog.hpp"
#include "nebis/batch_purge.hpp"
#include "nebis/lease_census.hpp"
#include "rewriter.hpp"
#include "write_batch.hpp"

namespace nebis::plain_sql {

/// Holds no connection between calls.
class Session final : public StoreSession,
                      public Rewriter,
                      public LeaseCensus,
                      public BacklogCensus,
                      public BatchPurge {
public:
    explicit Session(const std::shared_ptr<Database>& database) : Rewriter(database, false) {}

    void begin(std::span<const BeginRequest> in, std::span<Result<BeginOutcome>> out, Deadline deadline) override {
        write({}, {}, in, out, deadline);
    }
    void finish(std::span<const FinishRequest> in, std::span<Result<FinishOutcome>> out, Deadline deadline) override {
        write(in, out, {}, {}, deadline);
    }
    void write(std::span<const FinishRequest> finishes, std::span<Result<FinishOutcome>> finished,
               std::span<const BeginRequest> begins, std::span<Result<BeginOutcome>> begun, Deadline deadline) override;
    void renew(std::span<const RenewRequest> in, std::span<Result<RenewOutcome>> out, Deadline deadline) override;
    void find(std::span<const FindRequest> in, std::span<Result<FindOutcome>> out, Deadline deadline) override;
    Result<StoreMillis> now(Deadline deadline) override;
    Result<std::string> key_rule(std::string_view operation, std::string_view digest, bool accept,
                                 Deadline deadline) override;

    // In maintenance.cpp.
    Result<std::vector<Record>> recover(const RecoverRequest& request, Deadline deadline) override;
    Result<std::size_t> clean(const CleanRequest& request, Deadline deadline) override;
    Result<bool> purge(std::string_view trace_id, std::uint64_t version, Deadline deadline) override {
        return purge_one(trace_id, version, deadline);
    }
    Result<std::vector<bool>> purge_batch(std::span<const PurgeRequest> in, Deadline deadline) override;
    Result<Leases> leases(Deadline deadline) override;
    Result<Backlog> backlog(Deadline deadline) override;

private:
    /// Sets every outcome. A batch that one row may have failed is split in halves. With `quickly`, a batch without
    /// finishes tries `quick_claim` first.
    void write_or_split(const Batch& batch, Deadline deadline, bool quickly = true);
    /// Completes the begins that `quick_claim` left open.
    void begin_rest(const Batch& batch, std::span<const std::size_t> open, Deadline deadline);
    /// For a batch of one: writes it without the body that was too large, if it has one.
    void write_without_body(Batch batch, Deadline deadline);
    /// Completes a finish that its batch did not apply. A locked row is tried again until `patience`.
    Result<FinishOutcome> settle(const FinishRequest& request, Deadline patience, Deadline deadline);
};

}  // namespace nebis::plain_sql
