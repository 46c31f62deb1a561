// SPDX-License-Identifier: Apache-2.0
#include "base/owner_id.hpp"
#include "unit/runtime/support.hpp"

#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <mutex>
#include <thread>
#include <vector>

/// Who holds a lock or a record: one attempt, and nobody twice.
namespace nebis {
namespace {

using namespace testkit;

TEST(OwnerTest, C16_owners_are_unique_among_threads_and_forked_children) {
    std::vector<Owner> seen;
    for (int i = 0; i < 1'000'000; ++i) seen.push_back(base::new_owner_id());
    int pipes[2];
    ASSERT_EQ(pipe(pipes), 0);
    for (int child = 0; child < 8; ++child) {
        if (fork() == 0) {
            for (int i = 0; i < 64; ++i) {
                const Owner owner = base::new_owner_id();
                if (write(pipes[1], owner.bytes.data(), owner.bytes.size()) != 16) _exit(1);
            }
            _exit(0);
        }
    }
    close(pipes[1]);
    Owner owner;
    int read_back = 0;
    for (; read(pipes[0], owner.bytes.data(), 16) == 16; ++read_back) seen.push_back(owner);
    EXPECT_EQ(read_back, 8 * 64);
    close(pipes[0]);
    for (int child = 0; child < 8; ++child) {
        int status = 0;
        wait(&status);
        EXPECT_EQ(status, 0);
    }
    for (int i = 0; i < 64; ++i) seen.push_back(base::new_owner_id());
    std::mutex mutex;
    std::vector<std::thread> threads;
    for (int t = 0; t < 8; ++t) {
        threads.emplace_back([&] {
            for (int i = 0; i < 64; ++i) {
                const Owner mine = base::new_owner_id();
                const std::lock_guard lock(mutex);
                seen.push_back(mine);
            }
        });
    }
    for (auto& thread : threads) thread.join();
    std::sort(seen.begin(), seen.end());
    EXPECT_EQ(std::adjacent_find(seen.begin(), seen.end()), seen.end());
}

TEST(OwnerTest, C16_the_same_request_id_makes_nobody_re_entrant) {
    Engine engine = memory_engine();
    const Operation order = engine.operation(policy_of("order")).value();
    Request request = request_with("k");
    request.request_id = "same";
    Outcome inner = Outcome::fresh;
    const Answer outer = engine.run(order, request, Handler([&](const Request&, Execution&) {
                                        inner = engine.run(order, request, Counting().handler()).outcome;
                                        return Response{};
                                    }));
    EXPECT_EQ(outer.outcome, Outcome::fresh);
    EXPECT_EQ(outer.request_id, "same");
    EXPECT_EQ(inner, Outcome::in_progress);
}

}  // namespace
}  // namespace nebis
