// SPDX-License-Identifier: Apache-2.0
#include "host/redis_host.hpp"

#include "nebis/host_redis.h"
#include "nebis/redis.hpp"
#include "nebis/redis_store.hpp"
#include "redis_client/errors.hpp"

#include <algorithm>
#include <array>
#include <utility>

namespace nebis::c {
namespace {

std::int64_t redis_timeout(Deadline deadline) {
    const auto now = std::chrono::steady_clock::now();
    return deadline <= now ? 0 : std::chrono::ceil<std::chrono::milliseconds>(deadline - now).count();
}

Error redis_unreachable(std::string detail) {
    return Error(ErrorKind::unavailable, "Redis cannot be reached", std::move(detail),
                 "check `address`, and that Redis is running and reachable")
        .with_code("redis-unreachable");
}

Error redis_connect_error(nebis_status status, std::string message) {
    if (status == NEBIS_TIMEOUT) return redis::took_too_long("connecting");
    if (status == NEBIS_MISCONFIGURED)
        return Error(ErrorKind::misconfigured, "the application cannot connect to Redis", std::move(message),
                     "check the address, TLS settings and certificates of its Redis client")
            .with_code("redis-host");
    if (status != NEBIS_INVALID) return redis_unreachable(std::move(message));
    redis::Reply refusal;
    refusal.kind = redis::Reply::Kind::error;
    refusal.text = std::move(message);
    return redis::of_a_read(redis::error_of(refusal, "logging in"));
}

class HostRedisStream final : public redis::Stream {
public:
    HostRedisStream(std::shared_ptr<const Host> host, std::uint64_t id) : host_(std::move(host)), id_(id) {}
    ~HostRedisStream() override { host_->redis()->close(host_->context(), id_); }
    HostRedisStream(const HostRedisStream&) = delete;
    HostRedisStream& operator=(const HostRedisStream&) = delete;

    Result<void> send(std::string_view bytes, std::size_t& sent, Deadline deadline) override {
        sent = 0;
        const std::int64_t timeout = redis_timeout(deadline);
        if (timeout == 0) return redis::took_too_long("sending");
        sent = bytes.size();
        const nebis_status status = host_->redis()->send(host_->context(), id_, {bytes.data(), bytes.size()}, timeout);
        if (status == NEBIS_OK) return {};
        if (status == NEBIS_TIMEOUT) return redis::took_too_long("sending");
        return redis_unreachable("the connection was lost while sending");
    }

    Result<std::size_t> receive(char* out, std::size_t size, Deadline deadline) override {
        std::size_t received = 0;
        const nebis_status status =
            host_->redis()->receive(host_->context(), id_, out, size, &received, redis_timeout(deadline));
        if (status == NEBIS_TIMEOUT) return redis::took_too_long("the reply");
        return status == NEBIS_OK && received <= size ? received : std::size_t{0};
    }

    bool quiet() override {
        char byte = 0;
        std::size_t received = 0;
        return host_->redis()->receive(host_->context(), id_, &byte, 1, &received, 0) == NEBIS_TIMEOUT;
    }

private:
    const std::shared_ptr<const Host> host_;
    const std::uint64_t id_;
};

class HostRedisTransport final : public redis::Transport {
public:
    HostRedisTransport(std::shared_ptr<const Host> host, redis::Tls tls)
        : host_(std::move(host)), tls_(std::move(tls)) {}

    Result<std::unique_ptr<redis::Stream>> open(const redis::Address& address, bool sentinel,
                                                Deadline deadline) const override {
        const nebis_redis_endpoint endpoint{.size = sizeof endpoint,
                                            .host = address.host.c_str(),
                                            .port = address.port,
                                            .sentinel = sentinel,
                                            .tls = tls_.enabled,
                                            .tls_ca_file = tls_.ca_file.c_str(),
                                            .tls_cert_file = tls_.cert_file.c_str(),
                                            .tls_key_file = tls_.key_file.c_str(),
                                            .tls_server_name = tls_.server_name.c_str()};
        std::uint64_t id = 0;
        std::array<char, 512> message{};
        const nebis_status status = host_->redis()->connect(host_->context(), &endpoint, redis_timeout(deadline), &id,
                                                            message.data(), message.size() - 1);
        if (status != NEBIS_OK) return redis_connect_error(status, message.data());
        return std::unique_ptr<redis::Stream>(std::make_unique<HostRedisStream>(host_, id));
    }

private:
    const std::shared_ptr<const Host> host_;
    const redis::Tls tls_;
};

}  // namespace

std::shared_ptr<const redis::Transport> redis_transport(const Hosts& hosts, const std::string& section,
                                                        const redis::Tls& tls) {
    auto host = find_host(hosts, section);
    if (!host || !host->redis()) return nullptr;
    return std::make_shared<HostRedisTransport>(std::move(host), tls);
}

void add_host_redis(Drivers& drivers, const Hosts& hosts) {
    for (const auto& host : hosts) {
        const nebis_host_redis* const table = host->redis();
        if (table &&
            (table->size < sizeof *table || !table->connect || !table->send || !table->receive || !table->close))
            throw IdempotentException(Error(ErrorKind::misconfigured,
                                            "the Redis host of " + host->section() + " is incomplete", {},
                                            "set `size` and all four functions of nebis_host_redis"));
    }
    redis::add_to(drivers);
    redis::add_store_to(drivers);
    drivers.gates["redis"] = [hosts](const DriverSettings& settings) -> Result<std::shared_ptr<Gate>> {
        auto options = redis::options_of(settings);
        if (!options) return std::move(options).error();
        options->transport = redis_transport(hosts, settings.data_source, options->tls);
        return redis::gate(*std::move(options));
    };
    drivers.stores["redis"] = [hosts](const DriverSettings& settings) -> Result<std::shared_ptr<Store>> {
        auto options = redis::store_options_of(settings);
        if (!options) return std::move(options).error();
        options->servers.transport =
            redis_transport(hosts, "datasources." + settings.data_source, options->servers.tls);
        return redis::store(*std::move(options));
    };
}

}  // namespace nebis::c
