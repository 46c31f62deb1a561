// SPDX-License-Identifier: Apache-2.0
#include "run.hpp"

#include <algorithm>
#include <barrier>
#include <future>
#include <string>
#include <thread>

// The cases for the contract in gate.hpp.
namespace nebis::conformance {

using std::chrono::milliseconds;
using Entered = EnterOutcome::Kind;

GateBench::GateBench(const GateFixture& fixture) : fixture_(fixture), gate_(fixture.make()) {
    require(gate_ != nullptr, "the fixture's `make` returns a gate");
    session_ = take(gate_->open(soon()), "the gate opens a session");
    other_session_ = take(gate_->open(soon()), "the gate opens a second session");
}

void GateBench::pass(milliseconds span) {
    if (fixture_.advance) return fixture_.advance(span);
    std::this_thread::sleep_for(span);
}

EnterOutcome GateBench::enter(std::string_view key, std::uint64_t owner_number, std::int64_t lease, std::uint8_t hash,
                              std::uint8_t scheme) {
    const EnterRequest request{key, owner(owner_number), request_hash(hash, scheme), lease};
    Result<EnterOutcome> out = Error(ErrorKind::internal, "not set");
    session().enter({&request, 1}, {&out, 1}, soon());
    return take(std::move(out), "enter returns no error");
}

bool GateBench::leave(std::string_view key, std::uint64_t owner_number, const CachedResult* result, std::int64_t ttl) {
    const LeaveRequest request{key, owner(owner_number), result, ttl};
    Result<bool> out = Error(ErrorKind::internal, "not set");
    session().leave({&request, 1}, {&out, 1}, soon());
    return take(std::move(out), "leave returns no error");
}

bool GateBench::renew(std::string_view key, std::uint64_t owner_number, std::int64_t lease) {
    const LockRenewRequest request{key, owner(owner_number), lease};
    Result<bool> out = Error(ErrorKind::internal, "not set");
    session().renew({&request, 1}, {&out, 1}, soon());
    return take(std::move(out), "renew returns no error");
}

Result<void> GateBench::evict(std::string_view key, std::optional<std::uint64_t> taker) {
    const Owner by = owner(taker.value_or(0));
    return session().evict(key, taker ? &by : nullptr, 60'000, soon());
}

namespace {

CachedResult cached(std::string_view key, std::uint64_t version = 7) {
    CachedResult result;
    result.status = RecordStatus::success;
    result.version = version;
    result.attempts = 2;
    result.request_hash = request_hash(1);
    result.trace_id = key;
    result.response = response(std::string("answer\0of ", 10) + std::string(key));
    return result;
}

void free_key_is_granted(GateBench& b) {
    b.expect(b.granted("k", 1), "enter of a free key returns granted");
    b.expect(b.granted("other", 2), "enter of a free key returns granted while another key is held");
}

void held_key_is_held(GateBench& b) {
    b.enter("k", 1, 60'000);
    const EnterOutcome out = b.enter("k", 2);
    b.expect(out.kind == Entered::held, "enter of a key that another owner holds returns held");
    b.expect(out.remaining_millis > 0 && out.remaining_millis <= 60'000,
             "a held outcome has the holder's remaining lease, or 1 if that is unknown");
    b.expect(b.granted("k", 1), "a repeated enter by the holder returns granted");
}

void lease_ends(GateBench& b) {
    b.enter("k", 1, b.short_lease());
    b.pass_lease();
    b.expect(b.granted("k", 2), "enter returns granted after the previous holder's lease expires");
    b.expect(!b.leave("k", 1), "leave by a previous holder returns false");
    b.expect(b.enter("k", 3).kind == Entered::held,
             "leave by a previous holder does not release the new holder's lock");
}

void leave_frees_only_ours(GateBench& b) {
    b.enter("k", 1);
    b.expect(!b.leave("k", 2), "leave by another owner returns false");
    b.expect(b.enter("k", 2).kind == Entered::held, "leave by another owner does not release the lock");
    b.expect(b.leave("k", 1), "leave by the holder returns true");
    b.expect(!b.leave("k", 1), "a second leave returns false");
    b.expect(b.granted("k", 2), "enter returns granted after the holder leaves");
    b.expect(!b.leave("absent", 1), "leave of a key that is not held returns false");
}

void renew_prolongs_only_ours(GateBench& b) {
    b.enter("k", 1, b.short_lease());
    b.expect(b.renew("k", 1, 60'000), "renew by the holder returns true");
    b.expect(!b.renew("k", 2, 60'000), "renew by another owner returns false");
    b.pass_lease();
    b.expect(b.enter("k", 2).kind == Entered::held, "a renewed lock is still held after its original lease ends");
    b.enter("short", 1, b.short_lease());
    b.pass_lease();
    b.expect(!b.renew("short", 1, 60'000), "renew of an expired lock returns false");
    b.expect(b.granted("short", 2), "an expired lock stays free after an attempt to renew it");
    b.expect(!b.renew("absent", 1, 60'000), "renew of a key that was never locked returns false");
}

void result_is_replayed(GateBench& b) {
    if (!b.fixture().keeps_results) {
        const CachedResult kept = cached("k");
        b.enter("k", 1);
        b.expect(b.leave("k", 1, &kept), "leave with a result returns true on a gate without a result cache");
        b.expect(b.granted("k", 2),
                 "on a gate without a result cache, enter returns granted after a leave with a result");
        return b.not_asked("the gate has no result cache");
    }
    CachedResult kept = cached("k");
    b.enter("k", 1);
    b.expect(b.leave("k", 1, &kept), "leave with a result by the holder returns true");
    const EnterOutcome out = b.enter("k", 2);
    b.expect(out.kind == Entered::finished && out.result,
             "enter of a key with a cached result returns finished with a result");
    if (out.result)
        b.expect(out.result->status == kept.status && out.result->version == kept.version &&
                     out.result->attempts == kept.attempts && out.result->request_hash == kept.request_hash &&
                     out.result->trace_id == kept.trace_id && out.result->response == kept.response,
                 "enter returns every field of the cached result unchanged");
    b.expect(b.enter("K", 2).kind == Entered::granted,
             "enter returns granted for a key that differs from a cached key only in case");
    kept = cached("r");
    kept.status = RecordStatus::rejected;
    b.enter("r", 1);
    b.leave("r", 1, &kept);
    const EnterOutcome refused = b.enter("r", 2);
    b.expect(refused.kind == Entered::finished && refused.result && refused.result->status == RecordStatus::rejected,
             "enter returns finished with a cached REJECTED result");
}

void result_is_kept_only_with_the_lock(GateBench& b) {
    const CachedResult stale = cached("k");
    b.enter("k", 1, b.short_lease());
    b.pass_lease();
    b.enter("k", 2);
    b.expect(!b.leave("k", 1, &stale), "leave with a result by a previous holder returns false");
    b.expect(b.enter("k", 3).kind == Entered::held,
             "enter still returns held after a previous holder leaves with a result");
    b.expect(b.leave("k", 2), "leave by the holder returns true after a previous holder's leave");
    b.expect(b.granted("k", 3), "leave by a previous holder caches no result");
    b.expect(!b.leave("never", 1, &stale), "leave with a result returns false for a key that was never locked");
    b.expect(b.granted("never", 2), "leave of a key that was never locked caches no result");
}

void result_fits_the_request(GateBench& b) {
    if (!b.fixture().keeps_results) return b.not_asked("the gate has no result cache");
    const CachedResult kept = cached("k");
    b.enter("k", 1);
    b.leave("k", 1, &kept);
    b.expect(b.enter("k", 2, 60'000, 9).kind != Entered::finished,
             "enter with another request hash does not return the cached result");
    b.expect(b.enter("k", 2, 60'000, 1, 2).kind != Entered::finished,
             "enter with the same digest but another hash scheme does not return the cached result");
}

void result_ends(GateBench& b) {
    if (!b.fixture().keeps_results) return b.not_asked("the gate has no result cache");
    const CachedResult kept = cached("k");
    b.enter("k", 1);
    b.leave("k", 1, &kept, b.short_lease());
    b.pass_lease();
    b.expect(b.granted("k", 2), "a cached result expires after `result_ttl_millis`");
    const CachedResult none = cached("z");
    b.enter("z", 1);
    b.expect(b.leave("z", 1, &none, 0), "leave with `result_ttl_millis` 0 returns true");
    b.expect(b.granted("z", 2), "leave with `result_ttl_millis` 0 caches no result");
}

void evict_takes_and_drops(GateBench& b) {
    const CachedResult kept = cached("k");
    b.enter("k", 1);
    b.leave("k", 1, &kept);
    b.take(b.evict("k", 50), "evict with `take` succeeds on a free lock");
    b.expect(b.enter("k", 2).kind == Entered::held, "evict with `take` removes the cached result and takes the lock");
    b.take(b.evict("k", std::nullopt), "evict without `take` succeeds after an evict with `take`");
    b.expect(b.granted("k", 2), "evict without `take` leaves neither a lock nor a cached result");
    b.leave("k", 2);
    b.take(b.evict("absent", std::nullopt), "evict without `take` succeeds for a key that was never locked");
}

void evict_is_stronger_than_a_holder(GateBench& b) {
    const CachedResult late = cached("k");
    b.enter("k", 1);
    const Result<void> taken = b.evict("k", 50);
    if (!b.fixture().takes_from_holder) {
        b.expect(!taken && taken.error().kind() == ErrorKind::overloaded,
                 "without `takes_from_holder`, evict with `take` of a held lock returns `overloaded`");
        b.expect(b.leave("k", 1), "the holder keeps its lock after a refused evict");
        b.take(b.evict("k", 50), "evict with `take` succeeds after the holder leaves");
    } else {
        b.expect(static_cast<bool>(taken), "with `takes_from_holder`, evict with `take` succeeds on a held lock");
        b.expect(!b.leave("k", 1, &late), "leave by an evicted holder returns false");
        b.expect(!b.renew("k", 1, 60'000), "renew by an evicted holder returns false");
    }
    b.expect(b.enter("k", 2).kind == Entered::held, "enter returns held after an evict with `take`");
    b.take(b.evict("k", std::nullopt), "evict without `take` succeeds after an evict with `take`");
    b.expect(b.granted("k", 2), "evict without `take` leaves neither a lock nor a cached result");
}

void batches_are_answered_apart(GateBench& b) {
    const std::size_t size = std::min<std::size_t>(b.gate().traits().batch_max, 64);
    std::vector<std::string> keys;
    for (std::size_t i = 0; i < size; ++i) keys.push_back("k" + std::to_string(1000 + i));
    for (std::size_t i = 0; i < size; i += 2) b.enter(keys[i], 1);
    std::vector<EnterRequest> enters;
    for (const auto& key : keys) enters.push_back({key, owner(2), request_hash(1), 60'000});
    std::vector<Result<EnterOutcome>> entered(size, Error(ErrorKind::internal, "not set"));
    b.session().enter(enters, entered, GateBench::soon());
    std::vector<LeaveRequest> leaves;
    for (const auto& key : keys) leaves.push_back({key, owner(2), nullptr, 0});
    std::vector<Result<bool>> left(size, Error(ErrorKind::internal, "not set"));
    b.other_session().leave(leaves, left, GateBench::soon());
    for (std::size_t i = 0; i < size; ++i) {
        const bool free = i % 2 == 1;
        b.expect(entered[i] && (entered[i]->kind == Entered::granted) == free,
                 "in a batch, enter grants exactly the free keys");
        b.expect(left[i] && *left[i] == free,
                 "in a batch, leave returns true for exactly the keys that the owner holds");
    }
}

void names_are_bytes(GateBench& b) {
    const std::vector<std::string> names{
        "a",   "A", "a ",   std::string("a\0", 2), "\xC3\xA9",           "e\xCC\x81", "*", "{a}", "?[a]",
        "a:b", "'", "\r\n", std::string(128, 'x'), std::string(127, 'x')};
    std::uint64_t number = 1;
    for (const auto& name : names)
        b.expect(b.granted(name, number++), "keys that differ in a byte have different locks");
}

void one_of_two_is_granted(GateBench& b) {
    for (int round = 0; round < 100; ++round) {
        const std::string key = "k" + std::to_string(round);
        const EnterRequest one{key, owner(1), request_hash(1), 60'000}, two{key, owner(2), request_hash(1), 60'000};
        Result<EnterOutcome> first = Error(ErrorKind::internal, "not set"), second = first;
        std::barrier start(2);
        auto other = std::async(std::launch::async, [&] {
            start.arrive_and_wait();
            b.other_session().enter({&two, 1}, {&second, 1}, GateBench::soon());
        });
        start.arrive_and_wait();
        b.session().enter({&one, 1}, {&first, 1}, GateBench::soon());
        other.get();
        b.require(first && second, "enter returns no error");
        b.expect((first->kind == Entered::granted) != (second->kind == Entered::granted),
                 "exactly one of two concurrent enters of a key returns granted");
    }
}

}  // namespace

std::vector<GateCase> all_gate_cases() {
    return {
        {"enter_free_key_is_granted", free_key_is_granted},
        {"enter_held_key_is_held", held_key_is_held},
        {"enter_lease_ends", lease_ends},
        {"leave_frees_only_ours", leave_frees_only_ours},
        {"renew_prolongs_only_ours", renew_prolongs_only_ours},
        {"result_is_replayed", result_is_replayed},
        {"result_is_kept_only_with_the_lock", result_is_kept_only_with_the_lock},
        {"result_fits_the_request", result_fits_the_request},
        {"result_ends", result_ends},
        {"evict_takes_and_drops", evict_takes_and_drops},
        {"evict_is_stronger_than_a_holder", evict_is_stronger_than_a_holder},
        {"batch_is_answered_apart", batches_are_answered_apart},
        {"names_are_bytes", names_are_bytes},
        {"race_one_of_two_is_granted", one_of_two_is_granted},
    };
}

}  // namespace nebis::conformance
