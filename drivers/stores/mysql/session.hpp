// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "client/connection.hpp"
#include "sql/server_session.hpp"

#include <functional>
#include <span>
#include <vector>

namespace nebis::mysql {

class Session final : public driver::ServerSession {
public:
    /// `key_index` is the quoted name of the unique index on trace_id, or empty if there is none.
    Session(Options options, std::string table, std::string_view key_index, std::unique_ptr<Connection> connection);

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
    /// Reconnects first if the connection is unusable. After an error no transaction is left open.
    Result<Answers> run(const Script& script, Deadline deadline);
    /// `run` for a script that changes nothing. Never returns `maybe_applied`.
    Result<Answers> read(const Script& script, Deadline deadline);
    /// Continues a transaction that `run` opened, on the same connection.
    Result<Answers> resume(const Script& script, Deadline deadline);
    /// Runs a script on the current connection.
    Result<Answers> exchange(const Script& script, Deadline deadline);

    // maintenance.cpp
    /// True if this session holds the table's maintenance lock, until `unlock_maintenance` or the connection's end.
    Result<bool> try_lock_maintenance(Deadline deadline);
    void unlock_maintenance(Deadline deadline);
    Result<std::vector<Record>> recover_table(const RecoverRequest& request, StoreMillis horizon, Deadline deadline);
    /// Deletes expired records, or moves them into the archive if that is enabled.
    Result<std::size_t> clean_table(std::size_t limit, Deadline deadline);

    // archive.cpp
    Result<std::size_t> archive_expired(std::size_t limit, Deadline deadline);
    void write_archive_copy(Script& script, std::span<const std::string_view> ids) const;
    /// Deletes archive rows that are past `archive-keep-days`.
    Result<std::size_t> clean_archive(std::size_t limit, Deadline deadline);

    // begins.cpp
    /// Inserts all rows if every key is free. Otherwise the script fails with an `is_guard` error.
    void write_new(Script& script, std::span<const BeginRequest> in) const;
    void begin_batch(std::span<const BeginRequest> in, Begun out, Deadline deadline);
    /// Inserts a single key in one round trip. While repeats keep coming, that trip also reads its row.
    Result<void> begin_one(std::span<const BeginRequest> in, Begun out, Deadline deadline);
    void note_repeats(bool had_repeat) noexcept;
    void retry_without_bodies(std::span<const BeginRequest> in, Begun out, Deadline deadline);
    Result<void> insert_all(std::span<const BeginRequest> in, Begun out, Deadline deadline);
    /// Continues after `insert_all` has failed.
    void insert_each(std::span<const BeginRequest> in, Begun out, const Error& of_batch, Deadline deadline);
    using Insert = std::function<void(std::span<const BeginRequest>, Begun)>;
    /// Answers the keys that have a row, and calls `insert` with the others, even if there are none.
    void look_then_insert(std::span<const BeginRequest> in, Begun out, Deadline deadline, const Insert& insert);
    static void settle_new(std::span<const BeginRequest> in, const Answer& clock, Begun out);
    Result<void> begin_free_ones(std::span<const BeginRequest> in, Begun out, Deadline deadline);
    /// Returns the requests that have no row and are not late.
    std::vector<std::size_t> look_at(std::span<const BeginRequest> in, Indexes which, Begun out, Deadline deadline);
    /// The part of `look_at` that follows the read.
    std::vector<std::size_t> settle_seen(std::span<const BeginRequest> in, Indexes which, const Answer& rows,
                                         StoreMillis now, Begun out, Deadline deadline);
    Result<void> take_over(std::span<const BeginRequest> in, Indexes which, Begun out, Deadline deadline) override;
    Result<void> write_batch(std::span<const FinishRequest> finishes, Finished finished,
                             std::span<const BeginRequest> begins, Begun begun, Deadline deadline) override;
    Result<void> finish_and_insert_all(std::span<const FinishRequest> finishes, Finished finished,
                                       std::span<const BeginRequest> begins, Begun begun, Deadline deadline);

    // finishes.cpp
    /// Returns the index of the answer that `settle_finishes` needs.
    std::size_t write_finishes(Script& script, std::span<const FinishRequest> in) const;
    static void settle_finishes(const Answer& told, Finished out);
    Result<void> finish_batch(std::span<const FinishRequest> in, Finished out, Deadline deadline) override;
    Result<std::optional<StoreMillis>> finish_waiting(const FinishRequest& request, Deadline deadline) override;
    Result<void> finish_with_tombstone(FinishRequest request, Finished out, Deadline deadline);
    Result<void> renew_batch(std::span<const RenewRequest> in, Renewed out, Deadline deadline) override;

    // schema/row_rewriter.cpp
    Result<void> rewrite_batch(std::span<const RewriteRequest> in, std::span<Result<bool>> out, Deadline deadline);

    /// Writes `trace_id IN (x'…',…)` for the keys of a batch.
    template <class Requests>
    void write_keys(Script& script, const Requests& in) const {
        script.sql("trace_id IN (");
        listed(script, in, [&](const auto& one) { script.bytes(one.trace_id); });
        script.sql(")");
    }

    Options options_;
    std::string table_, quoted_, archive_;
    /// The table, for a statement that locks several keys. InnoDB would scan a small table. That locks a row before its
    /// key, which deadlocks with a finish in the application's transaction.
    std::string by_key_;
    driver::Watched watched_;
    std::unique_ptr<Connection> connection_;
    int looks_first_ = 0;  ///< so many further batches look for their rows before they insert
};

}  // namespace nebis::mysql
