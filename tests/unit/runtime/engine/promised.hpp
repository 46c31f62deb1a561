// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/testing.hpp"
#include "support/eventually.hpp"
#include "support/planted.hpp"
#include "support/sqlite_bench.hpp"
#include "unit/runtime/support.hpp"

#include <array>
#include <atomic>
#include <chrono>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <ostream>
#include <string>
#include <string_view>
#include <utility>

/// A payment in each mode: what the table "Each failure, each mode" of docs/guarantees.md is shown with.
namespace nebis::testkit {

/// A column of that table; its operation has this name, too.
struct Column {
    std::string_view name;
    Mode mode = Mode::execute;
    OnUnknown on_unknown = OnUnknown::hold;
};
inline constexpr std::array columns{Column{"atomic", Mode::atomic},
                                    Column{"hold"},
                                    Column{"ask", Mode::execute, OnUnknown::ask},
                                    Column{"retry", Mode::execute, OnUnknown::retry},
                                    Column{"fenced", Mode::execute, OnUnknown::retry},
                                    Column{"mark", Mode::mark}};

/// How often it was paid.
struct Payments {
    int atomic = 1, hold = 1, ask = 1, retry = 1, fenced = 1, mark = 1;
    friend bool operator==(const Payments&, const Payments&) = default;
    friend std::ostream& operator<<(std::ostream& out, const Payments& of) {
        return out << "atomic " << of.atomic << ", hold " << of.hold << ", ask " << of.ask << ", retry " << of.retry
                   << ", fenced " << of.fenced << ", mark " << of.mark;
    }
};

/// Where is paid what is part of no transaction.
class Bank final : public OutcomeResolver {
public:
    /// What it looks at before it pays. With `tokens` it refuses older ones than it has seen.
    enum class Minds { nothing, keys, tokens };

    Response pay(const Execution& by, Minds minds) {
        const std::lock_guard lock(mutex_);
        Account& account = accounts_[by.trace_id()];
        if (by.fencing_token() < account.least_token) throw NotExecuted("the bank refuses this attempt");
        if (minds == Minds::tokens) account.least_token = by.fencing_token();
        if (minds != Minds::keys || account.payments == 0) {
            ++account.payments;
            ++payments_[by.operation()];
        }
        return receipt;
    }
    /// What did not happen can no longer happen either.
    Resolution resolve(const Record& record, Deadline) override {
        const std::lock_guard lock(mutex_);
        Account& account = accounts_[record.trace_id];
        if (account.payments > 0) return {Resolution::Kind::happened, receipt};
        account.least_token = record.version + 1;
        return {Resolution::Kind::did_not_happen, {}};
    }
    int payments(const std::string& operation) {
        const std::lock_guard lock(mutex_);
        return payments_[operation];
    }

    const Response receipt{201, {}, "paid", false};

private:
    struct Account {
        int payments = 0;
        std::uint64_t least_token = 0;
    };
    std::mutex mutex_;
    std::map<std::string, Account, std::less<>> accounts_;
    std::map<std::string, int, std::less<>> payments_;
};

/// What befalls the attempts of an instance.
struct Fate {
    /// Before they pay, or begin the transaction in which they do. False: they get no further.
    std::function<bool()> before = [] { return true; };
    std::function<void()> after = [] {};
};

/// Transactions for records whose store stands behind a FaultyStore.
class FatedRunner final : public TransactionRunner {
public:
    FatedRunner(const sqlite::Database& database, std::shared_ptr<const Fate> fate)
        : inner_(sqlite::runner(database)), fate_(std::move(fate)) {}
    AtomicReport run(const AtomicClaim& claim, Execution& execution, const Body& body, Deadline deadline) override {
        if (!fate_->before()) return {};
        AtomicClaim own = claim;
        own.store = nullptr;
        return inner_->run(own, execution, body, deadline);
    }
    bool serves(const Store&) const noexcept override { return true; }

private:
    const std::shared_ptr<TransactionRunner> inner_;
    const std::shared_ptr<const Fate> fate_;
};

/// An instance of a service that pays in each mode.
struct Payer {
    std::shared_ptr<fakes::FaultPlan> faults = std::make_shared<fakes::FaultPlan>();
    std::shared_ptr<Fate> fate = std::make_shared<Fate>();
    std::optional<Engine> engine = {};
    std::map<std::string_view, std::pair<Operation, Handler>> payments = {};

    Answer run(const Column& column, const Request& request = request_with("k")) const {
        const auto& [operation, handler] = payments.at(column.name);
        return engine->run(operation, request, handler);
    }
    /// As a client does: until nobody will tell it more.
    Answer ask(const Column& column) const {
        Answer answer;
        EXPECT_TRUE(test::eventually([&] {
            answer = run(column);
            const bool held = column.name == "hold" && answer.outcome == Outcome::outcome_unknown;
            return held || answer.outcome == Outcome::replayed || answer.outcome == Outcome::duplicate ||
                   (answer.outcome == Outcome::fresh && !answer.failure);
        })) << column.name
            << ": " << to_string(answer.outcome);
        return answer;
    }
    void ask_all() const {
        for (const Column& column : columns) ask(column);
    }
};

/// Instances on one SQLite file whose clock the test moves.
class Promised : public test::SqliteTest {
protected:
    explicit Promised(const fakes::VirtualClock& clock = fakes::VirtualClock())
        : SqliteTest({.path = {}, .synchronous = sqlite::Synchronous::normal, .clock = clock}), clock_(clock) {}

    Payer payer(const std::string& settings = "budget-millis: 5000") { return payer(database_, settings); }
    /// Its leases are short: for as long it takes nothing over after its start.
    Payer successor() { return payer("lock-expire-millis: 200, budget-millis: 150"); }
    Payer payer(const sqlite::Database& database, const std::string& settings = "budget-millis: 5000") {
        Payer made;
        Engine::Parts parts;
        parts.store = std::make_shared<fakes::FaultyStore>(sqlite::store(database), made.faults);
        parts.gate = gate_;
        parts.configuration =
            "nebis: {idempotent: {local-cache-millis: 0, scheduler-enabled: false, lock-renew: {enabled: false},"
            " breaker: {failures: 1000}, " +
            settings + "}}";
        parts.options.use_environment = false;
        parts.log = test::quiet_log;
        made.engine = Engine::make(std::move(parts)).value();
        for (const Column& column : columns) {
            Policy policy = policy_of(std::string(column.name));
            policy.mode = column.mode;
            policy.on_unknown = column.on_unknown;
            policy.retention = retention;
            if (column.on_unknown == OnUnknown::ask) policy.outcome_resolver = bank_;
            made.payments.emplace(
                column.name, std::pair(made.engine->operation(policy).value(), column.mode == Mode::atomic
                                                                                   ? in_transaction(database, made.fate)
                                                                                   : at_the_bank(column, made.fate)));
        }
        return made;
    }

    /// Each mode's request comes to an instance that is killed before or after it has paid: nothing that it says about
    /// its attempts reaches the store, and their leases end.
    void killed(bool after_paying) {
        Payer dying = payer("budget-millis: 5000, limits: {drain-timeout-millis: 1}");
        dying.faults->add({.call = fakes::StoreCall::finish, .for_ever = true});
        const auto there = std::make_shared<std::atomic<std::size_t>>(0);
        dying.fate->before = [there, after_paying] {
            if (!after_paying) ++*there;
            return after_paying;
        };
        dying.fate->after = [there] { ++*there; };
        for (const Column& column : columns) {
            const auto& [operation, handler] = dying.payments.at(column.name);
            dying.engine->run_async(operation, request_with("k"), handler, inline_executor(), [](const Answer&) {});
        }
        EXPECT_TRUE(test::eventually([&] { return *there >= columns.size(); }));
        clock_.advance(lease);
    }

    Payments paid() {
        const auto at_bank = [this](const char* operation) { return bank_->payments(operation); };
        return {orders(), at_bank("hold"), at_bank("ask"), at_bank("retry"), at_bank("fenced"), at_bank("mark")};
    }

    static constexpr std::chrono::seconds lease{10};  ///< nobody's is longer
    static constexpr std::chrono::hours retention{24};
    const fakes::VirtualClock clock_;
    const std::shared_ptr<Bank> bank_ = std::make_shared<Bank>();
    Bank::Minds retried_at_ = Bank::Minds::nothing;  ///< what the bank of `retry` minds
    std::shared_ptr<Gate> gate_;

private:
    static Handler in_transaction(const sqlite::Database& database, const std::shared_ptr<Fate>& fate) {
        return Handler::atomic(std::make_shared<FatedRunner>(database, fate), [fate](const Request&, void* transaction,
                                                                                     Execution& by) {
            test::text_of(static_cast<sqlite3*>(transaction), "INSERT INTO orders VALUES ('" + by.owner() + "', 0)");
            fate->after();
            return Response{201, {}, "paid", false};
        });
    }
    Handler at_the_bank(const Column& column, const std::shared_ptr<Fate>& fate) const {
        const Bank::Minds minds = column.name == "fenced"  ? Bank::Minds::keys
                                  : column.name == "retry" ? retried_at_
                                                           : Bank::Minds::nothing;
        return Handler([bank = bank_, fate, minds](const Request&, Execution& by) {
            if (!fate->before()) throw NotExecuted("killed");
            const Response receipt = bank->pay(by, minds);
            fate->after();
            return receipt;
        });
    }
};

}  // namespace nebis::testkit
