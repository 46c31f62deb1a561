// SPDX-License-Identifier: Apache-2.0
#include "base/failpoint.hpp"
#include "nebis/sqlite.hpp"
#include "nebis/testing.hpp"
#include "shop.hpp"

#include <stdlib.h>

#include <filesystem>

/// A client that hangs up cancels nothing, wherever its request is (C25). HttpAnswers has the handler itself.
namespace nebis::http {
namespace {

using namespace std::chrono_literals;

/// The parameter is a point of runtime/probe.hpp, or `in-store`: the write was sent and isn't done.
class HttpHangUp : public ShopTest, public testing::WithParamInterface<const char*> {
protected:
    HttpHangUp() {
        char name[] = "/tmp/nebis-hang-up-XXXXXX";
        folder = ::mkdtemp(name);
    }
    ~HttpHangUp() override {
        let_go();
        web.reset();
        base::set_failpoint_handler({});
        std::filesystem::remove_all(folder);
    }

    void lay_in_wait() {
        if (GetParam() == std::string_view("in-store"))
            plan->add({.call = fakes::StoreCall::finish, .kind = fakes::StoreFault::Kind::hold});
        else
            base::set_failpoint_handler([this](std::string_view passed) {
                if (passed == GetParam()) door.pass();
            });
    }
    bool arrived() {
        if (GetParam() == std::string_view("in-store"))
            return plan->wait_until_holding(1, Deadline::clock::now() + 20s);
        return door.reached();
    }
    void let_go() {
        plan->clear();
        door.open();
    }

    std::shared_ptr<fakes::FaultPlan> plan = std::make_shared<fakes::FaultPlan>();
    Door door;
    std::string folder;
};

TEST_P(HttpHangUp, C25_before_and_during_the_write_the_record_is_finished_and_the_retry_replays) {
    lay_in_wait();
    const auto file = sqlite::store(sqlite::Options{.path = folder + "/shop.db", .create_schema = true});
    const Engine shop = engine({}, std::make_shared<fakes::FaultyStore>(file, plan));
    open({}, shop).post("/orders", by_header("createOrder"), [&](const Request& request) { return order(request); });
    serve();
    auto one = client();
    ASSERT_TRUE(one.send("POST /orders HTTP/1.1\r\nHost: a\r\nIdempotency-Key: k\r\nContent-Length: 3\r\n\r\ntea"));
    ASSERT_TRUE(arrived());
    EXPECT_EQ(runs, 1) << "the effect is there";
    one.reset();
    // Once the store has the finish, it alone knows how the attempt ended, and it holds its only writer.
    EXPECT_EQ(word(post("k")), GetParam() == std::string_view("before-finish") ? "in-progress" : "unavailable");
    let_go();
    test::HttpReply again;
    EXPECT_TRUE(eventually([&] { return replayed(again = post("k")); }));
    EXPECT_EQ(again.status, 201);
    EXPECT_EQ(again.body, "order 1 [tea]");
    EXPECT_EQ(runs, 1);
    nebis::Request same;
    same.headers = {{"Idempotency-Key", "k"}};
    const auto row = shop.inspect(shop.operation(by_header("createOrder")).value(), same).value();
    ASSERT_TRUE(row);
    EXPECT_EQ(row->status, RecordStatus::success) << "and it isn't the process's memory that answered";
}

INSTANTIATE_TEST_SUITE_P(At, HttpHangUp, testing::Values("before-finish", "in-store", "finish-sent"),
                         [](const auto& info) {
                             std::string name = info.param;
                             std::replace(name.begin(), name.end(), '-', '_');
                             return name;
                         });

}  // namespace
}  // namespace nebis::http
