// SPDX-License-Identifier: Apache-2.0
#include "store_bench.hpp"

#include <string>

// The cases for the contract of FinishRequest, RenewRequest and their outcomes.
namespace nebis::conformance {
namespace {

using Renewed = RenewOutcome::Kind;
using std::chrono::milliseconds;

void finish_records_the_response(StoreBench& b) {
    const std::uint64_t version = b.acquire("k", owner(1));
    const Response answer = response(std::string("\0line\r\n\xC3\xA9\xFF", 10), 201);
    End end;
    end.retention = 70'000;
    const FinishOutcome out = b.finish("k", version, owner(1), RecordStatus::success, &answer, end);
    b.expect(out.applied, "a finish by the owner is applied");
    const Record row = b.row("k", &b.other_session());
    b.expect(row.status == RecordStatus::success, "a finish to SUCCESS stores that status");
    b.expect(row.response == answer, "finish stores the exact response: status, body, and all headers in order");
    b.equal(row.expire_time, out.now + 70'000, "finish sets `expire_time` to now + retention");
    b.expect(row.version == version && row.owner == owner(1), "finish keeps the version and the owner");
    b.expect(row.lease_expire_time <= out.now, "a finish to SUCCESS ends the lease");
}

void every_end_is_kept(StoreBench& b) {
    std::uint64_t number = 1;
    for (const auto status :
         {RecordStatus::success, RecordStatus::rejected, RecordStatus::fail, RecordStatus::unknown}) {
        const std::string key = "k" + std::to_string(number);
        const std::uint64_t version = b.acquire(key, owner(number));
        b.expect(b.finish(key, version, owner(number), status).applied,
                 "a finish to SUCCESS, REJECTED, FAIL or UNKNOWN is applied");
        const Record row = b.row(key);
        b.expect(row.status == status, "find returns the status that finish wrote");
        b.expect(!row.response, "a finish without a response stores none");
        ++number;
    }
}

void sizes_of_responses(StoreBench& b) {
    Response empty;
    Response large = response(std::string(300'000, 'x'));
    Response many;
    many.status = -1;
    for (int i = 0; i < 200; ++i)
        many.headers.push_back({"H" + std::to_string(i), std::string(static_cast<std::size_t>(i), 'v')});
    Response tombstone;
    tombstone.status = 200;
    tombstone.tombstone = true;
    int number = 1;
    for (const Response* one : {&empty, &large, &many, &tombstone}) {
        const std::string key = "k" + std::to_string(number++);
        b.finish(key, b.acquire(key, owner(1)), owner(1), RecordStatus::success, one);
        b.expect(b.row(key).response == *one,
                 "a response is stored unchanged if it is empty, large, a tombstone or has 200 headers");
    }
}

void only_owner_and_version_finish(StoreBench& b) {
    const std::uint64_t version = b.acquire("k", owner(1));
    const Response answer = response("mine");
    for (const auto wrong : {version - 1, version + 1}) {
        const FinishOutcome out = b.finish("k", wrong, owner(1), RecordStatus::success, &answer);
        b.expect(!out.applied, "a finish with the wrong version is not applied");
        b.expect(out.current && out.current->version == version && out.current->status == RecordStatus::processing,
                 "a finish with the wrong version returns the current row");
    }
    FinishOutcome out = b.finish("k", version, owner(2), RecordStatus::fail);
    b.expect(!out.applied && out.current && out.current->owner == owner(1),
             "a finish by another owner is not applied and returns the current row");
    b.expect(b.row("k").status == RecordStatus::processing,
             "a finish with the wrong version or owner leaves the row PROCESSING");
    out = b.finish("absent", version, owner(1), RecordStatus::success);
    b.expect(!out.applied && !out.current, "a finish of a missing key is not applied and returns no row");
    b.expect(!b.find("absent"), "a finish of a missing key creates no row");
}

void second_finish_sees_the_first(StoreBench& b) {
    const std::uint64_t version = b.acquire("k", owner(1));
    const Response first = response("first"), second = response("second");
    b.finish("k", version, owner(1), RecordStatus::success, &first);
    const FinishOutcome out = b.finish("k", version, owner(1), RecordStatus::fail, &second);
    b.expect(!out.applied, "a finish of a SUCCESS row is not applied, even for its owner");
    b.expect(out.current && out.current->status == RecordStatus::success && out.current->response == first,
             "a second finish returns the status and response of the first");
    b.expect(b.row("k").response == first, "a second finish leaves the stored response unchanged");
}

void finish_moves_only_from_named_statuses(StoreBench& b) {
    const std::uint64_t processing = b.acquire("p", owner(1));
    b.expect(!b.finish("p", processing, owner(1), RecordStatus::success, nullptr, {.from_processing = false}).applied,
             "a finish without `from_processing` is not applied to a PROCESSING row");
    b.expect(b.finish("p", processing, owner(1), RecordStatus::unknown).applied,
             "a finish with `from_processing` is applied to a PROCESSING row");
    b.expect(!b.finish("p", processing, owner(1), RecordStatus::success, nullptr, {.from_unknown = false}).applied,
             "a finish without `from_unknown` is not applied to an UNKNOWN row");
    b.expect(b.finish("p", processing, owner(1), RecordStatus::success, nullptr, {.from_processing = false}).applied,
             "a finish with `from_unknown` is applied to an UNKNOWN row");
    const std::uint64_t marked = b.acquire("m", owner(2), {.status = RecordStatus::marked});
    b.expect(!b.finish("m", marked, owner(2), RecordStatus::fail).applied,
             "a finish without `from_marked` is not applied to a MARKED row");
    b.expect(b.finish("m", marked, owner(2), RecordStatus::fail, nullptr, {.from_marked = true}).applied,
             "a finish with `from_marked` is applied to a MARKED row");
}

void owner_may_finish_late(StoreBench& b) {
    const std::uint64_t version = b.acquire("k", owner(1), {.lease = b.short_lease()});
    b.pass_lease();
    b.expect(b.begin("k", owner(2), {.lapse = true}).kind == BeginOutcome::Kind::unknown,
             "begin with `lapse` returns unknown for an expired lease");
    const Response answer = response("late");
    b.expect(b.finish("k", version, owner(1), RecordStatus::success, &answer).applied,
             "the owner can finish a row that has lapsed to UNKNOWN");
    b.expect(b.row("k").response == answer, "a finish of a row that has lapsed to UNKNOWN stores the response");
    const std::uint64_t other = b.acquire("over", owner(1), {.lease = b.short_lease()});
    b.pass_lease();
    b.expect(b.finish("over", other, owner(1), RecordStatus::success).applied,
             "the owner can finish a PROCESSING row whose lease has expired");
}

void taken_over_attempt_is_fenced_off(StoreBench& b) {
    const std::uint64_t old = b.acquire("k", owner(1), {.lease = b.short_lease()});
    b.pass_lease();
    const std::uint64_t fresh = b.acquire("k", owner(2), {.take_over_lease = true});
    const Response answer = response("old");
    const FinishOutcome out = b.finish("k", old, owner(1), RecordStatus::success, &answer, {}, &b.other_session());
    b.expect(!out.applied, "after a take-over, a finish by the old owner is not applied");
    b.expect(out.current && out.current->version == fresh,
             "after a take-over, a finish by the old owner returns the row with the new version");
    b.expect(b.renew("k", old, owner(1), 60'000) == Renewed::lost,
             "after a take-over, renew by the old owner returns lost");
    b.expect(b.finish("k", fresh, owner(2), RecordStatus::success).applied,
             "after a take-over, a finish by the new owner is applied");
}

void outcome_ref_and_owner(StoreBench& b) {
    const std::uint64_t version = b.acquire("k", owner(1), {.lease = 50'000});
    const StoreMillis lease = b.row("k").lease_expire_time;
    const Response early = response("early");
    b.expect(b.finish("k", version, owner(1), RecordStatus::processing, &early, {.outcome_ref = "tx-1"}).applied,
             "a finish from PROCESSING to PROCESSING is applied");
    Record row = b.row("k");
    b.expect(row.status == RecordStatus::processing && row.outcome_ref == "tx-1" && row.response == early,
             "a finish to PROCESSING keeps the status and stores `outcome_ref` and the response");
    b.equal(row.lease_expire_time, lease, "a finish to PROCESSING leaves the lease unchanged");
    b.expect(b.finish("k", version, owner(1), RecordStatus::unknown, &early).applied,
             "a finish with an empty `outcome_ref` is applied");
    b.equal(b.row("k").outcome_ref, "tx-1", "a finish with an empty `outcome_ref` keeps the stored one");
    b.expect(b.finish("k", version, owner(1), RecordStatus::success, &early, {.new_owner = owner(9)}).applied,
             "a finish with `new_owner` is applied");
    row = b.row("k");
    b.expect(row.owner == owner(9), "a finish with `new_owner` replaces the owner");
    b.equal(row.version, version, "a finish with `new_owner` keeps the version");
    const std::uint64_t again = b.acquire("f", owner(1));
    b.finish("f", again, owner(1), RecordStatus::fail, &early, {.outcome_ref = "tx-2"});
    b.acquire("f", owner(2));
    row = b.row("f");
    b.expect(row.outcome_ref.empty() && !row.response, "a retry of a FAIL row clears `outcome_ref` and the response");
}

void renew_prolongs(StoreBench& b) {
    const std::uint64_t version = b.acquire("k", owner(1), {.lease = 10'000, .retention = 20'000});
    const Record before = b.row("k");
    b.expect(b.renew("k", version, owner(1), 90'000, false, &b.other_session()) == Renewed::renewed,
             "renew by the owner returns renewed");
    const Record after = b.row("k");
    b.expect(after.lease_expire_time >= before.lease_expire_time + 80'000,
             "renew sets `lease_expire_time` to now + lease");
    b.expect(after.expire_time >= after.lease_expire_time,
             "renew raises `expire_time` to at least the end of the lease");
    b.expect(after.version == version && after.owner == owner(1) && after.status == RecordStatus::processing,
             "renew keeps the version, owner and status");
    b.expect(b.renew("k", version, owner(1), 90'000) == Renewed::renewed,
             "an immediate second renew also returns renewed");
}

void renew_late_is_renewed_while_ours(StoreBench& b) {
    const std::uint64_t version = b.acquire("k", owner(1), {.lease = b.short_lease()});
    b.pass_lease();
    b.expect(b.renew("k", version, owner(1), 60'000) == Renewed::renewed,
             "renew of an expired lease returns renewed if the row was not taken over");
    b.expect(b.begin("k", owner(2), {.take_over_lease = true}).kind == BeginOutcome::Kind::in_progress,
             "after a late renewal, begin with `take_over_lease` returns in_progress");
}

void renew_is_lost(StoreBench& b) {
    const std::uint64_t version = b.acquire("k", owner(1));
    b.expect(b.renew("k", version + 1, owner(1), 1000) == Renewed::lost, "renew with the wrong version returns lost");
    b.expect(b.renew("k", version, owner(2), 1000) == Renewed::lost, "renew by another owner returns lost");
    b.expect(b.renew("absent", version, owner(1), 1000) == Renewed::lost, "renew of a missing key returns lost");
    b.expect(b.renew("k", version, owner(1), 1000, true) == Renewed::lost,
             "renew with `ask` returns lost for a PROCESSING row");
    for (const auto status : {RecordStatus::success, RecordStatus::rejected, RecordStatus::fail, RecordStatus::unknown,
                              RecordStatus::marked}) {
        const Record row = b.prepared("k" + std::to_string(static_cast<int>(status)), status, 5);
        b.expect(b.renew(row.trace_id, row.version, row.owner, 1000) == Renewed::lost,
                 "renew without `ask` returns lost for a row that is not PROCESSING");
        b.expect(b.row(row.trace_id).lease_expire_time == row.lease_expire_time,
                 "a renew that returns lost leaves the lease unchanged");
    }
}

void one_asks(StoreBench& b) {
    const Record row = b.prepared("k", RecordStatus::unknown, 1);
    b.expect(b.renew("k", row.version, row.owner, b.short_lease(), true) == Renewed::renewed,
             "renew with `ask` reserves an UNKNOWN row");
    b.expect(b.row("k").status == RecordStatus::unknown, "renew with `ask` leaves the row UNKNOWN");
    b.pass_lease();
    b.expect(b.renew("k", row.version, row.owner, 60'000, true) == Renewed::renewed,
             "renew with `ask` reserves a row whose earlier reservation has expired");
    b.expect(b.renew("k", row.version, row.owner, b.short_lease(), true, &b.other_session()) == Renewed::lost,
             "renew with `ask` returns lost for a row that is already reserved");
    b.expect(b.finish("k", row.version, row.owner, RecordStatus::success).applied,
             "finish settles a reserved UNKNOWN row");
}

void journal_needs_its_insert(StoreBench& b) {
    const Response first = response("first"), stale = response("stale");
    FinishRequest journal;
    journal.trace_id = "request";
    journal.version = b.acquire(journal.trace_id, owner(1));
    journal.owner = owner(1);
    journal.status = RecordStatus::processing;
    journal.from_unknown = false;
    journal.response = &first;
    journal.retention_millis = 70'000;
    const Record before = b.row("request");
    const BeginOutcome claimed = b.begin("step", owner(2), {.journal = &journal});
    b.expect(claimed.kind == BeginOutcome::Kind::acquired, "a begin with a journal acquires a new key");
    const Record after = b.row("request", &b.other_session());
    b.expect((after.response == first) == claimed.wrote_journal, "`wrote_journal` says whether it was written");
    b.expect(after.status == RecordStatus::processing && after.lease_expire_time == before.lease_expire_time,
             "a journal changes neither the status nor the lease");

    journal.response = &stale;
    const auto expect_unwritten = [&](const BeginOutcome& out, const char* rule) {
        b.expect(!out.wrote_journal && b.row("request").response != stale, rule);
    };
    expect_unwritten(b.begin("step", owner(2), {.journal = &journal}), "a repeated begin writes no journal");
    b.finish("step", claimed.version, owner(2), RecordStatus::fail);
    expect_unwritten(b.begin("step", owner(2), {.journal = &journal}), "a take-over writes no journal");
    expect_unwritten(b.begin("late", owner(3), {.not_after = 1, .journal = &journal}),
                     "a late begin writes no journal");
    journal.owner = owner(9);
    expect_unwritten(b.begin("other", owner(4), {.journal = &journal}), "only the row's owner writes a journal");
    journal.owner = owner(1);
    b.finish("request", journal.version, owner(1), RecordStatus::unknown);
    expect_unwritten(b.begin("ended", owner(5), {.journal = &journal}), "a journal needs a PROCESSING row");
}

}  // namespace

std::vector<StoreCase> finish_cases() {
    return {
        {"finish_records_the_response", finish_records_the_response},
        {"finish_every_end_is_kept", every_end_is_kept},
        {"finish_sizes_of_responses", sizes_of_responses},
        {"finish_only_owner_and_version", only_owner_and_version_finish},
        {"finish_second_sees_the_first", second_finish_sees_the_first},
        {"finish_moves_only_from_named_statuses", finish_moves_only_from_named_statuses},
        {"finish_owner_may_be_late", owner_may_finish_late},
        {"finish_taken_over_attempt_is_fenced_off", taken_over_attempt_is_fenced_off},
        {"finish_outcome_ref_and_owner", outcome_ref_and_owner},
        {"finish_journal_needs_its_insert", journal_needs_its_insert},
        {"renew_prolongs", renew_prolongs},
        {"renew_late_is_renewed_while_ours", renew_late_is_renewed_while_ours},
        {"renew_is_lost", renew_is_lost},
        {"renew_one_asks", one_asks},
    };
}

}  // namespace nebis::conformance
