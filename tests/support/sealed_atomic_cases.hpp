// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/local.hpp"
#include "nebis/nebis.hpp"
#include "payload/sealer.hpp"
#include "temporary_folder.hpp"

#include <gtest/gtest.h>

#include <chrono>
#include <functional>
#include <memory>
#include <string>
#include <tuple>
#include <utility>

/// S52 and S53 where the record goes past the store's sessions, because a transaction of the business writes it. A
/// program instantiates both suites with its database.
namespace nebis::test {

/// A new table, and transactions in its database.
struct TransactionWorld {
    std::function<std::shared_ptr<Store>()> store;  ///< the same table at each call
    std::shared_ptr<TransactionRunner> runner;
    /// In a transaction of the caller's own, which is committed.
    std::function<Result<void>(const Execution&, const Response&)> finish_in;
};
using NewWorld = std::function<TransactionWorld()>;

class TransactionBench {
protected:
    explicit TransactionBench(const NewWorld& make) : world_(make()) { world_.store()->create_schema(soon()).value(); }

    /// A new process, so to say.
    Answer run(const std::string& settings, const std::string& key, const Handler& handler) {
        Engine::Parts parts;
        parts.store = world_.store();
        parts.gate = local::gate();
        parts.configuration =
            "nebis: {idempotent: {store-request: true, key-from-header: Idempotency-Key, " + settings + "}}";
        parts.options.use_environment = false;
        parts.options.background = false;
        const Engine one = Engine::make(std::move(parts)).value();
        Policy policy;
        policy.operation = "order";
        Request request;
        request.headers = {{"Idempotency-Key", key}};
        request.body = R"({"card":"4111111111111111","note":")" + secret + "\"}";
        const Operation order = one.operation(policy).value();
        Answer answer = one.run(order, request, handler);
        if (const auto seen = one.inspect(order, request); seen && *seen) trace_ = (*seen)->trace_id;
        return answer;
    }
    Response next() { return {201, {}, "the answer " + std::to_string(++runs_), false}; }

    /// The row that was asked for last, as it rests.
    Record stored() {
        const FindRequest find{trace_};
        Result<FindOutcome> found = FindOutcome{};
        world_.store()->open(soon()).value()->find({&find, 1}, {&found, 1}, soon());
        return found.value().record.value();
    }
    void expect_sealed() {
        const Record row = stored();
        ASSERT_TRUE(payload::is_sealed(row.response.value()));
        EXPECT_EQ(row.response->body.find("answer"), std::string::npos);
        EXPECT_EQ(payload::key_id_of(row.request_body), "k1");
    }
    static Deadline soon() { return std::chrono::steady_clock::now() + std::chrono::seconds(20); }

    const std::string k1 = "seal: {keys: {k1: {secret: " + secret + "}}}",
                      k2 = "seal: {keys: {k2: {secret: " + secret + "}}}";
    TransactionWorld world_;
    std::string trace_;
    int runs_ = 0;
};

/// `atomic`, with both claims.
class SealedAtomic : public ::testing::TestWithParam<std::tuple<NewWorld, const char*>>, protected TransactionBench {
protected:
    SealedAtomic() : TransactionBench(std::get<0>(GetParam())) {}

    Answer run(const std::string& settings, const std::string& key) {
        return TransactionBench::run(
            "mode: atomic, claim: " + std::string(std::get<1>(GetParam())) + ", " + settings, key,
            Handler::atomic(world_.runner, [this](const Request&, void*, Execution&) { return next(); }));
    }
};

TEST_P(SealedAtomic, S52_what_a_transaction_writes_is_sealed) {
    EXPECT_EQ(run(k1, "a").response.body, "the answer 1");
    expect_sealed();
    const Answer again = run(k1, "a");
    EXPECT_EQ(again.outcome, Outcome::replayed);
    EXPECT_EQ(again.response, (Response{201, {}, "the answer 1", false}));
    EXPECT_EQ(runs_, 1);
}

TEST_P(SealedAtomic, S52_a_lost_key_refuses_and_runs_nothing) {
    ASSERT_EQ(run(k1, "a").outcome, Outcome::fresh);
    const Answer refused = run(k2, "a");
    EXPECT_EQ(refused.outcome, Outcome::unavailable);
    ASSERT_TRUE(refused.error);
    EXPECT_EQ(refused.error->kind(), ErrorKind::corrupt);
    EXPECT_EQ(refused.error->code(), "snapshot-key-missing");
    EXPECT_FALSE(refused.handler_ran);
    EXPECT_EQ(runs_, 1);
}

TEST_P(SealedAtomic, S52_an_operation_that_keeps_no_answer_leaves_a_tombstone) {
    EXPECT_EQ(run("max-response-bytes: 0", "a").response.body, "the answer 1");
    EXPECT_EQ(stored().response.value(), (Response{201, {}, {}, true}));
    EXPECT_TRUE(run("max-response-bytes: 0", "a").response.tombstone);
    EXPECT_EQ(runs_, 1);
}

TEST_P(SealedAtomic, S53_a_large_answer_lies_in_a_file_when_its_transaction_commits) {
    const TemporaryFolder folder;
    const std::string spilling =
        "max-response-bytes: 5, max-spilled-bytes: 1000, spill: {folder: " + folder.path().string() + "}, " + k1;
    EXPECT_EQ(run(spilling, "a").response.body, "the answer 1");
    expect_sealed();
    EXPECT_FALSE(std::filesystem::is_empty(folder.path()));
    EXPECT_EQ(run(spilling, "a").response, (Response{201, {}, "the answer 1", false}));
    EXPECT_EQ(runs_, 1);
}

class SealedFinishIn : public ::testing::TestWithParam<NewWorld>, protected TransactionBench {
protected:
    SealedFinishIn() : TransactionBench(GetParam()) {}
};

TEST_P(SealedFinishIn, S52_what_finish_in_writes_is_sealed) {
    const Handler handler([this](const Request&, Execution& execution) {
        Response response = next();
        EXPECT_TRUE(world_.finish_in(execution, response));
        return response;
    });
    EXPECT_EQ(run(k1, "a", handler).outcome, Outcome::fresh);
    expect_sealed();
    EXPECT_EQ(run(k1, "a", handler).response, (Response{201, {}, "the answer 1", false}));
    EXPECT_EQ(runs_, 1);
}

inline std::string name_of_claim(const ::testing::TestParamInfo<std::tuple<NewWorld, const char*>>& one) {
    return std::get<1>(one.param);
}

}  // namespace nebis::test
