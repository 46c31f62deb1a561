// SPDX-License-Identifier: Apache-2.0
#include "unit/runtime/logged_engine.hpp"

#include <functional>

namespace nebis::testkit {
namespace {

struct MailServerBusy {};
struct NoSuchMailbox : std::runtime_error {
    using std::runtime_error::runtime_error;
};

class NestedCalls : public LoggedEngine {
protected:
    /// The status of a new `checkout` whose handler does this.
    RecordStatus checkout(const std::function<void()>& work) {
        const Request request = request_with("checkout-" + std::to_string(++keys_));
        answer_ = outer_.run(checkout_, request, Handler([&](const Request&, Execution&) {
                                 work();
                                 return Response{200, {}, "done", false};
                             }));
        return status_in(outer_, checkout_, request);
    }
    Answer mail(const std::string& key, const Handler& handler) {
        return inner_.run(mail_, request_with(key), handler);
    }

    static constexpr const char* lists =
        "unlisted: fail, retryable-exceptions: ["
        "'std::range_error'], final-exceptions: ['std::domain_error']";
    Engine outer_ = engine_with(lists);
    Engine inner_ = engine_with(lists, memory::store());
    Operation checkout_ = outer_.operation(policy_of("checkout")).value();
    Operation mail_ = inner_.operation(policy_of("mail")).value();
    Answer answer_;
    int keys_ = 0;
};

TEST_F(NestedCalls, a_busy_inner_key_does_not_let_the_outer_handler_run_twice) {
    const auto send = outer_.idempotent({.operation = "send", .key = "#user"}, args("user"), [](int) {});
    const Holding busy(outer_, send.operation(), send.request(7));
    int charges = 0;
    const auto pay = outer_.idempotent({.operation = "pay", .key = "#user"}, args("user"), [&](int user) {
        ++charges;
        send(user);
    });
    EXPECT_THROW(pay(7), RepeatSubmitException);
    EXPECT_THROW(pay(7), OutcomeUnknown);
    EXPECT_EQ(charges, 1);
    EXPECT_THAT(line_with("RepeatSubmitException"), ::testing::HasSubstr("protected call inside the handler"));
}

TEST_F(NestedCalls, whatever_an_inner_handler_throws_leaves_the_outer_record_unknown) {
    int key = 0;
    for (const Handler& handler :
         {throwing(NotExecuted("no")), throwing(RepeatSubmitException("no")), throwing(Rejected("no")),
          throwing(std::range_error("retryable")), throwing(std::domain_error("final")), throwing(MailServerBusy{}),
          throwing(NoSuchMailbox("unlisted"))}) {
        const std::string name = "mail-" + std::to_string(++key);
        EXPECT_EQ(checkout([&] { throw_for(mail(name, handler)); }), RecordStatus::unknown) << name;
        EXPECT_EQ(answer_.error.value().code(), "outcome-unknown");
        EXPECT_EQ(checkout([&] { throw_for(mail(name, handler)); }), RecordStatus::unknown) << name << " again";
        EXPECT_EQ(checkout([&] { std::rethrow_exception(mail(name + "-raw", handler).failure); }),
                  RecordStatus::unknown);
    }
}

TEST_F(NestedCalls, an_inner_exception_is_recognized_from_another_thread_and_from_an_earlier_time) {
    const auto fail = [&] { throw_for(mail("mail", throwing(NotExecuted("no")))); };
    EXPECT_EQ(checkout([&] { std::async(std::launch::async, fail).get(); }), RecordStatus::unknown);
    const std::shared_future<void> earlier = std::async(std::launch::async, fail).share();
    earlier.wait();
    for (int i = 0; i < 2; ++i) EXPECT_EQ(checkout([&] { earlier.get(); }), RecordStatus::unknown);
}

TEST_F(NestedCalls, a_handler_that_throws_its_own_exception_instead_is_believed) {
    const auto translate = [&] {
        try {
            throw_for(mail("mail", throwing(NotExecuted("no"))));
        } catch (const NotExecuted&) {
            throw NotExecuted("nothing was charged");
        }
    };
    for (int i = 0; i < 20; ++i) EXPECT_EQ(checkout(translate), RecordStatus::fail);  // addresses get reused
}

TEST_F(NestedCalls, a_handler_may_reuse_its_own_exception_object) {
    const auto closed = std::make_exception_ptr(NotExecuted("closed"));
    for (int i = 0; i < 3; ++i) EXPECT_EQ(checkout([&] { std::rethrow_exception(closed); }), RecordStatus::fail);
}

TEST_F(NestedCalls, a_marked_exception_is_destroyed_with_its_last_reference) {
    const auto payload = std::make_shared<int>();
    EXPECT_EQ(checkout([&] { throw_for(mail("mail", throwing(payload))); }), RecordStatus::unknown);
    EXPECT_EQ(payload.use_count(), 2);
    answer_ = {};
    EXPECT_TRUE(test::eventually([&] { return payload.use_count() == 1; }));
}

TEST_F(NestedCalls, an_atomic_handler_was_rolled_back_and_may_run_again) {
    const Handler handler = in_transaction(
        [&](const Request&, Execution&) -> Response { throw_for(mail("mail", throwing(OutcomeUnknown("lost")))); });
    const Operation book = outer_.operation(policy_of("book"), handler).value();
    outer_.run(book, request_with("key"), handler);
    EXPECT_EQ(status_in(outer_, book, request_with("key")), RecordStatus::fail);
}

}  // namespace
}  // namespace nebis::testkit
