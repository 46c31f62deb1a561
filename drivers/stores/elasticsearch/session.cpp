// SPDX-License-Identifier: Apache-2.0
#include "session.hpp"

#include "errors.hpp"
#include "nebis/record_rules.hpp"
#include "toolkit/batch_fallback.hpp"
#include "toolkit/begin_outcomes.hpp"

#include <new>

namespace nebis::elasticsearch {
namespace {

constexpr std::size_t max_trace_id_bytes = 1024;  // the engine's have at most 128, and an indexed term is limited

Error out_of_memory() { return {ErrorKind::maybe_applied, "out of memory"}; }

/// Reads the results of one batch.
class ResultReader {
public:
    ResultReader(RecordIndex& table, Deadline deadline) : table_(table), deadline_(deadline) {}

    /// A missing document comes without the time. Asking for it also proves that the primary shard is still in charge.
    Result<StoreMillis> time(const Result<Written>& written) {
        if (!written) return written.error();
        if (written->document.is_object()) return number_at(written->document, "now");
        if (!asked_) asked_.emplace(table_.now(deadline_));
        return *asked_;
    }

    Result<FindOutcome> found(const Result<Written>& written) {
        const auto now = time(written);
        if (!now) return now.error();
        if (!holds_record(written->document)) return FindOutcome{std::nullopt, *now};
        auto record = read_record(written->document);
        if (!record) return record.error();
        return FindOutcome{*std::move(record), *now};
    }

    Result<FinishOutcome> finished(const Result<Written>& written, const Change& change) {
        if (written && change.applied(*written))
            return FinishOutcome{true, std::nullopt, number_at(written->document, "now")};
        auto current = found(written);
        if (!current) return current.error();
        return FinishOutcome{false, std::move(current->record), current->now};
    }

private:
    RecordIndex& table_;
    const Deadline deadline_;
    std::optional<Result<StoreMillis>> asked_;
};

/// One begin. It first tries to insert. If the key has a record, the record rules decide, and a take-over is a second
/// write. If that loses a race, the begin starts again.
class PendingBegin {
public:
    PendingBegin(const BeginRequest& request, Result<BeginOutcome>& out, std::uint64_t floor)
        : request_(request), out_(out), floor_(floor) {}

    Action first_write() const { return insert_.claim(request_, floor_); }

    /// Takes the result of the last write. Returns the next, or nothing once the outcome is set.
    std::optional<Action> next_write(const Result<Written>& written, ResultReader& reader) {
        if (written && take_over_) {
            if (take_over_->applied(*written)) return std::nullopt;
            take_over_.reset();
            return first_write();
        }
        auto found = reader.found(written);
        if (!found) return end(found.error());
        if (!found->record) return end(driver::late_at(found->now));
        if (insert_.applied(*written))
            return end(driver::acquired(found->record->version, 1, request_.owner, found->record->create_time));
        auto decision = record_rules::begin(std::move(found->record), request_, floor_, found->now);
        out_ = std::move(decision.outcome);
        if (!decision.write) return std::nullopt;
        return take_over_.emplace().compare_and_set(request_.trace_id, unchanged(written->document),
                                                    record_fields(*decision.write), request_.not_after);
    }

private:
    std::nullopt_t end(Result<BeginOutcome> outcome) {
        out_ = std::move(outcome);
        return std::nullopt;
    }

    const BeginRequest& request_;
    Result<BeginOutcome>& out_;
    const std::uint64_t floor_;
    const Change insert_;
    std::optional<Change> take_over_;
};

/// `results` are those of each begin's first write.
void complete_begins(const Index& index, std::vector<PendingBegin> pending, std::vector<Result<Written>> results,
                     ResultReader& reader, Deadline deadline) {
    while (!pending.empty()) {
        std::vector<PendingBegin> unfinished;
        std::vector<Action> actions;
        for (std::size_t i = 0; i < pending.size(); ++i) {
            auto next = pending[i].next_write(results[i], reader);
            if (!next) continue;
            actions.push_back(*std::move(next));
            unfinished.push_back(pending[i]);
        }
        pending.swap(unfinished);
        results = index.write(actions, deadline);
    }
}

}  // namespace

void Session::write(std::span<const FinishRequest> finishes, std::span<Result<FinishOutcome>> finished,
                    std::span<const BeginRequest> begins, std::span<Result<BeginOutcome>> begun,
                    Deadline deadline) try {
    const Change change;
    auto actions = actions_for(finishes, [&](const FinishRequest& request) { return change.finish(request); });
    std::vector<PendingBegin> pending;
    pending.reserve(begins.size());
    for (std::size_t i = 0; i < begins.size(); ++i) {
        if (begins[i].trace_id.size() > max_trace_id_bytes)
            begun[i] = Error(ErrorKind::rejected_input, "the key is too long for the search cluster");
        else
            actions.push_back(pending.emplace_back(begins[i], begun[i], table_->floor()).first_write());
    }
    auto results = table_->index().write(actions, deadline);
    ResultReader reader(*table_, deadline);
    for (std::size_t i = 0; i < finishes.size(); ++i) finished[i] = reader.finished(results[i], change);
    results.erase(results.begin(), results.begin() + std::ssize(finishes));
    complete_begins(table_->index(), std::move(pending), std::move(results), reader, deadline);
} catch (const std::bad_alloc&) {
    driver::fill(finished, out_of_memory());
    driver::fill(begun, out_of_memory());
}

void Session::renew(std::span<const RenewRequest> in, std::span<Result<RenewOutcome>> out, Deadline deadline) try {
    const Change change;
    const auto results = table_->index().write(
        actions_for(in, [&](const RenewRequest& request) { return change.renew(request); }), deadline);
    ResultReader reader(*table_, deadline);
    for (std::size_t i = 0; i < in.size(); ++i) {
        if (const auto time = reader.time(results[i]))
            out[i] = RenewOutcome{change.applied(*results[i]) ? RenewOutcome::Kind::renewed : RenewOutcome::Kind::lost,
                                  *time};
        else
            out[i] = time.error();
    }
} catch (const std::bad_alloc&) {
    driver::fill(out, out_of_memory());
}

void Session::find(std::span<const FindRequest> in, std::span<Result<FindOutcome>> out, Deadline deadline) try {
    const auto results = table_->index().write(
        actions_for(in, [](const FindRequest& request) { return confirmed_read(request.trace_id); }), deadline);
    ResultReader reader(*table_, deadline);
    for (std::size_t i = 0; i < in.size(); ++i) {
        out[i] = reader.found(results[i]);
        if (!out[i]) out[i] = of_a_read(out[i].error());
    }
} catch (const std::bad_alloc&) {
    driver::fill(out, of_a_read(out_of_memory()));
}

}  // namespace nebis::elasticsearch
