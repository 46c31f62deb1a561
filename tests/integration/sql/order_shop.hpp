// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/admin.hpp"
#include "nebis/nebis.hpp"
#include "nebis/transaction.hpp"
#include "on_sql.hpp"
#include "support/temporary_folder.hpp"

#include <fstream>
#include <mutex>

namespace nebis::test {

/// A provider whose ledger outlasts the process.
class Provider {
public:
    /// With `accepts_keys`, it drops a call whose key it has seen.
    void book(const std::string& what, const std::string& key, bool accepts_keys) {
        const std::lock_guard lock(mutex_);
        if (!accepts_keys || count(key) == 0) std::ofstream(ledger_, std::ios::app) << what << ' ' << key << '\n';
    }
    int count(const std::string& word) const {
        std::ifstream words(ledger_);
        int found = 0;
        for (std::string one; words >> one;) found += one == word ? 1 : 0;
        return found;
    }

private:
    TemporaryFolder folder_;
    const std::string ledger_ = folder_.file("ledger");
    std::mutex mutex_;
};

/// A connection of the application's own library.
class BorrowedSession final : public SqlConnection {
public:
    explicit BorrowedSession(const SqlServer& server) : server_(server), session_(server.session()) {}
    void* handle() override { return this; }
    std::int64_t execute(const std::string& sql) override {
        const bool counts = sql.starts_with("UPDATE");
        if (counts && server_.is_postgres())
            return std::stoi(session_->run("WITH changed AS (" + sql + " RETURNING 1) SELECT count(*) FROM changed"));
        session_->run(sql);
        return counts ? std::stoi(session_->run("SELECT ROW_COUNT()")) : 0;
    }

private:
    const SqlServer& server_;
    std::unique_ptr<SqlSession> session_;
};

/// One instance of a service that saves an order and charges a card in one transaction.
class OrderShop {
public:
    using Body = std::function<Response(void* transaction, Execution&)>;
    struct Options {
        std::string table;  ///< of the records; the orders are in `<table>_orders`
        bool borrows = false;
        bool accepts_keys = false;
        std::string lease = "60s";
        SqlOptions database = {};
        std::function<void(Policy&)> change = [](Policy&) {};
    };

    OrderShop(const SqlServer& server, Provider& provider, Options options)
        : server_(server), provider_(provider), options_(std::move(options)) {
        const SqlDatabase database = server.database(options_.database);
        runner = !options_.borrows ? database.runner
                                   : sql_runner([&server] { return std::make_unique<BorrowedSession>(server); });
        Engine::Parts parts;
        parts.store = database.store(options_.table);
        parts.options.sets = {"service=" + options_.table, "lock-expire-millis=" + options_.lease};
        parts.options.use_environment = false;
        parts.log = [log = log_](const std::string& line) {
            const std::lock_guard lock(log->mutex);
            log->text += line;
        };
        engine_ = Engine::make(std::move(parts)).value();
        options_.change(policy_);
        order_ = engine().operation(policy_, Handler::atomic(runner, {})).value();
        Policy charge = step("charge"), refund = step("refund");
        if (options_.accepts_keys) charge.on_unknown = OnUnknown::retry;
        refund.undoes = {"charge"};
        charge_ = engine().operation(charge).value();
        refund_ = engine().operation(refund).value();
    }

    static void create_orders(const SqlServer& server, const std::string& table) {
        server.session()->run("CREATE TABLE " + table + "_orders (id VARCHAR(50))");
    }
    static Request request(const std::string& order, const std::string& cart = "{}") {
        Request made;
        made.headers = {{"Key", order}};
        made.body = cart;
        return made;
    }

    const Engine& engine() const { return *engine_; }
    const Operation& operation() const { return order_; }
    const Policy& policy() const { return policy_; }
    Policy step(const std::string& name) const {
        Policy made{.operation = "order." + name};
        made.step_of = std::make_shared<const Policy>(policy_);
        return made;
    }
    Handler handler(Body body) const {
        return Handler::atomic(runner, [body = std::move(body)](const Request&, void* transaction, Execution& order) {
            return body(transaction, order);
        });
    }
    Answer place(const std::string& order, Body body) const {
        return engine().run(order_, request(order), handler(std::move(body)));
    }
    Answer place(const std::string& order) const { return place(order, save_and_charge()); }
    Body save_and_charge(const std::string& cents = "100") const {
        return [=, this](void* transaction, Execution& order) {
            save(transaction, order);
            return Response{201, {}, charge(order, cents), false};
        };
    }

    void run(void* transaction, const std::string& sql) const {
        if (options_.borrows)
            static_cast<BorrowedSession*>(transaction)->execute(sql);
        else if (const std::string error = server_.error_of(transaction, sql); !error.empty())
            throw std::runtime_error(error);
    }
    void save(void* transaction, const Execution& order) const {
        run(transaction, "INSERT INTO " + options_.table + "_orders VALUES ('" + order.key() + "')");
    }
    std::string charge(const Execution& order, const std::string& cents = "100") const {
        return call(charge_, order, cents, [&](const Execution& step) {
            before_charge();
            provider_.book("charge-" + order.key(), step.key(), options_.accepts_keys);
            after_charge();
        });
    }
    void refund(const Execution& order) const {
        call(refund_, order, {},
             [&](const Execution& step) { provider_.book("refund-" + order.key(), step.key(), false); });
    }

    /// Such as "1 paid, 0 booked".
    std::string state(const std::string& order) const {
        const int paid = provider_.count("charge-" + order) - provider_.count("refund-" + order);
        return std::to_string(paid) + " paid, " +
               server_.session()->run("SELECT count(*) FROM " + options_.table + "_orders WHERE id = '" + order + "'") +
               " booked";
    }
    RecordStatus status(const std::string& order) const {
        return engine().inspect(order_, request(order)).value().value().status;
    }
    std::vector<RecordView> list(const RecordFilter& filter) const {
        return Admin(engine()).list(filter).value().records;
    }
    static Action action_on(const RecordView& view) {
        return {view.id, view.record.version, view.record.status, "ops", "test", "checked with the provider"};
    }
    /// Settles the unknown steps by the provider's ledger.
    void settle_steps() const {
        using enum Resolution::Kind;
        for (const RecordView& view : list({.statuses = {RecordStatus::unknown}})) {
            const Resolution found{provider_.count(view.key) > 0 ? happened : did_not_happen, {200, {}, "paid", false}};
            if (view.parent) Admin(engine()).settle(action_on(view), found).value();
        }
    }
    std::string log() const {
        const std::lock_guard lock(log_->mutex);
        return log_->text;
    }

    std::shared_ptr<TransactionRunner> runner;
    std::function<void()> before_charge = [] {}, after_charge = [] {};

private:
    struct Log {
        std::mutex mutex;
        std::string text;
    };

    std::string call(const Operation& step, const Execution& order, const std::string& arguments,
                     const std::function<void(const Execution&)>& effect) const {
        Request asked = step_request(order);
        asked.body = arguments;
        const Answer answer = engine().run(step, asked, Handler([&](const Request&, Execution& execution) {
                                               effect(execution);
                                               return Response{200, {}, "paid", false};
                                           }));
        const bool has_result = answer.outcome == Outcome::fresh || answer.outcome == Outcome::replayed;
        if (!has_result || answer.failure || answer.rejected) throw_for(answer);
        return answer.response.body;
    }

    const SqlServer& server_;
    Provider& provider_;
    const Options options_;
    Policy policy_{.operation = "order", .key = header("Key"), .steps = {"charge", "refund"}};
    std::shared_ptr<Log> log_ = std::make_shared<Log>();
    std::optional<Engine> engine_;
    Operation order_, charge_, refund_;
};

/// The code of the answer's error, or else the response's text or the outcome.
inline std::string word_of(const Answer& answer) {
    if (answer.error) return answer.error->code().empty() ? "error" : std::string(answer.error->code());
    if (answer.rejected) return "rejected";
    if (answer.failure) return "failed";
    return answer.response.body.empty() ? std::string(to_string(answer.outcome)) : answer.response.body;
}

}  // namespace nebis::test
