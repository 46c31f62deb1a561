// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/engine.hpp"
#include "nebis/transaction.hpp"

#include <soci/soci.h>

/// Commits a record in a transaction of SOCI, on PostgreSQL, MariaDB or MySQL.
namespace nebis::soci {
namespace detail {

template <class Borrowed>
class Session final : public SqlConnection {
public:
    explicit Session(auto& pool) : session_(pool()) {
        if constexpr (std::is_constructible_v<bool, Borrowed&>)
            if (!session_) throw std::runtime_error("the pool returned no session");
    }

    void* handle() override { return &session(); }

    std::int64_t execute(const std::string& sql) override try {
        ::soci::statement statement(session());
        statement.alloc();
        statement.prepare(sql, ::soci::details::st_one_time_query);
        statement.define_and_bind();
        statement.execute(true);
        return statement.get_affected_rows();
    } catch (const ::soci::soci_error& error) {
        throw std::runtime_error(error.get_error_message());  // `what` quotes the statement
    }

private:
    ::soci::session& session() { return *session_; }

    Borrowed session_;
};

}  // namespace detail

/// Binds a body to a database. It gets a `soci::session&` in a transaction after its own parameters, and must not use
/// `soci::transaction` itself. `pool()` returns a pointer, smart pointer or lease, whose `*` is an idle session.
template <std::invocable Pool, class Body>
Atomic<::soci::session&, Body> atomic(Pool pool, Body body) {
    return {sql_runner([pool = std::move(pool)]() mutable {
                return std::make_unique<detail::Session<decltype(pool())>>(pool);
            }),
            std::move(body)};
}

/// The same for SOCI's own pool, which must outlive the calls. An attempt waits up to five seconds for a session, and
/// reconnects one that has lost its server.
template <class Body>
Atomic<::soci::session&, Body> atomic(::soci::connection_pool& pool, Body body) {
    const auto lease = [&pool] {
        constexpr int max_wait_millis = 5000;
        std::size_t position = 0;
        if (!pool.try_lease(position, max_wait_millis)) throw std::runtime_error("no session was free in time");
        std::shared_ptr<::soci::session> session(&pool.at(position),
                                                 [&pool, position](auto*) { pool.give_back(position); });
        if (!session->is_connected()) session->reconnect();
        return session;
    };
    return soci::atomic(lease, std::move(body));
}

}  // namespace nebis::soci
