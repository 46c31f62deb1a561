// SPDX-License-Identifier: Apache-2.0
#include "store_bench.hpp"

#include <algorithm>
#include <string>

// The cases for StoreSession's batch calls.
namespace nebis::conformance {
namespace {

using Kind = BeginOutcome::Kind;

std::string numbered(const char* prefix, std::size_t i) {
    std::string text = std::to_string(i);
    return prefix + std::string(4 - std::min<std::size_t>(text.size(), 4), '0') + text;
}

BeginRequest plain(std::string_view key, const Owner& who) {
    BeginRequest request;
    request.trace_id = key;
    request.operation = "order";
    request.owner = who;
    request.request_hash = request_hash(1);
    request.lease_millis = 60'000;
    request.retention_millis = 3'600'000;
    return request;
}

/// Fills the outputs with an error that no store returns, so that an output which the store leaves unset is detected.
std::vector<Result<BeginOutcome>> unset_begins(std::size_t size) {
    return std::vector<Result<BeginOutcome>>(size, Error(ErrorKind::internal, "not set"));
}
std::vector<Result<FinishOutcome>> unset_finishes(std::size_t size) {
    return std::vector<Result<FinishOutcome>>(size, Error(ErrorKind::internal, "not set"));
}

void full_batch_of_fresh_keys(StoreBench& b) {
    const std::size_t size = b.store().traits().batch_max;
    b.expect(size >= 1, "`batch_max` is at least 1");
    std::vector<std::string> keys;
    std::vector<BeginRequest> begins;
    for (std::size_t i = 0; i < size; ++i) keys.push_back(numbered("k", i));
    for (std::size_t i = 0; i < size; ++i) begins.push_back(plain(keys[i], owner(i)));
    auto begun = unset_begins(size);
    b.session().begin(begins, begun, StoreBench::soon());
    std::vector<Response> answers;
    for (const auto& key : keys) answers.push_back(response(key));
    std::vector<FinishRequest> finishes(size);
    for (std::size_t i = 0; i < size; ++i) {
        const BeginOutcome out =
            b.take(std::move(begun[i]), "begin sets every outcome of a full batch, without errors");
        b.expect(out.kind == Kind::acquired, "begin acquires every new key of a full batch");
        finishes[i].trace_id = keys[i];
        finishes[i].owner = owner(i);
        finishes[i].version = out.version;
        finishes[i].response = &answers[i];
        finishes[i].retention_millis = 3'600'000;
    }
    auto finished = unset_finishes(size);
    b.session().finish(finishes, finished, StoreBench::soon());
    std::vector<FindRequest> finds;
    for (const auto& key : keys) finds.push_back({key});
    std::vector<Result<FindOutcome>> found(size, Error(ErrorKind::internal, "not set"));
    b.other_session().find(finds, found, StoreBench::soon());
    for (std::size_t i = 0; i < size; ++i) {
        b.expect(b.take(std::move(finished[i]), "finish sets every outcome of a full batch, without errors").applied,
                 "every finish of a full batch is applied");
        const FindOutcome row = b.take(std::move(found[i]), "find sets every outcome of a full batch, without errors");
        b.expect(row.record && row.record->trace_id == keys[i] && row.record->response == answers[i],
                 "find returns each key's record and response in the order of the requests");
    }
}

void mixed_batch_gives_each_its_own(StoreBench& b) {
    const std::vector<std::string> keys{"a-fresh", "b-held",   "c-done", "d-failed", "e-unknown",
                                        "f-other", "g-marked", "h-late", "i-fresh"};
    b.prepared("b-held", RecordStatus::processing, 1);
    b.prepared("c-done", RecordStatus::success, 1);
    b.prepared("d-failed", RecordStatus::fail, 1);
    b.prepared("e-unknown", RecordStatus::unknown, 1);
    b.prepared("f-other", RecordStatus::success, 1, {.hash = 7});
    b.prepared("g-marked", RecordStatus::marked, 1);
    std::vector<BeginRequest> begins;
    for (std::size_t i = 0; i < keys.size(); ++i) begins.push_back(plain(keys[i], owner(10 + i)));
    begins[7].not_after = b.now() - 1;
    auto out = unset_begins(keys.size());
    b.session().begin(begins, out, StoreBench::soon());
    const Kind wanted[] = {Kind::acquired, Kind::in_progress, Kind::finished, Kind::acquired, Kind::unknown,
                           Kind::mismatch, Kind::finished,    Kind::late,     Kind::acquired};
    for (std::size_t i = 0; i < keys.size(); ++i) {
        const BeginOutcome outcome =
            b.take(std::move(out[i]), "begin sets every outcome of a mixed batch, without errors");
        b.expect(outcome.kind == wanted[i], "begin in a mixed batch returns the right outcome for key " + keys[i]);
        if (outcome.record)
            b.expect(outcome.record->trace_id == keys[i],
                     "each record returned for a batch belongs to its request's key");
    }
}

void bad_row_harms_no_other(StoreBench& b) {
    // The key is far above the protocol's 128 bytes. A store may accept or refuse it, but must not fail the others.
    const std::vector<std::string> keys{"a", std::string(70'000, 'b'), "c"};
    std::vector<BeginRequest> begins;
    for (const auto& key : keys) begins.push_back(plain(key, owner(1)));
    auto out = unset_begins(keys.size());
    b.session().begin(begins, out, StoreBench::soon());
    b.expect(out[0] && out[0]->kind == Kind::acquired && out[2] && out[2]->kind == Kind::acquired,
             "an oversized key does not stop begin from acquiring the other keys of its batch");
    b.expect(!out[1] || out[1]->kind == Kind::acquired, "begin of an oversized key returns acquired or an error");
    b.expect(
        out[1] || (out[1].error().kind() != ErrorKind::maybe_applied && out[1].error().kind() != ErrorKind::internal),
        "the error for an oversized key is neither `maybe_applied` nor `internal`");
    b.expect(b.find("a").has_value() && b.find("c").has_value(),
             "the other keys in a batch with an oversized key are stored");
}

void finishes_of_a_batch_are_judged_apart(StoreBench& b) {
    const std::uint64_t good = b.acquire("a", owner(1)), fenced = b.acquire("b", owner(2)),
                        last = b.acquire("d", owner(4));
    std::vector<FinishRequest> finishes(4);
    const char* const keys[] = {"a", "b", "c", "d"};
    const std::uint64_t versions[] = {good, fenced - 1, good, last};
    for (std::size_t i = 0; i < 4; ++i) {
        finishes[i].trace_id = keys[i];
        finishes[i].version = versions[i];
        finishes[i].owner = owner(i + 1);
        finishes[i].retention_millis = 60'000;
    }
    auto out = unset_finishes(4);
    b.session().finish(finishes, out, StoreBench::soon());
    b.expect(out[0] && out[0]->applied && out[3] && out[3]->applied,
             "valid finishes are applied even if others in the batch are not");
    b.expect(out[1] && !out[1]->applied && out[1]->current && out[1]->current->version == fenced,
             "in a batch, a finish with an old version is not applied and returns the current row");
    b.expect(out[2] && !out[2]->applied && !out[2]->current,
             "in a batch, a finish of a missing key is not applied and returns no row");
}

void renewals_of_a_batch_are_judged_apart(StoreBench& b) {
    const std::uint64_t one = b.acquire("a", owner(1), {.lease = 1000}),
                        two = b.acquire("b", owner(2), {.lease = 1000});
    const std::vector<RenewRequest> requests{
        {"a", one, owner(1), 90'000}, {"b", two, owner(1), 90'000}, {"c", two, owner(1), 90'000}};
    std::vector<Result<RenewOutcome>> out(3, Error(ErrorKind::internal, "not set"));
    b.session().renew(requests, out, StoreBench::soon());
    b.expect(out[0] && out[0]->kind == RenewOutcome::Kind::renewed, "in a batch, renew by the owner returns renewed");
    b.expect(out[1] && out[1]->kind == RenewOutcome::Kind::lost, "in a batch, renew by another owner returns lost");
    b.expect(out[2] && out[2]->kind == RenewOutcome::Kind::lost, "in a batch, renew of a missing key returns lost");
    b.expect(b.row("b").lease_expire_time < b.row("a").lease_expire_time,
             "in a batch, renew extends only the lease whose owner matches");
}

void write_finishes_first(StoreBench& b) {
    const std::uint64_t version = b.acquire("a", owner(1));
    const Response answer = response("a");
    std::vector<FinishRequest> finishes(1);
    finishes[0].trace_id = "a";
    finishes[0].version = version;
    finishes[0].owner = owner(1);
    finishes[0].response = &answer;
    finishes[0].retention_millis = 60'000;
    const std::vector<BeginRequest> begins{plain("a", owner(2)), plain("b", owner(3))};
    auto finished = unset_finishes(1);
    auto begun = unset_begins(2);
    b.session().write(finishes, finished, begins, begun, StoreBench::soon());
    b.expect(finished[0] && finished[0]->applied, "write applies its finish");
    b.expect(begun[0] && begun[0]->kind == Kind::finished && begun[0]->record && begun[0]->record->response == answer,
             "in one write, a begin returns the response stored by a finish of the same key");
    b.expect(begun[1] && begun[1]->kind == Kind::acquired, "a write with a finish also acquires a new key");
    begun = unset_begins(2);
    const std::vector<BeginRequest> more{plain("c", owner(4)), plain("d", owner(5))};
    b.session().write({}, {}, more, begun, StoreBench::soon());
    b.expect(begun[0] && begun[0]->kind == Kind::acquired && begun[1] && begun[1]->kind == Kind::acquired,
             "a write without finishes acquires its new keys");
}

void empty_spans_are_nothing(StoreBench& b) {
    b.session().begin({}, {}, StoreBench::soon());
    b.session().finish({}, {}, StoreBench::soon());
    b.session().renew({}, {}, StoreBench::soon());
    b.session().find({}, {}, StoreBench::soon());
    b.session().write({}, {}, {}, {}, StoreBench::soon());
    b.acquire("k", owner(1));
}

void passed_deadline_is_no_disaster(StoreBench& b) {
    const auto past = std::chrono::steady_clock::now() - std::chrono::seconds(1);
    const BeginRequest request = plain("k", owner(1));
    auto out = unset_begins(1);
    const auto start = std::chrono::steady_clock::now();
    b.session().begin({&request, 1}, out, past);
    b.expect(std::chrono::steady_clock::now() - start < std::chrono::seconds(5),
             "begin with a past deadline returns within 5 seconds");
    const bool there = b.find("k").has_value();
    if (out[0])
        b.expect(there == (out[0]->kind == Kind::acquired),
                 "begin with a past deadline stores a row if and only if it returns acquired");
    else if (out[0].error().kind() != ErrorKind::maybe_applied)
        b.expect(!there, "begin with a past deadline stores no row if its error is not `maybe_applied`");
    b.expect(out[0] || out[0].error().kind() != ErrorKind::internal,
             "begin with a past deadline sets an outcome or an error other than `internal`");
    b.acquire("later", owner(2));
}

}  // namespace

std::vector<StoreCase> batch_cases() {
    return {
        {"batch_full_of_fresh_keys", full_batch_of_fresh_keys},
        {"batch_mixed_gives_each_its_own", mixed_batch_gives_each_its_own},
        {"batch_bad_row_harms_no_other", bad_row_harms_no_other},
        {"batch_finishes_are_judged_apart", finishes_of_a_batch_are_judged_apart},
        {"batch_renewals_are_judged_apart", renewals_of_a_batch_are_judged_apart},
        {"batch_write_finishes_first", write_finishes_first},
        {"batch_empty_spans_are_nothing", empty_spans_are_nothing},
        {"deadline_passed_is_no_disaster", passed_deadline_is_no_disaster},
    };
}

}  // namespace nebis::conformance
