// SPDX-License-Identifier: Apache-2.0
// A request that calls steps in the transaction in which its rows and its result commit.
#include "nebis/abandoned.hpp"
#include "nebis/http_route.hpp"
#include "nebis/postgres.hpp"
#include "nebis/sqlite.hpp"
#include "order_shop.hpp"
#include "support/eventually.hpp"

#include <gmock/gmock.h>

#include <libpq-fe.h>

#include <future>

namespace nebis::test {
namespace {

using testing::HasSubstr;

/// Lets a test stand between the engine and a real runner.
class RunnerWith final : public TransactionRunner {
public:
    using Run = std::function<AtomicReport(const Body&)>;
    using Around = std::function<AtomicReport(const Run& real, const Body& body, Execution&)>;

    RunnerWith(std::shared_ptr<TransactionRunner> real, Around around)
        : real_(std::move(real)), around_(std::move(around)) {}
    AtomicReport run(const AtomicClaim& claim, Execution& execution, const Body& body, Deadline deadline) override {
        return around_([&](const Body& given) { return real_->run(claim, execution, given, deadline); }, body,
                       execution);
    }
    bool serves(const Store& store) const noexcept override { return real_->serves(store); }
    Result<void> check_steps(const Store& store) const override { return real_->check_steps(store); }

private:
    std::shared_ptr<TransactionRunner> real_;
    Around around_;
};

class SaysDone final : public ExceptionClassifier {
public:
    Certainty classify(std::exception_ptr, std::string_view) const override { return Certainty::done; }
};

class StepsInTransaction : public testing::TestWithParam<std::string> {
protected:
    using Body = OrderShop::Body;

    StepsInTransaction() { OrderShop::create_orders(server_, table_); }

    OrderShop::Options options() const { return {.table = table_, .borrows = borrows_}; }

    template <class Exception>
    static Body throwing_after(Body body) {
        return [body = std::move(body)](void* transaction, Execution& order) -> Response {
            body(transaction, order);
            throw Exception("no luck");
        };
    }
    Body only_saving() const {
        return [this](void* transaction, Execution& order) {
            shop_.save(transaction, order);
            return Response{201, {}, "free", false};
        };
    }
    void fail_after_charge() const {
        ASSERT_EQ(word_of(shop_.place("1", throwing_after<std::runtime_error>(shop_.save_and_charge()))), "unfinished");
        ASSERT_EQ(shop_.state("1"), "1 paid, 0 booked");
    }
    Answer place_with(RunnerWith::Around around, const std::string& order, Body body) {
        const auto real = std::exchange(shop_.runner, std::make_shared<RunnerWith>(shop_.runner, std::move(around)));
        Answer answer = shop_.place(order, std::move(body));
        shop_.runner = real;
        return answer;
    }
    /// The body returns, but its transaction is rolled back.
    static RunnerWith::Around failing_commit(AtomicReport::Kind reported) {
        return [reported](const RunnerWith::Run& real, const TransactionRunner::Body& body, Execution&) {
            real([&](void* transaction) -> Response {
                body(transaction);
                throw std::runtime_error("roll back");
            });
            AtomicReport report;
            report.kind = reported;
            report.error = Error(ErrorKind::unavailable, "the connection ended");
            return report;
        };
    }
    /// Waits until the callback has ended the request.
    void abandon(const AbandonedCallback& callback) {
        const AbandonedWatch watch =
            on_abandoned(shop_.engine(), shop_.operation(), shop_.handler(shop_.save_and_charge()), callback);
        fail_after_charge();
        EXPECT_TRUE(eventually([&] {
            for (const RecordView& view : shop_.list({.unfinished = true}))
                (void)Admin(shop_.engine()).ask_again(OrderShop::action_on(view));
            return is_terminal(shop_.status("1"));
        }));
    }

    const bool borrows_ = GetParam().starts_with("borrowed");
    const SqlServer& server_ = SqlServer::shared(GetParam().substr(GetParam().find('_') + 1));
    const std::string table_ = RecordTable::fresh_name();
    Provider provider_;
    OrderShop shop_{server_, provider_, options()};
};

TEST_P(StepsInTransaction, the_rows_commit_with_the_result) {
    const Answer first = shop_.place("1");
    EXPECT_EQ(first.outcome, Outcome::fresh);
    EXPECT_EQ(word_of(first), "paid");
    const Answer repeat = OrderShop(server_, provider_, options()).place("1");
    EXPECT_EQ(repeat.outcome, Outcome::replayed);
    EXPECT_EQ(word_of(repeat), "paid");
    EXPECT_EQ(shop_.state("1"), "1 paid, 1 booked");
}

TEST_P(StepsInTransaction, a_retry_replays_the_charge_and_books_the_order) {
    fail_after_charge();
    EXPECT_EQ(shop_.list({.unfinished = true}).size(), 1U);
    const auto corrected = OrderShop::request("1", R"({"items":2})");
    EXPECT_EQ(shop_.engine().run(shop_.operation(), corrected, shop_.handler(only_saving())).outcome,
              Outcome::mismatch);
    EXPECT_EQ(word_of(shop_.place("1")), "paid");
    EXPECT_EQ(shop_.state("1"), "1 paid, 1 booked");
}

TEST_P(StepsInTransaction, a_failure_before_any_effect_frees_the_key) {
    EXPECT_EQ(word_of(shop_.place("1", throwing_after<std::runtime_error>(only_saving()))), "failed");
    EXPECT_EQ(shop_.status("1"), RecordStatus::fail);
    EXPECT_EQ(place_with(failing_commit(AtomicReport::Kind::rolled_back), "1", only_saving()).error.value().message(),
              "the connection ended");
    EXPECT_EQ(shop_.status("1"), RecordStatus::fail);
    EXPECT_EQ(shop_.state("1"), "0 paid, 0 booked");
}

TEST_P(StepsInTransaction, a_retry_with_another_price_or_without_the_step_commits_nothing) {
    fail_after_charge();
    EXPECT_EQ(word_of(shop_.place("1", shop_.save_and_charge("120"))), "stopped");
    EXPECT_EQ(word_of(shop_.place("1", only_saving())), "stopped");
    EXPECT_EQ(word_of(shop_.place("1", throwing_after<Rejected>(only_saving()))), "stopped");
    EXPECT_EQ(shop_.state("1"), "1 paid, 0 booked");
    EXPECT_EQ(shop_.list({.unfinished = true}).size(), 1U);
}

TEST_P(StepsInTransaction, a_swallowed_lost_reply_commits_nothing_until_the_step_is_settled) {
    shop_.after_charge = [] { throw OutcomeUnknown("the provider did not answer"); };
    const Body swallowing = [&](void* transaction, Execution& order) {
        try {
            return shop_.save_and_charge()(transaction, order);
        } catch (const OutcomeUnknown&) {
            return Response{201, {}, "unpaid", false};
        }
    };
    for (int i = 0; i < 2; ++i) EXPECT_EQ(word_of(shop_.place("1", swallowing)), "outcome-unknown");
    EXPECT_EQ(shop_.state("1"), "1 paid, 0 booked");
    shop_.settle_steps();
    EXPECT_EQ(word_of(shop_.place("1", swallowing)), "paid");
    EXPECT_EQ(shop_.state("1"), "1 paid, 1 booked");
}

TEST_P(StepsInTransaction, a_declined_card_ends_the_request_without_rows) {
    shop_.before_charge = [] { throw Rejected("declined", 402); };
    for (int i = 0; i < 2; ++i) EXPECT_EQ(shop_.place("1").response.status, 402);
    EXPECT_EQ(shop_.status("1"), RecordStatus::rejected);
    EXPECT_EQ(shop_.state("1"), "0 paid, 0 booked");
    EXPECT_TRUE(shop_.list({.standing = true}).empty());
}

TEST_P(StepsInTransaction, a_failure_after_the_charge_is_listed) {
    EXPECT_EQ(word_of(shop_.place("1", throwing_after<Rejected>(shop_.save_and_charge()))), "rejected");
    EXPECT_EQ(shop_.state("1"), "1 paid, 0 booked");
    EXPECT_EQ(shop_.list({.standing = true}).size(), 1U);
    const Body returns_failure = [&](void* transaction, Execution& order) {
        shop_.save_and_charge()(transaction, order);
        return Response{409, {}, "sold out", false};
    };
    EXPECT_EQ(word_of(shop_.place("2", returns_failure)), "sold out");
    EXPECT_EQ(shop_.state("2"), "1 paid, 1 booked");
    EXPECT_EQ(shop_.list({.standing = true}).size(), 2U);
}

TEST_P(StepsInTransaction, no_classifier_makes_a_success_of_a_rollback) {
    OrderShop::Options classified = options();
    classified.change = [](Policy& policy) { policy.exception_classifier = std::make_shared<SaysDone>(); };
    const OrderShop shop(server_, provider_, classified);
    EXPECT_EQ(word_of(shop.place("1", throwing_after<std::runtime_error>(shop.save_and_charge()))), "unfinished");
    EXPECT_EQ(shop.status("1"), RecordStatus::unknown);
}

TEST_P(StepsInTransaction, a_failed_commit_leaves_the_request_to_its_retry) {
    using enum AtomicReport::Kind;
    for (const auto reported : {rolled_back, ambiguous}) {
        const std::string order = reported == ambiguous ? "in-doubt" : "failed";
        EXPECT_EQ(word_of(place_with(failing_commit(reported), order, shop_.save_and_charge())), "unfinished");
        EXPECT_EQ(shop_.state(order), "1 paid, 0 booked");
        EXPECT_EQ(word_of(shop_.place(order)), "paid");
        EXPECT_EQ(shop_.state(order), "1 paid, 1 booked");
    }
    EXPECT_EQ(word_of(place_with(failing_commit(ambiguous), "no-step", only_saving())), "unfinished");
    EXPECT_EQ(shop_.status("no-step"), RecordStatus::unknown);
}

TEST_P(StepsInTransaction, a_commit_without_a_reply_is_read_from_the_record) {
    const auto loses_reply = [](const RunnerWith::Run& real, const TransactionRunner::Body& body, Execution&) {
        AtomicReport report = real(body);
        report.kind = AtomicReport::Kind::ambiguous;
        return report;
    };
    EXPECT_EQ(word_of(place_with(loses_reply, "1", shop_.save_and_charge())), "paid");
    EXPECT_EQ(shop_.status("1"), RecordStatus::success);
    EXPECT_EQ(shop_.state("1"), "1 paid, 1 booked");
}

TEST_P(StepsInTransaction, a_repeated_transaction_replays_its_steps) {
    const auto twice = [](const RunnerWith::Run& real, const TransactionRunner::Body& body, Execution& order) {
        failing_commit(AtomicReport::Kind::rolled_back)(real, body, order);
        return real(body);
    };
    EXPECT_EQ(word_of(place_with(twice, "1", shop_.save_and_charge())), "paid");
    EXPECT_EQ(shop_.state("1"), "1 paid, 1 booked");
    int runs = 0;
    const Body skips = [&](void* transaction, Execution& order) {
        return (++runs == 1 ? shop_.save_and_charge() : only_saving())(transaction, order);
    };
    EXPECT_EQ(word_of(place_with(twice, "2", skips)), "stopped");
    EXPECT_EQ(shop_.state("2"), "1 paid, 0 booked");
}

TEST_P(StepsInTransaction, a_step_after_the_commit_does_not_run) {
    const auto charges_late = [&](const RunnerWith::Run& real, const TransactionRunner::Body& body, Execution& order) {
        AtomicReport report = real(body);
        EXPECT_THROW(shop_.charge(order), IdempotentException);
        return report;
    };
    EXPECT_EQ(word_of(place_with(charges_late, "1", only_saving())), "free");
    EXPECT_EQ(shop_.state("1"), "0 paid, 1 booked");
    EXPECT_TRUE(eventually([&] { return shop_.log().contains("a step did not run"); })) << shop_.log();
}

TEST_P(StepsInTransaction, a_paused_owner_rolls_back) {
    const OrderShop other(server_, provider_, options());
    const Answer woken = shop_.place("1", [&](void* transaction, Execution& order) {
        Response response = shop_.save_and_charge()(transaction, order);
        server_.session()->run("UPDATE " + table_ + " SET status = 4, lease_expire_time = 1 WHERE status = 0");
        EXPECT_EQ(word_of(other.place("1")), "paid");
        return response;
    });
    EXPECT_EQ(woken.outcome, Outcome::fenced_off);
    EXPECT_EQ(shop_.state("1"), "1 paid, 1 booked");
}

TEST_P(StepsInTransaction, the_callback_resumes_in_a_transaction) {
    abandon([](const AbandonedRequest&) { return AbandonedAction::resume; });
    EXPECT_EQ(shop_.status("1"), RecordStatus::success);
    EXPECT_EQ(shop_.state("1"), "1 paid, 1 booked");
}

TEST_P(StepsInTransaction, the_callback_refunds) {
    abandon([&](const AbandonedRequest& request) {
        shop_.refund(request.undo());
        return AbandonedAction::end;
    });
    EXPECT_EQ(shop_.status("1"), RecordStatus::rejected);
    EXPECT_EQ(shop_.state("1"), "0 paid, 0 booked");
}

TEST_P(StepsInTransaction, a_route_rolls_back_a_response_that_reports_a_failure) {
    const http::Route route(shop_.engine(), shop_.policy(), shop_.runner);
    shop_.before_charge = [] { throw Rejected("declined"); };
    const Handler handler = shop_.handler([&](void* transaction, Execution& order) {
        EXPECT_THROW(shop_.save_and_charge()(transaction, order), Rejected);
        Response declined{200, {}, R"({"code":410})", false};
        route.mark_as_failure(declined);
        return declined;
    });
    for (int i = 0; i < 2; ++i) {
        const Response response = route.answer(OrderShop::request("1"), handler).response;
        EXPECT_EQ(response.status, 200);
        EXPECT_EQ(response.body, R"({"code":410})");
    }
    EXPECT_EQ(shop_.state("1"), "0 paid, 0 booked");
}

INSTANTIATE_TEST_SUITE_P(On, StepsInTransaction,
                         testing::Values("postgres", "mariadb", "borrowed_postgres", "borrowed_mariadb"),
                         [](const auto& chosen) { return chosen.param; });

class StepsInTransactionSetUp : public OnSql {
protected:
    StepsInTransactionSetUp() { OrderShop::create_orders(database(), table_); }

    const std::string table_ = RecordTable::fresh_name();
    Provider provider_;
};

template <class T>
std::string refusal_in(const Result<T>& result) {
    return result ? "accepted" : result.error().text();
}

TEST_P(StepsInTransactionSetUp, forty_concurrent_requests_pass_a_pool_of_three) {
    const OrderShop shop(
        database(), provider_,
        {.table = table_, .database = {.connections = 3, .connection_wait = std::chrono::seconds(60)}});
    std::vector<std::future<Answer>> answers(40);
    for (std::size_t i = 0; i < answers.size(); ++i)
        answers[i] = std::async(std::launch::async, [&shop, i] { return shop.place(std::to_string(i)); });
    for (std::size_t i = 0; i < answers.size(); ++i) {
        EXPECT_EQ(word_of(answers[i].get()), "paid");
        EXPECT_EQ(shop.state(std::to_string(i)), "1 paid, 1 booked");
    }
}

TEST_P(StepsInTransactionSetUp, the_server_waits_for_a_slow_provider) {
    const OrderShop shop(database(), provider_, {.table = table_});
    const std::string fails_at_ten_seconds = database().either(
        "SELECT 1 / (setting::int > 10000)::int FROM pg_settings WHERE name = 'idle_in_transaction_session_timeout'",
        "DO ~0 + (@@wait_timeout <= 10)");
    const Answer answer = shop.place("1", [&](void* transaction, Execution& order) {
        shop.run(transaction, fails_at_ten_seconds);
        return shop.save_and_charge()(transaction, order);
    });
    EXPECT_EQ(word_of(answer), "paid");
}

TEST_P(StepsInTransactionSetUp, a_write_that_outlasts_the_rollback_stops_the_request) {
    const OrderShop shop(database(), provider_, {.table = table_, .borrows = postgres()});
    if (!postgres()) database().session()->run("ALTER TABLE " + table_ + "_orders ENGINE = MyISAM");
    const OrderShop::Body escapes = [&](void* transaction, Execution& order) -> Response {
        if (postgres()) shop.run(transaction, "ROLLBACK");
        shop.save(transaction, order);
        throw std::runtime_error("no luck");
    };
    EXPECT_EQ(word_of(shop.place("1", escapes)), "stopped");
    EXPECT_EQ(shop.place("1", escapes).outcome, Outcome::outcome_unknown);
    EXPECT_EQ(shop.state("1"), "0 paid, 1 booked");
}

TEST_P(StepsInTransactionSetUp, what_would_block_the_steps_is_refused_at_registration) {
    const OrderShop shop(database(), provider_, {.table = table_});
    const auto refusal_of = [&](const Policy& policy, std::shared_ptr<TransactionRunner> runner) {
        return refusal_in(shop.engine().operation(policy, Handler::atomic(std::move(runner), {})));
    };
    Policy other{.operation = "other", .key = header("Key"), .steps = {"save"}};
    EXPECT_THAT(refusal_of(other, async_sql_runner({})), HasSubstr("write the rows in an atomic step"));
    EXPECT_THAT(refusal_of(shop.policy(), sql_runner({}, Isolation::repeatable_read)),
                HasSubstr(postgres() ? "pass nebis::Isolation::read_committed" : "accepted"));
    other.claim = Claim::inside;
    EXPECT_THAT(refusal_of(other, shop.runner), HasSubstr("is claimed before its first step"));
    other.claim.reset();

    const auto atomic_step_of = [&](const Policy& request) {
        Policy save{.operation = request.operation + ".save"};
        save.step_of = std::make_shared<const Policy>(request);
        return refusal_of(save, shop.runner);
    };
    EXPECT_EQ(refusal_of(other, shop.runner), "accepted");
    EXPECT_THAT(atomic_step_of(other), HasSubstr("write its rows in the request's transaction"));
    other.operation = "third";
    EXPECT_EQ(atomic_step_of(other), "accepted");
    EXPECT_THAT(refusal_of(other, shop.runner), HasSubstr("write its rows in the request's transaction"));
}

NEBIS_ON_SQL(StepsInTransactionSetUp);

TEST(StepsInTransactionGuide, a_wrapped_function_is_resumed_by_its_callback) {
    SqlServer& server = SqlServer::shared("postgres");
    const std::string table = RecordTable::fresh_name();
    OrderShop::create_orders(server, table);
    const nebis::postgres::Database db({.addresses = {server.server().address()},
                                        .database = "postgres",
                                        .username = "app",
                                        .password = "app-secret",
                                        .connect_timeout = std::chrono::seconds(10),
                                        .create_schema = true});
    const Engine engine = Engine::make({.store = nebis::postgres::store(db, table),
                                        .options = {.sets = {"service=" + table}, .use_environment = false}})
                              .value();
    std::vector<std::string> keys;
    bool fails = true;
    const auto charge_card = [&](long, const std::string& key) { return keys.emplace_back(key); };
    const auto save_order = [&](PGconn* tx, const std::string& order) {
        EXPECT_EQ(server.error_of(tx, "INSERT INTO " + table + "_orders VALUES ('" + order + "')"), "");
    };
    const auto save_payment = [&](PGconn*, const std::string&, const std::string&) {
        if (std::exchange(fails, false)) throw std::runtime_error("a deadlock");
    };

    // [payment]
    const nebis::Policy policy{.operation = "order", .key = "#order", .steps = {"charge"}};
    auto charge =
        engine.step(policy, {.operation = "charge", .on_unknown = nebis::OnUnknown::retry},
                    [&](long cents, nebis::Execution& step) { return charge_card(cents, step.provider_key()); });
    auto body = [=](const std::string& order, long cents, PGconn* tx, nebis::Execution& request) {
        save_order(tx, order);
        std::string payment = charge(request, cents);  // a retry gets the stored value
        save_payment(tx, order, payment);
        return payment;
    };
    auto place = engine.idempotent(policy, nebis::args("order", "cents"), nebis::postgres::atomic(db, body));
    // [/payment]

    const AbandonedWatch watch = on_abandoned(place, [](const AbandonedRequest&) { return AbandonedAction::resume; });
    EXPECT_EQ(word_of(place.call("1", 990).answer), "unfinished");
    const Admin admin(engine);
    ASSERT_TRUE(eventually([&] {
        const RecordPage page = admin.list({.unfinished = true}).value();
        for (const RecordView& view : page.records) (void)admin.ask_again(OrderShop::action_on(view));
        return server.session()->run("SELECT count(*) FROM " + table + "_orders") == "1";
    }));
    EXPECT_THAT(keys, testing::ElementsAre(place("1", 990)));
}

TEST(StepsInTransactionRefusals, a_snapshot_of_the_session_fails_before_the_charge_on_postgres) {
    const SqlServer& server = SqlServer::shared("postgres");
    const std::string table = RecordTable::fresh_name();
    OrderShop::create_orders(server, table);
    Provider provider;
    OrderShop shop(server, provider, {.table = table, .borrows = true});
    shop.runner = sql_runner([&] {
        auto session = std::make_unique<BorrowedSession>(server);
        session->execute("SET default_transaction_isolation = 'repeatable read'");
        return session;
    });
    EXPECT_THAT(shop.place("1").error.value().text(), HasSubstr("needs READ COMMITTED"));
    EXPECT_EQ(shop.state("1"), "0 paid, 0 booked");
}

TEST(StepsInTransactionRefusals, sqlite_names_the_remedy) {
    const TemporaryFolder folder;
    const sqlite::Database file(sqlite::Options{.path = folder.file("shop.db"), .create_schema = true});
    const Engine engine = Engine::make({.store = sqlite::store(file), .options = {.use_environment = false}}).value();
    const Policy policy{.operation = "order", .key = header("Key"), .steps = {"charge"}};
    EXPECT_THAT(refusal_in(engine.operation(policy, Handler::atomic(sqlite::runner(file), {}))),
                testing::AllOf(HasSubstr("SQLite has one writer"), HasSubstr("write the rows in an atomic step")));
}

}  // namespace
}  // namespace nebis::test
