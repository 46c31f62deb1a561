// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/engine.hpp"
#include "nebis/transaction.hpp"

#include <soci/soci.h>

#include <atomic>
#include <mutex>

/// Commits a record in a transaction of SOCI, on PostgreSQL, MariaDB or MySQL.
///
/// On MariaDB and MySQL, it is an XA transaction, which the body cannot end. Galera does not support that. On
/// PostgreSQL, a body that ends its transaction holds the key, because its later writes may be committed. Nebis cannot
/// notice this if the process dies first.
namespace nebis::soci {

struct Options {
    Isolation isolation = Isolation::session;
    /// What the application does to each new session of its pool. Nebis calls it after it has reconnected one.
    std::function<void(::soci::session&)> set_up = {};
};

namespace detail {

template <class Borrowed>
class Session final : public SqlConnection {
public:
    explicit Session(auto& pool) : session_(pool()) {
        if constexpr (std::is_constructible_v<bool, Borrowed&>)
            if (!session_) throw std::runtime_error("the pool returned no session");
        // `reconnect` makes a new backend, often at the same address. Only a failover callback reads this member.
        if (auto* const backend = session().get_backend(); backend && !backend->session_)
            backend->session_ = &session();
    }

    TransactionState state() noexcept override {
        const auto* const backend = session().get_backend();
        return backend && !backend->session_ ? TransactionState::left : TransactionState::unknown;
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

/// Lends the sessions of SOCI's pool. A reconnected one is lent only if it is set up like the application's own.
class Lender {
public:
    Lender(::soci::connection_pool& pool, std::function<void(::soci::session&)> set_up)
        : pool_(pool), set_up_(std::move(set_up)) {
        try {
            if (const auto session = lease(0); session && session->is_connected()) note_settings(*session);
        } catch (const ::soci::soci_error&) {  // the first attempt notes them
        }
    }

    std::shared_ptr<::soci::session> lend() {
        constexpr int max_wait_millis = 5000;
        auto session = lease(max_wait_millis);
        if (!session) throw std::runtime_error("no session was free in time");
        if (!session->is_connected())
            reconnect(*session);
        else if (!has_lent_.exchange(true))  // the application may have set the pool up after `atomic`
            note_settings(*session);
        return session;
    }

private:
    std::shared_ptr<::soci::session> lease(int wait_millis) {
        std::size_t position = 0;
        if (!pool_.try_lease(position, wait_millis)) return nullptr;
        return {&pool_.at(position), [&pool = pool_, position](auto*) { pool.give_back(position); }};
    }

    void reconnect(::soci::session& session) try {
        session.reconnect();
        if (set_up_) return set_up_(session);
        const std::string fresh = settings_of(session);
        const std::lock_guard lock(mutex_);
        if (fresh != settings_)
            throw std::runtime_error(
                "a session has lost its connection, and a new one may lack its settings; pass `set_up` to "
                "nebis::soci::atomic");
    } catch (...) {
        session.close();  // the application must not use it either
        throw;
    }

    void note_settings(::soci::session& session) {
        if (set_up_) return;
        std::string settings = settings_of(session);
        const std::lock_guard lock(mutex_);
        settings_ = std::move(settings);
    }

    static std::string settings_of(::soci::session& session) {
        constexpr const char* postgres =
            "SELECT concat_ws(' ', current_user, string_agg(name || '=' || setting, ' ' ORDER BY name)) FROM "
            "pg_settings WHERE source = 'session'";
        constexpr const char* mysql =
            "SELECT CONCAT_WS(' ', DATABASE(), @@sql_mode, @@time_zone, @@collation_connection, @@autocommit)";
        std::string settings;
        session << (session.get_backend_name() == "postgresql" ? postgres : mysql), ::soci::into(settings);
        return settings;
    }

    ::soci::connection_pool& pool_;
    const std::function<void(::soci::session&)> set_up_;
    std::atomic<bool> has_lent_ = false;
    std::mutex mutex_;
    std::optional<std::string> settings_;
};

}  // namespace detail

/// Binds a body to a database. It gets a `soci::session&` in a transaction after its own parameters, and must not use
/// `soci::transaction` itself. `pool()` returns a pointer, smart pointer or lease, whose `*` is an idle session.
template <std::invocable Pool, class Body>
Atomic<::soci::session&, Body> atomic(Pool pool, Body body, Isolation isolation = Isolation::session) {
    return {
        sql_runner(
            [pool = std::move(pool)]() mutable { return std::make_unique<detail::Session<decltype(pool())>>(pool); },
            isolation),
        std::move(body)};
}

/// The same for SOCI's own pool, which must outlive the calls. An attempt waits up to five seconds for a session, and
/// reconnects one that has lost its server. Without `set_up`, it fails if the new session has other settings.
/// The request then gets 503. On PostgreSQL, Nebis compares the role and the built-in settings. On MariaDB and MySQL,
/// it compares the database, SQL mode, time zone, collation and autocommit. It cannot see your own variables.
template <class Body>
Atomic<::soci::session&, Body> atomic(::soci::connection_pool& pool, Body body, Options options = {}) {
    const auto lender = std::make_shared<detail::Lender>(pool, std::move(options.set_up));
    return soci::atomic([lender] { return lender->lend(); }, std::move(body), options.isolation);
}

}  // namespace nebis::soci
