// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nebis/messaging_settings.hpp"
#include "rocketmq_wire.pb.h"

#include <chrono>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <vector>

namespace grpc {
class Channel;
}

namespace nebis::rocketmq {

using std::chrono::milliseconds;

/// What is needed to acknowledge or hide a received message. Only the latest handle of a message has any effect.
struct Receipt {
    std::string message_id;
    std::string handle;
};

inline Receipt receipt_of(const wire::Message& message) {
    return {message.system().message_id(), message.system().receipt_handle()};
}

/// The calls of a simple consumer for one topic and group, to one proxy.
///
/// **Errors**: `misconfigured` if an operator must act, otherwise `unavailable`. The code is "disconnected" if the
/// proxy did not answer, "handle-expired" for a message that is no longer ours, and "too-large" for one that cannot be
/// sent.
/// **Threads**: safe after `connect`.
class Client {
public:
    /// The proxy returns at most this many messages from one call.
    static constexpr std::size_t max_batch = 32;

    Client(messaging::Settings settings, std::string topic, std::string group, std::string tags = "*");

    /// Introduces this client to the first server that answers, and returns the names of the topic's brokers.
    Result<std::vector<std::string>> connect();
    Result<std::vector<std::string>> brokers() const;
    /// The proxy forgets a client that sends none for two minutes.
    Result<void> heartbeat() const;

    /// Waits up to `wait`, or the proxy's minimum, if there are no messages.
    Result<std::vector<wire::Message>> receive(const std::string& broker, std::size_t most, milliseconds invisibility,
                                               milliseconds wait) const;
    /// An expired handle is no error: that message is delivered again.
    Result<void> acknowledge(std::span<const Receipt> receipts) const;
    /// Hides a message for `time` from now, and replaces its handle.
    Result<void> renew(Receipt& receipt, milliseconds time) const;
    /// Makes a message visible without counting an attempt.
    Result<void> give_back(const Receipt& receipt) const;
    /// Stores messages in this client's topic.
    Result<void> send(wire::SendRequest request) const;

private:
    using Wire = google::protobuf::MessageLite;

    /// One call of any kind. `on_response` runs after each response has been read into `response`.
    Result<void> call(std::string_view method, const Wire& request, Wire& response, milliseconds time,
                      const std::function<void()>& on_response = {}) const;
    template <class Response>
    Result<Response> unary(std::string_view method, const Wire& request) const;
    Result<void> check(std::string_view method, const wire::Status& status) const;
    Result<void> hide(Receipt& receipt, milliseconds time, bool suspend) const;
    Result<void> open(const std::string& server);

    messaging::Settings settings_;
    wire::Resource topic_;
    wire::Resource group_;
    wire::Filter filter_;
    std::string id_;
    std::string server_;
    wire::Endpoints endpoints_;
    std::shared_ptr<grpc::Channel> channel_;
};

}  // namespace nebis::rocketmq
