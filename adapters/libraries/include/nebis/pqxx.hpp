// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/engine.hpp"
#include "nebis/transaction.hpp"

#include <pqxx/pqxx>

/// Commits a record in a transaction of libpqxx 6 or later.
namespace nebis::pqxx {
namespace detail {

#if PQXX_VERSION_MAJOR < 7
/// libpqxx 6 rolls back after a failed `exec`, and reconnects by itself. `exec_params` and `exec_prepared` would then
/// commit at once. So this delays the rollback until the body has ended, and notices a new connection.
class WatchedWork final : public ::pqxx::work {
public:
    explicit WatchedWork(::pqxx::connection_base& connection)
        : namedclass("transaction"), ::pqxx::work(connection), server_process_(connection.backendpid()) {}
    ~WatchedWork() override {
        try {
            abort();
            if (is_aborted_) direct_exec("ROLLBACK");
        } catch (const std::exception&) {  // it is committed, or its connection is lost
        }
    }

    ::pqxx::work& get() { return *this; }
    ::pqxx::result run(const std::string& sql) {
        if (!conn().is_open()) throw ::pqxx::broken_connection();
        return direct_exec(sql.c_str());
    }
    TransactionState state() const {
        if (!conn().is_open()) return TransactionState::unknown;
        if (conn().backendpid() != server_process_) return TransactionState::left;
        return is_aborted_ ? TransactionState::rolled_back : TransactionState::unknown;
    }

private:
    void do_abort() override { is_aborted_ = true; }

    int server_process_;
    bool is_aborted_ = false;
};
#else
/// Later releases never reconnect, and refuse the statements of a transaction that has ended.
class WatchedWork {
public:
    explicit WatchedWork(::pqxx::connection& connection) : work_(connection) {}

    ::pqxx::work& get() { return work_; }
    ::pqxx::result run(const std::string& sql) try { return work_.exec(sql); } catch (const ::pqxx::usage_error&) {
        state_ = TransactionState::rolled_back;
        throw;
    }
    TransactionState state() const { return state_; }

private:
    ::pqxx::work work_;
    TransactionState state_ = TransactionState::unknown;
};
#endif

template <class Borrowed>
class Work final : public SqlTransaction {
public:
    explicit Work(auto& pool) : connection_(pool()), work_(open()) {}

    void* handle() override { return &work_.get(); }
    TransactionState state() noexcept override { return work_.state(); }
    std::int64_t execute(const std::string& sql) override {
        return static_cast<std::int64_t>(work_.run(sql).affected_rows());
    }
    void commit() override { work_.get().commit(); }

private:
    auto& open() {
        if constexpr (std::is_constructible_v<bool, Borrowed&>)
            if (!connection_) throw std::runtime_error("the pool returned no connection");
        return *connection_;
    }

    Borrowed connection_;
    WatchedWork work_;
};

}  // namespace detail

/// Binds a body to a database. It gets a `pqxx::work&` after its own parameters, and must not commit it.
/// `pool()` returns a pointer, smart pointer or lease, whose `*` is an idle connection. Nebis destroys it after the
/// transaction. It is called from many threads at once.
/// The body may also take `pqxx::transaction_base&`. The server refuses its own commit. A third argument, such as
/// `Isolation::serializable`, sets the isolation level.
template <class Pool, class Body>
Atomic<::pqxx::work&, Body> atomic(Pool pool, Body body, Isolation isolation = Isolation::session) {
    static_assert(
        requires { *pool(); },
        "nebis: the first argument is a function that lends a connection, such as [&] { return pool.borrow(); }");
    return {sql_runner(
                [pool = std::move(pool)]() mutable { return std::make_unique<detail::Work<decltype(pool())>>(pool); },
                isolation),
            std::move(body)};
}

}  // namespace nebis::pqxx
