// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/backlog.hpp"
#include "nebis/batch_purge.hpp"
#include "nebis/rewrite.hpp"
#include "record_index.hpp"

namespace nebis::elasticsearch {

/// session.cpp has the calls that requests make, and maintenance.cpp the others.
class Session final : public StoreSession, public BacklogCensus, public BatchPurge, public RowRewriter {
public:
    explicit Session(std::shared_ptr<RecordIndex> table) : table_(std::move(table)) {}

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
    Result<StoreMillis> now(Deadline deadline) override { return table_->now(deadline); }
    Result<std::string> key_rule(std::string_view operation, std::string_view digest, bool accept,
                                 Deadline deadline) override {
        return table_->put_key_rule(operation, digest, accept, deadline);
    }

    Result<std::vector<Record>> recover(const RecoverRequest& request, Deadline deadline) override;
    Result<std::size_t> clean(const CleanRequest& request, Deadline deadline) override;
    Result<bool> purge(std::string_view trace_id, std::uint64_t version, Deadline deadline) override {
        return purge_one(trace_id, version, deadline);
    }
    Result<std::vector<bool>> purge_batch(std::span<const PurgeRequest> in, Deadline deadline) override;
    Result<Backlog> backlog(Deadline deadline) override;
    Result<RowPage> page(std::string_view after, std::size_t limit, Deadline deadline) override;
    void rewrite(std::span<const RewriteRequest> in, std::span<Result<bool>> out, Deadline deadline) override;

private:
    const std::shared_ptr<RecordIndex> table_;
};

}  // namespace nebis::elasticsearch
