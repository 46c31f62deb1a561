// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/server_wait.hpp"
#include "nebis/store.hpp"

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <vector>

namespace nebis::driver {

/// A session in which the server is running a commit or a statement on Nebis's tables.
struct BusySession {
    std::chrono::milliseconds age{};  ///< of its statement
    base::SlowCause cause = {};
    bool explains_others = false;  ///< other commits queue behind this one
};

/// Tells a slow server from a dead connection, and bounds the sessions that a slow server gets.
///
/// When a statement has been unanswered for a moment, a thread asks the server on a spare connection what it is
/// running. If it runs a statement of about that age, the server is slow, and the caller may wait longer (see
/// base::ServerWait). Otherwise the connection is dead. Ages are compared because a pooler or a JDBC driver hides which
/// session a connection has.
///
/// A server may reply to the spare's login and still not answer the question: the login is slow, the server is full, or
/// a pooler is paused or full. It then counts as slow too, until the statement is
/// `nebis::detail::max_wait_for_slow_store` old. A host's connections do not show those replies, so for them any
/// silence counts as slow for that long.
///
/// Closing a connection does not end a commit that waits for a standby. So a connection whose caller stops waiting is
/// kept until its statement has ended, and while two are kept, no other is opened. If its reply arrives, it is used
/// again, because a full server would give no other. **Threads**: safe.
class SessionWatch {
public:
    using Clock = std::chrono::steady_clock;
    /// Uses the spare connection. It returns no session if the server does not show them.
    using Ask = std::function<Result<std::vector<BusySession>>(Deadline)>;
    using OpenSpare = std::function<Result<Ask>(Deadline)>;

    /// Each use has its own limit of kept connections, so that an operator's query cannot hold up requests.
    enum class Use : std::uint8_t { requests, other };
    enum class End : std::uint8_t {
        answered,
        dead,        ///< the server is not running the statement; close the connection
        unanswered,  ///< pass the connection to `keep`
    };

    /// A connection with an unanswered statement. The destructor closes it.
    class Unanswered {
    public:
        virtual ~Unanswered() = default;
        /// True if the server has sent something or has closed the connection. Never waits.
        virtual bool has_reply() noexcept = 0;
        /// Called before the destructor if the server is known not to run the statement.
        virtual void has_ended() noexcept {}
        /// Reads the reply and ends any transaction. Returns true if the connection can be used again.
        virtual bool recover(Deadline) { return false; }
    };

    /// Whether the driver calls `base::ServerWait::login_was_answered`.
    enum class Logins : std::uint8_t { seen, unseen };

    /// Without `extends_waits`, every wait ends at its deadline.
    explicit SessionWatch(OpenSpare open_spare, bool extends_waits = true, Logins logins = Logins::seen);
    ~SessionWatch();
    SessionWatch(const SessionWatch&) = delete;
    SessionWatch& operator=(const SessionWatch&) = delete;

    /// Waits for the reply to a statement that was sent at `sent`. `is_ready(until)` waits until that time at most.
    template <class IsReady>
    End await(Deadline sent, Deadline deadline, IsReady&& is_ready) {
        if (is_ready(std::min(base::ServerWait::extended(deadline), sent + silence_before_asking)))
            return End::answered;
        return await_slow(sent, deadline, std::ref(is_ready));
    }
    /// With `Logins::unseen`, call this after each reply, so that the next silence is waited for again.
    void server_has_replied() noexcept;
    void keep(Use use, Deadline sent, std::unique_ptr<Unanswered> connection);
    /// Returns a kept connection that has recovered, or null.
    std::unique_ptr<Unanswered> take_recovered();
    /// Waits until a connection may be opened. **Errors**: `overloaded` if the server is slow, otherwise `unavailable`.
    Result<void> admit(Use use, Deadline deadline);
    /// For a caller that waits for a connection of a pool: returns `deadline`, or a later time while the server is busy
    /// with the statements of the others.
    Deadline extend_while_busy(Deadline deadline);

private:
    static constexpr std::chrono::milliseconds silence_before_asking{250};
    struct State;

    End await_slow(Deadline sent, Deadline deadline, const std::function<bool(Deadline)>& is_ready);

    std::shared_ptr<State> state_;
};

/// The watch of a connection, which may be null, and what the connection is for.
struct Watched {
    std::shared_ptr<SessionWatch> watch = {};
    SessionWatch::Use use = SessionWatch::Use::requests;

    Result<void> admit(Deadline deadline) const { return watch ? watch->admit(use, deadline) : Result<void>(); }
    /// All connections of a watch have the same type.
    template <class Connection>
    std::unique_ptr<Connection> take_recovered() const {
        if (!watch || use != SessionWatch::Use::requests) return nullptr;
        return std::unique_ptr<Connection>(static_cast<Connection*>(watch->take_recovered().release()));
    }
};

}  // namespace nebis::driver
