// SPDX-License-Identifier: Apache-2.0
#include "identify/body/canonical.hpp"
#include "identify/noise.hpp"
#include "support/record_table.hpp"
#include "unit/runtime/support.hpp"

#include <gtest/gtest.h>

#include <vector>

namespace nebis {
namespace {

using namespace testkit;
using test::soon;

/// A store that holds the record of one request as another version of the product wrote it.
class OtherVersion : public testing::Test {
protected:
    void written_with(const RequestHash& hash) {
        const Operation order = engine_.operation(policy_of("order")).value();
        engine_.run(order, request, Counting().handler());
        trace_id_ = engine_.inspect(order, request).value()->trace_id;
        ASSERT_TRUE(engine_.purge(order, request, "the test writes its own").value());
        auto session = store_->open(soon()).value();
        BeginRequest begin;
        begin.trace_id = trace_id_;
        begin.operation = "order";
        begin.owner = {7, 7};
        begin.request_hash = hash;
        begin.lease_millis = 10'000;
        begin.retention_millis = 3'600'000;
        Result<BeginOutcome> begun = Error(ErrorKind::internal, "not set");
        session->begin({&begin, 1}, {&begun, 1}, soon());
        ASSERT_EQ(begun.value().kind, BeginOutcome::Kind::acquired);
        const Response kept{201, {}, "of the other version", false};
        FinishRequest finish;
        finish.trace_id = trace_id_;
        finish.version = begun.value().version;
        finish.owner = begin.owner;
        finish.response = &kept;
        finish.retention_millis = 3'600'000;
        Result<FinishOutcome> finished = Error(ErrorKind::internal, "not set");
        session->finish({&finish, 1}, {&finished, 1}, soon());
        ASSERT_TRUE(finished.value().applied);
    }
    RequestHash hashed(std::uint8_t scheme) const {
        const auto noise = identify::NoiseFilter::make(std::vector<std::string>{}).value();
        const identify::HashLimits limits;
        identify::Body body(request, limits);
        return identify::canonical_hash(request, body, noise, limits, scheme, {.digest_like_scheme_2 = false})
            .value()
            .hash;
    }

    const Request request = request_with("k");
    std::shared_ptr<Store> store_ = memory::store();
    // A short lease: for as long nothing is taken over after the start.
    Engine engine_ =
        engine_on(store_, "nebis: {idempotent: {local-cache-millis: 0, lock-expire-millis: 500, budget-millis: 450}}");
    std::string trace_id_;
};

TEST_F(OtherVersion, C67_a_row_of_the_previous_scheme_is_compared_under_that_scheme) {
    written_with(hashed(identify::previous_scheme));
    const Operation order = engine_.operation(policy_of("order")).value();
    const Counting counting;
    const Answer same = engine_.run(order, request, counting.handler());
    EXPECT_EQ(same.outcome, Outcome::replayed);
    EXPECT_EQ(same.response.body, "of the other version");
    EXPECT_EQ(engine_.run(order, request_with("k", R"({"amount":"2"})"), counting.handler()).outcome,
              Outcome::mismatch);
    EXPECT_EQ(counting.count(), 0);
}

TEST_F(OtherVersion, C67_a_row_of_a_scheme_not_known_here_is_neither_a_mismatch_nor_run_again) {
    RequestHash later = hashed(identify::current_scheme);
    later.scheme = 200;
    written_with(later);
    const Operation order = engine_.operation(policy_of("order")).value();
    const Counting counting;
    const Answer answer = engine_.run(order, request, counting.handler());
    EXPECT_NE(answer.outcome, Outcome::fresh);
    EXPECT_NE(answer.outcome, Outcome::mismatch);
    EXPECT_NE(answer.outcome, Outcome::replayed);
    EXPECT_TRUE(answer.error);
    EXPECT_EQ(counting.count(), 0);
}

// ---- C20: what a retry is told after a kill; the kills themselves are in proof/torture

/// A record that a process began and then died over, at the place the test says.
class Killed : public OtherVersion {
protected:
    std::string die_in_handler(const Operation& operation, std::int64_t lease_millis) {
        engine_.run(operation, request, Counting().handler());
        const std::string trace_id = engine_.inspect(operation, request).value()->trace_id;
        EXPECT_TRUE(engine_.purge(operation, request, "the test writes its own").value());
        BeginRequest begin;
        begin.trace_id = trace_id;
        begin.operation = operation.name();
        begin.owner = {7, 7};
        begin.request_hash = hashed(identify::current_scheme);
        begin.lease_millis = lease_millis;
        begin.retention_millis = 3'600'000;
        Result<BeginOutcome> begun = Error(ErrorKind::internal, "not set");
        store_->open(soon()).value()->begin({&begin, 1}, {&begun, 1}, soon());
        EXPECT_EQ(begun.value().kind, BeginOutcome::Kind::acquired);
        return trace_id;
    }
};

TEST_F(Killed, C20_in_the_handler_it_is_in_progress_until_the_lease_ends_then_as_on_unknown_says) {
    for (const bool again : {false, true}) {
        Policy policy = policy_of(again ? "runs-again" : "held");
        if (again) policy.on_unknown = OnUnknown::retry;
        const Operation operation = engine_.operation(policy).value();
        die_in_handler(operation, 60'000);
        const Counting counting;
        const Answer early = engine_.run(operation, request, counting.handler());
        EXPECT_EQ(early.outcome, Outcome::in_progress);
        EXPECT_GT(early.retry_after.count(), 0);
        ASSERT_TRUE(engine_.purge(operation, request, "next").value());
        die_in_handler(operation, 1);
        Answer late;
        const auto end = soon();
        do {  // a busy machine may miss the short time budget, and then knows nothing
            late = engine_.run(operation, request, counting.handler());
        } while ((late.outcome == Outcome::in_progress || late.outcome == Outcome::unavailable) &&
                 std::chrono::steady_clock::now() < end);
        EXPECT_EQ(late.outcome, again ? Outcome::fresh : Outcome::outcome_unknown);
        EXPECT_EQ(counting.count(), again ? 1 : 0);
    }
}

TEST_F(Killed, C20_after_the_record_was_stored_a_retry_replays) {
    written_with(hashed(identify::current_scheme));
    const Operation order = engine_.operation(policy_of("order")).value();
    const Counting counting;
    EXPECT_EQ(engine_.run(order, request, counting.handler()).outcome, Outcome::replayed);
    EXPECT_EQ(counting.count(), 0);
}

}  // namespace
}  // namespace nebis
