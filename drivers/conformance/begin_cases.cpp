// SPDX-License-Identifier: Apache-2.0
#include "store_bench.hpp"

#include <algorithm>
#include <array>

// The cases for the contract of BeginRequest and BeginOutcome.
namespace nebis::conformance {
namespace {

using Kind = BeginOutcome::Kind;
using std::chrono::milliseconds;

constexpr std::array final_statuses{RecordStatus::success, RecordStatus::rejected, RecordStatus::fail,
                                    RecordStatus::marked};

void fresh_key_is_acquired(StoreBench& b) {
    const StoreMillis before = b.now();
    const BeginOutcome out =
        b.begin("k", owner(1),
                {.lease = 60'000, .retention = 90'000, .operation = "pay", .instance = "i-1", .snapshot = "{1}"});
    const StoreMillis after = b.now();
    b.expect(out.kind == Kind::acquired, "begin acquires a new key");
    b.equal(out.attempts, 1U, "begin of a new key returns `attempts` 1");
    b.expect(!out.took_over && !out.counts_as_new, "begin of a new key sets neither `took_over` nor `counts_as_new`");
    b.expect(out.now >= before && out.now <= after, "begin returns the store's current time in `now`");
    b.expect(out.version >= static_cast<std::uint64_t>(before) * 1000,
             "the first version is at least the store's time in microseconds");

    const Record row = b.row("k");
    b.expect(row.status == RecordStatus::processing, "a new row is PROCESSING");
    b.equal(row.version, out.version, "a new row has the version that begin returned");
    b.expect(row.owner == owner(1), "a new row has the request's owner");
    b.equal(row.attempts, 1U, "a new row has `attempts` 1");
    b.expect(row.request_hash == request_hash(1), "a new row has the request's hash and scheme");
    b.equal(row.lease_expire_time, out.now + 60'000, "begin sets `lease_expire_time` to now + lease");
    b.equal(row.expire_time, out.now + 90'000, "begin sets `expire_time` to now + retention");
    b.equal(row.operation, "pay", "begin stores the operation");
    b.equal(row.instance, "i-1", "begin stores the instance");
    b.equal(row.request_body, "{1}", "begin stores the request snapshot");
    b.expect(!row.response, "a new row has no response");
    b.expect(row.create_time == out.now && row.update_time == out.now,
             "begin sets `create_time` and `update_time` to now");
    b.equal(row.trace_id, "k", "find returns the key unchanged");
}

void held_key_is_in_progress(StoreBench& b) {
    b.acquire("k", owner(1), {.lease = 60'000});
    const Record before = b.row("k");
    const BeginOutcome out = b.begin("k", owner(2), {}, &b.other_session());
    b.expect(out.kind == Kind::in_progress, "begin of a key that another attempt holds returns in_progress");
    b.expect(out.owner == owner(1), "an in_progress outcome has the holder's owner");
    b.equal(out.version, before.version, "an in_progress outcome has the holder's version");
    b.expect(out.remaining_millis > 0 && out.remaining_millis <= 60'000,
             "an in_progress outcome has the holder's remaining lease");
    const Record after = b.row("k");
    b.expect(after.owner == before.owner && after.version == before.version &&
                 after.lease_expire_time == before.lease_expire_time,
             "begin of a held key leaves owner, version and lease unchanged");
}

void own_row_found_again_shows_itself(StoreBench& b) {
    const std::uint64_t version = b.acquire("k", owner(1));
    const BeginOutcome out = b.begin("k", owner(1), {.take_over_lease = true});
    b.expect(out.kind == Kind::in_progress && out.owner == owner(1),
             "a repeated begin by the same owner returns in_progress with that owner");
    b.equal(out.version, version, "a repeated begin by the same owner returns the acquired version");
}

void another_request_is_a_mismatch(StoreBench& b) {
    std::uint64_t number = 1;
    for (const auto status : {RecordStatus::processing, RecordStatus::success, RecordStatus::fail,
                              RecordStatus::rejected, RecordStatus::unknown, RecordStatus::marked}) {
        const std::string key = "k" + std::to_string(number);
        const Record before = b.prepared(key, status, number);
        const BeginOutcome out =
            b.begin(key, owner(100), {.take_over_lease = true, .take_over_unknown = true, .lapse = true, .hash = 2});
        b.expect(out.kind == Kind::mismatch, "begin with another request hash returns mismatch for every status");
        b.expect(b.row(key).version == before.version && b.row(key).status == status,
                 "a mismatch leaves the row's version and status unchanged");
        ++number;
    }
}

void another_scheme_is_named(StoreBench& b) {
    std::uint64_t number = 1;
    for (const auto status : {RecordStatus::processing, RecordStatus::success, RecordStatus::unknown}) {
        const std::string key = "k" + std::to_string(number);
        b.prepared(key, status, number, {.scheme = 1});
        const BeginOutcome out =
            b.begin(key, owner(100), {.take_over_lease = true, .take_over_unknown = true, .hash = 1, .scheme = 2});
        b.expect(out.kind == Kind::other_scheme, "begin with another hash scheme returns other_scheme");
        b.expect(out.record && out.record->request_hash.scheme == 1,
                 "an other_scheme outcome has the record with its stored scheme");
        ++number;
    }
}

void late_arrival_changes_nothing(StoreBench& b) {
    const StoreMillis past = b.now() - 1;
    BeginOutcome out = b.begin("fresh", owner(1), {.not_after = past});
    b.expect(out.kind == Kind::late, "a begin after `not_after` returns late");
    b.expect(!b.find("fresh"), "a late begin inserts no row");
    const Record before = b.prepared("failed", RecordStatus::fail, 2);
    out = b.begin("failed", owner(3), {.not_after = past});
    b.expect(out.kind == Kind::late && b.row("failed").version == before.version,
             "a late begin of a FAIL row returns late and keeps the row's version");
    out = b.begin("fresh", owner(1), {.not_after = b.now() + 60'000});
    b.expect(out.kind == Kind::acquired, "a begin before `not_after` acquires a new key");
}

void failed_key_runs_again(StoreBench& b) {
    const Record before = b.prepared("k", RecordStatus::fail, 1);
    const BeginOutcome out = b.begin("k", owner(2), {.operation = "second", .instance = "i-2", .snapshot = "{2}"});
    b.expect(out.kind == Kind::acquired, "begin acquires a FAIL row");
    b.expect(out.version > before.version, "a retry of a FAIL row gets a greater version");
    b.equal(out.attempts, 2U, "a retry of a FAIL row increments `attempts`");
    b.expect(!out.took_over, "a retry of a FAIL row does not set `took_over`");
    const Record row = b.row("k");
    b.expect(row.status == RecordStatus::processing && row.owner == owner(2),
             "a retried FAIL row is PROCESSING and has the new owner");
    b.expect(!row.response, "a retried FAIL row has no response");
    b.expect(row.operation == "second" && row.instance == "i-2" && row.request_body == "{2}",
             "a retry of a FAIL row stores the new operation, instance and snapshot");
    b.equal(row.create_time, before.create_time, "a retry of a FAIL row keeps `create_time`");
}

void finished_key_replays(StoreBench& b) {
    const Response success = response(std::string("bytes \0 and \xff more", 17), 201);
    Response refusal = response("no", 422);
    refusal.headers.clear();
    const std::uint64_t one = b.acquire("ok", owner(1));
    b.finish("ok", one, owner(1), RecordStatus::success, &success);
    const std::uint64_t two = b.acquire("no", owner(2));
    b.finish("no", two, owner(2), RecordStatus::rejected, &refusal);

    BeginOutcome out =
        b.begin("ok", owner(3), {.take_over_lease = true, .take_over_unknown = true}, &b.other_session());
    b.expect(out.kind == Kind::finished && out.record,
             "begin of an unexpired SUCCESS row returns finished with the record");
    b.expect(out.record && out.record->status == RecordStatus::success && out.record->response == success,
             "begin of a SUCCESS row returns its status and its exact response");
    b.expect(out.record && out.record->version == one,
             "begin of a SUCCESS row returns a record with the stored version");
    out = b.begin("no", owner(3));
    b.expect(out.kind == Kind::finished && out.record && out.record->status == RecordStatus::rejected &&
                 out.record->response == refusal,
             "begin of a REJECTED row returns finished with the stored refusal");
}

void expired_final_counts_as_new(StoreBench& b) {
    std::uint64_t number = 1;
    for (const auto status : final_statuses)
        b.prepared("k" + std::to_string(number), status, number, {}, b.short_lease()), ++number;
    std::array<Record, final_statuses.size()> before;
    for (std::size_t i = 0; i < before.size(); ++i) before[i] = b.row("k" + std::to_string(i + 1));
    b.pass_lease();
    for (std::size_t i = 0; i < before.size(); ++i) {
        const std::string key = "k" + std::to_string(i + 1);
        const BeginOutcome out = b.begin(key, owner(50), {.hash = 9, .scheme = 2});
        b.expect(out.kind == Kind::acquired, "begin acquires an expired final row, whatever its request hash");
        b.expect(out.version > before[i].version, "replacing an expired final row gives a greater version");
        b.equal(out.attempts, 1U, "replacing an expired final row resets `attempts` to 1");
        b.expect(!out.took_over && out.counts_as_new,
                 "replacing an expired final row sets `counts_as_new` but not `took_over`");
        b.expect(b.row(key).create_time > before[i].create_time,
                 "replacing an expired final row sets a new `create_time`");
    }
}

void living_lease_is_never_taken_over(StoreBench& b) {
    b.acquire("k", owner(1), {.lease = 60'000});
    b.pass(milliseconds(5));
    const BeginOutcome out =
        b.begin("k", owner(2), {.take_over_lease = true, .take_over_unknown = true, .lapse = true});
    b.expect(out.kind == Kind::in_progress,
             "begin returns in_progress for an unexpired lease, even with the take-over flags");
    b.expect(b.row("k").status == RecordStatus::processing, "`lapse` leaves a row with an unexpired lease PROCESSING");
}

void lease_over_is_taken_over_when_allowed(StoreBench& b) {
    const std::uint64_t version = b.acquire("k", owner(1), {.lease = b.short_lease()});
    b.pass_lease();
    BeginOutcome out = b.begin("k", owner(2));
    b.expect(out.kind == Kind::in_progress, "begin without `take_over_lease` returns in_progress for an expired lease");
    b.equal(out.remaining_millis, 0, "`remaining_millis` is 0 for an expired lease");
    out = b.begin("k", owner(2), {.take_over_lease = true});
    b.expect(out.kind == Kind::acquired && out.took_over,
             "begin with `take_over_lease` acquires an expired lease and sets `took_over`");
    b.expect(out.version > version, "a take-over gets a greater version");
    b.equal(out.attempts, 2U, "a take-over increments `attempts`");
    b.expect(b.row("k").lease_expire_time > b.now(), "a take-over starts a new lease");
}

void lease_over_lapses_when_asked(StoreBench& b) {
    const std::uint64_t version = b.acquire("k", owner(1), {.lease = b.short_lease()});
    b.pass_lease();
    BeginOutcome out = b.begin("k", owner(2), {.lapse = true});
    b.expect(out.kind == Kind::unknown && out.record,
             "begin with `lapse` returns unknown and the record for an expired lease");
    b.expect(out.record && out.record->version == version && out.record->owner == owner(1),
             "`lapse` keeps the record's version and owner");
    b.expect(b.row("k").status == RecordStatus::unknown, "`lapse` sets a row with an expired lease to UNKNOWN");
    b.acquire("t", owner(3), {.lease = b.short_lease()});
    b.pass_lease();
    out = b.begin("t", owner(4), {.take_over_lease = true, .lapse = true});
    b.expect(out.kind == Kind::acquired, "`take_over_lease` has priority over `lapse`");
}

void unknown_is_held(StoreBench& b) {
    const Record before = b.prepared("k", RecordStatus::unknown, 1);
    BeginOutcome out = b.begin("k", owner(2), {.take_over_lease = true, .lapse = true});
    b.expect(out.kind == Kind::unknown, "begin of an UNKNOWN row returns unknown, even with `take_over_lease`");
    b.expect(out.record && out.record->status == RecordStatus::unknown && out.record->version == before.version,
             "an unknown outcome has the UNKNOWN record with its version unchanged");
    out = b.begin("k", owner(2), {.take_over_unknown = true});
    b.expect(out.kind == Kind::acquired && out.took_over,
             "begin with `take_over_unknown` acquires an UNKNOWN row and sets `took_over`");
    b.expect(out.version > before.version && out.attempts == 2,
             "a take-over of an UNKNOWN row increases the version and `attempts`");
}

void unknown_ends_only_after_its_own_retention(StoreBench& b) {
    b.prepared("k", RecordStatus::unknown, 1, {}, b.short_lease());
    b.pass_lease();
    BeginOutcome out = b.begin("k", owner(2));
    b.expect(out.kind == Kind::unknown,
             "begin of an expired UNKNOWN row returns unknown if `unknown_retention_millis` is 0");
    out = b.begin("k", owner(2), {.unknown_retention = 600'000});
    b.expect(out.kind == Kind::unknown,
             "begin of an expired UNKNOWN row returns unknown within `unknown_retention_millis`");
    out = b.begin("k", owner(2), {.unknown_retention = 1, .hash = 2});
    b.expect(out.kind == Kind::mismatch, "begin of an expired UNKNOWN row with another request hash returns mismatch");
    b.pass(milliseconds(2));
    out = b.begin("k", owner(2), {.unknown_retention = 1});
    b.expect(out.kind == Kind::acquired && out.took_over,
             "begin takes over an expired UNKNOWN row after `unknown_retention_millis`");
}

void marked_has_no_lease(StoreBench& b) {
    const BeginOutcome first = b.begin("k", owner(1), {.lease = b.short_lease(), .status = RecordStatus::marked});
    b.expect(first.kind == Kind::acquired, "begin with status MARKED acquires a new key");
    b.pass_lease();
    const BeginOutcome again =
        b.begin("k", owner(2),
                {.take_over_lease = true, .take_over_unknown = true, .lapse = true, .status = RecordStatus::marked});
    b.expect(again.kind == Kind::finished && again.record && again.record->status == RecordStatus::marked,
             "begin of a MARKED row returns finished with the record, even after the lease time");
    b.expect(again.record && again.record->owner == owner(1), "begin of a MARKED row returns the owner that marked it");
}

void a_row_without_a_lease_is_held(StoreBench& b) {
    // A manual edit or an older release can write such a row. This one starts as MARKED, which has no lease.
    const BeginOutcome mark = b.begin("k", owner(1), {.status = RecordStatus::marked});
    End end;
    end.from_marked = true;
    b.expect(b.finish("k", mark.version, owner(1), RecordStatus::processing, nullptr, end).applied,
             "finish with `from_marked` moves a MARKED row to PROCESSING");
    b.equal(b.row("k").lease_expire_time, 0, "a row moved from MARKED to PROCESSING has no lease");
    b.pass(milliseconds(2));
    const BeginOutcome out = b.begin("k", owner(2), {.take_over_lease = true, .lapse = true});
    b.expect(out.kind == Kind::in_progress, "begin of an unexpired PROCESSING row without a lease returns in_progress");
    b.expect(b.take(b.session().recover({.limit = 10}, StoreBench::soon()), "recover returns no error").empty(),
             "recover skips an unexpired PROCESSING row without a lease");
}

void version_grows_over_deletes(StoreBench& b) {
    const std::uint64_t first = b.acquire("k", owner(1));
    b.expect(b.take(b.session().purge("k", first, StoreBench::soon()), "purge returns no error"),
             "purge of an existing row returns true");
    const std::uint64_t second = b.acquire("k", owner(2));
    b.expect(second > first, "a key gets a greater version after its row is purged");
    End end;
    end.retention = 1;
    b.finish("k", second, owner(2), RecordStatus::fail, nullptr, end);
    b.pass(milliseconds(2));
    b.equal(b.take(b.session().clean({.limit = 10}, StoreBench::soon()), "clean returns no error"), std::size_t{1},
            "clean deletes an expired FAIL row");
    b.expect(b.acquire("k", owner(3)) > second, "a key gets a greater version after clean deletes its row");
}

void keys_are_equal_only_byte_by_byte(StoreBench& b) {
    // Keys that a collation, a pattern match or a quoting bug would merge or corrupt.
    std::vector<std::string> keys{
        "order-abc",
        "Order-abc",
        "ORDER-ABC",
        "order-abc ",
        " order-abc",
        "order-abc\t",
        "order-abc\n",
        "\xC3\xA9",
        "e\xCC\x81",
        "E\xCC\x81",
        "ss",
        "\xC3\x9F",
        "\xE2\x84\xAB",
        "\xC3\x85",
        "A\xCC\x8A",
        std::string("nul\0a", 5),
        std::string("nul\0b", 5),
        std::string("nul"),
        std::string("\0", 1),
        std::string("\0\0", 2),
        "' OR 1=1 --",
        "'; DROP TABLE idempotent_record; --",
        "\"quoted\"",
        "\\",
        "\\\\",
        "%",
        "_",
        "a_c",
        "abc",
        "a%c",
        "*",
        "{k}",
        "?[x]:",
        "\xFF\xFE",
        "\x80",
        "0",
        "00",
        "0x30",
        "1",
        "1.0",
        "NULL",
        "null",
        "true",
        std::string(128, 'k'),
        std::string(127, 'k') + "K",
        std::string(127, 'k'),
        std::string(127, 'k') + " ",
    };
    std::sort(keys.begin(), keys.end());
    std::vector<BeginRequest> requests(keys.size());
    for (std::size_t i = 0; i < keys.size(); ++i) {
        requests[i].trace_id = keys[i];
        requests[i].operation = "order";
        requests[i].owner = owner(i);
        requests[i].request_hash = request_hash(1);
        requests[i].lease_millis = requests[i].retention_millis = 60'000;
    }
    std::vector<Result<BeginOutcome>> out(keys.size(), BeginOutcome{});
    b.session().begin(requests, out, StoreBench::soon());
    for (std::size_t i = 0; i < keys.size(); ++i) {
        const BeginOutcome outcome = b.take(std::move(out[i]), "begin returns no error for a key with unusual bytes");
        b.expect(outcome.kind == Kind::acquired, "keys that differ in a byte are different keys");
        const auto found = b.find(keys[i], &b.other_session());
        b.expect(found && found->trace_id == keys[i] && found->owner == owner(i),
                 "find matches a key byte for byte and returns it unchanged");
    }
}

}  // namespace

std::vector<StoreCase> begin_cases() {
    return {
        {"begin_fresh_key_is_acquired", fresh_key_is_acquired},
        {"begin_held_key_is_in_progress", held_key_is_in_progress},
        {"begin_own_row_found_again_shows_itself", own_row_found_again_shows_itself},
        {"begin_another_request_is_a_mismatch", another_request_is_a_mismatch},
        {"begin_another_scheme_is_named", another_scheme_is_named},
        {"begin_late_arrival_changes_nothing", late_arrival_changes_nothing},
        {"begin_failed_key_runs_again", failed_key_runs_again},
        {"begin_finished_key_replays", finished_key_replays},
        {"begin_expired_final_counts_as_new", expired_final_counts_as_new},
        {"begin_living_lease_is_never_taken_over", living_lease_is_never_taken_over},
        {"begin_lease_over_is_taken_over_when_allowed", lease_over_is_taken_over_when_allowed},
        {"begin_lease_over_lapses_when_asked", lease_over_lapses_when_asked},
        {"begin_unknown_is_held", unknown_is_held},
        {"begin_unknown_ends_only_after_its_own_retention", unknown_ends_only_after_its_own_retention},
        {"begin_marked_has_no_lease", marked_has_no_lease},
        {"begin_a_row_without_a_lease_is_held", a_row_without_a_lease_is_held},
        {"begin_version_grows_over_deletes", version_grows_over_deletes},
        {"keys_are_equal_only_byte_by_byte", keys_are_equal_only_byte_by_byte},
    };
}

}  // namespace nebis::conformance
