// SPDX-License-Identifier: Apache-2.0
#include "nebis/asio.hpp"
#include "nebis/describe.hpp"
#include "nebis/fallible.hpp"
#include "nebis/later.hpp"
#include "nebis/memory.hpp"
#include "nebis/nebis.hpp"
#include "nebis/prometheus.hpp"

#include <boost/asio/io_context.hpp>
#include <gmock/gmock.h>
#include <prometheus/collectable.h>
#include <prometheus/metric_family.h>

#include <future>

namespace shapes {

/// Boost.JSON takes it for a list.
struct Page {
    using value_type = long;
    auto begin() const { return ids.begin(); }
    auto end() const { return ids.end(); }
    void push_back(long id) { ids.push_back(id); }
    std::vector<long> ids;
    std::string cursor;
};
struct Listing {
    Page page;
};
BOOST_DESCRIBE_STRUCT(Listing, (), (page))

struct Card {
    std::string number;
};
BOOST_DESCRIBE_STRUCT(Card, (), (number))
struct Payment {
    long order = 0;
    std::optional<Card> card;
};
BOOST_DESCRIBE_STRUCT(Payment, (), (order, card))

}  // namespace shapes

template <>
struct nebis::Codec<shapes::Page> {
    using Fields = Codec<std::pair<std::vector<long>, std::string>>;
    static std::string encode(const shapes::Page& page) { return Fields::encode({page.ids, page.cursor}); }
    static Result<shapes::Page> decode(std::string_view bytes) {
        auto [ids, cursor] = Fields::decode(bytes).value();
        return shapes::Page{ids, cursor};
    }
};

namespace shapes {
namespace {

using nebis::Certainty, nebis::Error, nebis::ErrorKind, nebis::Outcome, nebis::Result;
using testing::HasSubstr, testing::ThrowsMessage;

class FunctionShapes : public testing::Test {
protected:
    auto wrap(auto function) {
        return engine_.idempotent({.operation = "pay", .key = "#order"}, nebis::args("order"), function);
    }

    nebis::Engine engine_ = nebis::Engine::make({.store = nebis::memory::store(), .log = [](const auto&) {}}).value();
    int runs_ = 0;
};

Certainty meaning_of(const Error& error) {
    if (error.code() == "no-funds") return Certainty::rejected;
    return error.code() == "closed" ? Certainty::not_executed : Certainty::unlisted;
}

Error bank_error(const std::string& code) { return Error(ErrorKind::internal, {"a\0b", 3}).with_code(code); }

TEST_F(FunctionShapes, a_returned_error_has_its_declared_meaning) {
    const auto pay = wrap(nebis::fallible(
        [&](const std::string& order) -> Result<long> {
            ++runs_;
            if (order == "good") return 7;
            return bank_error(order);
        },
        meaning_of));
    for (const auto& [order, retry, runs] : {std::tuple("no-funds", "no-funds", 1), std::tuple("closed", "closed", 2),
                                             std::tuple("other", "outcome-unknown", 1)}) {
        runs_ = 0;
        EXPECT_EQ(pay(order).error().code(), order);
        EXPECT_EQ(pay(order).error().code(), retry);
        EXPECT_EQ(runs_, runs) << order;
    }
    EXPECT_EQ(pay("no-funds").error().message(), bank_error("").message());
    EXPECT_EQ(pay("good").value(), 7);
    const auto both = pay.batch({{"good"}, {"no-funds"}});
    EXPECT_EQ(both[0].value->value(), 7);
    EXPECT_EQ(both[1].value->error().code(), "no-funds");
    EXPECT_EQ(runs_, 2);
}

TEST_F(FunctionShapes, a_variant_is_a_success_until_it_is_declared_fallible) {
    using Either = std::variant<long, std::errc>;
    const auto function = [&](long) -> Either { return ++runs_, std::errc::timed_out; };
    const auto plain = wrap(function);
    const auto declared = wrap(nebis::fallible(function));
    EXPECT_EQ(plain(1), plain(1));
    EXPECT_EQ(declared(1), Either(std::errc::timed_out));
    EXPECT_EQ(runs_, 1);
    EXPECT_EQ(declared(2), Either(std::errc::timed_out));
    EXPECT_THROW(declared(2), nebis::OutcomeUnknown);
}

TEST_F(FunctionShapes, a_step_returns_its_error_again_after_a_fallback) {
    const nebis::Policy policy{.operation = "checkout", .key = "#order", .steps = {"a", "b"}};
    int fallbacks = 0;
    const auto a =
        engine_.step(policy, {.operation = "a"},
                     nebis::fallible([&]() -> Result<void> { return ++runs_, bank_error("closed"); }, meaning_of));
    const auto b =
        engine_.step(policy, {.operation = "b"},
                     nebis::fallible(nebis::later([&](nebis::Done<Result<long>> done) { done(++fallbacks); })));
    const auto checkout =
        engine_.idempotent(policy, nebis::args("order"), nebis::fallible([&](long, nebis::Execution& request) {
                               EXPECT_EQ(a(request).error().code(), "closed");
                               return b(request);
                           }));
    nebis::fakes::fail_step(engine_, "checkout.b", nebis::fakes::StepFault::after).value();
    EXPECT_FALSE(checkout(1));
    EXPECT_EQ(checkout(1).value(), 1);
    EXPECT_EQ(runs_, 1);
}

TEST_F(FunctionShapes, a_record_ends_when_the_callback_is_called) {
    std::promise<std::function<void(long)>> started;
    std::promise<long> result;
    const auto pay =
        wrap(nebis::later([&](long, std::function<void(long)>&& callback) { started.set_value(callback); }));
    pay.async(
        nebis::inline_executor(), [&](auto called) { result.set_value(called.value.value_or(0)); }, 1);
    const auto callback = started.get_future().get();
    EXPECT_EQ(pay.call(1).answer.outcome, Outcome::in_progress);
    callback(7);
    callback(8);
    EXPECT_EQ(result.get_future().get(), 7);
    EXPECT_EQ(pay(1), 7);
}

TEST_F(FunctionShapes, a_dropped_callback_is_unknown_and_an_exception_keeps_its_meaning) {
    const auto pay = wrap(nebis::later([&](long order, const nebis::Done<void>& done, nebis::Execution&) {
        ++runs_;
        if (order == 2) throw nebis::Rejected("no");
        if (order == 3) done();
    }));
    for (int i = 0; i < 2; ++i) {
        EXPECT_THROW(pay(1), nebis::OutcomeUnknown);
        EXPECT_THROW(pay(2), nebis::Rejected);
        EXPECT_TRUE(pay.batch({{3}}).front().done);
    }
    EXPECT_EQ(runs_, 3);
}

TEST_F(FunctionShapes, a_request_that_ends_later_can_have_a_callback_for_abandoned_requests) {
    const auto checkout =
        engine_.idempotent({.operation = "checkout", .key = "#order", .steps = {"a"}}, nebis::args("order"),
                           nebis::later([](long order, nebis::Done<long> done) { done(order); }));
    const auto watch = nebis::on_abandoned(checkout, [](const auto&) { return nebis::AbandonedAction::resume; });
    EXPECT_EQ(checkout(4), 4);
}

TEST_F(FunctionShapes, a_class_can_name_the_type_of_any_wrapped_function_or_step) {
    struct Shop {
        nebis::Idempotent<Result<long>(long)> pay;
        nebis::Step<std::string(long)> ship;
        nebis::Idempotent<std::string(long)> checkout;
    };
    const nebis::Policy policy{.operation = "checkout", .key = "#order", .steps = {"ship"}};
    const auto pay = [&](long, nebis::Done<Result<long>> done) { done(++runs_); };
    const auto ship = engine_.step(policy, {.operation = "ship"}, [](long order) { return std::to_string(order); });
    const Shop shop{wrap(nebis::fallible(nebis::later(pay))), ship,
                    engine_.idempotent(policy, nebis::args("order"),
                                       [&](long order, nebis::Execution& request) { return ship(request, order); })};
    const auto watch = nebis::on_abandoned(shop.checkout, [](const auto&) { return nebis::AbandonedAction::resume; });
    EXPECT_EQ(shop.pay(7).value(), 1);
    EXPECT_EQ(shop.pay.call(7).answer.outcome, Outcome::replayed);
    EXPECT_EQ(shop.checkout(7), "7");
}

TEST_F(FunctionShapes, a_key_in_a_header_is_refused_when_the_function_is_wrapped) {
    const auto with_key = [&](const nebis::KeyRule& key) {
        return engine_.idempotent({.operation = "pay", .key = key}, nebis::args("key"), [](long id) { return id; });
    };
    EXPECT_THAT([&] { with_key(nebis::header("Idempotency-Key")); },
                ThrowsMessage<nebis::IdempotentException>(HasSubstr("a wrapped function has no headers")));
    EXPECT_EQ(with_key("#key")(7), 7);
}

TEST_F(FunctionShapes, an_atomic_body_that_runs_again_gets_its_argument_again) {
    auto take = [](std::string&& order, void*) { return std::string(std::move(order)); };
    using Function = nebis::Atomic<void*, decltype(take)>;
    nebis::detail::BodyOf<Function, std::string, std::string&&> body({"order"}, {nullptr, take}, nebis::Mode::atomic);
    nebis::detail::Returned<std::string> own;
    std::string order = "an order that is too long for a small string";
    const nebis::Handler twice = body.handler(nullptr, own, order);
    wrap([&](long, nebis::Execution& execution) {
        for (int run = 0; run < 2; ++run) twice.in_transaction()({}, nullptr, execution);
    })(7);
    EXPECT_EQ(own.value, "an order that is too long for a small string");
}

TEST_F(FunctionShapes, fifty_coroutines_wait_on_one_thread) {
    namespace asio = boost::asio;
    asio::io_context io;
    const auto work = asio::make_work_guard(io);
    nebis::AsioExecutor executor(io.get_executor());
    const auto pay =
        wrap(nebis::later(io.get_executor(), [&](const std::string& order) -> asio::awaitable<std::string> {
            for (++runs_; runs_ < 50;) co_await asio::post(io, asio::use_awaitable);
            co_return order;
        }));
    for (int round = 0; round < 2; ++round) {
        int ended = 0;
        for (int i = 0; i < 50; ++i)
            pay.async(
                executor,
                [&, i](auto called) {
                    EXPECT_EQ(called.value, std::to_string(i));
                    ++ended;
                },
                std::to_string(i));
        while (ended < 50) io.run_one();
    }
    EXPECT_EQ(runs_, 50);
    EXPECT_TRUE(engine_.drain(std::chrono::seconds(30)));
}

TEST_F(FunctionShapes, a_member_is_stored_by_its_own_codec_and_its_earlier_form_is_read) {
    using Codec = nebis::Codec<Listing>;
    EXPECT_EQ(Codec::decode(Codec::encode({{{1, 2}, "next"}})).value().page.cursor, "next");
    EXPECT_THAT(Codec::decode(R"({"page":[1,2]})").value().page.ids, testing::ElementsAre(1, 2));
}

TEST_F(FunctionShapes, a_key_that_needs_an_unknown_member_is_refused_at_start_up) {
    const auto with_key = [&](const char* key) {
        engine_.idempotent({.operation = "pay" + std::to_string(++runs_), .key = key}, nebis::args("payment"),
                           [](const Payment&) {});
    };
    for (const char* key : {"#payment.ordr", "'a' + #p0.ordr", "lower(#payment.card.ordr)"})
        EXPECT_THAT([&] { with_key(key); }, ThrowsMessage<nebis::IdempotentException>(HasSubstr("member 'ordr'")))
            << key;
    for (const char* key : {"#payment.getOrder()", "#payment.card?.number", "#payment.ordr ?: #payment.order"})
        EXPECT_NO_THROW(with_key(key)) << key;
}

TEST_F(FunctionShapes, the_metrics_are_typed_families_that_live_as_long_as_the_engine) {
    const std::weak_ptr<prometheus::Collectable> registered = nebis::collectable(engine_);
    wrap([](long) {})(1);
    double requests = 0;
    for (const auto& family : registered.lock()->Collect())
        for (const auto& series : family.metric)
            if (family.name == "nebis_requests_total" && family.type == prometheus::MetricType::Counter)
                requests += series.counter.value;
    EXPECT_EQ(requests, 1);
}

TEST_F(FunctionShapes, the_log_callback_gets_each_lines_level) {
    std::vector<std::pair<nebis::LogLevel, std::string>> lines;
    const nebis::OpenOptions options{
        .log = [&](nebis::LogLevel level, const std::string& line) { lines.emplace_back(level, line); }};
    const auto earlier =
        std::exchange(engine_, nebis::Engine::make({.store = nebis::memory::store(), .options = options}).value());
    EXPECT_FALSE(wrap([](long) { throw std::runtime_error("broken"); }).call(1).done);
    engine_ = earlier;
    EXPECT_THAT(lines,
                testing::Contains(testing::Pair(testing::Ge(nebis::LogLevel::warn), HasSubstr("runtime_error"))));
    const std::array names{"debug", "info", "warn", "error"};
    for (const auto& [level, line] : lines)
        EXPECT_THAT(line, HasSubstr(std::string(R"("level":")") + names.at(static_cast<std::size_t>(level))));
}

}  // namespace
}  // namespace shapes
