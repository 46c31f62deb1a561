// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/engine.hpp"
#include "nebis/extend.hpp"

#include <gtest/gtest.h>

#include <atomic>
#include <functional>
#include <memory>
#include <string>
#include <utility>

namespace nebis::test {

/// What becomes of a key whose `atomic` body throws `OutcomeUnknown`, for any database. Each case has its own key.
class HeldKeyCases {
public:
    using Work = std::function<void(void* transaction)>;

    HeldKeyCases(std::shared_ptr<Store> store, std::shared_ptr<TransactionRunner> runner, Claim claim)
        : store_(std::move(store)), runner_(std::move(runner)), claim_(claim) {}

    /// `work` runs in the body before it throws.
    void lasts_until_settled(const std::string& name, const Work& work) const {
        const Service service = open(name, OnUnknown::hold);
        const Work times_out = [&](void* transaction) {
            work(transaction);
            throw_unknown(transaction);
        };
        for (const auto finding : {Resolution::Kind::did_not_happen, Resolution::Kind::happened}) {
            EXPECT_TRUE(run(service, times_out).handler_ran) << name;
            EXPECT_EQ(run(service).outcome, Outcome::outcome_unknown) << name;
            const Resolution settled{.kind = finding, .response = {201, {}, "paid"}, .rows_repaired = true};
            EXPECT_TRUE(service.engine.settle(service.operation, request(), settled, "a test").value());
        }
        EXPECT_EQ(run(service).response.body, "paid") << name;
    }

    void follows_on_unknown() const {
        for (const OnUnknown on_unknown : {OnUnknown::retry, OnUnknown::ask}) {
            const Service service = open(on_unknown == OnUnknown::ask ? "ask" : "retry", on_unknown);
            run(service, throw_unknown);
            EXPECT_EQ(run(service).response.body, "ran");
            EXPECT_EQ(service.resolver->questions(), on_unknown == OnUnknown::ask ? 1 : 0);
        }
    }

    void ordinary_failure_frees_the_key() const {
        const Service service = open("ordinary", OnUnknown::hold);
        run(service, [](void*) { throw std::runtime_error("a bug"); });
        EXPECT_EQ(run(service).response.body, "ran");
    }

    /// A duplicate at another instance comes when the transaction has ended, before the engine can write anything.
    void leaves_no_gap_after_the_transaction() const {
        const Service first = open("gap", OnUnknown::hold), second = open("gap", OnUnknown::hold);
        Answer duplicate;
        run(first, throw_unknown, std::make_shared<ThenCalls>(runner_, [&] { duplicate = run(second); }));
        EXPECT_EQ(duplicate.outcome, Outcome::outcome_unknown);
    }

private:
    class NotPaid final : public OutcomeResolver {
    public:
        Resolution resolve(const Record& /*record*/, Deadline /*deadline*/) override {
            ++questions_;
            return {Resolution::Kind::did_not_happen, {}};
        }
        int questions() const { return questions_; }

    private:
        std::atomic<int> questions_{0};
    };

    class ThenCalls final : public TransactionRunner {
    public:
        ThenCalls(std::shared_ptr<TransactionRunner> real, std::function<void()> then)
            : real_(std::move(real)), then_(std::move(then)) {}
        AtomicReport run(const AtomicClaim& claim, Execution& execution, const Body& body, Deadline deadline) override {
            AtomicReport report = real_->run(claim, execution, body, deadline);
            then_();
            return report;
        }
        bool serves(const Store& store) const noexcept override { return real_->serves(store); }

    private:
        std::shared_ptr<TransactionRunner> real_;
        std::function<void()> then_;
    };

    struct Service {
        Engine engine;
        Operation operation;
        std::shared_ptr<NotPaid> resolver;
    };

    static void throw_unknown(void* /*transaction*/) { throw OutcomeUnknown("the bank did not answer"); }

    static Request request() {
        Request made;
        made.headers = {{"Key", "k"}};
        return made;
    }

    Service open(const std::string& name, OnUnknown on_unknown) const {
        Engine::Parts parts{.store = store_};
        parts.options.sets = {"budget-millis=20s", "lock-expire-millis=60s",
                              "service=" + std::string(store_->table_name())};
        parts.options.use_environment = false;
        const Engine engine = Engine::make(std::move(parts)).value();
        const auto resolver = std::make_shared<NotPaid>();
        Policy policy{.operation = name + (claim_ == Claim::inside ? "-inside" : "-before"), .key = header("Key")};
        policy.mode = Mode::atomic;
        policy.claim = claim_;
        policy.on_unknown = on_unknown;
        if (on_unknown == OnUnknown::ask) policy.outcome_resolver = resolver;
        return {engine, engine.operation(policy).value(), resolver};
    }

    Answer run(const Service& service, const Work& work = {},
               const std::shared_ptr<TransactionRunner>& runner = {}) const {
        const auto body = [&](const Request&, void* transaction, Execution&) {
            if (work) work(transaction);
            return Response{201, {}, "ran"};
        };
        return service.engine.run(service.operation, request(), Handler::atomic(runner ? runner : runner_, body));
    }

    std::shared_ptr<Store> store_;
    std::shared_ptr<TransactionRunner> runner_;
    Claim claim_;
};

}  // namespace nebis::test
