// SPDX-License-Identifier: Apache-2.0
#include "store_bench.hpp"

#include <algorithm>
#include <atomic>
#include <barrier>
#include <chrono>
#include <functional>
#include <future>
#include <string>
#include <thread>

// The cases for races between two sessions. Each race is repeated, and the store must pass every round.
namespace nebis::conformance {
namespace {

using Kind = BeginOutcome::Kind;
constexpr int rounds = 100;

/// Runs both functions concurrently. An exception from either reaches the caller when both have ended.
void together(const std::function<void()>& one, const std::function<void()>& two) {
    std::barrier start(2);
    auto other = std::async(std::launch::async, [&] {
        start.arrive_and_wait();
        two();
    });
    start.arrive_and_wait();
    one();
    other.get();
}

Result<BeginOutcome> begin(StoreSession& session, std::string_view key, const Owner& who,
                           bool take_over_lease = false) {
    BeginRequest request;
    request.trace_id = key;
    request.operation = "order";
    request.owner = who;
    request.request_hash = request_hash(1);
    request.lease_millis = 60'000;
    request.retention_millis = 3'600'000;
    request.take_over_lease = take_over_lease;
    Result<BeginOutcome> out = Error(ErrorKind::internal, "not set");
    session.begin({&request, 1}, {&out, 1}, StoreBench::soon());
    return out;
}

Result<FinishOutcome> finish(StoreSession& session, std::string_view key, std::uint64_t version, const Owner& who,
                             RecordStatus status) {
    FinishRequest request;
    request.trace_id = key;
    request.version = version;
    request.owner = who;
    request.status = status;
    request.retention_millis = 3'600'000;
    Result<FinishOutcome> out = Error(ErrorKind::internal, "not set");
    session.finish({&request, 1}, {&out, 1}, StoreBench::soon());
    return out;
}

void one_of_two_begins_wins(StoreBench& b) {
    for (int round = 0; round < rounds; ++round) {
        const std::string key = "k" + std::to_string(round);
        Result<BeginOutcome> one = BeginOutcome{}, two = BeginOutcome{};
        together([&] { one = begin(b.session(), key, owner(1)); },
                 [&] { two = begin(b.other_session(), key, owner(2)); });
        const BeginOutcome first = b.take(std::move(one), "begin returns no error"),
                           second = b.take(std::move(two), "begin returns no error");
        const int won = (first.kind == Kind::acquired ? 1 : 0) + (second.kind == Kind::acquired ? 1 : 0);
        b.equal(won, 1, "exactly one of two concurrent begins of a key acquires it");
        const BeginOutcome& loser = first.kind == Kind::acquired ? second : first;
        b.expect(loser.kind == Kind::in_progress, "the loser of two concurrent begins returns in_progress");
    }
}

void one_of_two_take_overs_wins(StoreBench& b) {
    std::vector<std::uint64_t> versions;
    for (int round = 0; round < rounds; ++round)
        versions.push_back(b.acquire("k" + std::to_string(round), owner(9), {.lease = b.short_lease()}));
    b.pass_lease();
    for (int round = 0; round < rounds; ++round) {
        const std::string key = "k" + std::to_string(round);
        int won = 0;
        // A store that has blocked renewals gives owners extra time and reports how much. Try again after that time.
        for (std::int64_t rest = 1, tries = 0; won == 0 && rest > 0 && tries < 20; ++tries) {
            Result<BeginOutcome> one = BeginOutcome{}, two = BeginOutcome{};
            together([&] { one = begin(b.session(), key, owner(1), true); },
                     [&] { two = begin(b.other_session(), key, owner(2), true); });
            const BeginOutcome first = b.take(std::move(one), "begin returns no error"),
                               second = b.take(std::move(two), "begin returns no error");
            won = (first.kind == Kind::acquired ? 1 : 0) + (second.kind == Kind::acquired ? 1 : 0);
            rest = std::min(first.remaining_millis, second.remaining_millis);
            if (won == 0 && rest > 0) b.pass(std::chrono::milliseconds(rest));
        }
        b.equal(won, 1, "exactly one of two concurrent take-overs acquires the key");
        b.expect(b.row(key).version > versions[static_cast<std::size_t>(round)],
                 "the row has a greater version after two concurrent take-overs");
    }
}

void finish_against_take_over(StoreBench& b) {
    std::vector<std::uint64_t> versions;
    for (int round = 0; round < rounds; ++round)
        versions.push_back(b.acquire("k" + std::to_string(round), owner(9), {.lease = b.short_lease()}));
    b.pass_lease();
    for (int round = 0; round < rounds; ++round) {
        const std::string key = "k" + std::to_string(round);
        const std::uint64_t version = versions[static_cast<std::size_t>(round)];
        Result<FinishOutcome> ended = FinishOutcome{};
        Result<BeginOutcome> taken = BeginOutcome{};
        together([&] { ended = finish(b.session(), key, version, owner(9), RecordStatus::success); },
                 [&] { taken = begin(b.other_session(), key, owner(1), true); });
        const bool applied = b.take(std::move(ended), "finish returns no error").applied;
        const BeginOutcome begun = b.take(std::move(taken), "begin returns no error");
        b.expect(applied != (begun.kind == Kind::acquired),
                 "when a finish races with a take-over, exactly one of them succeeds");
        if (!applied) continue;
        // A begin that hits the finish's row lock may return `in_progress` (store.hpp), but the next one must not.
        b.expect(begun.kind == Kind::finished || begun.kind == Kind::in_progress,
                 "a begin that races with an applied finish returns finished or in_progress");
        b.equal(b.take(begin(b.other_session(), key, owner(1), true), "begin returns no error").kind, Kind::finished,
                "a begin after an applied finish returns finished");
    }
}

void finish_against_recovery(StoreBench& b) {
    std::vector<std::uint64_t> versions;
    for (int round = 0; round < rounds; ++round)
        versions.push_back(b.acquire("k" + std::to_string(round), owner(9), {.lease = b.short_lease()}));
    b.pass_lease();
    std::atomic<bool> done{false};
    auto recovery = std::async(std::launch::async, [&] {
        while (!done) (void)b.other_session().recover({.limit = 3}, StoreBench::soon());
    });
    std::vector<Result<FinishOutcome>> outcomes;
    try {
        for (int round = 0; round < rounds; ++round)
            outcomes.push_back(finish(b.session(), "k" + std::to_string(round),
                                      versions[static_cast<std::size_t>(round)], owner(9), RecordStatus::success));
    } catch (...) {
        done = true;
        throw;
    }
    done = true;
    recovery.get();
    for (Result<FinishOutcome>& outcome : outcomes)
        b.expect(b.take(std::move(outcome), "finish returns no error").applied,
                 "a finish by the owner is applied while recover runs");
    for (int round = 0; round < rounds; ++round)
        b.expect(b.row("k" + std::to_string(round)).status == RecordStatus::success,
                 "a concurrent recover never overwrites a SUCCESS row");
}

void finish_of_two_statuses(StoreBench& b) {
    for (int round = 0; round < rounds; ++round) {
        const std::string key = "k" + std::to_string(round);
        const std::uint64_t version = b.acquire(key, owner(1));
        Result<FinishOutcome> one = FinishOutcome{}, two = FinishOutcome{};
        together([&] { one = finish(b.session(), key, version, owner(1), RecordStatus::success); },
                 [&] { two = finish(b.other_session(), key, version, owner(1), RecordStatus::fail); });
        const FinishOutcome first = b.take(std::move(one), "finish returns no error"),
                            second = b.take(std::move(two), "finish returns no error");
        b.expect(first.applied != second.applied, "exactly one of two concurrent finishes is applied");
        const RecordStatus written = first.applied ? RecordStatus::success : RecordStatus::fail;
        b.expect(b.row(key).status == written,
                 "after two concurrent finishes, the row has the status of the applied one");
        const FinishOutcome& loser = first.applied ? second : first;
        b.expect(loser.current && loser.current->status == written,
                 "the loser of two concurrent finishes returns the row with the winner's status");
    }
}

/// Clean-up finds an expired record, and a new attempt begins on it before the delete. In every second round, that
/// attempt also finishes.
void clean_against_begin(StoreBench& b) {
    for (int round = 0; round < rounds; ++round) {
        const std::string key = "k" + std::to_string(round);
        const Record old = b.prepared(key, round % 3 == 0 ? RecordStatus::fail : RecordStatus::success, 9, {}, 1);
        b.pass(std::chrono::milliseconds(2));
        const RecordStatus end = round % 2 == 0 ? RecordStatus::processing : RecordStatus::success;
        Result<std::size_t> cleaned = std::size_t{0};
        Result<BeginOutcome> begun = BeginOutcome{};
        Result<FinishOutcome> ended = FinishOutcome{.applied = true, .current = {}, .now = 0};
        const auto attempt = [&] {
            std::this_thread::sleep_for(std::chrono::microseconds(round % 10 * 100));  // vary the timing
            begun = begin(b.session(), key, owner(1));
            if (begun && begun->kind == Kind::acquired && end == RecordStatus::success)
                ended = finish(b.session(), key, begun->version, owner(1), end);
        };
        together([&] { cleaned = b.other_session().clean({}, StoreBench::soon()); }, attempt);
        b.expect(b.take(std::move(cleaned), "clean returns no error") <= 1,
                 "a clean that races with a begin deletes at most the one expired row");
        // A begin that hits clean-up's row lock may return `in_progress` (store.hpp), but the next one must not.
        if (begun && begun->kind == Kind::in_progress) attempt();
        const BeginOutcome won = b.take(std::move(begun), "begin returns no error");
        b.require(won.kind == Kind::acquired, "begin acquires an expired final row despite a concurrent clean");
        b.expect(won.version > old.version,
                 "a begin that races with clean gets a greater version than the expired row");
        b.expect(b.take(std::move(ended), "finish returns no error").applied,
                 "a new attempt's finish is applied despite a concurrent clean");
        const auto row = b.find(key);
        b.require(row.has_value(), "clean never deletes a row that a concurrent begin has acquired");
        b.expect(row->version == won.version && row->owner == owner(1) && row->status == end,
                 "a concurrent clean keeps the new attempt's version, owner and status");
        b.expect(b.take(begin(b.other_session(), key, owner(2)), "begin returns no error").kind ==
                     (end == RecordStatus::success ? Kind::finished : Kind::in_progress),
                 "after a race with clean, a duplicate returns finished for SUCCESS, else in_progress");
    }
}

}  // namespace

std::vector<StoreCase> race_cases() {
    return {
        {"race_one_of_two_begins_wins", one_of_two_begins_wins},
        {"race_one_of_two_take_overs_wins", one_of_two_take_overs_wins},
        {"race_finish_against_take_over", finish_against_take_over},
        {"race_finish_against_recovery", finish_against_recovery},
        {"race_finish_of_two_statuses", finish_of_two_statuses},
        {"race_clean_against_begin", clean_against_begin},
    };
}

}  // namespace nebis::conformance
