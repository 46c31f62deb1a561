// SPDX-License-Identifier: Apache-2.0
// Writes that share a round trip: a step's claim with its request's journal, and a series with its note.
#include "base/rules/route_rules.hpp"
#include "nebis/nebis.hpp"
#include "nebis/sqlite.hpp"
#include "nebis/testing.hpp"
#include "on_sql.hpp"
#include "payload/response_format.hpp"
#include "payload/step_journal.hpp"
#include "support/temporary_folder.hpp"

#include <future>
#include <set>

namespace nebis::test {
namespace {

using fakes::StoreCall;
using Fault = fakes::StoreFault::Kind;

Request request_of(const std::string& key) {
    Request request;
    request.headers = {{"Key", key}};
    request.principal = "ann";
    return request;
}

/// The states in each row's journal: "s" is started, and "d" done.
std::string journals_in(const std::vector<Record>& rows) {
    std::string states;
    for (const Record& row : rows) {
        for (const auto& entry : payload::read_journal(row).entries) states += static_cast<char>(entry.state);
        states += ';';
    }
    return states;
}
constexpr std::string_view one_by_one = "s;ds;dds;";

class RoundTrips : public testing::TestWithParam<std::string> {
protected:
    Engine open(std::shared_ptr<Store> store, std::vector<std::string> sets = {}) const {
        Engine::Parts parts;
        parts.store = std::move(store);
        parts.options.sets = std::move(sets);
        parts.options.sets.push_back("service=" + table_);
        parts.options.use_environment = false;
        return Engine::make(std::move(parts)).value();
    }
    Engine open_with_faults(std::vector<std::string> sets = {}) const {
        return open(std::make_shared<fakes::FaultyStore>(store_, faults_), std::move(sets));
    }

    /// Runs an order with three steps. Returns its row as each of them found it.
    std::vector<Record> place(
        const Engine& engine, const std::function<void()>& before_steps = [] {}) const {
        const Policy policy{.operation = "order", .key = header("Key"), .steps = {"a", "b", "c"}};
        const Operation order = engine.operation(policy).value();
        std::vector<Operation> steps;
        for (const std::string& name : policy.steps) {
            Policy step{.operation = "order." + name};
            step.step_of = std::make_shared<const Policy>(policy);
            steps.push_back(engine.operation(step).value());
        }
        const RecordTable table(store_, table_);
        std::vector<Record> rows;
        const Handler run_step([&](const Request&, Execution&) {
            rows.push_back(table.find(engine.trace_id(order, request_of("1")).value()).value().record.value());
            return made;
        });
        const Answer answer =
            engine.run(order, request_of("1"), Handler([&](const Request&, Execution& execution) {
                           before_steps();
                           for (const Operation& step : steps)
                               EXPECT_TRUE(engine.run(step, step_request(execution), run_step).recorded);
                           return made;
                       }));
        EXPECT_TRUE(answer.outcome == Outcome::fresh && answer.recorded) << answer.message;
        return rows;
    }

    std::shared_ptr<Store> new_store() const {
        if (GetParam() != "sqlite") return SqlServer::shared(GetParam()).store_with({}, table_);
        return sqlite::store(sqlite::Database(sqlite::Options{.path = folder_.file("shop.db"), .create_schema = true}));
    }

    const TemporaryFolder folder_;
    const std::string table_ = RecordTable::fresh_name();
    const std::shared_ptr<Store> store_ = new_store();
    const std::shared_ptr<fakes::FaultPlan> faults_ = std::make_shared<fakes::FaultPlan>();
};

TEST_P(RoundTrips, a_steps_claim_writes_the_journal) {
    EXPECT_EQ(journals_in(place(open_with_faults())), one_by_one);
    EXPECT_EQ(faults_->calls(StoreCall::begin), 4U);
    EXPECT_EQ(faults_->calls(StoreCall::finish), 4U);
}

TEST_P(RoundTrips, the_journal_in_a_claim_is_sealed) {
    const Engine engine = open_with_faults({"seal.keys.k1.secret=Zr4uN8eW1qK6xV3mG9tY2bC7hJ5pL0dFQm7vX2kP"});
    const std::vector<Record> rows = place(engine);
    EXPECT_EQ(rows.size(), 3U);
    for (const Record& row : rows) EXPECT_EQ(row.response.value().status, payload::sealed_status);
    EXPECT_EQ(faults_->calls(StoreCall::finish), 4U);
}

TEST_P(RoundTrips, the_journal_is_written_again_after_a_claim_without_a_reply) {
    const auto lose_second_reply = [&] {
        faults_->add({.call = StoreCall::begin, .kind = Fault::lose_reply, .nth = 2});
    };
    EXPECT_EQ(journals_in(place(open_with_faults(), lose_second_reply)), one_by_one);
    EXPECT_EQ(faults_->calls(StoreCall::finish), 5U);
}

TEST_P(RoundTrips, the_journal_is_written_after_a_lost_claim) {
    const auto lose_second_claim = [&] {
        faults_->add({.call = StoreCall::begin, .kind = Fault::lose_call, .nth = 2});
    };
    EXPECT_EQ(journals_in(place(open_with_faults(), lose_second_claim)), one_by_one);
    EXPECT_EQ(faults_->calls(StoreCall::finish), 5U);
}

TEST_P(RoundTrips, simultaneous_copies_share_a_series_until_another_request_comes) {
    const Engine engine = open(store_, {"budget-millis=20000", "lock-expire-millis=60000"});
    const Operation form = engine.operation({.operation = "form", .key = header("Key")}).value();
    const auto series_of = [&](const std::string& key) {
        std::vector<std::future<std::uint64_t>> copies;
        copies.reserve(3);
        for (int i = 0; i < 3; ++i)
            copies.push_back(std::async(std::launch::async,
                                        [&] { return base::note_request(engine, form, request_of(key)).value(); }));
        std::set<std::uint64_t> numbers;
        for (auto& copy : copies) numbers.insert(copy.get());
        EXPECT_EQ(numbers.size(), 1U) << key;
        return *numbers.begin();
    };
    const std::uint64_t first = base::note_request(engine, form, request_of("a")).value();
    EXPECT_EQ(series_of("a"), first);
    for (std::uint64_t change = 1; change <= 10; ++change)
        EXPECT_EQ(series_of(change % 2 == 0 ? "a" : "b"), first + change);
}

INSTANTIATE_TEST_SUITE_P(On, RoundTrips, testing::Values("postgres", "mariadb", "sqlite"),
                         [](const auto& chosen) { return chosen.param; });

}  // namespace
}  // namespace nebis::test
