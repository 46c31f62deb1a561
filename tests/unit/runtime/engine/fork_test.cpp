// SPDX-License-Identifier: Apache-2.0
#include "nebis/health.hpp"
#include "nebis/testing.hpp"
#include "unit/runtime/logged_engine.hpp"

#include <sys/wait.h>
#include <unistd.h>

#include <filesystem>
#include <optional>

namespace nebis::testkit {
namespace {

using Fork = LoggedEngine;

int exit_status_of(pid_t child) {
    int status = 0;
    return waitpid(child, &status, 0) == child && WIFEXITED(status) ? WEXITSTATUS(status) : -1;
}

[[noreturn]] void end_child() {
    (void)std::fflush(nullptr);
    _exit(::testing::Test::HasFailure() ? 1 : 0);
}

bool says_fork(const std::string& text) { return text.find("open a new engine after fork()") != std::string::npos; }
bool says_fork(const Answer& answer) { return answer.error && says_fork(answer.error->text()); }
template <class T>
bool says_fork(const Result<T>& result) {
    return !result && says_fork(result.error().text());
}

TEST_F(Fork, every_entry_point_fails_at_once_in_the_child_and_destructors_return) {
    const auto plan = std::make_shared<fakes::FaultPlan>();
    std::optional<Engine> engine = engine_with({}, std::make_shared<fakes::FaultyStore>(store_, plan));
    Operation pay = engine->operation(policy_of("pay")).value();
    auto wrapped = std::optional(engine->idempotent({.operation = "send", .key = "#user"}, args("user"), [](int) {}));
    const Counting counting;
    const Request request = request_with("key");
    ASSERT_EQ(engine->run(pay, request, counting.handler()).outcome, Outcome::fresh);

    const pid_t child = fork();
    if (child == 0) {
        alarm(30);
        EXPECT_TRUE(says_fork(engine->run(pay, request, counting.handler())));
        Answer later;
        engine->run_async(pay, request, counting.handler(), inline_executor(), [&](Answer a) { later = std::move(a); });
        EXPECT_TRUE(says_fork(later));
        const std::vector<BatchItem> items{{request}};
        EXPECT_TRUE(says_fork(engine->run_batch(pay, items, [&](std::size_t) { return counting.handler(); }).at(0)));
        EXPECT_THROW((*wrapped)(1), IdempotentException);
        EXPECT_TRUE(says_fork(engine->operation(policy_of("other"))));
        EXPECT_TRUE(says_fork(engine->create_token(pay)));
        EXPECT_TRUE(says_fork(engine->inspect(pay, request)));
        EXPECT_TRUE(says_fork(engine->settle(pay, request, {}, "reason")));
        EXPECT_TRUE(says_fork(engine->purge(pay, request, "reason")));
        EXPECT_TRUE(says_fork(engine->recover_now()));
        EXPECT_TRUE(says_fork(engine->clean_now()));
        EXPECT_TRUE(says_fork(engine->metrics()));
        EXPECT_TRUE(says_fork(engine->warnings().at(0)));
        EXPECT_FALSE(health_of(*engine).ready);
        EXPECT_FALSE(engine->drain(std::chrono::hours(1)));
        EXPECT_GT(engine->tick().count(), 0);
        EXPECT_EQ(counting.count(), 1);
        const auto holders = plan.use_count();
        wrapped.reset();
        engine.reset();
        pay = {};
        EXPECT_EQ(plan.use_count(), holders) << "the parent's store and connections must stay open";
        end_child();
    }
    EXPECT_EQ(exit_status_of(child), 0);
    EXPECT_EQ(engine->run(pay, request, counting.handler()).outcome, Outcome::replayed);
}

TEST_F(Fork, a_child_that_returns_from_a_handler_leaves_the_record_to_the_parent) {
    const Engine engine = engine_with();
    const Operation pay = engine.operation(policy_of("pay")).value();
    pid_t child = -1;
    const Answer answer = engine.run(pay, request_with("key"), Handler([&](const Request&, Execution&) {
                                         child = fork();
                                         if (child == 0) return Response{200, {}, "child", false};
                                         EXPECT_EQ(exit_status_of(child), 0);
                                         return Response{200, {}, "parent", false};
                                     }));
    if (child == 0) _exit(says_fork(answer) ? 0 : 1);
    EXPECT_EQ(engine.run(pay, request_with("key"), Counting().handler()).response.body, "parent");
}

TEST_F(Fork, a_child_that_returns_from_an_atomic_handler_exits_without_a_commit) {
    const Engine engine = engine_with();
    const Handler handler = in_transaction([&](const Request&, Execution&) {
        if (const pid_t child = fork(); child != 0) {
            EXPECT_EQ(exit_status_of(child), EXIT_FAILURE);
        }
        return Response{200, {}, "paid", false};
    });
    const Operation pay = engine.operation(policy_of("pay"), handler).value();
    EXPECT_EQ(engine.run(pay, request_with("key"), handler).outcome, Outcome::fresh);
    EXPECT_EQ(status_in(engine, pay, request_with("key")), RecordStatus::success);
}

#if defined(__SANITIZE_THREAD__)  // GCC and Clang announce it differently
#define NEBIS_THREAD_SANITIZER
#elif defined(__has_feature)
#if __has_feature(thread_sanitizer)
#define NEBIS_THREAD_SANITIZER
#endif
#endif

#ifndef NEBIS_THREAD_SANITIZER  // ThreadSanitizer cannot start threads in the child of a process with threads
TEST_F(Fork, an_engine_opened_in_the_child_works_and_has_its_own_owners) {
    const Handler owner([](const Request&, Execution& execution) {
        return Response{200, {}, execution.owner(), false};
    });
    const auto run_on = [&](const Engine& engine, const char* key) {
        return engine.run(engine.operation(policy_of("pay")).value(), request_with(key), owner);
    };
    const Engine parents = engine_with();
    run_on(parents, "first");
    sqlite::Options file;
    file.path = folder_.file("child.db");
    file.create_schema = true;
    const pid_t child = fork();
    if (child == 0) {
        alarm(30);
        EXPECT_EQ(run_on(engine_on(sqlite::store(file), "nebis: {idempotent: {instance: child}}"), "next").outcome,
                  Outcome::fresh);
        end_child();
    }
    ASSERT_EQ(exit_status_of(child), 0);
    const std::string parents_owner = run_on(parents, "next").response.body;
    const Answer childs = run_on(engine_on(sqlite::store(file)), "next");
    EXPECT_EQ(childs.outcome, Outcome::replayed);
    EXPECT_NE(childs.response.body, parents_owner);
}

TEST_F(Fork, a_childs_records_in_the_parents_file_survive_when_the_parent_closes_it) {
    sqlite::Options file;
    file.path = folder_.file("shared.db");
    file.create_schema = true;
    const Counting counting;
    const auto run_on = [&](const Engine& engine, const char* key) {
        return engine.run(engine.operation(policy_of("pay")).value(), request_with(key), counting.handler()).outcome;
    };
    const auto reached = [&](const char* step) {
        return test::eventually([&] { return std::filesystem::exists(folder_.file(step)); });
    };
    std::optional<Engine> parents = engine_on(sqlite::store(file));
    run_on(*parents, "parent");
    const pid_t child = fork();
    if (child == 0) {
        alarm(40);
        const Engine own = engine_on(sqlite::store(file));
        EXPECT_EQ(run_on(own, "before"), Outcome::fresh);
        std::filesystem::create_directory(folder_.file("opened"));
        EXPECT_TRUE(reached("closed"));
        EXPECT_EQ(run_on(own, "after"), Outcome::fresh);
        end_child();
    }
    EXPECT_TRUE(reached("opened"));
    parents.reset();
    std::filesystem::create_directory(folder_.file("closed"));
    ASSERT_EQ(exit_status_of(child), 0);
    EXPECT_EQ(run_on(engine_on(sqlite::store(file)), "after"), Outcome::replayed);
}

TEST_F(Fork, a_file_that_the_parent_has_closed_since_the_fork_is_refused) {
    sqlite::Options file;
    file.path = folder_.file("shared.db");
    file.create_schema = true;
    std::optional<Engine> parents = engine_on(sqlite::store(file));
    parents->run(parents->operation(policy_of("pay")).value(), request_with("key"), Counting().handler());
    const pid_t child = fork();
    if (child == 0) {
        alarm(40);
        EXPECT_TRUE(test::eventually([&] { return !std::filesystem::exists(file.path + "-shm"); }));
        const auto verified = sqlite::store(file)->verify(test::soon());
        EXPECT_TRUE(!verified && verified.error().code() == "forked");
        end_child();
    }
    parents.reset();
    EXPECT_EQ(exit_status_of(child), 0);
}
#endif

}  // namespace
}  // namespace nebis::testkit
