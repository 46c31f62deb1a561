// SPDX-License-Identifier: Apache-2.0
#include "client.hpp"

#include "base/digest.hpp"
#include "base/number.hpp"

#include <openssl/evp.h>
#include <openssl/hmac.h>

#include <grpcpp/create_channel.h>
#include <grpcpp/generic/generic_stub.h>
#include <grpcpp/impl/codegen/proto_utils.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <format>
#include <fstream>
#include <sstream>

namespace nebis::rocketmq {
namespace {

// Values of Apache's enums.
constexpr int simple_consumer = 3;
constexpr int tag_filter = 1;
constexpr int domain_name_scheme = 3;
constexpr int permission_read = 2;
constexpr int permission_read_write = 4;
constexpr int code_ok = 20000;
constexpr int code_multiple_results = 30000;
constexpr int code_handle_expired = 40013;
constexpr int code_client_unknown = 40015;
constexpr int code_no_message = 40401;
constexpr int code_properties_too_large = 43101;

constexpr int default_port = 8081;
/// The proxy's default minimum. A call's deadline must allow for it.
constexpr milliseconds shortest_poll{5000};

void set_duration(wire::Duration& duration, milliseconds time) {
    duration.set_seconds(time.count() / 1000);
    duration.set_nanos(static_cast<std::int32_t>(time.count() % 1000 * 1'000'000));
}

std::string pem_file(const std::string& path) {
    std::ostringstream content;
    if (!path.empty()) content << std::ifstream(path).rdbuf();
    return content.str();
}

void sign(grpc::ClientContext& context, const messaging::Settings& settings) {
    const auto now = std::chrono::floor<std::chrono::seconds>(std::chrono::system_clock::now());
    const std::string time = std::format("{:%Y%m%dT%H%M%S}Z", now);
    std::array<unsigned char, 20> signature{};
    HMAC(EVP_sha1(), settings.password.data(), static_cast<int>(settings.password.size()),
         reinterpret_cast<const unsigned char*>(time.data()), time.size(), signature.data(), nullptr);
    context.AddMetadata("x-mq-date-time", time);
    context.AddMetadata("authorization", "MQv2-HMAC-SHA1 Credential=" + settings.user +
                                             ", SignedHeaders=x-mq-date-time, Signature=" + base::to_hex(signature));
}

std::string hint_for(int code) {
    switch (code) {
        case 40011: return "raise Subscription::invisibility";
        case 40100: return "check user and password";
        case 40300: return "check user and password, and the rights that docs/messages.md lists";
        case 40402: return "create the topic with `mqadmin updateTopic`";
        case 40403: return "create the group with `mqadmin updateSubGroup`";
        default: return {};
    }
}

}  // namespace

Client::Client(messaging::Settings settings, std::string topic, std::string group, std::string tags)
    : settings_(std::move(settings)) {
    topic_.set_name(std::move(topic));
    group_.set_name(std::move(group));
    topic_.set_name_space(settings_.virtual_host);
    group_.set_name_space(settings_.virtual_host);
    filter_.set_type(tag_filter);
    filter_.set_expression(std::move(tags));
    std::array<unsigned char, 8> random{};
    base::fill_random(random);
    id_ = "nebis@" + std::to_string(getpid()) + '@' + base::to_hex(random);
}

Result<std::vector<std::string>> Client::connect() {
    // A different first server for each client spreads the load.
    const std::size_t first = std::hash<std::string>()(id_);
    const auto& servers = settings_.servers;
    Result<void> opened;
    for (std::size_t i = 0; i < servers.size(); ++i) {
        opened = open(servers[(first % servers.size() + i) % servers.size()]);
        if (opened || opened.error().code() != "disconnected") break;
    }
    if (!opened) return std::move(opened).error();
    return brokers();
}

Result<void> Client::open(const std::string& server) {
    const std::size_t colon = server.ends_with(']') ? std::string::npos : server.rfind(':');
    server_ = colon == std::string::npos ? server + ':' + std::to_string(default_port) : server;
    endpoints_.Clear();
    endpoints_.set_scheme(domain_name_scheme);
    auto& address = *endpoints_.add_addresses();
    address.set_host(server.substr(0, colon));
    address.set_port(base::parse_port(std::string_view(server_).substr(server_.rfind(':') + 1)));

    grpc::ChannelArguments arguments;
    arguments.SetMaxReceiveMessageSize(130 << 20);            // what the proxy accepts by default
    arguments.SetInt(GRPC_ARG_USE_LOCAL_SUBCHANNEL_POOL, 1);  // a new client must not inherit another one's back-off
    arguments.SetInt(GRPC_ARG_ENABLE_HTTP_PROXY, 0);
    const messaging::TlsSettings& tls = settings_.tls;
    const auto credentials =
        tls.enabled ? grpc::SslCredentials({pem_file(tls.ca_file), pem_file(tls.key_file), pem_file(tls.cert_file)})
                    : grpc::InsecureChannelCredentials();
    channel_ = grpc::CreateCustomChannel("dns:///" + server_, credentials, arguments);

    // The route comes first, because the proxy explains a wrong login or topic only in the status of a unary call.
    if (auto found = brokers(); !found) return std::move(found).error();
    wire::Introduction introduction;
    introduction.mutable_settings()->set_client_type(simple_consumer);
    auto& subscription = *introduction.mutable_settings()->mutable_subscription();
    *subscription.mutable_group() = group_;
    auto& entry = *subscription.add_entries();
    *entry.mutable_topic() = topic_;
    *entry.mutable_filter() = filter_;
    if (auto introduced = unary<wire::StatusResponse>("Telemetry", introduction); !introduced)
        return std::move(introduced).error();
    return heartbeat();
}

Result<std::vector<std::string>> Client::brokers() const {
    wire::RouteRequest request;
    *request.mutable_topic() = topic_;
    *request.mutable_endpoints() = endpoints_;
    const auto route = unary<wire::RouteResponse>("QueryRoute", request);
    if (!route) return route.error();
    std::vector<std::string> names;
    std::string proxy;
    for (const wire::Queue& queue : route->queues()) {
        const bool readable = queue.permission() == permission_read || queue.permission() == permission_read_write;
        if (!readable || queue.broker().id() != 0) continue;
        const std::string own_proxy = queue.broker().endpoints().SerializeAsString();
        if (!names.empty() && own_proxy != proxy) {
            return settings_.error_at("servers", "the brokers of the topic '" + topic_.name() + "' have a proxy each",
                                      "run the proxy in cluster mode, so that one proxy reaches all brokers");
        }
        proxy = own_proxy;
        if (std::find(names.begin(), names.end(), queue.broker().name()) == names.end())
            names.push_back(queue.broker().name());
    }
    if (names.empty())
        return Error(ErrorKind::unavailable, "RocketMQ: the topic '" + topic_.name() + "' has no readable queue");
    return names;
}

Result<void> Client::heartbeat() const {
    wire::HeartbeatRequest request;
    *request.mutable_group() = group_;
    request.set_client_type(simple_consumer);
    auto response = unary<wire::StatusResponse>("Heartbeat", request);
    return response ? Result<void>() : std::move(response).error();
}

Result<std::vector<wire::Message>> Client::receive(const std::string& broker, std::size_t most,
                                                   milliseconds invisibility, milliseconds wait) const {
    wire::ReceiveRequest request;
    *request.mutable_group() = group_;
    *request.mutable_queue()->mutable_topic() = topic_;
    request.mutable_queue()->mutable_broker()->set_name(broker);
    *request.mutable_filter() = filter_;
    request.set_batch_size(static_cast<std::int32_t>(std::min(most, max_batch)));
    set_duration(*request.mutable_invisibility(), invisibility);
    set_duration(*request.mutable_long_polling(), wait);

    std::vector<wire::Message> messages;
    wire::Status status;
    wire::ReceiveResponse response;
    const auto collect = [&] {
        if (response.has_status()) status = response.status();
        if (response.has_message()) messages.push_back(std::move(*response.mutable_message()));
    };
    auto called = call("ReceiveMessage", request, response, std::max(wait, shortest_poll) + settings_.timeout, collect);
    if (!messages.empty()) return messages;  // they are ours, however the call ended
    if (called && status.code() != code_no_message) called = check("ReceiveMessage", status);
    if (!called) return std::move(called).error();
    return messages;
}

Result<void> Client::acknowledge(std::span<const Receipt> receipts) const {
    constexpr std::size_t most = 256;  // the proxy queues a task for each
    for (; !receipts.empty(); receipts = receipts.subspan(std::min(most, receipts.size()))) {
        wire::AckRequest request;
        *request.mutable_group() = group_;
        *request.mutable_topic() = topic_;
        for (const Receipt& receipt : receipts.first(std::min(most, receipts.size()))) {
            auto& entry = *request.add_entries();
            entry.set_message_id(receipt.message_id);
            entry.set_receipt_handle(receipt.handle);
        }
        wire::AckResponse response;
        if (auto called = call("AckMessage", request, response, settings_.timeout); !called) return called;
        const int code = response.status().code();
        if (code == code_ok || code == code_handle_expired) continue;
        if (code != code_multiple_results) return check("AckMessage", response.status());
        for (const auto& entry : response.entries())
            if (entry.status().code() != code_ok && entry.status().code() != code_handle_expired)
                return check("AckMessage", entry.status());
    }
    return {};
}

Result<void> Client::renew(Receipt& receipt, milliseconds time) const { return hide(receipt, time, false); }

Result<void> Client::give_back(const Receipt& receipt) const {
    Receipt replaced = receipt;
    return hide(replaced, milliseconds(0), true);
}

Result<void> Client::hide(Receipt& receipt, milliseconds time, bool suspend) const {
    wire::HideRequest request;
    *request.mutable_group() = group_;
    *request.mutable_topic() = topic_;
    request.set_message_id(receipt.message_id);
    request.set_receipt_handle(receipt.handle);
    set_duration(*request.mutable_invisibility(), time);
    request.set_suspend(suspend);
    auto response = unary<wire::HideResponse>("ChangeInvisibleDuration", request);
    if (!response) return std::move(response).error();
    receipt.handle = response->receipt_handle();
    return {};
}

Result<void> Client::send(wire::SendRequest request) const {
    for (wire::Message& message : *request.mutable_messages()) *message.mutable_topic() = topic_;
    auto response = unary<wire::StatusResponse>("SendMessage", request);
    return response ? Result<void>() : std::move(response).error();
}

template <class Response>
Result<Response> Client::unary(std::string_view method, const Wire& request) const {
    Response response;
    if (auto called = call(method, request, response, settings_.timeout); !called) return std::move(called).error();
    if (auto accepted = check(method, response.status()); !accepted) return std::move(accepted).error();
    return response;
}

Result<void> Client::check(std::string_view method, const wire::Status& status) const {
    const int code = status.code();
    if (code == code_ok) return {};
    const bool refused = code >= 40000 && code < 40500 && code != code_handle_expired && code != code_client_unknown;
    Error error(refused ? ErrorKind::misconfigured : ErrorKind::unavailable,
                "RocketMQ refused " + std::string(method) + " for the topic '" + topic_.name() + "' and the group '" +
                    group_.name() + "' with the code " + std::to_string(code),
                status.message().substr(0, 300), hint_for(code));
    return std::move(error).with_code(code == code_handle_expired         ? "handle-expired"
                                      : code == code_properties_too_large ? "too-large"
                                                                          : "");
}

Result<void> Client::call(std::string_view method, const Wire& request, Wire& response, milliseconds time,
                          const std::function<void()>& on_response) const {
    grpc::ClientContext context;
    context.set_deadline(std::chrono::system_clock::now() + time);
    context.AddMetadata("x-mq-client-id", id_);
    context.AddMetadata("x-mq-language", "CPP");
    context.AddMetadata("x-mq-protocol", "v2");
    if (!settings_.virtual_host.empty()) context.AddMetadata("x-mq-namespace", settings_.virtual_host);
    if (!settings_.user.empty()) sign(context, settings_);

    // The generic stub has no blocking calls, so each step waits on a queue of its own.
    grpc::CompletionQueue queue;
    const auto completed = [&queue] {
        void* tag = nullptr;
        bool ok = false;
        return queue.Next(&tag, &ok) && ok;
    };
    const std::string path = "/apache.rocketmq.v2.MessagingService/" + std::string(method);
    const auto stream = grpc::TemplatedGenericStub<Wire, Wire>(channel_).PrepareCall(&context, path, &queue);
    // The proxy ends the Telemetry stream as soon as the client does, even if it has not answered yet.
    bool must_close = method == "Telemetry";
    stream->StartCall(&queue);
    if (completed()) {
        stream->Write(request, must_close ? grpc::WriteOptions() : grpc::WriteOptions().set_last_message(), &queue);
        completed();
        while (stream->Read(&response, &queue), completed()) {
            if (on_response) on_response();
            if (!std::exchange(must_close, false)) continue;
            stream->WritesDone(&queue);
            completed();
        }
    }
    grpc::Status status;
    stream->Finish(&status, &queue);
    completed();
    queue.Shutdown();
    completed();
    if (status.ok()) return {};

    const auto code = status.error_code();
    const std::string text = "RocketMQ at " + server_ + " failed in " + std::string(method);
    if (status.error_message().find("group not found") != std::string::npos)  // Telemetry has no status for it
        return Error(ErrorKind::misconfigured, text, status.error_message(), hint_for(40403));
    if (code == grpc::UNAUTHENTICATED || code == grpc::PERMISSION_DENIED || code == grpc::INVALID_ARGUMENT ||
        code == grpc::UNIMPLEMENTED)
        return Error(ErrorKind::misconfigured, text, status.error_message(), "check servers, user and password");
    return Error(ErrorKind::unavailable, text, status.error_message(),
                 "servers must name the gRPC port of the proxy, 8081 by default, and tls must match it")
        .with_code("disconnected");
}

}  // namespace nebis::rocketmq
