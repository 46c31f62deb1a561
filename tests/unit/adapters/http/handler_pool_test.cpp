// SPDX-License-Identifier: Apache-2.0
#include "base/handler_pool.hpp"

#include <gtest/gtest.h>

#include <pthread.h>

#include <atomic>
#include <condition_variable>
#include <future>
#include <latch>
#include <memory>
#include <mutex>
#include <system_error>
#include <thread>

namespace nebis::http {
namespace {

using base::HandlerPool;
using namespace std::chrono_literals;

TEST(HttpHandlerPool, blocking_handlers_run_beside_each_other_up_to_the_bound) {
    HandlerPool pool(4);
    std::latch all_here(4);
    std::promise<void> done;
    std::atomic<int> left = 4;
    for (int i = 0; i < 4; ++i)
        pool.post([&] {
            all_here.arrive_and_wait();  // only four threads at once get past this
            if (--left == 0) done.set_value();
        });
    EXPECT_EQ(done.get_future().wait_for(10s), std::future_status::ready);
}

TEST(HttpHandlerPool, never_more_threads_than_allowed) {
    std::atomic<int> now = 0;
    std::atomic<int> most = 0;
    {
        HandlerPool pool(2);
        for (int i = 0; i < 200; ++i)
            pool.post([&] {
                const int here = ++now;
                int seen = most;
                while (here > seen && !most.compare_exchange_weak(seen, here)) {}
                std::this_thread::yield();
                --now;
            });
        EXPECT_TRUE(pool.idle_within(10s));
    }
    EXPECT_LE(most, 2);
    EXPECT_GE(most, 1);
}

TEST(HttpHandlerPool, destruction_lets_queued_tasks_run) {
    std::atomic<int> ran = 0;
    {
        HandlerPool pool(1);
        for (int i = 0; i < 100; ++i) pool.post([&] { ++ran; });
    }
    EXPECT_EQ(ran, 100);
}

TEST(HttpHandlerPool, C26_a_task_that_ends_its_thread_costs_the_pool_nothing) {
    std::atomic<int> ran = 0;
    HandlerPool pool(1);
    for (int i = 0; i < 10; ++i)
        pool.post([&] {
            ++ran;
            pthread_exit(nullptr);
        });
    EXPECT_TRUE(pool.idle_within(10s));
    EXPECT_EQ(ran, 10);
}

/// While it lives no thread can be made: nobody has room for its stack.
class NoThreads {
public:
    NoThreads() {
        ::pthread_getattr_default_np(&before_);
        pthread_attr_t huge;
        ::pthread_attr_init(&huge);
        ::pthread_attr_setstacksize(&huge, std::size_t{1} << 47);
        ::pthread_setattr_default_np(&huge);
        ::pthread_attr_destroy(&huge);
    }
    ~NoThreads() {
        ::pthread_setattr_default_np(&before_);
        ::pthread_attr_destroy(&before_);
    }
    NoThreads(const NoThreads&) = delete;
    NoThreads& operator=(const NoThreads&) = delete;

private:
    pthread_attr_t before_{};
};

TEST(HttpHandlerPool, fault_51_a_task_that_was_refused_for_want_of_a_thread_never_runs) {
    std::atomic<int> ran = 0;
    HandlerPool pool(2);
    {
        const NoThreads none;
        EXPECT_THROW(pool.post([&] { ran += 100; }), std::system_error);
    }
    pool.post([&] { ++ran; });
    EXPECT_TRUE(pool.idle_within(10s));
    EXPECT_EQ(ran, 1);
}

TEST(HttpHandlerPool, fault_51_without_another_thread_tasks_wait_for_those_that_are_there) {
    std::atomic<int> ran = 0;
    std::promise<void> go;
    HandlerPool pool(4);
    pool.post([&, goes = go.get_future().share()] { goes.wait(); });
    {
        const NoThreads none;
        for (int i = 0; i < 3; ++i) EXPECT_NO_THROW(pool.post([&] { ++ran; }));
    }
    go.set_value();
    EXPECT_TRUE(pool.idle_within(10s));
    EXPECT_EQ(ran, 3);
}

TEST(HttpHandlerPool, last_holder_may_be_a_task) {
    std::promise<void> released;
    auto pool = std::make_shared<HandlerPool>(2);
    auto* raw = pool.get();
    std::promise<void> dropped;
    raw->post([pool, &released, go = dropped.get_future().share()]() mutable {
        go.wait();
        pool.reset();  // destroys the pool on one of its own threads
        released.set_value();
    });
    pool.reset();
    dropped.set_value();
    EXPECT_EQ(released.get_future().wait_for(10s), std::future_status::ready);
}

}  // namespace
}  // namespace nebis::http
