// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/detail/drogon_transaction.hpp"
#include "nebis/later.hpp"
#include "nebis/transaction.hpp"

#include <drogon/orm/DbClient.h>

/// Commits a record in a transaction of Drogon's ORM, without holding a thread.
///
/// - The transaction takes a connection at its first statement. Nebis waits up to ten seconds for a connection, and for
///   each of its own statements.
/// - Nebis commits after you respond, and then sends the response. What you write after the response is not protected,
///   and may run in another transaction.
/// - Handlers may block their loop with `execSqlSync` or `future.get()`, except with a fast client.
/// - The commit callback gets `true` after the commit, and `false` if the commit fails or Nebis rolls back.
/// - A handler may call `tx->rollback()` before it responds. The client gets its response, and a retry runs. After a
///   response that is no failure, a rollback races with the commit: either the client gets 500 or 503, or the writes
///   stay and Nebis logs an error.
/// - In a request with steps, make the transaction a step too.
/// - On PostgreSQL, the body may begin with `SET TRANSACTION ISOLATION LEVEL`.
/// - On MariaDB and MySQL, run no COMMIT or DDL in the body. Nebis cannot prevent them there.
/// - Drogon before 1.9.12 can abort the process when a transaction loses its connection to MariaDB.
///
/// Nebis rolls back a handler that seems stuck, logs an error, and responds with 500. A handler seems stuck if it runs
/// no statement, and one of these holds:
/// - It has set a commit callback, and has not responded for three seconds. So set that callback after any slow work.
/// - Its client has had no free connection for ten seconds. The handler may be waiting for one, through
///   `app().getDbClient()`. A client's shorter `timeout` ends that wait first.
namespace nebis::drogon {

using Transaction = std::shared_ptr<::drogon::orm::Transaction>;

namespace detail {

/// Once the body has started, everything here runs on the database's thread or that of the timers. A handler may block
/// the request's loop while it waits for this transaction's connection or locks.
class OrmTransaction final : public AsyncSqlTransaction {
public:
    explicit OrmTransaction(orm::DbClientPtr client) {
        if (!client) throw std::runtime_error("Drogon has no such database client");
        handle_ = lazy_ = std::make_shared<LazyTransaction>(std::move(client));
    }

    void begin(Done done) override {
        if (trantor::EventLoop::getEventLoopOfCurrentThread() != nullptr) {
            if (lazy_->is_fast()) lazy_->connect();
            return done(nullptr, 0);
        }
        if (lazy_->is_fast())
            throw std::runtime_error("a fast client works only on its event loop; pass nebis::drogon::executor()");
        Loop::current().post([done = std::move(done)] { done(nullptr, 0); });
    }

    void* handle() override { return &handle_; }
    TransactionState state() noexcept override { return lazy_->state(); }

    void execute_first(std::string sql, Done done) override {
        lazy_->run_first(std::move(sql));
        done(nullptr, 0);
    }

    void execute(std::string sql, std::vector<std::string> parameters, Done done) override {
        lazy_->run(std::move(sql), std::move(parameters), with_time_limit(std::move(done)));
    }

    /// Drogon commits only when its last pointer is gone. This commits at once, and leaves Drogon an empty transaction.
    void commit(Done done) override {
        lazy_->lift_timeout();
        execute("COMMIT AND CHAIN", {},
                [lazy = lazy_, done = std::move(done)](const std::exception_ptr& failure, std::int64_t) {
                    if (!failure) lazy->end(true);
                    done(failure, 0);
                });
    }

    void roll_back() override { lazy_->end(false); }
    void post(std::function<void()> task) override { lazy_->timers().post(std::move(task)); }

private:
    struct Pending {
        void end(const std::exception_ptr& failure, std::int64_t rows) {
            if (!has_ended.exchange(true)) std::exchange(done, nullptr)(failure, rows);
        }
        Done done;
        std::atomic<bool> has_ended = false;
    };

    /// If the connection is lost, Drogon may never call back.
    Done with_time_limit(Done done) {
        const auto pending = std::make_shared<Pending>();
        pending->done = std::move(done);
        lazy_->timers().post_after(max_database_wait, [weak = std::weak_ptr(pending)] {
            if (const auto late = weak.lock())
                late->end(std::make_exception_ptr(std::runtime_error("the database did not reply in 10 seconds")), 0);
        });
        return [pending](const std::exception_ptr& failure, std::int64_t rows) { pending->end(failure, rows); };
    }

    std::shared_ptr<LazyTransaction> lazy_;
    Transaction handle_;
};

template <class Client>
std::shared_ptr<TransactionRunner> orm_runner(Client client) {
    return async_sql_runner([client = std::move(client)] {
        if constexpr (std::is_invocable_v<const Client&>)
            return std::make_unique<OrmTransaction>(client());
        else
            return std::make_unique<OrmTransaction>(client);
    });
}

}  // namespace detail

/// Binds a coroutine, or a function with a callback, to a database. It gets a `Transaction` after its own parameters,
/// and must not commit it. `client` is a `DbClientPtr`, or a function that returns one. Pass the result
/// to `protect`, `Engine::idempotent` or `Engine::step`, and call the last two with `async` or `awaitable`.
/// For `protect`, the body may also block and return its response.
template <class Client, class Body>
Later<Atomic<const Transaction&, Body>> atomic(Client client, Body body) {
    return {{detail::orm_runner(std::move(client)), std::move(body)}};
}

/// The same with the default client of Drogon's configuration.
template <class Body>
auto atomic(Body body) {
    return drogon::atomic([] { return ::drogon::app().getDbClient(); }, std::move(body));
}

}  // namespace nebis::drogon
