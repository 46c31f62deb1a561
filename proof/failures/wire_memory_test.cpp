// SPDX-License-Identifier: Apache-2.0
#include "nebis/http.hpp"
#include "nebis/memory.hpp"
#include "scarce_memory.hpp"
#include "support/eventually.hpp"
#include "support/planted.hpp"
#include "unit/adapters/http/wire_fixture.hpp"

#include <algorithm>
#include <chrono>
#include <thread>
#include <vector>

namespace nebis::http {
namespace {

using proof::Plenty;
using proof::ScarceMemory;
using namespace std::chrono_literals;

/// A server whose memory fails may lose who is connected, never those who come after, nor its clock.
class WireWithoutMemory : public WireTest {
protected:
    void SetUp() override {
        auto options = quick();
        options.threads = 1;
        options.read_timeout = 80ms;  // looked at every 10 ms
        start(options);
    }

    void expect_service() {
        EXPECT_TRUE(eventually([&] {
            const auto reply = client().get("/echo");
            return reply && reply->status == 200;
        })) << "nobody is let in any more";
        auto silent = client();
        ASSERT_TRUE(silent.send("GET /echo HTTP/1.1\r\n"));
        EXPECT_TRUE(silent.closed()) << "its clock stands still";
    }

    const Plenty here;
};

TEST_F(WireWithoutMemory, fault_49_every_allocation_fails_in_its_turn) {
    for (int nth = 1;; ++nth) {
        SCOPED_TRACE(nth);
        bool met = false;
        {
            const ScarceMemory memory(nth, false);
            client().get("/echo");
            met = ScarceMemory::met();
        }
        expect_service();
        if (!met || HasFailure()) break;
    }
}

TEST_F(WireWithoutMemory, fault_49_there_is_none_for_a_while) {
    {
        const ScarceMemory none(1, true);
        for (int i = 0; i < 10; ++i) client().request("GET", "/echo", {}, {}, 20ms);
    }
    expect_service();
}

/// Each waits for its answer and for its client's end, with the memory of the one step that it had.
TEST_F(WireWithoutMemory, fault_49_steps_that_nobody_can_wait_for_end_their_connections_only) {
    std::vector<decltype(client())> clients;
    for (int i = 0; i < 8; ++i) {
        clients.push_back(client());
        ASSERT_TRUE(clients.back().get("/echo"));
    }
    {
        const proof::NoneForAsio none(proof::NoneForAsio::Where::anywhere);
        for (auto& one : clients) one.send("GET /slow HTTP/1.1\r\nHost: here\r\n\r\n");
        const auto all = static_cast<int>(clients.size());
        ASSERT_TRUE(test::eventually([&] { return proof::NoneForAsio::refused() >= all; }));
    }
    site->let_go();
    const auto ended = std::ranges::count_if(clients, [](auto& one) { return !one.read(); });
    EXPECT_GT(ended, 0) << "all had the memory they needed";
    expect_service();
}

/// It comes from a thread of the engine's, which has no memory to tell the connection's.
TEST_F(WireWithoutMemory, fault_49_an_answer_that_nobody_can_be_told_of_arrives_all_the_same) {
    auto one = client();
    ASSERT_TRUE(one.send("GET /slow HTTP/1.1\r\nHost: here\r\n\r\n"));
    ASSERT_TRUE(site->wait_for_slow(1));
    std::thread([&] {
        const proof::NoneForAsio none;
        site->let_go();
        EXPECT_GT(proof::NoneForAsio::refused(), 0);
    }).join();
    const auto reply = one.read();
    ASSERT_TRUE(reply);
    EXPECT_EQ(reply->status, 200);
}

/// Memory that runs out while an answer is put into words: the engine has told it, and nobody will again.
TEST(ServerWithoutMemory, fault_49_no_client_waits_for_an_answer_for_ever) {
    const Plenty here;
    Engine::Parts parts;
    parts.store = memory::store();
    parts.options.use_environment = false;
    parts.log = test::quiet_log;
    const Engine engine = Engine::make(std::move(parts)).value();
    Server server(engine, {.listen = "127.0.0.1:0"});
    Policy policy;
    policy.operation = "pay";
    policy.key = header("Idempotency-Key");
    server.post("/pay", policy, [](const Request&, Execution&) { return Reply{201, "paid"}; });
    ASSERT_TRUE(server.start());
    for (int nth = 1; !HasFailure(); ++nth) {
        SCOPED_TRACE(nth);
        test::HttpClient client("127.0.0.1", server.port());
        const auto sent = std::chrono::steady_clock::now();
        bool met = false;
        {
            const ScarceMemory memory(nth, false);
            client.post("/pay", "{}", {{"Idempotency-Key", "\"" + std::to_string(nth) + "\""}});
            met = ScarceMemory::met();
        }
        EXPECT_LT(std::chrono::steady_clock::now() - sent, 8s) << client.error();
        if (!met) return;
    }
}

}  // namespace
}  // namespace nebis::http
