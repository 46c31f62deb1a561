// SPDX-License-Identifier: Apache-2.0
#include "atomic_bench.hpp"
#include "nebis/nebis.hpp"
#include "support/held_key_cases.hpp"

#include <future>

// `atomic` takes an unfinished record for a rollback. These are the records for which that would be wrong.
namespace nebis::test {
namespace {

class HeldOutcomes : public testing::TestWithParam<std::string> {
protected:
    Engine engine() const {
        Engine::Parts parts;
        parts.store = store();
        parts.options.sets = {"budget-millis=20s", "lock-expire-millis=60s", "service=" + bench_->table().name()};
        parts.options.use_environment = false;
        return Engine::make(std::move(parts)).value();
    }

    static Policy policy(Mode mode) {
        Policy made{.operation = "pay", .key = header("Key")};
        made.mode = mode;
        return made;
    }

    static Request request(const std::string& key) {
        Request made;
        made.headers = {{"Key", key}};
        return made;
    }

    std::shared_ptr<Store> store() const { return {bench_, &bench_->table().store()}; }
    const SqlBench& bench() const { return *bench_; }

private:
    std::shared_ptr<SqlBench> bench_ = std::make_shared<SqlBench>(SqlServer::shared(GetParam()));
};

TEST_P(HeldOutcomes, a_handler_that_reports_an_unknown_outcome_does_not_run_again) {
    const Engine instance = engine();
    const Operation pay = instance.operation(policy(Mode::atomic)).value();
    int runs = 0;
    const Handler times_out =
        Handler::atomic(bench().database().runner, [&](const Request&, void*, Execution&) -> Response {
            ++runs;
            throw OutcomeUnknown("the bank did not answer");
        });
    for (int i = 0; i < 2; ++i) instance.run(pay, request("k"), times_out);
    EXPECT_EQ(runs, 1);
}

TEST_P(HeldOutcomes, an_unknown_outcome_holds_the_key_with_either_claim) {
    const SqlServer& server = SqlServer::shared(GetParam());
    for (const Claim claim : {Claim::before, Claim::inside}) {
        const HeldKeyCases cases(store(), bench().database().runner, claim);
        cases.lasts_until_settled("written", [&](void* tx) { bench().place(tx); });
        cases.lasts_until_settled("aborted", [&](void* tx) { EXPECT_NE(server.error_of(tx, "SELECT missing"), ""); });
        cases.lasts_until_settled("ended", [&](void* tx) { server.error_of(tx, "ROLLBACK"); });
        cases.lasts_until_settled("disconnected", [&](void* tx) { server.terminate(tx); });
        cases.follows_on_unknown();
        cases.ordinary_failure_frees_the_key();
        cases.leaves_no_gap_after_the_transaction();
    }
    EXPECT_EQ(bench().count(), 0);
}

TEST_P(HeldOutcomes, a_duplicate_that_waits_for_the_transaction_finds_the_key_held) {
    const SqlServer& server = SqlServer::shared(GetParam());
    const std::string waiting =
        server.either("SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'advisory'",
                      "SELECT count(*) FROM information_schema.processlist WHERE state='User lock'");
    AtomicClaim claim = bench().inside("k");
    claim.holds_key = [](const std::exception_ptr&) { return true; };
    std::future<AtomicReport> duplicate;
    const AtomicReport first = bench().run(claim, [&](void* tx) -> Response {
        bench().place(tx);
        duplicate = std::async(std::launch::async, [&] {
            AtomicClaim second = bench().inside("k", 2);
            second.begin.take_over_unknown = true;
            return bench().run(second, bench().placing(), in(std::chrono::seconds(20)));
        });
        const auto watcher = server.session();
        EXPECT_TRUE(eventually([&] { return watcher->run(waiting) == "1"; }));
        throw OutcomeUnknown("the bank did not answer");
    });
    EXPECT_TRUE(first.held);
    EXPECT_EQ(duplicate.get().begun.value().kind, BeginOutcome::Kind::unknown);
    EXPECT_EQ(bench().count(), 0);
}

TEST_P(HeldOutcomes, an_operation_becomes_atomic_only_after_its_unknown_outcomes_are_settled) {
    const Engine earlier = engine();
    const Operation pay = earlier.operation(policy(Mode::execute)).value();
    earlier.run(pay, request("k"),
                Handler([](const Request&, Execution&) -> Response { throw OutcomeUnknown("lost"); }));
    ASSERT_TRUE(eventually([&] {
        return SqlServer::shared(GetParam())
                   .session()
                   ->run("SELECT count(*) FROM idempotent_note WHERE topic LIKE 'operation.%' AND name LIKE '%pay@" +
                         bench().table().name() + "'") == "1";
    }));
    const auto refused = engine().operation(policy(Mode::atomic));
    ASSERT_FALSE(refused);
    EXPECT_EQ(refused.error().code(), "records-hidden");
    ASSERT_TRUE(earlier.purge(pay, request("k"), "the bank has no such payment").value());
    EXPECT_TRUE(engine().operation(policy(Mode::atomic)));
}

/// Commits, and reports a lost reply after `meanwhile`.
class LosesReply final : public TransactionRunner {
public:
    LosesReply(TransactionRunner& real, std::function<void()> meanwhile)
        : real_(real), meanwhile_(std::move(meanwhile)) {}

    AtomicReport run(const AtomicClaim& claim, Execution& execution, const Body& body, Deadline deadline) override {
        AtomicReport report = real_.run(claim, execution, body, deadline);
        meanwhile_();
        report.kind = AtomicReport::Kind::ambiguous;
        return report;
    }
    bool serves(const Store& store) const noexcept override { return real_.serves(store); }

private:
    TransactionRunner& real_;
    std::function<void()> meanwhile_;
};

TEST_P(HeldOutcomes, a_commit_without_a_reply_stays_in_doubt_if_its_key_was_purged_and_used_again) {
    const Engine first = engine(), second = engine();
    const auto body = [](const Request&, void*, Execution&) { return Response{201, {}, "paid", false}; };
    const auto runner = std::make_shared<LosesReply>(bench().runner(), [&] {
        const Operation pay = second.operation(policy(Mode::atomic)).value();
        EXPECT_TRUE(second.purge(pay, request("k"), "a test").value());
        EXPECT_EQ(second.run(pay, request("k"), Handler::atomic(bench().database().runner, body)).outcome,
                  Outcome::fresh);
    });
    const Answer answer =
        first.run(first.operation(policy(Mode::atomic)).value(), request("k"), Handler::atomic(runner, body));
    EXPECT_EQ(answer.outcome, Outcome::unavailable);
    EXPECT_EQ(answer.error.value().kind(), ErrorKind::maybe_applied);
}

INSTANTIATE_TEST_SUITE_P(On, HeldOutcomes, testing::Values("postgres", "mariadb"));

}  // namespace
}  // namespace nebis::test
