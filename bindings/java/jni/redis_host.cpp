// SPDX-License-Identifier: Apache-2.0
#include "redis_host.hpp"

#include "upcall.hpp"

#include <algorithm>
#include <span>

namespace nebis::jni {
namespace {

/// The same numbers as in io.nebis.jni.RedisHost.
enum class RedisFunction { connect, send, receive, close };

struct RedisResult {
    nebis_status status = NEBIS_UNAVAILABLE;
    std::uint64_t connection = 0;
    std::size_t size = 0;
};

/// Every function returns a status, a connection and bytes, which are copied to `out`.
template <class Pack>
RedisResult call_redis_host(void* context, RedisFunction function, std::span<char> out, const Pack& pack) noexcept {
    try {
        Writer arguments;
        pack(arguments);
        auto reply = static_cast<const Upcall*>(context)->call(static_cast<int>(function), arguments);
        if (!reply) return {};
        RedisResult result;
        result.status = static_cast<nebis_status>(reply->number());
        result.connection = static_cast<std::uint64_t>(reply->number());
        const nebis_bytes bytes = reply->bytes();
        result.size = std::min(bytes.size, out.size());
        if (!out.empty()) std::copy_n(bytes.data, result.size, out.begin());
        return result;
    } catch (const std::exception&) {
        return {};
    }
}

nebis_status redis_connect(void* context, const nebis_redis_endpoint* to, std::int64_t timeout,
                           std::uint64_t* connection, char* message, std::size_t message_size) {
    const auto result = call_redis_host(context, RedisFunction::connect, {message, message_size - 1}, [&](Writer& out) {
        out.bytes({to->host, std::strlen(to->host)}).number(to->port).number(to->sentinel).number(to->tls);
        for (const char* text : {to->tls_ca_file, to->tls_cert_file, to->tls_key_file, to->tls_server_name})
            out.bytes({text, std::strlen(text)});
        out.number(timeout);
    });
    message[result.size] = '\0';
    *connection = result.connection;
    return result.status;
}

nebis_status redis_send(void* context, std::uint64_t connection, nebis_bytes commands, std::int64_t timeout) {
    const auto result = call_redis_host(context, RedisFunction::send, {}, [&](Writer& out) {
        out.number(static_cast<std::int64_t>(connection)).bytes(commands).number(timeout);
    });
    return result.status;
}

nebis_status redis_receive(void* context, std::uint64_t connection, char* buffer, std::size_t capacity,
                           std::size_t* received, std::int64_t timeout) {
    const auto result = call_redis_host(context, RedisFunction::receive, {buffer, capacity}, [&](Writer& out) {
        out.number(static_cast<std::int64_t>(connection)).number(static_cast<std::int64_t>(capacity)).number(timeout);
    });
    *received = result.size;
    return result.status;
}

void redis_close(void* context, std::uint64_t connection) {
    call_redis_host(context, RedisFunction::close, {},
                    [&](Writer& out) { out.number(static_cast<std::int64_t>(connection)); });
}

}  // namespace

const nebis_host_redis redis_functions{sizeof(nebis_host_redis), redis_connect, redis_send, redis_receive, redis_close};

}  // namespace nebis::jni
