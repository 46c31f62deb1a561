// SPDX-License-Identifier: Apache-2.0
#include "messaging/without_broker.hpp"
#include "nebis/sqlite.hpp"
#include "support/eventually.hpp"

#include <gmock/gmock.h>

#include <future>
#include <set>

namespace nebis::messaging {
namespace {

using testing::ElementsAre;

class MessageProcessor : public testing::Test {
protected:
    Processor make(MessageHandler handler, Policy policy = {.operation = "points"}) const {
        return Processor::make(engine_, "group", std::move(policy), std::move(handler), {.max_attempts = 3}).value();
    }
    /// It stands for a release without origins. Without the guard, it does not note the operation as a new one.
    Processor before_origins(MessageHandler handler) const {
        const Engine engine = test::sqlite_engine(folder_, "key-rule-guard: false").value();
        return Processor::make(engine, "group", {.operation = "points"}, std::move(handler)).value();
    }
    MessageHandler recorder() {
        return [this](const Message& message) { ran_.push_back(message.id); };
    }
    static Message ordered(const std::string& id, std::uint64_t group = 1) {
        return {.id = id, .body = "{}", .order_group = group};
    }
    static std::string word(const Decision& decision) {
        if (decision.action == Action::acknowledge) return "ack";
        return (decision.action == Action::dead_letter ? "park " : "later ") + std::string(decision.reason);
    }
    static std::vector<std::string> words(const Processor& processor, const std::vector<Message>& batch,
                                          const BatchOptions& options = {.claim_together = true}) {
        std::vector<Try> tries;
        tries.reserve(batch.size());
        for (const Message& message : batch) tries.push_back({&message});
        std::vector<std::string> found;
        for (const Decision& decision : processor.process(tries, options)) found.push_back(word(decision));
        return found;
    }

    test::TemporaryFolder folder_;
    Engine engine_ = test::sqlite_engine(folder_).value();
    std::vector<std::string> ran_;
};

TEST_F(MessageProcessor, a_redelivery_matches_whatever_the_broker_adds_or_the_producer_calls_json) {
    const Processor processor = make(recorder());
    EXPECT_THAT(
        words(processor, {{.id = "订单-1", .body = R"({"a": 1, "b": 2})", .content_type = "application/json"},
                          {.id = "订单-1",
                           .body = "\xEF\xBB\xBF {\"b\":2,\"a\":1.0}",
                           .headers = {{"x-delivery-count", "3"}, {"traceparent", "00-1"}},
                           .content_type = "text/plain; charset=utf-8",
                           .parameters = {{"topic", "orders-retry"}},
                           .position = "orders-retry/0@5"},
                          {.id = "other", .body = R"({"a":1,"b":2})", .headers = {{"idempotency-key", "订单-1"}}}}),
        ElementsAre("ack", "ack", "ack"));
    EXPECT_THAT(ran_, ElementsAre("订单-1"));
}

TEST_F(MessageProcessor, each_origin_has_its_own_keys_and_finds_the_records_from_before_origins) {
    const auto from = [this](const char* origin) {
        return Processor::make(engine_, "group", {.operation = "points"}, recorder(), {}, origin).value();
    };
    const Message old{.id = "1", .body = "{}"}, fresh{.id = "2", .body = "{}"};
    const Processor before = before_origins(recorder());
    EXPECT_EQ(word(before.process(old)), "ack");
    const Processor north = from("north"), south = from("south");
    for (const Processor* processor : {&north, &south, &north, &south})
        EXPECT_THAT(words(*processor, {old, fresh}), ElementsAre("ack", "ack"));
    EXPECT_EQ(word(before.process(fresh)), "ack") << "an older release finds the first origin's records";
    EXPECT_EQ(word(south.process({.id = "1", .body = R"({"other":1})"})), "ack");
    EXPECT_THAT(ran_, ElementsAre("1", "2", "2", "1"));
}

TEST_F(MessageProcessor, a_renamed_operation_finds_each_origin_s_records_whichever_starts_first) {
    const auto from = [this](const char* origin, const char* name, std::vector<std::string> previous = {}) {
        engine_ = test::sqlite_engine(folder_).value();
        Policy policy{.operation = name};
        policy.previous_names = std::move(previous);
        return Processor::make(engine_, "group", std::move(policy), recorder(), {}, origin).value();
    };
    const auto message = [](const std::string& id) { return Message{.id = id, .body = "{}"}; };
    EXPECT_THAT(words(from("north", "points"), {message("1"), message("2")}), ElementsAre("ack", "ack"));
    EXPECT_EQ(word(from("south", "points").process(message("3"))), "ack");
    from("south", "swapped");  // this name has its own first origin
    for (const char* name : {"bonus", "swapped"}) {
        ran_.clear();
        const Processor south = from("south", name, {"points"}), north = from("north", name, {"points"});
        EXPECT_THAT(words(south, {message("3"), message("2")}), ElementsAre("ack", "ack")) << name;
        EXPECT_THAT(words(north, {message("1"), message("2")}), ElementsAre("ack", "ack")) << name;
        EXPECT_THAT(ran_, ElementsAre("2")) << name;
    }
}

TEST_F(MessageProcessor, a_settled_record_of_the_first_origin_does_not_answer_another) {
    const Message message{.id = "1", .body = "{}", .redelivered = true};
    const MessageHandler lost = [](const Message&) { throw OutcomeUnknown("no reply"); };
    const auto north = Processor::make(engine_, "group", {.operation = "points"}, lost, {}, "north").value();
    const auto south = Processor::make(engine_, "group", {.operation = "points"}, recorder(), {}, "south").value();
    north.process(message);
    const Resolution happened{Resolution::Kind::happened, {200, {}, {}}};
    ASSERT_TRUE(engine_.settle(north.operation(), north.request(message), happened, "checked").value());
    EXPECT_EQ(word(south.process(message)), "ack");
    EXPECT_THAT(ran_, ElementsAre("1"));
}

TEST_F(MessageProcessor, an_unknown_outcome_from_before_origins_holds_only_a_redelivery) {
    const Message first{.id = "1", .body = "{}"}, again{.id = "1", .body = "{}", .redelivered = true};
    before_origins([](const Message&) { throw OutcomeUnknown("no reply"); }).process(first);
    Processor::make(engine_, "group", {.operation = "points"}, recorder(), {}, "north").value();
    const auto south = Processor::make(engine_, "group", {.operation = "points"}, recorder(), {}, "south").value();
    EXPECT_EQ(word(south.process(again)), "park outcome-unknown");
    EXPECT_EQ(word(south.process(first)), "ack");
    EXPECT_EQ(word(south.process(again)), "ack");
    EXPECT_THAT(ran_, ElementsAre("1"));
}

TEST_F(MessageProcessor, any_bytes_are_a_body_and_a_bad_key_is_parked) {
    EXPECT_THAT(words(make(recorder()), {{.id = "a"},
                                         {.id = "b", .body = std::string("{\0\xff", 3)},
                                         {.id = "c", .body = "<order"},
                                         {.id = " ", .body = "{}"},
                                         {.id = std::string(5000, 'k')},
                                         {.id = "d", .body = std::string(std::size_t{20} << 20U, 'x')}}),
                ElementsAre("ack", "ack", "ack", "park key-missing", "park invalid", "park invalid"));
}

TEST_F(MessageProcessor, general_settings_neither_merge_groups_nor_let_a_message_run_without_a_key) {
    const Engine engine = test::sqlite_engine(folder_, "scope: public, key-required: false").value();
    for (const char* group : {"first", "second"}) {
        const auto processor = Processor::make(engine, group, {.operation = "points"}, recorder()).value();
        EXPECT_THAT(words(processor, {{.id = "a"}, {}}), ElementsAre("ack", "park key-missing"));
    }
    EXPECT_THAT(ran_, ElementsAre("a", "a"));
}

TEST_F(MessageProcessor, mark_mode_and_an_empty_group_are_refused) {
    EXPECT_THAT(Processor::make(engine_, "g", {.operation = "m", .mode = Mode::mark}, recorder()).error().text(),
                testing::HasSubstr("would lose a message"));
    EXPECT_THAT(Processor::make(engine_, "", {.operation = "m"}, recorder()).error().text(),
                testing::HasSubstr("no group"));
}

TEST_F(MessageProcessor, a_loop_without_counts_gets_growing_delays_and_then_a_dead_letter) {
    const Processor processor = make([](const Message&) { throw NotExecuted(std::string(5000, 'x')); });
    const Message message{.id = "a"};
    EXPECT_EQ(processor.process(message).delay.count(), 500);
    EXPECT_EQ(processor.process(message).delay.count(), 1000);
    const Decision last = processor.process(message);
    EXPECT_EQ(word(last), "park poison");
    EXPECT_EQ(last.detail, "nebis::NotExecuted");
}

TEST_F(MessageProcessor, a_parked_message_gets_the_text_of_an_exception_only_on_request) {
    const auto refuse = [](const Message&) { throw Rejected(std::string(5000, 'x')); };
    EXPECT_EQ(make(refuse).process({.id = "a"}).detail, "nebis::Rejected");
    engine_ = test::sqlite_engine(folder_, "log: {exception-text: true}").value();
    const std::string detail = make(refuse).process({.id = "b"}).detail;
    EXPECT_THAT(detail, testing::HasSubstr("xxx"));
    EXPECT_LE(detail.size(), 1000U);
}

TEST_F(MessageProcessor, a_message_that_was_begun_too_often_is_parked_without_a_run_until_it_is_sent_again) {
    const Processor processor = make(recorder());
    Message message{.id = "a"};
    const Handler dies([](const Request&, Execution&) -> Response { throw NotExecuted("as after a crash"); });
    for (int i = 0; i < 19; ++i) engine_.run(processor.operation(), processor.request(message), dies);
    const Decision decision = processor.process(message);
    EXPECT_EQ(word(decision), "park poison");
    EXPECT_TRUE(ran_.empty());
    message.headers = processor.parked_headers(message, decision);
    EXPECT_EQ(word(processor.process(message)), "ack");
}

TEST_F(MessageProcessor, a_message_is_not_acknowledged_before_its_result_is_stored) {
    const auto writer = sqlite::Database(folder_.file("nebis.db")).borrow(Deadline::max()).value();
    const auto sql = [&](const char* text) { return sqlite3_exec(writer.get(), text, nullptr, nullptr, nullptr) == 0; };
    const Processor processor = make([&](const Message& message) {
        ran_.push_back(message.id);
        ASSERT_TRUE(test::eventually([&] { return sql("BEGIN IMMEDIATE"); }));
    });
    const Message message{.id = "a"};
    EXPECT_EQ(word(processor.process(message)), "later unavailable");
    ASSERT_TRUE(sql("ROLLBACK"));
    EXPECT_TRUE(test::eventually([&] { return word(processor.process(message)) == "ack"; }));
    EXPECT_THAT(ran_, ElementsAre("a"));
}

TEST_F(MessageProcessor, a_failure_holds_back_only_its_own_order_group) {
    const Processor processor = make([this](const Message& message) {
        if (message.id == "a2") throw NotExecuted("not yet");
        ran_.push_back(message.id);
    });
    EXPECT_THAT(words(processor, {ordered("a1"), ordered("a2"), ordered("b1", 2), ordered("a3"), ordered("b2", 2)}),
                ElementsAre("ack", "later failed", "ack", "later order", "ack"));
    EXPECT_THAT(ran_, ElementsAre("a1", "b1", "b2"));
}

TEST_F(MessageProcessor, copies_and_dead_letters_hold_back_nothing) {
    const Processor processor = make(recorder());
    words(processor, {ordered("old")});
    EXPECT_THAT(words(processor, {ordered("old"), ordered("a"), ordered("a"), ordered(""), ordered("b")}),
                ElementsAre("ack", "ack", "ack", "park key-missing", "ack"));
    EXPECT_THAT(ran_, ElementsAre("old", "a", "b"));
}

TEST_F(MessageProcessor, a_message_that_runs_elsewhere_holds_back_its_order_group) {
    std::promise<void> started, finish;
    const auto elsewhere =
        Processor::make(test::sqlite_engine(folder_).value(), "group", {.operation = "points"}, [&](const Message&) {
            started.set_value();
            finish.get_future().wait();
        }).value();
    auto first = std::async(std::launch::async, [&] { return elsewhere.process(ordered("a")); });
    started.get_future().wait();
    const Processor processor = make(recorder());
    EXPECT_THAT(words(processor, {ordered("a"), ordered("b")}), ElementsAre("later in-progress", "later order"));
    finish.set_value();
    EXPECT_EQ(word(first.get()), "ack");
    EXPECT_THAT(words(processor, {ordered("a"), ordered("b")}), ElementsAre("ack", "ack"));
    EXPECT_THAT(ran_, ElementsAre("b"));
}

TEST_F(MessageProcessor, an_atomic_message_whose_commit_fails_holds_back_its_order_group) {
    struct FailsOnce final : TransactionRunner {
        explicit FailsOnce(std::shared_ptr<TransactionRunner> runner) : real(std::move(runner)) {}
        bool serves(const Store& store) const noexcept override { return real->serves(store); }
        AtomicReport run(const AtomicClaim& claim, Execution& execution, const Body& body, Deadline deadline) override {
            if (!std::exchange(fails, false)) return real->run(claim, execution, body, deadline);
            body(nullptr);
            AtomicReport report;
            report.error = Error(ErrorKind::unavailable, "the commit failed");
            return report;
        }
        std::shared_ptr<TransactionRunner> real;
        bool fails = true;
    };
    for (const Claim claim : {Claim::before, Claim::inside}) {
        ran_.clear();
        auto handler = sqlite::atomic(sqlite::Database::open(engine_).value(),
                                      [this](const Message& message, sqlite3*) { ran_.push_back(message.id); });
        handler.runner = std::make_shared<FailsOnce>(handler.runner);
        const Processor processor =
            make(handler, {.operation = claim == Claim::inside ? "in" : "before", .claim = claim});
        EXPECT_THAT(words(processor, {ordered("a"), ordered("b")}), ElementsAre("later unavailable", "later order"));
        EXPECT_THAT(words(processor, {ordered("a"), ordered("b")}), ElementsAre("ack", "ack"));
        EXPECT_THAT(ran_, ElementsAre("a", "a", "b"));
    }
}

TEST_F(MessageProcessor, an_unreadable_message_is_parked_even_if_keys_are_optional) {
    const Processor processor = make(recorder(), {.operation = "points", .key_required = false});
    EXPECT_THAT(words(processor, {{.unreadable = "not gzip"}, {.id = "a", .unreadable = "not gzip"}, {.id = "b"}}),
                ElementsAre("park invalid", "park invalid", "ack"));
    EXPECT_THAT(ran_, ElementsAre("b"));
}

TEST_F(MessageProcessor, a_handler_keeps_its_lease_beyond_the_general_maximum) {
    const Engine engine =
        test::sqlite_engine(folder_, "lock-expire-millis: 2s, lock-renew: {max-expire-millis: 2s}").value();
    const auto slow = [](const Message&, Execution& execution) {
        const auto beyond = std::chrono::steady_clock::now() + std::chrono::seconds(2);
        while (execution.deadline() <= beyond) {
            execution.check();
            std::this_thread::sleep_for(std::chrono::milliseconds(10));
        }
    };
    EXPECT_EQ(word(Processor::make(engine, "g", {.operation = "slow"}, slow).value().process(Message{.id = "a"})),
              "ack");
}

TEST_F(MessageProcessor, a_message_that_waits_for_its_turn_is_not_claimed) {
    const Processor processor = make([](const Message& message) {
        if (message.id == "a1") throw NotExecuted("not yet");
    });
    EXPECT_THAT(words(processor, {ordered("a1"), ordered("a2"), ordered("b1", 2)}, {}),
                ElementsAre("later failed", "later order", "ack"));
    EXPECT_FALSE(engine_.inspect(processor.operation(), processor.request(ordered("a2"))).value());
}

TEST_F(MessageProcessor, a_stop_releases_the_rest_of_a_claimed_batch) {
    const Processor processor = make(recorder());
    const std::vector<Message> batch{{.id = "a"}, {.id = "b"}, {.id = "c"}};
    EXPECT_THAT(words(processor, batch, {.claim_together = true, .stopping = [&] { return !ran_.empty(); }}),
                ElementsAre("ack", "later order", "later order"));
    EXPECT_THAT(words(processor, batch), ElementsAre("ack", "ack", "ack"));
    EXPECT_THAT(ran_, ElementsAre("a", "b", "c"));
}

TEST_F(MessageProcessor, excused_failures_have_a_limit) {
    const Processor processor = make([](const Message&) { throw NotExecuted("bad"); });
    const Message message{.id = "a"};
    for (std::uint32_t earlier = 0; earlier < 15; ++earlier) {
        const Try one{.message = &message, .excused_failures = earlier, .excused = true};
        EXPECT_EQ(word(processor.process({&one, 1}, {.detects_outages = true}).front()),
                  earlier < 14 ? "later failed" : "park poison");
    }
}

Message with_binary_key(int number) {
    const std::string key = std::string(6, '\0') + static_cast<char>(number / 256) + static_cast<char>(number % 256);
    return {.id = std::to_string(number), .headers = {{"Idempotency-Key", key}}};
}

TEST_F(MessageProcessor, binary_keys_are_compared_byte_by_byte) {
    std::vector<Message> batch;
    for (int i = 1; i <= 300; ++i) batch.push_back(with_binary_key(i));
    for (const bool together : {false, true}) {
        ran_.clear();
        const Processor processor = make(recorder(), {.operation = together ? "together" : "alone"});
        EXPECT_THAT(words(processor, batch, {.claim_together = together}),
                    testing::Each(testing::AnyOf("ack", "later in-progress")));
        EXPECT_THAT(words(processor, batch), testing::Each("ack"));
        EXPECT_EQ(ran_.size(), 300U);
        EXPECT_EQ(std::set(ran_.begin(), ran_.end()).size(), 300U);
    }
}

TEST_F(MessageProcessor, a_record_without_the_address_still_answers) {
    const Processor processor = make(recorder());
    for (Message message : {Message{.id = "a"}, with_binary_key(10)}) {
        message.address = {"orders", "paid"};
        Request as_in_0_2 = processor.request(message);
        as_in_0_2.forms.reset();
        engine_.run(processor.operation(), as_in_0_2, Handler([](const Request&, Execution&) {
                        return Response{200, {}, {}, false};
                    }));
        EXPECT_EQ(word(processor.process(message)), "ack");
    }
    EXPECT_TRUE(ran_.empty());
}

}  // namespace
}  // namespace nebis::messaging
