// SPDX-License-Identifier: Apache-2.0
#include "batch.hpp"

#include <algorithm>
#include <set>

namespace nebis::mongodb {
namespace {

using Pending = std::vector<const Step*>;

constexpr int max_swap_rounds = 8;

/// Returns the steps that need another round.
Pending decide_and_write(Connection& connection, const Pending& steps, const Snapshot& snapshot, Deadline deadline) {
    Pending again, writers;
    Docs statements;
    std::set<std::string_view> decided;
    for (const Step* step : steps) {
        if (!decided.insert(step->trace_id).second) {
            again.push_back(step);
            continue;
        }
        auto current = snapshot.record(step->trace_id);
        if (!current) {
            step->fail(current.error());
            continue;
        }
        const Intent intent = step->decide(*std::move(current), snapshot);
        if (!intent.write) {
            if (!snapshot.durable || (intent.needs_latest && snapshot.freshness != Freshness::latest))
                again.push_back(step);
            continue;
        }
        Doc statement = swap_statement(snapshot, *intent.write, intent.not_after);
        if (statement.view().bytes().size() > max_statement_bytes) {
            step->fail(Error(ErrorKind::rejected_input, "the record is too large for a MongoDB document"));
            continue;
        }
        statements.push_back(std::move(statement));
        writers.push_back(step);
    }
    const auto swapped = run_swaps(connection, statements, deadline);
    for (std::size_t i = 0; i < writers.size(); ++i) {
        if (!swapped[i])
            writers[i]->fail(swapped[i].error());
        else if (!*swapped[i])
            again.push_back(writers[i]);
    }
    std::ranges::sort(again);  // they point into one array, so this restores their order
    return again;
}

}  // namespace

void run_batch(Connection& connection, std::span<const Step> steps, Deadline deadline) {
    Pending pending;
    for (const Step& step : steps) pending.push_back(&step);
    for (int round = 0; round < max_swap_rounds && !pending.empty(); ++round) {
        std::vector<std::string_view> trace_ids;
        trace_ids.reserve(pending.size());
        for (const Step* step : pending) trace_ids.push_back(step->trace_id);
        const auto snapshot =
            read_snapshot(connection, trace_ids, round == 0 ? Freshness::recent : Freshness::latest, deadline);
        if (!snapshot) {
            for (const Step* step : pending) step->fail(snapshot.error());
            return;
        }
        pending = decide_and_write(connection, pending, *snapshot, deadline);
    }
    for (const Step* step : pending)
        step->fail(
            Error(ErrorKind::overloaded, "other sessions keep changing this record").with_code("mongodb-conflict"));
}

}  // namespace nebis::mongodb
