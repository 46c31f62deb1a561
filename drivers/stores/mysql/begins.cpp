// SPDX-License-Identifier: Apache-2.0
#include "client/errors.hpp"
#include "commit_locks.hpp"
#include "idle_timeout.hpp"
#include "payload/record_details.hpp"
#include "requests.hpp"
#include "session.hpp"
#include "toolkit/batch_fallback.hpp"

#include <algorithm>
#include <limits>
#include <numeric>
#include <optional>
#include <utility>

// Begins avoid lock waits. A key that has a row is never inserted, because an INSERT would wait for a session that is
// changing the row. A new key is inserted under a named lock, taken without waiting. A row is changed only after FOR
// UPDATE SKIP LOCKED. One wait remains: until InnoDB has purged a deleted key, inserts lock the gap beside it, and two
// of them may deadlock. The one that fails is retried.
namespace nebis::mysql {

using driver::acquired;
using driver::in_progress_at;
using driver::late_at;
using protocol::RowHead;
using protocol::StoreTime;

namespace {

/// A look costs one read, and a failed insert a transaction. So after a repeat, this many batches look first.
constexpr int looks_after_a_repeat = 8;

/// Sets @free to whether all keys were locked. This is a separate statement: within one statement the server may look
/// for a key before it takes the lock, and miss a row that was inserted in between.
void write_key_locks(Script& script, const std::string& table, std::span<const BeginRequest> in) {
    script.open("SELECT TRUE");
    for (const auto& one : in) {
        script.sql(" AND ");
        write_key_lock(script, table, one.trace_id);
    }
    script.sql(" INTO @free").close();
}

/// An expression that clears @free if the request is late or its key has a row.
void write_is_free(Script& script, const std::string& quoted, const BeginRequest& request) {
    script.sql("@free:=(@free");
    if (request.not_after != 0) script.sql(" AND @ms<=").number(request.not_after);
    script.sql(" AND NOT EXISTS (SELECT 1 FROM ").sql(quoted).sql(" WHERE trace_id=").bytes(request.trace_id).sql("))");
}

/// A statement that inserts the row only if @free is true.
void write_insert_if_free(Script& script, const std::string& quoted, const BeginRequest& request) {
    // On MariaDB, INSERT … SELECT takes the table's AUTO_INCREMENT lock, so a wait for one key would block all inserts.
    // MySQL does not by default, but has no IF outside procedures. Each server executes only its own comments.
    script.open("/*M! IF @free THEN */INSERT INTO ").sql(quoted).sql(new_columns);
    script.sql("/*M! VALUES (*//*!80000 SELECT */");
    write_values(script, request);
    script.sql("/*M! );END IF *//*!80000 FROM DUAL WHERE @free */").close();
}

}  // namespace

// ---- new keys

void Session::write_new(Script& script, std::span<const BeginRequest> in) const {
    StoreMillis not_after = std::numeric_limits<StoreMillis>::max();
    for (const auto& one : in)
        if (one.not_after != 0) not_after = std::min(not_after, one.not_after);
    write_key_locks(script, table_, in);
    // A NULL version makes the INSERT fail. This uses SELECT … INTO, because InnoDB locks the rows that a SET reads.
    script.open("SELECT IF(@free AND @ms<=")
        .number(not_after)
        .sql(" AND NOT EXISTS (SELECT 1 FROM ")
        .sql(quoted_)
        .sql(" WHERE ");
    write_keys(script, in);
    script.sql("),");
    write_new_version(script, table_);
    script.sql(",NULL) INTO @v").close();
    script.open("INSERT INTO ").sql(quoted_).sql(new_columns).sql(" VALUES ");
    listed(script, in, [&](const BeginRequest& one) {
        script.sql("(");
        write_values(script, one);
        script.sql(")");
    });
    script.close();
}

void Session::settle_new(std::span<const BeginRequest> in, const Answer& clock, Begun out) {
    const auto version = static_cast<std::uint64_t>(clock.number(0, 1));
    for (std::size_t i = 0; i < in.size(); ++i) out[i] = acquired(version, 1, in[i].owner, clock.number(0, 0));
}

void Session::begin(std::span<const BeginRequest> in, Begun out, Deadline deadline) {
    if (in.empty()) return;
    begin_batch(in, out, deadline);
    retry_without_bodies(in, out, deadline);
}

void Session::retry_without_bodies(std::span<const BeginRequest> in, Begun out, Deadline deadline) {
    for (std::size_t i = 0; i < in.size(); ++i) {
        if (out[i] || !is_too_big(out[i].error()) || in[i].request_snapshot.empty()) continue;
        // The server cannot accept a snapshot this large. Retry without the body: the hash identifies the request.
        BeginRequest bare = in[i];
        bare.request_snapshot =
            bare.request_snapshot.substr(0, payload::details_size(bare.request_snapshot, bare.request_hash));
        begin_batch(std::span(&bare, 1), out.subspan(i, 1), deadline);
    }
}

void Session::begin_batch(std::span<const BeginRequest> in, Begun out, Deadline deadline) {
    if (in.size() == 1 && !in.front().journal) {
        if (const auto begun = begin_one(in, out, deadline); !begun) insert_each(in, out, begun.error(), deadline);
        return;
    }
    if (looks_first_ == 0 || std::ranges::all_of(in, &BeginRequest::journal)) {
        const auto inserted = insert_all(in, out, deadline);
        if (inserted) return;
        if (!is_guard(inserted.error())) return insert_each(in, out, inserted.error(), deadline);
    }
    look_then_insert(in, out, deadline, [&](std::span<const BeginRequest> fresh, Begun outcomes) {
        if (fresh.empty()) return;
        if (const auto inserted = insert_all(fresh, outcomes, deadline); !inserted)
            insert_each(fresh, outcomes, inserted.error(), deadline);
    });
}

Result<void> Session::begin_one(std::span<const BeginRequest> in, Begun out, Deadline deadline) {
    const BeginRequest& one = in.front();
    const std::size_t which[] = {0};
    Script script;
    // The look is a fifth of the server's work for a new key, and saves a repeat one round trip.
    std::optional<std::size_t> found;
    if (looks_first_ > 0) {
        open_look(script, in, which);
        found = script.sql(quoted_).sql(" WHERE trace_id=").bytes(one.trace_id).close();
    }
    write_open(script);
    write_clock(script);
    write_key_locks(script, table_, in);
    write_new_version(script.open("SELECT @ms,@v:="), table_);
    write_is_free(script.sql(","), quoted_, one);
    const auto facts = script.close();
    write_insert_if_free(script, quoted_, one);
    CommitLocks().add(in).write_commit(script);
    const auto answers = run(script, deadline);
    if (!answers) return answers.error();
    const Answer& clock = (*answers)[facts];
    const bool inserted = clock.number(0, 2) == 1;
    note_repeats(!inserted);
    if (inserted)
        settle_new(in, clock, out);
    else if (found && (*answers)[*found].size() > 0)
        settle_seen(in, which, (*answers)[*found], clock.number(0, 0), out, deadline);
    else
        look_at(in, which, out, deadline);
    return {};
}

void Session::note_repeats(bool had_repeat) noexcept {
    if (had_repeat)
        looks_first_ = looks_after_a_repeat;
    else if (looks_first_ > 0)
        --looks_first_;
}

void Session::look_then_insert(std::span<const BeginRequest> in, Begun out, Deadline deadline, const Insert& insert) {
    std::vector<std::size_t> all(in.size());
    std::iota(all.begin(), all.end(), 0);
    const std::vector<std::size_t> missing = look_at(in, all, out, deadline);
    note_repeats(missing.size() < in.size());
    std::vector<BeginRequest> fresh;
    fresh.reserve(missing.size());
    for (const auto i : missing) fresh.push_back(in[i]);
    std::vector<Result<BeginOutcome>> outcomes(fresh.size(), BeginOutcome{});
    insert(fresh, outcomes);
    for (std::size_t n = 0; n < missing.size(); ++n) out[missing[n]] = std::move(outcomes[n]);
}

Result<void> Session::insert_all(std::span<const BeginRequest> in, Begun out, Deadline deadline) {
    return finish_and_insert_all({}, {}, in, out, deadline);
}

void Session::insert_each(std::span<const BeginRequest> in, Begun out, const Error& of_batch, Deadline deadline) {
    if (!perhaps_one_row(of_batch)) return driver::fill(out, of_batch);
    driver::in_one_or_each(
        in, out,
        [&](std::span<const BeginRequest> some, Begun outcomes) { return begin_free_ones(some, outcomes, deadline); },
        perhaps_one_row,
        [&](const BeginRequest& request, Result<BeginOutcome>& one) {
            // Another session is changing the row, or inserting the key without its named lock.
            if (is_lock_fault(one.error())) one = in_progress_at(0);
            if (one || !is_duplicate(one.error())) return;
            // The other session has committed. Find out which unique index refused the row: the key's, or another.
            const std::size_t alone = 0;
            Result<BeginOutcome> seen(BeginOutcome{});
            look_at(std::span(&request, 1), std::span(&alone, 1), std::span(&seen, 1), deadline);
            if (!seen || seen->kind != BeginOutcome::Kind::in_progress || seen->version != 0) {
                one = std::move(seen);
                return;
            }
            // No row: either another index refused it, or clean-up has deleted it and the key is free.
            auto again = begin_free_ones(std::span(&request, 1), std::span(&one, 1), deadline);
            if (!again) one = is_lock_fault(again.error()) ? in_progress_at(0) : Result<BeginOutcome>(again.error());
        });
}

Result<void> Session::begin_free_ones(std::span<const BeginRequest> in, Begun out, Deadline deadline) {
    Script script;
    write_open(script);
    write_clock(script);
    script.open("SELECT ");
    write_new_version(script, table_);
    script.sql(" INTO @v").close();
    std::vector<std::size_t> free;
    for (const auto& one : in) {
        write_key_locks(script, table_, std::span(&one, 1));
        write_is_free(script.open("SELECT "), quoted_, one);
        free.push_back(script.close());
        write_insert_if_free(script, quoted_, one);
    }
    const auto clock = script.statement("SELECT @ms,@v");
    CommitLocks().add(in).write_commit(script);
    auto answers = run(script, deadline);
    if (!answers) return std::move(answers).error();
    std::vector<std::size_t> left;
    for (std::size_t i = 0; i < in.size(); ++i) {
        if ((*answers)[free[i]].number(0, 0) == 1)
            settle_new(in.subspan(i, 1), (*answers)[clock], out.subspan(i, 1));
        else
            left.push_back(i);
    }
    if (!left.empty()) look_at(in, left, out, deadline);
    return {};
}

// ---- keys that have a row

namespace {

/// Returns the index of the request with this trace id. The batch is sorted by trace id.
std::size_t place(std::span<const BeginRequest> in, std::string_view trace_id) {
    const auto at = std::lower_bound(in.begin(), in.end(), trace_id,
                                     [](const BeginRequest& one, auto key) { return one.trace_id < key; });
    return static_cast<std::size_t>(at - in.begin());
}

/// The key of one selected request, in the form that `write_keys` takes.
struct Chosen {
    std::string_view trace_id;
};
std::vector<Chosen> chosen(std::span<const BeginRequest> in, std::span<const std::size_t> which) {
    std::vector<Chosen> keys;
    for (const auto i : which) keys.push_back({in[i].trace_id});
    return keys;
}

}  // namespace

std::vector<std::size_t> Session::look_at(std::span<const BeginRequest> in, Indexes which, Begun out,
                                          Deadline deadline) {
    Script script;
    write_clock(script);
    const auto clock = script.statement("SELECT @ms");
    open_look(script, in, which);
    script.sql(quoted_).sql(" WHERE ");
    write_keys(script, chosen(in, which));
    const auto found = script.close();
    auto answers = read(script, deadline);
    if (!answers) {
        for (const auto i : which) out[i] = answers.error();
        return {};
    }
    return settle_seen(in, which, (*answers)[found], (*answers)[clock].number(0, 0), out, deadline);
}

std::vector<std::size_t> Session::settle_seen(std::span<const BeginRequest> in, Indexes which, const Answer& rows,
                                              StoreMillis now, Begun out, Deadline deadline) {
    // A key without a row is being inserted by another session, unless the request was late.
    for (const auto i : which) out[i] = protocol::late(in[i], now) ? late_at(now) : in_progress_at(now);
    std::vector<std::size_t> existing, missing(which.begin(), which.end());
    std::erase_if(missing, [&](std::size_t i) { return protocol::late(in[i], now); });
    for (std::size_t row = 0; row < rows.size(); ++row) {
        const auto i = place(in, rows.bytes(row, 0));
        std::erase(missing, i);
        if (protocol::late(in[i], now)) continue;
        if (driver::judge_unlocked(RecordRow{rows, row}, in[i], now, incomplete_rollback_mark, out[i]))
            existing.push_back(i);
    }
    std::sort(existing.begin(), existing.end());
    take_over_each(in, existing, out, deadline);
    return missing;
}

Result<void> Session::take_over(std::span<const BeginRequest> in, Indexes which, Begun out, Deadline deadline) {
    Script holding;
    write_open(holding);
    open_look(holding, in, which);
    holding.sql(by_key_).sql(" WHERE ");
    write_keys(holding, chosen(in, which));
    const auto locked = holding.sql(" FOR UPDATE SKIP LOCKED").close();
    write_clock(holding);  // after the locks are taken
    const auto clock = holding.statement("SELECT @ms,@us");
    auto held = run(holding, deadline);
    if (!held) return surely_not_applied(std::move(held).error());
    const StoreTime time{(*held)[clock].number(0, 0), static_cast<std::uint64_t>((*held)[clock].number(0, 1))};
    const Answer& rows = (*held)[locked];
    for (const auto i : which) out[i] = in_progress_at(time.millis);
    Script writing;
    for (std::size_t row = 0; row < rows.size(); ++row) {
        const auto i = place(in, rows.bytes(row, 0));
        const auto take = [&](const RowHead& head, const RowHead& made) {
            write_taken(writing, quoted_, in[i], head, made);
        };
        const auto lapse = [&](const RowHead& head) {
            writing.open("UPDATE ").sql(quoted_).sql(" SET status=4,update_time=").number(time.millis);
            writing.sql(" WHERE trace_id=").bytes(in[i].trace_id);
            writing.sql(" AND version=").number(static_cast<std::int64_t>(head.version)).sql(" AND status=0").close();
        };
        driver::judge_locked(RecordRow{rows, row}, in[i], time, incomplete_rollback_mark, out[i], take, lapse);
    }
    if (writing.statements() == 0) {
        connection_->tidy(deadline);
        return {};
    }
    const std::size_t written = writing.statements();
    CommitLocks().add(in).write_commit(writing);
    auto done = resume(writing, deadline);
    if (!done) return std::move(done).error();
    for (std::size_t i = 0; i < written; ++i)
        if ((*done)[i].affected() != 1) return driver::locked_record_changed("mysql-trigger");
    return {};
}

// ---- finishes and begins in one transaction

Result<void> Session::write_batch(std::span<const FinishRequest> finishes, Finished finished,
                                  std::span<const BeginRequest> begins, Begun begun, Deadline deadline) {
    // A begin must see the finish of its own key, so it cannot look first.
    const bool shares_key = std::ranges::any_of(finishes, [&](const FinishRequest& one) {
        return std::ranges::binary_search(begins, one.trace_id, {}, &BeginRequest::trace_id);
    });
    if (looks_first_ == 0 || shares_key) {
        auto written = finish_and_insert_all(finishes, finished, begins, begun, deadline);
        if (written || shares_key || !is_guard(written.error())) return written;
    }
    // The look may take rows over, so no error can stand for the whole batch any more.
    look_then_insert(begins, begun, deadline, [&](std::span<const BeginRequest> fresh, Begun outcomes) {
        if (!fresh.empty()) {
            const auto written = finish_and_insert_all(finishes, finished, fresh, outcomes, deadline);
            if (written) return;
            if (!perhaps_one_row(written.error())) {
                driver::fill(finished, written.error());
                return driver::fill(outcomes, written.error());
            }
        }
        finish(finishes, finished, deadline);
        if (!fresh.empty()) begin_batch(fresh, outcomes, deadline);
    });
    retry_without_bodies(begins, begun, deadline);
    return {};
}

Result<void> Session::finish_and_insert_all(std::span<const FinishRequest> finishes, Finished finished,
                                            std::span<const BeginRequest> begins, Begun begun, Deadline deadline) {
    // The script inserts all keys or fails, so it may write their journals. Of two updates of a row, the first counts.
    std::vector<FinishRequest> updates(finishes.begin(), finishes.end());
    for (const BeginRequest& one : begins)
        if (one.journal) updates.push_back(*one.journal);
    Script script;
    write_open(script);
    std::size_t held = 0;
    if (updates.empty())
        write_clock(script);
    else
        held = write_finishes(script, updates);
    write_new(script, begins);
    const auto clock = script.statement("SELECT @ms,@v");
    CommitLocks().add(updates).add(begins).write_commit(script);
    auto answers = run(script, deadline);
    if (!answers) return std::move(answers).error();
    settle_new(begins, (*answers)[clock], begun);
    if (updates.empty()) return {};
    std::vector<Result<FinishOutcome>> updated(updates.size(), FinishOutcome{});
    settle_finishes((*answers)[held], updated);
    auto journal = std::ranges::copy_n(updated.begin(), std::ssize(finishes), finished.begin()).in;
    for (std::size_t i = 0; i < begins.size(); ++i)
        if (begins[i].journal) begun[i]->wrote_journal = (*journal++)->applied;
    return {};
}

}  // namespace nebis::mysql
