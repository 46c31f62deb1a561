// SPDX-License-Identifier: Apache-2.0
#include "client.hpp"

#include "base/ascii.hpp"
#include "base/number.hpp"
#include "identify/message_ids.hpp"

#include <algorithm>
#include <array>

namespace nebis::kafka {
namespace {

std::vector<Header> properties_of(const messaging::Settings& settings) {
    std::string servers;
    for (const std::string& server : settings.servers) servers += (servers.empty() ? "" : ",") + server;
    const bool sasl = !settings.user.empty() || !settings.mechanism.empty();
    std::string mechanism = settings.mechanism.empty() ? "plain" : settings.mechanism;
    std::transform(mechanism.begin(), mechanism.end(), mechanism.begin(), base::upper);
    return {{"bootstrap.servers", servers},
            {"client.id", "nebis"},
            {"auto.offset.reset", "earliest"},
            {"queued.max.messages.kbytes", "4096"},
            {"reconnect.backoff.ms", std::to_string(settings.retry.min_delay.count())},
            {"reconnect.backoff.max.ms", std::to_string(settings.retry.max_delay.count())},
            {"security.protocol", std::string(sasl ? "sasl_" : "") + (settings.tls.enabled ? "ssl" : "plaintext")},
            {"sasl.mechanism", sasl ? mechanism : ""},
            {"sasl.username", settings.user},
            {"sasl.password", settings.password},
            {"ssl.endpoint.identification.algorithm", "https"},
            {"ssl.ca.location", settings.tls.ca_file},
            {"ssl.certificate.location", settings.tls.cert_file},
            {"ssl.key.location", settings.tls.key_file}};
}

std::string text_at(const void* bytes, std::size_t size) {
    return bytes ? std::string(static_cast<const char*>(bytes), size) : std::string();
}

}  // namespace

Result<Conf> configure(const messaging::Settings& settings, const std::vector<Header>& fixed) {
    Conf conf(rd_kafka_conf_new());
    std::array<char, 512> problem{};
    for (const auto& properties : {properties_of(settings), settings.properties, fixed})
        for (const auto& [name, value] : properties)
            if (!value.empty() &&
                rd_kafka_conf_set(conf.get(), name.c_str(), value.c_str(), problem.data(), problem.size()) != 0)
                return settings.error_at("properties", problem.data(), "use the names and values of librdkafka");
    // Errors reach the engine's log through the error callback. The library's own log is for its property `debug`.
    const auto debug = [](const Header& property) { return property.name == "debug"; };
    if (std::none_of(settings.properties.begin(), settings.properties.end(), debug))
        rd_kafka_conf_set_log_cb(conf.get(), [](const rd_kafka_t*, int, const char*, const char*) {});
    return conf;
}

messaging::Message message_of(const rd_kafka_message_t& record, const std::string& topic) {
    messaging::Message message{
        .body = text_at(record.payload, record.len),
        .parameters = {{"topic", topic}},
        .position = topic + "/" + std::to_string(record.partition) + "@" + std::to_string(record.offset)};
    if (record.key) message.parameters.push_back({"key", text_at(record.key, record.key_len)});
    if (rd_kafka_headers_t* headers = nullptr; rd_kafka_message_headers(&record, &headers) == 0) {
        const char* name = nullptr;
        const void* value = nullptr;
        for (std::size_t i = 0, size = 0; rd_kafka_header_get_all(headers, i, &name, &value, &size) == 0; ++i) {
            message.headers.push_back({name, text_at(value, size)});
            if (!value) message.json_headers.push_back({name, "null"});
        }
    }
    if (!record.payload) message.parameters.push_back({"tombstone", "true"});
    if (const auto sent = message.header(timestamp_header); !sent.empty())
        message.parameters.push_back({"timestamp", std::string(sent)});
    else if (const std::int64_t millis = rd_kafka_message_timestamp(&record, nullptr); millis >= 0)
        message.parameters.push_back({"timestamp", std::to_string(millis)});
    message.address = {identify::kafka_original_topic(topic, message.headers), text_at(record.key, record.key_len)};
    const std::int64_t timestamp = base::parse_number<std::int64_t>(message.parameter("timestamp")).value_or(-1);
    if (topic == rd_kafka_topic_name(record.rkt))
        message.log_offset = messaging::LogOffset{topic + "/" + std::to_string(record.partition), record.offset,
                                                  std::max<std::int64_t>(timestamp, 0), true};
    else
        message.position = message.header(messaging::position_header);
    message.id = identify::kafka_header_id(message.headers);
    if (message.id.empty())
        message.find_id(
            message.position.empty() ? "" : identify::kafka_position(message.position, timestamp, message.headers));
    message.content_type = message.header("content-type");
    return message;
}

Result<void> Client::open(rd_kafka_type_t type, const std::vector<Header>& fixed) {
    auto conf = configure(settings_, fixed);
    if (!conf) return std::move(conf).error();
    rd_kafka_conf_set_opaque(conf->get(), this);
    rd_kafka_conf_set_error_cb(conf->get(), [](rd_kafka_t*, int number, const char* detail, void* opaque) {
        auto& self = *static_cast<Client*>(opaque);
        const auto code = static_cast<rd_kafka_resp_err_t>(number);
        if (code != RD_KAFKA_RESP_ERR__ALL_BROKERS_DOWN) self.last_error_ = self.error("connect", code, detail);
        if (self.on_error) self.on_error(code, detail);
    });
    if (on_rebalance)
        rd_kafka_conf_set_rebalance_cb(
            conf->get(), [](rd_kafka_t*, rd_kafka_resp_err_t code, rd_kafka_topic_partition_list_t* list, void* self) {
                static_cast<Client*>(self)->on_rebalance(code, list);
            });
    if (on_commit)
        rd_kafka_conf_set_offset_commit_cb(
            conf->get(), [](rd_kafka_t*, rd_kafka_resp_err_t code, rd_kafka_topic_partition_list_t*, void* self) {
                static_cast<Client*>(self)->on_commit(code);
            });
    if (on_delivery)
        rd_kafka_conf_set_dr_msg_cb(conf->get(), [](rd_kafka_t*, const rd_kafka_message_t* record, void* self) {
            static_cast<Client*>(self)->on_delivery(*record);
        });
    std::array<char, 512> problem{};
    handle_ = rd_kafka_new(type, conf->get(), problem.data(), problem.size());
    if (!handle_) return Error(ErrorKind::misconfigured, "brokers." + settings_.name + ": " + problem.data());
    std::ignore = conf->release();  // the handle owns it
    if (type == RD_KAFKA_CONSUMER) rd_kafka_poll_set_consumer(handle_);
    return {};
}

void Client::close() noexcept {
    if (handle_) rd_kafka_destroy_flags(handle_, RD_KAFKA_DESTROY_F_NO_CONSUMER_CLOSE);
    handle_ = nullptr;
}

Result<int> Client::partitions(const std::string& topic) {
    const std::string doing = "find the topic '" + topic + "'";
    const std::unique_ptr<rd_kafka_topic_t, Destroy<rd_kafka_topic_destroy>> wanted(
        rd_kafka_topic_new(handle_, topic.c_str(), nullptr));
    if (!wanted) return error(doing, rd_kafka_last_error());
    const auto until = std::chrono::steady_clock::now() + settings_.timeout;
    // A refused login is reported only to the error callback, so the waits are short at first.
    for (int wait = 100;; wait = std::min(2 * wait, timeout() / 4)) {
        const rd_kafka_metadata_t* metadata = nullptr;
        rd_kafka_resp_err_t code = rd_kafka_metadata(handle_, 0, wanted.get(), &metadata, wait);
        if (code == 0) {
            const bool listed = metadata->topic_cnt == 1;
            code = listed ? metadata->topics->err : RD_KAFKA_RESP_ERR_UNKNOWN_TOPIC_OR_PART;
            const int count = listed ? metadata->topics->partition_cnt : 0;
            rd_kafka_metadata_destroy(metadata);
            if (code != 0) return error(doing, code);
            return count;
        }
        if (rd_kafka_type(handle_) == RD_KAFKA_CONSUMER)
            Fetched(rd_kafka_consumer_poll(handle_, 0)).reset();
        else
            rd_kafka_poll(handle_, 0);
        if (last_error_ && last_error_->kind() == ErrorKind::misconfigured) return *last_error_;
        if (std::chrono::steady_clock::now() >= until) return last_error_.value_or(error(doing, code));
    }
}

Result<void> Client::commit(const Offsets& offsets) const {
    const Queue replies(rd_kafka_queue_new(handle_));
    rd_kafka_resp_err_t code = rd_kafka_commit_queue(handle_, offsets.get(), replies.get(), nullptr, nullptr);
    if (code == 0) {
        const Event reply(rd_kafka_queue_poll(replies.get(), timeout()));
        code = reply ? rd_kafka_event_error(reply.get()) : RD_KAFKA_RESP_ERR__TIMED_OUT;
    }
    if (code != 0) return error("commit offsets", code);
    return {};
}

Error Client::error(const std::string& doing, rd_kafka_resp_err_t code, const char* detail) const {
    const std::string text = detail ? detail : rd_kafka_err2str(code);
    const std::string keys = " under brokers." + settings_.name;
    const auto make = [&](ErrorKind kind, std::string hint) {
        return Error(kind, "Kafka: cannot " + doing, text, std::move(hint));
    };
    switch (code) {
        case RD_KAFKA_RESP_ERR_UNKNOWN_TOPIC_OR_PART:
            return make(ErrorKind::misconfigured, "create the topic").with_code("topic-missing");
        case RD_KAFKA_RESP_ERR_TOPIC_EXCEPTION: return make(ErrorKind::misconfigured, "correct the topic's name");
        case RD_KAFKA_RESP_ERR__AUTHENTICATION: {
            const bool old_scram = text.find("SCRAM") != std::string::npos && rd_kafka_version() < 0x02060100;
            return make(ErrorKind::misconfigured, "check user, password and mechanism" + keys +
                                                      (old_scram ? "; SCRAM with Kafka 4 needs librdkafka 2.6.1" : ""));
        }
        case RD_KAFKA_RESP_ERR_TOPIC_AUTHORIZATION_FAILED:
        case RD_KAFKA_RESP_ERR_GROUP_AUTHORIZATION_FAILED:
            return make(ErrorKind::misconfigured, "grant the rights that docs/messages.md lists");
        case RD_KAFKA_RESP_ERR_POLICY_VIOLATION:
        case RD_KAFKA_RESP_ERR_INVALID_CONFIG:
            return make(ErrorKind::misconfigured, "create the topic yourself, with settings that the cluster allows")
                .with_code("topic-refused");
        case RD_KAFKA_RESP_ERR_MSG_SIZE_TOO_LARGE:
            return make(ErrorKind::misconfigured, "raise the topic's max.message.bytes");
        default: break;
    }
    if (code == RD_KAFKA_RESP_ERR__SSL && text.find("certificate") != std::string::npos)
        return make(ErrorKind::misconfigured, "check tls" + keys);
    return make(ErrorKind::unavailable, "check servers and tls" + keys + ", and that the broker runs");
}

}  // namespace nebis::kafka
