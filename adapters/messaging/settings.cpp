// SPDX-License-Identifier: Apache-2.0
// The keys under `brokers` in the configuration.
#include "attempt_limits.hpp"
#include "base/ascii.hpp"
#include "base/host_port.hpp"
#include "base/input/url_text.hpp"
#include "base/number.hpp"
#include "base/platform/files.hpp"
#include "nebis/adapter_setting.hpp"
#include "nebis/extend.hpp"
#include "nebis/messaging_settings.hpp"

#include <algorithm>
#include <fstream>

namespace nebis::messaging {
namespace {

using Kind = DriverKey::Kind;

constexpr std::size_t largest_file = std::size_t{64} * 1024;

DriverKey key(Kind kind, const std::string& name, std::string fallback, std::string about, std::int64_t min = 1,
              std::int64_t max = 4096) {
    return {"<name>." + name, kind, std::move(fallback), min, max, {}, std::move(about)};
}

std::string lower_case(std::string_view text) {
    std::string out(text);
    std::transform(out.begin(), out.end(), out.begin(), base::lower);
    return out;
}

class Reader {
public:
    Reader(const Engine& engine, std::string_view name) : engine_(engine) { settings_.name = name; }

    RetryRules read_retry() {
        number("retry.max-attempts", settings_.retry.max_attempts);
        number("retry.min-delay-millis", settings_.retry.min_delay);
        number("retry.max-delay-millis", settings_.retry.max_delay);
        settings_.retry.max_delay = std::max(settings_.retry.max_delay, settings_.retry.min_delay);
        return settings_.retry;
    }

    Result<Settings> read() {
        settings_.user = text("user");
        settings_.password = text("password");
        settings_.mechanism = lower_case(text("mechanism"));
        settings_.virtual_host = text("virtual-host");
        number("timeout-millis", settings_.timeout);
        number("prefetch", settings_.prefetch);
        number("batch-size", settings_.batch_size);
        settings_.claim_batches = !text("batch-size").empty();
        number("threads", settings_.threads);
        read_retry();
        for (const auto step : {&Reader::tls, &Reader::servers, &Reader::password, &Reader::properties})
            if (auto done = (this->*step)(); !done) return std::move(done).error();
        return std::move(settings_);
    }

private:
    std::vector<std::string> list(const std::string& name) const {
        return adapter_setting(engine_, "brokers." + settings_.name + "." + name);
    }
    std::string text(const std::string& name) const {
        const auto items = list(name);
        return items.empty() ? std::string() : items.front();
    }
    template <class T>
    void number(const std::string& name, T& field) const {
        if (const auto value = base::parse_number<std::uint32_t>(text(name))) field = T(*value);
    }
    Result<std::string> file(const std::string& name) const {
        std::ifstream in(platform::native_path(text(name)), std::ios::binary);
        std::string content(largest_file + 1, '\0');
        in.read(content.data(), static_cast<std::streamsize>(content.size()));
        if (!in.is_open() || in.bad())
            return settings_.error_at(name, "cannot read " + text(name), "check the path and the file's permissions");
        content.resize(static_cast<std::size_t>(in.gcount()));
        if (content.size() > largest_file) return settings_.error_at(name, text(name) + " is larger than 64 KiB");
        return content;
    }

    Result<void> tls() {
        TlsSettings& tls = settings_.tls;
        tls = {text("tls.enabled") == "true", text("tls.ca-file"), text("tls.cert-file"), text("tls.key-file")};
        if (text("tls.enabled") == "false") {
            tls = {};
            return {};
        }
        for (const char* name : {"tls.ca-file", "tls.cert-file", "tls.key-file"}) {
            if (text(name).empty()) continue;
            tls.enabled = true;
            if (!std::ifstream(platform::native_path(text(name))))
                return settings_.error_at(name, "cannot read " + text(name),
                                          "check the path and the file's permissions");
        }
        if (tls.cert_file.empty() && !tls.key_file.empty())
            return settings_.error_at("tls.key-file", "a key needs its certificate", "set tls.cert-file");
        if (tls.key_file.empty()) tls.key_file = tls.cert_file;
        return {};
    }

    Result<void> servers() {
        for (const std::string& item : list("servers"))
            for (std::string_view rest = item; !rest.empty();)
                if (auto added = server(base::trim(base::next_piece(rest, ','))); !added) return added;
        if (settings_.servers.empty())
            return settings_.error_at("servers", "is not set", "list the broker's addresses, as in [broker-1:9092]");
        return {};
    }

    Result<void> server(std::string_view address) {
        if (address.find('@') != std::string_view::npos)
            return settings_.error_at("servers", "an address contains credentials", "move them to user and password");
        const std::string scheme = base::take_scheme(address).value_or("");
        if (scheme.ends_with("ssl") || scheme == "amqps" || scheme == "https" || scheme == "tls")
            settings_.tls.enabled = true;
        if (address.ends_with('/')) address.remove_suffix(1);
        if (address.find('/') != std::string_view::npos)
            return settings_.error_at("servers", "'" + std::string(address) + "' has a path",
                                      "move it to virtual-host");
        const auto parts = base::split_host_port(address);
        if (parts.has_port && (parts.host.empty() || parts.port_or(0) == 0))
            return settings_.error_at("servers", "'" + std::string(address) + "' is not an address",
                                      "write host, host:port or [v6]:port");
        if (!address.empty()) settings_.servers.emplace_back(address);
        return {};
    }

    Result<void> password() {
        if (!text("password-file").empty()) {
            if (!settings_.password.empty())
                return settings_.error_at("password-file", "password is set too", "set only one of them");
            auto content = file("password-file");
            if (!content) return std::move(content).error();
            for (const char end : {'\n', '\r'})
                if (content->ends_with(end)) content->pop_back();
            settings_.password = *std::move(content);
        }
        if (settings_.user.empty() && !settings_.password.empty())
            return settings_.error_at("user", "is not set, but a password is", "set the user's name");
        return {};
    }

    Result<void> properties() {
        if (!text("properties-file").empty()) {
            const auto content = file("properties-file");
            if (!content) return content.error();
            std::string_view rest = *content;
            if (rest.starts_with("\xEF\xBB\xBF")) rest.remove_prefix(3);
            for (int line = 1; !rest.empty(); ++line) {
                const std::string_view entry = base::trim(base::next_piece(rest, '\n'));
                if (!entry.empty() && !entry.starts_with('#') && !entry.starts_with('!') && !property(entry))
                    return settings_.error_at("properties-file", "line " + std::to_string(line) + " is not name=value");
            }
        }
        for (const std::string& entry : list("properties")) {
            if (!property(entry)) return settings_.error_at("properties", "an item is not name=value");
            const std::string& name = settings_.properties.back().name;
            if (name.ends_with("password") || name.ends_with("secret") || name.ends_with("key.pem"))
                return settings_.error_at("properties", name + " is a secret, and `nebis config` prints this list",
                                          "move it to password or properties-file");
        }
        return {};
    }

    bool property(std::string_view entry) {
        const auto equals = entry.find('=');
        if (equals == std::string_view::npos || equals == 0) return false;
        settings_.properties.push_back(
            {std::string(base::trim(entry.substr(0, equals))), std::string(base::trim(entry.substr(equals + 1)))});
        return true;
    }

    const Engine& engine_;
    Settings settings_;
};

}  // namespace

std::chrono::milliseconds RetryRules::delay(std::uint32_t earlier) const noexcept {
    return std::min(max_delay, min_delay * (std::int64_t{1} << std::min(earlier, 24U)));
}

Error Settings::error_at(std::string_view key, std::string_view message, std::string hint) const {
    return {ErrorKind::misconfigured,
            ("brokers." + name + ".").append(key).append(": ").append(message),
            {},
            std::move(hint)};
}

void add_to(Drivers& drivers) {
    const Settings defaults;
    const auto count = [](const std::string& name, auto fallback, std::int64_t max, std::string about) {
        return key(Kind::integer, name, std::to_string(fallback), std::move(about), 1, max);
    };
    constexpr std::int64_t ten_minutes = 600'000;
    drivers.adapter_keys["brokers"] = {
        key(Kind::list, "servers", "",
            "The broker's addresses, each `host` or `host:port`; for RocketMQ, those of its proxies. A consumer uses "
            "the name `kafka`, `rabbitmq` or `rocketmq` unless its code gives another.",
            0, 64),
        key(Kind::text, "user", "", "The user name; for RocketMQ, the access key."),
        key(Kind::secret, "password", "", "The password; for RocketMQ, the secret key."),
        key(Kind::text, "password-file", "", "A file that contains the password. One trailing line break is ignored."),
        key(Kind::text, "mechanism", "",
            "The SASL mechanism; `plain` if only `user` is set. Kafka also has `scram-sha-256` and `scram-sha-512`. "
            "With Kafka 4 they need librdkafka 2.6.1 or later, and Debian 12 has 2.0.2. RabbitMQ also has `external`, "
            "which logs in with the client certificate."),
        key(Kind::text, "virtual-host", "", "RabbitMQ's virtual host, `/` if not set; RocketMQ's namespace."),
        key(Kind::flag, "tls.enabled", "",
            "Connect with TLS, and check the broker's certificate and name. Any other `tls` key implies it."),
        key(Kind::text, "tls.ca-file", "", "PEM file with the certificates to trust, instead of the system's."),
        key(Kind::text, "tls.cert-file", "", "PEM file with the client certificate."),
        key(Kind::text, "tls.key-file", "", "PEM file with its private key, if that is not in `tls.cert-file`."),
        key(Kind::list, "properties", "", "Kafka only: further settings of librdkafka, each `name=value`.", 0, 128),
        key(Kind::text, "properties-file", "", "Kafka only: a file with one such setting on each line, for secrets."),
        key(Kind::integer, "timeout-millis", std::to_string(defaults.timeout.count()),
            "The time limit for connecting, and for each call to the broker.", 100, ten_minutes),
        count("prefetch", defaults.prefetch, 65'535,
              "The most messages that a consumer holds unfinished, including those that wait for another try."),
        key(Kind::integer, "batch-size", "",
            "The most messages that are claimed together: 64 for an atomic handler and otherwise 1, if not set. "
            "Unless the handler is atomic, a crash leaves the whole batch unknown, including messages that had not "
            "started.",
            1, 1024),
        count("threads", defaults.threads, 256, "The number of threads on which a consumer runs its handler."),
        count("retry.max-attempts", defaults.retry.max_attempts, 1'000'000,
              "How often the handler may fail before its message is parked."),
        count("retry.min-delay-millis", defaults.retry.min_delay.count(), ten_minutes,
              "The first delay before a message or a connection is tried again. Each further delay is twice as long."),
        count("retry.max-delay-millis", defaults.retry.max_delay.count(), ten_minutes, "The longest such delay."),
    };
}

RetryRules retry_rules_of(const Engine& engine, std::string_view name) { return Reader(engine, name).read_retry(); }

Result<Settings> settings_of(const Engine& engine, std::string_view name) { return Reader(engine, name).read(); }

}  // namespace nebis::messaging
