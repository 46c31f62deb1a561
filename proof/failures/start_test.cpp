// SPDX-License-Identifier: Apache-2.0
#include "in_turn.hpp"
#include "nebis/local.hpp"
#include "nebis/memory.hpp"
#include "payments.hpp"
#include "scarce_memory.hpp"
#include "support/eventually.hpp"
#include "support/temporary_folder.hpp"
#include "till.hpp"

#include <gtest/gtest.h>

#include <atomic>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <memory>
#include <new>
#include <optional>
#include <string>
#include <thread>
#include <utility>

/// An instance starts from its configuration file: each call and each allocation of that fails in its turn. Either it
/// serves as if nothing had been, or it doesn't start and leaves nothing behind.
namespace nebis::proof {
namespace {

/// A store whose records can be kept once its schema is there, and not before.
class Unmade final : public Store {
public:
    explicit Unmade(std::shared_ptr<Store> inner) : inner_(std::move(inner)) {}

    bool made() const noexcept { return made_; }

    std::string_view name() const noexcept override { return inner_->name(); }
    StoreTraits traits() const noexcept override { return inner_->traits(); }
    Result<void> verify(Deadline) override {
        if (!made_) return Error(ErrorKind::misconfigured, "there is no table");
        return {};
    }
    Result<void> create_schema(Deadline) override {
        made_ = true;
        return {};
    }
    Result<std::unique_ptr<StoreSession>> open(Deadline deadline) override { return inner_->open(deadline); }
    bool wait_for_change(Deadline deadline) override { return inner_->wait_for_change(deadline); }

private:
    const std::shared_ptr<Store> inner_;
    std::atomic<bool> made_{false};
};

std::ptrdiff_t threads() {
    const Plenty plenty;
    return std::distance(std::filesystem::directory_iterator("/proc/self/task"), std::filesystem::directory_iterator());
}

/// Of one instance; those after it have no trouble.
class Start {
public:
    /// `stranger`: the fleet has another key rule.
    Start(std::string file, bool stranger) : file_(std::move(file)), stranger_(stranger) {
        if (stranger) judge_service(start(none_, fields({"/key"})));
    }

    Trouble& trouble() { return *trouble_; }
    void go() {
        threads_ = threads();
        try {
            if (auto started = start(trouble_, fields({stranger_ ? "/other" : "/key"})))
                here_ = *std::move(started);
            else
                stopped_by_guard_ = started.error().kind() == ErrorKind::misconfigured;
        } catch (const std::bad_alloc&) {  // it didn't start
        }
    }
    bool arrived() const { return stranger_ ? stopped_by_guard_ : here_.has_value(); }
    void drain() {}
    void judge() {
        if (here_) {
            EXPECT_FALSE(stranger_) << "it serves under another key rule than the fleet";
            EXPECT_TRUE(table_->made()) << "it serves a table that isn't there";
            judge_service(*std::exchange(here_, {}));
        }
        EXPECT_TRUE(test::eventually([&] { return threads() <= threads_; })) << "a thread was left behind";
        judge_service(start(none_, fields({"/key"})));
    }

private:
    struct Instance {
        Engine engine;
        Operation operation;
    };

    Result<Instance> start(const std::shared_ptr<Trouble>& trouble, KeyRule key) {
        std::optional<Plenty> here(std::in_place);
        Drivers drivers;
        drivers.stores["troubled"] = [=, this](const DriverSettings&) {
            return call(*trouble, "make store",
                        [&]() -> Result<std::shared_ptr<Store>> { return store_in(trouble, table_, false); });
        };
        drivers.gates["troubled"] = [=, this](const DriverSettings&) {
            return call(*trouble, "make gate",
                        [&]() -> Result<std::shared_ptr<Gate>> { return gate_in(trouble, lock_, false); });
        };
        Policy policy = payments_policy();
        policy.key = std::move(key);
        OpenOptions options;
        options.use_environment = false;
        here.reset();
        const auto engine = Engine::open(file_, std::move(drivers), std::move(options));
        if (!engine) return engine.error();
        const auto operation = engine->operation(policy);
        if (!operation) return operation.error();
        return Instance{*engine, *operation};
    }

    /// Whoever serves knows what is paid.
    void judge_service(const Result<Instance>& instance) {
        ASSERT_TRUE(instance) << "nothing is wrong, and it doesn't start: " << instance.error().text();
        const Request payment{.content_type = "application/json", .body = R"({"key": "a", "other": "b"})"};
        const Handler pays([this](const Request&, Execution&) {
            ++payments_;
            return Till::receipt_of("a");
        });
        EXPECT_TRUE(test::eventually([&] {
            const Answer answer = instance->engine.run(instance->operation, payment, pays);
            return answer.outcome == Outcome::fresh || answer.outcome == Outcome::replayed;
        })) << "it serves nobody";
        EXPECT_EQ(payments_, 1);
    }

    const std::string file_;
    const bool stranger_;
    const std::shared_ptr<Trouble> trouble_ = std::make_shared<Trouble>(), none_ = std::make_shared<Trouble>();
    const std::shared_ptr<Unmade> table_ = std::make_shared<Unmade>(memory::store());
    const std::shared_ptr<Lock> lock_ = local::lock();
    std::atomic<int> payments_{0};
    std::ptrdiff_t threads_ = 0;
    bool stopped_by_guard_ = false;
    std::optional<Instance> here_;
};

class AtStart : public InTurn {
protected:
    AtStart() {
        std::ofstream(file_) << "nebis: {idempotent: {datasources: {primary: {driver: troubled, create-schema: true}},"
                                " lock: {driver: troubled}, limits: {start-timeout-millis: 100},"
                                " scheduler-enabled: false}}";
        std::thread([] {}).join();  // a sanitizer's own comes with the first one, and stays
    }

    const test::TemporaryFolder folder_;
    const std::string file_ = folder_.file("nebis.yaml");
};

/// Two pretences in a row: that it was made, and that it is as it must be.
TEST_F(AtStart, a_schema_that_is_only_pretended_is_noticed) {
    Start start(file_, false);
    start.trouble().begin(Trouble::Kind::pretended, 1, true, "schema");
    EXPECT_TRUE(convicts("it serves a table that isn't there", [&] {
        start.go();
        start.trouble().end();
        start.judge();
    }));
}

class NthFailureAtStart : public AtStart, public testing::WithParamInterface<bool> {
protected:
    template <class Fail>
    void every_one(const std::string& what, Fail fail) {
        InTurn::every_one(
            what, [&] { return std::make_unique<Start>(file_, GetParam()); }, fail);
    }
};

TEST_P(NthFailureAtStart, C49_every_call_to_a_part_fails_in_its_turn) {
    for (const bool for_ever : {false, true})
        for (const auto kind : {Trouble::Kind::refused, Trouble::Kind::lost_call, Trouble::Kind::lost_reply})
            every_one(std::string(to_string(kind)) + (for_ever ? " from call" : " call"), [&](Start& start, int nth) {
                start.trouble().begin(kind, nth, for_ever);
                start.go();
                const bool met = start.trouble().met();
                start.trouble().end();
                return met;
            });
    for (const char* const call : {"make gate", "make store", "schema", "open", "key_rule"})
        EXPECT_TRUE(spoilt_.contains(call)) << call << " was never called";
}

TEST_P(NthFailureAtStart, fault_49_every_allocation_fails_in_its_turn) {
    for (const bool for_ever : {false, true})
        every_one(for_ever ? "from allocation" : "allocation", [&](Start& start, int nth) {
            const ScarceMemory memory(nth, for_ever);
            start.go();
            return ScarceMemory::met();
        });
}

INSTANTIATE_TEST_SUITE_P(Rules, NthFailureAtStart, testing::Bool(),
                         [](const auto& one) { return one.param ? "of_a_stranger" : "of_the_fleet"; });

}  // namespace
}  // namespace nebis::proof
