// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/engine.hpp"
#include "nebis/transaction.hpp"

#include <pqxx/pqxx>

/// Commits a record in a transaction of libpqxx 6 or 7.
namespace nebis::pqxx {
namespace detail {

template <class Borrowed>
class Work final : public SqlTransaction {
public:
    explicit Work(auto& pool) : connection_(pool()), work_(open()) {}

    void* handle() override { return &work_; }
    std::int64_t execute(const std::string& sql) override {
        return static_cast<std::int64_t>(work_.exec(sql).affected_rows());
    }
    void commit() override { work_.commit(); }

private:
    auto& open() {
        if constexpr (std::is_constructible_v<bool, Borrowed&>)
            if (!connection_) throw std::runtime_error("the pool returned no connection");
        return *connection_;
    }

    Borrowed connection_;
    ::pqxx::work work_;
};

}  // namespace detail

/// Binds a body to a database. It gets a `pqxx::work&` after its own parameters, and must not commit it.
/// `pool()` returns a pointer, smart pointer or lease, whose `*` is an idle connection. Nebis destroys it after the
/// transaction. It is called from many threads at once.
template <class Pool, class Body>
Atomic<::pqxx::work&, Body> atomic(Pool pool, Body body) {
    static_assert(
        requires { *pool(); },
        "nebis: the first argument is a function that lends a connection, such as [&] { return pool.borrow(); }");
    return {sql_runner(
                [pool = std::move(pool)]() mutable { return std::make_unique<detail::Work<decltype(pool())>>(pool); }),
            std::move(body)};
}

}  // namespace nebis::pqxx
