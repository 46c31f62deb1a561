// SPDX-License-Identifier: Apache-2.0
#include "sql/atomic_attempt.hpp"

#include "sql/atomic_reports.hpp"
#include "sql/store_errors.hpp"
#include "toolkit/begin_outcomes.hpp"

#include <utility>

namespace nebis::driver {
namespace {

AtomicReport claim_failed(Error error) {
    return ended(AtomicReport::Kind::rolled_back, surely_not_applied(std::move(error)));
}

}  // namespace

std::optional<AtomicReport> AtomicAttempt::claim() {
    if (!claim_.unprotected && !claim_.has_steps) return claim_.inside ? claim_inside() : claim_before();
    if (auto started = transaction_.start(); !started) return claim_failed(std::move(started).error());
    return {};
}

std::optional<AtomicReport> AtomicAttempt::claim_before() {
    auto locked = transaction_.lock();
    if (!locked) return claim_failed(std::move(locked).error());
    if (!*locked) return ended(AtomicReport::Kind::fenced_off);
    return {};
}

std::optional<AtomicReport> AtomicAttempt::claim_inside() {
    using Kind = AtomicTransaction::Insertion::Kind;
    auto insertion = transaction_.insert();
    if (!insertion) return claim_failed(std::move(insertion).error());
    if (insertion->kind == Kind::blocked) return report_committed_row();
    if (insertion->kind == Kind::skipped) return claim_existing();
    note_acquired(acquired(insertion->version, 1, claim_.owner, insertion->now));
    return {};
}

std::optional<AtomicReport> AtomicAttempt::claim_existing() {
    auto lookup = transaction_.lock_existing();
    if (!lookup) return claim_failed(std::move(lookup).error());
    auto& [now, row, refusal] = *lookup;
    if (protocol::late(claim_.begin, now.millis)) return found(late_at(now.millis));
    if (!row) return report_committed_row();
    if (!row->has_value()) return claim_failed(std::move(*row).error());
    const Judgement& judged = **row;
    if (!refusal) return take_over(judged, now);
    if (!refusal->has_value()) return claim_failed(std::move(*refusal).error());
    if (judged.verdict == protocol::BeginVerdict::lapse) {
        if (auto marked = transaction_.mark_unknown(judged.head, now.millis); !marked)
            return claim_failed(std::move(marked).error());
    }
    return found(**std::move(refusal));
}

std::optional<AtomicReport> AtomicAttempt::take_over(const Judgement& judged, const protocol::StoreTime& now) {
    const auto row = protocol::begun_row(&judged.head, judged.verdict, claim_.begin, 0, now);
    auto taken = transaction_.take_over(judged.head, row);
    if (!taken) return claim_failed(std::move(taken).error());
    if (!*taken) return ended(AtomicReport::Kind::fenced_off);
    note_acquired(acquired(row.version, row.attempts, row.owner, now.millis));
    return {};
}

// Another transaction holds the key or its row. It need not be an attempt: duplicates and maintenance also lock
// finished rows, whose result can be returned.
AtomicReport AtomicAttempt::report_committed_row() {
    auto lookup = transaction_.read_committed();
    if (!lookup) return claim_failed(std::move(lookup).error());
    auto& [now, row, refusal] = *lookup;
    if (!row) return found(in_progress_at(now.millis));
    if (!row->has_value()) return claim_failed(std::move(*row).error());
    // The other transaction is about to make the same write.
    if ((*row)->needs_write() || !refusal) return found(in_progress_at(now.millis));
    if (!refusal->has_value()) return claim_failed(std::move(*refusal).error());
    return found(**std::move(refusal));
}

void AtomicAttempt::note_acquired(const BeginOutcome& begun) {
    version_ = begun.version;
    set_fencing_token(execution_, begun);
}

AtomicReport AtomicAttempt::finish(AtomicReport report, std::size_t store_limit) {
    const auto response = response_to_store(execution_, version_, report.response, claim_.max_response_bytes,
                                            std::chrono::milliseconds(claim_.retention_millis), store_limit);
    if (!response) return not_committed(std::move(report), response.error());
    auto committed = transaction_.finish_and_commit(end_of(claim_, version_, report.status, *response));
    if (committed && !*committed) return ended(AtomicReport::Kind::fenced_off);
    if (!committed && committed.error().kind() != ErrorKind::maybe_applied)
        return not_committed(std::move(report), std::move(committed).error());
    report.kind = committed ? AtomicReport::Kind::committed : AtomicReport::Kind::ambiguous;
    report.failure = nullptr;
    if (!committed) report.error = std::move(committed).error();
    return report;
}

}  // namespace nebis::driver
