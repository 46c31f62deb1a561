// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/detail/defaults.hpp"
#include "nebis/store.hpp"
#include "sql/activity/server_activity.hpp"
#include "toolkit/user_watch.hpp"

#include <algorithm>
#include <condition_variable>
#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <utility>
#include <vector>

namespace nebis::driver {

/// A bounded set of connections, each prepared for one kind of work (a record table). `Connection::usable()` says
/// whether one can be reused, `in_transaction()` whether a transaction was left open. **Threads**: safe.
/// **Lifetime**: a lent connection keeps the pool alive.
template <class Connection>
class ConnectionPool : public std::enable_shared_from_this<ConnectionPool<Connection>> {
public:
    using Open = std::function<Result<std::unique_ptr<Connection>>(const std::string& kind, Deadline deadline)>;

    /// `full` is returned when no connection becomes free within `wait`. With `watch`, the wait continues while the
    /// connections are in use because the server is slow.
    ConnectionPool(std::size_t most, std::chrono::milliseconds wait, Error full, Open open,
                   std::shared_ptr<SessionWatch> watch = nullptr)
        : most_(most), wait_(wait), full_(std::move(full)), open_(std::move(open)), watch_(std::move(watch)) {}

    /// The connection returns to the pool when the pointer is released, if it is healthy and outside a transaction.
    /// **Time**: at most `wait` for a free slot, plus the time of `open` for a new connection. **Errors**: `full`, or
    /// those of `open`.
    Result<std::shared_ptr<Connection>> lend(const std::string& kind, Deadline deadline) {
        std::unique_ptr<Connection> connection;
        {
            const Deadline since = std::chrono::steady_clock::now();
            const Deadline limit = std::min<Deadline>(deadline, since + nebis::detail::max_wait_for_slow_store);
            Deadline until = std::min(deadline, since + wait_);
            std::unique_lock lock(mutex_);
            while (!returned_.wait_until(lock, until, [this] { return lent_ < most_; })) {
                if (watch_) until = std::min(limit, watch_->extend_while_busy(until));
                if (until <= std::chrono::steady_clock::now()) return full_;
            }
            ++lent_;
            connection = pick(kind);
        }
        if (!connection) {
            auto opened = open_(kind, deadline);
            if (!opened) {
                take_back({});
                return std::move(opened).error();
            }
            connection = *std::move(opened);
        } else if constexpr (requires { connection->user(); }) {
            follow_user(connection, [&] { return open_(kind, deadline); });
        }
        return std::shared_ptr<Connection>(connection.release(),
                                           [self = this->shared_from_this(), kind](Connection* back) {
                                               self->take_back({kind, std::unique_ptr<Connection>(back)});
                                           });
    }

private:
    struct Idle {
        std::string kind;
        std::unique_ptr<Connection> connection;
    };

    /// Returns an idle connection of that kind. If there is none and the pool is full, closes one of another kind.
    std::unique_ptr<Connection> pick(const std::string& kind) {
        for (auto one = idle_.end(); one != idle_.begin();) {
            if ((--one)->kind != kind) continue;
            auto connection = std::move(one->connection);
            one = idle_.erase(one);
            if (connection->usable()) return connection;  // a system call, so only the candidate is checked
        }
        if (lent_ + idle_.size() > most_) idle_.erase(idle_.begin());
        return nullptr;
    }

    void take_back(Idle back) noexcept {
        const bool healthy = back.connection && back.connection->usable() && !back.connection->in_transaction();
        if (!healthy) back.connection.reset();
        {
            const std::lock_guard lock(mutex_);
            --lent_;
            if (healthy) idle_.push_back(std::move(back));
        }
        returned_.notify_one();
    }

    const std::size_t most_;
    const std::chrono::milliseconds wait_;
    const Error full_;
    const Open open_;
    const std::shared_ptr<SessionWatch> watch_;
    std::mutex mutex_;
    std::condition_variable returned_;
    std::size_t lent_ = 0;
    std::vector<Idle> idle_;  ///< most recently used last
};

/// The connections for `atomic` of one MySQL or PostgreSQL database, at most `Options::connections`.
template <class Options, class Connection>
class ServerPool {
public:
    using Open = Result<std::unique_ptr<Connection>> (*)(const Options&, const Watched&, const std::string& kind,
                                                         Deadline);

    /// `full_code` is the code of the `overloaded` error that `lend` returns when all connections are in use. A
    /// time limit that the user has shortened also holds for a slow server.
    ServerPool(Options options, const std::string& server, const char* full_code, Open open)
        : options_(std::move(options)),
          watch_(watch_server<Connection>(options_, options_.statement_timeout >= Options().statement_timeout)),
          connections_(std::make_shared<ConnectionPool<Connection>>(
              options_.connections, options_.connection_wait,
              Error(ErrorKind::overloaded, "all connections for `atomic` of this " + server + " database are in use",
                    {}, "raise `connections`, shorten the handlers, or run fewer at a time")
                  .with_code(full_code),
              std::bind_front(open, options_, Watched{watch_}),
              options_.connection_wait >= Options().connection_wait ? watch_ : nullptr)) {}

    const Options& options() const noexcept { return options_; }
    Result<std::shared_ptr<Connection>> lend(const std::string& kind, Deadline deadline) {
        return connections_->lend(kind, deadline);
    }

private:
    const Options options_;
    const std::shared_ptr<SessionWatch> watch_;
    const std::shared_ptr<ConnectionPool<Connection>> connections_;
};

}  // namespace nebis::driver
