// SPDX-License-Identifier: Apache-2.0
#include "sql/server_session.hpp"

#include "toolkit/batch_fallback.hpp"
#include "toolkit/skipped_finishes.hpp"

namespace nebis::driver {

FinishOutcome applied_at(StoreMillis now) {
    FinishOutcome done;
    done.applied = true;
    done.now = now;
    return done;
}

void add_to_page(RowPage& page, Result<Record> record) {
    if (record)
        page.rows.push_back(*std::move(record));
    else
        ++page.unreadable;
}

void ServerSession::finish(std::span<const FinishRequest> in, Finished out, Deadline deadline) {
    finish_unlocked(in, out, deadline);
    finish_skipped(in, out, deadline);
}

void ServerSession::finish_unlocked(std::span<const FinishRequest> in, Finished out, Deadline deadline) {
    in_one_or_each(
        in, out, [&](auto some, auto outcomes) { return finish_batch(some, outcomes, deadline); }, perhaps_one_row_,
        [](const FinishRequest&, Result<FinishOutcome>&) {});
}

void ServerSession::renew(std::span<const RenewRequest> in, Renewed out, Deadline deadline) {
    in_one_or_each(
        in, out, [&](auto some, auto outcomes) { return renew_batch(some, outcomes, deadline); }, perhaps_one_row_,
        [&](const RenewRequest&, Result<RenewOutcome>& one) {
            if (is_lock_fault_(one.error())) one = RenewOutcome{RenewOutcome::Kind::locked, 0};
        });
}

void ServerSession::write(std::span<const FinishRequest> finishes, Finished finished,
                          std::span<const BeginRequest> begins, Begun begun, Deadline deadline) {
    if (!finishes.empty() && !begins.empty()) {
        const auto written = write_batch(finishes, finished, begins, begun, deadline);
        if (written) return finish_skipped(finishes, finished, deadline);
        if (!perhaps_one_row_(written.error())) {
            fill(finished, written.error());
            return fill(begun, written.error());
        }
        // Nothing was applied. One row may be the cause, so retry finishes and begins separately.
    }
    finish(finishes, finished, deadline);
    begin(begins, begun, deadline);
}

void ServerSession::take_over_each(std::span<const BeginRequest> in, Indexes which, Begun out, Deadline deadline) {
    if (which.empty()) return;
    const auto taken = take_over(in, which, out, deadline);
    if (taken) return;
    for (const auto i : which) out[i] = taken.error();
    if (which.size() == 1 || !perhaps_one_row_(taken.error())) return;
    for (const auto i : which)
        if (auto one = take_over(in, std::span(&i, 1), out, deadline); !one) out[i] = std::move(one).error();
}

void ServerSession::finish_skipped(std::span<const FinishRequest> in, Finished out, Deadline deadline) {
    settle_skipped(
        in, out, [&](auto some, auto outcomes) { finish_unlocked(some, outcomes, deadline); },
        [&](const FinishRequest& one) { return finish_alone(one, deadline); });
}

Result<FinishOutcome> ServerSession::finish_alone(const FinishRequest& request, Deadline deadline) {
    const FindRequest key{request.trace_id};
    Result<FindOutcome> found = FindOutcome{};
    find(std::span(&key, 1), std::span(&found, 1), deadline);
    if (found && found->record) {
        protocol::RowHead head;
        head.status = found->record->status;
        head.version = found->record->version;
        head.owner = found->record->owner;
        // If the row still matches, it was skipped because it was locked, most likely by a renewal.
        if (protocol::may_finish(head, request)) {
            auto waited = finish_waiting(request, deadline);
            if (!waited) return std::move(waited).error();
            if (*waited) return applied_at(**waited);
            found = FindOutcome{};
            find(std::span(&key, 1), std::span(&found, 1), deadline);
        }
    }
    if (!found) return std::move(found).error();
    FinishOutcome done;
    done.now = found->now;
    done.current = std::move(found->record);
    return done;
}

std::unique_ptr<RowRewriter> ServerSession::archive_rewriter(std::unique_ptr<ServerSession> session) {
    struct Archive final : RowRewriter {
        explicit Archive(std::unique_ptr<ServerSession> table) : rows(std::move(table)) {}
        Result<RowPage> page(std::string_view after, std::size_t limit, Deadline deadline) override {
            return rows->archive_page(archive_place(after), limit, deadline);
        }
        void rewrite(std::span<const RewriteRequest> in, std::span<Result<bool>> out, Deadline deadline) override {
            rows->rewrite(in, out, deadline);
        }
        std::unique_ptr<ServerSession> rows;
    };
    return std::make_unique<Archive>(std::move(session));
}

}  // namespace nebis::driver
