// SPDX-License-Identifier: Apache-2.0
#include "runtime/maintenance/held_keys.hpp"

#include <algorithm>

namespace nebis::runtime {
namespace {

/// A hold mark also stops `on-unknown: retry`.
bool holds_key(const Record& record, const UnknownTerms& terms) {
    if (terms.retention && record.expire_time + terms.retention->count() <= record.now) return false;
    return !terms.retries || !record.outcome_ref.empty();
}

/// Reads the newest first, because released records are never cleaned up.
Result<Backlog::Open> count(AdminSession& session, const std::string& operation, const UnknownTerms& terms,
                            Deadline deadline) {
    Backlog::Open held{operation, RecordStatus::unknown};
    RecordQuery query{.operation = operation, .statuses = {RecordStatus::unknown}, .limit = 1'000};
    for (std::size_t read = 0; read < BacklogCensus::most_rows; read += query.limit) {
        const auto records = session.list(query, deadline);
        if (!records) return records.error();
        for (const Record& record : *records) {
            if (!holds_key(record, terms)) continue;
            ++held.records;
            // A version is the time of its attempt, in microseconds.
            held.oldest_millis =
                std::max(held.oldest_millis, record.now - static_cast<StoreMillis>(record.version / 1'000));
        }
        if (records->size() < query.limit) break;
        query.after = {records->back().create_time, records->back().trace_id};
    }
    return held;
}

}  // namespace

Backlog::Open count_held_keys(AdminClient& admin, const Backlog::Open& unknown, const UnknownTerms& terms) {
    if (!terms.retries && !terms.retention) return unknown;
    const auto held = admin.run(
        [&](AdminSession& session, Deadline deadline) { return count(session, unknown.operation, terms, deadline); });
    if (held) return *held;
    // A store that cannot list its records has no hold marks either.
    const bool holds_none = terms.retries && held.error().kind() == ErrorKind::unsupported;
    return holds_none ? Backlog::Open{unknown.operation, RecordStatus::unknown} : unknown;
}

}  // namespace nebis::runtime
