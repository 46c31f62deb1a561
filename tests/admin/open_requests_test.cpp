// SPDX-License-Identifier: Apache-2.0
// What clean-up and operators do to the steps of an open request. The store's clock can be moved by days.
#include "nebis/admin.hpp"
#include "nebis/bulk.hpp"
#include "nebis/memory.hpp"
#include "nebis/messaging.hpp"
#include "nebis/nebis.hpp"
#include "support/temporary_folder.hpp"

#include <gmock/gmock.h>

#include <atomic>
#include <filesystem>

namespace nebis {

struct CardWasRefused : Rejected {
    using Rejected::Rejected;
};

namespace {

class OpenRequests : public ::testing::Test {
protected:
    using Effects = std::vector<std::string>;

    Engine instance(const std::vector<std::string>& sets = {}) const {
        Engine::Parts parts;
        parts.store = store_;
        parts.options.background = false;
        parts.options.sets = sets;
        parts.log = [](const std::string&) {};
        return Engine::make(std::move(parts)).value();
    }

    auto step(const std::string& name) {
        return engine_.step(policy_, {.operation = name}, [this, name] {
            if (name == down_) throw NotExecuted("declined");
            effects_.push_back(name);
            if (name == timing_out_) throw OutcomeUnknown("no answer");
            return name == "reserve" ? reservation_ : name;
        });
    }

    Answer check_out() {
        const Operation operation = engine_.operation(policy_).value();
        const auto reserve = step("reserve"), charge = step("charge"), release = step("release");
        const Handler handler([&](const Request&, Execution& request) {
            EXPECT_EQ(reserve.of(request, "tea")(), reservation_);
            try {
                return Response{200, {}, charge(request), false};
            } catch (const CardWasRefused&) {
                release(request);
                throw;
            }
        });
        return engine_.run(operation, {.headers = {{"Idempotency-Key", "order-1"}}, .principal = "ada"}, handler);
    }
    std::string problem() {
        const Answer answer = check_out();
        return answer.error ? answer.error->code() : "none";
    }

    RecordView record(const std::string& operation) const {
        const Admin admin(engine_);
        return admin.show(admin.list({.operation = operation}).value().records.at(0).id).value();
    }
    Result<ActionResult> settle(const std::string& name, const Resolution& resolution) const {
        const RecordView view = record("checkout." + name);
        return Admin(engine_).settle({view.id, view.record.version, view.record.status, "ops", "test", "checked"},
                                     resolution);
    }
    static Resolution happened(const std::string& value) {
        return {Resolution::Kind::happened, settled_response({}, value).value()};
    }

    std::atomic<int> days_{0};
    const std::shared_ptr<Store> store_ = memory::store({.clock = [this] {
        const auto now = std::chrono::system_clock::now() + std::chrono::days(days_.load());
        return std::chrono::floor<std::chrono::milliseconds>(now).time_since_epoch().count();
    }});
    Engine engine_ = instance();
    Policy policy_{
        .operation = "checkout", .key = header("Idempotency-Key"), .steps = {"reserve", "charge", "release"}};
    std::string down_, timing_out_ = "charge", reservation_ = "r-1";
    Effects effects_;
};

TEST_F(OpenRequests, KeepTheirStepsUntilTheyEnd) {
    EXPECT_EQ(problem(), "outcome-unknown");
    for (const Engine& cleaner : {engine_, instance()}) {
        days_ += 2;
        EXPECT_EQ(cleaner.clean_now().value(), 0U);
    }
    const RequestProgress progress = record("checkout").progress.value();
    EXPECT_TRUE(progress.resumable);
    EXPECT_EQ(progress.steps.at(0).status, RecordStatus::success);
    ASSERT_TRUE(settle("charge", happened("ch_81")));
    engine_ = instance();
    EXPECT_EQ(check_out().response.body, "ch_81");
    EXPECT_EQ(effects_, (Effects{"reserve", "charge"}));
    days_ += 2;
    EXPECT_EQ(engine_.clean_now().value(), 3U);
}

TEST_F(OpenRequests, KeepFailedStepsAndSealedFiles) {
    const test::TemporaryFolder folder;
    const std::vector<std::string> sets{"spill.folder=" + folder.file(""),
                                        "seal.keys.k1.secret=0123456789abcdefghijklmnopqrstuvwxyzABCDEFGH",
                                        "max-spilled-bytes=4000000"};
    const auto file = [&] { return std::filesystem::directory_iterator(folder.file(""))->path(); };
    engine_ = instance(sets);
    reservation_.assign(2'000'000, 'r');
    down_ = std::exchange(timing_out_, "");
    EXPECT_EQ(problem(), "unfinished");
    ASSERT_FALSE(std::filesystem::is_empty(folder.file("")));
    const auto first_file = file();
    days_ += 2;
    EXPECT_EQ(engine_.clean_now().value(), 0U);
    EXPECT_NE(file(), first_file);
    down_.clear();
    engine_ = instance(sets);
    EXPECT_EQ(check_out().response.body, "charge");
    EXPECT_EQ(effects_, (Effects{"reserve", "charge"}));
}

TEST_F(OpenRequests, ResumeWithALargeValueAfterAnUnusedStepIsRemoved) {
    policy_.steps.emplace_back("mail");
    reservation_.assign(300'000, 'r');
    down_ = "reserve";
    const Answer free = check_out();
    EXPECT_FALSE(free.error);
    ASSERT_TRUE(free.failure);
    EXPECT_THROW(std::rethrow_exception(free.failure), NotExecuted);
    down_ = std::exchange(timing_out_, "");
    EXPECT_EQ(problem(), "unfinished");

    policy_.steps.pop_back();
    engine_ = instance();
    ASSERT_TRUE(engine_.operation(policy_));
    EXPECT_TRUE(record("checkout").progress.value().resumable);
    down_.clear();
    EXPECT_EQ(check_out().response.body, "charge");
    EXPECT_EQ(effects_, (Effects{"reserve", "charge"}));
}

TEST_F(OpenRequests, StopUntilAnUnstoredValueIsCorrected) {
    reservation_.assign(2'000'000, 'r');
    down_ = std::exchange(timing_out_, "");
    (void)check_out();
    down_.clear();
    EXPECT_EQ(problem(), "stopped");
    const RecordView request = record("checkout");
    EXPECT_FALSE(Admin(engine_).accept_difference(
        {.record_id = request.id, .seen_version = request.record.version, .reason = "x"}));
    EXPECT_TRUE(record("checkout.reserve").parent.value().correctable);
    EXPECT_FALSE(settle("reserve", {Resolution::Kind::did_not_happen, {}}));

    reservation_ = "r-2";
    ASSERT_TRUE(settle("reserve", happened(reservation_)));
    EXPECT_FALSE(record("checkout").progress.value().stopped);
    EXPECT_EQ(check_out().response.body, "charge");
    EXPECT_EQ(effects_, (Effects{"reserve", "charge"}));
}

TEST_F(OpenRequests, CatchASettledRefusalByItsType) {
    register_refusal<CardWasRefused>();
    (void)check_out();
    ASSERT_TRUE(settle("charge", happened("a mistake")));
    const bulk::Request again{.selection = {{record("checkout.charge").id}},
                              .outcome = bulk::Outcome::happened,
                              .response = {.body = "another"},
                              .again = true};
    EXPECT_EQ(bulk::plan(Admin(engine_), again).value().count, 0U);

    const Header type = exception_type_header("nebis::CardWasRefused").value();
    ASSERT_TRUE(settle("charge", {Resolution::Kind::refused, settled_response(402, "declined", {type}).value()}));
    EXPECT_TRUE(check_out().rejected);
    EXPECT_EQ(effects_, (Effects{"reserve", "charge", "release"}));
    EXPECT_EQ(settle("charge", happened("too late")).value().kind, ActionResult::Kind::stale);
}

TEST_F(OpenRequests, RunAStepAgainThatWasWronglySettledAsHappened) {
    (void)check_out();
    ASSERT_TRUE(settle("charge", happened("a mistake")));
    ASSERT_TRUE(fakes::fail_step(engine_, "checkout.charge", fakes::StepFault::after));
    EXPECT_EQ(problem(), "unfinished");
    ASSERT_TRUE(settle("charge", {Resolution::Kind::did_not_happen, {}}));
    timing_out_.clear();
    EXPECT_EQ(check_out().response.body, "charge");
}

TEST_F(OpenRequests, AreRedeliveredAlthoughTheirHandlerHasReturned) {
    const auto charge = engine_.step(policy_, {.operation = "charge", .on_unknown = OnUnknown::retry},
                                     [] { throw OutcomeUnknown("no answer"); });
    const auto handler = [&](const messaging::Message&, Execution& request) { (void)charge.of(request).call(); };
    const auto processor = messaging::Processor::make(engine_, "group", policy_, handler, {.max_attempts = 2}).value();
    messaging::Message message;
    message.headers = {{"Idempotency-Key", "order-1"}};
    const messaging::Decision first = processor.process(message);
    EXPECT_EQ(first.action, messaging::Action::retry_later);
    EXPECT_TRUE(first.failure);
    EXPECT_EQ(processor.process(message).action, messaging::Action::dead_letter);
}

}  // namespace
}  // namespace nebis
