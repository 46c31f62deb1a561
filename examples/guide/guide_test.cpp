// SPDX-License-Identifier: Apache-2.0
// The code of the C++ pages. `tools/snippets --fix` copies the marked regions into the pages.
#include "call.hpp"

#include <gtest/gtest.h>

#include <nebis/conformance.hpp>
#include <nebis/describe.hpp>
#include <nebis/http.hpp>
#include <nebis/memory.hpp>
#include <nebis/nebis.hpp>
#include <nebis/sqlite.hpp>
#include <nebis/starter.hpp>
#include <nebis/testing.hpp>

#include <atomic>
#include <chrono>
#include <filesystem>
#include <functional>
#include <future>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <stdexcept>
#include <string>

using namespace std::chrono_literals;

// [types]
struct Payment {
    long order;
    long cents;
};
BOOST_DESCRIBE_STRUCT(Payment, (), (order, cents))

struct Receipt {
    long number;
};
BOOST_DESCRIBE_STRUCT(Receipt, (), (number))
// [/types]

struct Ticket {
    std::string code;
};

template <>
struct nebis::Codec<Ticket> {  // as a result
    static std::string encode(const Ticket& ticket) { return ticket.code; }
    static Result<Ticket> decode(std::string_view bytes) { return Ticket{std::string(bytes)}; }
};

template <>
struct nebis::JsonOf<Ticket> {  // as an argument
    static void write(std::string& out, const Ticket& ticket) { JsonOf<std::string>::write(out, ticket.code); }
};

namespace {

nebis::Engine memory_engine(std::string configuration = {}) {
    return nebis::Engine::make({.store = nebis::memory::store(), .configuration = std::move(configuration)}).value();
}

class Guide : public testing::Test {
protected:
    nebis::Engine engine = memory_engine();
};

// ---- functions

TEST_F(Guide, wraps_a_function_in_every_call_shape) {
    std::atomic<long> receipts = 0;
    auto pay = engine.idempotent({.operation = "pay", .key = "#payment.order"}, nebis::args("payment"),
                                 [&](const Payment& payment) {
                                     if (payment.cents <= 0) throw nebis::Rejected("nothing to pay");
                                     return Receipt{++receipts};
                                 });
    const Receipt first = pay({7, 990});  // runs the lambda
    const Receipt again = pay({7, 990});  // returns a copy of the first receipt
    EXPECT_EQ(first.number, 1);
    EXPECT_EQ(again.number, 1);
    EXPECT_THROW(pay({1, 0}), nebis::Rejected);

    nebis::Executor& executor = nebis::inline_executor();
    std::promise<long> number;
    const nebis::Called<Receipt> called = pay.call({7, 5});  // no value; answer.outcome is Outcome::mismatch

    pay.async(executor, [&](nebis::Called<Receipt> done) { number.set_value(done.value ? done.value->number : 0); },
              {8, 150});

    const auto results = pay.batch({{Payment{9, 100}}, {Payment{9, 100}}, {Payment{10, 200}}});  // runs twice
    EXPECT_FALSE(called.value);
    EXPECT_EQ(called.answer.outcome, nebis::Outcome::mismatch);
    EXPECT_GT(number.get_future().get(), 1);
    EXPECT_EQ(results.at(0).value.value().number, results.at(1).value.value().number);
    EXPECT_EQ(receipts, 4);
    EXPECT_TRUE(engine.drain(10s));
}

TEST_F(Guide, stores_a_type_through_its_codec) {
    int runs = 0;
    auto renew = engine.idempotent({.operation = "renew", .key = "#old"}, nebis::args("old"),
                                   [&](const Ticket& old) { return Ticket{old.code + std::to_string(++runs)}; });
    EXPECT_EQ(renew({"a"}).code, "a1");
    EXPECT_EQ(renew({"a"}).code, "a1");
    EXPECT_EQ(renew({"b"}).code, "b2");
}

// ---- failures

struct NoFunds : nebis::Rejected {
    explicit NoFunds(const std::string& why) : Rejected(why, 402) {}
};

TEST_F(Guide, replays_a_refusal_with_its_type) {
    int runs = 0;
    auto pay = engine.idempotent({.operation = "pay", .key = "#order"}, nebis::args("order"), [&](long) {
        ++runs;
        throw NoFunds("the balance is too low");
    });
    nebis::register_refusal<NoFunds>();  // once, at start-up
    EXPECT_THROW(pay(7), NoFunds);
    EXPECT_THROW(pay(7), NoFunds);
    EXPECT_EQ(runs, 1);
}

// ---- keys.md

/// The key that a rule gives for a request, or the error's code.
std::string key_for(const nebis::KeyRule& rule, const nebis::Request& request) {
    const auto engine = memory_engine();
    const nebis::Handler echo([](const nebis::Request&, nebis::Execution& execution) {
        return nebis::Response{200, {}, execution.key()};
    });
    const auto answer = engine.run(engine.operation({.operation = "echo", .key = rule}).value(), request, echo);
    return answer.error ? answer.error->code() : answer.response.body;
}

TEST_F(Guide, evaluates_key_expressions) {
    nebis::Request request{.method = "POST", .path = "/orders", .content_type = "application/json"};
    const auto key = [&](const nebis::KeyRule& rule) { return key_for(rule, request); };
    request.body = R"({"id": 7, "user": {"name": " Ada "}, "items": ["tea", "jam"], "coupon": null})";
    request.headers = {{"X-Seq", "42"}};

    EXPECT_EQ(key("#request.id + ':' + #headers['X-Seq']"), "7:42");
    EXPECT_EQ(key("order-#{#request.id}"), "order-7");
    EXPECT_EQ(key("format('%s/%d', #request.items[0], #request.id)"), "tea/7");
    EXPECT_EQ(key("lower(#request.getUser().name.trim())"), "ada");
    EXPECT_EQ(key("#request.items[1].substring(0, 2)"), "ja");
    EXPECT_EQ(key("#request.coupon?.code ?: #request.id"), "7");
    EXPECT_EQ(key("#request.items.size() > 1 and #method == 'POST' ? #request.id : #request.items[0]"), "7");
    EXPECT_EQ(key("#request.coupon"), "key-missing");  // an error, not a key
    EXPECT_EQ(key(nebis::fields({"/id", "/items/0"})), "7:tea");
    EXPECT_EQ(key("#request.id + #headers['X-Seq']"), "~1:72:42");
}

// ---- transactions

void exec(sqlite3* db, const std::string& sql) {
    if (sqlite3_exec(db, sql.c_str(), nullptr, nullptr, nullptr) != SQLITE_OK)
        throw std::runtime_error(sqlite3_errmsg(db));
}

class GuideDatabase : public testing::Test {
protected:
    void SetUp() override { exec(connect().get(), "CREATE TABLE payments (order_id INTEGER)"); }
    void TearDown() override { std::filesystem::remove_all(folder); }

    static std::string make_folder() {
        std::string name = testing::TempDir() + "guide-XXXXXX";
        if (mkdtemp(name.data()) == nullptr) throw std::runtime_error("cannot create " + name);
        return name;
    }
    std::shared_ptr<sqlite3> connect() const {
        return nebis::sqlite::Database::open(engine)->borrow(std::chrono::steady_clock::now() + 10s).value();
    }
    int delete_payments() const {
        const auto connection = connect();
        exec(connection.get(), "DELETE FROM payments");
        return sqlite3_changes(connection.get());
    }

    std::string folder = make_folder();
    nebis::Engine engine =
        nebis::Engine::make({.drivers = nebis::standard_drivers(),
                             .configuration = "nebis: {idempotent: {datasources: {primary: {driver: sqlite, path: " +
                                              folder + "/shop.db, create-schema: true}}}}"})
            .value();
};

TEST_F(GuideDatabase, commits_the_effect_with_the_record) {
    // [atomic]
    auto db = nebis::sqlite::Database::open(engine).value();  // the engine's default data source
    auto body = [](const Payment& payment, sqlite3* tx) {
        exec(tx, "INSERT INTO payments VALUES (" + std::to_string(payment.order) + ")");
        if (payment.cents > 100'000) throw nebis::Rejected("over the limit");  // undoes the INSERT
        return Receipt{static_cast<long>(sqlite3_last_insert_rowid(tx))};
    };
    auto pay = engine.idempotent({.operation = "pay", .key = "#payment.order", .claim = nebis::Claim::inside},
                                 nebis::args("payment"), nebis::sqlite::atomic(db, body));
    // [/atomic]
    EXPECT_EQ(pay({7, 990}).number, 1);
    EXPECT_EQ(pay({7, 990}).number, 1);
    EXPECT_THROW(pay({8, 100'001}), nebis::Rejected);
    EXPECT_EQ(delete_payments(), 1);
}

TEST_F(GuideDatabase, finishes_the_record_in_the_callers_transaction) {
    const auto connection = connect();
    sqlite3* const tx = connection.get();
    // [finish-in]
    auto body = [tx](long order, nebis::Execution& execution) {
        std::string result = "paid";
        exec(tx, "BEGIN IMMEDIATE");
        try {
            exec(tx, "INSERT INTO payments VALUES (" + std::to_string(order) + ")");
            if (order < 0) throw nebis::Rejected("no such order");
            nebis::sqlite::finish_in(execution, tx, {200, {}, nebis::Codec<std::string>::encode(result)}).value();
        } catch (const nebis::Rejected&) {
            exec(tx, "ROLLBACK");
            throw;  // Nebis stores the refusal
        } catch (const std::exception& error) {
            exec(tx, "ROLLBACK");
            throw nebis::NotExecuted(error.what());
        }
        exec(tx, "COMMIT");
        return result;
    };
    auto pay = engine.idempotent({.operation = "pay", .key = "#order"}, nebis::args("order"), body);
    // [/finish-in]
    EXPECT_THROW(pay(-1), nebis::Rejected);
    EXPECT_EQ(pay.call(-1).answer.outcome, nebis::Outcome::replayed);
    EXPECT_EQ(pay(7), "paid");
    EXPECT_EQ(pay(7), "paid");
    EXPECT_EQ(delete_payments(), 1);
}

/// A bank that makes every transfer and loses every reply.
struct Bank {
    std::string transfer(const std::string& reference) {
        receipts[reference] = "receipt " + std::to_string(++transfers);
        throw nebis::OutcomeUnknown("the bank did not reply");
    }
    std::optional<std::string> find(const std::string& reference) const {
        const auto found = receipts.find(reference);
        return found == receipts.end() ? std::nullopt : std::optional(found->second);
    }
    std::map<std::string, std::string> receipts;
    int transfers = 0;
};

// [resolver]
struct AskTheBank : nebis::OutcomeResolver {
    explicit AskTheBank(const Bank& bank) : bank(bank) {}

    nebis::Resolution resolve(const nebis::Record& record, nebis::Deadline) override {
        const std::optional<std::string> receipt = bank.find(record.provider_key);
        if (!receipt) return {nebis::Resolution::Kind::dont_know, {}};  // the transfer may still arrive
        return {nebis::Resolution::Kind::happened, {200, {}, nebis::Codec<std::string>::encode(*receipt)}};
    }
    const Bank& bank;
};
// [/resolver]

TEST_F(Guide, asks_the_resolver_about_an_unknown_outcome) {
    Bank bank;
    auto pay = engine.idempotent({.operation = "pay",
                                  .key = "#order",
                                  .on_unknown = nebis::OnUnknown::ask,
                                  .outcome_resolver = std::make_shared<AskTheBank>(bank)},
                                 nebis::args("order"), [&](long, nebis::Execution& execution) {
                                     execution.check();  // throws if this attempt has lost its lease
                                     return bank.transfer(execution.provider_key());
                                 });
    EXPECT_THROW(pay(7), nebis::OutcomeUnknown);
    EXPECT_EQ(pay(7), "receipt 1");
    EXPECT_EQ(bank.transfers, 1);
}

TEST_F(Guide, asks_the_resolver_about_a_step) {
    Bank bank;
    // [step-resolver]
    const nebis::Policy policy{.operation = "checkout", .key = "#order", .steps = {"transfer"}};
    const auto ask_the_bank = std::make_shared<AskTheBank>(bank);
    const auto transfer = engine.step(
        policy, {.operation = "transfer", .on_unknown = nebis::OnUnknown::ask, .outcome_resolver = ask_the_bank},
        [&](nebis::Execution& step) { return bank.transfer(step.provider_key()); });
    auto checkout = engine.idempotent(policy, nebis::args("order"),
                                      [&](long, nebis::Execution& request) { return transfer(request); });
    // [/step-resolver]
    EXPECT_ANY_THROW(checkout(7));
    EXPECT_EQ(checkout(7), "receipt 1");
    EXPECT_EQ(bank.transfers, 1);
}

TEST_F(Guide, settles_an_unknown_outcome) {
    Bank bank;
    auto pay = engine.idempotent({.operation = "pay", .key = "#order"}, nebis::args("order"),
                                 [&](long order) { return bank.transfer(std::to_string(order)); });
    EXPECT_THROW(pay(7), nebis::OutcomeUnknown);
    EXPECT_THROW(pay(7), nebis::OutcomeUnknown);
    const nebis::Request request = pay.request(7);  // the arguments of the original call
    const nebis::Record record = engine.inspect(pay.operation(), request).value().value();
    const nebis::Resolution paid{nebis::Resolution::Kind::happened, {200, {}, "receipt 1"}};
    const bool settled = engine.settle(pay.operation(), request, paid, "bank statement", record.version).value();
    EXPECT_TRUE(settled);
    EXPECT_EQ(pay(7), "receipt 1");
    EXPECT_EQ(bank.transfers, 1);
}

// ---- HTTP

shop::CallReply request_to(const nebis::http::Server& web, std::string_view method, const std::string& target,
                           const shop::Headers& headers = {}, std::string body = {}) {
    return shop::call({.port = web.port()}, method, target, headers, std::move(body), 20s).reply.value();
}

TEST_F(Guide, serves_protected_and_unprotected_routes) {
    const std::string address = "127.0.0.1:0";
    // [routes]
    nebis::http::Server web(engine, {.listen = address});
    web.post("/orders", {.operation = "createOrder", .key = nebis::header("Idempotency-Key")},
             [](const nebis::Request&) {
                 return nebis::http::Reply{201, "created", {{"Location", "/orders/1"}}};
             });
    web.get("/orders/{id}", [](const nebis::Request& request) {  // no policy: not protected
        return nebis::http::Reply{200, "order " + std::string(request.parameter("id"))};
    });
    web.health();
    web.metrics();
    web.start().value();  // or web.run(), which blocks until SIGINT or SIGTERM
    // [/routes]
    EXPECT_EQ(request_to(web, "POST", "/orders", {{"Idempotency-Key", "k"}}).status, 201);
    const auto again = request_to(web, "POST", "/orders", {{"Idempotency-Key", "k"}});
    EXPECT_EQ(again.header("Idempotency-Replayed"), "true");
    EXPECT_EQ(again.header("Location"), "/orders/1");
    EXPECT_EQ(request_to(web, "GET", "/orders/1").body, "order 1");
    EXPECT_EQ(request_to(web, "GET", "/healthz").status, 200);
}

TEST_F(Guide, accepts_a_browser_form_once) {
    engine = memory_engine("nebis: {idempotent: {token: {keys: {k1: {secret: " + std::string(32, 's') + "}}}}}");
    std::atomic<int> orders = 0;
    nebis::http::Server web(engine, {.listen = "127.0.0.1:0"});
    // [form]
    const nebis::Policy checkout{.operation = "checkout",
                                 .key = nebis::one_time_token("X-Idempotent-Token", "/token"),
                                 .on_duplicate = nebis::OnDuplicate::wait};
    web.post("/checkout", checkout, [&](const nebis::Request&) {
        return nebis::http::Reply{303, "", {{"Location", "/orders/" + std::to_string(++orders)}}};
    });
    web.get("/checkout", [&, operation = engine.operation(checkout).value()](const nebis::Request& request) {
        const std::string token = engine.create_token(operation, request.principal, request.tenant).value();
        const std::string page =
            "<form method=post><input type=hidden name=token value='" + token + "'><button>Buy</button></form>";
        return nebis::http::Reply{200, page, {{"Content-Type", "text/html"}, {"Cache-Control", "no-store"}}};
    });
    // [/form]
    web.start().value();
    const auto fetch_token = [&] {
        const std::string page = request_to(web, "GET", "/checkout").body;
        return page.substr(page.find('\'') + 1, page.rfind('\'') - page.find('\'') - 1);
    };
    const auto submit = [&](const std::string& token) {
        return request_to(web, "POST", "/checkout", {{"Content-Type", "application/x-www-form-urlencoded"}},
                          "token=" + token);
    };
    const std::string token = fetch_token();
    EXPECT_EQ(submit(token).header("Location"), "/orders/1");
    EXPECT_EQ(submit(token).header("Location"), "/orders/1");
    EXPECT_EQ(submit(fetch_token()).header("Location"), "/orders/2");
    EXPECT_EQ(submit("made-up").status, 400);
}

bool signature_is_valid(const nebis::Request& request) {
    const auto signature = request.header("X-Signature");
    return signature && *signature != nullptr && **signature == "signed " + request.body;
}

TEST_F(Guide, handles_a_webhook_once) {
    std::atomic<int> events = 0;
    nebis::http::ServerOptions options{.listen = "127.0.0.1:0"};
    // [webhook]
    options.principal = [](const nebis::Request& request) -> nebis::Result<std::optional<nebis::http::Principal>> {
        if (!signature_is_valid(request)) return nebis::Error(nebis::ErrorKind::rejected_input, "bad signature");
        return std::optional(nebis::http::Principal{"payment-provider"});
    };
    nebis::http::Server web(engine, options);
    web.post("/webhook",
             {.operation = "paymentEvent",
              .key = "#request.id",
              .retention = 7 * 24h,
              .longest_retry = 3 * 24h,  // the provider's retry window
              .compare = nebis::Compare::key},
             [&](const nebis::Request&) {
                 ++events;
                 return nebis::http::Reply{200, "ok"};
             });
    // [/webhook]
    web.start().value();
    const auto deliver = [&](const std::string& body, const std::string& prefix) {
        const shop::Headers headers = {{"Content-Type", "application/json"}, {"X-Signature", prefix + body}};
        return request_to(web, "POST", "/webhook", headers, body).status;
    };
    EXPECT_EQ(deliver(R"({"id":"e1","attempt":1})", "unsigned "), 401);
    EXPECT_EQ(deliver(R"({"id":"e1","attempt":1})", "signed "), 200);
    EXPECT_EQ(deliver(R"({"id":"e1","attempt":2})", "signed "), 200);
    EXPECT_EQ(events, 1);
}

// ---- extensions

// [generator]
struct SequenceNumber : nebis::KeyGenerator {
    nebis::Result<std::string> generate(const nebis::Request& request) const override {
        return request.text("/sequence");
    }
};
// [/generator]

class MapLock : public nebis::Lock {
public:
    std::string_view name() const noexcept override { return "map"; }

    nebis::Result<std::int64_t> acquire(std::string_view name, const nebis::Owner& owner, std::int64_t lease_millis,
                                        nebis::Deadline) override {
        const std::lock_guard guard(mutex_);
        Holder& holder = locks_[std::string(name)];
        const auto left = std::chrono::ceil<std::chrono::milliseconds>(holder.until - Clock::now()).count();
        if (left > 0 && holder.owner != owner) return left;
        holder = {owner, Clock::now() + std::chrono::milliseconds(lease_millis)};
        return 0;
    }
    nebis::Result<bool> renew(std::string_view name, const nebis::Owner& owner, std::int64_t lease_millis,
                              nebis::Deadline) override {
        const std::lock_guard guard(mutex_);
        Holder* holder = held_by(name, owner);
        if (holder) holder->until = Clock::now() + std::chrono::milliseconds(lease_millis);
        return holder != nullptr;
    }
    nebis::Result<bool> release(std::string_view name, const nebis::Owner& owner, nebis::Deadline) override {
        const std::lock_guard guard(mutex_);
        return held_by(name, owner) && locks_.erase(std::string(name)) > 0;
    }

private:
    using Clock = std::chrono::steady_clock;
    struct Holder {
        nebis::Owner owner;
        Clock::time_point until;
    };
    Holder* held_by(std::string_view name, const nebis::Owner& owner) {
        const auto at = locks_.find(name);
        return at != locks_.end() && at->second.owner == owner && at->second.until > Clock::now() ? &at->second
                                                                                                  : nullptr;
    }
    std::mutex mutex_;
    std::map<std::string, Holder, std::less<>> locks_;
};

const bool registered =
    nebis::conformance::register_gate("map", {.make = [] { return nebis::compose(std::make_shared<MapLock>()); },
                                              .keeps_results = false,        // no ResultCache
                                              .takes_from_holder = false});  // as for every composed gate

TEST_F(Guide, finds_extensions_by_name) {
    // [register]
    nebis::Drivers drivers = nebis::standard_drivers();
    drivers.key_generators["sequence"] = std::make_shared<SequenceNumber>();
    drivers.gates["map"] = [](const nebis::DriverSettings&) { return nebis::compose(std::make_shared<MapLock>()); };
    const std::string yaml = R"(
        nebis:
          idempotent:
            datasources.primary.driver: memory
            lock.driver: map
            operations.refund.key-generator: sequence)";
    engine = nebis::Engine::make({.drivers = drivers, .configuration = yaml}).value();
    // [/register]
    auto refund = engine.idempotent({.operation = "refund"}, nebis::args("sequence", "cents"),
                                    [](const std::string&, long, nebis::Execution& run) { return run.key(); });
    EXPECT_EQ(refund("R-1", 990), "R-1");
    EXPECT_EQ(refund.call("R-1", 5).answer.outcome, nebis::Outcome::mismatch);
    EXPECT_TRUE(registered);
}

// ---- unit tests

// [fixture]
struct PayTest : testing::Test {
    nebis::fakes::VirtualClock clock;
    std::shared_ptr<nebis::fakes::FaultPlan> faults = std::make_shared<nebis::fakes::FaultPlan>();
    nebis::Engine engine =
        nebis::Engine::make(
            {.store = std::make_shared<nebis::fakes::FaultyStore>(nebis::memory::store({.clock = clock}), faults),
             .configuration = "nebis: {idempotent: {local-cache-millis: 0}}",  // calls reach the store
             .options = {.sets = {}, .use_environment = false}})
            .value();

    int charges = 0;
    std::function<int(long)> pay = engine.idempotent({.operation = "pay", .key = "#order"}, nebis::args("order"),
                                                     [this](long) { return ++charges; });
};

TEST_F(PayTest, a_retry_does_not_charge_again) {
    EXPECT_EQ(pay(7), 1);
    EXPECT_EQ(pay(7), 1);
    EXPECT_EQ(charges, 1);
}
// [/fixture]

TEST_F(PayTest, a_retry_after_the_retention_charges_again) {
    pay(7);
    clock.advance(25h);
    pay(7);
    EXPECT_EQ(charges, 2);
}

TEST_F(PayTest, nothing_is_charged_while_the_store_is_unavailable) {
    faults->add({.call = nebis::fakes::StoreCall::begin, .for_ever = true});
    EXPECT_THROW(pay(7), nebis::IdempotentException);
    EXPECT_EQ(charges, 0);
}

TEST_F(PayTest, a_lost_reply_from_the_store_charges_once) {
    faults->add({.call = nebis::fakes::StoreCall::finish, .kind = nebis::fakes::StoreFault::Kind::lose_reply});
    EXPECT_EQ(pay(7), 1);
    EXPECT_EQ(pay(7), 1);
}

}  // namespace
