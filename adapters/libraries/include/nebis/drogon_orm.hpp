// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/detail/drogon_loop.hpp"
#include "nebis/later.hpp"
#include "nebis/transaction.hpp"

#include <drogon/orm/DbClient.h>

/// Commits a record in a transaction of Drogon's ORM, without holding a thread.
namespace nebis::drogon {

using Transaction = std::shared_ptr<::drogon::orm::Transaction>;

namespace detail {

class OrmTransaction final : public AsyncSqlTransaction {
public:
    explicit OrmTransaction(::drogon::orm::DbClientPtr client) : client_(std::move(client)) {}

    void begin(Done done) override {
        if (!client_) throw std::runtime_error("Drogon has no such database client");
        const auto opened = std::make_shared<Transaction>();
        done = on_loop([this, opened, done](const std::exception_ptr& failure, std::int64_t) {
            if (!failure) transaction_ = std::move(*opened);
            done(failure, 0);
        });
        client_->newTransactionAsync([opened, done](const Transaction& transaction) {
            *opened = transaction;
            done(failure_unless(transaction != nullptr, "no connection was free in time"), 0);
        });
    }

    void* handle() override { return &transaction_; }

    void execute(std::string sql, std::vector<std::string> parameters, Done done) override {
        done = on_loop(std::move(done));
        auto statement = *transaction_ << std::move(sql);
        for (std::string& parameter : parameters) statement << std::move(parameter);
        statement >> [done](const ::drogon::orm::Result& result) {
            done(nullptr, static_cast<std::int64_t>(result.affectedRows()));
        };
        statement >> [done](const std::exception_ptr& failure) { done(failure, 0); };
        statement.exec();
    }

    /// Drogon commits only when the last pointer is gone, and has one commit callback, which the body may use. So this
    /// commits at once, and leaves Drogon an empty transaction.
    void commit(Done done) override { execute("COMMIT AND CHAIN", {}, std::move(done)); }

    void roll_back() override {
        if (transaction_) transaction_->rollback();
    }

    void post(std::function<void()> task) override { loop_->post(std::move(task)); }

private:
    static std::exception_ptr failure_unless(bool ok, const char* why) {
        return ok ? nullptr : std::make_exception_ptr(std::runtime_error(why));
    }

    /// Drogon calls back on the database's thread. If the connection is lost, it may never call back.
    Done on_loop(Done done) {
        constexpr std::chrono::seconds max_wait(10);
        const auto pending = std::make_shared<Done>(std::move(done));
        loop_->post_after(max_wait, [weak = std::weak_ptr(pending)] {
            if (const auto late = weak.lock(); late && *late)
                std::exchange(*late, nullptr)(failure_unless(false, "the database did not reply in 10 seconds"), 0);
        });
        return [loop = loop_, pending](const std::exception_ptr& failure, std::int64_t rows) {
            loop->post([pending, failure, rows] {
                if (*pending) std::exchange(*pending, nullptr)(failure, rows);
            });
        };
    }

    ::drogon::orm::DbClientPtr client_;
    Transaction transaction_;
    Loop* loop_ = &Loop::current();
};

}  // namespace detail

/// Binds a coroutine, or a function with a callback, to a database. It gets a `Transaction` after its own parameters,
/// and must not commit it. `client` is a `DbClientPtr`, or a function that returns one. Pass the result
/// to `protect`, `Engine::idempotent` or `Engine::step`, and call the last two with `async` or `awaitable`.
template <class Client, class Body>
Later<Atomic<const Transaction&, Body>> atomic(Client client, Body body) {
    const auto make = [client = std::move(client)] {
        if constexpr (std::is_invocable_v<const Client&>)
            return std::make_unique<detail::OrmTransaction>(client());
        else
            return std::make_unique<detail::OrmTransaction>(client);
    };
    return {{async_sql_runner(make), std::move(body)}};
}

/// The same with the default client of Drogon's configuration.
template <class Body>
auto atomic(Body body) {
    return drogon::atomic([] { return ::drogon::app().getDbClient(); }, std::move(body));
}

}  // namespace nebis::drogon
