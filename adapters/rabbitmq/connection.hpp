// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/messaging_settings.hpp"

#if __has_include(<rabbitmq-c/amqp.h>)
#include <rabbitmq-c/amqp.h>
#else
#include <amqp.h>
#endif

namespace nebis::rabbitmq {

inline constexpr amqp_channel_t channel = 1;

/// The result refers to `text`.
inline amqp_bytes_t bytes_of(std::string_view text) { return {text.size(), const_cast<char*>(text.data())}; }
inline std::string_view view_of(amqp_bytes_t bytes) { return {static_cast<const char*>(bytes.bytes), bytes.len}; }
amqp_table_entry_t text_entry(std::string_view name, std::string_view value);

/// A connection with one open channel. Discard it after an error. **Threads**: one.
class Connection {
public:
    /// Tries the servers in turn. Without `heartbeats` the connection may stay unused for any time.
    /// **Errors**: `misconfigured` for a refused login or certificate; otherwise `unavailable`.
    static Result<std::unique_ptr<Connection>> open(const messaging::Settings& settings, bool heartbeats);

    explicit Connection(const messaging::Settings& settings);
    ~Connection();
    Connection(const Connection&) = delete;
    Connection& operator=(const Connection&) = delete;

    amqp_connection_state_t get() const noexcept { return state_; }

    /// Checks the reply to the last synchronous method. `doing` completes "RabbitMQ: cannot …".
    Result<void> check(const std::string& doing) { return check(amqp_get_rpc_reply(state_), doing); }
    Result<void> check(const amqp_rpc_reply_t& reply, const std::string& doing);
    Result<void> check(int status, const std::string& doing);
    /// The error for a method that was not expected, such as `channel.close`.
    Error unexpected(const amqp_method_t& method, const std::string& doing);

    /// Declares a durable queue unless one of that name exists. Returns the number of messages that are ready in it.
    Result<std::uint32_t> ensure_queue(const std::string& name);
    /// Publishes to a queue, and waits for the broker's confirmation. Not for a connection that consumes.
    Result<void> publish(const std::string& queue, const amqp_basic_properties_t& properties, std::string_view body);

private:
    Result<void> connect(std::string_view address, bool heartbeats);
    Result<amqp_socket_t*> make_socket();
    Result<void> log_in(bool heartbeats);

    const messaging::Settings& settings_;
    amqp_connection_state_t state_;
    timeval timeout_;
    bool healthy_ = false;  ///< an orderly close can be expected to work
    bool confirms_ = false;
};

}  // namespace nebis::rabbitmq
