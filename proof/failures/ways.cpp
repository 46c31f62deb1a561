// SPDX-License-Identifier: Apache-2.0
#include "ways.hpp"

#include "nebis/local.hpp"
#include "nebis/memory.hpp"
#include "payments.hpp"
#include "scarce_memory.hpp"
#include "support/eventually.hpp"

#include <gtest/gtest.h>

#include <array>
#include <chrono>
#include <thread>
#include <utility>

namespace nebis::proof {
namespace {

using std::chrono::milliseconds;

constexpr std::chrono::hours retention{1};
constexpr milliseconds grace = payments_lease / 2;  ///< after a start nobody recovers anything for one lease
constexpr milliseconds longer_than_a_lease = payments_lease * 4 / 3;
constexpr const char* reason = "the till says so";

Request payment(const std::string& key) {
    return {.content_type = "application/json", .body = "{\"key\": \"" + key + "\"}"};
}

std::function<StoreMillis()> clock_of(std::shared_ptr<std::atomic<std::int64_t>> late) {
    return [late = std::move(late)] {
        const auto now = std::chrono::system_clock::now().time_since_epoch();
        return std::chrono::duration_cast<milliseconds>(now).count() + late->load();
    };
}

bool is_answered(const Answer& answer) {
    return !answer.failure && (answer.outcome == Outcome::fresh || answer.outcome == Outcome::replayed);
}

Result<std::size_t> rows(const Result<bool>& changed) {
    if (!changed) return changed.error();
    return *changed ? 1U : 0U;
}

}  // namespace

Answer Journey::Instance::pay(const std::string& key) const { return engine.run(operation, payment(key), handler); }

Journey::Journey(const Way& way, bool near)
    : way_(way),
      records_(memory::store({.clock = clock_of(late_)})),
      lock_(local::lock()),
      results_(way.remembered ? std::make_shared<Results>() : nullptr),
      till_(std::make_shared<Till>(records_)),
      here_(instance(near)),
      beside_(instance(true)) {
    if (way_.slow) {
        here_.handler = slowly(here_.handler);
        beside_.handler = next_after_slow(beside_.handler);
    }
    prepare();
}

Journey::Instance Journey::instance(bool near, std::string more) {
    const auto trouble = std::make_shared<Trouble>();
    Policy policy = payments_policy();
    policy.mode = way_.mode;
    if (way_.mode == Mode::mark) policy.on_duplicate = OnDuplicate::refuse;  // a mark keeps no answer to wait for
    if (way_.does == Way::Does::recover) policy.lease = policy.lease_max = grace;
    if (way_.slow) {
        policy.wait = longer_than_a_lease;
        policy.lease_max = 3 * payments_lease;
    }
    policy.claim = way_.claim;
    policy.on_unknown = way_.on_unknown;
    policy.retention = retention;
    if (way_.mode == Mode::hooked) policy.transaction_hooks = till_->coordinator(trouble);
    if (way_.on_unknown == OnUnknown::ask) policy.outcome_resolver = till_->resolver(trouble);
    if (results_) more += ", lock: {max-sessions: 1}";  // who asks again comes after what is remembered
    const Engine engine =
        payments_engine(store_in(trouble, records_, near), gate_in(trouble, lock_, near, results_), more);
    const Handler handler = till_->handler(way_.mode, trouble);
    return {trouble, engine, engine.operation(policy, handler).value(), handler};
}

/// Meanwhile somebody else wants to pay, and waits until the lease is over if nobody renews it.
Handler Journey::slowly(Handler pays) {
    return Handler([this, pays = std::move(pays)](const Request& request, Execution& execution) {
        const Plenty plenty;
        slow_ = execution;
        const auto first_end = std::chrono::steady_clock::now() + payments_lease;
        Response receipt = pays.blocking()(request, execution);
        beside_.pay("a");
        // If the duplicate returned early, the first lease may still last without any renewal.
        renewed_ = std::chrono::steady_clock::now() > first_end && execution.holds_lease();
        return receipt;
    });
}

/// It may pay again where policy says so, never beside one whose lease lives.
Handler Journey::next_after_slow(Handler pays) {
    return Handler([this, pays = std::move(pays)](const Request& request, Execution& execution) {
        if (slow_) {
            EXPECT_FALSE(slow_->holds_lease()) << "two pay at once";
            if (way_.on_unknown == OnUnknown::retry) ++again_;
        }
        return pays.blocking()(request, execution);
    });
}

// ---- what stands there

void Journey::prepare() {
    const auto start = std::chrono::steady_clock::now();
    switch (way_.before) {
        case Way::Before::nothing: return;
        case Way::Before::paid:
            beside_.pay("a");
            if (results_) beside_.pay("a");
            if (way_.does != Way::Does::clean) return;
            pass(retention + milliseconds(1));
            EXPECT_TRUE(test::eventually([&] { return is_answered(beside_.pay("b")); }));
            return;
        case Way::Before::unknown:
            if (way_.mode == Mode::hooked) {
                beside_.trouble->begin(Trouble::Kind::lost_reply, 1, false, "commit");
                beside_.pay("a");
                beside_.trouble->end();
            } else {
                beside_.engine.run(beside_.operation, payment("a"),
                                   Handler([this](const Request&, Execution&) -> Response {
                                       till_->pay({"a"});
                                       throw OutcomeUnknown("no word from the till");
                                   }));
            }
            return pass(payments_lease);  // nobody may ask before
        case Way::Before::abandoned:
            leave_abandoned();
            pass(payments_lease);
            return std::this_thread::sleep_until(start + grace);
    }
}

bool Journey::ready() const {
    if (way_.before == Way::Before::nothing) return true;
    if (results_ && !results_->given()) return false;
    const auto record = beside_.engine.inspect(beside_.operation, payment("a")).value();
    constexpr std::array stands{RecordStatus::success, RecordStatus::unknown, RecordStatus::processing};
    return record && record->status == stands[static_cast<std::size_t>(way_.before) - 1] && till_->payments("a") == 1;
}

/// Its instance can write down no end, and is gone before it could.
void Journey::leave_abandoned() {
    const Instance gone = instance(true, ", limits: {drain-timeout-millis: 1}");
    // `hooked` writes the transaction and the receipt first.
    gone.trouble->begin(Trouble::Kind::refused, way_.mode == Mode::hooked ? 3 : 1, true, "finish");
    gone.pay("a");
}

// ---- the way

void Journey::go() {
    std::optional<Plenty> here;
    if (way_.slow) here.emplace();  // a payer's own memory has failed on other ways: here it is about those who renew
    try {
        set_out();
    } catch (const std::bad_alloc&) {
        const Plenty plenty;
        if (way_.does != Way::Does::pay) changed_ = Error(ErrorKind::maybe_applied, "thrown, so nothing was told");
    }
}

void Journey::set_out() {
    if (way_.does == Way::Does::pay) {
        const Handler declines([](const Request&, Execution&) -> Response { throw NotExecuted("no money taken"); });
        told_ = here_.engine.run(here_.operation, payment("a"), way_.declined ? declines : here_.handler);
        payments_ = till_->payments("a");
        arrived_ = way_.declined ? told_->failure != nullptr : is_answered(*told_);
        if (way_.slow) arrived_ = arrived_ && renewed_;
        if (!results_) return;
        replayed_ = here_.pay("a");
        arrived_ = arrived_ && is_answered(*replayed_) && results_->given();
    } else {
        changed_ = change();
        arrived_ = *changed_ && **changed_ == 1;
    }
}

Result<std::size_t> Journey::change() {
    const Engine& engine = here_.engine;
    switch (way_.does) {
        case Way::Does::settle:
            return rows(engine.settle(here_.operation, payment("a"),
                                      {Resolution::Kind::happened, Till::receipt_of("a")}, reason));
        case Way::Does::purge: return rows(engine.purge(here_.operation, payment("a"), reason));
        case Way::Does::recover: return engine.recover_now();
        default: return engine.clean_now();
    }
}

void Journey::drain() { EXPECT_TRUE(here_.engine.drain(std::chrono::seconds(30))) << "a call never ended"; }

// ---- the judge

void Journey::judge() {
    if (told_) judge_told();
    if (replayed_) judge_receipt(*replayed_);
    if (changed_) judge_change();
    const Answer last = last_answer();
    if (last.outcome == Outcome::outcome_unknown) {
        EXPECT_LE(till_->payments("a"), 1 + again_);
    } else {
        EXPECT_EQ(till_->payments("a"), 1 + again_) << to_string(last.outcome);
    }
    judge_receipt(last);
    if (told_ && is_answered(*told_) && told_->recorded) {
        EXPECT_EQ(till_->payments("a"), payments_) << "paid again after the record said that it was";
    }
}

void Journey::judge_receipt(const Answer& answer) {
    if (is_answered(answer)) {
        EXPECT_EQ(answer.response.body, Till::receipt_of("a").body);
    }
}

/// The last word on the payment, once nothing stands in its way any more.
Answer Journey::last_answer() const {
    // A plain payment whose payer doesn't know whether it was made waits for an operator.
    const bool can_ask = way_.mode != Mode::execute || way_.on_unknown == OnUnknown::ask;
    // So does one whose exception could not be read for lack of memory, because it may have been an OutcomeUnknown.
    const bool somebody_knows = can_ask && !(way_.declined && lacked_memory_);
    Answer last;
    EXPECT_TRUE(test::eventually([&] {
        last = beside_.pay("a");
        return last.outcome != Outcome::in_progress && last.outcome != Outcome::unavailable &&
               !(somebody_knows && last.outcome == Outcome::outcome_unknown);
    })) << "the key is held longer than its lease: "
        << to_string(last.outcome);
    return last;
}

void Journey::judge_told() const {
    const int before = way_.before == Way::Before::nothing ? 0 : 1;
    if (arrived_) {
        EXPECT_EQ(payments_, way_.declined ? 0 : 1 + again_) << "a receipt without a payment";
    }
    if (told_->outcome == Outcome::unavailable && !told_->handler_ran) {
        EXPECT_EQ(payments_, before) << "it was told that nothing ran";
    }
}

/// What was done is done once and in whole; what was refused has changed nothing.
void Journey::judge_change() {
    const auto record = [&] { return beside_.engine.inspect(beside_.operation, payment("a")).value(); };
    const auto seen = record();
    const bool surely_not = !*changed_ && changed_->error().kind() == ErrorKind::unavailable;
    switch (way_.does) {
        case Way::Does::settle:
            if (arrived_) {
                EXPECT_EQ(seen.value().status, RecordStatus::success);
            }
            if (surely_not) {
                EXPECT_EQ(seen.value().status, RecordStatus::unknown);
            }
            break;
        case Way::Does::recover:
            if (surely_not) {
                EXPECT_EQ(seen.value().status, RecordStatus::processing);
            }
            EXPECT_TRUE(test::eventually([&] {
                EXPECT_TRUE(here_.engine.recover_now());
                return record().value().status != RecordStatus::processing;
            })) << "nobody recovers it any more";
            // What the coordinator couldn't be asked then, the next duplicate asks.
            EXPECT_TRUE(record().value().status == RecordStatus::unknown || way_.mode == Mode::hooked);
            break;
        default:
            if (arrived_) {
                EXPECT_FALSE(seen);
            }
            if (surely_not && changed_->error().code() != "lock-left") {
                EXPECT_TRUE(seen);
            }
            again_ = seen ? 0 : 1;
            if (way_.does != Way::Does::clean) break;
            EXPECT_EQ(beside_.engine.clean_now().value(), seen ? 1U : 0U);
            EXPECT_TRUE(test::eventually([&] { return beside_.pay("b").outcome == Outcome::replayed; }));
            EXPECT_EQ(till_->payments("b"), 1) << "what still counts is gone";
            again_ = 1;
    }
}

}  // namespace nebis::proof
