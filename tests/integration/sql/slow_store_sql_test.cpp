// SPDX-License-Identifier: Apache-2.0
// A primary whose commits wait for a standby that is paused.
#include "../../unit/runtime/log_lines.hpp"
#include "faultproxy/fault_proxy.hpp"
#include "nebis/health.hpp"
#include "nebis/nebis.hpp"
#include "on_sql.hpp"
#include "support/eventually.hpp"
#include "support/order_request.hpp"

#include <gmock/gmock.h>

#include <atomic>
#include <future>
#include <map>
#include <optional>
#include <thread>
#include <vector>

namespace nebis::test {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;
using testing::HasSubstr;

class SlowSqlStore : public testing::TestWithParam<const char*> {
protected:
    /// Twice the three that the manual names for an instance.
    static constexpr int max_sessions = 6;

    void TearDown() override {
        end_stall();
        order_.reset();
        engine_.reset();
        if (other_client_) limit_connections(database().either("-1", "0"));
    }

    static SqlServer& database() {
        static std::map<std::string, std::unique_ptr<SqlServer>> servers;
        auto& server = servers[GetParam()];
        if (!server) server = SqlServer::start_replicated(GetParam());
        return *server;
    }
    static std::string standby() { return std::string(GetParam()) + "-replicated-replica"; }

    void open(const std::string& settings = {}, const SqlOptions& options = {}) {
        ASSERT_TRUE(eventually([this] { return sessions() == 0; })) << "an earlier test has left sessions";
        pool_ = database().database(options);
        Engine::Parts parts;
        parts.store = pool_.store(table_);
        parts.configuration = "nebis: {idempotent: {local-cache-millis: 0, " + settings + "}}";
        parts.options.use_environment = false;
        parts.log = log_.sink();
        engine_ = std::make_unique<Engine>(Engine::make(std::move(parts)).value());
        order_ = std::make_unique<Operation>(
            engine_->operation({.operation = "order", .key = header("Idempotency-Key")}).value());
    }

    void stall() {
        database().server().pause(standby());
        stalled_ = true;
    }
    void end_stall() {
        if (std::exchange(stalled_, false)) database().server().resume(standby());
    }

    /// The user has no free connection, even if the engine closes its own.
    void fill_server() {
        other_client_ = database().store_with({}, table_)->open(std::chrono::steady_clock::now() + seconds(30)).value();
        limit_connections("1");
    }
    void limit_connections(const std::string& limit) const {
        admin_->run(
            database().either("ALTER ROLE app CONNECTION LIMIT ", "ALTER USER nebis WITH MAX_USER_CONNECTIONS ") +
            limit);
    }
    faultproxy::FaultProxy& proxy() { return proxy_ ? *proxy_ : proxy_.emplace(database().server().port()); }

    Handler counting() {
        return {[this](const Request&, Execution&) { return ++runs_, made; }};
    }
    std::future<Answer> send(const std::string& key) { return send(key, *order_, counting()); }
    std::future<Answer> send(const std::string& key, const Operation& operation, const Handler& handler) {
        return std::async(std::launch::async, [this, key, operation, handler] {
            return engine_->run(operation, order_request(key), handler);
        });
    }

    int number(const std::string& sql) const { return std::stoi(admin_->run(sql)); }
    int sessions() const {
        return number(database().either("SELECT count(*) FROM pg_stat_activity WHERE usename = 'app'",
                                        "SELECT count(*) FROM information_schema.processlist WHERE user = 'nebis'"));
    }
    int open_records() const { return number("SELECT count(*) FROM " + table_ + " WHERE status IN (0, 4)"); }
    /// Returns the most sessions that were seen until a commit had waited that long.
    int most_sessions_until_a_commit_has_waited(seconds time) const {
        const std::string age = std::to_string(time.count());
        const std::string old_commits = database().either(
            "SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'SyncRep' AND query_start < now() - interval '" +
                age + " s'",
            "SELECT count(*) FROM information_schema.processlist WHERE user = 'nebis' AND command = 'Query' AND time "
            ">= " +
                age);
        int most = 0;
        EXPECT_TRUE(eventually([&] {
            most = std::max(most, sessions());
            return number(old_commits) > 0;
        })) << "the commit was canceled";
        return most;
    }
    static bool is_waiting(const std::future<Answer>& answer) {
        return answer.wait_for(seconds(0)) != std::future_status::ready;
    }

    const std::string table_ = RecordTable::fresh_name();
    const std::unique_ptr<SqlSession> admin_ = database().session();
    testkit::LogLines log_;
    std::optional<faultproxy::FaultProxy> proxy_;
    std::unique_ptr<StoreSession> other_client_;
    SqlDatabase pool_;
    std::atomic<int> runs_{0};
    std::unique_ptr<Engine> engine_;
    std::unique_ptr<Operation> order_;
    bool stalled_ = false;
};

TEST_P(SlowSqlStore, requests_wait_for_a_stall_that_outlasts_their_lease_and_the_statement_timeout) {
    open("lock-expire-millis: 6000");
    stall();
    std::vector<std::future<Answer>> answers;
    answers.push_back(send("key-0"));
    most_sessions_until_a_commit_has_waited(seconds(1));
    auto duplicate = send("key-0");
    for (int i = 1; i < 20; ++i) answers.push_back(send("key-" + std::to_string(i)));
    EXPECT_LE(most_sessions_until_a_commit_has_waited(seconds(7)), max_sessions);
    EXPECT_TRUE(std::ranges::all_of(answers, is_waiting));
    EXPECT_EQ(runs_, 0) << "no claim is on the standby yet";
    EXPECT_TRUE(health_of(*engine_).ready);
    end_stall();

    for (auto& answer : answers) EXPECT_EQ(answer.get().outcome, Outcome::fresh);
    EXPECT_THAT(duplicate.get().outcome, testing::AnyOf(Outcome::replayed, Outcome::in_progress));
    EXPECT_EQ(runs_, 20);
    EXPECT_TRUE(eventually([&] { return open_records() == 0; }));
    EXPECT_THAT(log_.text(), HasSubstr(database().either("synchronous standby", "semi-synchronous replica")));
    EXPECT_THAT(log_.text(), testing::Not(HasSubstr("is unavailable")));
}

TEST_P(SlowSqlStore, a_finished_handler_is_answered_during_the_stall_and_recorded_after_it) {
    open();
    const Handler stalling([&](const Request&, Execution&) { return stall(), made; });
    const Answer answer = send("key", *order_, stalling).get();
    EXPECT_EQ(answer.outcome, Outcome::fresh);
    EXPECT_FALSE(answer.recorded);
    end_stall();
    EXPECT_TRUE(eventually([&] { return send("key").get().outcome == Outcome::replayed; }));
    EXPECT_EQ(runs_, 0);
}

TEST_P(SlowSqlStore, with_a_budget_requests_are_refused_but_open_no_further_sessions_and_hold_no_key) {
    open("budget-millis: 400");
    stall();
    int most = 0, sent = 0;
    const auto refuse_one = [&] {
        const Answer answer = send("key-" + std::to_string(sent++)).get();
        EXPECT_THAT(answer.outcome, testing::AnyOf(Outcome::unavailable, Outcome::in_progress));
        most = std::max(most, sessions());
    };
    EXPECT_TRUE(eventually([&] { return refuse_one(), sent >= 12 && !health_of(*engine_).ready; }));
    EXPECT_LE(most, max_sessions);
    EXPECT_EQ(runs_, 0);
    end_stall();

    EXPECT_TRUE(eventually([&] { return health_of(*engine_).ready; }));
    for (int i = 0; i < sent; ++i)
        EXPECT_TRUE(eventually([&] { return send("key-" + std::to_string(i)).get().outcome == Outcome::fresh; })) << i;
    EXPECT_EQ(runs_, sent);
}

TEST_P(SlowSqlStore, a_shutdown_waits_for_claims_whose_callers_have_left_and_gives_them_back) {
    open("budget-millis: 1000");
    ASSERT_TRUE(eventually([&] { return send("first").get().outcome == Outcome::replayed; }));
    stall();
    EXPECT_NE(send("key").get().outcome, Outcome::fresh);
    auto drained = std::async(std::launch::async, [&] { return engine_->drain(seconds(60)); });
    most_sessions_until_a_commit_has_waited(seconds(4));
    EXPECT_NE(drained.wait_for(seconds(0)), std::future_status::ready);
    end_stall();
    EXPECT_TRUE(drained.get());
    EXPECT_EQ(number("SELECT count(*) FROM " + table_ + " WHERE status = 2"), 1);
    EXPECT_EQ(open_records(), 0);
}

TEST_P(SlowSqlStore, a_shutdown_gives_back_the_claims_that_are_still_waited_for) {
    open();
    stall();
    auto answer = send("key");
    most_sessions_until_a_commit_has_waited(seconds(3));
    EXPECT_FALSE(engine_->drain(milliseconds(0)));
    end_stall();
    EXPECT_TRUE(engine_->drain(seconds(60)));
    EXPECT_EQ(answer.get().outcome, Outcome::unavailable);
    EXPECT_EQ(runs_, 0);
    EXPECT_EQ(open_records(), 0);
}

TEST_P(SlowSqlStore, atomic_handlers_wait_for_their_commits_and_for_the_pool) {
    open({}, {.connections = 2});
    const Operation inside =
        engine_
            ->operation(
                {.operation = "inside", .key = header("Idempotency-Key"), .mode = Mode::atomic, .claim = Claim::inside})
            .value();
    const Handler body =
        Handler::atomic(pool_.runner, [&](const Request&, void*, Execution&) { return ++runs_, made; });
    stall();
    std::vector<std::future<Answer>> answers;
    answers.reserve(5);
    for (int i = 0; i < 2; ++i) answers.push_back(send("key-" + std::to_string(i), inside, body));
    most_sessions_until_a_commit_has_waited(seconds(1));
    for (int i = 2; i < 5; ++i) answers.push_back(send("key-" + std::to_string(i), inside, body));
    most_sessions_until_a_commit_has_waited(seconds(6));
    EXPECT_TRUE(std::ranges::all_of(answers, is_waiting));
    end_stall();
    for (auto& answer : answers) EXPECT_EQ(answer.get().outcome, Outcome::fresh);
    EXPECT_EQ(runs_, 5);
}

TEST_P(SlowSqlStore, a_silent_connection_to_a_living_server_is_replaced) {
    open("scheduler-enabled: false", {.address = proxy().address()});
    ASSERT_EQ(send("first").get().outcome, Outcome::fresh);
    proxy().lose_next_reply(faultproxy::After::keep);
    EXPECT_EQ(send("key").get().outcome, Outcome::fresh) << "it would be refused after the longest wait";
    EXPECT_EQ(proxy().counts().lost_replies, 1U);
    EXPECT_THAT(log_.text(), testing::Not(HasSubstr("the store is slow")));
    EXPECT_EQ(runs_, 2);
}

TEST_P(SlowSqlStore, requests_wait_on_a_server_without_a_free_connection) {
    open("scheduler-enabled: false");
    ASSERT_TRUE(eventually([&] { return send("first").get().outcome == Outcome::replayed; }));
    fill_server();
    stall();
    std::vector<std::future<Answer>> answers(10);
    for (std::size_t i = 0; i < answers.size(); ++i) answers[i] = send("key-" + std::to_string(i));
    most_sessions_until_a_commit_has_waited(seconds(4));
    EXPECT_TRUE(std::ranges::all_of(answers, is_waiting));
    end_stall();
    for (auto& answer : answers) EXPECT_EQ(answer.get().outcome, Outcome::fresh);
}

TEST_P(SlowSqlStore, an_instance_without_a_connection_waits_until_the_server_has_room) {
    open("scheduler-enabled: false", {.address = proxy().address()});
    ASSERT_TRUE(eventually([&] { return send("first").get().outcome == Outcome::replayed; }));
    fill_server();
    // MariaDB counts only the connections that are opened after the limit.
    std::unique_ptr<StoreSession> counted;
    ASSERT_TRUE(database().is_postgres() || eventually([&] {
                    proxy().cut();
                    auto opened =
                        database().store_with({}, table_)->open(std::chrono::steady_clock::now() + seconds(30));
                    if (opened) counted = *std::move(opened);
                    return counted != nullptr;
                }));
    proxy().cut();
    ASSERT_TRUE(eventually([&] { return sessions() == (counted ? 2 : 1); }));
    auto answer = send("key");
    EXPECT_EQ(answer.wait_for(seconds(4)), std::future_status::timeout);
    limit_connections(database().either("-1", "0"));
    EXPECT_EQ(answer.get().outcome, Outcome::fresh) << log_.text();
    EXPECT_THAT(log_.text(), HasSubstr("the server has no free connection"));
}

TEST_P(SlowSqlStore, a_connection_outlasts_a_pause_of_the_network_if_the_server_would_give_no_other) {
    open("scheduler-enabled: false, budget-millis: 1000", {.address = proxy().address()});
    ASSERT_TRUE(eventually([&] { return send("first").get().outcome == Outcome::replayed; }));
    fill_server();
    proxy().black_hole(true);
    int sent = 0;
    const auto send_next = [&] { return send("key-" + std::to_string(sent++)).get().outcome; };
    EXPECT_TRUE(eventually([&] { return send_next(), sent >= 3 && !health_of(*engine_).ready; }));
    proxy().black_hole(false);
    EXPECT_TRUE(eventually([&] { return send_next() == Outcome::fresh; })) << log_.text();
}

TEST_P(SlowSqlStore, a_login_may_take_longer_than_the_wait_for_a_connection_if_the_server_keeps_replying) {
    open("scheduler-enabled: false", {.address = proxy().address()});
    ASSERT_TRUE(eventually([&] { return send("first").get().outcome == Outcome::replayed; }));
    proxy().set(faultproxy::Way::to_client, {.delay = milliseconds(200)});
    proxy().cut();
    stall();
    auto answer = send("key");
    most_sessions_until_a_commit_has_waited(seconds(4));
    EXPECT_TRUE(is_waiting(answer));
    end_stall();
    EXPECT_EQ(answer.get().outcome, Outcome::fresh) << log_.text();
}

// With a commit for each, such a batch would outlast its requests whenever commits take seconds.
TEST_P(SlowSqlStore, results_that_a_renewal_has_locked_out_share_a_commit) {
    const auto deadline = std::chrono::steady_clock::now() + seconds(120);
    const auto session = database().store_with({}, table_)->open(deadline).value();
    std::vector<std::string> keys(64);
    std::vector<BeginRequest> begins(keys.size());
    for (std::size_t i = 0; i < keys.size(); ++i) {
        keys[i] = "key-" + std::to_string(100 + i);
        begins[i].trace_id = keys[i];
        begins[i].operation = "order";
        begins[i].lease_millis = begins[i].retention_millis = 600'000;
    }
    std::vector<Result<BeginOutcome>> begun(keys.size(), BeginOutcome{});
    session->begin(begins, begun, deadline);
    std::vector<FinishRequest> finishes(keys.size());
    const auto renewal = database().session();
    renewal->run("BEGIN");
    for (std::size_t i = 0; i < keys.size(); ++i) {
        finishes[i].trace_id = keys[i];
        finishes[i].version = begun[i].value().version;
        finishes[i].status = RecordStatus::success;
        finishes[i].retention_millis = 600'000;
        if (i > 0) renewal->run("SELECT 1 FROM " + table_ + " WHERE trace_id = '" + keys[i] + "' FOR UPDATE");
    }

    std::vector<Result<FinishOutcome>> finished(keys.size(), FinishOutcome{});
    auto finishing = std::async(std::launch::async, [&] { session->finish(finishes, finished, deadline); });
    const std::string stored = " FROM " + table_ + " WHERE status = 1";
    EXPECT_TRUE(eventually([&] { return number("SELECT count(*)" + stored) == 1; }));
    renewal->run("COMMIT");
    finishing.get();

    EXPECT_TRUE(finished.back().value().applied);
    // The first batch, the result that waited for the lock, and the rest.
    EXPECT_LE(number("SELECT count(DISTINCT " + database().either("xmin::text", "update_time") + ")" + stored), 3);
}

TEST_P(SlowSqlStore, the_log_names_the_transaction_of_a_lost_client_that_locks_a_record) {
    open("on-unknown: retry, lock-expire-millis: 2000, scheduler-enabled: false");
    ASSERT_EQ(send("key").get().outcome, Outcome::fresh);
    admin_->run("UPDATE " + table_ + " SET status = 0, lease_expire_time = 1");
    const auto job = database().session(), lost = database().session();
    const std::string own_process = database().either("SELECT pg_backend_pid()", "SELECT CONNECTION_ID()");
    const std::string innocent = job->run(own_process), process = lost->run(own_process);
    job->run("CREATE TABLE " + table_ + "_job (id int)");
    job->run("BEGIN");
    job->run("INSERT INTO " + table_ + "_job VALUES (1)");
    if (database().is_postgres()) job->run("UPDATE " + table_ + " SET status = 1 WHERE status = 2");
    lost->run("BEGIN");
    lost->run("UPDATE " + table_ + " SET status = 1");
    const auto logs = [&](const std::string& text) {
        return eventually([&] { return send("key").get().outcome == Outcome::in_progress && log_.hold(text); });
    };
    if (database().is_postgres()) {
        admin_->run("GRANT pg_read_all_stats TO app");  // the lost client has another login
        const std::string remedy =
            "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE pid = " + process + " AND xact_start = '" +
            admin_->run("SELECT to_json(xact_start) #>> '{}' FROM pg_stat_activity WHERE pid = " + process) + "'";
        ASSERT_TRUE(logs(remedy)) << log_.text();
        EXPECT_THAT(log_.text(), testing::Not(HasSubstr("pid = " + innocent + " ")));
        admin_->run("REVOKE pg_read_all_stats FROM app");
        admin_->run(remedy);
    } else {
        EXPECT_TRUE(logs("with the PROCESS privilege")) << "without the privilege, it says where to look";
        admin_->run("GRANT PROCESS ON *.* TO nebis");
        ASSERT_TRUE(logs("(server process " + process + " ")) << log_.text();
        EXPECT_THAT(log_.text(), testing::AllOf(HasSubstr("the candidates are"), testing::Not(HasSubstr("KILL"))));
        admin_->run("REVOKE PROCESS ON *.* FROM nebis");
        admin_->run("KILL " + process);
    }
    EXPECT_TRUE(eventually([&] { return send("key").get().outcome == Outcome::fresh; }));
}

NEBIS_ON_SQL(SlowSqlStore);

}  // namespace
}  // namespace nebis::test
