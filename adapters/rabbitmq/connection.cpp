// SPDX-License-Identifier: Apache-2.0
#include "connection.hpp"

#include "base/host_port.hpp"

#include <openssl/ssl.h>

#if __has_include(<rabbitmq-c/amqp.h>)
#include <rabbitmq-c/ssl_socket.h>
#include <rabbitmq-c/tcp_socket.h>
#else
#include <amqp_ssl_socket.h>
#include <amqp_tcp_socket.h>
#endif

#include <algorithm>
#include <array>

namespace nebis::rabbitmq {

amqp_table_entry_t text_entry(std::string_view name, std::string_view value) {
    return {bytes_of(name), {AMQP_FIELD_KIND_UTF8, {.bytes = bytes_of(value)}}};
}

Connection::Connection(const messaging::Settings& settings)
    : settings_(settings),
      state_(amqp_new_connection()),
      timeout_{settings.timeout.count() / 1000, settings.timeout.count() % 1000 * 1000} {
    if (!state_) throw std::bad_alloc();
}

Connection::~Connection() {
    // When the broker confirms the close of the channel, it has applied the acknowledgements.
    if (healthy_ && amqp_channel_close(state_, channel, AMQP_REPLY_SUCCESS).reply_type == AMQP_RESPONSE_NORMAL)
        amqp_connection_close(state_, AMQP_REPLY_SUCCESS);
    amqp_destroy_connection(state_);
}

Result<std::unique_ptr<Connection>> Connection::open(const messaging::Settings& settings, bool heartbeats) {
    Result<void> connected = settings.error_at("servers", "is not set");
    for (const std::string& address : settings.servers) {
        auto connection = std::make_unique<Connection>(settings);
        connected = connection->connect(address, heartbeats);
        if (connected) return connection;
        if (connected.error().kind() == ErrorKind::misconfigured) break;
    }
    return std::move(connected).error();
}

Result<void> Connection::connect(std::string_view address, bool heartbeats) {
    const auto parts = base::split_host_port(address);
    const int port = parts.port_or(settings_.tls.enabled ? 5671 : 5672);
    const auto socket = make_socket();
    if (!socket) return socket.error();
    const int status = amqp_socket_open_noblock(*socket, std::string(parts.host).c_str(), port, &timeout_);
    if (status == AMQP_STATUS_SSL_PEER_VERIFY_FAILED || status == AMQP_STATUS_SSL_HOSTNAME_VERIFY_FAILED)
        return settings_.error_at("tls", "the certificate of " + std::string(address) + " is not accepted",
                                  "set tls.ca-file to its issuer, and use a host name that it lists");
    if (auto opened = check(status, "connect to " + std::string(address)); !opened) return opened;
    amqp_set_handshake_timeout(state_, &timeout_);
    amqp_set_rpc_timeout(state_, &timeout_);
    if (auto accepted = log_in(heartbeats); !accepted) return accepted;
    healthy_ = true;
    amqp_channel_open(state_, channel);
    return check("open a channel");
}

Result<amqp_socket_t*> Connection::make_socket() {
    const messaging::TlsSettings& tls = settings_.tls;
    amqp_socket_t* const socket = tls.enabled ? amqp_ssl_socket_new(state_) : amqp_tcp_socket_new(state_);
    if (!socket) return Error(ErrorKind::unavailable, "RabbitMQ: cannot create a socket");
    if (!tls.enabled) return socket;
    amqp_ssl_socket_set_verify_peer(socket, 1);
    amqp_ssl_socket_set_verify_hostname(socket, 1);
    amqp_ssl_socket_set_ssl_versions(socket, AMQP_TLSv1_2, AMQP_TLSvLATEST);
    if (tls.ca_file.empty())
        SSL_CTX_set_default_verify_paths(static_cast<SSL_CTX*>(amqp_ssl_socket_get_context(socket)));
    else if (amqp_ssl_socket_set_cacert(socket, tls.ca_file.c_str()) != AMQP_STATUS_OK)
        return settings_.error_at("tls.ca-file", tls.ca_file + " has no PEM certificate");
    if (!tls.cert_file.empty() && amqp_ssl_socket_set_key(socket, tls.cert_file.c_str(), tls.key_file.c_str()) != 0)
        return settings_.error_at("tls.cert-file", "cannot load the certificate and its key",
                                  "both must be PEM files, and the key must have no password");
    return socket;
}

Result<void> Connection::log_in(bool heartbeats) {
    // Without this capability, a consumer whose queue is deleted would wait in silence.
    amqp_table_entry_t notify{bytes_of("consumer_cancel_notify"), {AMQP_FIELD_KIND_BOOLEAN, {.boolean = 1}}};
    std::array entries{text_entry("connection_name", "nebis"),
                       amqp_table_entry_t{bytes_of("capabilities"), {AMQP_FIELD_KIND_TABLE, {.table = {1, &notify}}}}};
    const amqp_table_t properties{static_cast<int>(entries.size()), entries.data()};
    const int seconds = heartbeats ? 3 * static_cast<int>(std::max<long>(timeout_.tv_sec, 1)) : 0;
    const std::string host = settings_.virtual_host.empty() ? "/" : settings_.virtual_host;
    const std::string identity = "certificate";  // the broker ignores it, but the library refuses an empty one
    const auto with = [&](amqp_sasl_method_enum method, const auto&... words) {
        return amqp_login_with_properties(state_, host.c_str(), 0, AMQP_DEFAULT_FRAME_SIZE, seconds, &properties,
                                          method, words.c_str()...);
    };
    const amqp_rpc_reply_t reply = settings_.mechanism == "external"
                                       ? with(AMQP_SASL_METHOD_EXTERNAL, identity)
                                       : with(AMQP_SASL_METHOD_PLAIN, settings_.user, settings_.password);
    if (reply.reply_type == AMQP_RESPONSE_LIBRARY_EXCEPTION &&
        reply.library_error == AMQP_STATUS_BROKER_UNSUPPORTED_SASL_METHOD)
        return settings_.error_at("mechanism", "the broker does not offer it", "see its auth_mechanisms");
    return check(reply, "log in to the virtual host '" + host + "'");
}

Result<void> Connection::check(int status, const std::string& doing) {
    if (status == AMQP_STATUS_OK) return {};
    healthy_ = false;
    return Error(ErrorKind::unavailable, "RabbitMQ: cannot " + doing, amqp_error_string2(status),
                 "check servers and tls under brokers." + settings_.name + ", and that the broker runs");
}

Result<void> Connection::check(const amqp_rpc_reply_t& reply, const std::string& doing) {
    if (reply.reply_type == AMQP_RESPONSE_NORMAL) return {};
    if (reply.reply_type == AMQP_RESPONSE_SERVER_EXCEPTION) return unexpected(reply.reply, doing);
    return check(reply.library_error != 0 ? reply.library_error : AMQP_STATUS_UNEXPECTED_STATE, doing);
}

Error Connection::unexpected(const amqp_method_t& method, const std::string& doing) {
    healthy_ = false;
    int code = 0;
    std::string text =
        method.id == AMQP_BASIC_CANCEL_METHOD ? "the queue was deleted or has moved" : "unexpected reply";
    const auto read = [&](const auto* close) {
        code = close->reply_code;
        text = view_of(close->reply_text);
    };
    if (method.id == AMQP_CHANNEL_CLOSE_METHOD) read(static_cast<const amqp_channel_close_t*>(method.decoded));
    if (method.id == AMQP_CONNECTION_CLOSE_METHOD) read(static_cast<const amqp_connection_close_t*>(method.decoded));
    // A queue whose node is down is also "not found".
    const bool missing = code == AMQP_NOT_FOUND && text.find("no queue") != std::string::npos;
    const bool refused = code == AMQP_ACCESS_REFUSED || code == AMQP_NOT_ALLOWED;
    const std::string hint = missing   ? "create the queue"
                             : refused ? "check user, password and virtual-host under brokers." + settings_.name +
                                             ", and the user's permissions"
                                       : "";
    return Error(missing || refused ? ErrorKind::misconfigured : ErrorKind::unavailable, "RabbitMQ: cannot " + doing,
                 text, hint)
        .with_code(missing ? "queue-missing" : "");
}

Result<std::uint32_t> Connection::ensure_queue(const std::string& name) {
    const auto* found = amqp_queue_declare(state_, channel, bytes_of(name), 1, 0, 0, 0, amqp_empty_table);
    auto checked = check("find the queue '" + name + "'");
    if (checked) return found->message_count;
    if (checked.error().code() != "queue-missing") return std::move(checked).error();
    // The failure has closed the channel.
    amqp_channel_close_ok_t closed{};
    amqp_send_method(state_, channel, AMQP_CHANNEL_CLOSE_OK_METHOD, &closed);
    amqp_channel_open(state_, channel);
    if (checked = check("open a channel"); !checked) return std::move(checked).error();
    healthy_ = true;
    // A quorum queue may have a delivery limit, and would then drop a message that is listed often.
    amqp_table_entry_t type = text_entry("x-queue-type", "classic");
    amqp_queue_declare(state_, channel, bytes_of(name), 0, 1, 0, 0, {1, &type});
    if (checked = check("declare the queue '" + name + "'"); !checked) return std::move(checked).error();
    return 0U;
}

Result<void> Connection::publish(const std::string& queue, const amqp_basic_properties_t& properties,
                                 std::string_view body) {
    const std::string doing = "publish to the queue '" + queue + "'";
    if (!std::exchange(confirms_, true)) {
        amqp_confirm_select(state_, channel);
        if (auto selected = check(doing); !selected) return selected;
    }
    amqp_maybe_release_buffers(state_);
    // Mandatory: if the queue is gone, `basic.return` arrives before the confirmation.
    int status =
        amqp_basic_publish(state_, channel, amqp_empty_bytes, bytes_of(queue), 1, 0, &properties, bytes_of(body));
    amqp_frame_t frame{};
    if (status == AMQP_STATUS_OK) status = amqp_simple_wait_frame_noblock(state_, &frame, &timeout_);
    if (auto answered = check(status, doing); !answered) return answered;
    const amqp_method_t method = frame.frame_type == AMQP_FRAME_METHOD ? frame.payload.method : amqp_method_t{};
    if (method.id == AMQP_BASIC_ACK_METHOD) return {};
    if (method.id != AMQP_BASIC_NACK_METHOD && method.id != AMQP_BASIC_RETURN_METHOD) return unexpected(method, doing);
    return Error(ErrorKind::unavailable, "RabbitMQ: cannot " + doing, "the queue is full or gone");
}

}  // namespace nebis::rabbitmq
