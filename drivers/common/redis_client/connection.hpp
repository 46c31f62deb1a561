// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "redis_client/reply.hpp"
#include "redis_client/transport.hpp"
#include "toolkit/user_watch.hpp"

#include <cstddef>
#include <initializer_list>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

namespace nebis::redis {

/// A sequence of commands in wire format.
class Commands {
public:
    void add(std::initializer_list<std::string_view> words);
    /// Starts a command whose length is known only at run time. Call `word` once for each of its words.
    void begin(std::size_t words);
    void word(std::string_view bytes);

    std::size_t count() const noexcept { return count_; }
    const std::string& bytes() const noexcept { return bytes_; }

private:
    std::string bytes_;
    std::size_t count_ = 0;
};

/// The settings for opening a connection to any address.
struct Opening {
    Credentials credentials;
    int database = 0;
    std::shared_ptr<const Transport> transport;
    bool sentinel = false;
    ReplyLimits limits;
    bool set_name = true;  ///< send CLIENT SETNAME
};

/// One logged-in connection. Do not reuse it after a failure or while a reply is outstanding, because the next reply
/// could belong to an earlier command. **Threads**: one at a time.
class Connection {
public:
    /// **Errors**: `unavailable`, `overloaded`, `misconfigured`.
    /// `closed_at_login`: set if the server accepted the connection and then closed it on the first commands.
    static Result<std::unique_ptr<Connection>> open(const Address& address, const Opening& how, Deadline deadline,
                                                    bool* closed_at_login = nullptr);

    /// Call this before each use, and discard the connection if it returns false.
    bool usable();
    /// **Errors**: `unavailable` if nothing was sent, otherwise `maybe_applied`.
    Result<void> send(const Commands& commands, Deadline deadline);
    /// Returns the next reply, which may be an error reply. **Errors**: `maybe_applied`.
    Result<Reply> receive(Deadline deadline);
    /// Returns the next message for a subscriber, or nothing if none arrives before the deadline.
    Result<std::optional<Reply>> listen(Deadline deadline);
    /// Sends one command and returns its reply.
    Result<Reply> ask(const Commands& command, Deadline deadline);

    const Address& address() const noexcept { return address_; }
    driver::UserWatch& user() noexcept { return user_; }

private:
    Connection(Address address, std::unique_ptr<Stream> stream, ReplyLimits limits)
        : address_(std::move(address)), stream_(std::move(stream)), reader_(limits) {}
    Result<void> log_in(const Opening& how, Deadline deadline);
    Error lost(Error why);

    Address address_;
    std::unique_ptr<Stream> stream_;
    ReplyReader reader_;
    driver::UserWatch user_;
    std::size_t owed_ = 0;
    bool broken_ = false;
};

}  // namespace nebis::redis
